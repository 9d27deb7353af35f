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
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/patch"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/service"
)

// programRunner implements patch.Processes. It replaces the processes of started services between two recipes. The
// state machine starts jobs and failed services.
type programRunner struct {
	h        *effectHandler
	services *service.Supervisor
	agentCtx context.Context // cancelled when the agent exits, not when a client disconnects
}

// programsQuery is an internal event that asks for the programs of the machine. The journal leaves it out. The channel
// must have room for the answer.
type programsQuery chan []agent.Program

// listPrograms returns the programs at the given paths, or all programs if there are no paths. The result reflects all
// events posted so far.
func (p *programRunner) listPrograms(ctx context.Context, paths ...string) ([]agent.Program, error) {
	answer := make(programsQuery, 1)
	p.h.loop.Post(answer)
	select {
	case all := <-answer:
		isUnwanted := func(prog agent.Program) bool { return len(paths) > 0 && !slices.Contains(paths, prog.View.Path) }
		return slices.DeleteFunc(all, isUnwanted), ctx.Err()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// refresh returns the current state of a program. The program is idle if it no longer exists, or if the context is
// cancelled.
func (p *programRunner) refresh(ctx context.Context, prog agent.Program) agent.Program {
	if list, err := p.listPrograms(ctx, prog.View.Path); err == nil && len(list) > 0 {
		return list[0]
	}
	return agent.Program{View: prog.View}
}

// startCall returns the plugin call that starts a program.
func (p *programRunner) startCall(prog agent.Program) *plugin.Call {
	return p.h.newCall(agent.Run{Op: lifecycle.Start, View: prog.View})
}

// Programs lists the services and jobs of the machine.
func (p *programRunner) Programs(ctx context.Context) (list []patch.Program, err error) {
	all, err := p.listPrograms(ctx)
	for _, prog := range all {
		v := prog.View
		found := patch.Program{Path: v.Path, Component: v.Component, Job: v.Policy.Job}
		if !v.Policy.Image {
			found.Source = filepath.Join(p.startCall(prog).Dir, "files")
			found.Owner = v.Policy.User
		}
		list = append(list, found)
	}

	return list, err
}

// Restart restarts the programs at the given paths, and waits for the outcome. It runs the jobs first, because the
// services may need their results.
func (p *programRunner) Restart(ctx context.Context, paths []string) (patch.Outcome, error) {
	jobs, _, _ := p.beginRestart(paths, true)
	jobsOutcome := p.awaitWorstOutcome(p.agentCtx, jobs, false)
	services, revived, stopped := p.beginRestart(paths, false)
	outcome := p.awaitWorstOutcome(ctx, services, false)
	if jobsOutcome.State >= outcome.State && len(jobs) > 0 {
		outcome = jobsOutcome
	}

	outcome.Revived = revived
	outcome.Killed = stopped.Killed
	outcome.GaveUp = stopped.GaveUp

	return outcome, nil
}

// Settled waits until the services at the given paths have been checked, and returns the worst outcome.
func (p *programRunner) Settled(ctx context.Context, paths []string) (patch.Outcome, error) {
	all, err := p.listPrograms(ctx, paths...)
	return p.awaitWorstOutcome(ctx, filterByKind(all, false), true), err
}

// filterByKind returns only the jobs if jobs is true, and only the services otherwise. It modifies the slice.
func filterByKind(all []agent.Program, jobs bool) []agent.Program {
	return slices.DeleteFunc(all, func(prog agent.Program) bool { return prog.View.Policy.Job != jobs })
}

// beginRestart begins to restart either the jobs or the services at the given paths. It first waits for the running
// recipe, so a start that the state machine has requested has not begun yet, and uses the current files.
func (p *programRunner) beginRestart(paths []string, jobs bool) (_ []agent.Program, revived bool, _ service.Stopped) {
	p.h.recipeMu.Lock()
	defer p.h.recipeMu.Unlock()

	all, _ := p.listPrograms(p.agentCtx, paths...) // If the agent exits, the client's stream is closed too.
	all = filterByKind(all, jobs)

	var restarts sync.WaitGroup
	var anyRevived, anyKilled, anyGaveUp atomic.Bool
	for _, prog := range all {
		restarts.Go(func() {
			var restarted bool
			var stopped service.Stopped
			p.h.awaitRespawn(prog.View.Path)

			if prog.Phase == agent.ProgramStarted {
				restarted, stopped = p.services.Restart(p.agentCtx, p.startCall(prog))
			}

			anyKilled.CompareAndSwap(false, stopped.Killed)
			anyGaveUp.CompareAndSwap(false, stopped.GaveUp)

			if !restarted && prog.Phase != agent.ProgramIdle {
				p.h.loop.Post(agent.ServiceChanged{Path: prog.View.Path, State: agent.ServicePatched})
				anyRevived.Store(true)
			}
		})
	}

	restarts.Wait()
	return all, anyRevived.Load(), service.Stopped{Killed: anyKilled.Load(), GaveUp: anyGaveUp.Load()}
}

// awaitWorstOutcome waits for all given programs, and returns the outcome with the highest state.
func (p *programRunner) awaitWorstOutcome(
	ctx context.Context, all []agent.Program, checked bool,
) (worst patch.Outcome) {
	for k, prog := range all {
		o := p.awaitOutcome(ctx, prog, checked)
		o.Path = prog.View.Path
		if o.Failed() {
			if lines := p.services.LastLines(p.startCall(prog)); len(lines) > 0 {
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
func (p *programRunner) awaitOutcome(ctx context.Context, prog agent.Program, checked bool) (o patch.Outcome) {
	retry.Until(ctx, func() bool {
		if prog.Phase != agent.ProgramIdle {
			prog = p.refresh(ctx, prog)
		}
		return prog.Phase != agent.ProgramStarting
	})

	switch prog.Phase {
	case agent.ProgramStarted:
		return p.services.Await(ctx, prog.View.Path, checked)
	case agent.ProgramDone:
		o.State = patch.Finished
	case agent.ProgramFailed:
		o = patch.Outcome{
			State: patch.Ended,
			Cause: prog.Failure.Reason(),
			Lines: slices.Collect(strings.Lines(prog.Failure.Cause.Output)),
		}
	}

	return o
}

// Run runs a command beside the program of the machine's image.
func (p *programRunner) Run(ctx context.Context, c patch.Command) error {
	all, err := p.listPrograms(ctx)
	at := slices.IndexFunc(all, func(prog agent.Program) bool { return prog.View.Policy.Image })
	if at < 0 {
		return cmp.Or(err, i18n.Errorf("no image is deployed on its machine"))
	}

	return p.services.RunBeside(ctx, p.startCall(all[at]), c, p.h.cfg.Timeout)
}

// Hold makes the balancers of the machine keep new requests waiting until the returned function is called.
func (p *programRunner) Hold(ctx context.Context) (func(), error) {
	return p.services.Hold(ctx)
}
