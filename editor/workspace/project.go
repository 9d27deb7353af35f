package workspace

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// IsAbove reports whether a name refers to a file of the project outside of its ModelFolder, such as ../app.py. A
// workspace tracks such a file from its first Read on, but does not list it.
func IsAbove(name string) bool { return strings.HasPrefix(name, "../") }

// Project returns the parent folder if the application is in a ModelFolder, and otherwise Dir.
func (w *Workspace) Project() string {
	if filepath.Base(w.dir) == ModelFolder {
		return filepath.Dir(w.dir)
	}
	return w.dir
}

var errNotInProject = i18n.Errorf("it is outside of the project")

// Contains returns an error if a name, or a link in it, leads out of the project. The file may be missing.
func (w *Workspace) Contains(name string) error {
	project, err := filepath.EvalSymlinks(w.Project())
	if err != nil {
		return withoutPath(err)
	}

	at := w.path(name)
	real, err := filepath.EvalSymlinks(at)
	for errors.Is(err, fs.ErrNotExist) && at != filepath.Dir(at) {
		at = filepath.Dir(at)
		real, err = filepath.EvalSymlinks(at)
	}

	if err != nil {
		return withoutPath(err)
	}

	if inner, err := filepath.Rel(project, real); err != nil || !filepath.IsLocal(inner) {
		return errNotInProject
	}

	return nil
}

// trackProjectFile adds a file outside of the ModelFolder to the files that are scanned. It does nothing for other
// names.
func (w *Workspace) trackProjectFile(name string) error {
	inner, above := strings.CutPrefix(name, "../")
	switch {
	case !above:
		return nil
	case w.Project() == w.dir || !fs.ValidPath(inner):
		return errNotInProject
	case pathsOverlap(inner, ModelFolder): // a file must not have two names
		return fs.ErrInvalid
	}

	w.ioMu.Lock()
	defer w.ioMu.Unlock()

	if slices.Contains(w.projectFiles, name) {
		return nil
	}

	f, err := w.statProjectFile(name)
	if err != nil {
		return err
	}

	next := *w.scanned
	next.files = maps.Clone(next.files)

	w.mu.Lock()
	defer w.mu.Unlock()

	next.files[name] = f
	w.projectFiles = append(w.projectFiles, name)
	w.setScan(&next)
	w.takeSnapshot()

	return nil
}

// statProjectFile returns a file of the project outside of the ModelFolder, without reading its text.
func (w *Workspace) statProjectFile(name string) (*file, error) {
	if err := w.Contains(name); err != nil {
		return nil, err
	}
	info, err := os.Stat(w.path(name))
	return &file{path: w.path(name), info: info}, err
}

// scan reads the folder and the tracked project files again. The caller holds ioMu.
func (w *Workspace) scan() (*disk, error) {
	d, err := scan(w.dir, w.scanned)
	if err != nil {
		return nil, err
	}

	for _, name := range w.projectFiles {
		if f, err := w.statProjectFile(name); err == nil {
			d.files[name] = d.reuseFile(name, f, w.scanned)
		}
	}

	return d, nil
}

// isValidName reports whether a name is inside of the folder, or refers to a tracked project file.
func (v view) isValidName(name string) bool {
	return fs.ValidPath(name) || slices.Contains(v.projectFiles, name)
}
