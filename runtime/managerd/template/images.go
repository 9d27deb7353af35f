package template

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/codec/javaprops"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/image"
)

// Where a release or an upload has its Lock, and the format of that file.
const (
	LockFile   = ".roboconf/images.json"
	LockFormat = 1
	// WarningMark begins the notes of a lock file that are warnings.
	WarningMark = "! "
)

// MountsKey is the property of the machine of a job with the digest of the files that it mounts. So changed files
// replace that machine, and the job runs again.
const MountsKey = "docker.option.env.ROBOCONF_MOUNTS_DIGEST"

// Lock is the result of a build: the machines that the images of an application need. It has no secret in clear.
type Lock struct {
	Format     int               `json:"format"`
	Components map[string]Locked `json:"components"`
	Notes      []string          `json:"notes,omitempty"` // lines for the plan
	// Variables are those of the files that Template.Sources name, sealed, by component.
	Variables map[string]model.Env `json:"variables,omitempty"`
	// EnvFiles has what the plan says about files with variables, by their path.
	EnvFiles map[string]EnvFile `json:"envFiles,omitempty"`
}

// EnvFile is what a build has found out about a file with the variables of a developer.
type EnvFile struct {
	Lacking    []string `json:"lacking,omitempty"`    // its names that have no value in the environment
	ReadAt     string   `json:"readAt,omitempty"`     // the line of a recipe by which the environment reads it
	CopiedBy   string   `json:"copiedBy,omitempty"`   // a component whose Dockerfile copies it
	IgnoreFile string   `json:"ignoreFile,omitempty"` // the file that would prevent that
	HiddenFrom string   `json:"hiddenFrom,omitempty"` // a component whose Dockerfile would copy it, but does not get it
}

// Locked describes the machine of one component.
type Locked struct {
	Recipe     string            `json:"recipe"` // see SpecDigest
	Properties map[string]string `json:"properties"`
	Debug      []string          `json:"debug,omitempty"` // see DebugSettings
	// AdoptedMounts is the digest of the mounted files of a job that was deployed before Properties had MountsKey. They
	// get that key when the files change, so that an upgrade of the program does not run the job again.
	AdoptedMounts string `json:"adoptedMounts,omitempty"`
}

// SpecDigest identifies the settings that a Locked was made from.
func SpecDigest(s *image.Spec) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", s.Values)))
}

// UsedImages returns the components that are images and have an instance, or get one from a command, sorted.
func (t *Template) UsedImages() (components []string) {
	for _, i := range model.Walk(t.App.Instances) {
		if t.Images[i.Component] != nil {
			components = append(components, i.Component)
		}
	}

	for _, s := range t.App.Scripts {
		if len(t.Images) == 0 || path.Ext(s.Name) != ".commands" {
			continue
		}

		for _, in := range command.AsWritten(command.Parse(s.Name, "", s.Text), nil) {
			if in.Kind == command.Create && t.Images[in.Component.Text] != nil {
				components = append(components, in.Component.Text)
			}
		}
	}

	return slices.Compact(slices.Sorted(slices.Values(components)))
}

// Unbuilt returns the UsedImages that a lock lacks, or has with other settings.
func (t *Template) Unbuilt(l Lock) []string {
	return slices.DeleteFunc(t.UsedImages(), func(c string) bool {
		return l.Components[c].Recipe == SpecDigest(t.Images[c])
	})
}

// WithImages returns a template whose machines have the properties of the images on them. They go into the target of a
// machine component that can hold only one image, so that the copies which rules make have them too. Otherwise they
// go into the data of each machine.
func (t *Template) WithImages(l Lock) *Template {
	t = t.withEnvFiles(l)
	with := *t
	app := *t.App
	with.App = &app
	with.Targets = slices.Clone(t.Targets)
	with.Notes = slices.Concat(t.Notes, l.Notes)
	with.Lock = l

	g := app.Graph
	inTarget := map[string]bool{}
	for _, c := range g.Components() {
		if held := imagesOn(g, c); g.IsMachine(c) && len(held) == 1 && l.Components[held[0]].Properties != nil {
			with.addToTarget(t.Targets, c.Name, t.machineOf(l, held[0]))
			inTarget[c.Name] = true
		}
	}

	app.Instances = slices.Clone(app.Instances)
	for k, root := range app.Instances {
		if inTarget[root.Component] {
			continue
		}

		machine := *root
		for _, i := range model.Walk(root.Children) {
			if t.Images[i.Component] != nil {
				inherited := InheritedTarget(g, t.Targets, root.Component).Properties()
				machine.Data = merged(machine.Data, inherited, t.machineOf(l, i.Component))
				app.Instances[k] = &machine
			}
		}
	}

	return &with
}

// imagesOn returns the images that the graph allows on a machine.
func imagesOn(g *model.Graph, machine *model.Component) (names []string) {
	for _, c := range g.Software(machine) {
		if g.Policy(c.Name).Image {
			names = append(names, c.Name)
		}
	}
	return names
}

// addToTarget adds properties to the DockerTarget of a component. It gets one of its own if it has none among the
// written ones.
func (t *Template) addToTarget(written []Target, component string, properties map[string]string) {
	t.editTarget(written, component, func(own map[string]string) map[string]string {
		return merged(own, nil, properties)
	})
}

// editTarget is addToTarget for any change.
func (t *Template) editTarget(written []Target, component string, edit func(map[string]string) map[string]string) {
	target := InheritedTarget(t.App.Graph, written, component)
	at := slices.Index(t.Targets, target)
	if target.Component != component {
		at = len(t.Targets)
		target.ID = component
		target.Component = component
		t.Targets = append(t.Targets, target)
	}

	own := target.Properties()

	delete(own, "id")
	own["handler"] = DockerHandler

	all := edit(own)
	var text strings.Builder
	for _, key := range slices.Sorted(maps.Keys(all)) {
		text.WriteString(javaprops.Encode(key, all[key], ""))
	}

	t.Targets[at].Text = text.String()
}

// merged returns the properties of a machine with those of an image. Their lists are joined with those of the machine,
// or else with the inherited ones.
func merged(machine, inherited, ofImage map[string]string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, model.WithDockerNames(machine))
	for key, value := range ofImage {
		if key == model.DockerPorts || key == model.DockerVolumes || key == model.DockerAliases {
			before, own := all[key]
			if !own {
				before = model.WithDockerNames(inherited)[key]
			}
			value = strings.Join(append(image.Items(before), value), ", ")
		}
		all[key] = value
	}

	return all
}
