package report

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/textfile"
)

// suffix is the file extension of templates.
const suffix = ".tpl"

// Folder keeps documents up to date: one for each template in a folder and each application. Only one goroutine may
// use it.
type Folder struct {
	// Templates is the folder of templates for every application. A subfolder with the name of an application holds
	// templates for that application only (MG-81).
	Templates string
	// Output is the folder for documents. Their path is APPLICATION/NAME unless the template sets another one.
	// Nothing is written outside of Output (MG-82).
	Output string

	done map[document]state
	apps map[string]bool // that have documents
}

// document identifies a document by application and template.
type document struct{ app, template string }

// state is the input of the last version of a document, with the last reported error.
type state struct {
	version  uint64
	modified time.Time
	size     int64
	told     string
}

// Adopt notes that an application may have documents from an earlier process. Refresh removes them once the
// application is deleted, even if it has never seen the application.
func (f *Folder) Adopt(app string) {
	if f.apps == nil {
		f.apps = map[string]bool{}
	}

	f.apps[app] = true
}

// Refresh writes the documents whose template or application changed since the last call, and removes those of
// deleted applications (MG-83). It returns the errors that it has not returned before. An error does not stop the
// other documents (MG-84).
func (f *Folder) Refresh(apps []App) []error {
	if f.done == nil {
		f.done = map[document]state{}
	}

	errs := f.dropDeleted(apps)

	common, err := templates(f.Templates, "")
	errs = f.addError(errs, document{}, state{}, err)
	if err != nil {
		return errs
	}

	for _, app := range apps {
		if app.Damaged {
			continue
		}

		own, err := templates(f.Templates, app.Name)
		errs = f.addError(errs, document{app: app.Name}, state{}, err)
		for _, t := range append(own, common...) {
			errs = f.one(errs, app, t)
		}
	}

	return errs
}

// dropDeleted removes the documents of the known applications that are not among apps.
func (f *Folder) dropDeleted(apps []App) (errs []error) {
	exists := map[string]bool{}
	for _, app := range apps {
		exists[app.Name] = true
		f.Adopt(app.Name)
	}

	for name := range f.apps {
		if !exists[name] {
			errs = f.drop(errs, name)
		}
	}

	return errs
}

// template is a template file.
type template struct {
	name string // relative to the folder of templates
	info fs.FileInfo
}

// templates returns the templates directly in a folder. A missing subfolder has none.
func templates(dir, below string) (list []template, err error) {
	entries, err := os.ReadDir(filepath.Join(dir, below))
	if errors.Is(err, fs.ErrNotExist) && below != "" {
		return nil, nil
	}

	for _, e := range entries {
		if textfile.IsStray(e.Name()) {
			continue
		}

		if info, err := os.Stat(filepath.Join(dir, below, e.Name())); err == nil &&
			info.Mode().IsRegular() && strings.HasSuffix(e.Name(), suffix) {
			list = append(list, template{path.Join(below, e.Name()), info})
		}
	}

	return list, err
}

// one writes one document, unless its input is unchanged.
func (f *Folder) one(errs []error, app App, t template) []error {
	d := document{app.Name, t.name}
	now := state{version: app.Version, modified: t.info.ModTime(), size: t.info.Size()}

	before := f.done[d]
	now.told = before.told
	if before == now {
		return errs
	}

	warnings, err := f.write(app, t.name)
	for _, w := range warnings {
		err = errors.Join(err, errors.New(w))
	}

	if err != nil {
		err = i18n.Errorf("report %s for %s: %w", t.name, app.Name, err)
	}

	return f.addError(errs, d, now, err)
}

// addError adds an error, unless it was returned before. The document is tried again when its input changes.
func (f *Folder) addError(errs []error, d document, now state, err error) []error {
	before := f.done[d].told
	now.told = ""
	if err != nil {
		now.told = err.Error()
		if now.told != before {
			errs = append(errs, err)
		}
	}

	f.done[d] = now
	return errs
}

func (f *Folder) write(app App, name string) (warnings []string, err error) {
	text, err := os.ReadFile(filepath.Join(f.Templates, filepath.FromSlash(name)))
	if err != nil {
		return nil, err
	}

	out, warnings, err := Fill(string(text), app)
	if err != nil {
		return warnings, err
	}

	to := path.Join(app.Name, strings.TrimSuffix(path.Base(name), suffix))
	if own := Directives(string(text))["output"]; own != "" {
		if to, err = f.place(strings.ReplaceAll(own, "${app}", app.Name)); err != nil {
			return warnings, err
		}
	}

	return warnings, f.replace(filepath.FromSlash(to), []byte(out))
}

// place validates the path that a template sets for its document. It must be below the Output folder.
func (f *Folder) place(name string) (string, error) {
	if filepath.IsAbs(name) {
		base, err := filepath.Abs(f.Output)
		if err == nil {
			name, err = filepath.Rel(base, name)
		}

		if err != nil {
			return "", err
		}
	}

	name = filepath.Clean(name)
	if !filepath.IsLocal(name) || name == "." {
		return "", i18n.Errorf("its output %s is not below %s", name, f.Output)
	}

	return name, nil
}

// replace writes a document atomically, unless its content is unchanged.
func (f *Folder) replace(name string, data []byte) error {
	if err := os.MkdirAll(f.Output, 0o755); err != nil {
		return err
	}

	root, err := os.OpenRoot(f.Output) // prevents symbolic links from leaving the folder
	if err != nil {
		return err
	}
	defer root.Close()

	if old, err := root.ReadFile(name); err == nil && bytes.Equal(old, data) {
		return nil
	}

	if err := root.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}

	draft := filepath.Join(filepath.Dir(name), "."+filepath.Base(name)+".new")
	if err := root.WriteFile(draft, data, 0o644); err != nil {
		return err
	}

	return root.Rename(draft, name)
}

// drop removes the documents of a deleted application, except those whose template sets the path (MG-83).
func (f *Folder) drop(errs []error, app string) []error {
	if err := os.RemoveAll(filepath.Join(f.Output, app)); err != nil {
		return f.addError(errs, document{app: app}, state{}, err)
	}

	delete(f.apps, app)

	for d := range f.done {
		if d.app == app {
			delete(f.done, d)
		}
	}

	return errs
}
