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
func running(s lifecycle.State) bool {
	return s == lifecycle.Starting || s == lifecycle.DeployedStarted
}

// holdsValues reports whether an instance in the given state keeps its values when the model gets different values.
func (a *app) holdsValues(i int32, s lifecycle.State) bool {
	return running(s) || (s != lifecycle.NotDeployed && a.keepsVersion(i))
}

// valuesDigest returns the digest of the values that the model gives to an instance that is not a machine.
func (a *app) valuesDigest(i int32) string {
	return message.ValuesOf(a.graph, a.nodes[i].path, a.find).Digest()
}

// findDecl returns the declaration of the instance at path, or nil if there is none.
func (a *app) find(path string) *model.Instance {
	if i, ok := a.paths[path]; ok {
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
		if n := &a.nodes[i]; !n.machine && a.holdsValues(i, n.state) {
			before[k] = n.outdated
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
	a.nodes[i].outdated = digest
}

// recordReportedValues records which values an instance uses, according to a report of its agent. It must be called
// before the state is updated. A report without a digest clears the mark only after a stop, because the agent may not
// have the new model yet.
func (a *app) reportValues(i int32, b *message.InstanceChanged) {
	n := &a.nodes[i]
	switch {
	case b.Outdated != "" && a.holdsValues(i, b.Status):
		a.setStartValues(i, b.Outdated)
	case a.hostOf(i).hasPreviousModel && n.pinned && a.holdsValues(i, b.Status):
		a.setStartValues(i, message.ValuesOf(a.rollout.Previous().Graph, n.path, a.findPrevious).Digest())
	case !running(b.Status), b.Status == lifecycle.Starting && n.state != lifecycle.Starting:
		n.outdated = ""
	}
}

// setValues replaces the overrides of an instance, and its data if requested. It sends the affected agents their new
// model.
func (m *Manager) setValues(a *app, op SetValues) error {
	i, ok := a.paths[op.Path]
	if !ok {
		return noInstance(op.Path, "change the values of %s: there is no such instance", op.Path)
	}

	below := a.below(i)
	mark := a.trackValues(below)
	a.pinVersions(below)

	n := &a.nodes[i]
	a.rollout.KeepPreviousValues(n.path, n.decl)
	decl := *n.decl
	decl.Overrides = op.Overrides

	if op.WithData {
		decl.Data = op.Data
	}

	n.drawn = slices.DeleteFunc(slices.Clone(n.drawn), func(name string) bool {
		return override(&decl, name) != override(n.decl, name)
	})
	n.decl = &decl
	a.instances = nil
	mark()
	m.touch(a)
	m.do(AppChanged{App: a.name, Kind: Edited, ID: m.corr})

	for _, d := range below { // nested machines get the values too
		n := &a.nodes[d]
		isAffected := d == i || n.machine
		if isAffected && a.hostOf(d).model != "" {
			m.sendModel(a, n.host, true)
		}
	}

	return nil
}

// restartInstance stops and starts an instance with its descendants. It requests all stops and starts in one step, so
// that an exit of the manager cannot leave an instance stopped. It does not use sendRequest, which would replace a
// queued stop by the start (MG-62).
func (m *Manager) restart(a *app, path string) error {
	top, ok := a.paths[path]
	switch {
	case !ok:
		return noInstance(path, "restart %s: there is no such instance", path)
	case a.nodes[top].machine:
		return i18n.Errorf("restart %s: it is a machine, which is never stopped", path)
	}

	host := a.nodes[top].host
	list := a.restarted(top)

	drain := path
	keep := a.keepsExports(top)
	if keep {
		drain = ""
	}

	for _, i := range slices.Backward(list) {
		a.nodes[i].restarting = true
		stop := &message.InstanceRequest{Path: a.nodes[i].path, Status: lifecycle.DeployedStopped, KeepExports: keep}
		m.enqueue(&a.hosts[host], waiting{body: stop, corr: m.corr, path: drain})
		drain = ""
	}

	for _, i := range list {
		m.send(a, host, &message.InstanceRequest{Path: a.nodes[i].path, Status: lifecycle.DeployedStarted}, m.corr)
	}

	m.touch(a)
	return nil
}

// keepsExports reports whether the importers of an instance keep running during its restart (LC-174). That is the case
// for a job without children, because it runs nothing that importers could use.
func (a *app) keepsExports(i int32) bool {
	return a.graph.Policy(a.nodes[i].decl.Component).Job && len(a.below(i)) == 1 && a.hostOf(i).protocol > 1
}

// instancesToRestart returns the instances that a restart of top stops and starts, parents first. These are the
// instances of the subtree that are on the same machine, and are meant to run or have failed to run.
func (a *app) restarted(top int32) []int32 {
	return slices.DeleteFunc(a.below(top), func(i int32) bool {
		n := &a.nodes[i]
		_, open := a.requested(i)
		if n.host != a.nodes[top].host {
			return true
		}

		hasFailed := !open && Broken(n.state, n.failure)
		return !a.meantToRun(i) && !hasFailed
	})
}

// Broken reports whether a deployed instance does not run because of a failure.
func Broken(s lifecycle.State, f *lifecycle.Failure) bool {
	if f == nil {
		return false
	}

	isDown := s == lifecycle.DeployedStopped || s.Waits()
	isUnrelated := failedAt(f, lifecycle.Stop) || failedAt(f, lifecycle.Undeploy) || failedAt(f, lifecycle.Update)

	return isDown && !isUnrelated
}

// reloadInstance executes a Reload by repeating the start request of an instance. It does nothing if the instance is
// not meant to run.
func (m *Manager) reload(a *app, path string) error {
	i, ok := a.paths[path]
	switch {
	case !ok:
		return noInstance(path, "reload %s: there is no such instance", path)
	case a.nodes[i].machine:
		return i18n.Errorf("reload %s: it is a machine", path)
	case a.meantToRun(i):
		m.touch(a)
		m.send(a, a.nodes[i].host, &message.InstanceRequest{Path: path, Status: lifecycle.DeployedStarted}, m.corr)
	}

	return nil
}

// isMeantToRun reports whether an instance is started, is waiting to start, or was requested to start.
func (a *app) meantToRun(i int32) bool {
	if state, open := a.requested(i); open {
		return state == lifecycle.DeployedStarted
	}
	return running(a.nodes[i].state) || a.nodes[i].state.Waits()
}

// requestedState returns the state in the last open request for an instance, and whether there is such a request. A
// request is open until the agent has answered it.
func (a *app) requested(i int32) (state lifecycle.State, open bool) {
	var last uint64
	take := func(order uint64, body message.Body) {
		r, ok := body.(*message.InstanceRequest)
		isForInstance := ok && !r.DryRun && r.Path == a.nodes[i].path
		if isForInstance && order > last {
			state = r.Status
			last = order
		}
	}

	for _, id := range a.askedOf(a.nodes[i].host) {
		r := a.asked[id]
		take(r.order, r.body)
	}

	for _, w := range a.hostOf(i).waiting {
		take(w.order, w.body)
	}

	return state, last > 0
}

// isRestarting reports whether a Restart of an instance still has an open request.
func (a *app) restarting(i int32) bool {
	if !a.nodes[i].restarting {
		return false
	}
	_, open := a.requested(i)
	return open
}

// endRestart ends the restart of an instance after the answer to its last request.
func (m *Manager) endRestart(a *app, path string) {
	if i, ok := a.paths[path]; ok && a.nodes[i].restarting && !a.restarting(i) {
		a.nodes[i].restarting = false
		m.touch(a)
	}
}
