package faults

import (
	"context"
	"errors"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/target"
)

// timeSlice is how long a slowed machine runs without a pause.
const timeSlice = 50 * time.Millisecond

// slowdown slows a machine whose target cannot throttle it. The machine runs for a timeSlice, then is suspended for a
// time that depends on the factor.
type slowdown struct {
	machine Machine
	factor  float64
	stop    context.CancelFunc // nil while it is paused
	done    chan struct{}
}

// slowDown limits the CPU of a machine. A factor of 1 removes the limit.
func (s *Injector) slowDown(ctx context.Context, ref machineRef, factor float64) error {
	m, err := s.findMachine(ref)
	if err != nil {
		return i18n.Errorf("%w: a recipe cannot be slowed down alone, its whole machine can", err)
	}

	processor, ok := m.Handler.(target.CPUThrottler)
	if ok {
		err := processor.Slow(ctx, m.Spec, factor)
		ok = !errors.Is(err, errors.ErrUnsupported)
		if ok && err != nil {
			return err
		}
	}

	if _, suspends := m.Handler.(target.FaultInjector); !ok && !suspends && factor > 1 {
		return i18n.Errorf("the target %s cannot slow down a machine: %w", m.Describe().Handler, errors.ErrUnsupported)
	}

	s.endSlowdown(ref)

	if factor <= 1 {
		return nil
	}

	s.activate(kindSlow, ref, fault.Slow{Path: ref.path, Factor: factor}.Fault(), "slow "+ref.path+" x1")

	if ok {
		return nil
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	c := &slowdown{machine: m, factor: factor}
	s.slowdowns[ref] = c

	if _, still := s.active[faultKey{kindPaused, ref}]; !still {
		c.start()
	}

	return nil
}

// start launches a goroutine that alternately lets the machine run and suspends it, until c.stop is called. The
// goroutine resumes the machine before it exits, and then closes c.done.
func (c *slowdown) start() {
	// The context lasts as long as the fault.
	ctx, stop := context.WithCancel(context.Background())
	c.stop = stop

	c.done = make(chan struct{})
	go func() {
		defer close(c.done)

		rest := time.Duration(float64(timeSlice) * (c.factor - 1))
		for retry.Sleep(ctx, timeSlice) == nil {
			// An error means that the machine is gone, or has no processes.
			if inject(ctx, c.machine, target.Suspend) == nil {
				_ = retry.Sleep(ctx, rest) // The loop condition notices a cancellation.
			}
			// It fails for the same reasons as Suspend.
			_ = inject(context.WithoutCancel(ctx), c.machine, target.Resume)
		}
	}()
}

// pauseSlowdown lets a machine run at full speed until resumeSlowdown.
func (s *Injector) pauseSlowdown(ref machineRef) {
	s.mu.Lock()
	c := s.slowdowns[ref]
	s.mu.Unlock()

	if c != nil && c.stop != nil {
		c.stop()
		<-c.done
		c.stop = nil
	}
}

func (s *Injector) resumeSlowdown(ref machineRef) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c := s.slowdowns[ref]; c != nil && c.stop == nil {
		c.start()
	}
}

func (s *Injector) endSlowdown(ref machineRef) {
	s.pauseSlowdown(ref)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.slowdowns, ref)
	delete(s.active, faultKey{kindSlow, ref})
}
