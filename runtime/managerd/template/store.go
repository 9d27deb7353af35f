// Package template stores application templates in a folder.
//
// A template is a complete application that passed all checks when it was loaded. Applications are made from
// templates and run their recipes.
package template

import (
	"archive/zip"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/sources"
)

// ID identifies a template (MG-10).
type ID struct{ Name, Version string }

// String returns the name of the template's folder.
func (id ID) String() string {
	if id.Version == "" {
		return id.Name
	}
	return id.Name + " - " + id.Version
}

// Template is a stored application from which applications are made. It is immutable.
type Template struct {
	ID
	Dir     string // the folder of the stored copy
	App     *model.Application
	Recipes []Recipe // sorted by component
	// GitSources are the source folders whose files are selected by git, relative to the model.
	GitSources []string
	Sources    map[string]Source // by component, without images
	// Targets are the target definitions in the folders of the template's machines. They stay in the copy, so that they
	// are found again after a crash.
	Targets []Target
	// Images are the settings of the components that are container images, by component; see WithImages.
	Images map[string]*image.Spec
	Lock   Lock // the lock that was passed to WithImages
	// Findings are the warnings and hints that the checks reported when the template was loaded.
	Findings []diag.Problem
	// Notes are lines for plans that say where an environment makes App differ from the files.
	Notes []string
	// UnusedVariables are the sorted names of the program's variables that WithVariables could not give to any
	// component.
	UnusedVariables []string
	// Damaged is the reason why the template cannot be used (MG-53), or nil for a valid template. If it is set, App is
	// nil.
	Damaged error
}

// Refused is the error for an application with severe findings (MG-11).
type Refused struct {
	Dir      string
	Problems []diag.Problem // all findings, sorted
}

func (r *Refused) Error() string { return r.Words().String() }

// Words returns the text of the error.
func (r *Refused) Words() i18n.Text {
	n := 0
	first := i18n.Text("")
	for _, p := range r.Problems {
		if check.Blocks(p) {
			n++
			if n == 1 {
				first = diag.Translatable(p.Text).MapRaw(func(s string) string { return strings.TrimSuffix(s, ".") })
			}
		}
	}

	command := shellword.Join("roboconf", "check", r.Dir)
	switch n {
	case 0: // a reusable recipe, for example
		return i18n.Textf("load %s: it is not a complete application", r.Dir)
	case 1:
		return i18n.Textf("load %s: 1 severe problem: %s; see %s", r.Dir, first, command)
	}

	return i18n.Textf("load %s: %d severe problems, the first: %s; see %s", r.Dir, n, first, command)
}

// ErrKnown is the error for a template whose name and version already exist (MG-10).
var ErrKnown = i18n.Errorf("a template with that name and version exists already")

// Store manages the folder of templates. Its methods may be called from any goroutine.
type Store struct {
	dir string

	installing sync.Mutex // one template at a time (MG-11)
	mu         sync.Mutex
	all        map[ID]*Template
}

// tempPrefix starts the names of the folders that are being loaded or deleted.
const tempPrefix = ".new-"

// Open reads the templates in a folder, and creates the folder if it is missing. An invalid template is listed as
// damaged, and its files are not changed (MG-53). If two templates have the same identity, the first one is used.
func Open(dir string) (*Store, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, i18n.Errorf("make the folder of templates: %w", err)
	}

	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, i18n.Errorf("read the folder of templates: %w", err)
	}

	s := &Store{dir: dir, all: map[ID]*Template{}}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		switch {
		case strings.HasPrefix(e.Name(), tempPrefix): // left by a crash during loading; it was never visible
			if err := os.RemoveAll(path); err != nil {
				return nil, i18n.Errorf("clear %s: %w", path, err)
			}
		case e.IsDir():
			t := readStored(path)
			if s.all[t.ID] == nil {
				s.all[t.ID] = t
			}
		}
	}

	return s, nil
}

// readStored reads a stored template. If that fails, it returns a template with Damaged set.
func readStored(dir string) *Template {
	t, err := checkAndRead(dir, breaksStoredTemplate)
	if err != nil {
		name, version, _ := strings.Cut(filepath.Base(dir), " - ")
		return &Template{ID: ID{name, version}, Dir: dir, Damaged: err}
	}
	return t
}

// Read checks an application and reads it, without storing it. Anything that prevents a deployment is an error.
func Read(dir string) (*Template, error) { return checkAndRead(dir, check.Blocks) }

// breaksStoredTemplate reports whether a finding makes a stored template unusable. The checks that are specific to this
// tool do not count, because they get stricter with new versions, and must not take away the template of a running
// application.
func breaksStoredTemplate(p diag.Problem) bool { return check.Blocks(p) && !p.Code.Ours() }

// checkAndRead checks the application in dir and reads it. It returns *Refused if isFatal is true for any finding, or
// if the application is incomplete.
func checkAndRead(dir string, isFatal func(diag.Problem) bool) (*Template, error) {
	fsys := os.DirFS(dir)
	result, problems := check.Dir(fsys, load.Options{})
	if slices.ContainsFunc(problems, isFatal) || !result.HasGraph || result.Recipe {
		return nil, &Refused{Dir: dir, Problems: problems}
	}

	return buildTemplate(dir, fsys, result, problems)
}

// buildTemplate builds a template from a loaded application, and reads its targets and recipes.
func buildTemplate(dir string, fsys fs.FS, result *load.Result, problems []diag.Problem) (*Template, error) {
	d := result.App.Descriptor
	t := &Template{ID: ID{d.Name, d.Version}, Dir: dir, App: result.App, Images: result.Images, Findings: problems}
	if !model.IsAppName(d.Name) || strings.ContainsAny(d.Version, "/\\\x00") || strings.HasPrefix(d.Name, ".") {
		return nil, i18n.Errorf("load %s: %q cannot be a template's name with version %q", dir, d.Name, d.Version)
	}

	var err error
	t.Targets, err = Targets(fsys, t.App.Graph)
	if err != nil {
		return nil, i18n.Errorf("load %s: %w", dir, err)
	}

	t.GitSources = result.GitSources()
	t.Sources = sourcesOf(result)

	parts, err := readGitSources(dir, result)
	if err == nil {
		fsys, err = load.Model(fsys)
	}
	if err == nil {
		t.Recipes, err = recipesWithGitSources(fsys, result, parts)
	}

	if err != nil {
		return nil, i18n.Errorf("load %s: %w", dir, err)
	}

	return t, nil
}

// All returns all templates, including damaged ones, sorted by identity.
func (s *Store) All() []*Template {
	s.mu.Lock()
	defer s.mu.Unlock()

	list := make([]*Template, 0, len(s.all))
	for _, t := range s.all {
		list = append(list, t)
	}

	slices.SortFunc(list, func(x, y *Template) int {
		if c := strings.Compare(x.Name, y.Name); c != 0 {
			return c
		}
		return strings.Compare(x.Version, y.Version)
	})

	return list
}

// AllLoaded is like All, but first waits for a Load that is in progress.
func (s *Store) AllLoaded() []*Template {
	s.installing.Lock()
	defer s.installing.Unlock()
	return s.All()
}

// Find returns a template, and false if the template does not exist or is damaged.
func (s *Store) Find(id ID) (*Template, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.all[id]
	return t, t != nil && t.Damaged == nil
}

// Loading holds options of Load.
type Loading struct {
	// Replace allows the template with the same identity to be replaced, in order to change a running application.
	// Otherwise that is refused (MG-10).
	Replace bool
	// Keep is called with the valid template before it becomes visible, so that the caller can store its files from
	// Dir. If Keep returns an error, the template is removed.
	Keep func(*Template) error
}

// Load adds an application as a template: it checks the application, copies it, and reads the copy (MG-11). Warnings
// are returned with the template. For severe findings, the error is *Refused.
func (s *Store) Load(ctx context.Context, source string, o Loading) (*Template, error) {
	s.installing.Lock()
	defer s.installing.Unlock()

	source, err := filepath.Abs(source)
	if err != nil {
		return nil, i18n.Errorf("find %s: %w", source, err)
	}

	result, problems := check.Dir(os.DirFS(source), load.Options{})
	if check.Blocked(problems) || !result.HasGraph || result.Recipe {
		return nil, &Refused{Dir: source, Problems: problems}
	}

	id := ID{result.App.Descriptor.Name, result.App.Descriptor.Version}
	if err := s.checkCanLoad(source, id, result.App, o.Replace); err != nil {
		return nil, err
	}

	copied, err := os.MkdirTemp(s.dir, tempPrefix)
	if err != nil {
		return nil, i18n.Errorf("load %s: %w", source, err)
	}
	defer os.RemoveAll(copied)

	if err := copyApplication(ctx, source, result, copied, filepath.Join(s.dir, id.String())); err != nil {
		return nil, i18n.Errorf("load %s: %w", source, err)
	}

	t, err := Read(copied) // the original may have changed since the check
	if err != nil {
		return nil, i18n.Errorf("load %s: %w", source, err)
	}

	return s.install(t, copied, o)
}

// checkCanLoad returns an error if an application cannot become a template, because its identity or its exports prefix
// is taken, or because it is inside the store.
func (s *Store) checkCanLoad(source string, id ID, app *model.Application, replace bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if _, known := s.all[id]; known && !replace {
		return i18n.Errorf("load %s: %s: %w; give it another version, or delete that one", source, id, ErrKnown)
	}

	if rel, err := filepath.Rel(s.dir, source); err == nil && rel != ".." &&
		!strings.HasPrefix(rel, ".."+string(filepath.Separator)) {
		return i18n.Errorf("load %s: it is in the manager's own folder; load the application from its source folder",
			source)
	}

	prefix := app.Descriptor.ExportsPrefix
	for other, t := range s.all {
		if prefix != "" && t.Damaged == nil && other.Name != id.Name && t.App.Descriptor.ExportsPrefix == prefix {
			return i18n.Errorf("load %s: the template %s exports the prefix %q already; choose another exports-prefix",
				source, other, prefix)
		}
	}

	return nil
}

// install calls o.Keep, moves the copy of a template to its final folder, and makes the template visible.
func (s *Store) install(t *Template, copied string, o Loading) (*Template, error) {
	if o.Keep != nil {
		if err := o.Keep(t); err != nil {
			return nil, i18n.Errorf("load %s: %w", t.ID, err)
		}
	}
	dir := filepath.Join(s.dir, t.String())
	s.mu.Lock()
	defer s.mu.Unlock()

	if err := atomicfile.ReplaceDir(dir, copied); err != nil {
		return nil, i18n.Errorf("keep %s: %w", t.ID, err)
	}

	kept := *t
	kept.Dir = dir
	s.all[t.ID] = &kept
	return &kept, nil
}

// LoadArchive adds an application from a zip archive (MG-14). The application may be in a subfolder of the archive.
func (s *Store) LoadArchive(ctx context.Context, file string, o Loading) (*Template, error) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return nil, i18n.Errorf("open the archive %s: %w", file, err)
	}
	defer archive.Close()

	dir, err := os.MkdirTemp("", "roboconf-template-")
	if err != nil {
		return nil, i18n.Errorf("unpack %s: %w", file, err)
	}
	defer os.RemoveAll(dir)

	if err := Unpack(&archive.Reader, dir); err != nil {
		return nil, i18n.Errorf("unpack %s: %w", file, err)
	}

	if err := sources.CheckConfined(unwrapFolder(dir)); err != nil {
		return nil, i18n.Errorf("load %s: %w", file, err)
	}

	return s.Load(ctx, unwrapFolder(dir), o)
}

// unwrapFolder returns the first folder, from dir downwards, whose content is not just a single folder.
func unwrapFolder(dir string) string {
	for {
		entries, err := os.ReadDir(dir)
		if err != nil || len(entries) != 1 || !entries[0].IsDir() {
			return dir
		}
		dir = filepath.Join(dir, entries[0].Name())
	}
}

// Delete removes a template. The caller must make sure that no application uses it (MG-13). Deleting a missing
// template is no error.
func (s *Store) Delete(id ID) error {
	s.installing.Lock()
	defer s.installing.Unlock()

	s.mu.Lock()
	t := s.all[id]
	delete(s.all, id)
	s.mu.Unlock()

	if t == nil {
		return nil
	}

	gone := filepath.Join(s.dir, tempPrefix+"gone")
	if err := os.Rename(t.Dir, gone); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return i18n.Errorf("delete the template %s: %w", id, err)
	}

	if err := os.RemoveAll(gone); err != nil {
		return i18n.Errorf("delete the template %s: %w", id, err)
	}

	return nil
}
