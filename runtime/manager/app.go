package manager

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/automation"
	"github.com/roboconf/workbench/runtime/manager/rollout"
	"github.com/roboconf/workbench/runtime/message"
)

// app is the state of one application.
//
// Instances are identified by their slot, which is an index into nodes and is usually called i. Machines are also
// identified by an index into hosts, which is usually called hostIdx.
type app struct {
	name       string
	template   TemplateID
	descriptor model.Descriptor
	// recipes holds the recipe files by component. The map is replaced, never modified.
	recipes   map[string][]message.File
	graph     *model.Graph
	nodes     []node // instances by slot
	freeSlots []int32
	roots     []int32
	// byPath maps the path of each instance to its slot.
	byPath map[string]int32
	hosts  []host // machines in order of creation
	// bindings maps each external prefix to the sorted names of the applications that are bound to it.
	bindings map[string][]string
	version  uint64
	// unanswered holds the requests that agents have not answered yet, by message id.
	unanswered map[string]sentRequest
	// maxRemovedGen is the highest generation of the machines that were removed.
	maxRemovedGen int
	// orderedStops holds the ordered stops in progress, oldest first.
	orderedStops []orderedStop
	// subgraphs caches the part of the graph that an agent needs, by the component of its machine. The map is replaced,
	// never modified.
	subgraphs map[string]*model.Graph

	automation   automation.State
	rollout      rollout.State
	inPlace      bool // see Rollout.InPlace
	needsBarrier bool // see Manager.usesBarrier
	hasTurns     bool // true if any instance may have a turn

	// successes records what each job has done, by the path of the job.
	successes map[string]jobSuccess
	// doneJobs lists the paths of the finished jobs whose exports importers receive. The slice is replaced, never
	// modified.
	doneJobs []string
	// hadJobs is true if doneJobs has ever had an entry.
	hadJobs bool

	unansweredByHost map[int32][]string // index for unansweredIDs; nil until it is needed
	versions         *Versions          // cache; nil when out of date

	// statuses caches the result of Manager.Statuses. It is valid while statusesVersion equals version.
	statuses        []Status
	statusesVersion uint64
	instances       []*model.Instance // cache; nil when out of date
	index           slotIndex
}

// node is the state of one instance.
type node struct {
	path            string
	decl            *model.Instance // declaration of the instance; its children are not used
	drawnPorts      []string        // names of the random variables whose values the manager chose
	parent          int32           // slot of the parent; -1 for a root
	host            int32           // index in hosts of the machine of the instance; for a machine, its own index
	depth           int32
	isMachine       bool
	removalDeferred bool   // the instance is deleted as soon as nothing in its subtree is deployed
	removing        bool   // the agent was asked to remove the instance
	removalID       string // the id of the message that requested the removal, once it is sent
	inUse           bool   // the slot holds an instance
	children        []int32
	state           lifecycle.State
	since           time.Time
	imports         []Import
	failure         *lifecycle.Failure
	stateSeq        uint64

	outdatedValues string // digest of the values in use if the model has other values; see Status.Outdated
	restarting     bool   // the agent has not finished answering a Restart
	crashes        int32
	restarts       restartLog
	// version is the version that the instance runs. The zero value stands for the wanted version.
	version message.InstanceVersion
	// cachedWanted caches the result of wantedVersion. It is zero when out of date.
	cachedWanted message.InstanceVersion
	// cachedData caches the result of dataDigest. It may be nil or out of date.
	cachedData *dataResult
	// copyOf is the path of the root instance that Replicate copied.
	copyOf string

	// needsRestart is true if the agent has reported that the instance needs a restart.
	needsRestart bool
	// regainedImport is true if the instance has an exporter for a prefix again, but has not confirmed its update yet.
	// It is not stored.
	regainedImport bool
	turn           *turn

	surge  bool // see Status.Surge
	pinned bool // the instance keeps the previous version until its turn in the rollout
	weight *int // see Status.Weight; the value is replaced, never modified

	readings automation.Readings
	goal     lifecycle.State // the state that was requested last, to which a repair returns
}

// host is the state of a machine.
type host struct {
	node         int32 // slot of the machine instance; -1 when the machine was removed
	machineID    string
	address      string
	addressSince time.Time // time at which the machine got its address
	// exportGen is the generation of the exports of the agent. It also increases when the agent loses its journal.
	exportGen int
	// machineGen is the generation of the machine, which is part of its key.
	machineGen int
	// modelRevision increases with each change of the model of the agent.
	modelRevision int
	// modelEpoch is the epoch of the agent process that received the model, or "" when no process has the model.
	modelEpoch string
	epoch      string // epoch of the current agent process
	// deadEpochs lists the epochs of previous agent processes, whose messages are ignored.
	deadEpochs []string
	// missedHeartbeats is not stored in the journal; see HeartbeatTimeout.
	missedHeartbeats int
	// heartbeatsAssumed is not stored either; see AssumeHeartbeats.
	heartbeatsAssumed bool

	// target holds the target settings while the machine is acquired. The value is replaced, never modified.
	target        *targetSettings
	acquired      bool // the creation of the machine was accepted (LC-81)
	creating      bool // the target is creating the machine
	setupFinished bool // the target has finished the setup, successfully or not
	terminating   bool // the target was asked to terminate the machine
	querying      bool // after a restart, the target was asked whether the machine runs
	needsResend   bool // the last messages to the agent may have been lost

	// exportsWithdrawn is true if the exports were withdrawn because the machine was unreachable. They are published
	// again when its agent returns.
	exportsWithdrawn bool
	// withdrawalCount counts these withdrawals. It is reset after one hour with heartbeats.
	withdrawalCount int
	// nextMachineOrder is the order of the first queued message that is meant for the next machine, which is created
	// once this machine is gone. It is 0 if no next machine was requested.
	nextMachineOrder uint64
	// needsSetup is true from the request for the machine until its setup has succeeded. Heartbeats do not start the
	// machine in the meantime.
	needsSetup bool
	// handedOver is true for a successor whose container now belongs to its original. See handover.go.
	handedOver bool

	// previousState is the state of the machine before its undeployment began.
	previousState lifecycle.State
	corrID        string // id of the Do that is being executed on the machine
	// runningSince is when the machine last became DEPLOYED_STARTED.
	runningSince time.Time
	// queue holds the messages that were not sent to the agent yet.
	queue            []queueEntry
	drain            *drain   // what the first queued message or the termination waits for
	protocol         int      // protocol version of the agent
	hasPreviousModel bool     // the agent gets the previous model of the rollout
	awaitingReports  bool     // the agent has not reported all instances since a takeover
	aheadOfModel     bool     // at the takeover, the agent had instances that the model lacked
	stopMode         stopMode // how the machine is being undeployed
	lastReported     int32    // slot of the instance that the agent reported last
	replay           replayState
	healing          healing
	jobs             jobsSent
}

// targetSettings holds the settings of the target of a machine. They are copied when the machine is requested.
type targetSettings struct {
	id, handler string
	properties  map[string]string
}

// newApp returns an application with the descriptor, the graph and the scripts of source. It only reserves room for the
// instances, and does not add them.
func newApp(name string, source *model.Application) *app {
	count := 0
	for range model.Walk(source.Instances) {
		count++
	}

	return &app{
		name:       name,
		descriptor: source.Descriptor,
		graph:      source.Graph,
		template:   TemplateID{Name: source.Descriptor.Name, Version: source.Descriptor.Version},
		nodes:      make([]node, 0, count),
		byPath:     make(map[string]int32, count),
		bindings:   map[string][]string{},
		unanswered: map[string]sentRequest{},
		version:    1,
		automation: automation.New(source.Scripts),
		inPlace:    source.Rollout,
	}
}

// clone returns a copy of the application with its own nodes, hosts, queues, maps, automation and rollout. The graph
// and the values that the nodes refer to stay shared. The copy has no versions, index or unansweredByHost.
func (a *app) clone() *app {
	c := *a
	c.nodes = slices.Clone(a.nodes)
	c.freeSlots = slices.Clone(a.freeSlots)
	c.roots = slices.Clone(a.roots)
	c.byPath = maps.Clone(a.byPath)
	c.bindings = maps.Clone(a.bindings)
	c.unanswered = maps.Clone(a.unanswered)
	c.orderedStops = slices.Clone(a.orderedStops)
	c.successes = maps.Clone(a.successes)
	c.automation = a.automation.Clone()
	c.rollout = a.rollout.Clone()
	c.versions = nil
	c.index = slotIndex{}

	c.hosts = slices.Clone(a.hosts)
	c.unansweredByHost = nil
	for i := range c.hosts {
		c.hosts[i].queue = slices.Clone(a.hosts[i].queue)
		c.hosts[i].deadEpochs = slices.Clip(a.hosts[i].deadEpochs)
	}

	return &c
}

// findReported returns the slot of an instance that an agent has reported. It tries the instance of the previous
// message first, because consecutive messages are usually about the same instance.
func (a *app) findReported(hostIdx int32, path string) (int32, bool) {
	h := &a.hosts[hostIdx]
	if n := &a.nodes[h.lastReported]; n.inUse && n.path == path {
		return h.lastReported, true
	}

	i, ok := a.byPath[path]
	if ok {
		h.lastReported = i
	}

	return i, ok
}

// hostOf returns the host of the machine that an instance is on. For a machine, it returns its own host.
func (a *app) hostOf(i int32) *host { return &a.hosts[a.nodes[i].host] }

// rootOf returns the root instance above an instance, or the instance itself if it is a root.
func (a *app) rootOf(i int32) int32 {
	for a.nodes[i].parent >= 0 {
		i = a.nodes[i].parent
	}
	return i
}

// addSubtree adds a validated tree of declarations below a parent. It returns the new instances, parents first.
func (a *app) addSubtree(parent int32, decl *model.Instance, now time.Time) []int32 {
	a.instances = nil
	a.index = slotIndex{}

	var added []int32
	top := a.addNodes(&added, parent, decl, now)
	if parent >= 0 {
		p := &a.nodes[parent]
		p.children = append(slices.Clip(p.children), top) // a clone may share the other children
	} else {
		a.roots = append(a.roots, top)
	}

	return added
}

// addNodes adds a tree without linking it to its parent. It appends the new instances to added, parents first, and
// returns the slot of the top instance.
func (a *app) addNodes(added *[]int32, parent int32, decl *model.Instance, now time.Time) int32 {
	i := a.allocateSlot()
	n := node{decl: decl, parent: parent, inUse: true, since: now, path: "/" + decl.Name}
	n.isMachine = a.graph.IsMachine(a.graph.Component(decl.Component))

	if parent >= 0 {
		p := &a.nodes[parent]
		n.path = p.path + n.path
		n.depth = p.depth + 1
		n.host = p.host
		if a.automation.Dead(a.nodes[a.hosts[p.host].node].path) { // only a repair can start the instance
			n.goal = p.goal
		}
	}

	if n.isMachine {
		n.host = int32(len(a.hosts))
		a.hosts = append(a.hosts, host{node: i})
	}

	a.nodes[i] = n
	a.byPath[n.path] = i

	*added = append(*added, i)
	children := make([]int32, len(decl.Children))
	for k, child := range decl.Children {
		children[k] = a.addNodes(added, i, child, now)
	}

	a.nodes[i].children = children
	return i
}

// allocateSlot returns an unused slot. It reuses a free slot if there is one.
func (a *app) allocateSlot() int32 {
	if n := len(a.freeSlots); n > 0 {
		i := a.freeSlots[n-1]
		a.freeSlots = a.freeSlots[:n-1]
		return i
	}
	a.nodes = append(a.nodes, node{})
	return int32(len(a.nodes) - 1)
}

// removeSubtree removes an instance and its descendants, and frees their slots.
func (a *app) removeSubtree(i int32) {
	a.markDatabasesLost(a.nodes[i].path, true)
	a.instances = nil
	a.index = slotIndex{}

	without := func(list []int32) []int32 {
		return slices.DeleteFunc(slices.Clone(list), func(c int32) bool { return c == i })
	}
	if p := a.nodes[i].parent; p >= 0 {
		a.nodes[p].children = without(a.nodes[p].children)
	} else {
		a.roots = without(a.roots)
	}

	for _, d := range a.subtreeOf(i) {
		if a.nodes[d].isMachine {
			h := &a.hosts[a.nodes[d].host]
			// Importers now ignore this generation of the path, so the next machine at the path needs a higher
			// generation (MS-60).
			a.maxRemovedGen = max(a.maxRemovedGen, h.exportGen)
			*h = host{node: -1}
		}

		delete(a.byPath, a.nodes[d].path)
		a.nodes[d] = node{}
		a.freeSlots = append(a.freeSlots, d)
	}
}

// subtreeOf returns an instance with its descendants, breadth first.
func (a *app) subtreeOf(i int32) []int32 {
	list := append(make([]int32, 0, 1+len(a.nodes[i].children)), i)
	for k := 0; k < len(list); k++ {
		list = append(list, a.nodes[list[k]].children...)
	}
	return list
}

// agentScope returns a machine with the instances that its agent manages, breadth first.
func (a *app) agentScope(hostIdx int32) []int32 {
	list := []int32{a.hosts[hostIdx].node}
	for k := 0; k < len(list); k++ {
		for _, c := range a.nodes[list[k]].children {
			if !a.nodes[c].isMachine {
				list = append(list, c)
			}
		}
	}

	return list
}

// operationRoots returns the instances at which a bulk operation starts: the instance at path, or every root if path is
// empty. It reports false if there is no instance at path.
func (a *app) operationRoots(path string) ([]int32, bool) {
	if path == "" {
		return a.roots, true
	}
	i, ok := a.byPath[path]
	return []int32{i}, ok
}

// withDescendants returns the given instances followed by their descendants, breadth first.
func (a *app) withDescendants(tops []int32) []int32 {
	list := slices.Clone(tops)
	for k := 0; k < len(list); k++ {
		list = append(list, a.nodes[list[k]].children...)
	}
	return list
}

// sortDeepestFirst sorts instances in place by depth, deepest first, and returns the list. The sort is stable.
func (a *app) sortDeepestFirst(list []int32) []int32 {
	slices.SortStableFunc(list, func(x, y int32) int { return int(a.nodes[y].depth) - int(a.nodes[x].depth) })
	return list
}

// declarationTree returns the declaration of an instance with its descendants. Unchanged declarations are shared, not
// copied.
//
// With forAgent, it leaves out the parts that other agents manage, and the states from the instances file. It also
// leaves out the instances that the agent was asked to remove, because the model would bring them back with their old
// values.
func (a *app) declarationTree(i int32, forAgent bool) *model.Instance {
	n := &a.nodes[i]
	var children []*model.Instance
	for _, c := range n.children {
		isManaged := !a.nodes[c].isMachine && !a.nodes[c].removing
		if !forAgent || isManaged {
			children = append(children, a.declarationTree(c, forAgent))
		}
	}

	state := n.decl.State
	if forAgent {
		state = ""
	}

	if state == n.decl.State && slices.Equal(children, n.decl.Children) {
		return n.decl
	}

	d := *n.decl
	d.State = state
	d.Children = children

	return &d
}

// addressOf returns the address of the nearest machine that has an address, searching upwards from an instance (D-12).
func (a *app) addressOf(i int32) string {
	for ; i >= 0; i = a.nodes[i].parent {
		if n := &a.nodes[i]; n.isMachine && a.hosts[n.host].address != "" {
			return a.hosts[n.host].address
		}
	}
	return ""
}

// exportedPrefixes returns the sorted prefixes that an instance exports. isExternal reports whether the instance also
// exports to other applications.
func (a *app) exportedPrefixes(i int32) (list []string, isExternal bool) {
	for _, v := range a.graph.Exports(a.graph.Component(a.nodes[i].decl.Component)) {
		p, _, dotted := strings.Cut(v.Name, ".")
		isRepeated := len(list) > 0 && list[len(list)-1] == p
		if dotted && !isRepeated {
			list = append(list, p)
		}

		isExternal = isExternal ||
			slices.ContainsFunc(a.descriptor.Exports, func(e model.Export) bool { return e.Variable == v.Name })
	}

	return list, isExternal && a.descriptor.ExportsPrefix != ""
}

// dropUnanswered drops the requests that the agent of a machine will never answer. It returns the drains that were
// waiting for the answers.
func (a *app) dropUnanswered(hostIdx int32) (waiters []drainWaiter) {
	maps.DeleteFunc(a.unanswered, func(_ string, r sentRequest) bool {
		if r.host == hostIdx && r.waiter != (drainWaiter{}) {
			waiters = append(waiters, r.waiter)
		}
		return r.host == hostIdx
	})

	slices.SortFunc(waiters, func(x, y drainWaiter) int {
		return cmp.Or(strings.Compare(x.app, y.app), int(x.host-y.host))
	})

	return waiters
}

// pendingPaths returns the paths of the instances with requests that are queued or not answered yet.
func (a *app) pendingPaths() map[string]bool {
	paths := map[string]bool{}
	for _, r := range a.unanswered {
		if b, ok := r.body.(*message.InstanceRequest); ok && !b.DryRun {
			paths[b.Path] = true
		}
	}

	for _, h := range a.hosts {
		for _, entry := range h.queue {
			paths[entry.instancePath()] = true
		}
	}

	return paths
}
