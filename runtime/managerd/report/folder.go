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

// templateExt is the file extension of templates.
const suffix = ".tpl"

// Folder keeps documents up to date: one for each template in a folder and each application. It is not safe for
// concurrent use.
type Folder struct {
	// Templates is the folder with the templates for all applications. A subfolder that is named after an application
	// holds templates for that application only (MG-81).
	Templates string
	// Output is the folder for documents. Their path is APPLICATION/NAME unless the template sets another one.
	// Nothing is written outside of Output (MG-82).
	Output string

	done map[document]state
	apps map[string]bool // the applications that may have documents
}

// document identifies a document by application and template.
type document struct{ app, template string }

// documentState identifies the input from which a document was last generated, and holds the last error that was
// reported for it.
type state struct {
	version  uint64
	modified time.Time
	size     int64
	told     string
}

// Adopt records that an application may have documents from a previous process. Refresh then removes them once the
// application is deleted, even if Refresh has never seen the application.
func (f *Folder) Adopt(app string) {
	if f.apps == nil {
		f.apps = map[string]bool{}
	}

	f.apps[app] = true
}

// Refresh writes the documents whose template or application has changed since the last call, and removes the documents
// of deleted applications (MG-83). It only returns errors that it has not returned before. An error does not affect the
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

// removeDeletedApps removes the documents of the known applications that are not in apps.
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

// templateFile is a template in the folder of templates.
type template struct {
	name string // relative to the folder of templates
	info fs.FileInfo
}

// listTemplates returns the templates that are directly in a subfolder of dir, or in dir itself if subfolder is "". A
// missing subfolder has no templates.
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

// refreshDocument writes one document, unless its input is unchanged. It returns errs with any new error appended.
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

// recordResult stores the state of a document, and appends err to errs unless the same error was returned last time. A
// failed document is tried again when its input changes.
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

// writeDocument renders the named template for an application, and writes the result.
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

// checkOutputPath validates the path that a template sets for its document, and returns it relative to the Output
// folder. The path must be inside that folder.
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

// writeIfChanged writes a document atomically, unless its content is unchanged.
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

// removeDocuments removes the documents of a deleted application, except those whose template sets the path (MG-83). It
// returns errs with any new error appended.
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
