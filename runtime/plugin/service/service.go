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
	failures  = 3               // checks in a row that make a service unready
	hintAfter = 5 * time.Second // before the output says what a start waits for
)

// service is one process of an instance, from its start until it is stopped.
type service struct {
	o            *Options
	path, folder string
	daemon       *process.Daemon // nil for a service that is gone
	tail         *tail
	pumps        []*pump // for the program of an image
	web          webPort
	gate         relay.Gate // holds the requests of a balancer
	meter        traffic.Meter
	endChecks    func()
	settled      chan struct{} // closed with the first state
	lingering    []int         // workers that the last reload did not end
	moved        bool          // it listens on a former address, and counts as ended, so that the agent restarts it

	mu       sync.Mutex
	want     command
	record   record
	state    agent.ServiceChanged // zero until the first check succeeds or the time is over
	reported agent.ServiceState
	held     bool // a recipe runs, so nothing is reported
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

// gone returns a service without a process, which reports its end.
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

func (v *service) resume() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.held = false
	v.report()
}

// set changes the state.
func (v *service) set(state agent.ServiceChanged) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.change(state)
}

// restate is set, but also reports another reason for the same state.
func (v *service) restate(state agent.ServiceChanged) {
	v.mu.Lock()
	defer v.mu.Unlock()

	if v.state.State == state.State && v.state.Error != state.Error {
		v.reported = 0
	}

	v.change(state)
}

// change is set for a caller that holds mu.
func (v *service) change(state agent.ServiceChanged) {
	if v.state.State == 0 {
		close(v.settled)
	}

	v.state = state
	v.report()

	if state.State == agent.ServiceReady && !v.record.Ready {
		v.record.Ready = true
		_ = v.record.write(v.folder) // otherwise a later agent process treats it as starting
	}
}

// report posts a new state. The caller holds mu.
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

// applied notes that the process has got the values of another command without a restart.
func (v *service) applied(want command) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.record.Digest = want.digest
	v.want = want
	return v.record.write(v.folder)
}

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

// begin starts the goroutine that checks the service and notices its end.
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

// check checks the service until the context ends: often until it is ready, then at longer intervals.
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

// starting waits until the service is ready for the first time, or timeout.start is over. It returns false if the
// context ends before.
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

// notYet makes a new process unready, unless it has got its first state meanwhile.
func (v *service) notYet(err error) {
	state := v.unready(err)

	v.mu.Lock()
	defer v.mu.Unlock()

	if v.state.State == 0 {
		v.change(state)
	}
}

// ready returns the state after a passed check.
func (v *service) ready() agent.ServiceChanged {
	return agent.ServiceChanged{Path: v.path, State: agent.ServiceReady, Note: v.web.current().note}
}

// unready returns the state after a failed check.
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

// ended ends what the first process has left, then reports its end.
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

// succeeded reports whether the first process has ended with exit code 0.
func (v *service) succeeded() bool {
	r, _ := v.daemon.Ended()
	return r == process.Success
}

// result returns how the first process has ended, with the cause.
func (v *service) result() plugin.Result {
	want, _ := v.current()
	r, _ := v.daemon.Ended()
	v.flush()

	output := v.tail.recent()
	if r.ExitCode > 128 { // after a signal, a place in the output is that of an earlier problem
		r.Cause.Output = output.Last()
	} else {
		r.Cause = output.Cause(want.folders())
	}

	const lastSignal = 128 + 64 // as a shell reports it; PHP and npm end with higher codes
	if want.image != nil && r.ExitCode > 0 && (r.ExitCode <= 128 || r.ExitCode > lastSignal) {
		r = v.explainEnd(r)
	}

	return want.locate(r)
}

// release frees the resources of this process. The service may keep running.
func (v *service) release() {
	if v.daemon != nil {
		v.closeWeb(context.Background(), 0)
		v.closeOutput(false)
		v.daemon.Release()
	}
}
