package plan

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/plan/search"
)

// statelessVariable is the export by which an instance declares that it keeps no data on its disk.
const statelessVariable = "stateless"

// addSuccessors adds a temporary replica beside the only instance of a stateless service. The replica serves while that
// instance restarts. The plan for a saved file gets no replica, because it would take twice as long.
func (o *orderer) addSuccessors() {
	if o.want.Live || o.want.AtOnce {
		return
	}

	count := map[string]int{}
	for _, u := range o.units {
		for _, p := range u.after {
			count[p.decl.Component]++
		}

		if u.isKept {
			count[u.topInstance().decl.Component]++
		}
	}

	files := AsDeployed(o.want.App.Instances, o.have.Statuses)
	for _, u := range o.units {
		p := u.topInstance()
		c := p.decl.Component
		parent := model.Parent(p.path)
		isOnlyServing := count[c] == 1 && !p.idle
		isRestarted := u.isRestartable() && o.changeOf(u) == search.Replace
		if !isOnlyServing || !isRestarted || !o.usesDefaultLine(c) {
			continue
		}

		original := model.Find(files, p.path)
		if original == nil || !o.canRunTwice(p.path, original) ||
			callersOf(o.want.App.Graph, c, count) != CallersFollow {
			continue
		}

		decl := *original
		decl.Data = map[string]string{model.SurgeOf: p.path}
		maps.Copy(decl.Data, original.Data)
		decl.Name = model.FreeName(original.Name+"-surge", func(name string) bool {
			return o.status[parent+"/"+name] != nil || model.Find(files, parent+"/"+name) != nil
		})

		reason := i18n.Textf("it serves while %s restarts", p.path)
		o.addUnit(unit{surgeOf: p.path, reason: reason}).appendAddition(addition{
			parent: parent,
			decl:   &decl,
			reason: reason,
		})
	}
}

// canRunTwice reports whether a replica of an instance can do its work on the same machine. The replica must get
// another port, but not another secret.
func (o *orderer) canRunTwice(path string, i *model.Instance) bool {
	g := o.want.App.Graph
	stateless := func(v model.Variable) bool { return localName(v.Name) == statelessVariable && v.Value.Text == "true" }
	secret := func(v model.Variable) bool { return v.Random && !v.RandomPort() }

	if len(i.Children) > 0 || !slices.ContainsFunc(model.EffectiveExports(g, path, i, ""), stateless) {
		return false
	}

	getsOtherPort := slices.Contains(o.randomPortNames(i), "port") && o.chosenPorts(i) == nil
	return getsOtherPort && !slices.ContainsFunc(g.Exports(g.Component(i.Component)), secret)
}
