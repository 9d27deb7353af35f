package manager

import (
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Version returns a number that increases with every change of an application, so that callers can skip an unchanged
// application. It is 0 for an application that does not exist.
func (m *Manager) Version(app string) uint64 {
	if a := m.apps[app]; a != nil {
		return a.version
	}
	return 0
}

// Statuses returns the status of every instance of an application, parents first, siblings in order of creation.
// Callers share the slice and must not change it.
func (m *Manager) Statuses(app string) []Status {
	a := m.apps[app]
	if a == nil {
		return nil
	}

	if a.statusesVersion != a.version {
		a.statuses = make([]Status, 0, len(a.byPath))
		anyUnreachable := m.anyUnreachable()
		for _, r := range a.roots {
			m.appendStatuses(a, r, anyUnreachable)
		}
		a.markRequested(a.statuses)
		a.statusesVersion = a.version
	}

	return a.statuses
}

// appendStatuses appends the statuses of an instance and its descendants to the cache of the application.
func (m *Manager) appendStatuses(a *app, i int32, anyUnreachable bool) {
	a.statuses = append(a.statuses, m.buildStatus(a, i, anyUnreachable))
	for _, c := range a.nodes[i].children {
		m.appendStatuses(a, c, anyUnreachable)
	}
}

// buildStatus returns the status of an instance. anyUnreachable is false when no machine is unreachable, which saves
// the search for unreachable exporters.
func (m *Manager) buildStatus(a *app, i int32, anyUnreachable bool) Status {
	n := &a.nodes[i]
	s := Status{
		Path:       n.path,
		Component:  n.decl.Component,
		Machine:    n.isMachine,
		State:      n.state,
		Since:      n.since,
		Imports:    n.imports,
		Dying:      n.removalDeferred,
		Job:        a.graph.Policy(n.decl.Component).Job,
		Restarting: a.isRestarting(i),
		HasTurn:    n.turn != nil,
		Outdated:   n.outdatedValues,
		Unknown:    a.isUnconfirmed(n.host),
		Crashes:    int(n.crashes),
		CopyOf:     n.copyOf,
		Draining:   m.awaitedImporters(a, i),
	}

	s.Restarts = n.restarts.count
	s.LastRestart = n.restarts.last

	s.Failure = realFailure(n.failure)
	if s.Failure != n.failure {
		s.Job = true
	}

	s.Version, s.Upgrade = a.upgradeOf(i)
	s.Surge = n.surge
	s.Age = a.currentAge(i)
	s.Weight = n.weight
	s.For = model.Consumers(a.graph, n.decl)
	isUndeployedService := s.Version.IsZero() && a.graph.Policy(n.decl.Component).Service()
	s.Service = s.Version.Run != 0 || isUndeployedService

	if anyUnreachable {
		s.Unreachable = a.describeUnreachable(i)
		s.UsesUnreachable = m.unreachableExporters(a, i)
		if s.Unreachable != nil {
			s.Unreachable.Restarts = m.settings.engineRestarts
		}
	}

	if r := &a.hostOf(i).replay; r.paused && a.isPending(i) {
		s.Replay = r.startTime
	}

	if n.isMachine {
		h := &a.hosts[n.host]
		s.Address = h.address
		s.MachineID = h.machineID
		s.Gen = h.machineGen
		s.Protocol = h.protocol
		s.SetupFailed = n.state == lifecycle.Problem && h.setupFailed()

		if !h.needsResend {
			s.Running = h.runningSince
		}
	}

	return s
}

// Status returns the status of one instance.
func (m *Manager) Status(app, path string) (Status, bool) {
	a := m.apps[app]
	if a == nil {
		return Status{}, false
	}

	i, ok := a.byPath[path]
	if !ok {
		return Status{}, false
	}

	return m.buildStatus(a, i, true), true
}

// Instances returns the current instances of an application, including what was added and removed since its creation.
// Callers must not change them.
func (m *Manager) Instances(app string) []*model.Instance {
	a := m.apps[app]
	if a == nil {
		return nil
	}

	if a.instances == nil {
		a.instances = make([]*model.Instance, 0, len(a.roots))
		for _, r := range a.roots {
			a.instances = append(a.instances, a.declarationTree(r, false))
		}
	}

	return a.instances
}

// Graph returns the current graph of an application, or nil if the application does not exist.
func (m *Manager) Graph(app string) *model.Graph {
	if a := m.apps[app]; a != nil {
		return a.graph
	}
	return nil
}

// Waiting returns the number of messages that are queued for the agent of a machine (LC-83).
func (m *Manager) Waiting(name, path string) int {
	a := m.apps[name]
	if a == nil {
		return 0
	}

	i, ok := a.byPath[path]
	if !ok || !a.nodes[i].isMachine {
		return 0
	}

	return len(a.hostOf(i).queue)
}

// realFailure returns f, or nil if f only notes that a program has finished.
func realFailure(f *lifecycle.Failure) *lifecycle.Failure {
	if f != nil && f.Operation == lifecycle.Finished {
		return nil
	}
	return f
}
