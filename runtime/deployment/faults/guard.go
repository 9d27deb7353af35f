package faults

import (
	"context"
	"time"

	"github.com/roboconf/workbench/runtime/target"
)

// Guard wraps a handler so that it does not restart machines that a fault has stopped, which the manager would
// otherwise do immediately. When the handler destroys a machine, the faults of that machine are removed.
func (s *Injector) Guard(h target.Handler) target.Handler { return guardedHandler{h, s} }

type guardedHandler struct {
	target.Handler
	injector *Injector
}

// Observe reports a machine that a fault has stopped as Failing, so that the manager does not start it, and a machine
// that a fault has destroyed as Absent.
func (g guardedHandler) Observe(ctx context.Context, spec target.Spec) (target.Machine, error) {
	if g.injector.isDestroyed(spec.Key) {
		return target.Machine{Key: spec.Key, Phase: target.Absent}, nil
	}

	m, err := g.Handler.Observe(ctx, spec)
	if err == nil && m.Phase == target.Stopped &&
		g.injector.isActive(kindDown, machineRef{spec.Key.App, spec.Key.Scope}) {
		m.Phase = target.Failing
		m.Reason = "it was ended on purpose"
	}

	return m, err
}

// Advance advances a machine, and kills its agent again if a fault has stopped it. That is needed because the preceding
// Observe may have run before the fault.
func (g guardedHandler) Advance(
	ctx context.Context, spec target.Spec, seen target.Machine,
) (bool, time.Duration, error) {
	done, again, err := g.Handler.Advance(ctx, spec, seen)
	if err == nil && g.injector.isActive(kindDown, machineRef{spec.Key.App, spec.Key.Scope}) {
		err = inject(ctx, Machine{Handler: g.Handler, Spec: spec}, target.KillAgent)
	}
	return done, again, err
}

// Destroy destroys a machine, and forgets its faults and links.
func (g guardedHandler) Destroy(ctx context.Context, spec target.Spec) error {
	g.injector.pauseSlowdown(machineRef{spec.Key.App, spec.Key.Scope}) // A suspended machine could not shut down.

	if err := g.Handler.Destroy(ctx, spec); err != nil {
		return err
	}

	g.injector.forgetMachine(spec.Key)
	return nil
}

// forgetMachine removes the faults and the links of a machine that is gone.
func (s *Injector) forgetMachine(k target.Key) {
	s.dropFaults(machineRef{k.App, k.Scope})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dropLink(k)
}

func (s *Injector) isDestroyed(k target.Key) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.destroyedMachines[k]
}

// dropFaults removes the faults of a machine that no longer exists.
func (s *Injector) dropFaults(ref machineRef) {
	s.endSlowdown(ref)

	s.mu.Lock()
	defer s.mu.Unlock()

	for key := range s.active {
		if key.machineRef == ref {
			delete(s.active, key)
		}
	}

	delete(s.linkTrouble, ref)
}
