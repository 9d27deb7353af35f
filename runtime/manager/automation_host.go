package manager

import (
	"iter"
	"maps"
	"slices"

	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/automation"
)

// automationHost gives the automation of an application access to the manager. It implements automation.Host and
// automation.Rollout, which document the methods.
type automationHost struct {
	m *Manager
	a *app
}

// Settled reports whether all instances at or below paths are in a stable state, with no pending request and no
// deferred removal. Missing instances count as settled. Unless paths is empty, it also returns false while the barrier
// of the application waits for updates.
func (w automationHost) Settled(paths []string) bool {
	pending := map[string]bool(nil)
	for _, path := range paths {
		i, ok := w.a.byPath[path]
		if !ok {
			continue
		}

		if pending == nil {
			pending = w.a.pendingPaths()
		}

		for _, d := range w.a.subtreeOf(i) {
			if n := &w.a.nodes[d]; !n.state.Stable() || n.removalDeferred || pending[n.path] {
				return false
			}
		}
	}

	return len(paths) == 0 || !w.m.usesBarrier(w.a) || w.m.evaluateBarrier(w.a).Cause != barrier.Updating
}

func (w automationHost) Emit(e fsm.Effect) { w.m.emit(e) }

func (w automationHost) NextID() string { return w.m.requestIDs.next() }

func (w automationHost) Mark(what automation.Mark) {
	if what&automation.Shown != 0 {
		w.m.markChanged(w.a)
	}

	w.m.dirty = w.m.dirty || what&automation.Stored != 0
	w.m.reactTimerStale = w.m.reactTimerStale || what&automation.Timed != 0
	w.a.needsBarrier = w.a.needsBarrier || (what&automation.Operated != 0 && !w.m.cfg.RulesSkipBarrier)
}

func (w automationHost) Operate(id string, op Op) []error {
	defer func(corrID string) { w.m.corrID = corrID }(w.m.corrID)

	w.m.corrID = id

	start, ok := op.(StartAlone) // users cannot request this operation
	if !ok {
		return w.m.operate(Do{ID: id, App: w.a.name, Op: op})
	}

	if i, exists := w.a.byPath[start.Path]; exists {
		return errorList(w.m.ensureStarted(w.a, i))
	}

	return nil
}

func (w automationHost) Label(path, by string) {
	for _, i := range w.a.subtreeOf(w.a.byPath[path]) {
		n := &w.a.nodes[i]
		decl := *n.decl
		decl.Data = map[string]string{ByRule: by}
		maps.Copy(decl.Data, n.decl.Data)
		n.decl = &decl
	}

	w.a.instances = nil
}

func (w automationHost) Context(given map[string]string) command.Context {
	return command.Context{
		Graph:     w.a.graph,
		Instances: command.Of(w.m.Instances(w.a.name)),
		Targets:   sortedKeys(w.m.targets),
		Given:     given,
		Now:       w.m.now,
	}
}

func (w automationHost) MachinesOfRules() (count int) {
	for _, a := range w.m.apps { // the order does not matter
		for _, i := range a.roots {
			if by := a.nodes[i].decl.Data[ByRule]; by != "" && by != automation.ByCommand {
				count++
			}
		}
	}

	return count
}

// instanceTree implements automation.Tree, which documents the methods.
type instanceTree struct{ a *app }

func (t instanceTree) Find(path string) (int32, bool) {
	i, exists := t.a.byPath[path]
	return i, exists
}

// At returns the instance in slot i as rules see it. For a free slot, only Readings is set. The result shares its
// children and readings with the manager's state.
func (t instanceTree) At(i int32) automation.Instance {
	n := &t.a.nodes[i]
	if !n.inUse {
		return automation.Instance{Readings: &n.readings}
	}

	return automation.Instance{
		Path:      n.path,
		Component: n.decl.Component,
		Parent:    n.parent,
		Host:      t.a.hosts[n.host].node,
		Children:  n.children,
		Machine:   n.isMachine,
		State:     n.state,
		Goal:      n.goal,
		Since:     n.since,
		Failure:   n.failure,
		Dying:     n.removalDeferred,
		Readings:  &n.readings,
	}
}

// Is reports whether a fact holds for the instance in slot i. Reachable, Withdrawn and SetupFailed describe the machine
// of that instance.
func (t instanceTree) Is(i int32, fact automation.Fact) bool {
	a := t.a
	n := &t.a.nodes[i]
	switch fact {
	case automation.Serving:
		return a.isServing(i)
	case automation.Reachable:
		return a.isReachable(n.host)
	case automation.Pending:
		return a.isPending(i)
	case automation.Leaving:
		return a.isLeaving(i)
	case automation.Drained:
		return a.isDrained(i)
	case automation.Withdrawn:
		return a.hosts[n.host].exportsWithdrawn
	case automation.SetupFailed:
		return a.hosts[n.host].setupFailed()
	case automation.Added:
		return n.decl.Data[ByRule] != "" && !n.surge
	}

	return false
}

func (t instanceTree) All(component string) iter.Seq[int32] {
	return slices.Values(t.a.slotsOfComponent(component))
}

// Started yields the started instances of a component with their slots, or the started instances of all components if
// component is "".
func (t instanceTree) Started(component string) iter.Seq2[int32, automation.Started] {
	return func(yield func(int32, automation.Started) bool) {
		for i := range t.a.nodes {
			n := &t.a.nodes[i]
			if n.state != lifecycle.DeployedStarted {
				continue
			}
			if component != "" && n.decl.Component != component {
				continue
			}

			started := automation.Started{
				Component: n.decl.Component,
				Since:     n.since,
				Readings:  &n.readings,
			}
			if !yield(int32(i), started) {
				return
			}
		}
	}
}

func (t instanceTree) Machines() iter.Seq2[int32, lifecycle.State] {
	return func(yield func(int32, lifecycle.State) bool) {
		for k := range t.a.hosts {
			if i := t.a.hosts[k].node; i >= 0 && !yield(i, t.a.nodes[i].state) {
				return
			}
		}
	}
}

func (t instanceTree) UnhealthyMachines() (machines []int32) {
	for _, i := range t.a.unhealthySlots() {
		if t.a.nodes[i].isMachine {
			machines = append(machines, i)
		}
	}

	return machines
}

func (t instanceTree) Unhealthy() iter.Seq[int32] { return t.a.unhealthyBreadthFirst() }

func (t instanceTree) Troubled() bool {
	for _, i := range t.a.unhealthySlots() {
		if n := &t.a.nodes[i]; n.state == lifecycle.Problem || n.state == lifecycle.Unresolved || n.failure != nil {
			return true
		}
	}
	return false
}

func (t instanceTree) Roots() []int32             { return t.a.roots }
func (t instanceTree) Below(i int32) []int32      { return t.a.subtreeOf(i) }
func (t instanceTree) Software(i int32) []int32   { return t.a.topmostSoftware([]int32{i}) }
func (t instanceTree) Requested() map[string]bool { return t.a.pendingPaths() }

func (t instanceTree) Count(component string, tops ...int32) int {
	return t.a.countInstances(component, tops...)
}
