package agent

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// setModel handles a model sent by the manager (LC-101). Any model after the first is reconciled with the existing
// instances.
func (a *Agent) setModel(m *message.ModelSet) {
	switch {
	case a.model != nil && m.Revision <= a.revision && m.Gen <= a.gen:
		return
	case m.Graph.Component(m.Root.Component) == nil:
		a.refuse(i18n.Textf("the model of %s does not declare its component %s", a.cfg.Scope, m.Root.Component))
		return
	case !m.Graph.IsMachine(m.Graph.Component(m.Root.Component)):
		a.refuse(i18n.Textf("%s is not a machine: its component %s does not have the installer `target`",
			a.cfg.Scope, m.Root.Component))
		return
	case a.model != nil:
		a.reconcile(m)
		return
	}

	if reason := a.wrongFiles(m.Scripts); reason != "" {
		a.refuse(reason)
		return
	}

	if a.await(m.Scripts) {
		return
	}

	a.adopt(m)
	a.addTree(m.Root, -1, a.cfg.Scope)
	a.index()
	a.push(step{what: stepScripts}, step{what: stepReady})
}

// ready marks the machine as started and announces it (LC-101 from step 3 on).
func (a *Agent) ready() {
	root := a.order[0]
	a.move(root, lifecycle.DeployedStarted, message.Why{Kind: message.WhyModel})
	a.listen(root)

	all := a.depthFirst(nil, root)
	a.bindImports(all)
	a.requestAll(all)
	a.publishStarted()
}

// appendDepthFirst appends i and its descendants to list, each parent directly before its children.
func (a *Agent) depthFirst(list []int32, i int32) []int32 {
	list = append(list, i)
	for _, c := range a.insts[i].children {
		list = a.depthFirst(list, c)
	}
	return list
}

// storeModel stores everything in a model except its instances, and invalidates the values derived from the previous
// model.
func (a *Agent) adopt(m *message.ModelSet) {
	a.dirty = true
	a.model = m
	a.revision = m.Revision
	a.gen = m.Gen
	a.bootID = a.cfg.BootID

	a.bindings = map[string][]string{}
	for _, b := range m.Bindings {
		a.bindings[b.Prefix] = b.Apps
	}

	a.kinds = map[string]*kind{}

	for i := range a.insts {
		a.insts[i].known = false
		a.insts[i].above = nil
	}
}

// lookupComponent returns the facts about a component, or nil if the graph does not declare it.
func (a *Agent) kindOf(component string) *kind {
	if k := a.kinds[component]; k != nil {
		return k
	}

	c := a.model.Graph.Component(component)
	if c == nil {
		return nil
	}

	k := newKind(a.model.Graph, c)
	a.kinds[component] = k
	return k
}

// addTree adds a tree of instances below a parent. It returns the new instances, parents first. It skips instances of
// other agents and leaves existing ones unchanged.
func (a *Agent) addTree(node *model.Instance, parent int32, path string) []int32 {
	n := size(node)
	a.insts = slices.Grow(a.insts, max(0, n-len(a.free)))

	if a.paths == nil {
		a.paths = make(map[string]int32, n)
	}

	added := make([]int32, 0, n)
	a.addNode(&added, node, parent, path)
	return added
}

// size returns the number of instances in a tree.
func size(node *model.Instance) int {
	n := 1
	for _, child := range node.Children {
		n += size(child)
	}
	return n
}

// addNode adds the tree recursively, and appends the new instances to added.
func (a *Agent) addNode(added *[]int32, node *model.Instance, parent int32, path string) {
	k := a.kindOf(node.Component)
	if k == nil || (parent >= 0 && k.machine) {
		return
	}

	i, there := a.paths[path]
	if !there {
		i = a.slot()
		a.insts[i] = instance{
			path:    path,
			decl:    node,
			kind:    k,
			parent:  parent,
			imports: make([][]message.Import, len(k.prefixes)),
			pubSeq:  a.pubSeqs,
		}

		if parent >= 0 {
			p := &a.insts[parent]
			a.insts[i].depth = p.depth + 1
			p.children = append(slices.Clip(p.children), i)
		}

		a.paths[path] = i
		*added = append(*added, i)
	}

	for _, child := range node.Children {
		a.addNode(added, child, i, path+"/"+child.Name)
	}
}

// allocateSlot returns an empty slot for a new instance, reusing a free one if possible.
func (a *Agent) slot() int32 {
	if n := len(a.free); n > 0 {
		i := a.free[n-1]
		a.free = a.free[:n-1]
		return i
	}
	a.insts = append(a.insts, instance{})
	return int32(len(a.insts) - 1)
}

// rebuildIndexes recomputes the breadth-first order and the importers of each prefix after instances have changed.
func (a *Agent) index() {
	a.digest = ""
	a.dirty = true

	root, ok := a.paths[a.cfg.Scope]
	if !ok {
		a.order = nil
		a.byPref = nil
		return
	}

	a.order = a.below(root)
	a.byPref = map[string][]int32{}
	for _, i := range a.order {
		for _, p := range a.insts[i].kind.prefixes {
			a.byPref[p.name] = append(a.byPref[p.name], i)
		}
	}
}

// modelDigest returns a digest of the known instances (LC-104), or "" if the agent has no model.
func (a *Agent) modelDigest() string {
	if a.model == nil {
		return ""
	}

	if a.digest == "" {
		known := make([][2]string, 0, len(a.order))
		for _, i := range a.order {
			known = append(known, [2]string{a.insts[i].path, a.insts[i].decl.Component})
		}
		a.digest = message.Digest(known)
	}

	return a.digest
}

// add handles the request to add an instance (LC-70).
func (a *Agent) add(m *message.InstanceAdd) {
	if a.model == nil {
		a.refuse(i18n.Textf("the agent of %s has no model yet", a.cfg.Scope))
		return
	}

	parent, ok := a.paths[m.Parent]
	if !ok {
		a.refuse(i18n.Textf("%s cannot be added below %s: the agent does not know that parent", m.Node.Name, m.Parent))
		return
	}

	if reason := a.misplaced(a.insts[parent].decl.Component, m.Node); reason != "" {
		a.refuse(reason)
		return
	}

	a.revision = max(a.revision, m.Revision)
	added := a.addTree(m.Node, parent, m.Parent+"/"+m.Node.Name)
	a.index()
	a.bindImports(added)
	a.requestAll(added)
}

// checkPlacement returns the reason why a tree is not allowed below an instance of the parent component (MOD-95), or ""
// if it is allowed.
func (a *Agent) misplaced(parent string, node *model.Instance) i18n.Text {
	g := a.model.Graph
	c := g.Component(node.Component)
	if c == nil {
		return i18n.Textf("%s cannot be added: its component %s is not in the model of this agent",
			node.Name, node.Component)
	}

	p := g.Component(parent)
	if p == nil || !slices.Contains(g.Children(p), c) {
		return i18n.Textf("%s cannot be added: %s may not be deployed on %s", node.Name, node.Component, parent)
	}

	for _, child := range node.Children {
		if reason := a.misplaced(node.Component, child); reason != "" {
			return reason
		}
	}

	return ""
}

// remove handles the request to remove an instance (LC-70). It confirms the removal first, then removes the bindings.
func (a *Agent) remove(m *message.InstanceRemove) {
	i, ok := a.paths[m.Path]
	switch {
	case !ok:
		a.send(&message.InstanceRemoved{Path: m.Path}) // The instance was already removed, so confirm it again.
		return
	case a.insts[i].parent < 0:
		a.refuse(i18n.Textf("%s is the machine of this agent: only the manager can remove it", m.Path))
		return
	}

	below := a.below(i)
	for _, d := range below {
		if a.insts[d].state != lifecycle.NotDeployed {
			a.refuse(i18n.Textf("%s cannot be removed: %s is %s", m.Path, a.insts[d].path, a.insts[d].state.String()))
			return
		}
	}

	a.revision = max(a.revision, m.Revision)
	a.send(&message.InstanceRemoved{Path: m.Path})
	a.removeTree(i, below)
}

// removeTree detaches instance i from its parent and frees the slots of its subtree, which includes i.
func (a *Agent) removeTree(i int32, below []int32) {
	p := &a.insts[a.insts[i].parent]
	p.children = slices.DeleteFunc(slices.Clone(p.children), func(c int32) bool { return c == i })

	for k := len(below) - 1; k >= 0; k-- {
		d := below[k]
		a.unbindImports(a.insts[d].kind)
		delete(a.paths, a.insts[d].path)
		a.pubSeqs = max(a.pubSeqs, a.insts[d].pubSeq)
		a.insts[d] = instance{}
		a.free = append(a.free, d)
	}

	a.index()
}

// reconcileModel applies a newer model. All instances keep their states, and instances that keep their version also
// keep its values and policy.
func (a *Agent) reconcile(m *message.ModelSet) {
	fresh := m.Gen != a.gen
	before := a.bindings
	values := a.keepVersions(m)
	a.adopt(m)
	a.redeclare(m.Root, a.cfg.Scope)
	a.keepValues(values)

	added := a.addTree(m.Root, -1, a.cfg.Scope)
	a.index()
	a.bindImports(added)

	for _, i := range a.order {
		if in := &a.insts[i]; fresh && in.keepsExports {
			a.renewKept(i)
		} else if fresh {
			in.pubSeq = 0
			in.live = false
		}
		a.republish(i)
	}

	a.requestAll(a.order)
	a.reportUnknown(m)

	for _, i := range a.order {
		in := &a.insts[i]
		isResolved := in.state == lifecycle.Unresolved && a.missing(i) == ""
		if isResolved && !in.pausing() && !a.failedJob(i) {
			a.push(step{what: stepStart, inst: i, reason: message.Why{Kind: message.WhyModel}})
		}
	}

	for _, prefix := range externals(before, a.bindings) {
		a.rebind(prefix, before[prefix], a.bindings[prefix])
	}
}

// boundPrefixes returns the sorted prefixes of all given bindings, without duplicates.
func externals(bindings ...map[string][]string) []string {
	var list []string
	for _, b := range bindings {
		list = slices.AppendSeq(list, maps.Keys(b))
	}

	slices.Sort(list)
	return slices.Compact(list)
}

// redeclare updates the declarations of known instances from the new model.
func (a *Agent) redeclare(node *model.Instance, path string) {
	i, ok := a.paths[path]
	k := a.kindOf(node.Component)
	if !ok || k == nil {
		return
	}

	in := &a.insts[i]
	in.decl = node
	if in.policy == nil {
		a.rekind(i, k)
	}

	for _, child := range node.Children {
		a.redeclare(child, path+"/"+child.Name)
	}
}

// rekind changes the component of an instance. It keeps the imports of the prefixes that are still declared.
func (a *Agent) rekind(i int32, k *kind) {
	in := &a.insts[i]
	old := in.kind
	held := in.imports
	in.kind = k

	in.imports = make([][]message.Import, len(k.prefixes))
	in.listed = nil
	for _, p := range k.prefixes {
		a.bind(message.Importers(a.cfg.App, p.name, p.external))
		if was := old.index(p.name); was >= 0 {
			in.imports[k.index(p.name)] = held[was]
		}
	}

	a.unbindImports(old)
}

// republish withdraws the prefixes that a started instance no longer exports, then publishes the others.
func (a *Agent) republish(i int32) {
	in := &a.insts[i]
	if in.state != lifecycle.DeployedStarted {
		return
	}

	a.computeExports(i)
	var gone []publication
	for _, p := range in.sent {
		if in.live && !slices.ContainsFunc(in.groups, func(g group) bool { return g.prefix == p.add.Prefix }) {
			gone = append(gone, p)
		}
	}

	if gone != nil {
		a.withdrawAll(i, gone)
		in.live = len(in.groups) > 0
	}

	listener := in.requestBindings
	in.requestBindings = nil
	a.listen(i)

	for _, to := range listener {
		a.unbind(to)
	}

	a.publish(i, "")
}

// reportUnknown sends the manager the status of the instances that are missing from its model.
func (a *Agent) reportUnknown(m *message.ModelSet) {
	for _, i := range a.order {
		pathInModel := "/" + m.Root.Name + a.insts[i].path[len(a.cfg.Scope):]
		if model.Find([]*model.Instance{m.Root}, pathInModel) == nil {
			a.notify(i, message.Why{Kind: message.WhyReport})
		}
	}
}

// handleReset undeploys all instances, deepest first and ignoring failures, then deletes the state (LC-106).
func (a *Agent) reset(m *message.AgentReset) {
	if m.Epoch != "" && m.Epoch != a.cfg.Epoch {
		return // The reset is meant for the agent of a previous machine.
	}

	a.queue = nil
	a.resetting = true

	var steps []step
	if a.model != nil {
		for _, i := range a.deepestFirst(a.order[0]) {
			if in := &a.insts[i]; in.parent >= 0 && in.state != lifecycle.NotDeployed {
				steps = append(steps, step{what: stepReset, inst: i, reason: message.Why{Kind: message.WhyReset}})
			}
		}
	}

	a.push(append(steps, step{what: stepRelease})...)
}

// resetInstance undeploys an instance during a reset. A started instance is stopped first (LC-106).
func (a *Agent) clear(s step) {
	switch a.insts[s.inst].state {
	case lifecycle.NotDeployed:
		// The instance was undeployed together with its parent.
	case lifecycle.DeployedStarted, lifecycle.Starting:
		a.push(s)
		a.stop(s.inst, s.reason)
	default:
		a.undeploy(s.inst, s.reason)
	}
}

// finishReset withdraws the exports of the machine, deletes the state and exits.
func (a *Agent) release() {
	if a.model != nil {
		root := a.order[0]
		a.unlisten(root)
		a.withdraw(root)
	}

	a.memory = memory{}
	a.dirty = true
	a.leave(message.Released)
}
