package kits

import (
	"cmp"
	"context"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/samples"
)

// Kind says what a subject is.
type Kind string

// These are the kinds of subjects.
const (
	Exercise Kind = "exercise"
	Sample   Kind = "sample"
	Package  Kind = "package"
	Project  Kind = "project"
)

var kinds = []Kind{Exercise, Sample, Package, Project}

// listLine returns the line that lists some subjects of this kind.
func (k Kind) listLine(names []string) i18n.Text {
	return i18n.Textf(map[Kind]i18n.Text{
		Exercise: "exercises: %s", Sample: "samples: %s", Package: "packages: %s", Project: "projects: %s",
	}[k], strings.Join(names, ", "))
}

// subject is something that users run: an exercise, a sample, a package or a project. Making a kit and checking a host
// use the same subjects, so that their results agree.
type subject struct {
	kind Kind
	name string

	images   []docker.Image
	dir      string                   // an application that is read in place; "" for none
	creators []func(dir string) error // each creates the folder of an application
}

// exerciseSubjects returns the exercises that need an engine.
func exerciseSubjects(exercises []*course.Exercise) (list []subject) {
	for _, e := range exercises {
		if e.Engine {
			list = append(list, subject{kind: Exercise, name: e.Name, creators: []func(string) error{
				func(dir string) error { return course.CreateFolder(dir, e.Start) },
				func(dir string) error { return course.CreateFolder(dir, e.Solution) },
			}})
		}
	}

	return list
}

var sampleMentionPattern = regexp.MustCompile(`(?:roboconf up (?:--\S+ )*(?:samples/)?|sample \x60)(\w+)`)

// mentionsSample reports whether the text of an exercise refers its reader to a sample.
func mentionsSample(e *course.Exercise, sample string) bool {
	for _, text := range e.Texts {
		for _, found := range sampleMentionPattern.FindAllStringSubmatch(text.Body+"\n"+text.After, -1) {
			if found[1] == sample {
				return true
			}
		}
	}

	return false
}

// sampleSubject returns the subject for a sample. withNew adds the application that roboconf new makes of the sample,
// which uses the newest Debian.
func sampleSubject(s samples.Sample, withNew bool) subject {
	copies := []func(string) error{func(dir string) error { return scaffold.CopySample(dir, s, "") }}
	if withNew {
		copies = append(copies, func(dir string) error { return scaffold.CopySample(dir, s, s.Name) })
	}
	return subject{kind: Sample, name: s.Name, creators: copies}
}

// packageSubjects returns the built-in packages that have a machine, as a new application gets it.
func packageSubjects() (list []subject) {
	for _, p := range catalogue.Builtin() {
		var names []string
		for file := range p.Files { // any order: With sorts
			if is, _ := path.Match("graph/*/recipe.properties", file); is {
				names = append(names, targetkeys.Items(properties.Parse(p.Text(file)).Value(load.KeyPackages))...)
			}
		}

		if p.Example().Machine != "" {
			i := docker.BaseOf(debian.Newest).With(names)
			list = append(list, subject{kind: Package, name: p.Name, images: []docker.Image{i}})
		}
	}

	return list
}

// imageNeeds are the machine images and the builds that a subject needs from an engine.
type imageNeeds struct {
	machines []docker.Image
	builds   []build.Request
}

// readNeeds reads the applications of the subject, and returns what they need. It creates their copies below the folder
// work.
func (s subject) readNeeds(ctx context.Context, work string) (imageNeeds, error) {
	n := imageNeeds{machines: s.images}

	if s.dir != "" {
		err := n.addApplication(s.dir, work, os.LookupEnv)
		return n, err
	}

	var unread error
	for _, create := range s.creators {
		dir, err := os.MkdirTemp(work, "")
		dir = filepath.Join(dir, "app")
		if err == nil {
			err = create(dir)
		}
		if err == nil && !appdir.IsApplication(dir) {
			err = initProject(ctx, dir)
		}

		if err != nil {
			return n, err
		}

		// only the last error counts, because an exercise may begin with mistakes
		unread = n.addApplication(dir, work, noVariables)
	}

	return n, unread
}

// noVariables keeps the variables of the user's shell out of images.
func noVariables(string) (string, bool) { return "", false }

// initProject creates the model of a project that has none, as a student does with roboconf init.
func initProject(ctx context.Context, dir string) error {
	plan, err := scaffold.PlanInit(ctx, dir, scaffold.InitOptions{LookupEnv: noVariables})
	if err != nil {
		return err
	}
	return plan.Apply(ctx)
}

// addApplication adds the machine images and the build request of the application in dir.
func (n *imageNeeds) addApplication(dir, work string, shell func(string) (string, bool)) error {
	source := trust.Folder(appdir.ModelOf(dir))
	t, err := deployment.ReadTemplate(source, "")
	changes, unread := environment.ReadChanges(source, "")
	if err = cmp.Or(err, unread); err != nil {
		return err
	}

	const ofComponent = "roboconf/component"
	lock := template.Lock{Components: map[string]template.Locked{}}
	for _, name := range t.UsedImages() {
		own := map[string]string{model.DockerImage: ofComponent, model.DockerImageID: ofComponent}
		lock.Components[name] = template.Locked{Properties: own}
	}

	with := t.WithImages(lock)
	machines := container.Images(with.App, with.Targets)
	if at := slices.IndexFunc(machines,
		func(i docker.Image) bool { return i.UserBaseImage() == ofComponent }); at >= 0 {
		return i18n.Errorf("a machine installs %s on top of a component's image; install it in a Dockerfile instead",
			strings.Join(machines[at].Packages, ", "))
	}

	n.machines = append(n.machines, machines...)

	n.builds = append(n.builds, build.Request{
		Template:  t,
		Source:    source,
		Project:   deployment.ProjectOf(source),
		Variables: changes.Variables,
		Shell:     shell,
		Cache:     filepath.Join(work, "cache"),
	})

	return nil
}
