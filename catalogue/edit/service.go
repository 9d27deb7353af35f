package edit

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/model/source"
)

// designer makes one edit of the services of an application. After its first error, it changes nothing more.
type designer struct {
	*Draft
	err error
}

// Services returns the services of the application with the changes so far.
func (d *Draft) Services() *services.Map {
	if app := d.Model().App; d.foldedApp != app {
		d.foldedApp = app
		d.folded = services.Of(app)
	}
	return d.folded
}

// service returns the service that a user named.
func (d *Draft) service(name string) (*services.Service, error) {
	var known []string
	for _, s := range d.Services().Services {
		known = append(known, s.Name)
	}

	for _, i := range model.Walk(d.Model().App.Instances) {
		if d.graph().Component(i.Component) == nil {
			return nil, i18n.Errorf("the files have mistakes; correct them first:\n%s", describe(severe(d.problems)))
		}
	}

	if s := d.Services().Named(name); s != nil {
		return s, nil
	}

	return nil, i18n.Errorf("there is no service %s%s", name, choices(name, known))
}

// Entitle says in a few words what was done, and to which instance; at may be "".
func (d *Draft) Entitle(at string, format i18n.Text, args ...any) {
	d.title = i18n.Textf(format, args...)
	d.subject = at
}

func (x *designer) try(err error) { x.err = cmp.Or(x.err, err) }

func (x *designer) refuse(format i18n.Text, args ...any) { x.try(i18n.Errorf(format, args...)) }

func (x *designer) edit(edits []source.Edit, err error) {
	if x.err == nil {
		x.err = x.apply(edits, err)
	}
}

// enlist adds entries to a list of a component.
func (x *designer) enlist(component, list string, entries ...string) {
	if x.err == nil && len(entries) > 0 {
		x.edit(refactor.AddEntry(x.Model(), x.graph().Component(component), list, strings.Join(entries, ", ")))
	}
}

// delist removes the entries of a list of a component that match a pattern.
func (x *designer) delist(component, list, pattern string) {
	if c := x.graph().Component(component); c != nil {
		x.edit(refactor.RemoveEntriesFunc(x.Model(), c, list, regexp.MustCompile(pattern).MatchString))
	}
}

// setProperty sets a property of an instance, or removes it for "".
func (x *designer) setProperty(at, name, value string) {
	if value == "" {
		x.edit(refactor.RemoveProperty(x.Model(), at, name))
	} else {
		x.edit(refactor.SetProperty(x.Model(), at, name, value))
	}
}

// setKey sets a key of a properties file, or removes it for "".
func (d *Draft) setKey(file, key, value string) {
	text := d.text(file)
	value = strings.ReplaceAll(value, `\`, `\\`)
	switch _, ok := properties.Parse(text).Find(key); {
	case value == "":
		text = withoutKeys(text, key)
	case ok || !strings.HasSuffix(text, "\n") || strings.HasSuffix(strings.TrimSpace(text), `\`):
		text = withKey(text, key, value)
	default:
		text += key + " = " + value + source.LineEnd(text)
	}

	d.setText(file, text)
}

func (d *Draft) key(file, key string) string { return properties.Parse(d.text(file)).Value(key) }

func (d *Draft) removeFiles(files ...string) {
	for _, file := range files {
		d.files.remove(file)
	}
	d.loaded = nil
}

func (d *Draft) instance(at string) *model.Instance { return model.Find(d.Model().App.Instances, at) }

// packageOf returns the package that declares a component; nil for one of the application.
func (d *Draft) packageOf(component string) *load.Package {
	return d.Model().PackageOf(d.graph().Component(component).File)
}

func (d *Draft) is(component, super string) bool {
	return isA(d.graph(), d.graph().Component(component), super)
}

func (d *Draft) imports(component, prefix string) bool {
	return slices.ContainsFunc(bind.Needs(d.graph(), d.graph().Component(component)),
		func(n bind.Need) bool { return n.Prefix == prefix })
}

// export returns a variable of a component.
func (d *Draft) export(component, local string) (v model.Variable, ok bool) {
	all := d.graph().Exports(d.graph().Component(component))
	if at := slices.IndexFunc(all, func(v model.Variable) bool { return v.Name == component+"."+local }); at >= 0 {
		return all[at], true
	}
	return v, false
}

// runsProcfile reports whether the package app runs a component.
func (d *Draft) runsProcfile(component string) bool {
	return d.Model().Package(AppPackage) != nil && d.is(component, "App")
}

// first returns the path of the first copy of a service.
func first(s *services.Service) string { return s.Copies[0].Path }

// alone reports whether a copy has its machine for itself.
func (d *Draft) alone(c services.Copy) bool {
	return c.Machine != "" && model.Parent(c.Path) == c.Machine && len(d.instance(c.Machine).Children) == 1
}

// links returns the imports by which a service uses another.
func (d *Draft) links(from, to *services.Service) []bind.Link {
	return slices.DeleteFunc(bind.Links(d.Model().App), func(l bind.Link) bool {
		return !owns(from, l.From) || !owns(to, l.To)
	})
}

// owns reports whether an instance is a copy of a service, or a part of one.
func owns(s *services.Service, at string) bool {
	return slices.ContainsFunc(s.Copies, func(c services.Copy) bool {
		return c.Path == at || slices.Contains(c.Parts, at)
	})
}

// SameProgram reports whether two components run the same source.
func SameProgram(r *load.Result, a, b string) bool {
	i := r.Images[a]
	k := r.Images[b]
	if i != nil && k != nil {
		return i.SameImage(k)
	}

	o := r.Overlays[a]
	p := r.Overlays[b]
	return a == b || (o != nil && p != nil && o.Source != "" && o.Source == p.Source)
}

// machineKey returns the list that a machine has for one of its keys, from its data or else from its target.
func (d *Draft) machineKey(machine, key string) []string {
	i := d.instance(machine)
	if i == nil {
		return nil
	}

	if value, ok := model.WithDockerNames(i.Data)[key]; ok {
		return items(value)
	}

	for _, folder := range d.Model().RecipeFolders(d.graph().Component(i.Component)) {
		for _, e := range properties.Parse(d.text(path.Join(folder, "target.properties"))).Entries {
			if model.DockerName(e.Key) == key {
				return items(e.Value)
			}
		}
	}

	return nil
}

// volumes returns the volumes into which a copy of a service may write.
func (d *Draft) volumes(s *services.Service, c services.Copy) []string {
	all := d.machineKey(c.Machine, model.DockerVolumes)
	if spec := d.Model().Images[s.Component]; spec != nil {
		for _, item := range spec.List(image.KeyVolumes) {
			if v, _ := image.ParseVolume(item); !v.ReadOnly { // one with variables counts
				all = append(all, item)
			}
		}
	}

	return all
}

// kindOf returns the database, cache or queue that a service is; "" for any other.
func (d *Draft) kindOf(s *services.Service) detect.Service {
	name := strings.ToLower(s.Component)
	if spec := d.Model().Images[s.Component]; spec != nil {
		name = imageName(spec.Values[image.KeyImage])
	} else if p := d.packageOf(s.Component); p != nil {
		name = p.Name
	} else if d.runsProcfile(s.Component) {
		return ""
	}

	kind, _ := detect.ServiceNamed(name) // "" for others
	return kind
}

// imageName returns the name of an image without its registry, its tag and its digest.
func imageName(reference string) string {
	name := path.Base(reference)
	return name[:strings.IndexAny(name+":", ":@")]
}
