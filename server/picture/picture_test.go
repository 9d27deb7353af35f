package picture

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

const (
	graph = "VM { installer: target; children: Web, DB; }\nWeb { installer: script; imports: DB.ip; }\n" +
		"DB { installer: script; exports: ip; }\n"
	instances = "instance of VM { name: front; instance of Web { name: web; } }\n" +
		"instance of VM { name: back; instance of DB { name: db; } }\n"
)

func shop(t *testing.T) *fixture.Deployment {
	d := fixture.New(t, fixture.App(t, "shop", fixture.Files{fixture.Graph: graph, fixture.Instances: instances}))
	d.Up()
	return d
}

func TestArrowsPointFromImportersIntoExporters(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		layouts := new(Cache).Of("shop", shop(t).Manager().App).Layouts
		if len(layouts) != 6 {
			t.Fatalf("%d layouts, want two for each of three windows", len(layouts))
		}

		for _, l := range layouts {
			want := []string{"/front/web", "/back/db"}
			if l.Folded {
				want = []string{"/front", "/front/web", "/back", "/back/db"}
			}

			ends := l.Wires[0].Ends

			tail := ends[slices.IndexFunc(ends, func(e api.WireEnd) bool { return e.Imports })]
			head := ends[slices.IndexFunc(ends, func(e api.WireEnd) bool { return e.Exports })]
			from := l.Boxes[tail.Box]
			to := l.Boxes[head.Box]
			if got := slices.Concat([]string{from.Path}, from.Hidden,
				[]string{to.Path}, to.Hidden); !slices.Equal(got, want) {
				t.Errorf("the wire connects %q, want %q", got, want)
			}

			if inwards := (head.Angle == 90 && head.X == to.X) || (head.Angle == 180 && head.Y == to.Y); !inwards {
				t.Errorf("%+v does not point into %+v", head, to)
			}
		}
	})
}

func TestOnePictureForEachModel(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := shop(t)
		c := Cache{}
		boxes := func() []api.Box { return c.Of("shop", d.Manager().App).Layouts[0].Boxes }

		first := boxes()
		d.Set("/front/web", lifecycle.DeployedStopped)
		if &boxes()[0] != &first[0] {
			t.Error("the picture was computed again after a change of state")
		}

		d.Write(fixture.Files{fixture.Instances: instances + "instance of VM { name: spare; }\n"})
		d.Up()
		if !slices.ContainsFunc(boxes(), func(b api.Box) bool { return b.Path == "/spare" }) {
			t.Errorf("the new machine is missing in %+v", boxes())
		}

		removed := c.Of("shop", func(string) (api.App, bool) { return api.App{}, false })
		if len(removed.Layouts) > 0 || len(c.byName) > 0 {
			t.Errorf("after the removal: %+v, and %d pictures are kept", removed, len(c.byName))
		}
	})
}

func TestServicesHaveCopiesAndLabels(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := shop(t)
		d.Write(fixture.Files{
			fixture.Instances: instances + "instance of VM { name: b; instance of Web { name: web; } }\n",
		})
		d.Up()

		l := new(Cache).Of("shop", d.Manager().App).Services[0]
		if web := l.Boxes[0]; len(l.Boxes) != 2 || web.Name != "web ×2" || len(web.Copies) != 2 || web.States != 2 ||
			len(l.Wires) != 1 || l.Labels[0].Text != "db" {
			t.Errorf("%+v", l)
		}
	})
}
