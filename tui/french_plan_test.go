package tui_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/tui"
)

func planGraph(components ...string) *model.Graph {
	return fsmtest.Graph(append([]string{"VM target"}, components...)...)
}

func planRecipe(digit string, names ...string) []manager.Recipe {
	r := manager.Recipe{Component: "Db"}
	for _, name := range names {
		r.Files = append(r.Files, message.File{Name: name, SHA256: strings.Repeat(digit, 64)})
	}
	return []manager.Recipe{r}
}

const planDb, planAPI = "Db < VM exports ip port=1", "Api < VM imports Db.port"

// planChanges change the files of a deployment that has /vm, /vm/db and /vm/api.
func planChanges() []func(*plan.Want, *plan.Have) {
	tree := func(lines ...string) func(*plan.Want, *plan.Have) {
		return func(w *plan.Want, _ *plan.Have) { w.App.Instances = fsmtest.Tree(lines...) }
	}
	graph := func(components ...string) func(*plan.Want, *plan.Have) {
		return func(w *plan.Want, _ *plan.Have) { w.App.Graph = planGraph(components...) }
	}

	files := func(names ...string) func(*plan.Want, *plan.Have) {
		return func(w *plan.Want, h *plan.Have) {
			w.Recipes = planRecipe("1", names...)
			h.Recipes = planRecipe("2", names...)
		}
	}

	return []func(*plan.Want, *plan.Have){
		func(*plan.Want, *plan.Have) {},
		func(_ *plan.Want, h *plan.Have) { h.Graph = nil },
		func(w *plan.Want, _ *plan.Have) { w.Restart = true },
		func(w *plan.Want, _ *plan.Have) { w.App.Descriptor.Description = "autre" },
		func(w *plan.Want, _ *plan.Have) {
			w.App.Descriptor.Name = "autre"
			w.App.Descriptor.ExportsPrefix = "X"
		},
		func(w *plan.Want, h *plan.Have) {
			h.Template = manager.TemplateID{Name: "app", Version: "1"}
			w.Template = manager.TemplateID{Name: "app", Version: "2"}
		},
		func(w *plan.Want, _ *plan.Have) { w.App.Scripts = []model.Script{{Name: "commands/x.commands"}} },
		func(_ *plan.Want, h *plan.Have) { h.Files = fsmtest.Tree("/vm VM") },
		func(_ *plan.Want, h *plan.Have) { h.Statuses[1].Outdated = "0" },
		func(w *plan.Want, _ *plan.Have) { w.App.Instances[0].Data = map[string]string{"zone": "b"} },
		func(_ *plan.Want, h *plan.Have) { h.Instances[0].Children[0].Data = map[string]string{"zone": "b"} },
		func(_ *plan.Want, h *plan.Have) {
			h.Instances[0].Children[0].Overrides = []model.Override{{Name: "port", Value: "3"}}
		},
		func(w *plan.Want, _ *plan.Have) { // the value of the graph
			if db := model.Find(w.App.Instances, "/vm/db"); db != nil {
				db.Overrides = []model.Override{{Name: "port", Value: "1"}}
			}
		},
		tree("/vm VM", "/vm/db Db"),
		tree("/vm VM", "/vm/base Db", "/vm/api Api"),
		tree("/vm VM", "/vm/db Api", "/vm/api Api", "/vm 2 VM"),
		tree("/other VM", "/other/db Db"),
		graph("Db < VM exports ip port=2", planAPI),
		graph(planDb, "Api < VM exports ip imports Db.ip", "Web < VM"),
		func(_ *plan.Want, h *plan.Have) { h.Graph = planGraph(planDb, planAPI, "Web < VM") },
		files("scripts/start.sh"),
		files("Db.measures"),
		files("a.sh", "b.sh", "c.sh", "d.sh"),
		files("a.sh", "b.sh", "c.sh", "d.sh", "e.sh"),
	}
}

// planStates returns statuses in every state, without and with failures.
func planStates() (all [][]manager.Status) {
	for _, state := range []lifecycle.State{
		lifecycle.NotDeployed, lifecycle.Deploying, lifecycle.DeployedStopped, lifecycle.Unresolved, lifecycle.Starting,
		lifecycle.WaitingForAncestor, lifecycle.DeployedStarted,
		lifecycle.Stopping, lifecycle.Undeploying, lifecycle.Problem,
	} {
		machine := lifecycle.DeployedStarted
		if state == lifecycle.NotDeployed || state == lifecycle.Problem {
			machine = state
		}

		for _, failure := range []*lifecycle.Failure{
			nil,
			lifecycle.Failure{Operation: "start", Tries: 5}.Because(i18n.Textf("exit code %d", 127)),
			lifecycle.Failure{Operation: "deploy"}.Because(i18n.Textf("timeout after %s", "15m0s")),
			lifecycle.Failure{Operation: "update"}.Because(i18n.Textf("killed by %s", "SIGKILL")),
		} {
			all = append(all, []manager.Status{
				{Path: "/vm", Component: "VM", Machine: true, State: machine},
				{Path: "/vm/db", Component: "Db", State: state, Failure: failure},
				{Path: "/vm/api", Component: "Api", State: state},
			})
		}
	}

	return all
}

// Real plans, for each pair of changes in each state, have no English left.
func TestPlansAreFrench(t *testing.T) {
	t.Parallel()

	texts := map[i18n.Text]bool{}
	kinds := map[plan.Kind]bool{}
	changes := planChanges()
	for _, statuses := range planStates() {
		for i, first := range changes {
			for _, second := range changes[i:] {
				instances := []string{"/vm VM", "/vm/db Db", "/vm/api Api"}
				app := &model.Application{Graph: planGraph(planDb, planAPI), Instances: fsmtest.Tree(instances...)}
				app.Descriptor.Name = "app"
				want := plan.Want{App: app, Start: true, Resume: true}

				have := plan.Have{
					Descriptor: app.Descriptor, Graph: app.Graph, Instances: fsmtest.Tree(instances...),
					Statuses: slices.Clone(statuses),
				}

				first(&want, &have)
				second(&want, &have)

				p := plan.Make(want, have)
				for _, step := range p.Steps {
					kinds[step.Kind] = true
				}

				for _, line := range p.Lines() {
					texts[line.Text] = true
				}
			}
		}
	}

	for kind := plan.Create; kind <= plan.Restart; kind++ {
		if !kinds[kind] {
			t.Errorf("no plan has the step %q", kind)
		}
	}

	const words = "the|is|was|its?|of|with|to|not|by|more|files?|changed|failed|tried|exit|after"
	english := regexp.MustCompile(`(^| )(` + words + `)( |$)`)
	delete(texts, "")
	for text := range texts {
		if french := locale.In(diag.French, text); !tui.HasFrench(text) || english.MatchString(french) {
			t.Errorf("%q is %q in French", text, french)
		}
	}
}
