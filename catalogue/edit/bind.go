package edit

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/source"
)

// binder adds bindings to one server. A binding is a child instance of the server that gives its consumers access to
// the server, such as an account with a database.
type binder struct {
	*Draft
	example catalogue.Example
	server  string // the instance path of the server
	// prefixes are the variable prefixes that a binding publishes. New imports use the first one.
	prefixes []string
}

// bindAll adds a binding for each consumer or, if none is given, for each component that lacks a provider. A consumer
// without a matching import gets an import of facet, or of the most general facet if facet is empty.
func (d *Draft) bindAll(
	p *catalogue.Package, example catalogue.Example, server string, consumers []string, facet string,
) error {
	g := d.graph()
	c := g.Component(example.Instance(example.Binding).Component)
	if c == nil {
		return i18n.Errorf("the example of %s has a binding whose component is missing", p.Name)
	}

	b := binder{Draft: d, example: example, server: server}
	for _, f := range catalogue.ServiceFacets(g, c) {
		b.prefixes = append(b.prefixes, f.Name)
	}

	if at := slices.Index(b.prefixes, facet); at > 0 {
		b.prefixes[0], b.prefixes[at] = facet, b.prefixes[0]
	}

	b.prefixes = append(b.prefixes, c.Name)

	if len(consumers) == 0 {
		consumers = b.unboundConsumers()
		if hasBindings := len(d.instance(server).Children) > 0; len(consumers) == 0 && (!hasBindings || d.title == "") {
			d.note("to give a component a binding there: roboconf add %s --for COMPONENT", p.Name)
		}
	}

	for _, name := range consumers {
		if err := b.bind(name); err != nil {
			return err
		}

		if _, ok := d.findExport(c.Name, "url"); ok {
			for _, component := range d.handwrittenImages(name) {
				b.setURLVariable(component, p.Name)
			}
		}
	}

	return nil
}

// handwrittenImages returns the components that run an image, among the given component and its subtypes. It leaves out
// the components of packages and the images that updateImages maintains.
func (d *Draft) handwrittenImages(component string) (names []string) {
	for _, c := range d.graph().Components() {
		isImage := d.Model().Images[c.Name] != nil
		if isImage && d.isSubtype(c.Name, component) && d.packageOf(c.Name) == nil && !d.isGenerated(c.Name) {
			names = append(names, c.Name)
		}
	}
	return names
}

// setURLVariable adds a variable with the URL of the binding to the recipe of an image, because an image does not
// otherwise see its imports. An existing value is kept.
func (b binder) setURLVariable(component, packageName string) {
	imports := b.graph().Imports(b.graph().Component(component))
	at := slices.IndexFunc(imports, func(i model.Import) bool {
		return b.importsAny([]model.Import{i}) && (i.Full() == i.Prefix+".*" || i.Full() == i.Prefix+".url")
	})
	if at < 0 { // the user has chosen other variables
		return
	}

	prefix := imports[at].Prefix
	variable := variableName(packageName, "URL")
	if kind, err := detect.ServiceNamed(packageName); err == nil {
		variable = kind.URLVariable()
	}

	spec := b.Model().Images[component]
	key := image.KeyEnv + variable
	if value := spec.Values[key]; value == "" {
		b.setKey(spec.File, key, templateTag(prefix, "url"))
		b.note("%s finds %s in %s", component, packageName, variable)
	} else if !strings.Contains(value, recipe.Mangle(prefix)+"_0_") {
		b.note("%s keeps its own %s; for the new server, set it to %s in %s",
			component, variable, templateTag(prefix, "url"), spec.File)
	}
}

// unboundConsumers returns the application's own components that import one of the binder's prefixes but have no
// provider for it.
func (b binder) unboundConsumers() (names []string) {
	for _, c := range b.graph().Components() {
		if b.Model().PackageOf(c.File) == nil && b.importsAny(c.Imports) && len(b.providers(c)) == 0 {
			names = append(names, c.Name)
		}
	}
	return names
}

// importsAny reports whether one of the imports is internal and uses one of the binder's prefixes.
func (b binder) importsAny(imports []model.Import) bool {
	return slices.ContainsFunc(imports, func(i model.Import) bool {
		return !i.External &&
			slices.Contains(b.prefixes, i.Prefix)
	})
}

// providers returns the paths of the instances that publish one of the binder's prefixes to a component. If the
// component already imports some of these prefixes, only those count.
func (b binder) providers(c *model.Component) (paths []string) {
	g := b.graph()
	prefixes := b.prefixes
	if b.importsAny(g.Imports(c)) {
		prefixes = slices.DeleteFunc(slices.Clone(prefixes), func(p string) bool {
			return !slices.ContainsFunc(g.Imports(c), func(i model.Import) bool { return i.Prefix == p })
		})
	}

	for path, i := range model.Walk(b.Model().App.Instances) {
		provider := g.Component(i.Component)
		if provider == nil ||
			!slices.ContainsFunc(prefixes, func(p string) bool { return bind.Publishes(g, provider, p) }) {
			continue
		}

		consumers := b.consumersOf(path)
		if len(consumers) == 0 || slices.ContainsFunc(consumers, func(name string) bool { return isA(g, c, name) }) {
			paths = append(paths, path)
		}
	}

	return paths
}

// consumersOf returns the types that the "for" property of the instance at the path binding lists.
func (d *Draft) consumersOf(binding string) []string {
	return splitList(refactor.Property(d.Model(), binding, catalogue.KeyFor))
}

// isA reports whether c is the component called name, extends that component, or has a facet called name.
func isA(g *model.Graph, c *model.Component, name string) bool {
	super := g.Component(name)
	f := g.Facet(name)
	return c == super || (super != nil && g.Extends(c, super)) || (f != nil && g.HasFacet(c, f))
}

// findConsumer returns the software component with the given name. If there is none, the error suggests other names.
func (d *Draft) findConsumer(name string) (*model.Component, error) {
	g := d.graph()
	if c := g.Component(name); c != nil && !g.IsMachine(c) {
		return c, nil
	}

	var known []string
	for _, c := range g.Components() {
		if !g.IsMachine(c) && d.Model().PackageOf(c.File) == nil {
			known = append(known, c.Name)
		}
	}

	return nil, i18n.Errorf("there is no software component %s%s", name, suggestNames(name, known))
}

// bind adds a binding on the binder's server for the named component, together with the import that uses it. The
// component's bindings on other servers are removed.
func (b binder) bind(name string) error {
	c, err := b.findConsumer(name)
	if err != nil {
		return err
	}

	if err := b.unbindSubtypes(c); err != nil {
		return err
	}

	for _, path := range b.providers(b.graph().Component(name)) {
		if slices.Contains(b.otherMembers(b.server), model.Parent(path)) {
			continue
		}

		if model.Parent(path) == b.server {
			b.note("%s has the binding %s already", name, path)
			return b.connect(name, path)
		}

		if err := b.unbind(path, b.graph().Component(name)); err != nil {
			return err
		}
	}

	i := b.example.Instance(b.example.Binding)
	instance := b.freeName(b.server, kebabCase(name))

	edits, err := refactor.SetProperty(b.example.Result, b.example.Binding, catalogue.KeyFor, name)
	if err != nil {
		return err
	}

	renamed := b.example.With(append(edits, source.Edit{Place: i.Place(i.NameSpan), With: instance}))
	text, err := refactor.Text(renamed.Result, model.Parent(b.example.Binding)+"/"+instance)
	if err == nil {
		err = b.instantiate(b.server, text)
	}

	if err != nil {
		return err
	}

	b.note("%s gets %s from %s/%s", name, b.prefixes[0], b.server, instance)
	return b.connect(name, b.server+"/"+instance)
}

// connect makes the named component use the binding at path.
func (b binder) connect(name, path string) error {
	if err := b.provideDatabases(path, name); err != nil {
		return err
	}

	if err := b.mirrorBindings(b.server); err != nil {
		return err
	}

	if err := b.addImport(name); err != nil {
		return err
	}

	return b.importWholeBindings(b.server)
}

// unbindSubtypes removes the separate bindings of the components that extend c, because they would otherwise have two
// bindings.
func (b binder) unbindSubtypes(c *model.Component) error {
	inherited := b.providers(c)
	for _, sub := range b.graph().Subs(c) {
		for _, path := range b.providers(b.graph().Component(sub.Name)) {
			if slices.Contains(inherited, path) || !slices.Contains(b.consumersOf(path), sub.Name) {
				continue
			}

			if err := b.unbind(path, b.graph().Component(sub.Name)); err != nil {
				return err
			}
		}
	}

	return nil
}

// addImport makes the named component import the binder's first prefix, unless it already imports one of the prefixes.
func (b binder) addImport(name string) error {
	c := b.graph().Component(name)
	if b.importsAny(b.graph().Imports(c)) {
		return nil
	}
	return b.apply(refactor.AddEntry(b.Model(), c, "imports", b.prefixes[0]+".*"))
}

// singleOut returns consumers with the same meaning that name c itself, if c extends one of them that has no instances
// of its own. That consumer is replaced by the components that extend it.
func (b binder) singleOut(c *model.Component, consumers []string) []string {
	g := b.graph()
	super := g.Component(c.Extends.Name)
	if super == nil || slices.Contains(consumers, c.Name) || !slices.Contains(consumers, super.Name) {
		return consumers
	}

	for _, i := range model.Walk(b.Model().App.Instances) {
		if i.Component == super.Name {
			return consumers
		}
	}

	consumers = slices.DeleteFunc(consumers, func(name string) bool { return name == super.Name })
	for _, other := range g.Components() {
		if other.Extends.Name == super.Name && !slices.Contains(consumers, other.Name) {
			consumers = append(consumers, other.Name)
		}
	}

	return consumers
}

// unbind removes c from the consumers of the binding at path. It deletes the binding if c was its only consumer.
func (b binder) unbind(path string, c *model.Component) error {
	g := b.graph()

	consumers := b.singleOut(c, b.consumersOf(path))
	provider := g.Component(model.Find(b.Model().App.Instances, path).Component)
	used := slices.DeleteFunc(bind.Needs(g, c), func(n bind.Need) bool {
		return !bind.Publishes(g, provider, n.Prefix)
	})
	at := slices.IndexFunc(used, func(n bind.Need) bool { return !slices.Contains(b.prefixes, n.Prefix) })
	switch {
	case at >= 0:
		return i18n.Errorf("%s imports %s from %s, which %s does not provide; let it import only %s.* first",
			c.Name, used[at].Prefix, path, b.server, b.prefixes[0])
	case len(consumers) == 0:
		return i18n.Errorf("%s would also get %s from %s; name its consumers in the property for there first",
			c.Name, b.prefixes[0], path)
	case !slices.Contains(consumers, c.Name):
		return i18n.Errorf("%s gets %s from %s, which is for %s; name that type instead",
			c.Name, b.prefixes[0], path, strings.Join(consumers, ", "))
	}

	b.caution("%s leaves %s; its data stay there, and are not copied", c.Name, path)

	if others := slices.DeleteFunc(consumers, func(name string) bool { return name == c.Name }); len(others) > 0 {
		return b.apply(refactor.SetProperty(b.Model(), path, catalogue.KeyFor, strings.Join(others, ", ")))
	}

	owner := b.Model().PackageOf(provider.File)
	if owner != nil && len(b.instancesOf(provider.Name)) == 1 {
		b.note("%s has no consumer left; to remove it: roboconf packages remove %[1]s", owner.Name)
	}

	return b.apply(refactor.Delete(b.Model(), path))
}
