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

// Service is a package to add.
type Service struct {
	// Ref is the package. A name may also be that of a facet. A relative path begins at the application.
	Ref catalogue.Ref
	// For are the components that get a binding. If there are none, those get one that import the facet in vain.
	For []string
	// On is the path of the machine for the server; "" for a new one.
	On string
	// As is the name of a new machine, also if the application has such a server already.
	As string
}

// copied are the folders of a package whose files become those of the application.
var copied = []string{"commands", "scheduler", "rules.autonomic", "probes"}

// Add adds a package with its server, unless the application has them, and a binding for each consumer.
func (d *Draft) Add(ctx context.Context, s Service) error {
	ref, facet := d.resolveFacet(s.Ref)
	p, err := d.obtain(ctx, ref)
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

	server, err := d.server(p, example, s)
	if err != nil || example.Binding == "" {
		return err
	}

	return d.bindAll(p, example, server, s.For, facet)
}

// resolveFacet returns the package for the name of a facet: one of the application that provides it, else the default.
// facet is "" if the name is not that of a facet.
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

// server returns the path of the instance that holds bindings, or of the server if there are none. It adds the example
// unless the application has such an instance.
func (d *Draft) server(p *catalogue.Package, example catalogue.Example, s Service) (string, error) {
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
	inside = moved.apply(inside)
	d.note("%s %s runs at %s", p.Name, p.Version, inside)

	return inside, nil
}

// instancesOf returns the paths of the instances of a component, and of those that extend it.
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

// moves maps the paths of an example to those in the application.
type moves map[string]string

var pathInText = regexp.MustCompile(`(?:/[\w.-]+)+`)

// apply replaces the paths in a text. Of several that match, the longest counts.
func (m moves) apply(text string) string {
	return pathInText.ReplaceAllStringFunc(text, func(found string) string {
		for from := found; from != ""; from = model.Parent(from) {
			if to, ok := m[from]; ok {
				return to + found[len(from):]
			}
		}
		return found
	})
}

func componentsOn(machine *model.Instance) (names []string) {
	for _, child := range machine.Children {
		if !slices.Contains(names, child.Component) {
			names = append(names, child.Component)
		}
	}
	return names
}

// addMachine adds the machine of an example.
func (d *Draft) addMachine(example catalogue.Example, s Service) (moves, error) {
	root := example.Instance(example.Machine)
	name := d.freeName("", cmp.Or(s.As, root.Name))
	if s.As != "" && (name != s.As || !model.IsID(name)) {
		return nil, i18n.Errorf("a new machine cannot be named %q: it needs a free name of letters, digits, _ and -",
			s.As)
	}

	component, err := d.machineTypeOn(d.plainMachine, componentsOn(root))
	if err != nil {
		return nil, err
	}

	edits := []source.Edit{
		{Place: root.Place(root.Origin.Name), With: component},
		{Place: root.Place(root.NameSpan), With: name},
	}

	for _, key := range slices.Sorted(maps.Keys(root.Data)) {
		if model.DockerName(key) == model.DockerPorts {
			more, _ := refactor.SetProperty(example.Result, example.Machine, "data."+key, d.freePorts(root.Data[key]))
			edits = append(edits, more...)
		}
	}

	moved := moves{example.Machine: "/" + name}

	example = example.With(edits)
	text, err := refactor.Text(example.Result, example.Machine)
	if err != nil {
		return nil, err
	}

	return moved, d.instantiate("", text)
}

// addToMachine adds the instances of an example to a machine of the application, with their ports and volumes.
func (d *Draft) addToMachine(example catalogue.Example, s Service) (moves, error) {
	on, machine, err := d.machineAt(s.On)
	if err != nil {
		return nil, err
	}

	root := example.Instance(example.Machine)
	if err := d.allow(d.graph().Component(machine.Component), componentsOn(root)); err != nil {
		return nil, err
	}

	moved := moves{example.Machine: on}
	for k, child := range root.Children {
		name := root.Name // "server" would say nothing among others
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

// mergeData gives a machine the ports and volumes of that of an example.
func (d *Draft) mergeData(on string, machine, example *model.Instance) error {
	for _, key := range slices.Sorted(maps.Keys(example.Data)) {
		added := items(example.Data[key])
		switch model.DockerName(key) {
		case model.DockerPorts:
			added = items(d.freePorts(example.Data[key]))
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

		value := strings.Join(append(items(machine.Data[key]), added...), ", ")
		if err := d.apply(refactor.SetProperty(d.Model(), on, "data."+key, value)); err != nil {
			return err
		}

		d.note("if %s runs already, it gets %s only as a new machine: roboconf do undeploy %[1]s, then up", on,
			strings.Join(added, ", "))
	}

	return nil
}

// copyScripts copies the commands, jobs, rules and probes of a package. For a second server, the name of its machine
// is added to those of files, commands and jobs.
func (d *Draft) copyScripts(p *catalogue.Package, moved moves) {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(p.Files)), func(name string) bool {
		return !slices.Contains(copied, path.Dir(name))
	})
	var renames []string
	suffix := "-" + identifier(moved[p.Example().Machine])
	for _, name := range names {
		if stem := stemOf(name); path.Dir(name) != "probes" && d.files.exists(name) {
			renames = append(renames, stem, stem+suffix)
		}
	}

	rename := strings.NewReplacer(renames...)
	for _, name := range names {
		to := path.Join(path.Dir(name), rename.Replace(path.Base(name)))
		if d.create(to, rename.Replace(moved.apply(p.Text(name)))) && path.Dir(name) == "commands" {
			d.note("new command: roboconf run %s", stemOf(to))
		}
	}
}

func stemOf(file string) string { return strings.TrimSuffix(path.Base(file), path.Ext(file)) }
