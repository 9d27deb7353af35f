package simulator

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/simulator/profile"
	"github.com/roboconf/workbench/simulator/property"
	"github.com/roboconf/workbench/simulator/trace"
)

// groundTruth holds the real state of every instance, which may differ from what the manager knows, because a message
// of an agent counts when it is sent, not when it arrives. The state of machines is taken from the manager.
type groundTruth struct {
	byPath      map[string]*instance
	order       []*property.Instance // parents first
	stale       bool                 // whether instances were added, removed or renamed
	reshapes    int                  // how often an instance was added or removed
	reported    map[string]bool      // violations that were already reported
	removedRuns map[runKey]int32     // number of recipe runs of removed instances
	hasStarted  map[string]bool      // components that have had a started instance
	// weights holds the weight requests that no agent has handled yet, by message ID.
	weights map[string]*message.InstanceWeight

	tracksChanges bool        // whether Changes has been called
	changed       []*instance // instances that changed since the last call of Changes
	visit         *visitState // nil without a visitor

	clusters      []*cluster
	clustersDirty bool // whether any cluster is dirty
}

// instance is the real state of an instance, with its simulated properties.
type instance struct {
	property.Instance
	activity
	recipes    [lifecycle.Undeploy + 1]runCounter
	targetOps  [profile.Query + 1]runCounter
	ranOn      *simMachine     // the machine of its last start
	slowdown   float64         // factor for the duration of its recipes, or 0 for none
	traits     model.Traits    // traits of the files that it runs
	applied    []agent.Imports // the imports that its program uses
	restarts   int             // number of process restarts within updates
	stoppedFor string          // see recordStopCause
	isNotified bool            // whether it is in visitState.changed
	cluster    *cluster        // the cluster of which it is a member, or nil
}

// lookupInstance returns the instance at path, or nil if there is none.
func (w *World) lookupInstance(path string) *instance {
	if w.truth.stale {
		w.refreshInstances()
	}
	return w.truth.byPath[path]
}

// cachedInstance is an instance together with the string by which its agent refers to it. Equal strings at the same
// address are compared without reading their content.
type cachedInstance struct {
	path string
	*instance
}

// maxCachedInstances is the number of instances in the cache of a client.
const maxCachedInstances = 16

// lookupCached returns an instance of an agent. It first tries the instances that the agent has referred to before,
// because the table of all instances of a large application is much larger than the CPU caches.
func (w *World) lookupCached(c *client, path string) *instance {
	if w.truth.stale {
		w.refreshInstances()
	}

	for _, n := range slices.Backward(c.cache) {
		if n.path == path {
			return n.instance
		}
	}

	i := w.truth.byPath[path]
	if len(c.cache) < maxCachedInstances {
		c.cache = append(c.cache, cachedInstance{path, i})
	}

	return i
}

// refreshInstances updates the list of instances from the manager's model. Existing instances keep their state.
func (w *World) refreshInstances() {
	t := &w.truth
	old := t.byPath
	before := t.order
	t.stale = false
	t.order = make([]*property.Instance, 0, len(before))
	t.byPath = make(map[string]*instance, len(old))

	for _, c := range w.clients {
		c.cache = c.cache[:0]
	}

	if g := w.manager.Graph(w.app); g != nil && g != w.graph {
		w.graph = g
		clear(w.typeNames)
	}

	w.addInstances(old, nil, "", w.manager.Instances(w.app))

	for _, i := range before {
		if t.byPath[i.Path] == nil {
			t.keepRunCounts(old[i.Path])
			t.markChanged(old[i.Path])
			t.notifyVisitor(old[i.Path])
		}
	}

	w.refreshClusters()
}

// keepRunCounts stores the numbers of recipe runs of a removed instance.
func (t *groundTruth) keepRunCounts(i *instance) {
	for op, r := range i.recipes {
		if r.count > 0 {
			if t.removedRuns == nil {
				t.removedRuns = map[runKey]int32{}
			}
			t.removedRuns[runKey{i.Path, lifecycle.Operation(op)}] += r.count
		}
	}
}

// addInstances adds declared instances and their descendants to the ground truth, reusing the entries in old.
func (w *World) addInstances(
	old map[string]*instance, parent *property.Instance, parentPath string, list []*model.Instance,
) {
	t := &w.truth
	for _, declared := range list {
		path := parentPath + "/" + declared.Name
		i := old[path]
		if i == nil {
			i = &instance{}
			i.Path = path
			t.markChanged(i)
			t.notifyVisitor(i)
		}

		c := w.graph.Component(declared.Component)
		i.Declared = declared
		i.Machine = c != nil && w.graph.IsMachine(c)
		i.Parent = parent
		i.Children = nil

		if parent != nil {
			parent.Children = append(parent.Children, &i.Instance)
		}

		t.byPath[path] = i
		t.order = append(t.order, &i.Instance)
		w.addInstances(old, &i.Instance, path, declared.Children)
	}
}

// observeMessage updates the ground truth from a message of an agent, at the moment when it is sent.
func (w *World) observeMessage(c *client, m *message.Envelope) {
	w.observeWeight(c, m)

	switch b := m.Body.(type) {
	case *message.InstanceChanged:
		w.observeStatus(c, b)
	case *message.ImportAdd:
		if i := w.lookupCached(c, b.Path); i != nil {
			i.applyPublication(b)
			w.truth.markChanged(i)
			if broken, ok := property.Publication(&i.Instance, b.Prefix, b.Vars); ok {
				w.recordViolation(broken)
			}
		}
	case *message.ImportRemove:
		if i := w.lookupCached(c, b.Path); i != nil {
			i.applyWithdrawal(b.Prefix)
			w.truth.markChanged(i)
			if b.Origin == message.FromAgent {
				i.Kept = nil
			}
		}
	case *message.RequestResult:
		if b.Outcome == message.Rejected {
			w.recordRefusal(b.Path, b.Words())
		}
	}
}

// observeWeight applies a requested weight to an instance when its agent sends the first message for that request.
func (w *World) observeWeight(c *client, m *message.Envelope) {
	t := &w.truth
	if b, ok := m.Body.(*message.InstanceWeight); ok {
		if t.weights == nil {
			t.weights = map[string]*message.InstanceWeight{}
		}
		t.weights[m.ID] = b
	} else if b := t.weights[m.Cause]; b != nil && c.machine != nil {
		delete(t.weights, m.Cause)
		r, isResult := m.Body.(*message.RequestResult)
		isAccepted := !isResult || r.Outcome == message.Done
		if i := w.lookupInstance(b.Path); i != nil && isAccepted {
			i.Weight = b.Value()
		}
	}
}

// resetWeights restores the own weights of a machine's instances, because its agent has lost its journal.
func resetWeights(i *property.Instance) {
	i.Weight = model.Value{}
	for _, child := range i.Children {
		if !child.Machine {
			resetWeights(child)
		}
	}
}

// observeStatus updates an instance from a status that its agent sends, and traces a change of state.
func (w *World) observeStatus(c *client, b *message.InstanceChanged) {
	i := w.lookupCached(c, b.Path)
	if i == nil {
		return
	}

	i.Imports = b.Imports
	i.applyStatus(i.State, b)
	w.truth.markChanged(i)

	if i.State != b.Status {
		w.truth.notifyVisitor(i)
	}

	c.machine.touched = append(c.machine.touched, i)

	if k := b.Why.Kind; k == message.WhyNeedsRestart || k == message.WhyRestarting || k == message.WhyRestarted {
		w.addTrace(trace.Entry{Kind: trace.Note, Path: b.Path, Words: b.Why.Words()})
	}

	if i.Machine || i.State == b.Status {
		return
	}

	w.checkAdoption(c, i, b)
	i.recordStopCause(b)

	if b.Status == lifecycle.DeployedStarted {
		i.ranOn = c.machine
		w.truth.hasStarted[i.Declared.Component] = true
		w.cureLoads(b.Path)
		w.recordSurge(c, i)
	}

	e := trace.Entry{
		Kind:  trace.State,
		Path:  b.Path,
		From:  i.State.String(),
		To:    b.Status.String(),
		Words: b.Why.Words(),
	}

	switch b.Why.Kind {
	case message.WhyFailed, message.WhyInterrupted, message.WhyCrashed, message.WhyUnready:
		e.Problem = true
	}

	switch b.Why.Kind {
	case message.WhyCrashed:
		e.Detail = b.Why.Symptom()
		e.Failed = lifecycle.Crashed
	case message.WhyUnready:
		e.Detail = b.Why.Symptom()
		e.Failed = lifecycle.Unready
	}

	w.addTrace(e)

	if b.Why.Kind == message.WhyDoneBefore {
		i.StartedWith = nil
	}

	if b.Status == lifecycle.DeployedStarted && w.graph.Policy(i.Declared.Component).Job {
		i.Succeeded = true
	}

	i.State = b.Status
	if i.State == lifecycle.DeployedStarted || i.State == lifecycle.NotDeployed {
		i.Kept = nil
	}
}

// observeManagerChange updates the ground truth from a decision of the manager.
func (w *World) observeManagerChange(e manager.Changed) {
	if e.Created || e.Removed {
		w.truth.stale = true
		if w.operationCount > 1 { // The first operation creates the application, which is not a change.
			w.truth.reshapes++
			w.noteAddedOrRemoved(e)
		}
		return
	}

	if !w.truth.stale && e.Why.Kind != "" && e.To != lifecycle.NotDeployed {
		return // The change comes from a message of an agent, which was counted when it was sent.
	}

	i := w.lookupInstance(e.Path)
	if i == nil {
		return
	}

	if i.Machine && e.From == e.To && e.Cause != "" {
		w.addTrace(trace.Entry{Kind: trace.Machine, Path: e.Path, Words: e.Cause, Problem: true})
		return
	}

	// The manager only decides the state of machines, and of instances whose agent is gone.
	managerDecides := i.Machine || (e.To == lifecycle.NotDeployed && !w.hasLiveAgent(&i.Instance))
	if !managerDecides || i.State == e.To {
		return
	}

	w.addTrace(trace.Entry{
		Kind:    trace.State,
		Path:    e.Path,
		From:    i.State.String(),
		To:      e.To.String(),
		Words:   e.Reason(),
		Problem: e.To == lifecycle.Problem || e.Failure != nil,
	})

	i.State = e.To
	w.truth.markSubtree(e.Path)

	if c := w.agents[e.Path]; c != nil {
		i.Address = c.machine.address
	}

	if e.To == lifecycle.NotDeployed {
		w.markUndeployed(&i.Instance, e.Reason())
	}
}

// markUndeployed marks the instances on a lost machine as not deployed, including changes that its agent could no
// longer send.
func (w *World) markUndeployed(i *property.Instance, cause i18n.Text) {
	i.Imports = nil
	i.Kept = nil

	for _, child := range i.Children {
		if child.Machine || w.hasLiveAgent(child) {
			continue
		}

		if child.State != lifecycle.NotDeployed {
			w.addTrace(trace.Entry{
				Kind:  trace.State,
				Path:  child.Path,
				From:  child.State.String(),
				To:    lifecycle.NotDeployed.String(),
				Words: cause,
			})
		}

		child.State = lifecycle.NotDeployed
		w.markUndeployed(child, cause)
	}
}

// noteAddedOrRemoved traces that an instance was added to the model or removed from it.
func (w *World) noteAddedOrRemoved(e manager.Changed) {
	entry := trace.Entry{Kind: trace.State, Path: e.Path, To: e.To.String(), Words: e.Reason()}
	if e.Removed {
		w.audit.growth.remove(e.Path)
		entry.From = e.From.String()
		entry.To = ""
	}
	w.addTrace(entry)
}

// hasLiveAgent reports whether the agent of an instance is running or may restart. The agent's state is then more
// recent than the manager's.
func (w *World) hasLiveAgent(i *property.Instance) bool {
	c := w.agentOf(i)
	if c == nil || c.machine.power == powerGone {
		return false
	}

	return c.stateMachine != nil || c.machine.journal != nil
}

// agentOf returns the client of the machine that an instance is on, or nil if there is none.
func (w *World) agentOf(i *property.Instance) *client {
	for i != nil && !i.Machine {
		i = i.Parent
	}

	if i == nil {
		return nil
	}

	return w.agents[i.Path]
}

// checkHierarchy checks the instances that an agent has changed, once the agent has finished its work (LC-43).
func (w *World) checkHierarchy(c *client) {
	for _, i := range c.machine.touched {
		if b, broken := property.Hierarchy(&i.Instance); broken {
			w.recordViolation(b)
		}

		for _, child := range i.Children {
			if b, broken := property.Hierarchy(child); broken {
				w.recordViolation(b)
			}
		}
	}

	c.machine.touched = c.machine.touched[:0]
}

// reportViolation records that the named property is violated.
func (w *World) reportViolation(name i18n.Text, path string, text i18n.Text) {
	w.recordViolation(property.Violation(name, path, text))
}

// recordViolation records and traces a violated property, unless it has already been recorded.
func (w *World) recordViolation(b property.Broken) {
	if w.truth.reported == nil {
		w.truth.reported = map[string]bool{}
	}

	if key := b.String(); !w.truth.reported[key] {
		w.truth.reported[key] = true
		w.broken = append(w.broken, b)
		words := i18n.Textf("broken: %s: %s", i18n.FromKey(b.Property), b.Reason())
		w.addTrace(trace.Entry{Kind: trace.Note, Path: b.Path, Words: words, Problem: true})
	}
}

// System returns the current real state. Callers must not change it.
func (w *World) System() *property.System {
	if w.truth.stale {
		w.refreshInstances()
	}

	return &property.System{
		Graph:     w.graph,
		App:       w.app,
		Instances: w.truth.order,
		Process:   w.runsProcess,
		Reachable: func(m *property.Instance) bool {
			c := w.agents[m.Path]
			return c != nil && c.stateMachine != nil && c.link.open
		},
	}
}
