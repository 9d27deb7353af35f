package edit

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/all"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/cron"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/textfile"
)

// program is an App together with what was found in its source files. Its Source is a clean path with forward slashes,
// and its Form is always set.
type program struct {
	App
	// previousForm is the form that the program had before this edit. It is empty for a new program.
	previousForm Form
	// isEarlier is set for an image that version 0.4 or older added.
	isEarlier bool
	// scheduledTasks lists the processes that already have a schedule.
	scheduledTasks []string
	// components maps each process that already has a component to the name of that component.
	components map[string]string
	// modelDir and dir are the folders of the application and of the program's source. Both are absolute, with symbolic
	// links resolved.
	modelDir, dir string
	fsys          fs.FS
	// dockerfile is the absolute path of the program's own Dockerfile, or "" if it has none.
	dockerfile string

	project *detect.Project
	// description is nil if no language recognises the program, or if the detection failed with detectErr.
	description *detect.Description
	detectErr   error
	processes   []process

	// The following fields are only used for the image form. They hold the processes that get no instance, the port of
	// the web process, the variables with random values, and the files to write.
	manualProcesses []string
	port            uint16
	secrets         []string
	generated       generatedImage
	debian          debian.Release // the base release of the generated Dockerfile
}

// component returns the name of the component that runs a process, or the name that a new component would get.
func (p *program) component(process string) string {
	return cmp.Or(p.components[process], p.Name+pascalCase(process))
}

// processComponent returns the component that runs a process of an application, or the name that it would get.
func (d *Draft) processComponent(app, process string) string {
	usual := app + pascalCase(process)
	if d.graph().Component(usual) != nil {
		return usual
	}
	return cmp.Or(maps.Collect(d.processesOf(app))[process], usual)
}

func (p *program) hasProcess(name string) bool {
	return slices.ContainsFunc(p.processes, func(line process) bool { return line.name == name })
}

func (p *program) hasFile(name string) bool { return isFile(p.fsys, name) }

func (p *program) readText(name string) string {
	text, _, _ := textfile.Read(p.fsys, name) // a missing file has no text
	return text
}

// sourceLocation formats a location in the program's source, with a path that is relative to the application.
func (p *program) sourceLocation(at detect.Place) string {
	at.File = path.Join(p.Source, at.File)
	return at.String()
}

// readProgram analyses the source of a program and chooses its form. For the image form it also computes the generated
// files. For a new program it may add an ignore file to the draft.
func (d *Draft) readProgram(ctx context.Context, a App) (p *program, err error) {
	p = &program{App: a, previousForm: d.formOf(a.Name), debian: d.debianRelease()}
	p.Cron = map[string]string{}

	p.components = map[string]string{}
	maps.Copy(p.Cron, a.Cron)
	for name, component := range d.processesOf(p.Name) {
		p.components[name] = d.processComponent(p.Name, name)
		if _, script, _ := taskFiles(p.Name, name); strings.Contains(d.text(script), component) {
			p.scheduledTasks = append(p.scheduledTasks, name)
		}
	}

	if err := d.findSource(p); err != nil {
		return nil, err
	}

	if p.previousForm == ImageForm && p.Form != SourceForm {
		last, err := readGenerated(d.files, p.Name)
		if err != nil {
			return nil, err
		}
		p.Start = cmp.Or(p.Start, last.Start)
		p.Program = cmp.Or(p.Program, last.Program)
		p.debian = detect.DebianOf(joinLines(last.Dockerfile))
		p.isEarlier = !last.Whole
	}

	if p.hasFile(procfile) {
		p.processes, err = readProcfile(p.fsys, p.Source)
	} else {
		err = checkProcfileSpelling(p.fsys, p.Source)
	}

	if err != nil {
		return nil, err
	}

	d.detectLanguage(ctx, p)
	p.Form = p.chooseForm()

	if err := p.checkForm(); err != nil {
		return nil, err
	}

	switch {
	case p.Form == ImageForm:
		err = d.generateImage(ctx, p)
	case p.processes == nil:
		err = i18n.Errorf("%s has no Procfile; write one with a line such as web: python3 app.py", p.Source)
	default:
		d.note("%s: %s", path.Join(p.Source, procfile), strings.Join(p.processNames(), ", "))
	}

	if err != nil {
		return nil, err
	}

	d.noteForm(p)

	if p.previousForm == "" && (p.Form == SourceForm || p.dockerfile == "") {
		d.ignoreLocalFiles(p)
	}

	return p, nil
}

func (p *program) processNames() (names []string) {
	for _, line := range p.processes {
		names = append(names, line.name)
	}
	return names
}

// detectLanguage lists the files of a program and detects its language. It sets p.project, p.description and
// p.detectErr.
func (d *Draft) detectLanguage(ctx context.Context, p *program) {
	var without []string
	if inner, err := filepath.Rel(p.dir, p.modelDir); err == nil && inner != "." && filepath.IsLocal(inner) {
		without = append(without, filepath.ToSlash(inner))
	}

	files, err := gitfiles.Query{Dir: p.dir, Without: without}.Files(ctx)
	var names []string
	for _, f := range files {
		if p.dir != p.modelDir || !d.original.Owns(f.Name) {
			names = append(names, f.Name)
		}
	}

	choices := detect.Choices{
		Start:        p.Start,
		App:          p.Program,
		Debian:       p.debian,
		OnlyProcfile: true,
		EarlierModel: p.isEarlier,
	}

	p.project = detect.NewProject(p.fsys, names, choices)
	if err == nil {
		p.description, err = detect.Describe(all.Languages(), p.project)
	}

	if err != nil {
		p.description = nil
	}
	if !errors.Is(err, detect.ErrNoProgram) {
		p.detectErr = err
	}
}

// checkOptions returns an error if a schedule is invalid, or if an option refers to a process that the program does not
// have.
func (p *program) checkOptions() error {
	file := path.Join(p.Source, procfile)
	tasks := slices.DeleteFunc(p.processNames(), func(name string) bool {
		return name == webProcess || name == releaseProcess
	})
	for _, name := range slices.Sorted(maps.Keys(p.Cron)) {
		if !slices.Contains(tasks, name) {
			return i18n.Errorf("%s has no task %s that could run at certain times%s",
				file, name, suggestNames(name, tasks))
		}

		if _, err := cron.Parse(p.Cron[name], ""); err != nil {
			return i18n.Errorf("the times of %s: %w", name, err)
		}
	}

	if p.Count > 1 && !p.hasProcess(webProcess) {
		return i18n.Errorf("the count is that of web processes, and %s has no line web", file)
	}

	return nil
}

// findSource sets the folder fields of p, and looks for the program's own Dockerfile. It uses the folder that the user
// named, or else the program's current folder, or else the default from DefaultSource.
func (d *Draft) findSource(p *program) (err error) {
	p.modelDir, err = realPath(d.dir)
	if err != nil {
		return err
	}

	from := filepath.FromSlash(cmp.Or(p.Source, d.Sources()[p.Name], d.DefaultSource()))
	if from == "" {
		return i18n.Errorf("the application has no Procfile and no program, also not in src; " +
			"name its folder with --source")
	}

	if !filepath.IsAbs(from) {
		from = filepath.Join(p.modelDir, from)
	}

	info, err := os.Stat(from)
	if err != nil {
		return i18n.Errorf("there is no folder %s", from)
	} else if !info.IsDir() { // for example, the user named the Procfile
		from = filepath.Dir(from)
	}

	p.dir, err = realPath(from)
	if err != nil {
		return err
	}

	inside, err := filepath.Rel(p.modelDir, p.dir)
	if err != nil {
		return err
	}

	p.Source = filepath.ToSlash(inside)
	p.fsys = os.DirFS(p.dir)
	if first, _, _ := strings.Cut(p.Source, "/"); load.OutsideSource(first) {
		return i18n.Errorf("%s belongs to the model; move the source to a folder of its own, such as src", first)
	}

	if name := compose.FindDockerfile(p.dir); name != "" {
		p.dockerfile = filepath.Join(p.dir, name)
	}

	return nil
}

// DefaultSource returns the default source folder of the application's program, "src" or ".", or "" if neither contains
// a program. If the application folder has a manifest, src is only a part of that program, unless src contains the
// Procfile. A model that roboconf init created has no default source.
func (d *Draft) DefaultSource() string {
	in := func(dir string) fs.FS { return os.DirFS(filepath.Join(d.dir, dir)) }
	for _, dir := range []string{"src", "."} {
		if isFile(in(dir), procfile) {
			return dir
		}
	}

	for _, weak := range []bool{false, true} {
		for _, dir := range []string{".", "src"} {
			found := cmp.Or(compose.FindDockerfile(filepath.Join(d.dir, dir)), findLanguageManifest(in(dir), weak))
			if found != "" && filepath.Base(d.dir) != image.ModelFolder {
				return dir
			}
		}
	}

	return ""
}

// projectRoot returns the folder to which the paths in image recipes are relative.
func (p *program) projectRoot() string {
	if filepath.Base(p.modelDir) == image.ModelFolder {
		return filepath.Dir(p.modelDir)
	}
	return p.modelDir
}

// FindManifest returns the name of a language manifest at the root of fsys, or else the name of the Procfile, or "" if
// there is neither. If weak is true, it looks for source files such as app.py instead of manifests.
func FindManifest(fsys fs.FS, weak bool) string {
	if name := findLanguageManifest(fsys, weak); name != "" || !isFile(fsys, procfile) {
		return name
	}
	return procfile
}

// findLanguageManifest is like FindManifest, but does not fall back to the Procfile.
func findLanguageManifest(fsys fs.FS, weak bool) string {
	var p detect.Project
	entries, _ := fs.ReadDir(fsys, ".") // an unreadable folder counts as empty
	for _, e := range entries {
		if !e.IsDir() {
			p.Files = append(p.Files, e.Name())
		}
	}

	for _, l := range all.Languages() {
		if found := p.Glob(l.Manifests...); len(found) > 0 && l.Weak == weak {
			return found[0]
		}
	}

	return ""
}

func isFile(fsys fs.FS, name string) bool {
	info, err := fs.Stat(fsys, name)
	return err == nil && !info.IsDir()
}

func realPath(dir string) (string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(dir)
}

// isWithin reports whether the path name is dir itself or is inside dir.
func isWithin(dir, name string) bool {
	inner, err := filepath.Rel(dir, name)
	return err == nil && filepath.IsLocal(inner)
}
