package scaffold

import (
	"context"
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/all"
	"github.com/roboconf/workbench/editor/detect/parts"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
)

// detection finds the programs of a project for one conversion.
type detection struct {
	baseline
	root     string
	manifest string // the manifest that the user chose, or ""

	hasRun bool
	files  []string
	// leftOut holds the findings about the parts that do not run.
	leftOut []detect.Finding
}

// listFiles sets d.files. A project with its own Dockerfile may exceed the limits of that list, and then has no files.
func (d *detection) listFiles(ctx context.Context, dockerfile string) error {
	if d.files != nil {
		return nil
	}

	files, err := gitfiles.Files(ctx, d.root, workspace.ModelFolder)
	if err != nil && dockerfile == "" {
		return err
	}

	for _, f := range files {
		d.files = append(d.files, f.Name)
	}

	return nil
}

func (d *detection) choices() detect.Choices {
	return detect.Choices{
		Manifest:     d.manifest,
		App:          d.App,
		Start:        d.Start,
		Keep:         d.Keep,
		Port:         d.Port,
		Needs:        d.Needs,
		Local:        d.Local,
		Debian:       d.debianRelease(),
		Volumes:      d.volumeNames(),
		EarlierModel: !d.Whole,
	}
}

func (d *detection) repository(dockerfile string) parts.Repository {
	r := parts.Repository{FS: os.DirFS(d.root), Files: d.files, Choices: d.choices(), OnRead: d.onDetectionRead}
	r.KnownPages = d.knownPages
	r.Chosen = d.Parts
	if d.App != "" {
		r.Chosen = []string{d.App}
	}

	if dockerfile != "" {
		r.Dockerfile = filepath.Base(dockerfile)
	}

	added, _ := edit.AppFolders(filepath.Join(d.root, workspace.ModelFolder)) // Refresh reports a damaged record
	for _, dir := range added {
		if folder, err := filepath.Rel(d.root, dir); err == nil {
			r.Added = append(r.Added, filepath.ToSlash(folder))
		}
	}

	for _, v := range d.namedVolumes() {
		r.Volumes = append(r.Volumes, detect.Volume{Name: v.Source, Dir: strings.ReplaceAll(v.Target, "$$", "$")})
	}

	return r
}

// findParts implements compose.Source.Parts.
func (d *detection) findParts(ctx context.Context, dockerfile string) (programs []*compose.Program, err error) {
	d.hasRun = true

	if err := d.listFiles(ctx, dockerfile); err != nil || len(d.From) > 0 {
		return nil, err
	}

	if !d.Whole && len(d.Parts) == 0 {
		d.noteNewParts(dockerfile)
		return nil, nil
	}

	layout, err := parts.Find(d.repository(dockerfile))
	if err != nil {
		return nil, err
	}

	d.leftOut = layout.Findings
	for _, p := range layout.Parts {
		programs = append(programs, d.programOf(p))
		d.noteComposeFileOf(p)
	}

	return programs, nil
}

// noteComposeFileOf tells the user about a Compose file in the folder of a part, which the model does not follow. If
// the root has a Compose file too, that one decides what is used.
func (d *detection) noteComposeFileOf(p parts.Part) {
	name := findComposeFile(filepath.Join(d.root, filepath.FromSlash(p.Folder)))
	if name == "" || findComposeFile(d.root) != "" {
		return
	}

	file := path.Join(p.Folder, name)
	d.leftOut = append(d.leftOut, detect.Finding{At: detect.Place{File: file}, Text: i18n.Textf(
		"not used, so a service that only this file has does not start; to use it, write `include: [%s]` into a "+
			"compose.yaml at the top of the project, and run: roboconf init --reset", file)})
}

// findComposeFile returns the name of the usual Compose file in a folder, or "" if there is none.
func findComposeFile(dir string) string {
	if name := compose.FindUsual(dir); !compose.IsDockerfile(name) {
		return name
	}
	return ""
}

// programOf returns a part as the conversion takes it.
func (d *detection) programOf(p parts.Part) *compose.Program {
	program := &compose.Program{Description: p.Description, Project: p.Project, Part: p.Part}
	if p.Dockerfile != "" {
		// If the working directory is unknown, the conversion fails before it reads the file.
		program.Dockerfile, _ = filepath.Abs(filepath.Join(d.root, filepath.FromSlash(p.Dockerfile)))
	}

	return program
}

// findBuilt implements compose.Source.Built.
func (d *detection) findBuilt(ctx context.Context, dir string) *compose.Program {
	_ = d.listFiles(ctx, "") // a project that is too large has no files, and so no routes

	p := parts.Built(d.repository(""), dir)
	return &compose.Program{Description: p.Description, Project: p.Project, Part: p.Part}
}

// noteNewParts tells the user of an earlier model about the parts that a new model would have.
func (d *detection) noteNewParts(dockerfile string) {
	folders := parts.Folders(d.repository(dockerfile))
	if len(folders) > 1 && d.App == "" {
		d.leftOut = append(d.leftOut, detect.Finding{Text: i18n.Textf(
			"the project has several parts (%s), but this model runs one; to run all, use: roboconf init --reset",
			strings.Join(folders, ", "))})
	}
}

// findProgram implements compose.Source.Describe. If the project has a Dockerfile, it does not describe the image.
func (d *detection) findProgram(dockerfile string) (p *compose.Program, err error) {
	p = &compose.Program{Project: detect.NewProject(os.DirFS(d.root), d.files, d.choices()), Dockerfile: dockerfile}
	p.Project.OnRead = d.onDetectionRead
	if d.App == "." { // the program at the root, without the other parts
		p.Project.App = ""
	}

	if dockerfile != "" {
		p.Description = detect.Services(all.Languages(), p.Project)
		if d.Whole && d.Needs == nil && len(p.Needs) == 0 {
			parts.AddServicesBelow(d.repository(dockerfile), p.Description, p.Project)
		}

		return p, nil
	}

	p.Description, err = detect.Describe(all.Languages(), p.Project)
	if _, unknown := errors.AsType[*detect.NoStartError](err); unknown {
		err = i18n.Errorf("%w; add a Procfile with the line web: COMMAND, or run: roboconf init --start COMMAND", err)
	}

	return p, err
}

// IsPart reports whether a folder, relative to a project, is one of several parts of that project.
func IsPart(ctx context.Context, root, folder string) bool {
	d := &detection{root: root}
	if Find(root) == "" || d.listFiles(ctx, "") != nil {
		return false
	}

	folders := parts.Folders(d.repository(""))
	return len(folders) > 1 && slices.Contains(folders, filepath.ToSlash(folder))
}
