package service

import (
	"context"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/relay"
	"github.com/roboconf/workbench/runtime/plugin/traffic"
)

const (
	// failureThreshold is the number of consecutive failed checks that make a service unready.
	failures = 3
	// hintAfter is the time after which a note in the output says what a start is waiting for.
	hintAfter = 5 * time.Second
)

// service is one process of an instance, from its start until it is stopped.
type service struct {
	o            *Options
	path, folder string
	daemon       *process.Daemon // nil for a service without a process
	tail         *tail
	pumps        []*pump // for the program of an image
	web          webPort
	gate         relay.Gate // holds the requests of a balancer
	meter        traffic.Meter
	endChecks    func()
	settled      chan struct{} // closed when the service gets its first state
	lingering    []int         // the old workers that were still running after the last reload
	// addressChanged means that the process listens on a previous address. It counts as exited, so that the agent
	// restarts it.
	moved bool

	mu     sync.Mutex
	want   command
	record record
	state  agent.ServiceChanged // zero until the first check succeeds or the time is over
	// reported is the last state that the state machine knows.
	reported agent.ServiceState
	held     bool // a recipe is running, so nothing is reported
}

func newService(s *Supervisor, path string, want command) *service {
	return &service{
		o:         &s.o,
		path:      path,
		folder:    s.folder(path),
		want:      want,
		held:      true,
		endChecks: func() {},
		settled:   make(chan struct{}),
	}
}

// newExitedService returns a service without a process, which only reports that it has exited for a reason.
func gone(s *Supervisor, path string, reason plugin.Result) *service {
	v := newService(s, path, command{})
	v.set(exit(path, reason))
	return v
}

func (v *service) hold() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.held = true
}

// resumeReports undoes pauseReports, and reports the current state if it is new.
func (v *service) resume() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.held = false
	v.report()
}

// setState changes the state of the service, and reports it if it is new.
func (v *service) set(state agent.ServiceChanged) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.change(state)
}

// setStateAndReason is like setState, but also reports an unchanged state if its reason has changed.
func (v *service) restate(state agent.ServiceChanged) {
	v.mu.Lock()
	defer v.mu.Unlock()

	if v.state.State == state.State && v.state.Error != state.Error {
		v.reported = 0
	}

	v.change(state)
}

// setStateLocked is like setState for a caller that holds mu. It also notes in the record that the service has been
// ready.
func (v *service) change(state agent.ServiceChanged) {
	if v.state.State == 0 {
		close(v.settled)
	}

	v.state = state
	v.report()

	if state.State == agent.ServiceReady && !v.record.Ready {
		v.record.Ready = true
		_ = v.record.write(v.folder) // after an error, a later agent process treats the service as starting
	}
}

// reportLocked posts the state if it is new and reports are not paused. The caller must hold mu.
func (v *service) report() {
	if !v.held && v.state.State != 0 && v.state.State != v.reported {
		v.reported = v.state.State
		v.o.Post(v.state)
	}
}

func (v *service) exited() bool {
	if v.daemon == nil || v.moved {
		return true
	}
	_, ended := v.daemon.Ended()
	return ended
}

// recordAppliedSpec records that the process has taken on a new commandSpec without a restart.
func (v *service) applied(want command) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.record.Digest = want.digest
	v.want = want
	return v.record.write(v.folder)
}

// snapshot returns the current commandSpec and record of the service.
func (v *service) current() (command, record) {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.want, v.record
}

// awaitReady waits for the first state of a new process, and returns it as the result of an update.
func (v *service) awaitReady(ctx context.Context) plugin.Result {
	began := time.Now()
	select {
	case <-v.settled:
	case <-ctx.Done():
		return plugin.Fail(plugin.WhyOver(ctx, began))
	}

	v.mu.Lock()
	defer v.mu.Unlock()

	return plugin.Result{ExitCode: v.state.ExitCode, Cause: v.state.Cause}.Because(v.state.Error)
}

// startMonitoring starts the goroutines that check the service and notice its exit.
func (v *service) begin() {
	if v.daemon == nil || v.moved {
		return
	}

	ctx, cancel := context.WithCancel(context.Background())
	var all sync.WaitGroup
	v.endChecks = func() {
		cancel()
		all.Wait()
	}

	all.Go(func() {
		v.deferChecks(ctx)

		running, ended := context.WithCancel(ctx)
		var checks sync.WaitGroup
		want, _ := v.current()
		if want.web() != nil {
			checks.Go(func() { v.watchWeb(running) })
		}
		if !want.checksWeb() {
			checks.Go(func() { v.check(running) })
		}

		select {
		case <-ctx.Done():
		case <-v.daemon.Done():
		}

		ended()
		checks.Wait()

		if ctx.Err() == nil {
			v.ended(ctx)
		}
	})
}

// runChecks checks the service and updates its state until the context ends. It checks often until the service is
// ready, and then at longer intervals.
func (v *service) check(ctx context.Context) {
	k := &checker{v: v}

	want, rec := v.current()
	if want.image != nil && want.call.View.Policy.Ready.Kind == model.ReadyDefault {
		v.checkImage(ctx)
		return
	}

	if !rec.Ready && !v.starting(ctx, k) {
		return
	}

	for failed, pause := 0, !rec.Ready; ; pause = true {
		if pause {
			if retry.Sleep(ctx, v.o.Every) != nil {
				return
			}
		}

		switch err := k.recheck(ctx); {
		case ctx.Err() != nil || !v.daemon.Alive():
			return
		case err == nil:
			failed = 0
			v.set(v.ready())
		default:
			failed++
			if failed == failures {
				v.set(v.unready(err))
			}
		}
	}
}

// awaitStartup waits until the service is ready for the first time, or timeout.start is over, and sets the state
// accordingly. It returns false if the context ends or the process exits before that.
func (v *service) starting(ctx context.Context, k *checker) bool {
	want, rec := v.current()
	if want.checksOnce() {
		return v.startingInLab(ctx, k)
	}

	maximum := limit(want.call.Dir, lifecycle.Start, startTimeout)
	limited, cancel := context.WithDeadline(ctx, rec.Began.Add(maximum))
	defer cancel()

	var err error
	hinted := false
	retry.Until(limited, func() bool {
		if err = k.check(ctx); err != nil && ctx.Err() == nil && !hinted && time.Since(rec.Began) > hintAfter {
			hinted = true
			v.tail.note("not ready yet: " + err.Error())
		}
		return err == nil
	})

	switch {
	case ctx.Err() != nil || !v.daemon.Alive():
		return false
	case err != nil:
		v.set(v.unready(i18n.Errorf("not ready after %v: %w", maximum, err)))
	default:
		v.set(v.ready())
	}

	return true
}

// markUnreadyIfStarting makes a new process unready, unless it has got its first state in the meantime.
func (v *service) notYet(err error) {
	state := v.unready(err)

	v.mu.Lock()
	defer v.mu.Unlock()

	if v.state.State == 0 {
		v.change(state)
	}
}

// readyState returns the state after a passed check.
func (v *service) ready() agent.ServiceChanged {
	return agent.ServiceChanged{Path: v.path, State: agent.ServiceReady, Note: v.web.current().note}
}

// unreadyState returns the state after a failed check.
func (v *service) unready(err error) agent.ServiceChanged {
	want, _ := v.current()
	reason := i18n.FromError(err)
	output := ""
	if want.image != nil {
		reason, output = v.explainUnready(err)
	} else {
		output = v.tail.recent().Last()
	}

	r := plugin.Result{Cause: lifecycle.Cause{Output: output}}.Because(reason)
	return agent.ServiceChanged{
		Path:    v.path,
		State:   agent.ServiceUnready,
		Error:   process.MaskText(reason, want.call.Secrets),
		Cause:   want.locate(at(r, want.call, "ready")).Cause,
		Listens: want.showsErrors() && v.acceptsRequests(),
	}
}

// handleExit is called when the first process of the service has exited. It stops the processes that remain, then
// reports the exit.
func (v *service) ended(ctx context.Context) {
	v.web.relay.Pause()

	r := v.result()
	final := false
	want, rec := v.current()
	background := v.succeeded() && len(v.daemon.Members()) > 0
	if background && want.image == nil {
		r = r.Because(i18n.Textf("%s: it went to the background, but the command of run must stay in the foreground",
			r.Reason()))
	} else if v.succeeded() && want.web() != nil && !rec.Ready && !v.web.listened.Load() {
		r, final = v.explainEarlyEnd(r, background)
	}

	v.noteWantedPort()

	if _, err := v.daemon.Stop(ctx, rec.Grace); err != nil {
		r = r.Because(i18n.Textf("%s; %s", r.Reason(), err))
	}

	v.closeOutput(true)

	if v.succeeded() && want.image.isTool() {
		v.set(agent.ServiceChanged{Path: v.path, State: agent.ServiceFinished})
		return
	}

	end := exit(v.path, r)
	end.Final = final
	v.set(end)
}

// exitedWithZero reports whether the first process of the service has exited with code 0.
func (v *service) succeeded() bool {
	r, _ := v.daemon.Ended()
	return r == process.Success
}

// exitResult returns how the first process of the service has exited, with the cause from its output.
func (v *service) result() plugin.Result {
	want, _ := v.current()
	r, _ := v.daemon.Ended()
	v.flush()

	output := v.tail.recent()
	if r.ExitCode > 128 { // after a signal, a location in the output belongs to an earlier problem
		r.Cause.Output = output.Last()
	} else {
		r.Cause = output.Cause(want.folders())
	}

	const lastSignal = 128 + 64 // as a shell reports it; PHP and npm exit with higher codes
	if want.image != nil && r.ExitCode > 0 && (r.ExitCode <= 128 || r.ExitCode > lastSignal) {
		r = v.explainEnd(r)
	}

	return want.locate(r)
}

// release frees the resources that the agent process holds for the service. The service may keep running.
func (v *service) release() {
	if v.daemon != nil {
		v.closeWeb(context.Background(), 0)
		v.closeOutput(false)
		v.daemon.Release()
	}
}
