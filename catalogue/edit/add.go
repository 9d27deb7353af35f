package edit

import (
	"cmp"
	"context"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/source"
)

// Service describes a package to add to an application.
type Service struct {
	// Ref names the package, or a facet that a package provides. A relative path is resolved against the application
	// folder.
	Ref catalogue.Ref
	// For lists the components that get a binding. If it is empty, a binding is added for each component that imports
	// the facet but has no provider yet.
	For []string
	// On is the path of an existing machine for the server. If it is empty, a new machine is added.
	On string
	// As is the name of a new machine. With As, a server is added there even if the application has one elsewhere.
	As string
}

// scriptFolders are the folders of a package whose files are copied into the application.
var scriptFolders = []string{"commands", "scheduler", "rules.autonomic", "probes"}

// Add adds a package and its server, unless the application already has them, and then a binding for each consumer.
func (d *Draft) Add(ctx context.Context, s Service) error {
	ref, facet := d.resolveFacet(s.Ref)
	p, err := d.ensureServerPackage(ctx, ref, s)
	if err != nil {
		return err
	}

	example := p.Example()
	if example.Binding == "" && len(s.For) > 0 {
		return i18n.Errorf("%s has no bindings, so it cannot be for %s; see: roboconf packages show %[1]s",
			p.Name, s.For[0])
	}

	if example.Machine == "" {
		if s.On != "" || s.As != "" {
			return i18n.Errorf("%s has no server for a machine; see: roboconf packages show %[1]s", p.Name)
		}
		d.note("%s %s; how to use it: roboconf packages show %[1]s", p.Name, p.Version)
		return nil
	}

	server, err := d.ensureServer(p, example, s)
	if err != nil || example.Binding == "" {
		return err
	}

	return d.bindAll(p, example, server, s.For, facet)
}

// resolveFacet turns a reference that names a facet into a reference to a package that provides the facet. It prefers a
// package of the application to the default provider. If ref names a package, it is returned unchanged and facet is
// empty.
func (d *Draft) resolveFacet(ref catalogue.Ref) (_ catalogue.Ref, facet string) {
	if ref.Kind != catalogue.FromProgram || catalogue.Find(ref.Location) != nil ||
		d.Model().Package(ref.Location) != nil {
		return ref, ""
	}

	facet = ref.Location
	for _, have := range d.Model().Packages {
		if p, err := d.Package(have.Name); err == nil && slices.Contains(p.Provides(), facet) {
			return catalogue.Ref{Kind: catalogue.FromProgram, Location: p.Name}, facet
		}
	}

	if providers := catalogue.Providers(facet); len(providers) > 0 {
		ref.Location = providers[0].Name
		for _, other := range providers[1:] {
			d.note("%s: %s is the default; %s provides it too", facet, ref.Location, other.Name)
		}
	}

	return ref, facet
}

// ensureServer returns the path of the package's server: the parent of the bindings, or the first instance on the
// machine of the example if the package has no bindings. If the application has no such instance, ensureServer first
// adds the instances of the example and copies the package's scripts.
func (d *Draft) ensureServer(p *catalogue.Package, example catalogue.Example, s Service) (string, error) {
	inside := example.Machine + "/" + example.Instance(example.Machine).Children[0].Name
	if example.Binding != "" {
		inside = model.Parent(example.Binding)
	}

	if s.On != "" && s.As != "" {
		return "", i18n.Errorf("a server is either on the machine %s, or on a new one named %s", s.On, s.As)
	}

	below := path.Join("/", s.On, s.As)
	for _, at := range d.instancesOf(example.Instance(inside).Component) {
		if below == "/" || strings.HasPrefix(at, below+"/") {
			return at, nil
		}
	}

	if example.Binding != "" {
		edits, err := refactor.Delete(example.Result, example.Binding)
		if err != nil {
			return "", i18n.Errorf("%s of %s: %w", packages.ExampleFile, p.Name, err)
		}
		example = example.With(edits)
	}

	add := d.addMachine
	if s.On != "" {
		add = d.addToMachine
	}

	moved, err := add(example, s)
	if err != nil {
		return "", err
	}

	d.copyScripts(p, moved)
	inside = moved.rewrite(inside)
	d.note("%s %s runs at %s", p.Name, p.Version, inside)

	if p.Name == FailoverPackage {
		return inside, d.addMembers(p, inside)
	}

	return inside, nil
}

// instancesOf returns the paths of the instances of a component and of the components that extend it.
func (d *Draft) instancesOf(component string) (paths []string) {
	g := d.graph()
	super := g.Component(component)
	for path, i := range model.Walk(d.Model().App.Instances) {
		if c := g.Component(i.Component); c != nil && super != nil && (c == super || g.Extends(c, super)) {
			paths = append(paths, path)
		}
	}

	return paths
}

// pathMapping maps the instance paths of an example to the corresponding paths in the application.
type pathMapping map[string]string

var pathInText = regexp.MustCompile(`(?:/[\w.-]+)+`)

// rewrite returns text with the paths of the example replaced. If several entries match a path, the longest wins.
func (m pathMapping) rewrite(text string) string {
	return pathInText.ReplaceAllStringFunc(text, func(found string) string {
		for from := found; from != ""; from = model.Parent(from) {
			if to, ok := m[from]; ok {
				return to + found[len(from):]
			}
		}
		return found
	})
}

// componentsOn returns the components of the direct children of a machine, without duplicates.
func componentsOn(machine *model.Instance) (names []string) {
	for _, child := range machine.Children {
		if !slices.Contains(names, child.Component) {
			names = append(names, child.Component)
		}
	}
	return names
}

// addMachine adds the machine of an example to the application, together with its instances.
func (d *Draft) addMachine(example catalogue.Example, s Service) (pathMapping, error) {
	root := example.Instance(example.Machine)
	name := d.freeName("", cmp.Or(s.As, root.Name))
	if s.As != "" && (name != s.As || !model.IsID(name)) {
		return nil, i18n.Errorf("a new machine cannot be named %q: it needs a free name of letters, digits, _ and -",
			s.As)
	}

	component, err := d.ensureMachineTypeWithBase(d.ensurePlainBaseMachine, componentsOn(root))
	if err != nil {
		return nil, err
	}

	edits := []source.Edit{
		{Place: root.Place(root.Origin.Name), With: component},
		{Place: root.Place(root.NameSpan), With: name},
	}

	for _, key := range slices.Sorted(maps.Keys(root.Data)) {
		if model.DockerName(key) == model.DockerPorts {
			more, _ := refactor.SetProperty(example.Result,
				example.Machine, "data."+key, d.assignFreePorts(root.Data[key]))
			edits = append(edits, more...)
		}
	}

	moved := pathMapping{example.Machine: "/" + name}

	example = example.With(edits)
	text, err := refactor.Text(example.Result, example.Machine)
	if err != nil {
		return nil, err
	}

	return moved, d.instantiate("", text)
}

// addToMachine adds the instances of an example to a machine of the application, with their ports and volumes.
func (d *Draft) addToMachine(example catalogue.Example, s Service) (pathMapping, error) {
	on, machine, err := d.findMachine(s.On)
	if err != nil {
		return nil, err
	}

	root := example.Instance(example.Machine)
	if err := d.allowChildren(d.graph().Component(machine.Component), componentsOn(root)); err != nil {
		return nil, err
	}

	moved := pathMapping{example.Machine: on}
	for k, child := range root.Children {
		name := root.Name // the name "server" would be meaningless among other instances
		if k > 0 {
			name += "-" + child.Name
		}

		name = d.freeName(on, name)
		moved[example.Machine+"/"+child.Name] = on + "/" + name

		renamed := example.With([]source.Edit{{Place: child.Place(child.NameSpan), With: name}})
		text, err := refactor.Text(renamed.Result, example.Machine+"/"+name)
		if err == nil {
			err = d.instantiate(on, text)
		}

		if err != nil {
			return nil, err
		}
	}

	return moved, d.mergeData(on, machine, root)
}

// mergeData adds the ports and volumes of the example's machine to the machine at the path on.
func (d *Draft) mergeData(on string, machine, example *model.Instance) error {
	for _, key := range slices.Sorted(maps.Keys(example.Data)) {
		added := splitList(example.Data[key])
		switch model.DockerName(key) {
		case model.DockerPorts:
			added = splitList(d.assignFreePorts(example.Data[key]))
		case model.DockerVolumes:
			for i := range added {
				added[i] = example.Name + "-" + added[i]
			}
		default:
			continue
		}

		if _, ok := machine.Data[model.DockerName(key)]; ok {
			key = model.DockerName(key)
		}

		value := strings.Join(append(splitList(machine.Data[key]), added...), ", ")
		if err := d.apply(refactor.SetProperty(d.Model(), on, "data."+key, value)); err != nil {
			return err
		}

		d.note("if %s runs already, it gets %s only as a new machine: roboconf do undeploy %[1]s, then up", on,
			strings.Join(added, ", "))
	}

	return nil
}

// copyScripts copies the commands, jobs, rules and probes of a package into the application. For a second server, it
// appends the name of the server's machine to the names of the files, commands and jobs.
func (d *Draft) copyScripts(p *catalogue.Package, moved pathMapping) {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(p.Files)), func(name string) bool {
		return !slices.Contains(scriptFolders, path.Dir(name))
	})
	var renames []string
	suffix := "-" + kebabCase(moved[p.Example().Machine])
	for _, name := range names {
		if stem := stemOf(name); path.Dir(name) != "probes" && d.files.exists(name) {
			renames = append(renames, stem, stem+suffix)
		}
	}

	rename := strings.NewReplacer(renames...)
	for _, name := range names {
		to := path.Join(path.Dir(name), rename.Replace(path.Base(name)))
		if d.createIfMissing(to, rename.Replace(moved.rewrite(p.Text(name)))) && path.Dir(name) == "commands" {
			d.note("new command: roboconf run %s", stemOf(to))
		}
	}
}

// stemOf returns the base name of a file without its extension.
func stemOf(file string) string { return strings.TrimSuffix(path.Base(file), path.Ext(file)) }
