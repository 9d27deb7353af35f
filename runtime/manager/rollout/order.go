package rollout

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/model"
	spec "github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/operation"
)

// In a rollout with an order, an old instance is pinned until its turn: whatever starts or deploys it in the meantime
// gives it the previous version. A repair or a rule therefore cannot spread a version that has not passed its gates.

// Previous is the model that the application had when the rollout began.
type Previous struct {
	Graph   *model.Graph
	Recipes map[string][]message.File
	// Decls has, by path, the declarations of the instances whose values have changed since.
	Decls map[string]*model.Instance
}

// Previous returns the previous model, which the caller must not change. It is the zero value if the rollout has no
// order.
func (s *State) Previous() Previous { return s.previous }

// Ordered reports whether the rollout has an order.
func (s *State) Ordered() bool { return s.order != nil }

// IsRollback reports whether the rollout has an order that leads back to an earlier release.
func (s *State) IsRollback() bool { return s.order != nil && s.order.Back }

// ServesAlone reports whether a single instance of a component will be left to serve while the others are upgraded.
func (s *State) ServesAlone(component string) bool {
	return s.order != nil && slices.ContainsFunc(s.order.Invariants, func(l spec.Line) bool {
		return l.Default() && l.Amount.N == 1 && l.Subject.Type == component
	})
}

// beginOrder pins the old instances of a new rollout. current is the model before that rollout, and last is the rollout
// that it replaces.
func (r *Run) beginOrder(order *operation.Order, current Previous, last *State) {
	if order == nil {
		r.endOrder()
		return
	}

	r.unpin(r.Subtree("", false))
	r.order = order

	r.previous = current
	replacesRevertible := last.order != nil && !last.order.Back && last.status.NoReturn == ""
	if replacesRevertible && !order.Back {
		r.previous = last.previous // The current model has not passed its gates.
	}

	// The point of no return carries over, because the last good release is still the release before the job.
	if last.order != nil && !order.Back {
		r.status.NoReturn = last.status.NoReturn
		r.status.NoReturnText = last.status.NoReturnText
	}

	for _, path := range order.Old {
		if i, ok := r.Find(path); ok {
			r.SetPinned(i, true)
		}
	}
}

// endOrder lets all instances follow the current model, with their own weights.
func (r *Run) endOrder() {
	r.order = nil
	r.previous = Previous{}
	r.weights = nil
	r.unpin(r.Subtree("", false))
	r.ResetWeights()
}

// unpin unpins instances, so that their next start upgrades them.
func (r *Run) unpin(list []int32) {
	for _, i := range list {
		r.SetPinned(i, false)
	}
}

// instancesUpgradedBy returns the instances that an operation upgrades.
func (r *Run) instancesUpgradedBy(op operation.Op) []int32 {
	n, i, ok := r.lookup(upgradedPath(op))
	if !ok {
		return nil
	}

	if _, restarts := op.(operation.Restart); restarts {
		return slices.DeleteFunc(r.Subtree(n.Path, false), func(d int32) bool { return r.At(d).Host != n.Host })
	}

	return []int32{i}
}

// Age returns the age that an instance has after its next start.
func (s *State) Age(component string, pinned bool) spec.Age {
	if s.order == nil {
		return spec.AnyAge
	}

	if _, changes := slices.BinarySearch(s.order.Changing, component); !changes {
		return spec.AnyAge
	}

	if pinned {
		return spec.Old
	}

	return spec.New
}

// KeepPreviousValues remembers the declaration of an instance for the previous model. The manager calls it before the
// values of the instance change.
func (s *State) KeepPreviousValues(path string, decl *model.Instance) {
	if s.order == nil || s.previous.Decls[path] != nil {
		return
	}

	if s.previous.Decls == nil {
		s.previous.Decls = map[string]*model.Instance{}
	}

	s.previous.Decls[path] = decl
}

// LastPinned returns, by component, the path of the pinned instance that is upgraded last.
func (r *Run) LastPinned() map[string]string {
	if r.order == nil || r.order.Back {
		return nil
	}

	last := map[string]string{}
	for _, step := range r.steps[r.nextStep:] {
		for _, i := range r.instancesUpgradedBy(step.Op) {
			if n := r.At(i); n.Pinned {
				last[n.Component] = n.Path
			}
		}
	}

	return last
}

// JoinRollout makes the instances that a rule or a user adds below top part of the rollout. They are pinned as long as
// other instances of their component are, and get copies of the remaining steps of the instance that is upgraded last.
func (r *Run) JoinRollout(top int32) {
	last := r.LastPinned()
	follows := map[string][]string{}
	for _, i := range r.Subtree(r.At(top).Path, false) {
		n := r.At(i)
		if leader := last[n.Component]; leader != "" {
			r.SetPinned(i, true)
			follows[leader] = append(follows[leader], n.Path)
		}
	}

	if len(follows) == 0 {
		return
	}

	steps := slices.Clone(r.steps[:r.nextStep])
	// numbers has, for each step, its new number and the numbers of its copies.
	numbers := make([][]int, len(r.steps))
	for k, step := range r.steps {
		if k < r.nextStep {
			numbers[k] = []int{k + 1}
			continue
		}

		step.After = nil
		for _, n := range r.steps[k].After {
			step.After = append(step.After, numbers[n-1]...)
		}

		steps = append(steps, step)
		numbers[k] = []int{len(steps)}
		for _, op := range opsForFollowers(step.Op, follows) {
			steps = append(steps, operation.RolloutStep{Op: op, Gate: step.Gate, After: []int{len(steps)}})
			numbers[k] = append(numbers[k], len(steps))
			if upgradedPath(op) != "" {
				r.status.Upgrades++
			}
		}
	}

	r.steps = steps
	r.status.Steps = len(steps)
}

// opsForFollowers returns copies of an operation for the instances that follow the instance it applies to. follows
// lists the followers by the path of their leader.
func opsForFollowers(op operation.Op, follows map[string][]string) (ops []operation.Op) {
	switch op := op.(type) {
	case operation.Restart:
		var tops []string
		for _, leader := range slices.Sorted(maps.Keys(follows)) { // Parents come first.
			for _, path := range follows[leader] {
				containsPath := func(top string) bool { return model.Within(path, top) }
				if model.Within(leader, op.Path) && !slices.ContainsFunc(tops, containsPath) {
					ops = append(ops, operation.Restart{Path: path})
					tops = append(tops, path)
				}
			}
		}
	case operation.Reload:
		for _, path := range follows[op.Path] {
			ops = append(ops, operation.Reload{Path: path})
		}
	case operation.StartAlone:
		for _, path := range follows[op.Path] {
			ops = append(ops, operation.StartAlone{Path: path, Upgrade: op.Upgrade})
		}
	case operation.Request:
		for _, path := range follows[op.Path] {
			ops = append(ops, operation.Request{Path: path, State: op.State})
		}
	}

	return ops
}
