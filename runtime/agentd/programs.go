package agentd

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/patch"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/service"
)

// programs implements patch.Processes. It replaces the processes of started services between two recipes. Jobs, and
// services that have failed, are started by the state machine.
type programs struct {
	h        *effectHandler
	services *service.Supervisor
	work     context.Context // ends with the agent, not with a client
}

// programsQuery is an event of this package, which the journal leaves out. The channel has room for the answer.
type programsQuery chan []agent.Program

// list returns some programs, or all, after the events that were posted so far.
func (p *programs) list(ctx context.Context, paths ...string) ([]agent.Program, error) {
	answer := make(programsQuery, 1)
	p.h.loop.Post(answer)
	select {
	case all := <-answer:
		return slices.DeleteFunc(all, func(one agent.Program) bool {
			return len(paths) > 0 && !slices.Contains(paths, one.View.Path)
		}), ctx.Err()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// current returns a program as it is now. It is idle if it is gone, or if the context has ended.
func (p *programs) current(ctx context.Context, one agent.Program) agent.Program {
	if list, err := p.list(ctx, one.View.Path); err == nil && len(list) > 0 {
		return list[0]
	}
	return agent.Program{View: one.View}
}

func (p *programs) callOf(one agent.Program) *plugin.Call {
	return p.h.newCall(agent.Run{Op: lifecycle.Start, View: one.View})
}

func (p *programs) Programs(ctx context.Context) (list []patch.Program, err error) {
	all, err := p.list(ctx)
	for _, one := range all {
		v := one.View
		found := patch.Program{Path: v.Path, Component: v.Component, Job: v.Policy.Job}
		if !v.Policy.Image {
			found.Source = filepath.Join(p.callOf(one).Dir, "files")
			found.Owner = v.Policy.User
		}
		list = append(list, found)
	}

	return list, err
}

// Restart runs the jobs first, because the services may need their results.
func (p *programs) Restart(ctx context.Context, paths []string) (patch.Outcome, error) {
	jobs, _, _ := p.restart(paths, true)
	first := p.await(p.work, jobs, false)
	services, revived, stopped := p.restart(paths, false)
	o := p.await(ctx, services, false)
	if first.State >= o.State && len(jobs) > 0 {
		o = first
	}

	o.Revived = revived
	o.Killed = stopped.Killed
	o.GaveUp = stopped.GaveUp

	return o, nil
}

func (p *programs) Settled(ctx context.Context, paths []string) (patch.Outcome, error) {
	all, err := p.list(ctx, paths...)
	return p.await(ctx, ofKind(all, false), true), err
}

func ofKind(all []agent.Program, jobs bool) []agent.Program {
	return slices.DeleteFunc(all, func(one agent.Program) bool { return one.View.Policy.Job != jobs })
}

// restart begins the restart of the jobs or of the services among some programs, after the running recipe. So a start
// that the state machine has requested has not begun, and gets the present files.
func (p *programs) restart(paths []string, jobs bool) (_ []agent.Program, revived bool, _ service.Stopped) {
	p.h.exclusive.Lock()
	defer p.h.exclusive.Unlock()

	all, _ := p.list(p.work, paths...) // the end of the agent ends the stream too
	all = ofKind(all, jobs)

	var restarts sync.WaitGroup
	var anyRevived, anyKilled, anyGaveUp atomic.Bool
	for _, one := range all {
		restarts.Go(func() {
			var restarted bool
			var stopped service.Stopped
			p.h.awaitRespawn(one.View.Path)

			if one.Phase == agent.ProgramStarted {
				restarted, stopped = p.services.Restart(p.work, p.callOf(one))
			}

			anyKilled.CompareAndSwap(false, stopped.Killed)
			anyGaveUp.CompareAndSwap(false, stopped.GaveUp)

			if !restarted && one.Phase != agent.ProgramIdle {
				p.h.loop.Post(agent.ServiceChanged{Path: one.View.Path, State: agent.ServicePatched})
				anyRevived.Store(true)
			}
		})
	}

	restarts.Wait()
	return all, anyRevived.Load(), service.Stopped{Killed: anyKilled.Load(), GaveUp: anyGaveUp.Load()}
}

// await returns the outcome with the greatest state.
func (p *programs) await(ctx context.Context, all []agent.Program, checked bool) (worst patch.Outcome) {
	for k, one := range all {
		o := p.outcome(ctx, one, checked)
		o.Path = one.View.Path
		if o.Failed() {
			if lines := p.services.LastLines(p.callOf(one)); len(lines) > 0 {
				o.Lines = lines
			}
		}

		if k == 0 || o.State > worst.State {
			worst = o
		}
	}

	return worst
}

// outcome waits for the end of the start of a program, then for its process.
func (p *programs) outcome(ctx context.Context, one agent.Program, checked bool) (o patch.Outcome) {
	process.Until(ctx, func() bool {
		if one.Phase != agent.ProgramIdle {
			one = p.current(ctx, one)
		}
		return one.Phase != agent.ProgramStarting
	})

	switch one.Phase {
	case agent.ProgramStarted:
		return p.services.Await(ctx, one.View.Path, checked)
	case agent.ProgramDone:
		o.State = patch.Finished
	case agent.ProgramFailed:
		o = patch.Outcome{
			State: patch.Ended,
			Cause: one.Failure.Reason(),
			Lines: slices.Collect(strings.Lines(one.Failure.Cause.Output)),
		}
	}

	return o
}

func (p *programs) Run(ctx context.Context, c patch.Command) error {
	all, err := p.list(ctx)
	at := slices.IndexFunc(all, func(one agent.Program) bool { return one.View.Policy.Image })
	if at < 0 {
		return cmp.Or(err, i18n.Errorf("no image is deployed on its machine"))
	}

	return p.services.RunBeside(ctx, p.callOf(all[at]), c, p.h.c.Timeout)
}

func (p *programs) Hold(ctx context.Context) (func(), error) {
	return p.services.Hold(ctx)
}
