package plan_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// For any change, planning again gives the same digest, and each single change of a step gives another one.
func TestDigest(t *testing.T) {
	first := seed.First(t)
	for n := range uint64(100) {
		p := randomPlan(first + n)
		digest := p.Digest()
		if again := randomPlan(first + n).Digest(); again != digest {
			t.Fatalf("replay with ROBOCONF_SEED=%d: planned again, %s became %s:\n%s", first+n, digest, again, p)
		}

		for k := range p.Steps {
			worded := edited(p, k, func(s *plan.Step) {
				s.Reason = "another reason"
				s.Detail = "more"
				s.Destroy = !s.Destroy
			})
			if worded.Digest() != digest {
				t.Fatalf("replay with ROBOCONF_SEED=%d: the words of step %d count:\n%s", first+n, k+1, p)
			}

			for what, other := range describeGraphChanges(p, k) {
				if other.Digest() == digest {
					t.Fatalf("replay with ROBOCONF_SEED=%d: step %d with another %s has the same digest:\n%s",
						first+n, k+1, what, p)
				}
			}
		}
	}
}

// randomPlan returns the plan of a random change. Equal seeds give equal plans, with maps that are built anew.
func randomPlan(seed uint64) plan.Plan {
	chance := rand.New(rand.NewPCG(seed, 3))
	old := random(chance)
	now := random(chance)

	var statuses []manager.Status
	for path, i := range model.Walk(old.Instances) {
		state := []lifecycle.State{
			lifecycle.NotDeployed, lifecycle.DeployedStarted, lifecycle.DeployedStopped,
		}[chance.IntN(3)]
		statuses = append(statuses, manager.Status{Path: path, Component: i.Component, State: state})
	}

	have := plan.Have{Graph: old.Graph, Instances: old.Instances, Statuses: statuses, Recipes: recipes(chance, old)}
	if chance.IntN(10) == 0 {
		have = plan.Have{}
	}

	return plan.Make(plan.Want{
		App:     now,
		Recipes: recipes(chance, now),
		Start:   true,
		Resume:  true,
		Context: "here",
	}, have)
}

// edited returns a plan with one changed step.
func edited(p plan.Plan, k int, edit func(*plan.Step)) plan.Plan {
	p.Steps = slices.Clone(p.Steps)
	edit(&p.Steps[k])
	return p
}

// describeGraphChanges returns the plans that differ from a plan in one thing about a step.
func describeGraphChanges(p plan.Plan, k int) map[string]plan.Plan {
	all := map[string]plan.Plan{
		"kind":         edited(p, k, func(s *plan.Step) { s.Kind = (s.Kind + 1) % (plan.Start + 1) }),
		"path":         edited(p, k, func(s *plan.Step) { s.Path += "/x" }),
		"prerequisite": edited(p, k, func(s *plan.Step) { s.After = append(slices.Clone(s.After), 99) }),
		"content":      edited(p, k, func(s *plan.Step) { s.Op = otherContent(s.Op) }),
	}

	without := p
	refused := p
	without.Steps = slices.Delete(slices.Clone(p.Steps), k, k+1)
	refused.Refused = append(slices.Clone(p.Refused), plan.Refusal{Kind: plan.Add, Path: p.Steps[k].Path})

	all["presence"], all["refusal"] = without, refused
	if k > 0 {
		swapped := p
		swapped.Steps = slices.Clone(p.Steps)
		swapped.Steps[k-1], swapped.Steps[k] = swapped.Steps[k], swapped.Steps[k-1]
		all["order"] = swapped
	}

	return all
}

// otherContent returns an operation of the same kind with one difference, deep inside if possible.
func otherContent(op manager.Op) manager.Op {
	switch op := op.(type) {
	case manager.Create:
		app := *op.Template
		app.Descriptor.Description += "."
		op.Template = &app
		return op

	case manager.Request:
		op.State = lifecycle.Problem
		return op

	case manager.DeployAndStart:
		op.Path += "x"
		return op

	case manager.Remove:
		op.Deferred = !op.Deferred
		return op

	case manager.Rename:
		op.Name += "x"
		return op

	case manager.SetGraph:
		last := *op.Graph.Components()[len(op.Graph.Components())-1]
		last.Exports = append(slices.Clone(last.Exports), model.Variable{Name: last.Name + ".more"})
		op.Graph = model.NewGraph(append(slices.Clone(op.Graph.Components()[:len(op.Graph.Components())-1]), &last),
			nil)
		return op

	case manager.SetRecipes:
		op.Recipes = append(slices.Clone(op.Recipes), files("Db/more.sh=a")...)
		return op

	case manager.Add:
		i := *op.Instance
		i.Data = map[string]string{"more": "a"}
		op.Instance = &i
		return op

	case manager.Restart:
		op.Path += "x"
		return op

	case manager.SetValues:
		op.Overrides = append(slices.Clone(op.Overrides), model.Override{Name: "more"})
		return op

	case nil:
		return manager.Resync{}
	}

	panic(fmt.Sprintf("no other content for %T", op))
}

// The digest covers what the steps are executed on, and a recipe whose file has another content.
func TestDigestOfContext(t *testing.T) {
	a := lamp()
	digest := func(context, content string) string {
		w := plan.Want{App: a, Context: context, Recipes: files("Tomcat/start.sh=" + content)}
		return plan.Make(w, plan.Have{Graph: fsmtest.Graph("VM target"), Recipes: files("Tomcat/start.sh=a")}).Digest()
	}

	seen := map[string]bool{
		digest("here", "b"):  true,
		digest("there", "b"): true,
		digest("here", "c"):  true,
		digest("here", "a"):  true,
	}

	if len(seen) != 4 || len(digest("here", "b")) != 16 {
		t.Errorf("four plans have the digests %v", seen)
	}
}
