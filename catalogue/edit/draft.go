// Package edit computes how the files of an application change with its packages or services.
package edit

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

const descriptorFile = "descriptor/application.properties"

// Draft is an application with changes that are not written yet. After an error it is of no more use.
type Draft struct {
	dir   string // the folder of the model
	files *files
	lock  packages.Lock
	// before and problems describe the application without the changes.
	before   *load.Result
	problems []diag.Problem
	loaded   *load.Result // nil after a change

	folded    *services.Map
	foldedApp *model.Application // the one that folded is of

	notes, cautions []i18n.Text
	// title, subject and code become those of the Change.
	title         i18n.Text
	subject, code string
}

// Open returns the draft of the application in a folder. It first undoes a change that a killed program left half done.
func Open(dir string) (*Draft, error) {
	dir = filepath.Join(dir, filepath.FromSlash(load.Dir(os.DirFS(dir), load.Options{}, nil).Base))
	if err := recoverFolder(dir); err != nil {
		return nil, err
	}
	return read(dir)
}

// read returns the draft of the model in a folder. It writes nothing.
func read(dir string) (*Draft, error) { return OpenFS(dir, os.DirFS(dir)) }

// OpenFS returns the draft of the model that is at the root of fsys, which stands for a folder. It writes nothing.
func OpenFS(dir string, fsys fs.FS) (*Draft, error) {
	d := &Draft{dir: dir, files: newFiles(fsys)}
	d.before, d.problems = check.Dir(d.files, load.Options{})
	if d.before.Recipe || !d.before.HasGraph {
		if FindManifest(d.files, false) != "" {
			return nil, i18n.Errorf("%s is a project without a model; run there: roboconf init", dir)
		}
		return nil, i18n.Errorf("%s is no application; create one with: roboconf new NAME", dir)
	}

	if d.before.Broken || d.before.Unsettled {
		return nil, i18n.Errorf("the files have mistakes; correct them first:\n%s", describe(severe(d.problems)))
	}

	text, _, err := textfile.Read(d.files, packages.LockFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	d.lock, err = packages.ParseLock(text)
	return d, err
}

// Dir returns the folder of the application.
func (d *Draft) Dir() string { return d.dir }

// FS returns the folder of the application with the changes so far.
func (d *Draft) FS() fs.FS { return d.files }

// Model returns the application with the changes so far.
func (d *Draft) Model() *load.Result {
	if d.loaded == nil {
		d.loaded = load.Dir(d.files, check.Loading(d.files, load.Options{}), nil)
	}
	return d.loaded
}

func (d *Draft) graph() *model.Graph { return d.Model().App.Graph }

// note adds a line to the summary, once.
func (d *Draft) note(format i18n.Text, args ...any) {
	if line := i18n.Textf(format, args...); !slices.Contains(d.notes, line) {
		d.notes = append(d.notes, line)
	}
}

// caution adds something that the user must confirm.
func (d *Draft) caution(format i18n.Text, args ...any) {
	d.cautions = append(d.cautions, i18n.Textf(format, args...))
}

func (d *Draft) text(name string) string {
	text, _, _ := textfile.Read(d.files, name) // a missing file has no text
	return text
}

// setText writes a file. One that exists keeps its encoding and its permissions.
func (d *Draft) setText(name, text string) {
	mode := fs.FileMode(0o644)
	if info, err := d.files.Stat(name); err == nil {
		mode = info.Mode().Perm()
	}

	_, form, _ := textfile.Read(d.files, name) // a new file is UTF-8
	data, _ := form.Encode(text)
	d.files.write(name, data, mode)
	d.loaded = nil
}

// create writes a file unless it exists.
func (d *Draft) create(name, text string) bool {
	missing := !d.files.exists(name)
	if missing {
		d.setText(name, text)
	}
	return missing
}

// apply makes the edits of one file. It takes the results of the functions of package refactor.
func (d *Draft) apply(edits []source.Edit, err error) error {
	if err != nil || len(edits) == 0 {
		return err
	}

	name := edits[0].Place.File
	if p := d.Model().PackageOf(name); p != nil {
		return i18n.Errorf("that would change %s of the package %s; extend its component, and name that one",
			name, p.Name)
	}

	d.setText(name, source.Apply(d.text(name), edits))
	return nil
}

// declare adds types at the end of the entry file of the graph.
func (d *Draft) declare(format string, args ...any) error {
	return d.apply(refactor.Append(d.Model(), d.Model().GraphFile, fmt.Sprintf(format, args...)), nil)
}

// instantiate adds the text of instances to a parent, or to the entry file if parent is "".
func (d *Draft) instantiate(parent, text string) error {
	if parent != "" {
		return d.apply(refactor.Put(d.Model(), parent, text))
	}

	if d.Model().App.Descriptor.InstanceEntry == "" {
		d.setText(descriptorFile, withKey(d.text(descriptorFile), load.KeyInstanceEntry, "main.instances"))
	}

	file := path.Join("instances", d.Model().App.Descriptor.InstanceEntry)
	return d.apply(refactor.Append(d.Model(), file, text), nil)
}

// withKey returns the text of a properties file in which a key has a value.
func withKey(text, key, value string) string {
	f := properties.Parse(text)
	if e, there := f.Find(key); there {
		return text[:e.ValueSpan.Start] + value + text[e.ValueSpan.End:]
	}

	at, line := f.Room(key, value)
	return text[:at] + line + text[at:]
}

// mistakes returns the severe findings that the changes cause.
func (d *Draft) mistakes() []diag.Problem {
	old := severe(d.problems)
	return slices.DeleteFunc(severe(check.All(d.Model(), d.files)), func(p diag.Problem) bool {
		return slices.ContainsFunc(old, func(o diag.Problem) bool {
			return o.Code == p.Code && o.On == p.On && o.Place.File == p.Place.File
		})
	})
}

// verify returns an error if the changes cause mistakes.
func (d *Draft) verify() error {
	if found := d.mistakes(); len(found) > 0 {
		return i18n.Errorf("nothing was written, because the application would have mistakes:\n%s", describe(found))
	}
	return nil
}

func severe(problems []diag.Problem) []diag.Problem {
	return slices.DeleteFunc(slices.Clone(problems), func(p diag.Problem) bool { return p.Level() != diag.Severe })
}

// describe returns a line for each of the first findings.
func describe(problems []diag.Problem) i18n.Text {
	var lines []i18n.Text
	for _, p := range problems[:min(len(problems), 6)] {
		lines = append(lines, i18n.Textf("  %s:%d: %s", p.Place.File, p.Range.Start.Line, diag.Translatable(p.Message)))
	}
	return i18n.Join("\n", lines...)
}
