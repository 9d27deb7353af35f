package load

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/properties"
)

// readTraits finds the traits of all components. It needs their policies.
func (l *loader) readTraits() {
	g := l.App.Graph
	upstreams := l.readUpstreams()

	l.App.Traits = nil
	for _, folder := range slices.Sorted(maps.Keys(l.Resources)) {
		owner := g.Component(folder)
		if owner == nil {
			continue
		}

		for _, c := range append(g.Subs(owner), owner) {
			if c != owner && l.recipeFolder(c) != folder {
				continue
			}

			if t := l.traitsOf(c, folder, upstreams[c.Name]); t != (model.Traits{}) {
				if l.App.Traits == nil {
					l.App.Traits = map[string]model.Traits{}
				}
				l.App.Traits[c.Name] = t
			}
		}
	}
}

// traitsOf returns the traits of a component whose recipe is in folder. For a machine, they come from its target. For
// any other component, they come from the keys of its image and the names of its templates and scripts.
func (l *loader) traitsOf(c *model.Component, folder string, upstreams []string) (t model.Traits) {
	g := l.App.Graph
	files := l.Resources[folder]
	if g.IsMachine(c) {
		return l.targetTraits(folder)
	}

	t.Cluster = l.clusterKeys[c.Name]

	if spec := l.Images[c.Name]; spec != nil {
		t.Ports = strings.Join(spec.List(image.KeyPorts), ",")
		t.Variables = namedVariables(spec)
		t.Image = spec.Values[image.KeyImage]
		t.Hosts = namedHosts(spec, upstreams)
		t.RoutedBy = routingProxy(spec)

		names := slices.Concat(spec.List(image.KeyAliases), spec.NetworkAliases(), spec.List(image.KeyHostname))
		t.Aliases = strings.ToLower(strings.Join(names, " "))

		t.Volumes = slices.ContainsFunc(spec.List(image.KeyVolumes), func(item string) bool {
			v, _ := image.ParseVolume(item) // A volume with variables counts too.
			return !v.ReadOnly
		})

		t.Templates = slices.ContainsFunc(files, func(f string) bool { return strings.HasPrefix(f, "templates/") })
	}

	if len(g.Imports(c)) > 0 && strings.EqualFold(g.Installer(c), "script") {
		t.UpdateScript = hasScript(files, "update")
		t.StartScript = hasScript(files, "start")
	}

	return t
}

// hasScript reports whether a recipe has a script for an action, or a template of one (PL-30).
func hasScript(files []string, action string) bool {
	return slices.ContainsFunc(files, func(f string) bool {
		dir, name := path.Split(f)
		return (dir == "scripts/" && strings.HasPrefix(name, action)) ||
			(dir == "roboconf-templates/" && (name == action+".template" || name == "default.template"))
	})
}

// targetTraits returns the traits of the default target in a folder.
func (l *loader) targetTraits(folder string) (t model.Traits) {
	const file = "target.properties"
	if !slices.Contains(l.Resources[folder], file) {
		return t
	}

	text, _ := l.folder.read(l.RecipePath(folder, file)) // the check reports a file that cannot be read
	for _, e := range properties.Parse(text).Entries {
		switch model.DockerName(e.Key) {
		case model.DockerPorts:
			t.Ports = e.Value
		case model.DockerVolumes:
			t.Volumes = e.Value != ""
		}
	}

	return t
}

var variableTag = regexp.MustCompile(`\{\{\s*(\w+)\s*\}\}`)

// namedVariables returns the names in {{ }} of the environment of an image.
func namedVariables(spec *image.Spec) string {
	var names []string
	env := spec.Family(image.KeyEnv)
	for _, key := range slices.Sorted(maps.Keys(env)) {
		for _, tag := range variableTag.FindAllStringSubmatch(env[key], -1) {
			names = append(names, tag[1])
		}
	}

	return strings.Join(names, " ")
}
