package plan_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plan"
)

// have returns the application as known to the manager of a harness.
func have(b *fsmtest.Harness, files []*model.Instance) plan.Have {
	return plan.Have{
		Graph:     b.Manager.Graph(fsmtest.App),
		Instances: b.Manager.Instances(fsmtest.App),
		Statuses:  b.Manager.Statuses(fsmtest.App),
		Recipes:   b.Manager.Recipes(fsmtest.App),
		Files:     files,
		Scripts:   b.Manager.Automation(fsmtest.App).Scripts,
	}
}

// apply executes the rollout of a plan, which must not fail.
func apply(t *testing.T, b *fsmtest.Harness, p plan.Plan) {
	t.Helper()

	if len(p.Steps) > 0 && p.Steps[0].Kind == plan.Create {
		for _, s := range p.Steps {
			if errs := b.Do(s.Op); errs != nil {
				t.Fatalf("step %d: %v", s.Number, errs)
			}
		}
		settle(b)
		return
	}

	if errs := b.Do(p.Rollout()); errs != nil {
		t.Fatalf("%v\n%s", errs, p)
	}

	settle(b)
	if r := b.Manager.Rollout(fsmtest.App); r.State != manager.RolloutDone {
		t.Fatalf("the rollout is %+v\n%s\nstates: %s", r, p, b.States())
	}
}

func settle(b *fsmtest.Harness) {
	b.Settle()
	for range 3 {
		b.Advance(6 * time.Second)
		b.Settle()
	}
}

// canonical returns a model in a canonical order, without random ports and some paths.
func canonical(g *model.Graph, roots []*model.Instance, but ...string) string {
	var lines []string
	for path, i := range model.Walk(roots) {
		if slices.Contains(but, path) {
			continue
		}

		bare := *i
		bare.Overrides = nil

		random := model.Unset(g, &bare)
		var set []string
		for _, o := range i.Overrides {
			if !slices.Contains(random, o.Name) {
				set = append(set, o.Name+"="+o.Value)
			}
		}

		slices.Sort(set)
		lines = append(lines, fmt.Sprint(path, " ", i.Component, " ", set, " ", i.Data, " ", i.Channels))
	}

	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

func lamp(lines ...string) *model.Application {
	a := fsmtest.Lamp()
	if lines != nil {
		a.Instances = fsmtest.Tree(lines...)
	}
	return a
}

func files(contents ...string) []manager.Recipe {
	byComponent := map[string][]message.File{}
	for _, c := range contents {
		component, file, _ := strings.Cut(c, "/")
		name, content, _ := strings.Cut(file, "=")
		byComponent[component] = append(byComponent[component], message.File{
			Name:   name,
			SHA256: strings.Repeat(content, 64),
			Size:   1,
			Mode:   "0644",
		})
	}

	var list []manager.Recipe
	for _, c := range slices.Sorted(maps.Keys(byComponent)) {
		list = append(list, manager.Recipe{Component: c, Files: byComponent[c]})
	}

	return list
}

var everything = []string{
	"/db-vm VM", "/db-vm/mysql MySQL", "/tc-vm-1 VM", "/tc-vm-1/tomcat Tomcat", "/lb-vm VM", "/lb-vm/apache Apache",
}

// The text of the plan for each kind of change, while all instances run.
func TestPlans(t *testing.T) {
	graph := func(texts ...string) *model.Graph { return fsmtest.Graph(append([]string{"VM target"}, texts...)...) }
	mysql := "MySQL < VM exports ip port=3306"
	tomcat := "Tomcat < VM exports ip portAJP=8009 imports MySQL.ip MySQL.port"
	apache := "Apache < VM imports Tomcat.ip Tomcat.portAJP"
	for _, c := range []struct {
		name   string
		change func(w *plan.Want, h *plan.Have)
		want   string
	}{
		{"nothing", func(*plan.Want, *plan.Have) {}, ``},
		{"other channels", func(w *plan.Want, _ *plan.Have) {
			w.App.Instances = fsmtest.Tree(everything...)
			for _, i := range model.Walk(w.App.Instances) {
				i.Channels = []string{"backend"}
			}
		}, ``},
		{"one more", func(w *plan.Want, _ *plan.Have) {
			w.Start = true
			w.App.Instances = fsmtest.Tree(append(everything, "/tc-vm-2 VM",
				"/tc-vm-2/tomcat Tomcat", "/db-vm/tomcat Tomcat")...)
		}, `
1           add instance /db-vm/tomcat  new
2  after 1  start /db-vm/tomcat         new instances are started
3           add instance /tc-vm-2       new
4  after 3  start /tc-vm-2              new instances are started`},
		{"one less", func(w *plan.Want, _ *plan.Have) { w.App.Instances = fsmtest.Tree(everything[:4]...) }, `
1           undeploy /lb-vm         not in the files
2  after 1  remove instance /lb-vm  not in the files`},
		{"another name", func(w *plan.Want, _ *plan.Have) {
			w.App.Instances = fsmtest.Tree("/db-vm VM", "/db-vm/mysql MySQL",
				"/tc-vm-1 VM", "/tc-vm-1/tc Tomcat", "/lb-vm VM", "/lb-vm/apache Apache")
		}, `
1           undeploy /tc-vm-1/tomcat         renamed to tc: a name cannot change while its machine is deployed
2  after 1  remove instance /tc-vm-1/tomcat  renamed to tc: a name cannot change while its machine is deployed
3           add instance /tc-vm-1/tc         was /tc-vm-1/tomcat
4  after 3  start /tc-vm-1/tc                it was started before`},
		{"another component", func(w *plan.Want, _ *plan.Have) {
			w.App.Instances = fsmtest.Tree("/db-vm VM", "/db-vm/mysql Tomcat",
				"/tc-vm-1 VM", "/tc-vm-1/tomcat Tomcat", "/lb-vm VM", "/lb-vm/apache Apache")
		}, `
1           undeploy /db-vm/mysql         was MySQL, is Tomcat
2  after 1  remove instance /db-vm/mysql  was MySQL, is Tomcat
3  after 2  add instance /db-vm/mysql     was MySQL, is Tomcat
4  after 3  start /db-vm/mysql            it was started before`},
		{"a component is gone, one is new", func(w *plan.Want, _ *plan.Have) {
			w.App.Graph = graph(mysql, tomcat, "Nginx < VM imports Tomcat.ip")
			w.App.Instances = fsmtest.Tree(append(everything[:5:5], "/lb-vm/nginx Nginx")...)
		}, `
1           undeploy /lb-vm/apache         not in the files
2  after 1  remove instance /lb-vm/apache  not in the files
3  after 2  change graph                   Apache was removed; Nginx is new; VM: children
4  after 3  add instance /lb-vm/nginx      new`},
		{"another installer", func(w *plan.Want, _ *plan.Have) {
			w.App.Graph = graph(mysql, tomcat, apache)
			*w.App.Graph.Component("Apache") = func(c model.Component) model.Component {
				c.Installer.Name = "puppet"
				return c
			}(*w.App.Graph.Component("Apache"))
			w.App.Graph = model.NewGraph(w.App.Graph.Components(), nil)
		}, `
1                 undeploy /lb-vm/apache         the installer of Apache was script, is puppet
2  after 1        remove instance /lb-vm/apache  the installer of Apache was script, is puppet
3                 change graph                   Apache: installer
4  after 2 and 3  add instance /lb-vm/apache     the installer of Apache was script, is puppet
5  after 4        start /lb-vm/apache            it was started before`},
		{"an import", func(w *plan.Want, _ *plan.Have) {
			w.App.Graph = graph(mysql, tomcat, "Apache < VM imports Tomcat.ip")
		}, `
1  change graph  Apache: imports`},
		{"a value of a machine, of what is on it", func(w *plan.Want, _ *plan.Have) {
			w.App.Instances = fsmtest.Tree(everything...)
			w.App.Instances[0].Data = map[string]string{"ec2.elastic.ip": "1.2.3.4"}
			w.App.Instances[0].Children[0].Overrides = []model.Override{{Name: "port", Value: "3307"}}
		}, `
1           undeploy /db-vm/mysql         the value of port is set
2  after 1  remove instance /db-vm/mysql  the value of port is set
3  after 2  add instance /db-vm/mysql     the value of port is set
4  after 3  start /db-vm/mysql            it was started before
!           cannot change /db-vm          the data ec2.elastic.ip is set; ` +
			"the settings of a deployed machine cannot change: undeploy it first"},
		{"recipes", func(w *plan.Want, h *plan.Have) {
			h.Recipes = files("Tomcat/start.sh=a", "Tomcat/stop.sh=a", "MySQL/start.sh=a")
			w.Recipes = files("Tomcat/start.sh=b", "Tomcat/stop.sh=a", "MySQL/start.sh=a", "Apache/update.sh=c")
		}, `
1           change recipes of Apache, Tomcat  files changed
2  after 1  update files /tc-vm-1/tomcat      start.sh changed: used by its next recipe, without a restart
3  after 1  update files /lb-vm/apache        update.sh changed: used by its next recipe, without a restart`},
		{"probes", func(w *plan.Want, h *plan.Have) {
			h.Recipes = files("Tomcat/Tomcat.measures=a", "Tomcat/Tomcat.measures.json=a", "Apache/start.sh=a")
			w.Recipes = files("Tomcat/Tomcat.measures=b", "Tomcat/Tomcat.measures.json=b",
				"Apache/start.sh=a", "Apache/Apache.measures.json=a")
		}, `
1           change recipes of Tomcat      files changed
2  after 1  update files /tc-vm-1/tomcat  Tomcat.measures changed: its probes change, without a restart`},
		{"the descriptor", func(w *plan.Want, h *plan.Have) {
			h.Descriptor = model.Descriptor{Name: "lamp", ExportsPrefix: "LAMP"}
			w.App.Descriptor = model.Descriptor{Name: "shop", Description: "A shop", ExportsPrefix: "SHOP"}
		}, `
1  change description               changed in the descriptor
!  cannot change the name to shop   the name of an application cannot change, it is lamp; create the application again from its files
!  cannot change the external exports  other applications may hold them; create the application again from its files`},
		{"another version", func(w *plan.Want, h *plan.Have) {
			h.Template = manager.TemplateID{
				Name:    "lamp",
				Version: "1",
			}

			w.Template = manager.TemplateID{Name: "lamp", Version: "2"}
			w.App.Instances = fsmtest.Tree(append(everything, "/tc-vm-2 VM")...)
			w.Recipes = files("Tomcat/start.sh=b")
		}, `
1                 change recipes of Tomcat      files changed
2  after 1        update files /tc-vm-1/tomcat  start.sh changed: used by its next recipe, without a restart
3  after 1        move to lamp - 2              it was made from lamp - 1
4  after 1 and 3  add instance /tc-vm-2       new`},
		{"a version that cannot be reached", func(w *plan.Want, h *plan.Have) {
			h.Template = manager.TemplateID{
				Name:    "lamp",
				Version: "1",
			}

			w.Template = manager.TemplateID{Name: "lamp", Version: "2"}
			w.App.Instances = fsmtest.Tree(everything...)
			w.App.Instances[0].Data = map[string]string{"size": "large"}
		}, `
!  cannot change /db-vm      the data size is set; the settings of a deployed machine cannot change: undeploy it first
!  cannot move to lamp - 2   some of its changes are not possible, so the version stays lamp - 1`},
		{"a port that was fixed is not any more", func(w *plan.Want, h *plan.Have) {
			w.App.Graph = graph(strings.ReplaceAll(mysql, "3306", "random"), tomcat, apache)
			h.Graph = w.App.Graph
			h.Files = fsmtest.Tree(everything...)
			h.Files[0].Children[0].Overrides = []model.Override{{Name: "port", Value: "3307"}}
			h.Instances = h.Files
		}, `
1           undeploy /db-vm/mysql         the value of port is no longer set
2  after 1  remove instance /db-vm/mysql  the value of port is no longer set
3  after 2  add instance /db-vm/mysql     the value of port is no longer set
4  after 3  start /db-vm/mysql            it was started before`},
		{"added while it ran", func(_ *plan.Want, h *plan.Have) {
			h.Files = fsmtest.Tree(everything...)
			h.Instances = fsmtest.Tree(append(everything, "/tc-vm-2 VM",
				"/tc-vm-2/tomcat Tomcat", "/db-vm/tomcat Tomcat")...)
		}, `
=  keep instance /db-vm/tomcat    added while the application ran, not in its files
=  keep instance /tc-vm-2         added while the application ran, not in its files
=  keep instance /tc-vm-2/tomcat  added while the application ran, not in its files`},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := fsmtest.New(lamp())
			b.Do(manager.DeployAndStart{})
			settle(b)
			w := plan.Want{App: lamp()}
			h := have(b, nil)
			c.change(&w, &h)

			p := plan.Make(w, h)
			got := words(p.String())
			want := words(strings.TrimPrefix(c.want, "\n"))
			if got != want {
				t.Errorf("the plan is\n%s\nwant\n%s", p, strings.TrimPrefix(c.want, "\n"))
			}
			if p.Empty() != (c.want == "" || len(p.Kept) > 0) {
				t.Errorf("empty: %v", p.Empty())
			}

			for _, s := range p.Steps {
				if s.Destroy != (s.Kind == plan.Undeploy || s.Kind == plan.Remove) {
					t.Errorf("step %d ends something that runs: %v", s.Number, s.Destroy)
				}
			}
		})
	}
}

// words removes the column widths, because they depend on the longest line and have a test of their own.
func words(text string) string {
	lines := strings.Split(text, "\n")
	for n := range lines {
		lines[n] = strings.Join(strings.Fields(lines[n]), " ")
	}
	return strings.Join(lines, "\n")
}

func TestColumns(t *testing.T) {
	p := plan.Make(plan.Want{App: lamp(everything[:3]...)}, plan.Have{Graph: lamp().Graph, Instances: lamp().Instances})
	want := `
1  remove instance /tc-vm-1/tomcat  not in the files
2  remove instance /lb-vm           not in the files`
	if got := p.String(); got != strings.TrimPrefix(want, "\n") {
		t.Errorf("the plan is\n%s", got)
	}

	if p.Destroys() != 0 {
		t.Errorf("nothing runs, yet %d steps end something", p.Destroys())
	}
}

// If an instance is not deployed, a new name only renames it.
func TestRename(t *testing.T) {
	b := fsmtest.New(lamp())

	w := plan.Want{
		App: lamp("/db VM", "/db/mysql MySQL", "/tc-vm-1 VM",
			"/tc-vm-1/tc Tomcat", "/lb-vm VM", "/lb-vm/apache Apache"),
	}

	p := plan.Make(w, have(b, nil))
	want := `
1  rename instance /db-vm to db           only the name changed
2  rename instance /tc-vm-1/tomcat to tc  only the name changed`
	if got := p.String(); got != strings.TrimPrefix(want, "\n") {
		t.Errorf("the plan is\n%s", got)
	}

	apply(t, b, p)
	if got, want := canonical(w.App.Graph, b.Manager.Instances(fsmtest.App)),
		canonical(w.App.Graph, w.App.Instances); got != want {
		t.Errorf("it became\n%s\nwant\n%s", got, want)
	}
}

// For any running instances and any changes, the steps lead to the new model. Instances that ran before run again, no
// others are stopped, and then no steps remain.
func TestRandomChanges(t *testing.T) {
	first := seed.First(t)
	seeds := []uint64{2665, 3132, 3371} // these have failed
	for n := range uint64(400) {
		seeds = append(seeds, first+n)
	}

	for _, n := range seeds {
		t.Run(fmt.Sprint("ROBOCONF_SEED=", n), func(t *testing.T) {
			change(t, n, func(*plan.Want) {})
			change(t, n, func(w *plan.Want) { w.AtOnce = true })

			change(t, n, func(w *plan.Want) {
				*w = withLines(*w, "at most 99 VM")
				w.Start = true
				w.Resume = true
			})

			change(t, n, func(w *plan.Want) {
				w.App.Rollout = true
				w.Start = true
				w.Resume = true
			})
		})
	}
}

func change(t *testing.T, seed uint64, adapt func(*plan.Want)) {
	t.Helper()

	chance := rand.New(rand.NewPCG(seed, 2))
	old := random(chance)
	now := random(chance)

	b := fsmtest.New(old)
	for path := range model.Walk(old.Instances) {
		switch s, _ := b.Manager.Status(fsmtest.App, path); {
		case chance.IntN(3) == 0:
			b.Do(manager.DeployAndStart{Path: path})
		case chance.IntN(4) == 0 && !s.Machine:
			b.Do(manager.Request{Path: path, State: lifecycle.DeployedStopped})
		}
	}

	// an instance added by a user, not in the files
	if roots := b.Manager.Instances(fsmtest.App); len(roots) > 0 && chance.IntN(2) == 0 {
		children := old.Graph.Children(old.Graph.Component("VM"))
		b.Do(manager.Add{
			Parent:   "/" + roots[chance.IntN(len(roots))].Name,
			Instance: &model.Instance{Name: "extra", Component: children[chance.IntN(len(children))].Name},
		})
	}

	settle(b)
	w := plan.Want{App: now, Recipes: recipes(chance, now)}
	adapt(&w)

	before := have(b, old.Instances)
	p := plan.Make(w, before)
	if again := plan.Make(w, before); again.String() != p.String() {
		t.Errorf("the same change gives two plans:\n%s\n---\n%s", p, again)
	}

	touched := map[string]bool{}
	for _, s := range p.Steps {
		touched[s.Path] = true
	}

	apply(t, b, p)

	after := have(b, now.Instances)
	got := canonical(now.Graph, after.Instances, p.Kept...)
	want := canonical(now.Graph, now.Instances)
	if got != want && len(p.Refused) == 0 {
		t.Errorf("seed %d:\n%s\ngave\n%s\nwant\n%s", seed, p, got, want)
	}

	for _, s := range before.Statuses {
		is, there := b.Manager.Status(fsmtest.App, s.Path)
		if !within(touched, s.Path) &&
			(!there || (is.State == lifecycle.NotDeployed) != (s.State == lifecycle.NotDeployed)) {
			t.Errorf("seed %d: %s was %s, is %s (there: %v), though no step is about it:\n%s",
				seed, s.Path, s.State, is.State, there, p)
		}
	}

	if rest := plan.Make(w, after); len(rest.Steps) > 0 {
		t.Errorf("seed %d: after\n%s\nthere is still\n%s", seed, p, rest)
	}
}

// within reports whether a step concerns a path or one of its parents.
func within(touched map[string]bool, path string) bool {
	for at := len(path); at > 0; at = strings.LastIndexByte(path[:at], '/') {
		if touched[path[:at]] {
			return true
		}
	}
	return false
}

// random returns a small application with few names, so that two of them have much in common.
func random(chance *rand.Rand) *model.Application {
	one := func(words ...string) string { return words[chance.IntN(len(words))] }
	texts := []string{
		"VM target", "Db < VM " + one("exports ip port=3306", "exports ip port=random"),
		"App < VM Docker imports Db." + one("ip", "port"),
	}

	if chance.IntN(2) == 0 {
		texts = append(texts, "Docker < VM target")
	} else {
		texts = append(texts, "Docker < VM exports ip")
	}

	if chance.IntN(2) == 0 {
		texts = append(texts, "Web < VM exports ip imports Db.ip?")
	}

	g := fsmtest.Graph(texts...)
	if chance.IntN(3) == 0 {
		g.Component("App").Installer.Name = "puppet"
		g = model.NewGraph(g.Components(), nil)
	}

	var roots []*model.Instance
	for _, name := range []string{"vm1", "vm2", "vm3"} {
		if chance.IntN(4) > 0 {
			root := &model.Instance{Name: name, Component: "VM"}
			grow(chance, g, root, 2)
			roots = append(roots, root)
		}
	}

	return &model.Application{Graph: g, Instances: roots}
}

func grow(chance *rand.Rand, g *model.Graph, i *model.Instance, depth int) {
	if chance.IntN(8) == 0 && i.Component != "VM" {
		i.Data = map[string]string{"zone": []string{"a", "b"}[chance.IntN(2)]}
	}
	if i.Component == "Db" && chance.IntN(3) == 0 {
		i.Overrides = []model.Override{{Name: "port", Value: "3307"}}
	}

	children := g.Children(g.Component(i.Component))
	if depth == 0 || len(children) == 0 {
		return
	}

	for _, name := range []string{"a", "b"} {
		if chance.IntN(2) == 0 {
			child := &model.Instance{Name: name, Component: children[chance.IntN(len(children))].Name}
			grow(chance, g, child, depth-1)
			i.Children = append(i.Children, child)
		}
	}
}

func recipes(chance *rand.Rand, a *model.Application) []manager.Recipe {
	var contents []string
	for _, c := range a.Graph.Components() {
		if chance.IntN(2) == 0 && c.Name != "VM" {
			contents = append(contents, c.Name+"/start.sh="+string(rune('a'+chance.IntN(2))))
		}
	}
	return files(contents...)
}

func BenchmarkMake(b *testing.B) {
	a := lamp()
	a.Instances = nil

	var statuses []manager.Status
	for n := range 3000 {
		vm := fmt.Sprintf("/vm%d", n)
		a.Instances = append(a.Instances, fsmtest.Tree(vm+" VM", vm+"/mysql MySQL", vm+"/tomcat Tomcat")...)
		for _, path := range []string{vm, vm + "/mysql", vm + "/tomcat"} {
			statuses = append(statuses, manager.Status{Path: path, State: lifecycle.DeployedStarted})
		}
	}

	now := *a
	now.Instances = append(slices.Clone(a.Instances[10:]), fsmtest.Tree("/new VM")...)

	h := plan.Have{Graph: a.Graph, Instances: a.Instances, Statuses: statuses}
	b.ReportAllocs()
	for b.Loop() {
		if p := plan.Make(plan.Want{App: &now}, h); len(p.Steps) != 21 {
			b.Fatalf("%d steps", len(p.Steps))
		}
	}
}

// New files do not remove what a rule added: the rule owns that number.
func TestInstancesOfRulesStay(t *testing.T) {
	app := fsmtest.Lamp()
	add := func(data map[string]string) []*model.Instance {
		extra := *app.Instances[0]
		extra.Name = "more"
		extra.Data = data
		extra.Children = nil
		return append(slices.Clone(app.Instances), &extra)
	}

	for _, tt := range []struct {
		data map[string]string
		want bool
	}{{map[string]string{manager.ByRule: "true"}, true}, {nil, false}} {
		p := plan.Make(plan.Want{App: app}, plan.Have{
			Descriptor: app.Descriptor,
			Graph:      app.Graph,
			Instances:  add(tt.data),
		})

		if p.Empty() != tt.want {
			t.Errorf("%v: %s", tt.data, p)
		}
	}
}

// What a command added stays. Once the files declare it, it is theirs, without being replaced.
func TestInstancesOfCommandsStayAndAreAdopted(t *testing.T) {
	app := fsmtest.Lamp()
	m := manager.New(manager.Config{Epoch: "m", Pretend: true})

	app.Scripts = []model.Script{{Name: "commands/c.commands", Text: "create VM as x\ncreate MySQL as db under /x\n"}}
	do := func(op manager.Op) { m.Step(time.Unix(1, 0), manager.Do{App: "app", Op: op}) }
	planFor := func(files *model.Application) plan.Plan {
		return plan.Make(plan.Want{App: files}, plan.Have{
			Descriptor: app.Descriptor, Graph: app.Graph, Instances: m.Instances("app"), Scripts: app.Scripts,
		})
	}

	do(manager.Create{Template: app})
	do(manager.RunCommand{Command: "c"})
	if p := planFor(app); !p.Empty() || !slices.Contains(p.Kept, "/x") {
		t.Fatalf("after the command: %s", p)
	}

	declared := *app
	added := fsmtest.Tree("/x VM", "/x/db MySQL")
	added[0].Data = map[string]string{"application.name": "app"}
	declared.Instances = slices.Concat(app.Instances, added)

	for _, s := range planFor(&declared).Steps {
		do(s.Op)
		if s.Kind != plan.Values {
			t.Errorf("the files declare it: %+v", s)
		}
	}

	again := planFor(&declared)
	without := planFor(app)
	if !again.Empty() || without.Empty() {
		t.Errorf("again: %s\nwithout it: %s", again, without)
	}
}
