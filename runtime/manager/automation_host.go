package manager

import (
	"iter"
	"maps"

	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/automation"
)

// automationHost gives the automation of an application access to the manager. It implements automation.Host and
// automation.Rollout, which document the methods.
type world struct {
	m *Manager
	a *app
}

func (w world) Settled(paths []string) bool {
	pending := map[string]bool(nil)
	for _, path := range paths {
		i, ok := w.a.paths[path]
		if !ok {
			continue
		}

		if pending == nil {
			pending = w.a.pending()
		}

		for _, d := range w.a.below(i) {
			if n := &w.a.nodes[d]; !n.state.Stable() || n.dying || pending[n.path] {
				return false
			}
		}
	}

	return len(paths) == 0 || !w.m.confirms(w.a) || w.m.judge(w.a).Cause != barrier.Updating
}

func (w world) Emit(e fsm.Effect) { w.m.do(e) }

func (w world) NextID() string { return w.m.asking.next() }

func (w world) Mark(what automation.Mark) {
	if what&automation.Shown != 0 {
		w.m.touch(w.a)
	}

	w.m.dirty = w.m.dirty || what&automation.Stored != 0
	w.m.rewake = w.m.rewake || what&automation.Timed != 0
	w.a.confirms = w.a.confirms || what&automation.Operated != 0
}

func (w world) Operate(id string, op Op) []error {
	defer func(corr string) { w.m.corr = corr }(w.m.corr)

	w.m.corr = id

	alone, ok := op.(StartAlone) // users cannot request this operation
	if !ok {
		return w.m.operate(Do{ID: id, App: w.a.name, Op: op})
	}

	if i, there := w.a.paths[alone.Path]; there {
		return one(w.m.wantStarted(w.a, i))
	}

	return nil
}

func (w world) Label(path, by string) {
	for _, i := range w.a.below(w.a.paths[path]) {
		n := &w.a.nodes[i]
		decl := *n.decl
		decl.Data = map[string]string{ByRule: by}
		maps.Copy(decl.Data, n.decl.Data)
		n.decl = &decl
	}

	w.a.instances = nil
}

func (w world) Context(given map[string]string) command.Context {
	return command.Context{
		Graph:     w.a.graph,
		Instances: command.Of(w.m.Instances(w.a.name)),
		Targets:   sortedKeys(w.m.targets),
		Given:     given,
		Now:       w.m.now,
	}
}

func (w world) MachinesOfRules() (count int) {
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
	i, there := t.a.paths[path]
	return i, there
}

func (t instanceTree) At(i int32) automation.Instance {
	n := &t.a.nodes[i]
	if !n.used {
		return automation.Instance{Readings: &n.readings}
	}

	return automation.Instance{
		Path:      n.path,
		Component: n.decl.Component,
		Parent:    n.parent,
		Host:      t.a.hosts[n.host].node,
		Children:  n.children,
		Machine:   n.machine,
		State:     n.state,
		Goal:      n.goal,
		Since:     n.since,
		Failure:   n.failure,
		Dying:     n.dying,
		Readings:  &n.readings,
	}
}

func (t instanceTree) Is(i int32, fact automation.Fact) bool {
	a := t.a
	n := &t.a.nodes[i]
	switch fact {
	case automation.Serving:
		return a.serves(i)
	case automation.Reachable:
		return a.reachable(n.host)
	case automation.Pending:
		return a.isPending(i)
	case automation.Leaving:
		return a.leaving(i)
	case automation.Drained:
		return a.isDrained(i)
	case automation.Withdrawn:
		return a.hosts[n.host].withdrawn
	case automation.SetupFailed:
		return a.hosts[n.host].setupFailed()
	case automation.Added:
		return n.decl.Data[ByRule] != "" && !n.surge
	}

	return false
}

func (t instanceTree) All(component string) iter.Seq[int32] {
	return func(yield func(int32) bool) {
		for i := range t.a.nodes {
			if n := &t.a.nodes[i]; n.used && n.decl.Component == component && !yield(int32(i)) {
				return
			}
		}
	}
}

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

func (t instanceTree) Troubled() bool {
	for i := range t.a.nodes {
		if n := &t.a.nodes[i]; n.state == lifecycle.Problem || n.state == lifecycle.Unresolved || n.failure != nil {
			return true
		}
	}
	return false
}

func (t instanceTree) Roots() []int32             { return t.a.roots }
func (t instanceTree) Below(i int32) []int32      { return t.a.below(i) }
func (t instanceTree) Software(i int32) []int32   { return t.a.software([]int32{i}) }
func (t instanceTree) Requested() map[string]bool { return t.a.pending() }

func (t instanceTree) Count(component string, tops ...int32) int {
	return t.a.count(component, tops...)
}
