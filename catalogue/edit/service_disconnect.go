package edit

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/services"
)

// Disconnect stops the service fromName from using the service toName.
func (d *Draft) Disconnect(fromName, toName string) error {
	from, to, err := d.pair(fromName, toName)
	if err != nil {
		return err
	}
	if len(d.links(from, to)) == 0 {
		return i18n.Errorf("%s is not connected to %s", from.Name, to.Name)
	}

	x := &designer{Draft: d}
	if d.links(from, to)[0].Prefix == backendFacet {
		x.stopServing(to)
	}

	x.disconnect(from, to)

	if left := d.links(from, to); len(left) > 0 {
		x.refuse("%s takes every %s; to leave it out, name the consumers of %s in its property for",
			from.Name, left[0].Prefix, to.Name)
	}

	d.Entitle(first(from), "disconnected %s from %s", from.Name, to.Name)
	return x.err
}

// disconnect removes the imports of the service from that only the service to satisfies, together with their variables
// and bindings.
func (x *designer) disconnect(from, to *services.Service) {
	all := bind.Links(x.Model().App)
	for _, l := range x.links(from, to) {
		component := x.instance(l.From).Component
		elsewhere := func(o bind.Link) bool { return o.From == l.From && o.Prefix == l.Prefix && !owns(to, o.To) }
		if x.packageOf(component) != nil || !x.imports(component, l.Prefix) || slices.ContainsFunc(all, elsewhere) {
			continue
		}

		_, address := x.addressOf(from, to)
		x.dropVariables(component, l.Prefix, address)
		x.dropImports(component, l.Prefix)
		x.leaveBinding(l.To, component)
	}

	x.dropAddresses(to.Component)
}

// dropImports removes the imports with the given prefix from a component. If the component inherits them, they are
// removed from the supertype, and its other subtypes get their own copies.
func (x *designer) dropImports(component, prefix string) {
	line := x.graph().Supers(x.graph().Component(component))
	inLine := func(name string) bool {
		return slices.ContainsFunc(line, func(c *model.Component) bool { return c.Name == name })
	}
	var entries []string
	for _, super := range slices.Backward(line) {
		for _, i := range super.Imports {
			if i.Prefix == prefix && !i.External {
				entries = append(entries, importText(i))
			}
		}

		x.delist(super.Name, "imports", "^"+regexp.QuoteMeta(prefix)+`\.`)

		for _, heir := range x.graph().Components() {
			if heir.Extends.Name == super.Name && !inLine(heir.Name) {
				x.enlist(heir.Name, "imports", entries...)
			}
		}
	}
}

// importText formats an import as it is written in a graph file.
func importText(i model.Import) string {
	text := i.Full()
	if i.External {
		text = "external " + text
	}

	if i.Optional {
		text += " (optional)"
	}

	return text
}

// dropVariables removes from the recipe of a component every reference to the given import prefix, and the environment
// variables whose value is address.
func (x *designer) dropVariables(component, prefix, address string) {
	mention := `\{\s*` + recipe.Mangle(prefix) + `_\d+_`
	spec := x.Model().Images[component]
	file := recipeOf(component)
	if spec == nil {
		export := regexp.MustCompile(`export \w+="[^"]*` + mention + `[^"]*"; `)
		if run := x.key(file, load.KeyRun); export.MatchString(run) {
			x.setKey(file, load.KeyRun, export.ReplaceAllString(run, ""))
		}
		return
	}

	mentions := regexp.MustCompile(mention).MatchString
	for name, value := range spec.Family(image.KeyEnv) { // any order: each has its own line
		if value == address || mentions(value) {
			x.setKey(spec.File, image.KeyEnv+name, "")
		}
	}

	after := spec.List(image.KeyStartAfter)
	if at := slices.Index(after, prefix); at >= 0 {
		x.setKey(spec.File, image.KeyStartAfter, strings.Join(slices.Delete(after, at, at+1), ", "))
	}
}

// dropAddressExports removes the exports that connectWithAddress added to a component, once nothing imports from that
// component.
func (x *designer) dropAddresses(component string) {
	if !slices.ContainsFunc(x.graph().Components(), func(c *model.Component) bool {
		return x.imports(c.Name, component)
	}) && x.packageOf(component) == nil {
		x.delist(component, "exports", `^[A-Z0-9_]+_(URL|URI|HOST|ADDRESS) = .*\$\(ip\)`)
	}
}

// leaveBinding removes a component from the consumers of the instance at the path at. A binding of a package that
// nothing uses any more is deleted.
func (x *designer) leaveBinding(at, component string) {
	consumers := x.consumersOf(at)
	if len(consumers) == 0 {
		return
	}

	others := slices.DeleteFunc(consumers, func(name string) bool { return name == component })
	used := slices.ContainsFunc(bind.Links(x.Model().App), func(l bind.Link) bool { return l.To == at })
	if !used && x.packageOf(x.instance(at).Component) != nil &&
		x.Services().At(at) == x.Services().At(model.Parent(at)) {
		x.caution("the binding %s is removed; only one of that name finds its data again", at)
		x.edit(refactor.Delete(x.Model(), at))
	} else if len(others) > 0 {
		x.setProperty(at, catalogue.KeyFor, strings.Join(others, ", "))
	}
}
