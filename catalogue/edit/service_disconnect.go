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
	from, to, err := d.findServicePair(fromName, toName)
	if err != nil {
		return err
	}
	if len(d.linksBetween(from, to)) == 0 {
		return i18n.Errorf("%s is not connected to %s", from.Name, to.Name)
	}

	ed := &serviceEditor{Draft: d}
	if d.linksBetween(from, to)[0].Prefix == backendFacet {
		ed.removeBackend(to)
	}

	ed.disconnect(from, to)

	if left := d.linksBetween(from, to); len(left) > 0 {
		ed.refuse("%s uses every service that provides %s; to leave out %s, list who may use it in the "+
			"property \"for\" of its instance", from.Name, left[0].Prefix, to.Name)
	}

	d.SetTitle(firstReplicaPath(from), "disconnected %s from %s", from.Name, to.Name)
	d.question = i18n.Textf("Disconnect %s from %s?", from.Name, to.Name)

	return ed.err
}

// disconnect removes the imports of the service from that only the service to satisfies, together with their variables
// and bindings.
func (ed *serviceEditor) disconnect(from, to *services.Service) {
	all := bind.Links(ed.Model().App)
	links := ed.linksBetween(from, to)
	for _, l := range links {
		component := ed.instance(l.From).Component
		elsewhere := func(o bind.Link) bool {
			return o.From == l.From &&
				o.Prefix == l.Prefix && !ownsInstance(to, o.To)
		}
		if ed.packageOf(component) != nil || !ed.importsPrefix(component, l.Prefix) ||
			slices.ContainsFunc(all, elsewhere) {
			continue
		}

		_, address := ed.addressOf(from, to, false) // A balanced address mentions the prefix.
		ed.dropVariables(component, l.Prefix, address)
		ed.dropImports(component, l.Prefix)
		ed.leaveBinding(l.To, component)
	}

	ed.dropAddressExports(to.Component)

	if ed.err == nil && len(links) > 0 {
		ed.err = ed.mirrorBindings(model.Parent(links[0].To))
	}
}

// dropImports removes the imports with the given prefix from a component. If the component inherits them, they are
// removed from the supertype, and its other subtypes get their own copies.
func (ed *serviceEditor) dropImports(component, prefix string) {
	line := ed.graph().Supers(ed.graph().Component(component))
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

		ed.removeEntries(super.Name, "imports", "^"+regexp.QuoteMeta(prefix)+`\.`)

		for _, heir := range ed.graph().Components() {
			if heir.Extends.Name == super.Name && !inLine(heir.Name) {
				ed.addEntries(heir.Name, "imports", entries...)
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
func (ed *serviceEditor) dropVariables(component, prefix, address string) {
	mention := `\{\s*` + recipe.Mangle(prefix) + `_\d+_`
	spec := ed.Model().Images[component]
	file := recipeOf(component)
	if spec == nil {
		export := regexp.MustCompile(`export \w+="[^"]*` + mention + `[^"]*"; `)
		if run := ed.keyValue(file, load.KeyRun); export.MatchString(run) {
			ed.setKey(file, load.KeyRun, export.ReplaceAllString(run, ""))
		}
		return
	}

	mentions := regexp.MustCompile(mention).MatchString
	for name, value := range spec.Family(image.KeyEnv) { // any order: each has its own line
		if value == address || mentions(value) {
			ed.setKey(spec.File, image.KeyEnv+name, "")
		}
	}

	after := spec.List(image.KeyStartAfter)
	if at := slices.Index(after, prefix); at >= 0 {
		ed.setKey(spec.File, image.KeyStartAfter, strings.Join(slices.Delete(after, at, at+1), ", "))
	}
}

// dropAddressExports removes the exports that connectWithAddress added to a component, once nothing imports from that
// component.
func (ed *serviceEditor) dropAddressExports(component string) {
	if !slices.ContainsFunc(ed.graph().Components(), func(c *model.Component) bool {
		return ed.importsPrefix(c.Name, component)
	}) && ed.packageOf(component) == nil {
		ed.removeEntries(component, "exports", `^[A-Z0-9_]+_(URL|URI|HOST|ADDRESS) = .*\$\(ip\)`)
		ed.removeEntries(component, "exports", `^`+model.LoadBalancing+` = (http|tcp)$`)
	}
}

// leaveBinding removes a component from the consumers of the instance at the path at. A binding of a package that
// nothing uses any more is deleted.
func (ed *serviceEditor) leaveBinding(at, component string) {
	consumers := ed.consumersOf(at)
	if len(consumers) == 0 {
		return
	}

	others := slices.DeleteFunc(consumers, func(name string) bool { return name == component })
	used := slices.ContainsFunc(bind.Links(ed.Model().App), func(l bind.Link) bool { return l.To == at })
	if !used && ed.packageOf(ed.instance(at).Component) != nil &&
		ed.Services().At(at) == ed.Services().At(model.Parent(at)) {
		ed.caution("the binding %s is removed; only one of that name finds its data again", at)
		ed.applyEdits(refactor.Delete(ed.Model(), at))
	} else if len(others) > 0 {
		ed.setProperty(at, catalogue.KeyFor, strings.Join(others, ", "))
	}
}
