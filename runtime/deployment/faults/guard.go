package faults

import (
	"context"
	"time"

	"github.com/roboconf/workbench/runtime/target"
)

// Guard returns a handler that leaves machines alone that a fault ended. Otherwise the manager would start them again
// at once. Faults of a machine that it destroys are removed.
func (s *Injector) Guard(h target.Handler) target.Handler { return guarded{h, s} }

type guarded struct {
	target.Handler
	s *Injector
}

// Observe returns Failing for a machine that a fault ended, so that nobody starts it.
func (g guarded) Observe(ctx context.Context, spec target.Spec) (target.Machine, error) {
	if g.s.destroyed(spec.Key) {
		return target.Machine{Key: spec.Key, Phase: target.Absent}, nil
	}

	m, err := g.Handler.Observe(ctx, spec)
	if err == nil && m.Phase == target.Stopped && g.s.holds(down, machineRef{spec.Key.App, spec.Key.Scope}) {
		m.Phase = target.Failing
		m.Reason = "it was ended on purpose"
	}

	return m, err
}

// Advance may follow an Observe from before a fault. Then it ends the agent that it has started.
func (g guarded) Advance(ctx context.Context, spec target.Spec, seen target.Machine) (bool, time.Duration, error) {
	done, again, err := g.Handler.Advance(ctx, spec, seen)
	if err == nil && g.s.holds(down, machineRef{spec.Key.App, spec.Key.Scope}) {
		err = inject(ctx, Machine{Handler: g.Handler, Spec: spec}, target.KillAgent)
	}
	return done, again, err
}

func (g guarded) Destroy(ctx context.Context, spec target.Spec) error {
	g.s.pauseSlowdown(machineRef{spec.Key.App, spec.Key.Scope}) // a suspended machine could not end

	if err := g.Handler.Destroy(ctx, spec); err != nil {
		return err
	}

	g.s.forget(spec.Key)
	return nil
}

// forget removes everything about a machine that is gone.
func (s *Injector) forget(k target.Key) {
	s.forgetMachine(machineRef{k.App, k.Scope})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dropLink(k)
}

func (s *Injector) destroyed(k target.Key) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.gone[k]
}

// forgetMachine ends the faults of a machine that does not exist any more.
func (s *Injector) forgetMachine(at machineRef) {
	s.endSlowdown(at)

	s.mu.Lock()
	defer s.mu.Unlock()

	for about := range s.active {
		if about.machineRef == at {
			delete(s.active, about)
		}
	}

	delete(s.wrong, at)
}
