package edit

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/names"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/model/source"
)

var serviceName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9]*([-_][A-Za-z0-9]+)*$`)

// CheckName returns an error if name is invalid for a new service, or is already in use.
func CheckName(app *model.Application, name string) error {
	if !serviceName.MatchString(name) || len(name) > 40 {
		return i18n.Errorf("%q cannot be the name of a service: write up to 40 letters, digits and -, such as web",
			name)
	}

	if nameTaken(app.Graph, services.Of(app), name) || app.Graph.Facet(capitalised(name)) != nil {
		return i18n.Errorf("the name %s is in use; choose another one", name)
	}

	return nil
}

func capitalised(name string) string { return strings.ToUpper(name[:1]) + name[1:] }

// componentFor validates the name of a new service, and returns the name of its component.
func (d *Draft) componentFor(name string) (string, error) {
	if err := CheckName(d.Model().App, name); err != nil {
		return "", err
	}
	return capitalised(name), nil
}

func (d *Draft) nameTaken(name string) bool { return nameTaken(d.graph(), d.Services(), name) }

// nameTaken reports whether name belongs to a service or a component, or is a keyword of the graph language.
func nameTaken(g *model.Graph, all *services.Map, name string) bool {
	return all.Named(name) != nil || strings.EqualFold(name, "import") || strings.EqualFold(name, "facet") ||
		slices.ContainsFunc(g.Components(), func(c *model.Component) bool { return strings.EqualFold(c.Name, name) })
}

// Rename renames a service. Volumes and generated secrets are tied to instance paths, so a service that may have any
// keeps the names of its instances. Variables and host names are not renamed, because the user's code refers to them.
func (d *Draft) Rename(name, to string) error {
	s, err := d.findService(name)
	if err != nil {
		return err
	}

	if p := d.packageOf(s.Component); p != nil {
		return i18n.Errorf("%s is named after its package; only your own services can be renamed", name)
	}

	component, err := d.componentFor(to)
	if err != nil {
		return err
	}

	ed := &serviceEditor{Draft: d}
	index := slices.IndexFunc(d.Services().Services, func(o services.Service) bool { return o.Name == name })

	keepsMachine, keepsInstance := d.boundToPath(s)
	if len(d.instancesOf(s.Component)) == len(s.Copies) { // no other service uses this component
		ed.renameInImages(s.Component, component)
		ed.rename(names.Component, s.Component, component)
		if kind := s.Component + "Machine"; !keepsMachine && d.graph().Component(kind) != nil {
			ed.rename(names.Component, kind, d.freeTypeName(component+"Machine"))
		}
	}

	for _, c := range s.Copies {
		alone := ed.instance(c.Path) != nil && d.hasOwnMachine(c)

		if !keepsInstance {
			ed.renameInstance(c.Path, name, to)
		}
		if alone && !keepsMachine {
			ed.renameInstance(c.Machine, name, to)
		}
	}

	all := d.Services().Services
	if index >= len(all) || !strings.EqualFold(all[index].Name, to) {
		ed.refuse("%s has its name from %s, whose data depend on that path; rename that instance instead",
			name, firstReplicaPath(s))
	} else if d.SetTitle(firstReplicaPath(&all[index]), "renamed %s to %s", name, to); keepsMachine {
		d.title = i18n.Textf("%s; the machine stays %s, in case it has data", d.title, s.Copies[0].Machine)
	}

	return ed.err
}

// boundToPath reports whether a service may have data that are tied to the path of its machine, and whether it may have
// data that are tied to its own path.
func (d *Draft) boundToPath(s *services.Service) (machine, instance bool) {
	isImage := d.Model().Images[s.Component] != nil // it may declare volumes itself
	data := d.kindOf(s) != "" ||
		slices.ContainsFunc(s.Copies, func(c services.Copy) bool {
			return len(d.writableVolumes(s, c))+len(c.Parts) > 0
		})
	secrets := slices.ContainsFunc(d.graph().Exports(d.graph().Component(s.Component)),
		func(v model.Variable) bool { return v.Random && !v.RandomPort() })

	return isImage || data || secrets, (data && !isImage) || secrets
}

// renameInstance renames the instance at the path at if it is named after its service, with or without a number.
func (ed *serviceEditor) renameInstance(at, from, to string) {
	number, called := strings.CutPrefix(refactor.Property(ed.Model(), at, "name"), from)
	if called && strings.Trim(number, "0123456789") == "" && !refactor.Taken(ed.Model(), model.Parent(at), to+number) {
		ed.rename(names.Instance, at, to+number)
	}
}

// renameInImages replaces the name of a component in the recipes of all images.
func (ed *serviceEditor) renameInImages(from, to string) {
	tags := regexp.MustCompile(`(\{\{\s*)` + recipe.Mangle(from) + `(_\d+_|_size)`)
	for _, spec := range ed.Model().Images { // any order: each has its own file
		if text := ed.text(spec.File); tags.MatchString(text) {
			ed.setText(spec.File, tags.ReplaceAllString(text, "${1}"+recipe.Mangle(to)+"${2}"))
		}

		for key, value := range spec.Values { // any order: each has its own line
			list := image.Items(value)
			if at := slices.Index(list, from); at >= 0 && (key == image.KeyStartAfter || key == image.KeyBuildAfter) {
				list[at] = to
				ed.setKey(spec.File, key, strings.Join(list, ", "))
			} else if strings.HasPrefix(key, image.KeyBuildContext) && value == image.FromComponent+from {
				ed.setKey(spec.File, key, image.FromComponent+to)
			}
		}
	}
}

// rename changes a name in all files, as the editor does.
func (ed *serviceEditor) rename(kind names.Kind, from, to string) {
	snap := langquery.Snapshot{Result: ed.Model(), FS: ed.files}
	r, err := refactor.RenameName(snap, names.Name{Kind: kind, Text: from}, to)
	r.Edits = append(r.Edits, r.Recipes...)
	ed.recordError(err)

	if ed.err == nil {
		ed.err = ed.Apply(r.Change)
	}
}

// Apply applies a source change to the draft. It makes the edits first, then creates the new files, and finally moves
// files.
func (d *Draft) Apply(c source.Change) error {
	byFile := map[string][]source.Edit{}
	for _, e := range c.Edits {
		byFile[e.Place.File] = append(byFile[e.Place.File], e)
	}

	for _, file := range slices.Sorted(maps.Keys(byFile)) {
		if err := d.apply(byFile[file], nil); err != nil {
			return err
		}
	}

	for _, f := range c.Files {
		if d.createIfMissing(f.Name, f.Text) && f.Executable {
			d.files.written[f.Name].Mode = 0o755
		}
	}

	d.loaded = nil

	for _, m := range c.Moves {
		if err := d.files.move(m); err != nil {
			return err
		}
	}

	return nil
}
