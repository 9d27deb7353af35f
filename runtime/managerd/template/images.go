package template

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/codec/javaprops"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/image"
)

// These constants describe the file in which a release or an upload stores its Lock.
const (
	LockFile   = ".roboconf/images.json"
	LockFormat = 2
	// PlainLockFormat is the format of a lock without Rebuilt, which earlier versions can read.
	PlainLockFormat = 1
	// WarningMark is the prefix of the notes in a lock file that are warnings.
	WarningMark = "! "
)

// MountsKey is the property of a job's machine that holds the digest of the mounted files. Changing the files therefore
// replaces the machine, and the job runs again.
const MountsKey = "docker.option.env.ROBOCONF_MOUNTS_DIGEST"

// Lock is the result of a build: it describes the machines that the images of an application need. It contains no
// secret in clear text.
type Lock struct {
	Format     int               `json:"format"`
	Components map[string]Locked `json:"components"`
	Notes      []string          `json:"notes,omitempty"` // lines for the plan
	// Variables are the sealed variables from the env files that Template.Sources name, by component.
	Variables map[string]model.Env `json:"variables,omitempty"`
	// EnvFiles has what the plan reports about each env file, by its path.
	EnvFiles map[string]EnvFile `json:"envFiles,omitempty"`
	// Rebuilt is the time of the last deploy --rebuild. No image has base images or packages from before that time.
	Rebuilt time.Time `json:"rebuilt,omitzero"`
	// Development lists the components that do not run their production build.
	Development []string `json:"development,omitempty"`
}

// EnvFile is what a build has found out about a file with a developer's environment variables.
type EnvFile struct {
	Lacking    []string `json:"lacking,omitempty"`    // the file's variables that have no value in the environment
	ReadAt     string   `json:"readAt,omitempty"`     // the recipe line through which the environment reads the file
	CopiedBy   string   `json:"copiedBy,omitempty"`   // a component whose Dockerfile copies the file
	IgnoreFile string   `json:"ignoreFile,omitempty"` // the ignore file that would prevent the copy
	HiddenFrom string   `json:"hiddenFrom,omitempty"` // a component whose Dockerfile would copy it, but does not get it
}

// Locked describes the machine that a build has determined for one component.
type Locked struct {
	Recipe     string            `json:"recipe"` // see SpecDigest
	Properties map[string]string `json:"properties"`
	Debug      []string          `json:"debug,omitempty"` // see DebugSettings
	// AdoptedMounts is the digest of the mounted files of a job that was deployed before Properties had MountsKey.
	// Properties only gets that key once the files change, so that upgrading roboconf does not run the job again.
	AdoptedMounts string `json:"adoptedMounts,omitempty"`
}

// SpecDigest returns the digest of an image's settings, which identifies what a Locked was built from.
func SpecDigest(s *image.Spec) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", s.Values)))
}

// UsedImages returns, sorted, the image components that have an instance or that a command can instantiate.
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

// Unbuilt returns the UsedImages that are missing from a lock, or that were built with other settings.
func (t *Template) Unbuilt(l Lock) []string {
	return slices.DeleteFunc(t.UsedImages(), func(c string) bool {
		return l.Components[c].Recipe == SpecDigest(t.Images[c])
	})
}

// WithImages returns a copy of the template in which each machine has the properties of the images that run on it. If a
// machine component can hold only one image, the properties go into its target, so that the replicas that rules create
// get them too. Otherwise they go into the data of each machine.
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
			with.addToTarget(t.Targets, c.Name, t.imageProperties(l, held[0]))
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
				machine.Data = mergeProperties(machine.Data, inherited, t.imageProperties(l, i.Component))
				app.Instances[k] = &machine
			}
		}
	}

	t.joinImportedNetworks(&app, l)
	with.markRebuilt(l.Rebuilt)

	return &with
}

// imagesOn returns the image components that the graph allows on a machine.
func imagesOn(g *model.Graph, machine *model.Component) (names []string) {
	for _, c := range g.Software(machine) {
		if g.Policy(c.Name).Image {
			names = append(names, c.Name)
		}
	}
	return names
}

// addToTarget adds properties to the DockerTarget of a component; see editTarget.
func (t *Template) addToTarget(written []Target, component string, properties map[string]string) {
	t.editTarget(written, component, func(own map[string]string) map[string]string {
		return mergeProperties(own, nil, properties)
	})
}

// editTarget replaces the properties of a component's DockerTarget in t.Targets with the result of edit. If the
// component has no target of its own among the written ones, it gets a copy of the inherited target.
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

// mergeProperties returns the properties of a machine, combined with the properties of an image. The image's lists of
// ports, volumes and aliases are appended to the machine's lists or, if the machine has none, to the inherited lists.
func mergeProperties(machine, inherited, ofImage map[string]string) map[string]string {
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
