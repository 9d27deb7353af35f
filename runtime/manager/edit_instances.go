package manager

import (
	"cmp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// createApp creates an application from a template (MG-20).
func (m *Manager) createApp(name string, op Create) []error {
	t := op.Template
	switch {
	case name == "":
		return []error{i18n.Errorf("create an application: it has no name")}
	case m.apps[name] != nil:
		return []error{i18n.Errorf("create %s: there is an application of that name already; "+
			"choose another name or delete it first", name)}
	case m.damagedIndex(name) >= 0:
		return []error{i18n.Errorf("create %s: there is a damaged application of that name; delete it first, "+
			"or choose another name", name)}
	case !model.IsAppName(name):
		return []error{i18n.Errorf("create %q: a name begins with a letter or _, followed by letters, digits, _ - "+
			". ( ) or spaces", name)}
	case t == nil || t.Graph == nil:
		return []error{i18n.Errorf("create %s: its template has no graph", name)}
	}

	a := newApp(name, t)
	a.maxRemovedGen = m.deletedAppGens[name]

	if op.Description != "" {
		a.descriptor.Description = op.Description
	}

	if err := m.checkExportsPrefix(a); err != nil {
		return []error{i18n.Errorf("create %s: %w", name, err)}
	}

	if err := a.setRecipes(op.Recipes); err != nil {
		return []error{i18n.Errorf("create %s: %w", name, err)}
	}

	errs := a.checkRoots(t.Instances)
	if errs != nil {
		return prefixErrors(i18n.Textf("create %s", name), errs)
	}

	for _, root := range t.Instances {
		if err := m.insertSubtree(a, -1, root); err != nil {
			errs = append(errs, err)
		}
	}

	if errs != nil {
		return prefixErrors(i18n.Textf("create %s", name), errs)
	}

	m.apps[name] = a
	m.copyAssociations(a)
	m.emit(AppChanged{App: name, Kind: Created, ID: m.corrID})

	if m.online {
		m.emit(fsm.Bind{To: message.Manager(name)})
	}

	return nil
}

// checkExportsPrefix returns an error if another template uses the external prefix of an application (MG-11).
func (m *Manager) checkExportsPrefix(a *app) error {
	prefix := a.descriptor.ExportsPrefix
	if prefix == "" {
		return nil
	}

	for _, other := range m.appNames() {
		if o := m.apps[other]; o.descriptor.ExportsPrefix == prefix && o.template.Name != a.template.Name {
			return i18n.Errorf("the prefix %s of its external exports is used by %s, "+
				"which is made from another template, %s; choose another prefix", prefix, other, o.template)
		}
	}

	return m.checkTemplatePrefix(a.template, prefix)
}

// setDescription changes the description of an application (MG-21).
func (m *Manager) setDescription(a *app, text string) {
	if a.descriptor.Description != text {
		a.descriptor.Description = text
		m.markChanged(a)
		m.emit(AppChanged{App: a.name, Kind: Edited, ID: m.corrID})
	}
}

// prefixErrors wraps each error in place with a description of the operation that failed, and returns the list.
func prefixErrors(what i18n.Text, errs []error) []error {
	for i, err := range errs {
		errs[i] = i18n.Errorf("%s: %w", what, err)
	}
	return errs
}

// insertSubtree adds a tree of instances and assigns their random ports. It adds nothing if there are not enough ports.
func (m *Manager) insertSubtree(a *app, parent int32, decl *model.Instance) error {
	added := a.addSubtree(parent, decl, m.now)
	if err := a.drawPorts(added, m.settings.forbidden); err != nil {
		a.removeSubtree(added[0])
		return err
	}
	return nil
}

// checkRoots returns the errors in the names and the placement of root instances and their descendants (MOD-93 to
// MOD-96).
func (a *app) checkRoots(roots []*model.Instance) []error {
	var errs []error
	names := map[string]bool{}
	for _, r := range roots {
		if names[r.Name] {
			errs = append(errs, i18n.Errorf("two instances have the path /%s", r.Name))
		}
		names[r.Name] = true
		errs = append(errs, a.checkPlacement("", "", r)...)
	}

	return errs
}

// checkPlacement returns the errors in the names and the placement of a tree of instances. The tree is below the
// instance at parentPath, whose component is parent. For a root, both are "".
func (a *app) checkPlacement(parent, parentPath string, inst *model.Instance) []error {
	path := parentPath + "/" + inst.Name
	c := a.graph.Component(inst.Component)
	switch {
	case inst.Name == "" || strings.Contains(inst.Name, "/"):
		return []error{i18n.Errorf("%q is no valid instance name: it must not be empty or contain a slash", inst.Name)}
	case c == nil:
		return []error{i18n.Errorf("%s: the graph has no component %s", path, inst.Component)}
	case parent == "" && len(a.graph.Ancestors(c)) > 0:
		return []error{i18n.Errorf("%s: %s cannot be a root, it is deployed on %s",
			path, inst.Component, joinNames(a.graph.Ancestors(c)))}
	case parent == "" && !a.graph.IsMachine(c):
		return []error{i18n.Errorf("%s: a root must be a machine, and the installer of %s is not \"target\"",
			path, inst.Component)}
	case parent != "" && !slices.Contains(a.graph.Ancestors(c), a.graph.Component(parent)):
		return []error{i18n.Errorf("%s: %s may not be deployed on %s, only on %s",
			path, inst.Component, parent, orNothing(joinNames(a.graph.Ancestors(c))))}
	}

	var errs []error
	seen := map[string]bool{}
	for _, child := range inst.Children {
		if seen[child.Name] {
			errs = append(errs, i18n.Errorf("two instances have the path %s/%s", path, child.Name))
		}
		seen[child.Name] = true
		errs = append(errs, a.checkPlacement(inst.Component, path, child)...)
	}

	return errs
}

func joinNames(list []*model.Component) string {
	words := make([]string, len(list))
	for i, c := range list {
		words[i] = c.Name
	}
	return strings.Join(words, ", ")
}

func orNothing(s string) i18n.Text {
	if s == "" {
		return "nothing"
	}
	return i18n.Raw(s)
}

// addInstance adds an instance with its descendants to an application (LC-70).
func (m *Manager) addInstance(a *app, op Add) []error {
	if op.Instance == nil {
		return []error{i18n.Errorf("add below %s: no instance was given", orRoot(op.Parent))}
	}

	what := i18n.Textf("add %s/%s", op.Parent, op.Instance.Name)
	parent := int32(-1)
	component := ""
	if op.Parent != "" {
		i, ok := a.byPath[op.Parent]
		if !ok {
			return []error{noInstanceErrorf(op.Parent, "%s: there is no instance %s", what, op.Parent)}
		}
		parent = i
		component = a.nodes[i].decl.Component
	}

	if _, taken := a.byPath[op.Parent+"/"+op.Instance.Name]; taken {
		return []error{i18n.Errorf("%s: an instance of that name is there already; choose another name", what)}
	}

	if errs := a.checkPlacement(component, op.Parent, op.Instance); errs != nil {
		return prefixErrors(what, errs)
	}

	// The agent needs the current model, unless the instance joins a component that still has pinned instances.
	isRolloutStep := m.corrID == a.rollout.Correlation()
	needsCurrentModel := parent >= 0 && (isRolloutStep || m.rolloutRun(a).LastPinned()[op.Instance.Component] == "")
	if needsCurrentModel {
		m.endPreviousModel(a, a.nodes[parent].host)
	}

	if err := m.insertSubtree(a, parent, op.Instance); err != nil {
		return []error{i18n.Errorf("%s: %w", what, err)}
	}

	top := a.byPath[op.Parent+"/"+op.Instance.Name]
	if op.SurgeOf != "" {
		a.nodes[top].surge = true
		m.markReplica(a, top, op.SurgeOf)
	}

	if m.corrID != a.rollout.Correlation() {
		m.rolloutRun(a).JoinRollout(top)
	}

	m.announceSubtree(a, top)
	return nil
}

func orRoot(path string) i18n.Text {
	if path == "" {
		return "the root"
	}
	return i18n.Raw(path)
}

// announceSubtree reports a new subtree to users, and to its agent if the agent already has a model.
func (m *Manager) announceSubtree(a *app, top int32) {
	m.markChanged(a)

	for _, d := range a.subtreeOf(top) {
		m.emit(Changed{App: a.name, Path: a.nodes[d].path, Created: true, Cause: "[[instance]]added", ID: m.corrID})
	}

	n := &a.nodes[top]
	h := a.hostOf(top)
	if n.isMachine || h.modelEpoch == "" {
		return
	}

	h.modelRevision++
	parent := a.nodes[n.parent].path
	m.send(a, n.host, &message.InstanceAdd{
		Parent:   parent,
		Node:     a.declarationTree(top, true),
		Revision: h.modelRevision,
	}, m.corrID)

	if h.aheadOfModel || h.awaitingReports { // the instance may already be running
		m.send(a, n.host, &message.InstancesSend{}, "")
	}
}

// markChanged records a change of an application. It increments the version that clients see, and marks the state to be
// saved.
func (m *Manager) markChanged(a *app) {
	a.version++
	m.dirty = true
}

// removeInstance deletes an instance, either immediately or as soon as nothing in its subtree is deployed (LC-70).
func (m *Manager) removeInstance(a *app, op Remove) error {
	i, ok := a.byPath[op.Path]
	if !ok {
		return noInstanceErrorf(op.Path, "remove %s: there is no such instance", op.Path)
	}

	if d, deployed := a.findDeployed(i); deployed {
		if !op.Deferred {
			return i18n.Errorf("remove %s: %s is %s; undeploy it first, or ask for a deferred removal",
				op.Path, a.nodes[d].path, a.nodes[d].state.String())
		}
		a.nodes[i].removalDeferred = true
		m.markChanged(a)
		return nil
	}

	m.beginRemoval(a, i)
	return nil
}

// findDeployed returns the first instance in a subtree that is not NOT_DEPLOYED, and whether there is such an instance.
func (a *app) findDeployed(i int32) (int32, bool) {
	for _, d := range a.subtreeOf(i) {
		if a.nodes[d].state != lifecycle.NotDeployed {
			return d, true
		}
	}
	return 0, false
}

// beginRemoval removes a subtree in which nothing is deployed. If the agent knows the subtree, the removal waits until
// the agent confirms it.
func (m *Manager) beginRemoval(a *app, i int32) {
	n := &a.nodes[i]
	h := a.hostOf(i)
	if n.isMachine || h.modelEpoch == "" || a.nodes[h.node].state == lifecycle.NotDeployed {
		m.finishRemoval(a, i)
		return
	}

	if n.removing {
		return
	}

	n.removing = true
	h.modelRevision++
	m.send(a, n.host, &message.InstanceRemove{Path: n.path, Revision: h.modelRevision}, m.corrID)
}

// finishRemoval deletes a subtree from the model, and reports each instance as removed, deepest first.
func (m *Manager) finishRemoval(a *app, i int32) {
	for _, d := range a.sortDeepestFirst(a.subtreeOf(i)) {
		m.emit(Changed{
			App:     a.name,
			Path:    a.nodes[d].path,
			From:    a.nodes[d].state,
			Removed: true,
			Cause:   "[[instance]]removed",
			ID:      m.corrID,
		})

		if a.nodes[d].isMachine {
			delete(m.associations, targetScope{owner{app: a.name}, a.nodes[d].path})
		}
	}

	a.removeSubtree(i)
	m.markChanged(a)
}

// renameInstance renames an instance. It returns an error once an agent knows the path (LC-70).
func (m *Manager) renameInstance(a *app, op Rename) error {
	i, ok := a.byPath[op.Path]
	if !ok {
		return noInstanceErrorf(op.Path, "rename %s: there is no such instance", op.Path)
	}

	n := &a.nodes[i]
	path := n.path[:len(n.path)-len(n.decl.Name)] + op.Name

	_, taken := a.byPath[path]
	machine := &a.nodes[a.hostOf(i).node]
	switch {
	case op.Name == "" || strings.Contains(op.Name, "/"):
		return i18n.Errorf("rename %s: %q is no valid instance name: it must not be empty or contain a slash",
			op.Path, op.Name)
	case taken:
		return i18n.Errorf("rename %s: %s is there already; choose another name", op.Path, path)
	}

	for _, d := range a.subtreeOf(i) {
		if candidate := &a.nodes[a.hostOf(d).node]; candidate.state != lifecycle.NotDeployed {
			machine = candidate
		}
	}

	if machine.state != lifecycle.NotDeployed {
		return i18n.Errorf("rename %s: its machine %s is %s; undeploy it first",
			op.Path, machine.path, machine.state.String())
	}

	decl := *n.decl
	decl.Name = op.Name
	n.decl = &decl
	m.moveSubtree(a, i, path)
	m.markChanged(a)

	return nil
}

// moveSubtree gives a subtree a new path. It reports each instance as removed under its old path, and as created under
// its new path.
func (m *Manager) moveSubtree(a *app, top int32, path string) {
	a.instances = nil
	old := a.nodes[top].path
	m.moveAssociations(a.name, old, path)
	for _, d := range a.subtreeOf(top) {
		n := &a.nodes[d]
		delete(a.byPath, n.path)
		a.maxRemovedGen = max(a.maxRemovedGen, a.hosts[n.host].exportGen)

		m.emit(Changed{
			App:     a.name,
			Path:    n.path,
			From:    n.state,
			Removed: true,
			Renamed: true,
			Cause:   "[[instance]]renamed",
			ID:      m.corrID,
		})

		n.path = path + n.path[len(old):]
	}

	a.redirectQueued(old, path)

	for _, d := range a.subtreeOf(top) {
		a.byPath[a.nodes[d].path] = d

		m.emit(Changed{
			App:     a.name,
			Path:    a.nodes[d].path,
			Created: true,
			To:      a.nodes[d].state,
			Renamed: true,
			Cause:   "[[instance]]renamed",
			ID:      m.corrID,
		})
	}
}

// redirectQueued updates the paths in the queued messages after an instance has moved from old to path (LC-83).
func (a *app) redirectQueued(old, path string) {
	moved := func(p string) string {
		if p == old || strings.HasPrefix(p, old+"/") {
			return path + p[len(old):]
		}
		return p
	}

	for k := range a.hosts {
		for i := range a.hosts[k].queue {
			entry := &a.hosts[k].queue[i]
			entry.path = moved(entry.path)
			if r, ok := entry.body.(*message.InstanceRequest); ok {
				to := *r
				to.Path = moved(r.Path)
				entry.body = &to
			}
		}
	}
}

// replicateRoot copies a root instance with names, components, channels and overrides, but without data and random
// ports (D-17).
func (m *Manager) replicateRoot(a *app, op Replicate) []error {
	i, ok := a.byPath[op.Path]
	if !ok || a.nodes[i].parent >= 0 {
		const text = "replicate %s: there is no such root instance; only roots are replicated"
		return []error{noInstanceErrorf(op.Path, text, op.Path)}
	}

	decl := a.replicaDeclaration(i)
	decl.Name = op.Name

	errs := m.addInstance(a, Add{Instance: decl})
	if errs == nil {
		m.markReplica(a, a.byPath["/"+op.Name], op.Path)
	}

	return errs
}

// markReplica records that the new root top is a replica of the instance at path original. It gives the replica the
// target and the previous values of the original.
func (m *Manager) markReplica(a *app, top int32, original string) {
	n := &a.nodes[top]
	if i, ok := a.byPath[original]; ok {
		n.copyOf = cmp.Or(a.nodes[i].copyOf, original)
	}

	if id := m.associations[targetScope{owner{app: a.name}, original}]; id != "" {
		m.associations[targetScope{owner{app: a.name}, n.path}] = id
	}

	for _, i := range a.subtreeOf(top) {
		d := &a.nodes[i]
		previous := a.rollout.Previous().Decls[original+a.nodes[i].path[len(n.path):]]
		if d.pinned && previous != nil {
			a.rollout.KeepPreviousValues(d.path, previous)
		}
	}
}

// replicaDeclaration returns the declaration for a replica of an instance and its descendants. It leaves out the drawn
// ports, and all data except the revisions of secrets.
func (a *app) replicaDeclaration(i int32) *model.Instance {
	n := &a.nodes[i]
	d := &model.Instance{Name: n.decl.Name, Component: n.decl.Component, Channels: n.decl.Channels}
	if revisions := n.decl.Data[RevisionsKey]; revisions != "" {
		d.Data = map[string]string{RevisionsKey: revisions}
	}

	for _, o := range n.decl.Overrides {
		if !slices.Contains(n.drawnPorts, o.Name) {
			d.Overrides = append(d.Overrides, o)
		}
	}

	for _, c := range n.children {
		d.Children = append(d.Children, a.replicaDeclaration(c))
	}

	return d
}

// setGraph replaces the types of a running application and sends every agent its new model (D-26).
func (m *Manager) setGraph(a *app, g *model.Graph) []error {
	if g == nil {
		return []error{i18n.Errorf("change the graph of %s: no graph was given", a.name)}
	}

	next := &app{graph: g}
	instances := m.Instances(a.name)
	if errs := next.checkRoots(instances); errs != nil {
		return prefixErrors(i18n.Textf("change the graph of %s", a.name), errs)
	}

	for _, i := range a.withDescendants(a.roots) {
		n := &a.nodes[i]
		if g.IsMachine(g.Component(n.decl.Component)) != n.isMachine {
			return []error{i18n.Errorf("change the graph of %s: %s cannot become a machine, or stop being one, "+
				"while it exists", a.name, n.path)}
		}
	}

	all := a.withDescendants(a.roots)
	markOutdated := a.trackValues(all)
	a.pinVersions(all)
	a.graph = g
	a.subgraphs = nil
	a.instances = nil

	err := a.drawPorts(all, m.settings.forbidden)
	markOutdated()
	if err != nil {
		return []error{i18n.Errorf("change the graph of %s: %w", a.name, err)}
	}

	m.markChanged(a)
	m.emit(AppChanged{App: a.name, Kind: Edited, ID: m.corrID})

	for h := range a.hosts {
		if a.hosts[h].node >= 0 && a.hosts[h].modelEpoch != "" {
			m.sendModel(a, int32(h), true)
		}
	}

	return nil
}

// deleteApp removes an application. It returns an error if any instance is still deployed.
func (m *Manager) deleteApp(a *app) error {
	for _, r := range a.roots {
		if d, deployed := a.findDeployed(r); deployed {
			return i18n.Errorf("delete %s: %s is %s; undeploy everything first",
				a.name, a.nodes[d].path, a.nodes[d].state.String())
		}
	}

	delete(m.apps, a.name)
	m.forgetOwner(owner{app: a.name})

	for _, h := range a.hosts {
		a.maxRemovedGen = max(a.maxRemovedGen, h.exportGen)
	}

	if a.maxRemovedGen > 0 {
		// Importers now ignore these generations, so a new application with this name continues after them (MS-60).
		m.deletedAppGens[a.name] = a.maxRemovedGen
	}

	m.unbindFromAll(a.name)

	if m.online {
		m.emit(fsm.Unbind{To: message.Manager(a.name)})
	}

	m.emit(DropApplication{App: a.name})
	m.emit(AppChanged{App: a.name, Kind: Deleted, ID: m.corrID})
	return nil
}
