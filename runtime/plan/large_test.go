package plan_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// large returns a change of ten components, each on every machine and importing the one before, under 20 invariants.
func large(machines int, more ...string) (plan.Want, plan.Have) {
	graph := []string{"VM target"}
	lines := []string{"never old C5 with new C3"}
	var tree, old, now []string
	for c := range 10 {
		graph = append(graph, fmt.Sprintf("C%d < VM exports ip", c))
		old = append(old, fmt.Sprintf("C%d/code=a", c))
		now = append(now, fmt.Sprintf("C%d/code=b", c))

		lines = append(lines, fmt.Sprintf("at least 90%% C%d", c))
		if c > 0 {
			graph[c+1] += fmt.Sprintf(" imports C%d.ip", c-1)
			lines = append(lines, fmt.Sprintf("never new C%d without new C%d", c, (c-1)/2))
		}
	}

	for m := range machines {
		tree = append(tree, fmt.Sprintf("/m%d VM", m))
		for c := range 10 {
			tree = append(tree, fmt.Sprintf("/m%d/c%d C%[2]d", m, c))
		}
	}

	app := &model.Application{Graph: fsmtest.Graph(graph...), Instances: fsmtest.Tree(tree...)}
	h := plan.Have{Graph: app.Graph, Instances: app.Instances, Recipes: files(old...)}
	for path, i := range model.Walk(app.Instances) {
		h.Statuses = append(h.Statuses, manager.Status{
			Path:      path,
			Component: i.Component,
			State:     lifecycle.DeployedStarted,
		})
	}

	return withLines(plan.Want{
		App:     app,
		Recipes: files(now...),
		Start:   true,
		Resume:  true,
	}, append(lines, more...)...), h
}

const mixed = "never old C7 with new C7"

func TestLargeChangeHasALineForEachGroup(t *testing.T) {
	p := plan.Make(large(1000))
	if len(p.Invariants) != 20 || len(p.Lines()) != 11 || strings.Count(p.String(), "100 at a time") != 10 {
		t.Errorf("the plan is\n%s%+v", p, p.Conflict)
	}
}

func TestLargeConflictIsFound(t *testing.T) {
	if c := plan.Make(large(100, mixed)).Conflict; c == nil || fmt.Sprint(c.Lines) != "[at least 90% C7 "+mixed+"]" {
		t.Errorf("the conflict is %+v", c)
	}
}

// BenchmarkSearch makes whole plans for 1,000 machines with 10,000 instances. A conflict includes its cures.
func BenchmarkSearch(b *testing.B) {
	for name, more := range map[string][]string{"plan": nil, "conflict": {mixed}} {
		want, have := large(1000, more...)
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				plan.Make(want, have)
			}
		})
	}
}
