package rehearsal

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator"
)

func TestNewVariableDoesNotDelayTheReplacementOfAJob(t *testing.T) {
	files := func(variables string) plan.Want {
		w := releaseOf(t, "",
			tier{name: "Front", graph: listens + "imports: Web.*;", settings: reloads, machine: published, count: 1},
			tier{name: "DB", graph: listens, settings: restarts, count: 1},
			tier{name: "Job", graph: "exports: ip;\nimports: DB.*;", settings: "image = app\njob = true", count: 1},
			tier{name: "Web", graph: listens + "imports: DB.*, Job.*;", settings: "image = app", count: 1})

		policies := map[string]model.Policy{}
		for _, c := range w.App.Graph.Components() {
			policy := w.App.Graph.Policy(c.Name)
			if policy.Image {
				policy.Variables = model.Env(variables)
			}
			policies[c.Name] = policy
		}
		w.App.Graph = w.App.Graph.WithPolicies(policies)

		w.Replace = map[string]plan.Replacement{"/job1": {Reason: "new"}, "/web1": {Reason: "new"}}
		w.Overlap = map[string]plan.Overlap{"/web1": plan.OverlapServing}
		return w
	}

	duration := func(seed uint64, before, after string) time.Duration {
		old := files(before)
		r := Rehearse(Between(old.App, simulator.Options{Seed: seed, Recipes: old.Recipes}, files(after)))
		return time.Duration(max(r.Lasts, r.Back))
	}

	for seed := range uint64(2) {
		usual := duration(seed, "", "")
		if got := duration(seed, "", "KEY=${secret:KEY}"); got > usual+10*time.Second {
			t.Errorf("seed %d: it takes %v instead of %v", seed, got, usual)
		}
	}
}
