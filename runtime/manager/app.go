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
	recipes map[string][]message.File
	graph   *model.Graph
	nodes   []node // instances by slot
	free    []int32
	roots   []int32
	// slots by instance path
	paths map[string]int32
	hosts []host // machines in order of creation
	// bindings maps each external prefix to the sorted names of the applications that are bound to it.
	bindings map[string][]string
	version  uint64
	// unanswered holds the requests that agents have not answered yet, by message id.
	asked map[string]asked
	// maxRemovedGen is the highest generation of the machines that were removed.
	gens int
	// orderedStops holds the ordered stops in progress, oldest first.
	descents []descent
	// subgraphs caches the part of the graph that an agent needs, by the component of its machine. The map is replaced,
	// never modified.
	parts map[string]*model.Graph

	auto     automation.State
	rollout  rollout.State
	inPlace  bool // see Rollout.InPlace
	confirms bool // see Manager.usesBarrier
	turns    bool // true if any instance may have a turn

	// successes records what each job has done, by the path of the job.
	successes map[string]success
	// doneJobs lists the paths of the finished jobs whose exports importers receive. The slice is replaced, never
	// modified.
	doneJobs []string
	// hadJobs is true if doneJobs has ever had an entry.
	hadJobs bool

	askedByHost map[int32][]string // index for unansweredIDs; nil until it is needed
	versions    *Versions          // cache; nil when out of date

	// statuses caches the result of Manager.Statuses. It is valid while statusesVersion equals version.
	statuses  []Status
	shown     uint64
	instances []*model.Instance // cache; nil when out of date
}

// node is the state of one instance.
type node struct {
	path     string
	decl     *model.Instance // declaration of the instance; its children are not used
	drawn    []string        // names of the random variables whose values the manager chose
	parent   int32           // slot of the parent; -1 for a root
	host     int32           // index in hosts of the machine of the instance; for a machine, its own index
	depth    int32
	machine  bool
	dying    bool   // the instance is deleted as soon as nothing in its subtree is deployed
	removing bool   // the agent was asked to remove the instance
	removal  string // the id of the message that requested the removal, once it is sent
	used     bool   // the slot holds an instance
	children []int32
	state    lifecycle.State
	since    time.Time
	imports  []Import
	failure  *lifecycle.Failure
	stateSeq uint64

	outdated   string // digest of the values in use if the model has other values; see Status.Outdated
	restarting bool   // the agent has not finished answering a Restart
	crashes    int32
	// version is the version that the instance runs. The zero value stands for the wanted version.
	version message.InstanceVersion
	// cachedWanted caches the result of wantedVersion. It is zero when out of date.
	wanted message.InstanceVersion
	// copyOf is the path of the root instance that Replicate copied.
	copyOf string

	// needsRestart is true if the agent has reported that the instance needs a restart.
	needsRestart bool
	// regainedImport is true if the instance has an exporter for a prefix again, but has not confirmed its update yet.
	// It is not stored.
	regained bool
	turn     *turn

	surge  bool // see Status.Surge
	pinned bool // the instance keeps the previous version until its turn in the rollout
	weight *int // see Status.Weight; the value is replaced, never modified

	readings automation.Readings
	goal     lifecycle.State // the state that was requested last, to which a repair returns
}

// host is the state of a machine.
type host struct {
	node      int32 // slot of the machine instance; -1 when the machine was removed
	machineID string
	address   string
	moved     time.Time // time at which the machine got its address
	// exportGen is the generation of the exports of the agent. It also increases when the agent loses its journal.
	gen int
	// machineGen is the generation of the machine, which is part of its key.
	made int
	// revision of the model of the agent
	revision int
	// modelEpoch is the epoch of the agent process that received the model, or "" when no process has the model.
	model string
	epoch string // epoch of the current agent process
	// epochs of previous agent processes, whose messages are ignored
	dead []string
	// missedHeartbeats is not stored in the journal; see HeartbeatTimeout.
	missed int

	// target holds the target settings while the machine is acquired. The value is replaced, never modified.
	choice   *choice
	acquired bool // the creation of the machine was accepted (LC-81)
	creating bool // the target is creating the machine
	ready    bool // the target has finished the setup, successfully or not
	ending   bool // the target was asked to terminate the machine
	looking  bool // after a restart, the target was asked whether the machine runs
	unsure   bool // the last messages to the agent may have been lost

	// exportsWithdrawn is true if the exports were withdrawn because the machine was unreachable. They are published
	// again when its agent returns.
	withdrawn bool
	// withdrawalCount counts these withdrawals. It is reset after one hour with heartbeats.
	losses int
	// nextMachineOrder is the order of the first queued message that is meant for the next machine, which is created
	// once this machine is gone. It is 0 if no next machine was requested.
	renewed uint64
	// needsSetup is true from the request for the machine until its setup has succeeded. Heartbeats do not start the
	// machine in the meantime.
	needsSetup bool

	// state of the machine before its undeployment began
	before lifecycle.State
	corr   string // id of the Do that is being executed on the machine
	// time at which the machine last became DEPLOYED_STARTED
	running time.Time
	// messages that were not sent to the agent yet
	waiting          []waiting
	drain            *drain // what the first queued message or the termination waits for
	protocol         int    // protocol version of the agent
	hasPreviousModel bool   // the agent gets the previous model of the rollout
	reporting        bool   // the agent has not reported all instances since a takeover
	ahead            bool   // at the takeover, the agent had instances that the model lacked
	pace             pace   // how the machine is being undeployed
	spoken           int32  // slot of the instance that the agent reported last
	replays          replays
	jobs             jobsSent
}

// targetSettings holds the settings of the target of a machine. They are copied when the machine is requested.
type choice struct {
	target, handler string
	properties      map[string]string
}

func newApp(name string, t *model.Application) *app {
	n := 0
	for range model.Walk(t.Instances) {
		n++
	}

	return &app{
		name:       name,
		descriptor: t.Descriptor,
		graph:      t.Graph,
		template:   TemplateID{Name: t.Descriptor.Name, Version: t.Descriptor.Version},
		nodes:      make([]node, 0, n),
		paths:      make(map[string]int32, n),
		bindings:   map[string][]string{},
		asked:      map[string]asked{},
		version:    1,
		auto:       automation.New(t.Scripts),
		inPlace:    t.Rollout,
	}
}

func (a *app) clone() *app {
	c := *a
	c.nodes = slices.Clone(a.nodes)
	c.free = slices.Clone(a.free)
	c.roots = slices.Clone(a.roots)
	c.paths = maps.Clone(a.paths)
	c.bindings = maps.Clone(a.bindings)
	c.asked = maps.Clone(a.asked)
	c.descents = slices.Clone(a.descents)
	c.successes = maps.Clone(a.successes)
	c.auto = a.auto.Clone()
	c.rollout = a.rollout.Clone()
	c.versions = nil

	c.hosts = slices.Clone(a.hosts)
	c.askedByHost = nil
	for i := range c.hosts {
		c.hosts[i].waiting = slices.Clone(a.hosts[i].waiting)
		c.hosts[i].dead = slices.Clip(a.hosts[i].dead)
	}

	return &c
}

// findReported returns the slot of an instance that an agent has reported. It tries the instance of the previous
// message first, because consecutive messages are usually about the same instance.
func (a *app) of(k int32, path string) (int32, bool) {
	h := &a.hosts[k]
	if n := &a.nodes[h.spoken]; n.used && n.path == path {
		return h.spoken, true
	}

	i, ok := a.paths[path]
	if ok {
		h.spoken = i
	}

	return i, ok
}

// hostOf returns the host of the machine that an instance is on. For a machine, it returns its own host.
func (a *app) hostOf(i int32) *host { return &a.hosts[a.nodes[i].host] }

// rootOf returns the root instance above an instance, or the instance itself if it is a root.
func (a *app) root(i int32) int32 {
	for a.nodes[i].parent >= 0 {
		i = a.nodes[i].parent
	}
	return i
}

// addSubtree adds a validated tree of declarations below a parent. It returns the new instances, parents first.
func (a *app) graft(parent int32, decl *model.Instance, now time.Time) []int32 {
	a.instances = nil

	var added []int32
	top := a.plant(&added, parent, decl, now)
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
func (a *app) plant(added *[]int32, parent int32, decl *model.Instance, now time.Time) int32 {
	i := a.slot()
	n := node{decl: decl, parent: parent, used: true, since: now, path: "/" + decl.Name}
	n.machine = a.graph.IsMachine(a.graph.Component(decl.Component))

	if parent >= 0 {
		p := &a.nodes[parent]
		n.path = p.path + n.path
		n.depth = p.depth + 1
		n.host = p.host
		if a.auto.Dead(a.nodes[a.hosts[p.host].node].path) { // only a repair can start the instance
			n.goal = p.goal
		}
	}

	if n.machine {
		n.host = int32(len(a.hosts))
		a.hosts = append(a.hosts, host{node: i})
	}

	a.nodes[i] = n
	a.paths[n.path] = i

	*added = append(*added, i)
	children := make([]int32, len(decl.Children))
	for k, child := range decl.Children {
		children[k] = a.plant(added, i, child, now)
	}

	a.nodes[i].children = children
	return i
}

// allocateSlot returns an unused slot. It reuses a free slot if there is one.
func (a *app) slot() int32 {
	if n := len(a.free); n > 0 {
		i := a.free[n-1]
		a.free = a.free[:n-1]
		return i
	}
	a.nodes = append(a.nodes, node{})
	return int32(len(a.nodes) - 1)
}

// removeSubtree removes an instance and its descendants, and frees their slots.
func (a *app) prune(i int32) {
	a.loseDatabases(a.nodes[i].path, true)
	a.instances = nil

	keep := func(list []int32) []int32 {
		return slices.DeleteFunc(slices.Clone(list), func(c int32) bool { return c == i })
	}
	if p := a.nodes[i].parent; p >= 0 {
		a.nodes[p].children = keep(a.nodes[p].children)
	} else {
		a.roots = keep(a.roots)
	}

	for _, d := range a.below(i) {
		if a.nodes[d].machine {
			h := &a.hosts[a.nodes[d].host]
			// Importers now ignore this generation of the path, so the next machine at the path needs a higher
			// generation (MS-60).
			a.gens = max(a.gens, h.gen)
			*h = host{node: -1}
		}

		delete(a.paths, a.nodes[d].path)
		a.nodes[d] = node{}
		a.free = append(a.free, d)
	}
}

// subtreeOf returns an instance with its descendants, breadth first.
func (a *app) below(i int32) []int32 {
	list := append(make([]int32, 0, 1+len(a.nodes[i].children)), i)
	for k := 0; k < len(list); k++ {
		list = append(list, a.nodes[list[k]].children...)
	}
	return list
}

// agentScope returns a machine with the instances that its agent manages, breadth first.
func (a *app) scope(h int32) []int32 {
	list := []int32{a.hosts[h].node}
	for k := 0; k < len(list); k++ {
		for _, c := range a.nodes[list[k]].children {
			if !a.nodes[c].machine {
				list = append(list, c)
			}
		}
	}

	return list
}

// operationRoots returns the instances at which a bulk operation starts: the instance at path, or every root if path is
// empty. It reports false if there is no instance at path.
func (a *app) from(path string) ([]int32, bool) {
	if path == "" {
		return a.roots, true
	}
	i, ok := a.paths[path]
	return []int32{i}, ok
}

// withDescendants returns the given instances followed by their descendants, breadth first.
func (a *app) breadth(from []int32) []int32 {
	list := slices.Clone(from)
	for k := 0; k < len(list); k++ {
		list = append(list, a.nodes[list[k]].children...)
	}
	return list
}

// sortDeepestFirst sorts instances in place by depth, deepest first, and returns the list. The sort is stable.
func (a *app) deepestFirst(list []int32) []int32 {
	slices.SortStableFunc(list, func(x, y int32) int { return int(a.nodes[y].depth) - int(a.nodes[x].depth) })
	return list
}

// declarationTree returns the declaration of an instance with its descendants. Unchanged declarations are shared, not
// copied.
//
// With forAgent, it leaves out the parts that other agents manage, and the states from the instances file. It also
// leaves out the instances that the agent was asked to remove, because the model would bring them back with their old
// values.
func (a *app) tree(i int32, forAgent bool) *model.Instance {
	n := &a.nodes[i]
	var children []*model.Instance
	for _, c := range n.children {
		isManaged := !a.nodes[c].machine && !a.nodes[c].removing
		if !forAgent || isManaged {
			children = append(children, a.tree(c, forAgent))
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
		if n := &a.nodes[i]; n.machine && a.hosts[n.host].address != "" {
			return a.hosts[n.host].address
		}
	}
	return ""
}

// exportedPrefixes returns the sorted prefixes that an instance exports. isExternal reports whether the instance also
// exports to other applications.
func (a *app) prefixes(i int32) (list []string, outside bool) {
	for _, v := range a.graph.Exports(a.graph.Component(a.nodes[i].decl.Component)) {
		p, _, dotted := strings.Cut(v.Name, ".")
		isRepeated := len(list) > 0 && list[len(list)-1] == p
		if dotted && !isRepeated {
			list = append(list, p)
		}

		outside = outside ||
			slices.ContainsFunc(a.descriptor.Exports, func(e model.Export) bool { return e.Variable == v.Name })
	}

	return list, outside && a.descriptor.ExportsPrefix != ""
}

// dropUnanswered drops the requests that the agent of a machine will never answer. It returns the drains that were
// waiting for the answers.
func (a *app) forgetAsked(k int32) (waiters []waiter) {
	maps.DeleteFunc(a.asked, func(_ string, r asked) bool {
		if r.host == k && r.waiter != (waiter{}) {
			waiters = append(waiters, r.waiter)
		}
		return r.host == k
	})

	slices.SortFunc(waiters, func(x, y waiter) int {
		return cmp.Or(strings.Compare(x.app, y.app), int(x.host-y.host))
	})

	return waiters
}

// pendingPaths returns the paths of the instances with requests that are queued or not answered yet.
func (a *app) pending() map[string]bool {
	paths := map[string]bool{}
	for _, r := range a.asked {
		if b, ok := r.body.(*message.InstanceRequest); ok && !b.DryRun {
			paths[b.Path] = true
		}
	}

	for _, h := range a.hosts {
		for _, w := range h.waiting {
			paths[w.about()] = true
		}
	}

	return paths
}
