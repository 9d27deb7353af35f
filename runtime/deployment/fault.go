package deployment

import (
	"context"
	"errors"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/deployment/faults"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
)

// newFaultInjector prepares the injection of faults.
func (s *Running) newFaultInjector() (*faults.Injector, error) {
	return faults.Open(faults.Options{
		File:        s.path("links.json"),
		Machines:    s.faultMachines,
		Ours:        s.brokers.Linked,
		StopBroker:  s.brokers.Stop,
		StartBroker: s.brokers.Start,
		OnEvent:     func(e feed.Event) { s.Feed().Publish(e) },
	})
}

// faultMachines returns the existing machines of all applications for the fault injector, outer machines first.
func (s *Running) faultMachines() (list []faults.Machine, err error) {
	for _, a := range s.Current().Applications() {
		app, _ := s.manager.App(a.Name)
		for _, st := range app.Statuses {
			if st.Machine && st.State != lifecycle.NotDeployed && st.MachineID != "" {
				properties, err := s.Current().resolveSecrets(s.provider.Properties(machineOf(st), s.opt.Agent))
				if err != nil {
					return nil, err
				}

				list = append(list, faults.Machine{Handler: s.provider.Handler(), Spec: target.Spec{
					Key:        target.Key{Domain: s.Domain, App: a.Name, Scope: st.Path, Gen: st.Gen},
					ID:         st.MachineID,
					Properties: properties,
				}, Ending: st.State == lifecycle.Undeploying})
			}
		}
	}

	return list, nil
}

// Do sends an operation to the manager. An error means that it was refused.
func (s *Running) Do(ctx context.Context, op manager.Op) error {
	return s.sendOperation(ctx, op)
}

// Statuses returns the status of each instance, parents first.
func (s *Running) Statuses() []manager.Status {
	app, _ := s.manager.App(s.Name)
	return app.Statuses
}

// Break injects a fault.
func (s *Running) Break(ctx context.Context, f fault.Fault) error {
	if err := s.Current().CheckServing(); err != nil {
		return err
	}

	switch f := f.(type) {
	case fault.Heal:
		return s.heal(ctx, f)
	case fault.Crash:
		return s.crash(ctx, f)
	}

	return s.faults.Do(ctx, s.Name, f)
}

// crash injects a crash. For a service, it then waits until the manager has heard of it, so that the next status does
// not show the killed process as running. It does not wait during other faults, which may keep the agent silent.
func (s *Running) crash(ctx context.Context, f fault.Crash) error {
	before, _ := s.Present().Status(f.Machine)

	if err := s.faults.Do(ctx, s.Name, f); err != nil {
		return err
	}

	if before.Machine || before.State != lifecycle.DeployedStarted || len(s.Faults()) > 0 {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, reconnectTimeout)
	defer cancel()

	err := s.manager.Wait(ctx, s.Name, func(app api.App) bool {
		now, _ := app.Status(f.Machine)
		return now.State != before.State || now.RestartCount() != before.RestartCount()
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return i18n.Errorf("%s was killed, but its agent has not reported that; its status may be out of date", f.Machine)
	}

	return err
}

// Faults returns the active faults, the oldest first.
func (s *Running) Faults() []api.Fault { return s.faults.List(s.Name) }

// Unnoticed returns the time until which the manager must not report a silent agent, or the zero time if no agent is
// silent.
func (s *Running) Unnoticed() time.Time {
	if silent, back := s.faults.Silenced(); silent && !back.IsZero() {
		return back.Add(manager.Returning)
	}
	return time.Time{}
}

// sendOperation sends an operation to the manager. A removal of the application cancels the operation.
func (s *Running) sendOperation(ctx context.Context, op manager.Op) error {
	_, err := s.Submit(ctx, op)
	return err
}

// Submit is like Do, but also returns the id of the operation.
func (s *Running) Submit(ctx context.Context, op manager.Op) (id string, err error) {
	if err := s.Current().checkMoveAllows(op); err != nil {
		return "", err
	}
	if err := s.checkWriters(ctx, op); err != nil {
		return "", err
	}
	if err := s.suspended.Override(op); err != nil {
		return "", err
	}

	id, err = s.manager.Do(ctx, s.Name, op)
	s.removal.AddOperation(id)
	return id, err
}
