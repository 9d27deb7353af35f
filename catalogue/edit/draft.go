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

// Draft is an application with changes that are not written yet. A Draft must be discarded after one of its methods has
// returned an error.
type Draft struct {
	// BehindProxy says that the change is meant for an environment whose proxy spreads requests over all replicas. A
	// web service then needs no load balancer for its replicas, and a load balancer can have replicas too.
	BehindProxy bool

	dir   string // the folder of the model
	files *overlayFS
	lock  packages.Lock
	// original and originalProblems describe the application without the changes.
	original         *load.Result
	originalProblems []diag.Problem
	loaded           *load.Result // the cache of Model; every edit resets it to nil

	// serviceMap caches the result of Services for the application serviceMapApp.
	serviceMap    *services.Map
	serviceMapApp *model.Application

	notes, cautions []i18n.Text
	// conflicts lists the edits of generated files that were kept although their program has changed.
	conflicts []i18n.Text
	// title, question, subject and code are copied into the Change.
	title, question i18n.Text
	subject, code   string
}

// Open returns a draft of the application in dir. It first rolls back any change that a killed process left half
// written.
func Open(dir string) (*Draft, error) {
	dir = filepath.Join(dir, filepath.FromSlash(load.Dir(os.DirFS(dir), load.Options{}, nil).Base))
	if err := Recover(dir); err != nil {
		return nil, err
	}
	return openReadOnly(dir)
}

// openReadOnly returns a draft of the model in dir. Unlike Open, it writes nothing.
func openReadOnly(dir string) (*Draft, error) { return OpenFS(dir, os.DirFS(dir)) }

// OpenFS returns a draft of the model at the root of fsys, which represents the folder dir. It writes nothing.
func OpenFS(dir string, fsys fs.FS) (*Draft, error) {
	d := &Draft{dir: dir, files: newOverlayFS(fsys)}
	d.original, d.originalProblems = check.Dir(d.files, load.Options{})
	if d.original.Recipe || !d.original.HasGraph {
		if FindManifest(d.files, false) != "" {
			return nil, i18n.Errorf("%s is a project without a model; run there: roboconf init", dir)
		}
		return nil, i18n.Errorf("%s is no application; create one with: roboconf new NAME", dir)
	}

	if d.original.Broken || d.original.Unsettled {
		return nil, MistakesError{formatProblems(severeProblems(d.originalProblems))}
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

// note adds a line to the summary of the change, unless the summary already has that line.
func (d *Draft) note(format i18n.Text, args ...any) {
	if line := i18n.Textf(format, args...); !slices.Contains(d.notes, line) {
		d.notes = append(d.notes, line)
	}
}

// caution adds a warning that the user must confirm before the change is written.
func (d *Draft) caution(format i18n.Text, args ...any) {
	d.cautions = append(d.cautions, i18n.Textf(format, args...))
}

// text returns the content of a file in the draft, or "" if the file does not exist.
func (d *Draft) text(name string) string {
	text, _, _ := textfile.Read(d.files, name) // a missing file has no text
	return text
}

// setText writes a file in the draft. An existing file keeps its encoding and its permissions.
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

// SetFile replaces the text of a file, or removes the file if text is empty.
func (d *Draft) SetFile(name, text string) {
	d.setText(name, text)
	if text == "" {
		d.files.remove(name)
	}
}

// createIfMissing writes a file in the draft unless it exists. It returns true if it has created the file.
func (d *Draft) createIfMissing(name, text string) bool {
	missing := !d.files.exists(name)
	if missing {
		d.setText(name, text)
	}
	return missing
}

// apply applies edits that all belong to one file, and refuses to edit the files of packages. It accepts both results
// of a function of package refactor, and returns err if that is not nil.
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

// declare appends formatted type declarations to the entry file of the graph.
func (d *Draft) declare(format string, args ...any) error {
	return d.apply(refactor.Append(d.Model(), d.Model().GraphFile, fmt.Sprintf(format, args...)), nil)
}

// instantiate inserts the source text of instances under the instance at the path parent, or appends it to the entry
// file of the instances if parent is "".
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

// withKey returns the text of a properties file with key set to value.
func withKey(text, key, value string) string {
	f := properties.Parse(text)
	if e, there := f.Find(key); there {
		return text[:e.ValueSpan.Start] + value + text[e.ValueSpan.End:]
	}

	at, line := f.Room(key, value)
	return text[:at] + line + text[at:]
}

// newSevereProblems returns the severe problems that the application has with the changes, but did not have before.
func (d *Draft) newSevereProblems() []diag.Problem {
	old := severeProblems(d.originalProblems)
	return slices.DeleteFunc(severeProblems(check.All(d.Model(), d.files)), func(p diag.Problem) bool {
		return slices.ContainsFunc(old, func(o diag.Problem) bool {
			return o.Code == p.Code && o.On == p.On && o.Place.File == p.Place.File
		})
	})
}

// verify returns an error if the changes cause new severe problems.
func (d *Draft) verify() error {
	if found := d.newSevereProblems(); len(found) > 0 {
		return i18n.Errorf("nothing was written, because the application would have mistakes:\n%s",
			formatProblems(found))
	}
	return nil
}

func severeProblems(problems []diag.Problem) []diag.Problem {
	return slices.DeleteFunc(slices.Clone(problems), func(p diag.Problem) bool { return p.Level() != diag.Severe })
}

// formatProblems returns the first few problems as text, one per line.
func formatProblems(problems []diag.Problem) i18n.Text {
	var lines []i18n.Text
	for _, p := range problems[:min(len(problems), 6)] {
		lines = append(lines, i18n.Textf("  %s:%d: %s", p.Place.File, p.Range.Start.Line, diag.Translatable(p.Message)))
	}
	return i18n.Join("\n", lines...)
}
