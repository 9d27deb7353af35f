package manager

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// In a rollout with an Order, an old instance is pinned until its turn: whatever starts or deploys it meanwhile gives it
// the former version. So a repair or a rule cannot spread a version that has not passed its gates.

// formerModel is what the application had when the rollout began.
type formerModel struct {
	graph   *model.Graph
	recipes map[string][]message.File
	decls   map[string]*model.Instance // by path, where values have changed since
}

// beginOrder pins the old instances of a new rollout. last is the one that it replaces.
func (m *Manager) beginOrder(a *app, order *Order, last *execution) {
	r := &a.rollout
	if order == nil {
		m.endOrder(a)
		return
	}
	m.unpin(a, a.breadth(a.roots))
	r.order, r.former = order, formerModel{graph: a.graph, recipes: a.recipes}
	if last.order != nil && !last.order.Back && !order.Back && last.status.NoReturn == "" {
		r.former = last.former // the present model has not passed its gates
	}
	if last.order != nil && !order.Back { // the last good release is still the one before its job
		r.status.NoReturn = last.status.NoReturn
	}
	for _, path := range order.Old {
		if i, ok := a.paths[path]; ok {
			a.nodes[i].pinned = true
		}
	}
	for k := range int32(len(a.hosts)) {
		if a.reachable(k) {
			m.askIfLast(a, k)
		}
	}
}

// endOrder lets all instances follow the present model, with their own weights.
func (m *Manager) endOrder(a *app) {
	r, all := &a.rollout, a.breadth(a.roots)
	r.order, r.former, r.weights = nil, formerModel{}, nil
	m.unpin(a, all)
	for _, i := range all {
		if a.nodes[i].weight != nil {
			m.sendWeight(a, i)
		}
	}
}

// unpin lets the next start of some instances upgrade them.
func (m *Manager) unpin(a *app, list []int32) {
	for _, i := range list {
		a.nodes[i].pinned = false
		m.endFormerModel(a, a.nodes[i].host)
	}
}

// endFormerModel sends the present model to an agent that has the former one.
func (m *Manager) endFormerModel(a *app, k int32) {
	if h := &a.hosts[k]; h.former {
		if h.former = false; h.model != "" {
			m.sendModel(a, k, true)
		}
	}
}

// turnOf returns the instances that an operation of a rollout upgrades.
func (a *app) turnOf(op Op) []int32 {
	i, ok := a.paths[upgraded(op)]
	if !ok {
		return nil
	}
	if _, restarts := op.(Restart); restarts {
		return slices.DeleteFunc(a.below(i), func(d int32) bool { return a.nodes[d].host != a.nodes[i].host })
	}
	return []int32{i}
}

// nextAge returns the age that an instance has after its next start.
func (a *app) nextAge(i int32) rollout.Age {
	age := a.rollout.newAge(a.nodes[i].decl.Component)
	if age == rollout.New && a.nodes[i].pinned {
		return rollout.Old
	}
	return age
}

// newAge returns the age of the instances of a component that follow the present model.
func (r *execution) newAge(component string) rollout.Age {
	if r.order != nil {
		if _, changes := slices.BinarySearch(r.order.Changing, component); changes {
			return rollout.New
		}
	}
	return rollout.AnyAge
}

// age returns the age of what an instance runs now.
func (a *app) age(i int32) rollout.Age {
	age := a.nextAge(i)
	if n := &a.nodes[i]; age == rollout.New && n.restarting &&
		(n.state == lifecycle.DeployedStarted || n.state == lifecycle.Stopping) {
		if _, need := a.upgradeOf(i); need != message.UpToDate {
			return rollout.Old
		}
	}
	return age
}

// keepFormerValues is called before the values of an instance change.
func (a *app) keepFormerValues(path string, decl *model.Instance) {
	f := &a.rollout.former
	if a.rollout.order == nil || f.decls[path] != nil {
		return
	}
	if f.decls == nil {
		f.decls = map[string]*model.Instance{}
	}
	f.decls[path] = decl
}

// findFormer is find for the former model.
func (a *app) findFormer(path string) *model.Instance {
	decl, was := a.find(path), a.rollout.former.decls[path]
	if decl == nil || was == nil {
		return decl
	}
	same := *decl
	same.Overrides, same.Data = was.Overrides, was.Data
	return &same
}

// formerTree returns a tree for an agent with the former values.
func (a *app) formerTree(path string, now *model.Instance) *model.Instance {
	was, same := a.findFormer(path), *now
	same.Overrides, same.Data, same.Children = was.Overrides, was.Data, nil
	for _, child := range now.Children {
		same.Children = append(same.Children, a.formerTree(path+"/"+child.Name, child))
	}
	return &same
}

// completePinned is complete for a pinned instance. A deployed one ignores the files.
func (a *app) completePinned(i int32, full *message.InstanceRequest) {
	n, f := &a.nodes[i], &a.rollout.former
	if c := f.graph.Component(n.decl.Component); c != nil && !a.rollout.order.Back {
		full.Files = inherited(f.graph, f.recipes, c)
		full.Version = (&Versions{graph: f.graph, recipes: f.recipes}).Of(n.path, a.findFormer)
	}
}

// prepareStart sends an agent what it must have before a request that may deploy or start an instance: its weight, and
// for a pinned one the former model. An agent has one model, so the latter needs a machine without new instances.
func (m *Manager) prepareStart(a *app, k int32, request *message.InstanceRequest, corr string) {
	i, ok := a.paths[request.Path]
	if !ok || request.Status != lifecycle.DeployedStarted || request.DryRun {
		return
	}
	n, h, r := &a.nodes[i], &a.hosts[k], &a.rollout
	if (n.weight != nil || a.wantedWeight(i) != nil) && h.protocol >= weightsProtocol {
		m.askAhead(a, k, a.takeWeight(i), "", waiter{})
	}
	if !n.pinned || h.former || corr == r.corr || r.order.Back || r.former.graph == a.graph && len(r.former.decls) == 0 {
		return
	}
	isNew := func(d int32) bool {
		return a.nextAge(d) == rollout.New || r.former.graph.Component(a.nodes[d].decl.Component) == nil
	}
	if !slices.ContainsFunc(a.scope(k), isNew) {
		h.former = true
		m.sendModel(a, k, true)
	}
}

// lastPinned returns, by component, the path of the pinned instance that is upgraded last.
func (a *app) lastPinned() map[string]string {
	r, last := &a.rollout, map[string]string{}
	if r.order == nil || r.order.Back {
		return nil
	}
	for _, step := range r.steps[r.next:] {
		for _, i := range a.turnOf(step.Op) {
			if n := &a.nodes[i]; n.pinned {
				last[n.decl.Component] = n.path
			}
		}
	}
	return last
}

// joinRollout pins the instances that a rule or a user adds, as long as others of their component are. They get the
// remaining steps of the last of these.
func (m *Manager) joinRollout(a *app, top int32) {
	r := &a.rollout
	last, follows := a.lastPinned(), map[string][]string{}
	for _, i := range a.below(top) {
		if n := &a.nodes[i]; last[n.decl.Component] != "" {
			n.pinned = true
			follows[last[n.decl.Component]] = append(follows[last[n.decl.Component]], n.path)
		}
	}
	if len(follows) == 0 {
		return
	}
	steps := slices.Clone(r.steps[:r.next])
	numbers := make([][]int, len(r.steps)) // the new ones of each step and its copies
	for k, step := range r.steps {
		if k < r.next {
			numbers[k] = []int{k + 1}
			continue
		}
		step.After = nil
		for _, n := range r.steps[k].After {
			step.After = append(step.After, numbers[n-1]...)
		}
		steps = append(steps, step)
		numbers[k] = []int{len(steps)}
		for _, op := range copiesOf(step.Op, follows) {
			steps = append(steps, RolloutStep{Op: op, Gate: step.Gate, After: []int{len(steps)}})
			numbers[k] = append(numbers[k], len(steps))
			if upgraded(op) != "" {
				r.status.Upgrades++
			}
		}
	}
	r.steps, r.status.Steps = steps, len(steps)
}

// copiesOf returns an operation for the instances that follow the one that it concerns.
func copiesOf(op Op, follows map[string][]string) (ops []Op) {
	switch op := op.(type) {
	case Restart:
		var tops []string
		for _, leader := range slices.Sorted(maps.Keys(follows)) { // parents come first
			for _, path := range follows[leader] {
				if model.Within(leader, op.Path) && !slices.ContainsFunc(tops, func(top string) bool { return model.Within(path, top) }) {
					ops, tops = append(ops, Restart{Path: path}), append(tops, path)
				}
			}
		}
	case Reload:
		for _, path := range follows[op.Path] {
			ops = append(ops, Reload{Path: path})
		}
	case StartAlone:
		for _, path := range follows[op.Path] {
			ops = append(ops, StartAlone{Path: path, Upgrade: op.Upgrade})
		}
	case Request:
		for _, path := range follows[op.Path] {
			ops = append(ops, Request{Path: path, State: op.State})
		}
	}
	return ops
}
