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
type truth struct {
	known map[string]*instance
	order []*property.Instance // parents first
	stale bool                 // whether instances were added, removed or renamed
	told  map[string]bool      // violations that were already reported
	past  map[runKey]int32     // number of recipe runs of removed instances
	ran   map[string]bool      // components that have had a started instance
	// weights holds the weight requests that no agent has handled yet, by message ID.
	weights map[string]*message.InstanceWeight

	followed bool        // whether Changes has been called
	changed  []*instance // instances that changed since the last call of Changes
	visit    *visiting   // nil without a visitor
}

// instance is the real state of an instance, with its simulated properties.
type instance struct {
	property.Instance
	activity
	recipes    [lifecycle.Undeploy + 1]tally
	acts       [profile.Query + 1]tally
	ranOn      *box            // the machine of its last start
	slow       float64         // factor for the duration of its recipes, or 0 for none
	traits     model.Traits    // traits of the files that it runs
	applied    []agent.Imports // the imports that its program uses
	restarts   int             // number of process restarts within updates
	stoppedFor string          // see recordStopCause
}

// lookupInstance returns the instance at path, or nil if there is none.
func (w *World) known(path string) *instance {
	if w.truth.stale {
		w.refresh()
	}
	return w.truth.known[path]
}

// cachedInstance is an instance together with the string by which its agent refers to it. Equal strings at the same
// address are compared without reading their content.
type named struct {
	path string
	*instance
}

// maxCachedInstances is the number of instances in the cache of a client.
const nearby = 16

// lookupCached returns an instance of an agent. It first tries the instances that the agent has referred to before,
// because the table of all instances of a large application is much larger than the CPU caches.
func (w *World) knownTo(c *client, path string) *instance {
	if w.truth.stale {
		w.refresh()
	}

	for _, n := range slices.Backward(c.named) {
		if n.path == path {
			return n.instance
		}
	}

	i := w.truth.known[path]
	if len(c.named) < nearby {
		c.named = append(c.named, named{path, i})
	}

	return i
}

// refreshInstances updates the list of instances from the manager's model. Existing instances keep their state.
func (w *World) refresh() {
	t := &w.truth
	old := t.known
	before := t.order
	t.stale = false
	t.order = make([]*property.Instance, 0, len(before))
	t.known = make(map[string]*instance, len(old))

	for _, c := range w.clients {
		c.named = c.named[:0]
	}

	if g := w.manager.Graph(w.app); g != nil && g != w.graph {
		w.graph = g
		clear(w.kinds)
	}

	w.enter(old, nil, "", w.manager.Instances(w.app))

	for _, i := range before {
		if t.known[i.Path] == nil {
			t.remember(old[i.Path])
			t.mark(old[i.Path])
			t.show(old[i.Path])
		}
	}
}

// keepRunCounts stores the numbers of recipe runs of a removed instance.
func (t *truth) remember(i *instance) {
	for op, r := range i.recipes {
		if r.count > 0 {
			if t.past == nil {
				t.past = map[runKey]int32{}
			}
			t.past[runKey{i.Path, lifecycle.Operation(op)}] += r.count
		}
	}
}

// addInstances adds declared instances and their descendants to the ground truth, reusing the entries in old.
func (w *World) enter(old map[string]*instance, parent *property.Instance, above string, list []*model.Instance) {
	t := &w.truth
	for _, declared := range list {
		path := above + "/" + declared.Name
		i := old[path]
		if i == nil {
			i = &instance{}
			i.Path = path
			t.mark(i)
			t.show(i)
		}

		c := w.graph.Component(declared.Component)
		i.Declared = declared
		i.Machine = c != nil && w.graph.IsMachine(c)
		i.Parent = parent
		i.Children = nil

		if parent != nil {
			parent.Children = append(parent.Children, &i.Instance)
		}

		t.known[path] = i
		t.order = append(t.order, &i.Instance)
		w.enter(old, &i.Instance, path, declared.Children)
	}
}

// observeMessage updates the ground truth from a message of an agent, at the moment when it is sent.
func (w *World) observe(c *client, m *message.Envelope) {
	w.observeWeight(c, m)

	switch b := m.Body.(type) {
	case *message.InstanceChanged:
		w.moved(c, b)
	case *message.ImportAdd:
		if i := w.knownTo(c, b.Path); i != nil {
			i.publish(b)
			w.truth.mark(i)
			if broken, ok := property.Publication(&i.Instance, b.Prefix, b.Vars); ok {
				w.failed(broken)
			}
		}
	case *message.ImportRemove:
		if i := w.knownTo(c, b.Path); i != nil {
			i.withdraw(b.Prefix)
			w.truth.mark(i)
			if b.Origin == message.FromAgent {
				i.Kept = nil
			}
		}
	case *message.RequestResult:
		if b.Outcome == message.Rejected {
			w.refuse(b.Path, b.Words())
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
	} else if b := t.weights[m.Cause]; b != nil && c.box != nil {
		delete(t.weights, m.Cause)
		r, isResult := m.Body.(*message.RequestResult)
		isAccepted := !isResult || r.Outcome == message.Done
		if i := w.known(b.Path); i != nil && isAccepted {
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
func (w *World) moved(c *client, b *message.InstanceChanged) {
	i := w.knownTo(c, b.Path)
	if i == nil {
		return
	}

	i.Imports = b.Imports
	i.report(i.State, b)
	w.truth.mark(i)

	if i.State != b.Status {
		w.truth.show(i)
	}

	c.box.touched = append(c.box.touched, i)

	if k := b.Why.Kind; k == message.WhyNeedsRestart || k == message.WhyRestarting || k == message.WhyRestarted {
		w.note(trace.Entry{Kind: trace.Note, Path: b.Path, Words: b.Why.Words()})
	}

	if i.Machine || i.State == b.Status {
		return
	}

	w.checkAdoption(c, i, b)
	i.noteStop(b)

	if b.Status == lifecycle.DeployedStarted {
		i.ranOn = c.box
		w.truth.ran[i.Declared.Component] = true
		w.restarted(b.Path)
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

	w.note(e)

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
func (w *World) changed(e manager.Changed) {
	if e.Created || e.Removed {
		w.truth.stale = true
		if w.asked > 1 { // The first operation creates the application, which is not a change.
			w.appeared(e)
		}
		return
	}

	if !w.truth.stale && e.Why.Kind != "" && e.To != lifecycle.NotDeployed {
		return // The change comes from a message of an agent, which was counted when it was sent.
	}

	i := w.known(e.Path)
	if i == nil {
		return
	}

	if i.Machine && e.From == e.To && e.Cause != "" {
		w.note(trace.Entry{Kind: trace.Machine, Path: e.Path, Words: e.Cause, Problem: true})
		return
	}

	// The manager only decides the state of machines, and of instances whose agent is gone.
	managerDecides := i.Machine || (e.To == lifecycle.NotDeployed && !w.owned(&i.Instance))
	if !managerDecides || i.State == e.To {
		return
	}

	w.note(trace.Entry{
		Kind:    trace.State,
		Path:    e.Path,
		From:    i.State.String(),
		To:      e.To.String(),
		Words:   e.Reason(),
		Problem: e.To == lifecycle.Problem || e.Failure != nil,
	})

	i.State = e.To
	w.truth.markBelow(e.Path)

	if c := w.agents[e.Path]; c != nil {
		i.Address = c.box.address
	}

	if e.To == lifecycle.NotDeployed {
		w.bury(&i.Instance, e.Reason())
	}
}

// markUndeployed marks the instances on a lost machine as not deployed, including changes that its agent could no
// longer send.
func (w *World) bury(i *property.Instance, cause i18n.Text) {
	i.Imports = nil
	i.Kept = nil

	for _, child := range i.Children {
		if child.Machine || w.owned(child) {
			continue
		}

		if child.State != lifecycle.NotDeployed {
			w.note(trace.Entry{
				Kind:  trace.State,
				Path:  child.Path,
				From:  child.State.String(),
				To:    lifecycle.NotDeployed.String(),
				Words: cause,
			})
		}

		child.State = lifecycle.NotDeployed
		w.bury(child, cause)
	}
}

// noteAddedOrRemoved traces that an instance was added to the model or removed from it.
func (w *World) appeared(e manager.Changed) {
	entry := trace.Entry{Kind: trace.State, Path: e.Path, To: e.To.String(), Words: e.Reason()}
	if e.Removed {
		w.audit.growth.remove(e.Path)
		entry.From = e.From.String()
		entry.To = ""
	}
	w.note(entry)
}

// hasLiveAgent reports whether the agent of an instance is running or may restart. The agent's state is then more
// recent than the manager's.
func (w *World) owned(i *property.Instance) bool {
	c := w.agentOf(i)
	if c == nil || c.box.power == gone {
		return false
	}

	return c.mind != nil || c.box.journal != nil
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
func (w *World) inspect(c *client) {
	for _, i := range c.box.touched {
		if b, broken := property.Hierarchy(&i.Instance); broken {
			w.failed(b)
		}

		for _, child := range i.Children {
			if b, broken := property.Hierarchy(child); broken {
				w.failed(b)
			}
		}
	}

	c.box.touched = c.box.touched[:0]
}

// reportViolation records that the named property is violated.
func (w *World) fail(name i18n.Text, path string, text i18n.Text) {
	w.failed(property.Violation(name, path, text))
}

// recordViolation records and traces a violated property, unless it has already been recorded.
func (w *World) failed(b property.Broken) {
	if w.truth.told == nil {
		w.truth.told = map[string]bool{}
	}

	if key := b.String(); !w.truth.told[key] {
		w.truth.told[key] = true
		w.broken = append(w.broken, b)
		words := i18n.Textf("broken: %s: %s", i18n.FromKey(b.Property), b.Reason())
		w.note(trace.Entry{Kind: trace.Note, Path: b.Path, Words: words, Problem: true})
	}
}

// System returns the current real state. Callers must not change it.
func (w *World) System() *property.System {
	if w.truth.stale {
		w.refresh()
	}

	return &property.System{
		Graph:     w.graph,
		App:       w.app,
		Instances: w.truth.order,
		Process:   w.runsProcess,
		Reachable: func(m *property.Instance) bool {
			c := w.agents[m.Path]
			return c != nil && c.mind != nil && c.link.open
		},
	}
}
