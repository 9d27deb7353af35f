package faults

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/target"
)

// endOrder is the order in which faults are ended, because a restarted agent needs the broker, a running machine and a
// working link.
var endOrder = []string{ended, paused, slow, cut, drop, delay, limit, down}

// heal ends every fault of a machine and of the machines inside it. Without a path, it ends all faults of the
// application, and the faults that concern all machines or the broker.
func (s *Injector) heal(ctx context.Context, at machineRef) error {
	if at.path != "" {
		if _, err := s.machine(at); err != nil {
			return err
		}
	}

	var err error
	held := s.subjects()
	for _, what := range endOrder {
		for _, a := range held {
			if a.what == what &&
				((at.path != "" && a.in(at)) ||
					(at.path == "" && (at.app == a.app || a.machineRef == (machineRef{})))) {
				err = errors.Join(err, s.endFault(ctx, a))
			}
		}
	}

	return err
}

// endFault ends one fault. If that fails, the fault stays active.
func (s *Injector) endFault(ctx context.Context, a subject) error {
	m, err := s.machine(a.machineRef)
	if a.path != "" && (m.Ending || errors.Is(err, api.ErrNoInstance)) { // The machine is gone or being undeployed.
		s.forgetMachine(a.machineRef)
		return nil
	}

	switch a.what {
	case ended:
		return s.startBroker(ctx)

	case slow:
		return s.slowDown(ctx, a.machineRef, 1)

	case paused, down:
		m, err := s.machine(a.machineRef)
		if err != nil {
			return err
		}

		if a.what == paused {
			return s.resume(ctx, m)
		}

		return s.again(ctx, m)

	case cut:
		if a.path == "" { // The broker was disconnected from all clients.
			s.reunited()
			break
		}

		if _, err := s.plug(ctx, a.machineRef, target.Plug); err != nil {
			return err
		}
	}

	s.clear(a.what, a.machineRef)

	s.mu.Lock()
	delete(s.wrong, a.machineRef) // The other faults of this link end too.
	s.mu.Unlock()

	s.apply()
	return nil
}

// restartMachine restarts a machine or an agent that was halted, killed or crashed.
func (s *Injector) again(ctx context.Context, m Machine) error {
	if err := over(ctx, m); err != nil {
		return err
	}

	s.clear(down, m.at())

	_, err := target.Converge(ctx, m.Handler, m.Spec, target.Up, target.Options{})
	if invalid := (*target.Error)(nil); errors.As(err, &invalid) && invalid.Class == target.Conflict {
		return nil // The machine is being undeployed by now.
	}

	return err
}

// EndAll ends every active fault. It leaves the restart of machines that a fault has stopped to the manager.
func (s *Injector) EndAll(ctx context.Context) error {
	s.doing.Lock()
	defer s.doing.Unlock()

	for _, a := range s.subjects() {
		if a.what == down {
			s.clear(down, a.machineRef)
		}
	}

	var apps []string
	for _, a := range s.subjects() {
		apps = append(apps, a.app)
	}

	var err error
	for _, app := range slices.Compact(apps) { // The list is sorted. The first call also ends the faults of the broker.
		err = errors.Join(err, s.heal(ctx, machineRef{app: app}))
	}

	return err
}

// EndedAgents returns the paths of the machines of an application that are halted, killed or crashed.
func (s *Injector) EndedAgents(app string) (paths []string) {
	for _, a := range s.subjects() {
		if a.what == down && a.app == app {
			paths = append(paths, a.path)
		}
	}
	return paths
}

// activeKeys returns the keys of the active faults, sorted.
func (s *Injector) subjects() []subject {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.SortedFunc(maps.Keys(s.active), func(x, y subject) int {
		return cmp.Or(strings.Compare(x.app, y.app), strings.Compare(x.path+" "+x.what, y.path+" "+y.what))
	})
}

// Recover resumes machines that are suspended or disconnected, because an earlier process died before it could end its
// faults.
func (s *Injector) Recover(ctx context.Context) error {
	all, err := s.o.Machines()
	for _, m := range all {
		seen, bad := m.Observe(ctx, m.Spec)
		if bad != nil || seen.Phase != target.Running {
			continue
		}

		if seen.Reason == target.Suspended {
			err = errors.Join(err, inject(ctx, m, target.Resume))
		}
		if seen.Address == "" {
			err = errors.Join(err, inject(ctx, m, target.Plug))
		}
	}

	return err
}

// Close closes the links, so that clients lose their connection to the broker. Other faults stay, see EndAll.
func (s *Injector) Close() {
	s.doing.Lock()
	s.cancelRestart()
	s.doing.Unlock()

	s.work.Wait()

	s.mu.Lock()
	defer s.mu.Unlock()

	for _, k := range s.links {
		_ = k.Close() // Clients notice the closed link.
	}

	s.links = nil
}
