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

// serviceEditor performs one edit of the services of an application. It records its first error in err, and applies no
// further source edits after that.
type serviceEditor struct {
	*Draft
	err error
}

// Services returns the services of the application with the changes so far.
func (d *Draft) Services() *services.Map {
	if app := d.Model().App; d.serviceMapApp != app {
		d.serviceMapApp = app
		d.serviceMap = services.Of(app)
	}
	return d.serviceMap
}

// findService returns the service with the given name. If there is none, the error suggests other names.
func (d *Draft) findService(name string) (*services.Service, error) {
	var known []string
	for _, s := range d.Services().Services {
		known = append(known, s.Name)
	}

	for _, i := range model.Walk(d.Model().App.Instances) {
		if d.graph().Component(i.Component) == nil {
			return nil, MistakesError{formatProblems(severeProblems(d.originalProblems))}
		}
	}

	if s := d.Services().Named(name); s != nil {
		return s, nil
	}

	return nil, i18n.Errorf("there is no service %s%s", name, suggestNames(name, known))
}

// SetTitle sets the title of the change, which briefly says what was done, and the path of the instance that it
// concerns. The path at may be empty.
func (d *Draft) SetTitle(at string, format i18n.Text, args ...any) {
	d.title = i18n.Textf(format, args...)
	d.subject = at
}

// recordError stores err, unless an earlier error is already stored.
func (ed *serviceEditor) recordError(err error) { ed.err = cmp.Or(ed.err, err) }

// refuse records an error that explains why the edit is not possible.
func (ed *serviceEditor) refuse(format i18n.Text, args ...any) {
	ed.recordError(i18n.Errorf(format, args...))
}

// applyEdits applies the result of a function of package refactor, unless an error has already been recorded.
func (ed *serviceEditor) applyEdits(edits []source.Edit, err error) {
	if ed.err == nil {
		ed.err = ed.apply(edits, err)
	}
}

// addEntries adds entries to a list property of a component, such as its imports.
func (ed *serviceEditor) addEntries(component, list string, entries ...string) {
	if ed.err == nil && len(entries) > 0 {
		ed.applyEdits(refactor.AddEntry(ed.Model(), ed.graph().Component(component), list, strings.Join(entries, ", ")))
	}
}

// removeEntries removes the entries that match the regular expression pattern from a list property of a component.
func (ed *serviceEditor) removeEntries(component, list, pattern string) {
	if c := ed.graph().Component(component); c != nil {
		ed.applyEdits(refactor.RemoveEntriesFunc(ed.Model(), c, list, regexp.MustCompile(pattern).MatchString))
	}
}

// setProperty sets a property of the instance at the path at, or removes the property if value is empty.
func (ed *serviceEditor) setProperty(at, name, value string) {
	if value == "" {
		ed.applyEdits(refactor.RemoveProperty(ed.Model(), at, name))
	} else {
		ed.applyEdits(refactor.SetProperty(ed.Model(), at, name, value))
	}
}

// setKey sets a key in a properties file, or removes the key if value is empty.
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

func (d *Draft) keyValue(file, key string) string { return properties.Parse(d.text(file)).Value(key) }

func (d *Draft) removeFiles(files ...string) {
	for _, file := range files {
		d.files.remove(file)
	}
	d.loaded = nil
}

func (d *Draft) instance(at string) *model.Instance { return model.Find(d.Model().App.Instances, at) }

// packageOf returns the package that declares a component, or nil if the application itself declares it.
func (d *Draft) packageOf(component string) *load.Package {
	return d.Model().PackageOf(d.graph().Component(component).File)
}

// isSubtype reports whether component is super, extends super, or has super as a facet.
func (d *Draft) isSubtype(component, super string) bool {
	return isA(d.graph(), d.graph().Component(component), super)
}

func (d *Draft) importsPrefix(component, prefix string) bool {
	return slices.ContainsFunc(bind.Needs(d.graph(), d.graph().Component(component)),
		func(n bind.Need) bool { return n.Prefix == prefix })
}

// findExport returns the variable with the given local name that a component exports.
func (d *Draft) findExport(component, local string) (v model.Variable, ok bool) {
	all := d.graph().Exports(d.graph().Component(component))
	if at := slices.IndexFunc(all, func(v model.Variable) bool { return v.Name == component+"."+local }); at >= 0 {
		return all[at], true
	}
	return v, false
}

// runsProcfile reports whether a component is a Procfile process that the app package runs.
func (d *Draft) runsProcfile(component string) bool {
	return d.Model().Package(AppPackage) != nil && d.isSubtype(component, "App")
}

// firstReplicaPath returns the instance path of the first replica of a service.
func firstReplicaPath(s *services.Service) string { return s.Copies[0].Path }

// hasOwnMachine reports whether a replica is the only instance on its machine.
func (d *Draft) hasOwnMachine(c services.Copy) bool {
	return c.Machine != "" && model.Parent(c.Path) == c.Machine && len(d.instance(c.Machine).Children) == 1
}

// linksBetween returns the resolved imports through which the service from uses the service to.
func (d *Draft) linksBetween(from, to *services.Service) []bind.Link {
	return slices.DeleteFunc(bind.Links(d.Model().App), func(l bind.Link) bool {
		return !ownsInstance(from, l.From) || !ownsInstance(to, l.To)
	})
}

// ownsInstance reports whether the instance at the path at is a replica of s, or a part of such a replica.
func ownsInstance(s *services.Service, at string) bool {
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

// machineSetting returns the items of a list setting of a machine. It reads the data of the machine's instance first,
// and falls back to the machine's target.
func (d *Draft) machineSetting(machine, key string) []string {
	i := d.instance(machine)
	if i == nil {
		return nil
	}

	if value, ok := model.WithDockerNames(i.Data)[key]; ok {
		return splitList(value)
	}

	for _, folder := range d.Model().RecipeFolders(d.graph().Component(i.Component)) {
		for _, e := range properties.Parse(d.text(path.Join(folder, "target.properties"))).Entries {
			if model.DockerName(e.Key) == key {
				return splitList(e.Value)
			}
		}
	}

	return nil
}

// writableVolumes returns the volumes to which a replica of a service can write.
func (d *Draft) writableVolumes(s *services.Service, c services.Copy) []string {
	all := d.machineSetting(c.Machine, model.DockerVolumes)
	if spec := d.Model().Images[s.Component]; spec != nil {
		for _, item := range spec.List(image.KeyVolumes) {
			if v, _ := image.ParseVolume(item); !v.ReadOnly && !isSettingsFile(v) { // one with variables counts as writable
				all = append(all, item)
			}
		}
	}

	return all
}

// isSettingsFile reports whether a volume mounts one file of the project whose name shows that it holds settings.
func isSettingsFile(v image.Volume) bool {
	extensions := []string{".cfg", ".conf", ".env", ".ini", ".properties", ".toml", ".yaml", ".yml"}
	return v.Kind == image.Bind && slices.Contains(extensions, path.Ext(v.Source))
}

// kindOf returns which database, cache or queue a service is, or "" if it is none of these.
func (d *Draft) kindOf(s *services.Service) detect.Service {
	name := strings.ToLower(s.Component)
	if spec := d.Model().Images[s.Component]; spec != nil {
		name = imageName(spec.Values[image.KeyImage])
	} else if d.isClusterServer(s.Component) {
		return detect.PostgreSQL
	} else if p := d.packageOf(s.Component); p != nil {
		name = p.Name
	} else if d.runsProcfile(s.Component) {
		return ""
	}

	kind, _ := detect.ServiceNamed(name) // empty for an unknown name
	return kind
}

// imageName returns the name of an image without its registry, its tag and its digest.
func imageName(reference string) string {
	name := path.Base(reference)
	return name[:strings.IndexAny(name+":", ":@")]
}
