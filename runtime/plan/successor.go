package plan

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/plan/search"
)

// statelessVariable is the export by which an instance says that it keeps no data on its disk.
const statelessVariable = "stateless"

// addSuccessors adds a temporary copy beside the only instance of a stateless service, which serves while that
// restarts. A save gets none, because it would take twice as long.
func (o *orderer) addSuccessors() {
	if o.want.Live || o.want.AtOnce {
		return
	}

	count := map[string]int{}
	for _, u := range o.units {
		for _, p := range u.after {
			count[p.decl.Component]++
		}

		if u.keeps {
			count[u.top().decl.Component]++
		}
	}

	files := AsDeployed(o.want.App.Instances, o.have.Statuses)
	for _, u := range o.units {
		p := u.top()
		c := p.decl.Component
		parent := model.Parent(p.path)
		if count[c] != 1 || p.idle || !u.restartable() || o.change(u) != search.Replace || !o.hasDefaults(c) {
			continue
		}

		original := model.Find(files, p.path)
		if original == nil || !o.runsTwice(p.path, original) || callersOf(o.want.App.Graph, c, count) != CallersFollow {
			continue
		}

		decl := *original
		decl.Data = map[string]string{model.SurgeOf: p.path}
		maps.Copy(decl.Data, original.Data)
		decl.Name = model.FreeName(original.Name+"-surge", func(name string) bool {
			return o.status[parent+"/"+name] != nil || model.Find(files, parent+"/"+name) != nil
		})

		reason := i18n.Textf("it serves while %s restarts", p.path)
		o.newUnit(unit{surgeOf: p.path, reason: reason}).add(added{parent: parent, decl: &decl, reason: reason})
	}
}

// runsTwice reports whether a copy of an instance can do its work on the same machine. It must get another port, but no
// other secret.
func (o *orderer) runsTwice(path string, i *model.Instance) bool {
	g := o.want.App.Graph
	stateless := func(v model.Variable) bool { return local(v.Name) == statelessVariable && v.Value.Text == "true" }
	secret := func(v model.Variable) bool { return v.Random && !v.RandomPort() }

	return len(i.Children) == 0 && slices.ContainsFunc(model.EffectiveExports(g, path, i, ""), stateless) &&
		slices.Contains(o.randoms(i), "port") && o.chosenPorts(i) == nil &&
		!slices.ContainsFunc(g.Exports(g.Component(i.Component)), secret)
}
