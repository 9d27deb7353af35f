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

// programRunner implements patch.Processes. It replaces the processes of started services between two recipes. The
// state machine starts jobs and failed services.
type programs struct {
	h        *effectHandler
	services *service.Supervisor
	work     context.Context // cancelled when the agent exits, not when a client disconnects
}

// programsQuery is an internal event that asks for the programs of the machine. The journal leaves it out. The channel
// must have room for the answer.
type programsQuery chan []agent.Program

// listPrograms returns the programs at the given paths, or all programs if there are no paths. The result reflects all
// events posted so far.
func (p *programs) list(ctx context.Context, paths ...string) ([]agent.Program, error) {
	answer := make(programsQuery, 1)
	p.h.loop.Post(answer)
	select {
	case all := <-answer:
		isUnwanted := func(one agent.Program) bool { return len(paths) > 0 && !slices.Contains(paths, one.View.Path) }
		return slices.DeleteFunc(all, isUnwanted), ctx.Err()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// refresh returns the current state of a program. The program is idle if it no longer exists, or if the context is
// cancelled.
func (p *programs) current(ctx context.Context, one agent.Program) agent.Program {
	if list, err := p.list(ctx, one.View.Path); err == nil && len(list) > 0 {
		return list[0]
	}
	return agent.Program{View: one.View}
}

// startCall returns the plugin call that starts a program.
func (p *programs) callOf(one agent.Program) *plugin.Call {
	return p.h.newCall(agent.Run{Op: lifecycle.Start, View: one.View})
}

// Programs lists the services and jobs of the machine.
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

// Restart restarts the programs at the given paths, and waits for the outcome. It runs the jobs first, because the
// services may need their results.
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

// Settled waits until the services at the given paths have been checked, and returns the worst outcome.
func (p *programs) Settled(ctx context.Context, paths []string) (patch.Outcome, error) {
	all, err := p.list(ctx, paths...)
	return p.await(ctx, ofKind(all, false), true), err
}

// filterByKind returns only the jobs if jobs is true, and only the services otherwise. It modifies the slice.
func ofKind(all []agent.Program, jobs bool) []agent.Program {
	return slices.DeleteFunc(all, func(one agent.Program) bool { return one.View.Policy.Job != jobs })
}

// beginRestart begins to restart either the jobs or the services at the given paths. It first waits for the running
// recipe, so a start that the state machine has requested has not begun yet, and uses the current files.
func (p *programs) restart(paths []string, jobs bool) (_ []agent.Program, revived bool, _ service.Stopped) {
	p.h.exclusive.Lock()
	defer p.h.exclusive.Unlock()

	all, _ := p.list(p.work, paths...) // If the agent exits, the client's stream is closed too.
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

// awaitWorstOutcome waits for all given programs, and returns the outcome with the highest state.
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

// awaitOutcome waits until a program is no longer starting, then waits for its process.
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

// Run runs a command beside the program of the machine's image.
func (p *programs) Run(ctx context.Context, c patch.Command) error {
	all, err := p.list(ctx)
	at := slices.IndexFunc(all, func(one agent.Program) bool { return one.View.Policy.Image })
	if at < 0 {
		return cmp.Or(err, i18n.Errorf("no image is deployed on its machine"))
	}

	return p.services.RunBeside(ctx, p.callOf(all[at]), c, p.h.c.Timeout)
}

// Hold makes the balancers of the machine keep new requests waiting until the returned function is called.
func (p *programs) Hold(ctx context.Context) (func(), error) {
	return p.services.Hold(ctx)
}
