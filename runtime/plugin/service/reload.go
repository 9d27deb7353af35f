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
	setUpTime = 5 * time.Second
	// reloadIdleTime is how long a program without workers must be idle before its reload counts as done.
	handleTime = 30 * time.Millisecond
	// replaceStartTimeout limits the wait until an idle program begins to replace its workers.
	replaceTime = 500 * time.Millisecond
	// recheckTimeout limits the wait until a service that listens passes its check after an import has changed.
	answerTime = time.Second
	// relistenTimeout is the corresponding limit for a service that does not listen.
	listenTime = 10 * time.Second
	// oldWorkersTimeout limits the whole wait for the old workers, because they keep connections such as WebSockets.
	workersTime = 10 * time.Second
)

// reload makes the service apply its new configuration, and waits until it has done that and is ready.
func (v *service) reload(ctx context.Context, c *plugin.Call, want command) plugin.Result {
	how := c.View.Policy.Reload
	isSignal := strings.HasPrefix(how, "SIG") && !strings.ContainsAny(how, " \t")
	if isSignal {
		v.awaitHandler(ctx, how)
	}

	main, workers := v.daemon.Main(how)
	printed := v.tail.size()

	if before, _ := v.current(); before.balancerMetrics() != nil {
		v.meter.BeginReload(before.balancerMetrics())
		defer v.meter.EndReload()
	}

	if isSignal {
		if err := process.Signal(main, how); err != nil {
			return plugin.ResultOf(i18n.Errorf("reload with %s: %w", how, err))
		}
	} else {
		cmd := process.Of(c)
		cmd.Path, cmd.Args = process.Shell(how)
		cmd.Dir = want.Dir
		cmd.RunAs = want.RunAs
		cmd.Env = append(want.recipeEnv(), "MAINPID="+strconv.Itoa(main)) // the name that systemd uses

		if r := process.Run(ctx, cmd); r.Failed() {
			r = r.Because(i18n.Textf("reload: %s", r.Reason()))
			return r
		}
	}

	if !v.awaitWorkers(ctx, want, main, workers) && v.daemon.Alive() {
		if found := v.tail.since(printed, isRefusal).Cause(want.folders()); found.Output != "" {
			return plugin.Result{
				Cause: found,
			}.Because("the service refused the new configuration and keeps the old one")
		}
	}

	return v.readyAgain(ctx, c, how)
}

// awaitSignalHandler waits until the service handles a signal. A program may listen, and so be ready, before it has
// installed its handler. Apache, for instance, would then exit on SIGUSR1.
func (v *service) awaitHandler(ctx context.Context, signal string) {
	ctx, cancel := context.WithTimeout(ctx, setUpTime)
	defer cancel()
	retry.Until(ctx, func() bool {
		main, _ := v.daemon.Main(signal)
		return process.Expects(main, signal) || v.exited()
	})
}

// isConfigRejection reports whether a line of output says that a configuration is invalid. A signal has no result, so
// nginx and HAProxy only log the error, and keep their workers (nginx, "Controlling nginx"; HAProxy, management.txt,
// section 4).
func isRefusal(line string) bool {
	return strings.Contains(line, "[emerg]") || (strings.Contains(line, "[ALERT]") && strings.Contains(line, "config"))
}

// awaitOldWorkers waits until the workers from before a reload have exited. It returns true if the program replaces its
// workers, and then remembers the old workers that remain. nginx and HAProxy start the new workers first, and the old
// ones exit after their open requests.
func (v *service) awaitWorkers(ctx context.Context, want command, main int, old []int) (replacing bool) {
	how, replaced := want.call.View.Policy.Reload, sync.OnceFunc(func() { v.meter.Replaced(want.backends()) })
	ctx, cancel := context.WithTimeout(ctx, workersTime)
	defer cancel()

	began := time.Now()
	patience := replaceTime
	busy := began

	if len(old) == 0 {
		patience = handleTime
	}

	var left []int
	retry.Until(ctx, func() bool {
		_, now := v.daemon.Main(how)
		left = slices.DeleteFunc(slices.Clone(now), func(pid int) bool { return !slices.Contains(old, pid) })
		replacing = len(old) > 0 && len(now) > len(left)
		if replacing { // a new child may be a short command
			replaced()
			return !slices.ContainsFunc(left, func(pid int) bool { return !slices.Contains(v.lingering, pid) })
		}

		if process.Busy(main) {
			busy = time.Now()
		}

		return v.exited() || time.Since(busy) > patience || (len(old) == 0 && time.Since(began) > replaceTime)
	})

	if replacing {
		v.lingering = left
	}

	return replacing
}

// awaitCheck waits during an update until the service passes its check, and returns the last error if it does not.
// After a changed import it gives up early, because a proxy may fail for lack of the very instance that its agent would
// start or drop next.
func (v *service) awaitCheck(ctx context.Context, c *plugin.Call) (err error) {
	ctx, cancel := context.WithTimeout(ctx, limit(c.Dir, lifecycle.Start, startTimeout))
	defer cancel()

	k := &checker{v: v}
	began := time.Now()
	silent := began // when the service was last found not to listen
	retry.Until(ctx, func() bool {
		if err = k.check(ctx); !k.own.IsValid() {
			silent = time.Now()
		}
		return err == nil || v.exited() ||
			(c.Change != nil && (time.Since(silent) > answerTime || time.Since(began) > listenTime))
	})

	return err
}

// awaitReadyAfterReload waits for the check after a reload, and returns the result of the reload. After a changed
// import, a failing check is no failure of the reload, because the periodic checks decide whether the service is
// unready.
func (v *service) readyAgain(ctx context.Context, c *plugin.Call, how string) plugin.Result {
	err := v.awaitCheck(ctx, c)

	if !v.daemon.Alive() {
		<-v.daemon.Done()
		r := v.result()
		r = r.Because(i18n.Textf("the service ended after reload = %s: %s", how, r.Reason()))
		return r
	}

	if err != nil && c.Change == nil {
		return plugin.Fail(i18n.Textf("not ready after the reload: %s",
			process.MaskText(i18n.FromError(err), c.Secrets)))
	}

	return plugin.Result{}
}
