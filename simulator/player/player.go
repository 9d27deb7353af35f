// Package player runs scenarios on a real application.
//
// Steps mean the same as in the simulator. The simulator knows their results immediately, whereas this package waits
// for them, up to a limit, and compares them with the state of the manager.
package player

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/simulator/scenario"
)

// Application is the application on which a scenario runs.
type Application interface {
	// Do sends an operation to the manager. An error means that it was refused.
	Do(ctx context.Context, op manager.Op) error
	Break(ctx context.Context, f fault.Fault) error
	// Statuses returns the status of each instance.
	Statuses() []manager.Status
	// Barrier returns whether the application has settled.
	Barrier() barrier.Result
	// Feed returns the events of the manager.
	Feed() *feed.Feed
	// Unnoticed returns the time before which the manager cannot be expected to report a silent agent. It is zero if no
	// agent is silent.
	Unnoticed() time.Time
}

// Options configure Play.
type Options struct {
	// Quiet is how long nothing may happen before the application counts as settled. It must be longer than the manager
	// needs to notice a silent agent; 5 s when zero.
	Quiet time.Duration
	// Limit is how long an expectation may take to become true, and defaults to 30 s. Settle is the limit of a settle
	// step that has none of its own, and defaults to 10 minutes.
	Limit, Settle time.Duration
	// OnStep receives each step before it is executed.
	OnStep func(string)
}

// playback is the state of one run of a scenario.
type playback struct {
	app  Application
	opts Options

	mu           sync.Mutex
	seen         uint64    // revision of the last event
	since        uint64    // revision of the last event before the last Do or Break; only later ones are counted
	lastActivity time.Time // when something last happened
	moves        int
	runs         map[recipeRun]int
	refused      int
}

// recipeRun identifies one recipe of one instance.
type recipeRun struct {
	path string
	op   lifecycle.Operation
}

// recipeForState maps a transient state to the recipe that begins with it. The manager has no events about other
// recipes.
var recipeForState = map[lifecycle.State]lifecycle.Operation{
	lifecycle.Deploying: lifecycle.Deploy, lifecycle.Starting: lifecycle.Start,
	lifecycle.Stopping: lifecycle.Stop, lifecycle.Undeploying: lifecycle.Undeploy,
}

// countEvent updates the counters with an event of the manager.
func (p *playback) countEvent(e feed.Event) error {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.seen = e.Rev
	counts := e.Rev > p.since
	switch {
	case e.Path == "":

	case e.What == feed.Finished:
		if counts && e.Outcome() == message.Rejected {
			p.refused++
		}

	default:
		p.lastActivity = time.Now()

		if e.From == e.To || !counts {
			return nil
		}

		p.moves++

		// Creating a machine runs no recipe, and is reported by the manager itself (LC-81). Instances that follow their
		// parent run no recipe either (LC-22, LC-23).
		if op, ok := recipeForState[e.To]; ok && e.Why != "" && e.Why != message.WhyAncestor {
			p.runs[recipeRun{e.Path, op}]++
		}
	}

	return nil
}

// noteActivity records that something is in progress, because its event may arrive later.
func (p *playback) noteActivity() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastActivity = time.Now()
}

// resetCounts resets the counters, so that only later events are counted.
func (p *playback) resetCounts() {
	now := p.app.Feed().Revision()

	p.mu.Lock()
	defer p.mu.Unlock()

	p.since = now
	p.moves = 0
	p.refused = 0
	clear(p.runs)
}

// Play runs a scenario to its end. It returns the steps that failed, with their reasons. It only returns an error if
// ctx is cancelled.
func Play(ctx context.Context, story *scenario.Story, app Application, o Options) (failed []string, err error) {
	o.Quiet = cmp.Or(o.Quiet, 5*time.Second)
	o.Limit = cmp.Or(o.Limit, 30*time.Second)
	o.Settle = cmp.Or(o.Settle, 10*time.Minute)

	p := &playback{app: app, opts: o, runs: map[recipeRun]int{}, seen: app.Feed().Revision()}
	following, stop := context.WithCancel(ctx)
	var work sync.WaitGroup
	defer work.Wait()
	defer stop()

	sub := app.Feed().Subscribe(p.seen, 0)
	work.Go(func() { _ = sub.Follow(following, p.countEvent) }) // this returns when the playback or the manager stops

	for _, a := range story.Acts {
		o.OnStep(a.Step.String())
		err := p.runStep(ctx, a.Step)

		if ctx.Err() != nil {
			return failed, ctx.Err()
		}

		if err != nil {
			failed = append(failed, fmt.Sprintf("line %d: %s: %v", a.Line, a.Step, err))
		}
	}

	return failed, nil
}

// runStep executes one step, and returns an error if it fails or its expectation is not met in time.
func (p *playback) runStep(ctx context.Context, s scenario.Step) error {
	switch s := s.(type) {
	case scenario.Do:
		p.resetCounts()

		if err := p.app.Do(ctx, s.Op); err != nil {
			p.opts.OnStep("refused: " + err.Error())
			p.mu.Lock()
			defer p.mu.Unlock()
			p.refused++
		}

		return nil // a later step says whether a refusal is expected

	case scenario.Break:
		p.resetCounts()
		return p.app.Break(ctx, s.Fault)

	case scenario.Load:
		return i18n.Errorf("probes measure the real load: only a simulation can set it")

	case scenario.Push:
		return i18n.Errorf("only a simulation can make up a release: use roboconf up or deploy")

	case scenario.Run:
		_ = retry.Sleep(ctx, s.For)
		return nil

	case scenario.Settle:
		began := time.Now()
		return p.eventually(ctx, cmp.Or(s.Limit, p.opts.Settle), func() error { return p.checkSettled(began) })
	}

	check, err := p.checkFor(s)
	if err != nil {
		return err
	}

	return p.eventually(ctx, p.opts.Limit+max(0, time.Until(p.app.Unnoticed())), check)
}

// finalError is an error that waiting cannot resolve.
type finalError struct{ error }

// checkInterval is the time between two checks of an expectation.
const checkInterval = 20 * time.Millisecond

// eventually calls check repeatedly until it returns nil or a finalError, or until limit has passed.
func (p *playback) eventually(ctx context.Context, limit time.Duration, check func() error) error {
	tick := time.NewTicker(checkInterval)
	defer tick.Stop()

	for end := time.Now().Add(limit); ; {
		err := p.checkUpToDate()
		if err == nil {
			err = check()
		}

		if err == nil || errors.As(err, new(finalError)) {
			return err
		}
		if !time.Now().Before(end) {
			return i18n.Errorf("%w, after %s", err, limit)
		}

		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// checkUpToDate returns an error unless all events of the manager have been counted.
func (p *playback) checkUpToDate() error {
	now := p.app.Feed().Revision()

	p.mu.Lock()
	defer p.mu.Unlock()

	if p.seen < now {
		return i18n.Errorf("it is not known yet")
	}

	return nil
}

// checkSettled returns an error that says what is still in progress, or nil if nothing has happened for Options.Quiet.
// That time is counted from since at the earliest, because an event may still be on its way.
func (p *playback) checkSettled(since time.Time) error {
	if b := p.app.Barrier(); b.Progresses() && b.Path != "" { // without a path, a rollout may wait at a gate
		p.noteActivity()
		return i18n.Errorf("%s is %s", b.Path, b.Cause)
	}

	unnoticed := p.app.Unnoticed()

	p.mu.Lock()
	defer p.mu.Unlock()

	for _, last := range []time.Time{p.lastActivity, unnoticed} {
		if since.Before(last) {
			since = last
		}
	}

	if time.Since(since) < p.opts.Quiet {
		return i18n.Errorf("it does not come to rest")
	}

	return nil
}
