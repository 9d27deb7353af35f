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

	if a.shown != a.version {
		a.statuses = make([]Status, 0, len(a.paths))
		troubled := m.troubled()
		for _, r := range a.roots {
			m.list(a, r, troubled)
		}
		a.markRequested(a.statuses)
		a.shown = a.version
	}

	return a.statuses
}

// appendStatuses appends the statuses of an instance and its descendants to the cache of the application.
func (m *Manager) list(a *app, i int32, troubled bool) {
	a.statuses = append(a.statuses, m.status(a, i, troubled))
	for _, c := range a.nodes[i].children {
		m.list(a, c, troubled)
	}
}

// buildStatus returns the status of an instance. anyUnreachable is false when no machine is unreachable, which saves
// the search for unreachable exporters.
func (m *Manager) status(a *app, i int32, troubled bool) Status {
	n := &a.nodes[i]
	s := Status{
		Path:       n.path,
		Component:  n.decl.Component,
		Machine:    n.machine,
		State:      n.state,
		Since:      n.since,
		Imports:    n.imports,
		Dying:      n.dying,
		Job:        a.graph.Policy(n.decl.Component).Job,
		Restarting: a.restarting(i),
		Outdated:   n.outdated,
		Unknown:    a.unheard(n.host),
		Crashes:    int(n.crashes),
		CopyOf:     n.copyOf,
		Draining:   m.draining(a, i),
	}

	s.Failure = realFailure(n.failure)
	if s.Failure != n.failure {
		s.Job = true
	}

	s.Version, s.Upgrade = a.upgradeOf(i)
	s.Surge = n.surge
	s.Age = a.age(i)
	s.Weight = n.weight
	s.For = model.Consumers(a.graph, n.decl)
	isUndeployedService := s.Version.IsZero() && a.graph.Policy(n.decl.Component).Service()
	s.Service = s.Version.Run != 0 || isUndeployedService

	if troubled {
		s.Unreachable = a.unreachable(i)
		s.UsesUnreachable = m.usesUnreachable(a, i)
		if s.Unreachable != nil {
			s.Unreachable.Restarts = m.settings.restarts
		}
	}

	if r := &a.hostOf(i).replays; r.held && a.isPending(i) {
		s.Replay = r.at
	}

	if n.machine {
		h := &a.hosts[n.host]
		s.Address = h.address
		s.MachineID = h.machineID
		s.Gen = h.made
		s.Protocol = h.protocol
		s.SetupFailed = n.state == lifecycle.Problem && h.setupFailed()

		if !h.unsure {
			s.Running = h.running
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

	i, ok := a.paths[path]
	if !ok {
		return Status{}, false
	}

	return m.status(a, i, true), true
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
			a.instances = append(a.instances, a.tree(r, false))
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

	i, ok := a.paths[path]
	if !ok || !a.nodes[i].machine {
		return 0
	}

	return len(a.hostOf(i).waiting)
}

// realFailure returns f, or nil if f only notes that a program has finished.
func realFailure(f *lifecycle.Failure) *lifecycle.Failure {
	if f != nil && f.Operation == lifecycle.Finished {
		return nil
	}
	return f
}
