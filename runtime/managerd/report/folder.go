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
const templateExt = ".tpl"

// Folder keeps documents up to date: one for each template in a folder and each application. It is not safe for
// concurrent use.
type Folder struct {
	// Templates is the folder with the templates for all applications. A subfolder that is named after an application
	// holds templates for that application only (MG-81).
	Templates string
	// Output is the folder for documents. Their path is APPLICATION/NAME unless the template sets another one.
	// Nothing is written outside of Output (MG-82).
	Output string

	states map[document]documentState
	apps   map[string]bool // the applications that may have documents
}

// document identifies a document by application and template.
type document struct{ app, template string }

// documentState identifies the input from which a document was last generated, and holds the last error that was
// reported for it.
type documentState struct {
	version   uint64
	modified  time.Time
	size      int64
	lastError string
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
	if f.states == nil {
		f.states = map[document]documentState{}
	}

	errs := f.removeDeletedApps(apps)

	common, err := listTemplates(f.Templates, "")
	errs = f.recordResult(errs, document{}, documentState{}, err)
	if err != nil {
		return errs
	}

	for _, app := range apps {
		if app.Damaged {
			continue
		}

		own, err := listTemplates(f.Templates, app.Name)
		errs = f.recordResult(errs, document{app: app.Name}, documentState{}, err)
		for _, t := range append(own, common...) {
			errs = f.refreshDocument(errs, app, t)
		}
	}

	return errs
}

// removeDeletedApps removes the documents of the known applications that are not in apps.
func (f *Folder) removeDeletedApps(apps []App) (errs []error) {
	exists := map[string]bool{}
	for _, app := range apps {
		exists[app.Name] = true
		f.Adopt(app.Name)
	}

	for name := range f.apps {
		if !exists[name] {
			errs = f.removeDocuments(errs, name)
		}
	}

	return errs
}

// templateFile is a template in the folder of templates.
type templateFile struct {
	name string // relative to the folder of templates
	info fs.FileInfo
}

// listTemplates returns the templates that are directly in a subfolder of dir, or in dir itself if subfolder is "". A
// missing subfolder has no templates.
func listTemplates(dir, subfolder string) (list []templateFile, err error) {
	entries, err := os.ReadDir(filepath.Join(dir, subfolder))
	if errors.Is(err, fs.ErrNotExist) && subfolder != "" {
		return nil, nil
	}

	for _, e := range entries {
		if textfile.IsStray(e.Name()) {
			continue
		}

		if info, err := os.Stat(filepath.Join(dir, subfolder, e.Name())); err == nil &&
			info.Mode().IsRegular() && strings.HasSuffix(e.Name(), templateExt) {
			list = append(list, templateFile{path.Join(subfolder, e.Name()), info})
		}
	}

	return list, err
}

// refreshDocument writes one document, unless its input is unchanged. It returns errs with any new error appended.
func (f *Folder) refreshDocument(errs []error, app App, t templateFile) []error {
	d := document{app.Name, t.name}
	now := documentState{version: app.Version, modified: t.info.ModTime(), size: t.info.Size()}

	before := f.states[d]
	now.lastError = before.lastError
	if before == now {
		return errs
	}

	warnings, err := f.writeDocument(app, t.name)
	for _, w := range warnings {
		err = errors.Join(err, errors.New(w))
	}

	if err != nil {
		err = i18n.Errorf("report %s for %s: %w", t.name, app.Name, err)
	}

	return f.recordResult(errs, d, now, err)
}

// recordResult stores the state of a document, and appends err to errs unless the same error was returned last time. A
// failed document is tried again when its input changes.
func (f *Folder) recordResult(errs []error, d document, now documentState, err error) []error {
	before := f.states[d].lastError
	now.lastError = ""
	if err != nil {
		now.lastError = err.Error()
		if now.lastError != before {
			errs = append(errs, err)
		}
	}

	f.states[d] = now
	return errs
}

// writeDocument renders the named template for an application, and writes the result.
func (f *Folder) writeDocument(app App, name string) (warnings []string, err error) {
	text, err := os.ReadFile(filepath.Join(f.Templates, filepath.FromSlash(name)))
	if err != nil {
		return nil, err
	}

	out, warnings, err := Fill(string(text), app)
	if err != nil {
		return warnings, err
	}

	to := path.Join(app.Name, strings.TrimSuffix(path.Base(name), templateExt))
	if own := Directives(string(text))["output"]; own != "" {
		if to, err = f.checkOutputPath(strings.ReplaceAll(own, "${app}", app.Name)); err != nil {
			return warnings, err
		}
	}

	return warnings, f.writeIfChanged(filepath.FromSlash(to), []byte(out))
}

// checkOutputPath validates the path that a template sets for its document, and returns it relative to the Output
// folder. The path must be inside that folder.
func (f *Folder) checkOutputPath(name string) (string, error) {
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
func (f *Folder) writeIfChanged(name string, data []byte) error {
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
func (f *Folder) removeDocuments(errs []error, app string) []error {
	if err := os.RemoveAll(filepath.Join(f.Output, app)); err != nil {
		return f.recordResult(errs, document{app: app}, documentState{}, err)
	}

	delete(f.apps, app)

	for d := range f.states {
		if d.app == app {
			delete(f.states, d)
		}
	}

	return errs
}
