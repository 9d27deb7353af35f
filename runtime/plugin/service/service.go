package service

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/sys/cgroup"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/agentd/pid1"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/relay"
	"github.com/roboconf/workbench/runtime/plugin/traffic"
)

const (
	// failureThreshold is the number of consecutive failed checks that make a service unready.
	failureThreshold = 3
	// hintAfter is the time after which a note in the output says what a start is waiting for.
	hintAfter = 5 * time.Second
)

// service is one process of an instance, from its start until it is stopped.
type service struct {
	limitEvents cgroup.Events // those of the container when the program started

	options          *Options
	path, folder     string
	daemon           *process.Daemon // nil for a service without a process
	tail             *tail
	pumps            []*pump // for the program of an image
	web              webPort
	gate             relay.Gate // holds the requests of a balancer
	meter            traffic.Meter
	stopChecks       func()
	firstStateSet    chan struct{} // closed when the service gets its first state
	lingeringWorkers []int         // the old workers that were still running after the last reload
	// addressChanged means that the process listens on a previous address. It counts as exited, so that the agent
	// restarts it.
	addressChanged bool

	// unhealthyRestarts is watchdog.restarts. All processes of an instance share it.
	unhealthyRestarts *atomic.Int32
	// stoppedFor is why the program was unhealthy, once the watchdog has begun to stop it.
	stoppedFor atomic.Pointer[i18n.Text]

	mu     sync.Mutex
	spec   commandSpec
	record record
	state  agent.ServiceChanged  // zero until the first check succeeds or the time is over
	hang   *agent.ServiceChanged // see setHang
	// reported is the last state that the state machine knows.
	reported      agent.ServiceState
	reportsPaused bool // a recipe is running, so nothing is reported
}

func newService(s *Supervisor, path string, spec commandSpec) *service {
	return &service{
		options:       &s.options,
		path:          path,
		folder:        s.serviceFolder(path),
		spec:          spec,
		reportsPaused: true,
		stopChecks:    func() {},
		firstStateSet: make(chan struct{}),

		unhealthyRestarts: s.unhealthyRestartsOf(path),
	}
}

// newExitedService returns a service without a process, which only reports that it has exited for a reason.
func newExitedService(s *Supervisor, path string, reason plugin.Result) *service {
	svc := newService(s, path, commandSpec{})
	svc.setState(exitedState(path, reason))
	return svc
}

func (svc *service) pauseReports() {
	svc.mu.Lock()
	defer svc.mu.Unlock()
	svc.reportsPaused = true
}

// resumeReports undoes pauseReports, and reports the current state if it is new.
func (svc *service) resumeReports() {
	svc.mu.Lock()
	defer svc.mu.Unlock()
	svc.reportsPaused = false
	svc.reportLocked()
}

// setState changes the state of the service, and reports it if it is new.
func (svc *service) setState(state agent.ServiceChanged) {
	svc.mu.Lock()
	defer svc.mu.Unlock()
	svc.setStateLocked(state)
}

// setStateAndReason is like setState, but also reports an unchanged state if its reason has changed.
func (svc *service) setStateAndReason(state agent.ServiceChanged) {
	svc.mu.Lock()
	defer svc.mu.Unlock()

	if svc.state.State == state.State && svc.state.Error != state.Error {
		svc.reported = 0
	}

	svc.setStateLocked(state)
}

// setStateLocked is like setState for a caller that holds mu. It also notes in the record that the service has been
// ready.
func (svc *service) setStateLocked(state agent.ServiceChanged) {
	if svc.state.State == 0 {
		close(svc.firstStateSet)
	}

	if state.State == agent.ServiceReady && svc.hang != nil {
		state = *svc.hang
	}

	svc.state = state
	svc.showHealthToEngine(state.State)
	svc.reportLocked()

	if state.State == agent.ServiceReady && !svc.record.Ready {
		svc.record.Ready = true
		_ = svc.record.write(svc.folder) // after an error, a later agent process treats the service as starting
	}
}

// announceReadiness calls Options.BeforeReady if the service is an image that has not been ready yet.
func (svc *service) announceReadiness(ctx context.Context) {
	if spec, rec := svc.snapshot(); spec.image != nil && !rec.Ready && svc.options.BeforeReady != nil {
		svc.options.BeforeReady(ctx)
	}
}

// reportLocked posts the state if it is new and reports are not paused. The caller must hold mu.
func (svc *service) reportLocked() {
	if !svc.reportsPaused && svc.state.State != 0 && svc.state.State != svc.reported {
		svc.reported = svc.state.State
		svc.options.Post(svc.state)
	}
}

func (svc *service) hasExited() bool {
	if svc.daemon == nil || svc.addressChanged {
		return true
	}
	_, ended := svc.daemon.Ended()
	return ended
}

// recordAppliedSpec records that the process has taken on a new commandSpec without a restart.
func (svc *service) recordAppliedSpec(spec commandSpec) error {
	svc.mu.Lock()
	defer svc.mu.Unlock()
	svc.record.Digest = spec.digest
	svc.spec = spec
	return svc.record.write(svc.folder)
}

// snapshot returns the current commandSpec and record of the service.
func (svc *service) snapshot() (commandSpec, record) {
	svc.mu.Lock()
	defer svc.mu.Unlock()
	return svc.spec, svc.record
}

// awaitReady waits for the first state of a new process, and returns it as the result of an update.
func (svc *service) awaitReady(ctx context.Context) plugin.Result {
	began := time.Now()
	select {
	case <-svc.firstStateSet:
	case <-ctx.Done():
		return plugin.Fail(plugin.WhyOver(ctx, began))
	}

	svc.mu.Lock()
	defer svc.mu.Unlock()

	return plugin.Result{ExitCode: svc.state.ExitCode, Cause: svc.state.Cause}.Because(svc.state.Error)
}

// startMonitoring starts the goroutines that check the service and notice its exit.
func (svc *service) startMonitoring() {
	if svc.daemon == nil || svc.addressChanged {
		return
	}

	ctx, cancel := context.WithCancel(context.Background())
	var all sync.WaitGroup
	svc.stopChecks = func() {
		cancel()
		all.Wait()
	}

	all.Go(func() {
		svc.deferChecks(ctx)

		running, ended := context.WithCancel(ctx)
		var checks sync.WaitGroup
		spec, _ := svc.snapshot()
		if spec.webSettings() != nil {
			checks.Go(func() { svc.watchWeb(running) })
		}
		if !spec.checksWeb() {
			checks.Go(func() { svc.runChecks(running) })
		}
		if spec.hasWatchdog() {
			checks.Go(func() { svc.watchForHang(running) })
			checks.Go(func() { svc.runWatchdog(running) })
		}

		select {
		case <-ctx.Done():
		case <-svc.daemon.Done():
		}

		ended()
		checks.Wait()

		if ctx.Err() == nil {
			svc.handleExit(ctx)
		}
	})
}

// runChecks checks the service and updates its state until the context ends. It checks often until the service is
// ready, and then at longer intervals.
func (svc *service) runChecks(ctx context.Context) {
	chk := &checker{service: svc}

	spec, rec := svc.snapshot()
	if spec.image != nil && spec.call.View.Policy.Ready.Kind == model.ReadyDefault {
		svc.monitorImage(ctx)
		return
	}

	if !rec.Ready && !svc.awaitStartup(ctx, chk) {
		return
	}

	for failed, pause := 0, !rec.Ready; ; pause = true {
		if pause {
			if retry.Sleep(ctx, svc.options.Every) != nil {
				return
			}
		}

		switch err := chk.recheck(ctx); {
		case ctx.Err() != nil || !svc.daemon.Alive():
			return
		case err == nil:
			failed = 0
			svc.setState(svc.readyState())
		default:
			failed++
			if failed == failureThreshold {
				svc.setState(svc.unreadyState(err))
			}
		}
	}
}

// awaitStartup waits until the service is ready for the first time, or timeout.start is over, and sets the state
// accordingly. It returns false if the context ends or the process exits before that.
func (svc *service) awaitStartup(ctx context.Context, chk *checker) bool {
	spec, rec := svc.snapshot()
	if spec.checksOnce() {
		return svc.awaitStartupInLab(ctx, chk)
	}

	timeout := recipeTimeout(spec.call.Dir, lifecycle.Start, startTimeout)
	limited, cancel := context.WithDeadline(ctx, rec.Began.Add(timeout))
	defer cancel()

	var err error
	hinted := false
	retry.Until(limited, func() bool {
		if err = chk.check(ctx); err != nil && ctx.Err() == nil && !hinted && time.Since(rec.Began) > hintAfter {
			hinted = true
			svc.tail.sendNote("not ready yet: " + err.Error())
		}
		return err == nil
	})

	switch {
	case ctx.Err() != nil || !svc.daemon.Alive():
		return false
	case err != nil:
		svc.setState(svc.unreadyState(i18n.Errorf("not ready after %v: %w", timeout, err)))
	default:
		svc.setState(svc.readyState())
	}

	return true
}

// markUnreadyIfStarting makes a new process unready, unless it has got its first state in the meantime.
func (svc *service) markUnreadyIfStarting(err error) {
	state := svc.unreadyState(err)

	svc.mu.Lock()
	defer svc.mu.Unlock()

	if svc.state.State == 0 {
		svc.setStateLocked(state)
	}
}

// readyState returns the state after a passed check.
func (svc *service) readyState() agent.ServiceChanged {
	return agent.ServiceChanged{Path: svc.path, State: agent.ServiceReady, Note: svc.web.currentRoute().note}
}

// unreadyState returns the state after a failed check.
func (svc *service) unreadyState(err error) agent.ServiceChanged {
	spec, _ := svc.snapshot()
	reason := i18n.FromError(err)
	output := ""
	if spec.image != nil {
		reason, output = svc.explainUnready(err)
		if limit := pid1.ReachedLimit(svc.limitEvents); limit != "" {
			reason = i18n.Textf("%s; %s", reason, limit)
		}
	} else {
		output = svc.tail.recentLines().Last()
	}

	r := plugin.Result{Cause: lifecycle.Cause{Output: output}}.Because(reason)
	return agent.ServiceChanged{
		Path:    svc.path,
		State:   agent.ServiceUnready,
		Error:   process.MaskText(reason, spec.call.Secrets),
		Cause:   spec.locateFailure(locateAtKey(r, spec.call, "ready")).Cause,
		Listens: spec.servesWhileUnready() && svc.acceptsRequests(),
	}
}

// handleExit is called when the first process of the service has exited. It stops the processes that remain, then
// reports the exit.
func (svc *service) handleExit(ctx context.Context) {
	svc.web.relay.Pause()

	r := svc.exitResult()
	final := false
	spec, rec := svc.snapshot()
	background := svc.exitedWithZero() && len(svc.daemon.Members()) > 0
	if background && spec.image == nil {
		r = r.Because(i18n.Textf("%s: it went to the background, but the command of run must stay in the foreground",
			r.Reason()))
	} else if svc.exitedWithZero() && spec.webSettings() != nil && !rec.Ready && !svc.web.listened.Load() {
		r, final = svc.explainEarlyExit(r, background)
	}

	svc.handlePortConflict()

	if _, err := svc.daemon.Stop(ctx, rec.Grace); err != nil {
		r = r.Because(i18n.Textf("%s; %s", r.Reason(), err))
	}

	var kind lifecycle.FailureKind
	if reason := svc.stoppedFor.Load(); reason != nil {
		r = plugin.Result{}.Because(i18n.Textf("it was unhealthy: %s", *reason))
		kind = lifecycle.Unhealthy
		final = false
	} else if memory := svc.memoryKill(); memory != "" {
		svc.flushPumps()
		svc.tail.sendNote("killed: " + memory.String())
		kind = lifecycle.OutOfMemory
	}

	svc.closeOutput(true)

	if kind == "" && svc.exitedWithZero() && svc.isOneShot(background) {
		svc.setState(agent.ServiceChanged{Path: svc.path, State: agent.ServiceFinished})
		return
	}

	end := exitedState(svc.path, r)
	end.Final = final
	end.Kind = kind
	svc.setState(end)
}

// exitedWithZero reports whether the first process of the service has exited with code 0.
func (svc *service) exitedWithZero() bool {
	r, _ := svc.daemon.Ended()
	return r == process.Success
}

// exitResult returns how the first process of the service has exited, with the cause from its output.
func (svc *service) exitResult() plugin.Result {
	spec, _ := svc.snapshot()
	r, _ := svc.daemon.Ended()
	svc.flushPumps()

	output := svc.tail.recentLines()
	if r.ExitCode > 128 { // after a signal, a location in the output belongs to an earlier problem
		r.Cause.Output = output.Last()
	} else {
		r.Cause = output.Cause(spec.causeFolders())
	}

	const lastSignal = 128 + 64 // as a shell reports it; PHP and npm exit with higher codes
	if spec.image != nil && r.ExitCode > 0 && (r.ExitCode <= 128 || r.ExitCode > lastSignal) {
		r = svc.explainExit(r)
	}

	if limit := cmp.Or(svc.memoryKill(), pid1.ReachedLimit(svc.limitEvents)); limit != "" && r.ExitCode > 0 {
		r = r.Because(i18n.Textf("%s; %s", r.Reason(), limit))
		r.Cause.Output = "" // Summaries would show it in place of the limit.
	}

	return spec.locateFailure(r)
}

// memoryKill says that the program of an image has exited because the kernel killed it for lack of memory. It returns ""
// after any other exit.
func (svc *service) memoryKill() i18n.Text {
	spec, _ := svc.snapshot()
	r, _ := svc.daemon.Ended()
	if spec.image == nil || r.ExitCode <= 0 {
		return ""
	}

	return pid1.MemoryKill(svc.limitEvents, r.ExitCode)
}

// release frees the resources that the agent process holds for the service. The service may keep running.
func (svc *service) release() {
	if svc.daemon != nil {
		svc.closeWeb(context.Background(), 0)
		svc.closeOutput(false)
		svc.daemon.Release()
	}
}
