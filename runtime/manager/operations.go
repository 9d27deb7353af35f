package manager

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// requestState requests a state for one instance (LC-2, LC-80).
func (m *Manager) request(a *app, path string, wanted lifecycle.State) error {
	i, ok := a.paths[path]
	switch {
	case !wanted.Requestable():
		reason := i18n.Errorf("only NOT_DEPLOYED, DEPLOYED_STOPPED or DEPLOYED_STARTED can be requested")
		return &RequestError{Request{Path: path, State: wanted}, reason}
	case !ok:
		reason := noInstance(path, "%s has no such instance", a.name)
		return &RequestError{Request{Path: path, State: wanted}, reason}
	case a.nodes[i].machine:
		a.dropFromDescents(path)
		return m.requestMachine(a, i, wanted, drained)
	}

	m.want(a, i, wanted)
	return nil
}

// requestSoftwareState requests a state for an instance that is not a machine. The request replaces what an ordered
// stop would request later.
func (m *Manager) want(a *app, i int32, wanted lifecycle.State) {
	a.dropFromDescents(a.nodes[i].path)
	m.sendWanted(a, i, wanted, drained)
}

// sendStateRequest records the goal of an instance and sends the request to its agent. If the agent is not ready, the
// request is queued (LC-83).
func (m *Manager) sendWanted(a *app, i int32, wanted lifecycle.State, how pace) {
	m.touch(a)
	a.setGoal(i, wanted)
	m.sendRequest(a, a.nodes[i].host, &message.InstanceRequest{Path: a.nodes[i].path, Status: wanted}, how)
	m.hurryReplay(a, a.nodes[i].host)
}

// requestMachineState requests a state for a machine (LC-80). A repeated request does not create a second machine
// (LC-81, LC-135).
func (m *Manager) requestMachine(a *app, i int32, wanted lifecycle.State, how pace) error {
	n := &a.nodes[i]
	isUp := n.state == lifecycle.Deploying || n.state == lifecycle.DeployedStarted

	switch {
	case wanted == lifecycle.DeployedStarted && n.state == lifecycle.NotDeployed:
		a.setGoal(i, wanted)
		return m.createMachine(a, i)

	case wanted == lifecycle.DeployedStarted && n.state == lifecycle.Problem && a.hostOf(i).setupFailed():
		m.retrySetup(a, n.host)
		return nil

	case wanted == lifecycle.DeployedStarted && isUp:
		reason := i18n.Textf("%s is %s already", n.path, n.state.String())
		m.do(Finished{ID: m.corr, App: a.name, Path: n.path, Outcome: message.Noop, Reason: reason})
		return nil

	case wanted == lifecycle.NotDeployed && (isUp || n.state == lifecycle.Problem):
		a.setGoal(i, wanted)
		m.undeployMachine(a, i, how)
		return nil

	case wanted == lifecycle.NotDeployed && n.state == lifecycle.NotDeployed:
		return i18n.Errorf("undeploy %s: it is NOT_DEPLOYED already", n.path)

	case wanted == lifecycle.DeployedStopped:
		return i18n.Errorf("stop %s: it is a machine, which is never stopped; stop what is on it, or undeploy it",
			n.path)

	case n.state == lifecycle.Problem:
		return i18n.Errorf("start %s: the machine is in PROBLEM; wait for its agent, or undeploy it first", n.path)
	}

	reason := i18n.Errorf("the machine is %s; wait until that is over", n.state.String())
	return &RequestError{Request{Path: n.path, State: wanted}, reason}
}

// deployAndStart deploys and starts instances, parents first (LC-65). An error for one instance does not affect the
// others.
func (m *Manager) deployAndStart(a *app, path string) []error {
	from, ok := a.from(path)
	if !ok {
		return []error{noInstance(path, "deploy and start %s: %s has no such instance", path, a.name)}
	}

	var errs []error
	for _, i := range a.breadth(from) {
		if err := m.wantStarted(a, i); err != nil {
			errs = append(errs, err)
		}
	}

	return errs
}

// ensureStarted does what is needed to get one instance started, without its descendants. The creation of a machine
// waits until the machine that contains it is ready, and until the previous machine at its path is gone.
func (m *Manager) wantStarted(a *app, i int32) error {
	n := &a.nodes[i]
	a.dropFromDescents(n.path)
	m.dirty = m.dirty || !n.shouldRun()
	n.goal = lifecycle.DeployedStarted

	switch {
	case !n.machine:
		m.want(a, i, lifecycle.DeployedStarted)
		return nil
	case n.state == lifecycle.Problem && a.hostOf(i).setupFailed():
		m.retrySetup(a, n.host)
		return nil
	case n.state == lifecycle.Problem: // the target restarts a stopped machine after it is queried
		if h := a.hostOf(i); h.machineID != "" {
			m.do(QueryMachine{a.machine(n.host)})
		}
		return nil
	case n.state != lifecycle.NotDeployed && n.state != lifecycle.Undeploying:
		return nil
	}

	if above := a.machineAbove(i); above >= 0 && !m.ready(a, above) {
		m.enqueue(&a.hosts[above], waiting{what: waitingMachine, path: n.path, corr: m.corr})
		return nil
	}

	if n.state == lifecycle.Undeploying {
		m.requestNextMachine(a, n.host)
		return nil
	}

	return m.createMachine(a, i)
}

// machineAbove returns the host index of the machine that the parent of an instance is on, or -1 for a root. For a
// nested machine, that is the machine that contains it.
func (a *app) machineAbove(i int32) int32 {
	if p := a.nodes[i].parent; p >= 0 {
		return a.nodes[p].host
	}
	return -1
}

// stopAll stops the software on the machines (LC-65). Machines themselves are never stopped (D-14).
func (m *Manager) stopAll(a *app, path string) []error {
	from, ok := a.from(path)
	if !ok {
		return []error{noInstance(path, "stop %s: %s has no such instance", path, a.name)}
	}
	return m.descend(a, a.software(from), lifecycle.DeployedStopped, m.paceOf(a, path))
}

// topmostSoftware returns the topmost software instances in the given subtrees; their descendants follow them in a
// stop. Instances that are not deployed are left out, because a request to stop would deploy them.
func (a *app) software(from []int32) (tops []int32) {
	todo := slices.Clone(from)
	pending := a.pending()
	for k := 0; k < len(todo); k++ {
		switch n := &a.nodes[todo[k]]; {
		case n.machine:
			todo = append(todo, n.children...)
		case n.state != lifecycle.NotDeployed || pending[n.path]:
			tops = append(tops, todo[k])
		}
	}

	return tops
}

// undeployAll undeploys instances; their descendants follow (LC-65).
func (m *Manager) undeployAll(a *app, op UndeployAll) []error {
	from, ok := a.from(op.Path)
	if !ok {
		return []error{noInstance(op.Path, "undeploy %s: %s has no such instance", op.Path, a.name)}
	}

	how := m.paceOf(a, op.Path)
	if op.Now {
		how = abrupt
	}

	if op.Software {
		return m.descend(a, a.software(from), lifecycle.NotDeployed, how)
	}

	var tops []int32
	for _, i := range from {
		n := &a.nodes[i]
		switch {
		case n.machine && n.state == lifecycle.Undeploying:
			reason := i18n.Textf("replaced by a later request for %s", lifecycle.NotDeployed.String())
			m.cancelNextMachine(a, n.host, reason)
			if op.Now && a.hostOf(i).drain != nil {
				m.setDrain(a, n.host, nil)
				m.advance(a, n.host)
			}
		case !n.machine || n.state != lifecycle.NotDeployed:
			tops = append(tops, i)
		}
	}

	return m.descend(a, tops, lifecycle.NotDeployed, how)
}

// prepareBulkStop returns the mode in which the instance at path and its descendants are stopped. An empty path stops
// the whole application. In that case it also ends the rollout, and only other applications can have importers that are
// still running.
func (m *Manager) paceOf(a *app, path string) pace {
	if path != "" {
		return drained
	}

	m.rolling(a).Override("the application was stopped")

	if a.descriptor.ExportsPrefix != "" {
		return drained
	}

	return ordered
}

// resyncExports asks every running agent to publish its exports again (LC-107).
func (m *Manager) resync(a *app) {
	for h := range a.hosts {
		if m.ready(a, int32(h)) {
			m.send(a, int32(h), &message.ExportsResync{}, m.corr)
		}
	}
}

// bindPrefix validates and sets the applications behind an external prefix, and informs every agent (MS-31).
func (m *Manager) bind(a *app, op Bind) []error {
	var errs []error
	for _, name := range op.Apps {
		other := m.apps[name]
		switch {
		case other == nil:
			errs = append(errs, i18n.Errorf("bind %s of %s: there is no application %q", op.Prefix, a.name, name))
		case other.descriptor.ExportsPrefix != op.Prefix:
			errs = append(errs, i18n.Errorf("bind %s of %s: %s does not export that prefix, its own is %q",
				op.Prefix, a.name, name, other.descriptor.ExportsPrefix))
		}
	}

	if op.Prefix == "" {
		errs = append(errs, i18n.Errorf("bind a prefix of %s: the prefix is empty", a.name))
	}

	if errs != nil {
		return errs
	}

	apps := slices.Clone(op.Apps)
	slices.Sort(apps)
	m.rebind(a, op.Prefix, slices.Compact(apps))

	return nil
}

// setBinding replaces the applications behind a prefix. If nothing has changed, it sends nothing (MG-22).
func (m *Manager) rebind(a *app, prefix string, apps []string) {
	if slices.Equal(a.bindings[prefix], apps) {
		return
	}

	a.bindings[prefix] = apps
	m.touch(a)
	m.do(AppChanged{App: a.name, Kind: Edited, ID: m.corr})

	for h := range a.hosts {
		if a.hosts[h].node >= 0 && a.hosts[h].model != "" {
			m.send(a, int32(h), &message.BindingChange{Prefix: prefix, Apps: apps}, m.corr)
		}
	}
}

// unbindFromAll removes a deleted application from the bindings of the other applications (MG-22).
func (m *Manager) unbindFrom(name string) {
	for _, other := range m.names() {
		a := m.apps[other]
		for _, prefix := range sortedKeys(a.bindings) {
			if apps := a.bindings[prefix]; slices.Contains(apps, name) {
				m.rebind(a, prefix, slices.DeleteFunc(slices.Clone(apps), func(s string) bool { return s == name }))
			}
		}
	}
}
