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
var endOrder = []string{kindBroker, kindPaused, kindSlow, kindPartition, kindDrop, kindDelay, kindLimit, kindDown}

// heal ends every fault of a machine and of the machines inside it. Without a path, it ends all faults of the
// application, and the faults that concern all machines or the broker.
func (s *Injector) heal(ctx context.Context, ref machineRef) error {
	if ref.path != "" {
		if _, err := s.findMachine(ref); err != nil {
			return err
		}
	}

	var err error
	held := s.activeKeys()
	for _, kind := range endOrder {
		for _, a := range held {
			if a.kind == kind &&
				((ref.path != "" && a.isWithin(ref)) ||
					(ref.path == "" && (ref.app == a.app || a.machineRef == (machineRef{})))) {
				err = errors.Join(err, s.endFault(ctx, a))
			}
		}
	}

	return err
}

// endFault ends one fault. If that fails, the fault stays active.
func (s *Injector) endFault(ctx context.Context, a faultKey) error {
	m, err := s.findMachine(a.machineRef)
	if a.path != "" && (m.Ending || errors.Is(err, api.ErrNoInstance)) { // The machine is gone or being undeployed.
		s.dropFaults(a.machineRef)
		return nil
	}

	switch a.kind {
	case kindBroker:
		return s.startBroker(ctx)

	case kindSlow:
		return s.slowDown(ctx, a.machineRef, 1)

	case kindPaused, kindDown:
		m, err := s.findMachine(a.machineRef)
		if err != nil {
			return err
		}

		if a.kind == kindPaused {
			return s.resume(ctx, m)
		}

		return s.restartMachine(ctx, m)

	case kindPartition:
		if a.path == "" { // The broker was disconnected from all clients.
			s.markBrokerReachable()
			break
		}

		if _, err := s.plugNetwork(ctx, a.machineRef, target.Plug); err != nil {
			return err
		}
	}

	s.deactivate(a.kind, a.machineRef)

	s.mu.Lock()
	delete(s.linkTrouble, a.machineRef) // The other faults of this link end too.
	s.mu.Unlock()

	s.applyToLinks()
	return nil
}

// restartMachine restarts a machine or an agent that was halted, killed or crashed.
func (s *Injector) restartMachine(ctx context.Context, m Machine) error {
	if err := awaitAgentExit(ctx, m); err != nil {
		return err
	}

	s.deactivate(kindDown, m.ref())

	_, err := target.Converge(ctx, m.Handler, m.Spec, target.Up, target.Options{})
	if invalid := (*target.Error)(nil); errors.As(err, &invalid) && invalid.Class == target.Conflict {
		return nil // The machine is being undeployed by now.
	}

	return err
}

// EndAll ends every active fault. It leaves the restart of machines that a fault has stopped to the manager.
func (s *Injector) EndAll(ctx context.Context) error {
	s.injectMu.Lock()
	defer s.injectMu.Unlock()

	for _, a := range s.activeKeys() {
		if a.kind == kindDown {
			s.deactivate(kindDown, a.machineRef)
		}
	}

	var apps []string
	for _, a := range s.activeKeys() {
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
	for _, a := range s.activeKeys() {
		if a.kind == kindDown && a.app == app {
			paths = append(paths, a.path)
		}
	}
	return paths
}

// activeKeys returns the keys of the active faults, sorted.
func (s *Injector) activeKeys() []faultKey {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.SortedFunc(maps.Keys(s.active), func(x, y faultKey) int {
		return cmp.Or(strings.Compare(x.app, y.app), strings.Compare(x.path+" "+x.kind, y.path+" "+y.kind))
	})
}

// Recover resumes machines that are suspended or disconnected, because an earlier process died before it could end its
// faults.
func (s *Injector) Recover(ctx context.Context) error {
	all, err := s.options.Machines()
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
	s.injectMu.Lock()
	s.cancelRestart()
	s.injectMu.Unlock()

	s.work.Wait()

	s.mu.Lock()
	defer s.mu.Unlock()

	for _, k := range s.links {
		_ = k.Close() // Clients notice the closed link.
	}

	s.links = nil
}
