package kits

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/imaging"
	"github.com/roboconf/workbench/cmd/roboconf/internal/kitfile"
	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/build/mirrors"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/samples"
)

// makeOptions are the flags of roboconf kit make.
type makeOptions struct {
	course                                         string
	without, samples, packages, projects, programs []string
}

// allKeyword stands for every sample or package.
const allKeyword = "all"

// kitMaker makes one kit.
type kitMaker struct {
	cli.Streams
	file, workDir string
	index         kitfile.Index
	exercises     []*course.Exercise
	// subjects are the exercises, samples, packages and projects whose images go into the kit.
	subjects []subject
	systems  map[string]string // the files of additional programs, by OS-PROCESSOR
	warnings []i18n.Text       // printed at the end, where the user notices them
}

// filesPath returns a path in the work folder that becomes kitfile.Files.
func (m *kitMaker) filesPath(name string) string { return filepath.Join(m.workDir, "files", name) }

// makeKit collects the chosen contents and their images, and writes the kit to file.
func (o makeOptions) makeKit(ctx context.Context, s cli.Streams, version, file string) error {
	if err := checkOutput(file); err != nil {
		return err
	}

	work, err := os.MkdirTemp("", "roboconf-kit-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)

	m := &kitMaker{Streams: s, file: file, workDir: work, index: kitfile.Index{Version: version}}
	if err := m.chooseContents(ctx, o); err != nil {
		return err
	}

	e, err := docker.Connect(ctx, docker.HostDiscovery(), "")
	if err != nil {
		return err
	}
	defer e.Close()

	m.index.Processor, err = e.Processor(ctx)
	if err != nil {
		return err
	}

	drafts := docker.DraftPrefix()
	defer func() { _, _ = e.RemoveTags(context.WithoutCancel(ctx), drafts) }() // a failure does not affect the kit

	images := build.Collection{Images: map[string]string{}, Draft: func(id string) string {
		return fmt.Sprintf("%s%.16s", drafts, strings.TrimPrefix(id, "sha256:"))
	}}
	builder := &docker.Builder{Engine: e}
	for _, subj := range m.subjects {
		if err := m.collectImages(ctx, builder, subj, images); err != nil {
			return i18n.Errorf("%s: %w", subj.name, err)
		}
	}

	return m.writeKit(ctx, e, images.Images)
}

// checkOutput returns an error if the kit cannot be written to file, or if that would replace a file that is not a kit.
// It runs before the slow builds.
func checkOutput(file string) error {
	if f, _, err := openKit(file); err == nil {
		_ = f.Close() // it was only read
	} else if errors.Is(err, kitfile.ErrNoKit) {
		return i18n.Errorf("%s already exists and is not a kit; choose another file name, such as workshop.kit", file)
	}

	probe, err := os.CreateTemp(filepath.Dir(file), ".roboconf-kit-")
	if err != nil {
		return i18n.Errorf("write %s: %w", file, cli.Cause(err))
	}

	return errors.Join(probe.Close(), os.Remove(probe.Name()))
}

// chooseContents selects what the user has asked for, and copies its files to the work folder.
func (m *kitMaker) chooseContents(ctx context.Context, o makeOptions) error {
	if err := os.Mkdir(m.filesPath(""), 0o700); err != nil {
		return err
	}

	if err := m.chooseCourse(o); err != nil {
		return err
	}

	if err := m.chooseSamples(o.samples); err != nil {
		return err
	}

	if err := m.choosePackages(o.packages); err != nil {
		return err
	}

	if err := m.choosePrograms(o.programs); err != nil {
		return err
	}

	for _, dir := range o.projects {
		if err := m.chooseProject(ctx, dir); err != nil {
			return err
		}
	}

	return nil
}

// chooseCourse selects the exercises of the chosen course, except for the ones that --without names.
func (m *kitMaker) chooseCourse(o makeOptions) (err error) {
	c := new(course.Course)
	if o.course == "" {
		c = course.Builtin()
	} else if o.course != "none" {
		if c, err = m.packCourse(o.course); err != nil {
			return i18n.Errorf("read the exercises of %s: %w", o.course, err)
		}
	}

	m.exercises = slices.Clone(c.Exercises)
	for _, word := range o.without {
		at := c.Find(word)
		if at < 0 {
			return i18n.Errorf("there is no exercise %s; see roboconf learn list", word)
		}
		m.exercises = slices.DeleteFunc(m.exercises, func(e *course.Exercise) bool { return e == c.Exercises[at] })
	}

	m.subjects = exerciseSubjects(m.exercises)
	return nil
}

// packCourse reads a course, and stores it as a packed file in the work folder.
func (m *kitMaker) packCourse(from string) (*course.Course, error) {
	c, err := course.Open(from)
	if err != nil {
		return nil, err
	}

	m.index.Course = strings.TrimLeft(c.Name, ".") + course.Extension
	return c, cli.WriteFileAtomically(m.filesPath(m.index.Course), func(to io.Writer) error {
		if !appdir.IsRegular(from) {
			return course.Pack(to, os.DirFS(from))
		}

		packed, err := os.ReadFile(from)
		if err == nil {
			_, err = to.Write(packed)
		}

		return err
	})
}

// chooseSamples adds the named samples, and the samples to which the exercises refer.
func (m *kitMaker) chooseSamples(names []string) error {
	for _, name := range names {
		if _, err := samples.Find(name); err != nil && name != allKeyword {
			return err
		}
	}

	for _, s := range samples.All() {
		named := slices.Contains(names, s.Name) || slices.Contains(names, allKeyword)
		if named || slices.ContainsFunc(m.exercises,
			func(e *course.Exercise) bool { return mentionsSample(e, s.Name) }) {
			m.subjects = append(m.subjects, sampleSubject(s, named))
		}
	}

	return nil
}

// choosePackages adds the named built-in packages to the subjects of the kit, or all of them if names contains
// allKeyword. It returns an error for a name that is not a built-in package with a machine.
func (m *kitMaker) choosePackages(names []string) error {
	known := []string{allKeyword}
	for _, p := range packageSubjects() {
		known = append(known, p.name)
		if slices.Contains(names, p.name) || slices.Contains(names, allKeyword) {
			m.subjects = append(m.subjects, p)
		}
	}

	for _, name := range names {
		if !slices.Contains(known, name) {
			return i18n.Errorf("no built-in package %s has a machine; use one of %s, or a --project that has it",
				name, strings.Join(known, ", "))
		}
	}

	return nil
}

// chooseProject copies a project into the work folder. Its images are built from that copy, so they contain no files
// that the kit lacks.
func (m *kitMaker) chooseProject(ctx context.Context, dir string) error {
	if err := appdir.CheckFolder(dir); err != nil {
		return err
	}

	if appdir.IsApplication(dir) {
		if err := imaging.CheckImagesTrusted(m.Streams, appdir.ModelOf(dir)); err != nil {
			return err
		}
	}

	root := deployment.ProjectOf(trust.Folder(appdir.ModelOf(dir)))
	name := filepath.Base(root)
	if !kitfile.IsEntry(name) || name == kitfile.Programs || slices.Contains(m.index.Entries(), name) {
		return i18n.Errorf("the name %s is taken or hidden; rename the folder of that project", name)
	}

	earlier, _ := filepath.Rel(root, filepath.Join(trust.Folder(filepath.Dir(m.file)), filepath.Base(m.file)))
	left, err := copyProject(ctx, root, m.filesPath(name), filepath.ToSlash(earlier))
	if left != nil {
		m.warnings = append(m.warnings, i18n.Textf("private files left out of %s: %s", name, strings.Join(left, ", ")))
	}

	m.index.Projects = append(m.index.Projects, name)
	m.subjects = append(m.subjects, subject{kind: Project, name: name, creators: []func(string) error{
		func(dir string) error { return os.CopyFS(dir, os.DirFS(m.filesPath(name))) },
	}})

	return err
}

// withoutRepeats wraps report so that it drops repeated lines. Lines repeat because an image is built once for each of
// its steps that a kit saves.
func withoutRepeats(report func(i18n.Text)) func(i18n.Text) {
	var said sync.Map
	return func(line i18n.Text) {
		if _, again := said.LoadOrStore(line, true); !again {
			report(line)
		}
	}
}

// collectImages builds or pulls the images of a subject, and adds them to a collection.
func (m *kitMaker) collectImages(ctx context.Context, e *docker.Builder, subj subject, into build.Collection) error {
	m.Notify("collecting the images of %s", subj.name)

	n, err := subj.readNeeds(ctx, m.workDir)
	if err != nil {
		return err
	}

	report := withoutRepeats(m.Report)
	for _, i := range n.machines {
		tag, err := e.Prepare(ctx, i, report)
		if err != nil {
			return err
		}

		if tag != i.Tag && into.Images[tag] == "" {
			m.warnings = append(m.warnings,
				i18n.Textf("%s is saved instead of %s, and only works on hosts with the same operating system as "+
					"this one", tag, i.Tag))
		}

		into.Images[docker.FamiliarName(tag)] = tag
	}

	for _, q := range n.builds {
		q.Mirrors = mirrors.ThisHost()
		q.Progress = report
		if err := into.Add(ctx, e, q); err != nil {
			return err
		}
	}

	for name := range into.Images {
		if !docker.IsTag(name) {
			return i18n.Errorf("only a registry can provide %s; refer to that image without its digest", name)
		}
	}

	return nil
}
