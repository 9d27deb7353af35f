package faults

import (
	"context"
	"time"

	"github.com/roboconf/workbench/runtime/target"
)

// Guard wraps a handler so that it does not restart machines that a fault has stopped, which the manager would
// otherwise do immediately. When the handler destroys a machine, the faults of that machine are removed.
func (s *Injector) Guard(h target.Handler) target.Handler { return guarded{h, s} }

type guarded struct {
	target.Handler
	s *Injector
}

// Observe reports a machine that a fault has stopped as Failing, so that the manager does not start it, and a machine
// that a fault has destroyed as Absent.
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

// Advance advances a machine, and kills its agent again if a fault has stopped it. That is needed because the preceding
// Observe may have run before the fault.
func (g guarded) Advance(ctx context.Context, spec target.Spec, seen target.Machine) (bool, time.Duration, error) {
	done, again, err := g.Handler.Advance(ctx, spec, seen)
	if err == nil && g.s.holds(down, machineRef{spec.Key.App, spec.Key.Scope}) {
		err = inject(ctx, Machine{Handler: g.Handler, Spec: spec}, target.KillAgent)
	}
	return done, again, err
}

// Destroy destroys a machine, and forgets its faults and links.
func (g guarded) Destroy(ctx context.Context, spec target.Spec) error {
	g.s.pauseSlowdown(machineRef{spec.Key.App, spec.Key.Scope}) // A suspended machine could not shut down.

	if err := g.Handler.Destroy(ctx, spec); err != nil {
		return err
	}

	g.s.forget(spec.Key)
	return nil
}

// forgetMachine removes the faults and the links of a machine that is gone.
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

// dropFaults removes the faults of a machine that no longer exists.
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
