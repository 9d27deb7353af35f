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
type app struct {
	name       string
	template   TemplateID
	descriptor model.Descriptor
	recipes    map[string][]message.File // by component; replaced, never changed
	graph      *model.Graph
	nodes      []node // by slot
	free       []int32
	roots      []int32
	paths      map[string]int32
	hosts      []host              // machines, in order of creation
	bindings   map[string][]string // external prefix to applications, sorted
	version    uint64
	asked      map[string]asked // requests without an answer, by message id
	gens       int              // highest generation of the machines that were removed
	descents   []descent        // ordered stops in progress, oldest first
	// the part of the graph that an agent needs, by component of its machine; replaced, never changed
	parts map[string]*model.Graph

	auto     automation.State
	rollout  rollout.State
	inPlace  bool // see Rollout
	confirms bool // see Manager.confirms
	turns    bool // an instance may have a turn

	successes map[string]success // by path of the job
	doneJobs  []string           // the paths of those that importers get; replaced, never changed
	hadJobs   bool               // doneJobs has ever had one

	askedByHost map[int32][]string // index of askedOf; nil until it is needed
	versions    *Versions          // cache; nil when out of date

	statuses  []Status // valid for version shown
	shown     uint64
	instances []*model.Instance // cache; nil when out of date
}

// node is the state of one instance.
type node struct {
	path     string
	decl     *model.Instance // its children are not used
	drawn    []string        // random variables whose values the manager chose
	parent   int32           // -1 for a root
	host     int32           // index in hosts of its machine; for a machine, its own index
	depth    int32
	machine  bool
	dying    bool   // delete it when nothing of it is deployed
	removing bool   // its agent was asked to remove it
	removal  string // the id of the message that requested the removal, once it is sent
	used     bool   // the slot holds an instance
	children []int32
	state    lifecycle.State
	since    time.Time
	imports  []Import
	failure  *lifecycle.Failure
	stateSeq uint64

	outdated   string // see Status
	restarting bool   // its agent has not answered a Restart
	crashes    int32
	version    message.InstanceVersion // what it runs; zero for the wanted one
	wanted     message.InstanceVersion // cache of wantedVersion; zero when out of date
	copyOf     string                  // the path of the root that Replicate copied

	needsRestart bool // as its agent has reported
	regained     bool // it has an exporter of a prefix again, and has not confirmed its update; not stored
	turn         *turn

	surge  bool // see Status
	pinned bool // it keeps the former version until its turn in the rollout
	weight *int // see Status; never changed

	readings automation.Readings
	goal     lifecycle.State // the state that was requested last, to which a repair returns
}

// host is the state of a machine.
type host struct {
	node      int32 // -1 when the machine was removed
	machineID string
	address   string
	moved     time.Time // when it got that address
	gen       int       // generation of the agent's exports; also +1 when the agent lost its journal
	made      int       // generation of the machine, part of its key
	revision  int
	model     string // epoch of the agent process that got the model; "" when none has it
	epoch     string // of the current agent process
	dead      []string
	missed    int     // heartbeats; not in the journal, see HeartbeatTimeout
	choice    *choice // target settings while acquired; never changed
	acquired  bool    // a creation was accepted (LC-81)
	creating  bool    // the target is creating it
	ready     bool    // the set-up of the target has ended, well or not
	ending    bool    // the target was asked to terminate it
	looking   bool    // after a restart, the target was asked whether it runs
	unsure    bool    // the last messages to its agent may be lost
	// its exports were withdrawn because it was unreachable; they are published again when its agent returns
	withdrawn bool
	losses    int // how often that happened; reset after one hour with heartbeats
	// waiting messages from this order on are for the next machine, which is created once this one is gone; 0 for none
	renewed uint64
	// needsSetup is set from its request until its set-up has succeeded. Heartbeats do not start it meanwhile.
	needsSetup       bool
	before           lifecycle.State
	corr             string // the id of the Do that it executes
	running          time.Time
	waiting          []waiting
	drain            *drain // what the first waiting message, or the termination, waits for
	protocol         int    // of its agent
	hasPreviousModel bool   // its agent gets the former model of the rollout
	reporting        bool   // its agent has not reported all instances since a takeover
	ahead            bool   // its agent had instances that the model lacked then
	pace             pace   // of its undeployment
	spoken           int32  // the node of the last message of its agent
	replays          replays
	jobs             jobsSent
}

// choice holds the settings of a machine's target, copied when the machine was requested.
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
	c.auto, c.rollout, c.versions = a.auto.Clone(), a.rollout.Clone(), nil

	c.hosts = slices.Clone(a.hosts)
	c.askedByHost = nil
	for i := range c.hosts {
		c.hosts[i].waiting = slices.Clone(a.hosts[i].waiting)
		c.hosts[i].dead = slices.Clip(a.hosts[i].dead)
	}

	return &c
}

// of finds an instance that an agent sent a message about. It tries the instance of the previous message first
// because that is usually the same.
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

// hostOf returns the machine of an instance; for a machine, itself.
func (a *app) hostOf(i int32) *host { return &a.hosts[a.nodes[i].host] }

// root returns the root instance above an instance, or the instance itself.
func (a *app) root(i int32) int32 {
	for a.nodes[i].parent >= 0 {
		i = a.nodes[i].parent
	}
	return i
}

// graft adds a validated tree of declarations below a parent. It returns the new instances, parents first.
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

// plant adds a tree without linking it to its parent. It appends the new instances to added, parents first, and
// returns the top.
func (a *app) plant(added *[]int32, parent int32, decl *model.Instance, now time.Time) int32 {
	i := a.slot()
	n := node{decl: decl, parent: parent, used: true, since: now, path: "/" + decl.Name}
	n.machine = a.graph.IsMachine(a.graph.Component(decl.Component))

	if parent >= 0 {
		p := &a.nodes[parent]
		n.path = p.path + n.path
		n.depth = p.depth + 1
		n.host = p.host
		if a.auto.Dead(a.nodes[a.hosts[p.host].node].path) { // only a repair can start it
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

func (a *app) slot() int32 {
	if n := len(a.free); n > 0 {
		i := a.free[n-1]
		a.free = a.free[:n-1]
		return i
	}
	a.nodes = append(a.nodes, node{})
	return int32(len(a.nodes) - 1)
}

// prune removes a subtree.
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
			// importers ignore this generation of the path now, so the next machine there needs a higher one (MS-60)
			a.gens = max(a.gens, h.gen)
			*h = host{node: -1}
		}

		delete(a.paths, a.nodes[d].path)
		a.nodes[d] = node{}
		a.free = append(a.free, d)
	}
}

// below returns an instance with its descendants, breadth first.
func (a *app) below(i int32) []int32 {
	list := append(make([]int32, 0, 1+len(a.nodes[i].children)), i)
	for k := 0; k < len(list); k++ {
		list = append(list, a.nodes[list[k]].children...)
	}
	return list
}

// scope returns a machine with the instances that its agent manages, breadth first.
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

// from returns the instances where a bulk operation starts: the one at path, or every root.
func (a *app) from(path string) ([]int32, bool) {
	if path == "" {
		return a.roots, true
	}
	i, ok := a.paths[path]
	return []int32{i}, ok
}

// breadth returns some instances with their descendants, breadth first.
func (a *app) breadth(from []int32) []int32 {
	list := slices.Clone(from)
	for k := 0; k < len(list); k++ {
		list = append(list, a.nodes[list[k]].children...)
	}
	return list
}

// deepestFirst sorts instances by depth, the deepest first. The sort is stable.
func (a *app) deepestFirst(list []int32) []int32 {
	slices.SortStableFunc(list, func(x, y int32) int { return int(a.nodes[y].depth) - int(a.nodes[x].depth) })
	return list
}

// tree returns the declaration of an instance with its descendants. For an agent it leaves out the parts that other
// agents manage, and the states that the instances file gives. It also leaves out what the agent was asked to remove,
// because the model would bring that back with its old values. Unchanged declarations are shared, not copied.
func (a *app) tree(i int32, forAgent bool) *model.Instance {
	n := &a.nodes[i]
	var children []*model.Instance
	for _, c := range n.children {
		if !forAgent || (!a.nodes[c].machine && !a.nodes[c].removing) {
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

// addressOf returns the address of the nearest machine that has one, from an instance upwards (D-12).
func (a *app) addressOf(i int32) string {
	for ; i >= 0; i = a.nodes[i].parent {
		if n := &a.nodes[i]; n.machine && a.hosts[n.host].address != "" {
			return a.hosts[n.host].address
		}
	}
	return ""
}

// prefixes returns the prefixes that an instance exports, sorted. outside reports whether it also exports to other
// applications.
func (a *app) prefixes(i int32) (list []string, outside bool) {
	for _, v := range a.graph.Exports(a.graph.Component(a.nodes[i].decl.Component)) {
		if p, _, dotted := strings.Cut(v.Name, "."); dotted && (len(list) == 0 || list[len(list)-1] != p) {
			list = append(list, p)
		}
		outside = outside ||
			slices.ContainsFunc(a.descriptor.Exports, func(e model.Export) bool { return e.Variable == v.Name })
	}

	return list, outside && a.descriptor.ExportsPrefix != ""
}

// forgetAsked drops the requests that the agent of a machine will never answer. It returns the drains that waited.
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

// pending returns the paths with requests that are not answered yet.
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
