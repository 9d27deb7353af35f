package service

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/process"
)

// These durations limit the waits of an update.
const (
	// signalSetupTimeout limits the wait until a program that has just started handles the reload signal.
	signalSetupTimeout = 5 * time.Second
	// reloadIdleTime is how long a program without workers must be idle before its reload counts as done.
	reloadIdleTime = 30 * time.Millisecond
	// replaceStartTimeout limits the wait until an idle program begins to replace its workers.
	replaceStartTimeout = 500 * time.Millisecond
	// recheckTimeout limits the wait until a service that listens passes its check after an import has changed.
	recheckTimeout = time.Second
	// relistenTimeout is the corresponding limit for a service that does not listen.
	relistenTimeout = 10 * time.Second
	// oldWorkersTimeout limits the whole wait for the old workers, because they keep connections such as WebSockets.
	oldWorkersTimeout = 10 * time.Second
)

// reload makes the service apply its new configuration, and waits until it has done that and is ready.
func (svc *service) reload(ctx context.Context, c *plugin.Call, spec commandSpec) plugin.Result {
	reloadAction := c.View.Policy.Reload
	isSignal := strings.HasPrefix(reloadAction, "SIG") && !strings.ContainsAny(reloadAction, " \t")
	if isSignal {
		svc.awaitSignalHandler(ctx, reloadAction)
	}

	main, workers := svc.daemon.Main(reloadAction)
	printed := svc.tail.fileSize()

	if before, _ := svc.snapshot(); before.metricsDialer() != nil {
		svc.meter.BeginReload(before.metricsDialer())
		defer svc.meter.EndReload()
	}

	if isSignal {
		if err := process.Signal(main, reloadAction); err != nil {
			return plugin.ResultOf(i18n.Errorf("reload with %s: %w", reloadAction, err))
		}
	} else {
		cmd := process.Of(c)
		cmd.Path, cmd.Args = process.Shell(reloadAction)
		cmd.Dir = spec.Dir
		cmd.RunAs = spec.RunAs
		cmd.Env = append(spec.recipeEnv(), "MAINPID="+strconv.Itoa(main)) // the name that systemd uses

		if r := process.Run(ctx, cmd); r.Failed() {
			r = r.Because(i18n.Textf("reload: %s", r.Reason()))
			return r
		}
	}

	if !svc.awaitOldWorkers(ctx, spec, main, workers) && svc.daemon.Alive() {
		if found := svc.tail.linesSince(printed, isConfigRejection).Cause(spec.causeFolders()); found.Output != "" {
			return plugin.Result{
				Cause: found,
			}.Because("the service refused the new configuration and keeps the old one")
		}
	}

	return svc.awaitReadyAfterReload(ctx, c, reloadAction)
}

// awaitSignalHandler waits until the service handles a signal. A program may listen, and so be ready, before it has
// installed its handler. Apache, for instance, would then exit on SIGUSR1.
func (svc *service) awaitSignalHandler(ctx context.Context, signal string) {
	ctx, cancel := context.WithTimeout(ctx, signalSetupTimeout)
	defer cancel()
	retry.Until(ctx, func() bool {
		main, _ := svc.daemon.Main(signal)
		return process.Expects(main, signal) || svc.hasExited()
	})
}

// isConfigRejection reports whether a line of output says that a configuration is invalid. A signal has no result, so
// nginx and HAProxy only log the error, and keep their workers (nginx, "Controlling nginx"; HAProxy, management.txt,
// section 4).
func isConfigRejection(line string) bool {
	return strings.Contains(line, "[emerg]") || (strings.Contains(line, "[ALERT]") && strings.Contains(line, "config"))
}

// awaitOldWorkers waits until the workers from before a reload have exited. It returns true if the program replaces its
// workers, and then remembers the old workers that remain. nginx and HAProxy start the new workers first, and the old
// ones exit after their open requests.
func (svc *service) awaitOldWorkers(ctx context.Context, spec commandSpec, main int, old []int) (replacing bool) {
	reloadAction, replaced := spec.call.View.Policy.Reload,
		sync.OnceFunc(func() { svc.meter.Replaced(spec.backendPaths()) })
	ctx, cancel := context.WithTimeout(ctx, oldWorkersTimeout)
	defer cancel()

	began := time.Now()
	gracePeriod := replaceStartTimeout
	busy := began

	if len(old) == 0 {
		gracePeriod = reloadIdleTime
	}

	var left []int
	retry.Until(ctx, func() bool {
		_, now := svc.daemon.Main(reloadAction)
		left = slices.DeleteFunc(slices.Clone(now), func(pid int) bool { return !slices.Contains(old, pid) })
		replacing = len(old) > 0 && len(now) > len(left)
		if replacing { // a new child may be a short command
			replaced()
			return !slices.ContainsFunc(left, func(pid int) bool { return !slices.Contains(svc.lingeringWorkers, pid) })
		}

		if process.Busy(main) {
			busy = time.Now()
		}

		return svc.hasExited() || time.Since(busy) > gracePeriod ||
			(len(old) == 0 && time.Since(began) > replaceStartTimeout)
	})

	if replacing {
		svc.lingeringWorkers = left
	}

	return replacing
}

// awaitCheck waits during an update until the service passes its check, and returns the last error if it does not.
// After a changed import it gives up early, because a proxy may fail for lack of the very instance that its agent would
// start or drop next.
func (svc *service) awaitCheck(ctx context.Context, c *plugin.Call) (err error) {
	ctx, cancel := context.WithTimeout(ctx, recipeTimeout(c.Dir, lifecycle.Start, startTimeout))
	defer cancel()

	chk := &checker{service: svc}
	began := time.Now()
	silent := began // when the service was last found not to listen
	retry.Until(ctx, func() bool {
		if err = chk.check(ctx); !chk.listenAddr.IsValid() {
			silent = time.Now()
		}
		return err == nil || svc.hasExited() ||
			(c.Change != nil && (time.Since(silent) > recheckTimeout || time.Since(began) > relistenTimeout))
	})

	return err
}

// awaitReadyAfterReload waits for the check after a reload, and returns the result of the reload. After a changed
// import, a failing check is no failure of the reload, because the periodic checks decide whether the service is
// unready.
func (svc *service) awaitReadyAfterReload(ctx context.Context, c *plugin.Call, reloadAction string) plugin.Result {
	err := svc.awaitCheck(ctx, c)

	if !svc.daemon.Alive() {
		<-svc.daemon.Done()
		r := svc.exitResult()
		r = r.Because(i18n.Textf("the service exited after reload = %s: %s", reloadAction, r.Reason()))
		return r
	}

	if err != nil && c.Change == nil {
		return plugin.Fail(i18n.Textf("not ready after the reload: %s",
			process.MaskText(i18n.FromError(err), c.Secrets)))
	}

	return plugin.Result{}
}
