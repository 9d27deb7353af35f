package manager_test

import (
	"reflect"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/manager"
)

// MG-16, MG-40: an application changes to another version of its template. Settings that the user did not change are
// those of the new version.
func TestUpgrade(t *testing.T) {
	d := &tester{m: manager.New(manager.Config{Epoch: "m"})}
	version := func(v string) manager.TemplateID { return manager.TemplateID{Name: "lamp", Version: v} }
	load := func(v, prefix string, targets ...string) manager.LoadTemplate {
		op := manager.LoadTemplate{ID: version(v), Prefix: prefix}
		for _, id := range targets {
			op.Targets = append(op.Targets, manager.Brought{
				Target:    manager.Target{ID: id, Properties: map[string]string{"handler": "local", "of": v}},
				Component: "VM",
			})
		}
		return op
	}
	d.must(t, load("1", "Lamp", "machines"))
	app := fsmtest.Lamp()
	app.Descriptor = model.Descriptor{Name: "lamp", Version: "1", ExportsPrefix: "Lamp"}
	d.must(t, manager.Create{Template: app})

	d.must(t, load("2", "Lamp", "machines")) // the same target, as defined by another version
	if got := d.m.Targets(); len(got) != 1 || got[0].Creator != version("2") || got[0].Properties["of"] != "2" {
		t.Errorf("MG-40: %+v", got)
	}
	d.must(t, load("3", "Lamp", "larger"))
	d.must(t, load("4", "Other"))
	d.must(t, manager.LoadTemplate{ID: manager.TemplateID{Name: "mail"}})

	d.refused(t, manager.Upgrade{Template: version("9")}, "no template lamp - 9; load it first")
	d.refused(t, manager.Upgrade{Template: manager.TemplateID{Name: "mail"}}, "it is made from lamp - 1")
	d.refused(t, manager.Upgrade{Template: version("4")}, "external exports")
	d.must(t, manager.Upgrade{Template: version("2")})
	if s, _ := d.m.Summary("app"); s.Template != version("2") {
		t.Errorf("MG-16: it is made from %s", s.Template)
	}
	d.must(t, manager.DeleteTemplate{ID: version("1")})
	d.refused(t, manager.DeleteTemplate{ID: version("2")}, "is made from it")

	d.must(t, manager.Upgrade{Template: version("3")})
	if got := d.m.Associations("app"); !reflect.DeepEqual(got, []manager.Association{
		{Element: "@VM", Target: "larger"},
	}) {
		t.Errorf("MG-16: machines to come are from %v", got)
	}
	d.must(t, manager.Associate{Element: "@VM", Target: "machines"})
	d.must(t, manager.Upgrade{Template: version("2")})
	d.must(t, manager.Upgrade{Template: version("3")})
	if got := d.m.Associations("app"); !reflect.DeepEqual(got, []manager.Association{
		{Element: "@VM", Target: "larger"},
	}) {
		t.Errorf("MG-16: what is as the earlier version had it follows the next: %v", got)
	}
	d.must(t, manager.SetTarget{Target: manager.Target{ID: "mine", Properties: map[string]string{"handler": "local"}}})
	d.must(t, manager.Associate{Element: "@VM", Target: "mine"})
	d.must(t, manager.Upgrade{Template: version("2")})
	if got := d.m.Associations("app"); !reflect.DeepEqual(got, []manager.Association{
		{Element: "@VM", Target: "mine"},
	}) {
		t.Errorf("MG-16: the choice of a person went: %v", got)
	}
}
