package manager

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// isRunningState reports whether an instance in this state is starting or started, which means that it has received its
// values.
func isRunningState(s lifecycle.State) bool {
	return s == lifecycle.Starting || s == lifecycle.DeployedStarted
}

// holdsValues reports whether an instance in the given state keeps its values when the model gets different values.
func (a *app) holdsValues(i int32, s lifecycle.State) bool {
	return isRunningState(s) || (s != lifecycle.NotDeployed && a.keepsVersion(i))
}

// valuesDigest returns the digest of the values that the model gives to an instance that is not a machine.
func (a *app) valuesDigest(i int32) string {
	return message.ValuesOf(a.graph, a.nodes[i].path, a.findDecl).Digest()
}

// findDecl returns the declaration of the instance at path, or nil if there is none.
func (a *app) findDecl(path string) *model.Instance {
	if i, ok := a.byPath[path]; ok {
		return a.nodes[i].decl
	}
	return nil
}

// trackValues remembers the values of the given instances before a change of the model. The caller calls the returned
// function after the change, to mark the running instances whose values have changed. The manager does not leave this
// to agents, because they may be unreachable.
func (a *app) trackValues(list []int32) (mark func()) {
	before := make([]string, len(list))
	for k, i := range list {
		if n := &a.nodes[i]; !n.isMachine && a.holdsValues(i, n.state) {
			before[k] = n.outdatedValues
			if before[k] == "" {
				before[k] = a.valuesDigest(i)
			}
		}
	}

	return func() {
		for k, i := range list {
			a.setStartValues(i, before[k])
		}
	}
}

// setStartValues records the digest of the values with which an instance was started. An empty digest stands for the
// values of the model.
func (a *app) setStartValues(i int32, digest string) {
	if digest != "" && digest == a.valuesDigest(i) {
		digest = ""
	}
	a.nodes[i].outdatedValues = digest
}

// recordReportedValues records which values an instance uses, according to a report of its agent. It must be called
// before the state is updated. A report without a digest clears the mark only after a stop, because the agent may not
// have the new model yet.
func (a *app) recordReportedValues(i int32, report *message.InstanceChanged) {
	n := &a.nodes[i]
	switch {
	case report.Outdated != "" && a.holdsValues(i, report.Status):
		a.setStartValues(i, report.Outdated)
	case a.hostOf(i).hasPreviousModel && n.pinned && a.holdsValues(i, report.Status):
		a.setStartValues(i, message.ValuesOf(a.rollout.Previous().Graph, n.path, a.findPreviousDecl).Digest())
	case !isRunningState(report.Status), report.Status == lifecycle.Starting && n.state != lifecycle.Starting:
		n.outdatedValues = ""
	}
}

// setValues replaces the overrides of an instance, and its data if requested. It sends the affected agents their new
// model.
func (m *Manager) setValues(a *app, op SetValues) error {
	i, ok := a.byPath[op.Path]
	if !ok {
		return noInstanceErrorf(op.Path, "change the values of %s: there is no such instance", op.Path)
	}

	subtree := a.subtreeOf(i)
	markOutdated := a.trackValues(subtree)
	a.pinVersions(subtree)

	n := &a.nodes[i]
	a.rollout.KeepPreviousValues(n.path, n.decl)
	decl := *n.decl
	decl.Overrides = op.Overrides

	if op.WithData {
		decl.Data = op.Data
	}

	n.drawnPorts = slices.DeleteFunc(slices.Clone(n.drawnPorts), func(name string) bool {
		return overrideValue(&decl, name) != overrideValue(n.decl, name)
	})
	n.decl = &decl
	a.instances = nil
	markOutdated()
	m.markChanged(a)
	m.emit(AppChanged{App: a.name, Kind: Edited, ID: m.corrID})

	for _, d := range subtree { // nested machines get the values too
		n := &a.nodes[d]
		isAffected := d == i || n.isMachine
		if isAffected && a.hostOf(d).modelEpoch != "" {
			m.sendModel(a, n.host, true)
		}
	}

	return nil
}

// restartInstance stops and starts an instance with its descendants. It requests all stops and starts in one step, so
// that an exit of the manager cannot leave an instance stopped. It does not use sendRequest, which would replace a
// queued stop by the start (MG-62).
func (m *Manager) restartInstance(a *app, path string) error {
	top, ok := a.byPath[path]
	switch {
	case !ok:
		return noInstanceErrorf(path, "restart %s: there is no such instance", path)
	case a.nodes[top].isMachine:
		return i18n.Errorf("restart %s: it is a machine, which is never stopped", path)
	}

	host := a.nodes[top].host
	list := a.instancesToRestart(top)

	drainPath := path
	keepExports := a.keepsExports(top)
	if keepExports {
		drainPath = ""
	}

	for _, i := range slices.Backward(list) {
		a.nodes[i].restarting = true
		stop := &message.InstanceRequest{
			Path:        a.nodes[i].path,
			Status:      lifecycle.DeployedStopped,
			KeepExports: keepExports,
		}
		m.enqueue(&a.hosts[host], queueEntry{body: stop, corrID: m.corrID, path: drainPath})
		drainPath = ""
	}

	for _, i := range list {
		m.send(a, host, &message.InstanceRequest{Path: a.nodes[i].path, Status: lifecycle.DeployedStarted}, m.corrID)
	}

	m.markChanged(a)
	return nil
}

// keepsExports reports whether the importers of an instance keep running during its restart (LC-174). That is the case
// for a job without children, because it runs nothing that importers could use.
func (a *app) keepsExports(i int32) bool {
	return a.graph.Policy(a.nodes[i].decl.Component).Job && len(a.subtreeOf(i)) == 1 && a.hostOf(i).protocol > 1
}

// instancesToRestart returns the instances that a restart of top stops and starts, parents first. These are the
// instances of the subtree that are on the same machine, and are meant to run or have failed to run.
func (a *app) instancesToRestart(top int32) []int32 {
	return slices.DeleteFunc(a.subtreeOf(top), func(i int32) bool {
		n := &a.nodes[i]
		_, open := a.requestedState(i)
		if n.host != a.nodes[top].host {
			return true
		}

		hasFailed := !open && IsBroken(n.state, n.failure)
		return !a.isMeantToRun(i) && !hasFailed
	})
}

// IsBroken reports whether a deployed instance does not run because of a failure.
func IsBroken(s lifecycle.State, f *lifecycle.Failure) bool {
	if f == nil {
		return false
	}

	isDown := s == lifecycle.DeployedStopped || s.Waits()
	isUnrelated := isFailureOf(f, lifecycle.Stop) ||
		isFailureOf(f, lifecycle.Undeploy) || isFailureOf(f, lifecycle.Update)

	return isDown && !isUnrelated
}

// reloadInstance executes a Reload by repeating the start request of an instance. It does nothing if the instance is
// not meant to run.
func (m *Manager) reloadInstance(a *app, path string) error {
	i, ok := a.byPath[path]
	switch {
	case !ok:
		return noInstanceErrorf(path, "reload %s: there is no such instance", path)
	case a.nodes[i].isMachine:
		return i18n.Errorf("reload %s: it is a machine", path)
	case a.isMeantToRun(i):
		m.markChanged(a)
		m.send(a, a.nodes[i].host, &message.InstanceRequest{Path: path, Status: lifecycle.DeployedStarted}, m.corrID)
	}

	return nil
}

// isMeantToRun reports whether an instance is started, is waiting to start, or was requested to start.
func (a *app) isMeantToRun(i int32) bool {
	if state, open := a.requestedState(i); open {
		return state == lifecycle.DeployedStarted
	}
	return isRunningState(a.nodes[i].state) || a.nodes[i].state.Waits()
}

// requestedState returns the state in the last open request for an instance, and whether there is such a request. A
// request is open until the agent has answered it.
func (a *app) requestedState(i int32) (state lifecycle.State, open bool) {
	var last uint64
	consider := func(order uint64, body message.Body) {
		r, ok := body.(*message.InstanceRequest)
		isForInstance := ok && !r.DryRun && r.Path == a.nodes[i].path
		if isForInstance && order > last {
			state = r.Status
			last = order
		}
	}

	for _, id := range a.unansweredIDs(a.nodes[i].host) {
		r := a.unanswered[id]
		consider(r.order, r.body)
	}

	for _, entry := range a.hostOf(i).queue {
		consider(entry.order, entry.body)
	}

	return state, last > 0
}

// isRestarting reports whether a Restart of an instance still has an open request.
func (a *app) isRestarting(i int32) bool {
	if !a.nodes[i].restarting {
		return false
	}
	_, open := a.requestedState(i)
	return open
}

// endRestart ends the restart of an instance after the answer to its last request.
func (m *Manager) endRestart(a *app, path string) {
	if i, ok := a.byPath[path]; ok && a.nodes[i].restarting && !a.isRestarting(i) {
		a.nodes[i].restarting = false
		m.markChanged(a)
	}
}
