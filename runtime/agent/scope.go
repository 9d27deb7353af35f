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
		a.rejectMessage(i18n.Textf("the model of %s does not declare its component %s", a.cfg.Scope, m.Root.Component))
		return
	case !m.Graph.IsMachine(m.Graph.Component(m.Root.Component)):
		a.rejectMessage(i18n.Textf("%s is not a machine: its component %s does not have the installer `target`",
			a.cfg.Scope, m.Root.Component))
		return
	case a.model != nil:
		a.reconcileModel(m)
		return
	}

	if reason := a.validateFiles(m.Scripts); reason != "" {
		a.rejectMessage(reason)
		return
	}

	if a.awaitFiles(m.Scripts) {
		return
	}

	a.storeModel(m)
	a.addTree(m.Root, -1, a.cfg.Scope)
	a.rebuildIndexes()
	a.pushSteps(step{kind: stepScripts}, step{kind: stepAnnounceMachine})
}

// announceMachineStarted marks the machine as started and announces it (LC-101 from step 3 on).
func (a *Agent) announceMachineStarted() {
	root := a.order[0]
	a.setState(root, lifecycle.DeployedStarted, message.Why{Kind: message.WhyModel})
	a.bindExportRequests(root)

	all := a.appendDepthFirst(nil, root)
	a.bindImports(all)
	a.requestImports(all)
	a.publishStarted()
}

// appendDepthFirst appends i and its descendants to list, each parent directly before its children.
func (a *Agent) appendDepthFirst(list []int32, i int32) []int32 {
	list = append(list, i)
	for _, c := range a.instances[i].children {
		list = a.appendDepthFirst(list, c)
	}
	return list
}

// storeModel stores everything in a model except its instances, and invalidates the values derived from the previous
// model.
func (a *Agent) storeModel(m *message.ModelSet) {
	a.dirty = true
	a.model = m
	a.revision = m.Revision
	a.gen = m.Gen
	a.bootID = a.cfg.BootID

	a.bindings = map[string][]string{}
	for _, b := range m.Bindings {
		a.bindings[b.Prefix] = b.Apps
	}

	a.components = map[string]*componentInfo{}

	for i := range a.instances {
		a.instances[i].exportsValid = false
		a.instances[i].cachedAncestors = nil
	}
}

// lookupComponent returns the facts about a component, or nil if the graph does not declare it.
func (a *Agent) lookupComponent(component string) *componentInfo {
	if info := a.components[component]; info != nil {
		return info
	}

	c := a.model.Graph.Component(component)
	if c == nil {
		return nil
	}

	info := newComponentInfo(a.model.Graph, c)
	a.components[component] = info
	return info
}

// addTree adds a tree of instances below a parent. It returns the new instances, parents first. It skips instances of
// other agents and leaves existing ones unchanged.
func (a *Agent) addTree(node *model.Instance, parent int32, path string) []int32 {
	n := treeSize(node)
	a.instances = slices.Grow(a.instances, max(0, n-len(a.freeSlots)))

	if a.slotByPath == nil {
		a.slotByPath = make(map[string]int32, n)
	}

	added := make([]int32, 0, n)
	a.addNode(&added, node, parent, path)
	return added
}

// treeSize returns the number of instances in a tree.
func treeSize(node *model.Instance) int {
	n := 1
	for _, child := range node.Children {
		n += treeSize(child)
	}
	return n
}

// addNode adds the tree recursively, and appends the new instances to added.
func (a *Agent) addNode(added *[]int32, node *model.Instance, parent int32, path string) {
	info := a.lookupComponent(node.Component)
	if info == nil || (parent >= 0 && info.isMachine) {
		return
	}

	i, exists := a.slotByPath[path]
	if !exists {
		i = a.allocateSlot()
		a.instances[i] = instance{
			path:      path,
			decl:      node,
			component: info,
			parent:    parent,
			imports:   make([][]message.Import, len(info.prefixes)),
			pubSeq:    a.maxRemovedPubSeq,
		}

		if parent >= 0 {
			p := &a.instances[parent]
			a.instances[i].depth = p.depth + 1
			p.children = append(slices.Clip(p.children), i)
		}

		a.slotByPath[path] = i
		*added = append(*added, i)
	}

	for _, child := range node.Children {
		a.addNode(added, child, i, path+"/"+child.Name)
	}
}

// allocateSlot returns an empty slot for a new instance, reusing a free one if possible.
func (a *Agent) allocateSlot() int32 {
	if n := len(a.freeSlots); n > 0 {
		i := a.freeSlots[n-1]
		a.freeSlots = a.freeSlots[:n-1]
		return i
	}
	a.instances = append(a.instances, instance{})
	return int32(len(a.instances) - 1)
}

// rebuildIndexes recomputes the breadth-first order and the importers of each prefix after instances have changed.
func (a *Agent) rebuildIndexes() {
	a.digest = ""
	a.dirty = true

	root, ok := a.slotByPath[a.cfg.Scope]
	if !ok {
		a.order = nil
		a.importers = nil
		return
	}

	a.order = a.subtreeOf(root)
	a.importers = map[string][]int32{}
	for _, i := range a.order {
		for _, p := range a.instances[i].component.prefixes {
			a.importers[p.name] = append(a.importers[p.name], i)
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
			known = append(known, [2]string{a.instances[i].path, a.instances[i].decl.Component})
		}
		a.digest = message.Digest(known)
	}

	return a.digest
}

// handleInstanceAdd handles the request to add an instance (LC-70).
func (a *Agent) handleInstanceAdd(m *message.InstanceAdd) {
	if a.model == nil {
		a.rejectMessage(i18n.Textf("the agent of %s has no model yet", a.cfg.Scope))
		return
	}

	parent, ok := a.slotByPath[m.Parent]
	if !ok {
		a.rejectMessage(i18n.Textf("%s cannot be added below %s: the agent does not know that parent",
			m.Node.Name, m.Parent))
		return
	}

	if reason := a.checkPlacement(a.instances[parent].decl.Component, m.Node); reason != "" {
		a.rejectMessage(reason)
		return
	}

	a.revision = max(a.revision, m.Revision)
	added := a.addTree(m.Node, parent, m.Parent+"/"+m.Node.Name)
	a.rebuildIndexes()
	a.bindImports(added)
	a.requestImports(added)
}

// checkPlacement returns the reason why a tree is not allowed below an instance of the parent component (MOD-95), or ""
// if it is allowed.
func (a *Agent) checkPlacement(parent string, node *model.Instance) i18n.Text {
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
		if reason := a.checkPlacement(node.Component, child); reason != "" {
			return reason
		}
	}

	return ""
}

// handleInstanceRemove handles the request to remove an instance (LC-70). It confirms the removal first, then removes
// the bindings.
func (a *Agent) handleInstanceRemove(m *message.InstanceRemove) {
	i, ok := a.slotByPath[m.Path]
	switch {
	case !ok:
		a.send(&message.InstanceRemoved{Path: m.Path}) // The instance was already removed, so confirm it again.
		return
	case a.instances[i].parent < 0:
		a.rejectMessage(i18n.Textf("%s is the machine of this agent: only the manager can remove it", m.Path))
		return
	}

	subtree := a.subtreeOf(i)
	for _, d := range subtree {
		if a.instances[d].state != lifecycle.NotDeployed {
			a.rejectMessage(i18n.Textf("%s cannot be removed: %s is %s",
				m.Path, a.instances[d].path, a.instances[d].state.String()))
			return
		}
	}

	a.revision = max(a.revision, m.Revision)
	a.send(&message.InstanceRemoved{Path: m.Path})
	a.removeTree(i, subtree)
}

// removeTree detaches instance i from its parent and frees the slots of its subtree, which includes i.
func (a *Agent) removeTree(i int32, subtree []int32) {
	p := &a.instances[a.instances[i].parent]
	p.children = slices.DeleteFunc(slices.Clone(p.children), func(c int32) bool { return c == i })

	for k := len(subtree) - 1; k >= 0; k-- {
		d := subtree[k]
		a.unbindImports(a.instances[d].component)
		delete(a.slotByPath, a.instances[d].path)
		a.maxRemovedPubSeq = max(a.maxRemovedPubSeq, a.instances[d].pubSeq)
		a.instances[d] = instance{}
		a.freeSlots = append(a.freeSlots, d)
	}

	a.rebuildIndexes()
}

// reconcileModel applies a newer model. All instances keep their states, and instances that keep their version also
// keep its values and policy.
func (a *Agent) reconcileModel(m *message.ModelSet) {
	isNewGeneration := m.Gen != a.gen
	previousBindings := a.bindings
	values := a.pinVersions(m)
	a.storeModel(m)
	a.updateDeclarations(m.Root, a.cfg.Scope)
	a.keepValues(values)

	added := a.addTree(m.Root, -1, a.cfg.Scope)
	a.rebuildIndexes()
	a.bindImports(added)

	for _, i := range a.order {
		if inst := &a.instances[i]; isNewGeneration && inst.keepsExports {
			a.republishKeptExports(i)
		} else if isNewGeneration {
			inst.pubSeq = 0
			inst.published = false
		}
		a.republishExports(i)
	}

	a.requestImports(a.order)
	a.reportUnknown(m)

	for _, i := range a.order {
		inst := &a.instances[i]
		isResolved := inst.state == lifecycle.Unresolved && a.missingPrefixes(i) == ""
		if isResolved && !inst.isBackingOff() && !a.isFailedJob(i) {
			a.pushSteps(step{kind: stepStart, inst: i, reason: message.Why{Kind: message.WhyModel}})
		}
	}

	for _, prefix := range boundPrefixes(previousBindings, a.bindings) {
		a.rebindPrefix(prefix, previousBindings[prefix], a.bindings[prefix])
	}
}

// boundPrefixes returns the sorted prefixes of all given bindings, without duplicates.
func boundPrefixes(bindings ...map[string][]string) []string {
	var list []string
	for _, b := range bindings {
		list = slices.AppendSeq(list, maps.Keys(b))
	}

	slices.Sort(list)
	return slices.Compact(list)
}

// updateDeclarations updates the declarations of known instances from the new model.
func (a *Agent) updateDeclarations(node *model.Instance, path string) {
	i, ok := a.slotByPath[path]
	info := a.lookupComponent(node.Component)
	if !ok || info == nil {
		return
	}

	inst := &a.instances[i]
	inst.decl = node
	if inst.policy == nil {
		a.setComponent(i, info)
	}

	for _, child := range node.Children {
		a.updateDeclarations(child, path+"/"+child.Name)
	}
}

// setComponent changes the component of an instance. It keeps the imports of the prefixes that are still declared.
func (a *Agent) setComponent(i int32, info *componentInfo) {
	inst := &a.instances[i]
	old := inst.component
	oldImports := inst.imports
	inst.component = info

	inst.imports = make([][]message.Import, len(info.prefixes))
	inst.cachedImports = nil
	for _, p := range info.prefixes {
		a.bind(message.Importers(a.cfg.App, p.name, p.external))
		if oldIndex := old.prefixIndex(p.name); oldIndex >= 0 {
			inst.imports[info.prefixIndex(p.name)] = oldImports[oldIndex]
		}
	}

	a.unbindImports(old)
}

// republishExports withdraws the prefixes that a started instance no longer exports, then publishes the others.
func (a *Agent) republishExports(i int32) {
	inst := &a.instances[i]
	if inst.state != lifecycle.DeployedStarted {
		return
	}

	a.computeExports(i)
	var removed []publication
	for _, p := range inst.publications {
		hasPrefix := func(g exportGroup) bool { return g.prefix == p.add.Prefix }
		if inst.published && !slices.ContainsFunc(inst.groups, hasPrefix) {
			removed = append(removed, p)
		}
	}

	if removed != nil {
		a.withdrawPublications(i, removed)
		inst.published = len(inst.groups) > 0
	}

	oldBindings := inst.requestBindings
	inst.requestBindings = nil
	a.bindExportRequests(i)

	for _, to := range oldBindings {
		a.unbind(to)
	}

	a.publishExports(i, "")
}

// reportUnknown sends the manager the status of the instances that are missing from its model.
func (a *Agent) reportUnknown(m *message.ModelSet) {
	for _, i := range a.order {
		pathInModel := "/" + m.Root.Name + a.instances[i].path[len(a.cfg.Scope):]
		if model.Find([]*model.Instance{m.Root}, pathInModel) == nil {
			a.reportStatus(i, message.Why{Kind: message.WhyReport})
		}
	}
}

// handleReset undeploys all instances, deepest first and ignoring failures, then deletes the state (LC-106).
func (a *Agent) handleReset(m *message.AgentReset) {
	if m.Epoch != "" && m.Epoch != a.cfg.Epoch {
		return // The reset is meant for the agent of a previous machine.
	}

	a.queue = nil
	a.resetting = true

	var steps []step
	if a.model != nil {
		for _, i := range a.subtreeDeepestFirst(a.order[0]) {
			if inst := &a.instances[i]; inst.parent >= 0 && inst.state != lifecycle.NotDeployed {
				steps = append(steps, step{kind: stepReset, inst: i, reason: message.Why{Kind: message.WhyReset}})
			}
		}
	}

	a.pushSteps(append(steps, step{kind: stepFinishReset})...)
}

// resetInstance undeploys an instance during a reset. A started instance is stopped first (LC-106).
func (a *Agent) resetInstance(s step) {
	switch a.instances[s.inst].state {
	case lifecycle.NotDeployed:
		// The instance was undeployed together with its parent.
	case lifecycle.DeployedStarted, lifecycle.Starting:
		a.pushSteps(s)
		a.stop(s.inst, s.reason)
	default:
		a.undeploy(s.inst, s.reason)
	}
}

// finishReset withdraws the exports of the machine, deletes the state and exits.
func (a *Agent) finishReset() {
	if a.model != nil {
		root := a.order[0]
		a.unbindExportRequests(root)
		a.withdrawExports(root)
	}

	a.persistentState = persistentState{}
	a.dirty = true
	a.exitProcess(message.Released)
}
