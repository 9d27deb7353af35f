package rehearsal

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/whatif"
)

// project writes the files of a random application. Each choice has a name and is drawn once, so that forgetting a few
// choices edits the files.
type project struct {
	random  *rand.Rand
	choices map[string]int
	names   []string // of the choices, in the order of their first use; they begin with the name of their file
}

var components = []string{"A", "B", "C", "D"}

func (p *project) pick(name string, options ...string) string {
	if _, drawn := p.choices[name]; !drawn {
		p.choices[name] = p.random.IntN(len(options))
		p.names = append(p.names, name)
	}
	return options[p.choices[name]]
}

// edit draws some choices again, of one file or of any.
func (p *project) edit(file string) {
	for range 1 + p.random.IntN(8) {
		if k := p.random.IntN(len(p.names)); strings.HasPrefix(p.names[k], file) {
			delete(p.choices, p.names[k])
			p.names = slices.Delete(p.names, k, k+1)
		}
	}
}

// graph has values in components, in a facet, in a component that others extend, and in the machine. Mandatory imports
// form no cycle, so everything can start.
func (p *project) graph() string {
	text := "facet shared {\nexports: " + p.pick("graph facet", "level = 1;", "level = 2;", "level = 1, more = x;")
	text += "\n}\nBase {\ninstaller: script;\n" + p.pick("graph base", "exports: user = a;", "exports: user = b;", "")
	text += "\n}\nVM {\ninstaller: target;\nchildren: A, B, C, D;\n"
	text += p.pick("graph vm", "", "exports: zone = a;", "exports: zone = b;")
	for k, c := range components {
		imports := []string{"shared.* (optional)", "VM.* (optional)"}
		for j, other := range components {
			if need := p.pick("shape "+c+other, "", "", " (optional)", " "); need == " " && j < k {
				imports = append(imports, other+".*")
			} else if need != "" {
				imports = append(imports, other+".* (optional)")
			}
		}

		text += fmt.Sprintf("\n}\n%s {\ninstaller: script;\nimports: %s;\nexports: ip, %s%s;\n",
			c, strings.Join(imports, ", "),
			p.pick("graph port "+c, "port = 80", "port = 81", "port = 82", "random[port] port"),
			p.pick("graph variable "+c, "", ", id = $(ROBOCONF_INSTANCE_NAME)", ", id = 1"))

		text += p.pick("graph extends "+c, "", "extends: Base;\n") + p.pick("graph facets "+c, "", "facets: shared;\n")
		if c == "C" {
			text += "children: D;"
		}
	}

	return text + "\n}\n"
}

func (p *project) instance(machine, component, inside string) string {
	port := p.pick("instances port "+machine+component+inside, "", "", "port: 80;", "port: 9000;", "port: 9001;")
	return fmt.Sprintf("instance of %s {\nname: %s;\n%s\n%s}\n", component, strings.ToLower(component), port, inside)
}

func (p *project) instances() string {
	text := ""
	for k, machine := range []string{"back", "front"} {
		text += "instance of VM {\nname: " + machine + ";\n" + p.pick("instances count "+machine, "", "count: 2;\n")
		text += p.instance(machine, components[k], "")
		if p.pick("instances nested "+machine, "", "yes") == "" && k == 0 {
			text += p.instance(machine, "C", "")
		} else {
			text += p.instance(machine, "C", p.instance(machine, "D", ""))
		}
		text += "}\n"
	}

	return text
}

// load returns the application with the values of an environment.
func (p *project) load(t *testing.T) *model.Application {
	t.Helper()

	const descriptor = "name = random\ngraph-entry-point = a.graph\ninstance-entry-point = a.instances\n"
	r := load.Dir(fstest.MapFS{
		"descriptor/application.properties": {Data: []byte(descriptor)},
		"graph/a.graph":                     {Data: []byte(p.graph())},
		"instances/a.instances":             {Data: []byte(p.instances())},
	}, load.Options{}, nil)
	if !r.HasGraph || len(r.App.Instances) == 0 {
		t.Fatalf("%v\n%s%s", r.Problems, p.graph(), p.instances())
	}

	values := map[string]string{}
	for _, i := range r.App.Instances {
		software := i.Children[0]
		if value := p.pick("environment "+software.Component, "", "", "81", "9002"); value != "" {
			values["/"+i.Name+"/"+software.Name+"."+software.Component+".port"] = value
		}
	}

	app, _ := r.App.WithValues(values)
	return app
}

func planFor(w *simulator.World, app *model.Application) plan.Plan {
	return plan.Make(plan.Want{App: app, Start: true, Resume: true}, plan.Have{
		Descriptor: app.Descriptor, Graph: w.Graph(), Instances: w.Instances(), Statuses: w.Statuses(),
		Scripts: w.Automation().Scripts,
	})
}

// After random edits of any file, and plans that are interrupted at any step, every importer holds the values that its
// exporter was last started with. The plan is empty exactly when these are the values of the files.
func TestImportersHoldTheValuesOfTheLastStart(t *testing.T) {
	t.Parallel()

	stories := 400
	if testing.Short() {
		stories = 40
	}

	for _, n := range seed.List(t, stories) {
		if !t.Run(fmt.Sprint(seed.Env, "=", n), func(t *testing.T) { editAndApply(t, n) }) {
			break
		}
	}
}

func editAndApply(t *testing.T, n uint64) {
	p := &project{random: rand.New(rand.NewPCG(n, 63)), choices: map[string]int{}}
	w := simulator.New(p.load(t), simulator.Options{Seed: n, Strict: n%2 == 0, Wire: n%4 == 0})

	copied := p.load(t).Instances[0]
	for _, i := range model.Walk([]*model.Instance{copied}) {
		i.Data = map[string]string{manager.ByRule: "true"}
	}

	copied.Name = "copy"
	w.Do(manager.Add{Instance: copied})
	w.Do(manager.DeployAndStart{})
	w.Settle(whatif.Longest)

	for range 4 {
		file := []string{"graph", "graph", "instances", "environment"}[p.random.IntN(4)]
		p.edit(file)

		app := p.load(t)
		first := planFor(w, app)
		if cut := p.random.IntN(2*len(first.Steps) + 1); cut < len(first.Steps) {
			f := []api.TrialFault{api.NetworkFault, api.AgentFault, api.ManagerFault}[p.random.IntN(3)]
			first.Steps = first.Steps[:cut+1]
			perform(w, first, interruption{api.RehearsedStep{Number: cut + 1, Lasts: api.Span(time.Second)}, f})
			checkValues(t, w, app, first)
		}

		for range 3 { // the manager may draw a port that the next plan can give back
			next := planFor(w, app)
			if file == "graph" &&
				slices.ContainsFunc(next.Steps, func(s plan.Step) bool { return s.Kind == plan.Undeploy }) {
				t.Errorf("an edit of the graph undeploys:\n%s", next)
			}
			perform(w, next, interruption{})
			checkValues(t, w, app, next)
		}

		if left := planFor(w, app); !left.Empty() {
			t.Errorf("after\n%s\nthere is still\n%s", first, left)
		}
	}
}

// checkValues checks the properties of the world, and that no instance runs with other values than those of the files
// while the plan is empty.
func checkValues(t *testing.T, w *simulator.World, app *model.Application, applied plan.Plan) {
	t.Helper()

	system := w.System()
	for _, b := range slices.Concat(w.Broken(), system.AtRest()) {
		t.Fatalf("%s, after\n%s", b, applied)
	}

	if !planFor(w, app).Empty() {
		return
	}

	for _, i := range system.Instances {
		decl := model.Find(app.Instances, i.Path)
		if i.Machine || (decl == nil && !strings.HasPrefix(i.Path, "/copy/")) {
			continue
		}

		if decl == nil {
			decl = i.Declared
		}

		want := model.EffectiveExports(app.Graph, i.Path, decl, "-")
		same := func(want, got model.Variable) bool {
			return want.Name == got.Name && (want.Value == got.Value || want.Random || want.Value.Text == "-")
		}
		if i.State != lifecycle.DeployedStarted || !slices.EqualFunc(want, i.StartedWith, same) {
			t.Fatalf("the plan is empty, but %s is %s with\n%v, not\n%v, after\n%s",
				i.Path, i.State, i.StartedWith, want, applied)
		}
	}
}
