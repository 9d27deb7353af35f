// Package scaffold creates the folder of a new application.
package scaffold

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/samples"
)

// modelFolders are created in every new application.
var modelFolders = []string{"descriptor", "graph", "instances", "commands", "rules.autonomic", "probes"}

// gitAttributes is the .gitattributes file of a new model. With core.autocrlf, git would otherwise give each colleague
// different bytes, and so a different version of every recipe (gitattributes(5)).
const gitAttributes = "# Line ends are part of the version of a recipe, so they are LF on every system.\n" +
	"* text=auto eol=lf\n"

// DefaultSample is what a new application contains by default.
const DefaultSample = "hello"

// CreateFromSample copies a sample into dir and names the new application after that folder.
func CreateFromSample(dir, from string) error {
	sample, err := samples.Find(from)
	if err != nil {
		return err
	}

	if err := CopySample(dir, sample, filepath.Base(dir)); err != nil {
		return i18n.Errorf("create %s: %w", dir, err)
	}

	return nil
}

// CreateEmptyWithParents is like Empty, but also creates missing parent folders, because the workbench has no other way
// to create them. After an error, it removes the folders that it created.
func CreateEmptyWithParents(dir string) (err error) {
	missing := missingParents(dir)
	defer func() {
		for _, parent := range missing {
			if err != nil {
				_ = os.Remove(parent) // the folder stays if another program has used it since
			}
		}
	}()

	if err := os.MkdirAll(filepath.Dir(dir), 0o777); err != nil {
		return i18n.Errorf("create %s: %w", dir, errors.Unwrap(err))
	}

	if err := createEmpty(dir, filepath.Base(dir)); err != nil {
		return i18n.Errorf("create %s: %w", dir, err)
	}

	return nil
}

// missingParents returns the folders above a path that do not exist, the deepest first.
func missingParents(dir string) []string {
	parent := filepath.Dir(dir)
	if _, err := os.Lstat(parent); parent == dir || !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return append([]string{parent}, missingParents(parent)...)
}

// CopySample copies a sample into dir under the given application name. An empty name keeps the name of the sample.
func CopySample(dir string, sample samples.Sample, name string) error {
	return createAtomically(dir, name, func(tmp string) error {
		if err := copyFiles(tmp, sample.FS); err != nil || name == "" {
			return err
		}
		return personalizeSample(tmp, sample.Name, name)
	})
}

// personalizeSample puts the application's name into the README title and the target IDs of a copied sample. Otherwise
// all copies would share the IDs by which the manager knows their targets. As a new application, the copy also gets the
// newest Debian.
func personalizeSample(dir, sample, name string) error {
	files, err := filepath.Glob(filepath.Join(dir, "graph", "*", "target.properties"))
	if err != nil {
		return err
	}

	id := cmp.Or(strings.Trim(notInID.ReplaceAllString(strings.ToLower(name), "-"), "-"), "application")
	id = model.TargetID(id) // this leaves room for "-docker"

	const containers = "\nhandler = docker\n"
	replacer := strings.NewReplacer("id = "+sample+"-", "id = "+id+"-", "for the "+sample+" sample", "for "+name,
		"# "+sample+"\n", "# "+name+"\n",
		containers+debian.Key+" = 12\n", containers+debian.Newest.Line(), containers, containers+debian.Newest.Line())
	for _, file := range append(files, filepath.Join(dir, "README.md")) {
		text, err := os.ReadFile(file)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}

		if err == nil {
			err = os.WriteFile(file, []byte(replacer.Replace(string(text))), 0o644)
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// notInID matches characters that are not allowed in the ID of a target.
var notInID = regexp.MustCompile(`[^a-z0-9]+`)

// createAtomically fills and checks a temporary folder, then moves it to dir, so that an error leaves nothing behind.
func createAtomically(dir, name string, fill func(dir string) error) error {
	if _, err := os.Lstat(dir); err == nil {
		return i18n.Errorf("it already exists; choose another name")
	} else if !errors.Is(err, fs.ErrNotExist) {
		return errors.Unwrap(err)
	}

	tmp, err := os.MkdirTemp(filepath.Dir(filepath.Clean(dir)), ".roboconf-new-*")
	if err != nil {
		return errors.Unwrap(err)
	}
	defer os.RemoveAll(tmp) // after the move there is nothing to remove

	if err := makeFolders(tmp); err != nil {
		return err
	}

	if err := os.WriteFile(filepath.Join(tmp, ".gitattributes"), []byte(gitAttributes), 0o644); err != nil {
		return err
	}

	if err := fill(tmp); err != nil {
		return err
	}

	if name != "" {
		if err := setAppName(tmp, name); err != nil {
			return err
		}
	}

	return os.Rename(tmp, dir)
}

func makeFolders(dir string) error {
	for _, name := range modelFolders {
		if err := os.Mkdir(filepath.Join(dir, name), 0o755); err != nil {
			return err
		}
	}
	return os.Chmod(dir, 0o755)
}

// copyFiles writes all files and folders of from into dir, and overwrites existing files. A new file that begins with
// "#!" is made executable.
func copyFiles(dir string, from fs.FS) error {
	return fs.WalkDir(from, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		to := filepath.Join(dir, filepath.FromSlash(path))

		if d.IsDir() {
			return os.MkdirAll(to, 0o755)
		}

		text, err := fs.ReadFile(from, path)
		if err != nil {
			return err
		}

		// Embedded files have no modes.
		mode := fs.FileMode(0o644)
		if strings.HasPrefix(string(text), "#!") {
			mode = 0o755
		}

		return os.WriteFile(to, text, mode)
	})
}

var nameLine = regexp.MustCompile(`(?m)^name = .*$`)

// setAppName sets the name in the application's descriptor. It returns an error if the name is invalid.
func setAppName(dir, name string) error {
	file := filepath.Join(dir, "descriptor", "application.properties")
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}

	text = nameLine.ReplaceAllLiteral(text, []byte("name = "+name))
	if err := os.WriteFile(file, text, 0o644); err != nil {
		return err
	}

	_, problems := check.Dir(os.DirFS(dir), load.Options{})
	for _, p := range problems {
		if p.Level() == diag.Severe {
			return i18n.Errorf(diag.Translatable(p.Message))
		}
	}

	return nil
}

// CreateFromCompose creates an application that was converted from Compose files. Its README contains the conversion
// report.
func CreateFromCompose(dir string, app *compose.Application, lang diag.Language) error {
	files := fileTexts(app)
	files["README.md"] = locale.In(lang, readmeText(app))
	if err := createAtomically(dir, app.Name, func(tmp string) error { return writeFiles(tmp, files) }); err != nil {
		return i18n.Errorf("create %s: %w", dir, err)
	}

	return nil
}

// fileTexts returns the text of each file of an application by its name.
func fileTexts(app *compose.Application) map[string]string {
	texts := map[string]string{}
	for _, f := range app.Files {
		texts[f.Name] = f.Text
	}
	return texts
}

func writeFiles(dir string, files map[string]string) error {
	for name, text := range files { // the order does not matter, because the names differ
		to := filepath.Join(dir, filepath.FromSlash(name))
		if err := errors.Join(os.MkdirAll(filepath.Dir(to), 0o755), os.WriteFile(to, []byte(text), 0o644)); err != nil {
			return err
		}
	}
	return nil
}
