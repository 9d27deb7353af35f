package scene

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/samples"
)

func lamp(t testing.TB) *model.Application {
	t.Helper()
	s, err := samples.Find("lamp")
	if err != nil {
		t.Fatal(err)
	}
	return load.Dir(s.FS, load.Options{}, nil).App
}

// describe lists a graph, one line for each node and edge.
func describe(g diagram.Graph) []byte {
	var b strings.Builder
	for _, n := range g.Nodes {
		b.WriteString("node " + n.ID + " in " + n.Parent + " kind " + n.Kind + " [" + n.Summary + "]")

		if n.Machine {
			b.WriteString(" machine")
		}

		b.WriteString("\n")

		for _, l := range n.Lines {
			b.WriteString("     " + l + "\n")
		}
	}

	for _, e := range g.Edges {
		b.WriteString("edge " + e.From + " -> " + e.To + " " + e.Label)
		if e.Optional {
			b.WriteString(" optional")
		}
		b.WriteString("\n")
	}

	return []byte(b.String())
}

// MOD-90: instances are nested as their paths are.
func TestInstancesOfLamp(t *testing.T) {
	golden.Equal(t, "lamp-instances.txt", describe(Instances(lamp(t))))
}

// MOD-40, MOD-150: types are drawn in a possible container, with their dependencies.
func TestTypesOfLamp(t *testing.T) {
	golden.Equal(t, "lamp-types.txt", describe(Types(lamp(t).Graph)))
}

func refs(names ...string) (out []model.Ref) {
	for _, n := range names {
		out = append(out, model.Ref{Name: n})
	}
	return out
}

// MOD-41, MOD-60: a type with several possible containers is drawn in one of them; cyclic containment is resolved.
func TestTypesWithSeveralHomesAndCircles(t *testing.T) {
	g := model.NewGraph([]*model.Component{
		{Name: "Small", Installer: model.Ref{Name: "target"}, Extends: model.Ref{Name: "VM"}},
		{Name: "VM", Installer: model.Ref{Name: "target"}, Children: refs("App")},
		{Name: "App", Installer: model.Ref{Name: "script"}},
		{Name: "A", Children: refs("B")},
		{Name: "B", Children: refs("A")},
		{
			Name:     "C",
			Children: refs("C"),
			Imports:  []model.Import{{Prefix: "C", Name: "*", Optional: true}},
			Exports:  []model.Variable{{Name: "ip"}},
		},
	}, nil)

	golden.Equal(t, "homes.txt", describe(Types(g)))
	diagram.Layout(Types(g), diagram.Options{}, nil)
}

func TestMergeKeepsTheOrderOfTheRun(t *testing.T) {
	text := []*model.Instance{
		{Name: "vm", Component: "VM", Children: []*model.Instance{{Name: "new", Component: "App"}}},
	}
	merged := Merge([]Present{
		{"/gone", "VM", "", ""}, {"/vm", "VM", "", ""}, {"/vm/old", "App", "", ""}, {"/lost/child", "App", "", ""},
	}, text)
	var got []string
	for path, i := range model.Walk(merged) {
		got = append(got, path+" "+i.Component)
	}

	if want := "/gone VM, /vm VM, /vm/old App, /vm/new App"; strings.Join(got, ", ") != want {
		t.Errorf("merged: %s, want %s", strings.Join(got, ", "), want)
	}
}

// MOD-117: a consumer is connected only to its own binding, also to one that the text lacks.
func TestBindingsAreDrawnToTheirConsumers(t *testing.T) {
	needs := []model.Import{{Prefix: "DB", Name: "*"}}
	app := &model.Application{
		Graph: model.NewGraph([]*model.Component{
			{Name: "DB", Exports: []model.Variable{{Name: "ip"}}},
			{Name: "Shop", Imports: needs},
			{Name: "Blog", Imports: needs},
		}, nil),
		Instances: []*model.Instance{
			{Name: "a", Component: "DB", Overrides: []model.Override{{Name: "for", Value: "Shop"}}},
			{Name: "shop", Component: "Shop"},
			{Name: "blog", Component: "Blog"},
		},
	}

	got := string(describe(Key{App: app, Present: []Present{{"/b", "DB", "Blog", ""}}}.Graph()))
	if !strings.HasSuffix(got, "edge /blog -> /b DB\nedge /shop -> /a DB\n") || strings.Count(got, "edge") != 2 ||
		!strings.Contains(got, "only for Shop\n") {
		t.Errorf("the graph is\n%s", got)
	}
}

// The pictures of the sample match the golden files.
func TestPictureOfLamp(t *testing.T) {
	for name, g := range map[string]diagram.Graph{"instances": Instances(lamp(t)), "types": Types(lamp(t).Graph)} {
		p := diagram.Layout(g, diagram.Options{Width: 100, Height: 30, Zoom: diagram.Details}, nil)
		golden.Equal(t, "picture-"+name+".txt", []byte(p.Text(diagram.Unicode())))
	}
}
