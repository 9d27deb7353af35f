package kits

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/samples"
)

// Readiness says whether something runs without network.
type Readiness struct {
	Kind Kind   `json:"kind"`
	Name string `json:"name"`
	Runs bool   `json:"runs"`
	// Lacks lists the images that are missing, and the lines of Dockerfiles that would need the network.
	Lacks []string `json:"lacks,omitempty"`
	// Problem says why the subject could not be checked.
	Problem i18n.Text `json:"problem,omitempty"`
}

// Survey checks which exercises, samples, packages and loaded projects have their images in the engine, and does the
// same for the current project. Without an engine, it returns nothing.
func Survey(ctx context.Context) (list []Readiness, err error) {
	e, absent := docker.Connect(ctx, docker.HostDiscovery(), "")
	if absent != nil {
		return nil, nil
	}
	defer e.Close()

	work, err := os.MkdirTemp("", "roboconf-kit-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(work)

	subjects := append(exerciseSubjects(course.Builtin().Exercises), packageSubjects()...)
	for _, s := range samples.All() {
		subjects = append(subjects, sampleSubject(s, false))
	}

	own, unread := userSubjects(ctx)
	for _, s := range append(subjects, own...) {
		r := Readiness{Kind: s.kind, Name: s.name}
		r.Lacks, err = s.findMissing(ctx, e, work)
		if err != nil {
			r.Problem = i18n.FromError(err)
		}
		r.Runs = err == nil && r.Lacks == nil
		list = append(list, r)
	}

	return list, unread
}

// userSubjects returns the exercises and projects of loaded kits that still exist, and the current project.
func userSubjects(ctx context.Context) (list []subject, _ error) {
	known, err := readRecord()
	if current := appdir.Current(); appdir.IsApplication(current) {
		known.Paths = append(known.Paths, deployment.ProjectOf(trust.Folder(current)))
	}

	for _, path := range slices.Compact(slices.Sorted(slices.Values(known.Paths))) {
		name := filepath.Base(path)
		namesake := func(other string) bool { return other != path && filepath.Base(other) == name }
		if slices.ContainsFunc(known.Paths, namesake) {
			name = path
		}

		switch {
		case appdir.IsRegular(path):
			c, unread := course.Open(path)
			if err = cmp.Or(err, unread); unread == nil {
				list = append(list, exerciseSubjects(c.Exercises)...)
			}
		case appdir.IsApplication(path):
			list = append(list, subject{kind: Project, name: name, dir: path})
		case appdir.CheckFolder(path) == nil:
			list = append(list, subject{
				kind: Project,
				name: name,
				creators: []func(string) error{func(dir string) error {
					_, err := copyProject(ctx, path, dir)
					return err
				}},
			})
		}
	}

	return list, err
}

// findMissing returns the images and build steps of the subject that the engine lacks.
func (s subject) findMissing(ctx context.Context, e *docker.Engine, work string) (list []string, err error) {
	n, err := s.readNeeds(ctx, work)
	if err != nil {
		return nil, err
	}

	for _, i := range n.machines {
		var has docker.Outline
		tag, err := e.FindExistingTag(ctx, i)
		if err == nil && tag != "" {
			has, err = e.Outline(ctx, tag, "")
		}

		if err != nil {
			return nil, err
		} else if tag == "" || has.Borrows {
			list = append(list, i.Tag)
		}
	}

	for _, q := range n.builds {
		more, err := build.MissingOffline(ctx, &docker.Builder{Engine: e}, q)
		if err != nil {
			return nil, err
		}
		list = append(list, more...)
	}

	return slices.Compact(slices.Sorted(slices.Values(list))), nil
}

// WriteSurvey prints the result of Survey.
func WriteSurvey(s cli.Streams, list []Readiness) {
	s = s.Cleaned()
	s.Print("")
	s.Print("Works offline:")
	s.Print("  %s", i18n.Text("simulations, and the exercises without containers"))
	writeNames(s, list, true)

	if !slices.ContainsFunc(list, func(r Readiness) bool { return !r.Runs }) {
		return
	}

	s.Print("May need network access, or a kit (roboconf kit load):")
	writeNames(s, list, false)

	for _, r := range list {
		if r.Problem != "" {
			s.Print("    %s", i18n.Textf("%s: %s", r.Name, r.Problem))
		} else if r.Kind == Project && !r.Runs {
			s.Print("    %s", i18n.Textf("%s needs downloads for %s", r.Name, strings.Join(r.Lacks, ", ")))
		}
	}
}

// writeNames prints, by kind, the names of the subjects whose Runs field equals runs.
func writeNames(s cli.Streams, list []Readiness, runs bool) {
	const width = 64 // with its label, a line fits 80 columns
	for _, kind := range kinds {
		var names []string
		for _, r := range list {
			if r.Kind != kind || r.Runs != runs {
				continue
			}

			if names != nil && len(strings.Join(names, ", ")+r.Name) > width {
				s.Print("  %s", kind.listLine(names))
				names = nil
			}

			names = append(names, r.Name)
		}

		if names != nil {
			s.Print("  %s", kind.listLine(names))
		}
	}
}
