package weak

import (
	"cmp"
	"context"
	"time"

	"github.com/roboconf/workbench/runtime/fault"
)

// Trial is one fault in an application in which everything runs.
type Trial struct {
	// Fault is for example the crash of a process or a machine, or the pause or the partition of a machine. The primary
	// of a cluster is its first member.
	Fault fault.Fault
	// For is the time after which the crash, the pause or the partition of a machine is healed. Zero means never.
	For time.Duration
	// ManagerStopped means that the manager and its broker are down from before the fault.
	ManagerStopped bool
}

// Forecast simulates a trial, and returns what users notice.
func (s *Subject) Forecast(ctx context.Context, t Trial) (Outcome, error) {
	w := s.newTestbed(ctx, s.Accepted)
	if _, err := s.checkBaseline(w); err != nil {
		return Outcome{}, cmp.Or(ctx.Err(), err)
	}

	if t.ManagerStopped {
		if err := w.Break(fault.StopBroker{}); err != nil {
			return Outcome{}, err
		}
	}

	if err := w.Break(t.Fault); err != nil {
		return Outcome{}, err
	}

	if heal, ok := s.healingOf(t.Fault); ok && t.For > 0 {
		w.Run(w.Now() + t.For)

		if err := w.Break(heal); err != nil {
			return Outcome{}, err
		}
	}

	w.Settle(w.Now() + maxSimulatedTime)

	o := Seen(w.visitor)
	o.FailsOver = s.hasFailedOver(w.World)

	return o, ctx.Err()
}

// healingOf returns the fault that ends the crash, the pause or the partition of a machine. ok is false for any other
// fault, such as the crash of a process, which its agent restarts.
func (s *Subject) healingOf(f fault.Fault) (heal fault.Heal, ok bool) {
	switch f := f.(type) {
	case fault.Crash:
		heal.Machine = f.Machine
	case fault.Pause:
		heal.Machine = f.Machine
	case fault.Partition:
		heal.Machine = f.Machine
	}

	return heal, heal.Machine != "" && s.Services.At(heal.Machine) == nil
}
