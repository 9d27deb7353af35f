package edit

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing/fstest"

	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/textfile"
)

const procfile = packages.Procfile

// process is a line of a Procfile.
type process struct{ name, command string }

// parseProcfile parses lines "NAME: COMMAND". file is its name in errors.
func parseProcfile(file, text string) (list []process, err error) {
	for _, e := range packages.ParseProcfile(text) {
		if camel(e.Name) == "" {
			return nil, fmt.Errorf("%s:%d is no process; write NAME: COMMAND, such as web: python3 app.py", file, e.Line)
		}
		if slices.ContainsFunc(list, func(p process) bool { return strings.EqualFold(camel(p.name), camel(e.Name)) }) {
			return nil, fmt.Errorf("%s:%d: the process %s is there already", file, e.Line, e.Name)
		}
		if lower := strings.ToLower(e.Name); e.Name != lower && (lower == web || lower == release) {
			return nil, fmt.Errorf("%s:%d: write %s in small letters", file, e.Line, e.Name)
		}
		list = append(list, process{e.Name, e.Command})
	}
	if len(list) == 0 {
		return nil, fmt.Errorf("%s has no process; write one, such as web: python3 app.py", file)
	}
	return list, nil
}

// camel returns a name as part of that of a component: SendMail for send-mail.
func camel(name string) string {
	var out strings.Builder
	for _, word := range words(name) {
		out.WriteString(strings.ToUpper(word[:1]) + word[1:])
	}
	return out.String()
}

// local are the patterns of files that belong to a developer's computer.
var local = []string{".env", ".venv/", "venv/", "node_modules/", "__pycache__/"}

// ignoreLocal keeps local files from machines.
func (d *Draft) ignoreLocal() {
	text := d.text(recipe.IgnoreFile)
	missing := slices.DeleteFunc(slices.Clone(local), func(pattern string) bool {
		return slices.ContainsFunc(strings.Fields(text), func(line string) bool { return strings.TrimPrefix(line, "!") == pattern })
	})
	if len(missing) == 0 {
		return
	}
	if text != "" && !strings.HasSuffix(text, "\n") {
		text += "\n"
	}
	d.setText(recipe.IgnoreFile, text+"# Not sent to machines.\n"+strings.Join(missing, "\n")+"\n")
}

// sourceFolder returns the folder of an application with its Procfile, relative to the model. One outside is copied in.
func (d *Draft) sourceFolder(a App) (string, error) {
	if o := d.Model().Overlays[a.Name]; a.Source == "" && o != nil && o.Source != "" {
		return o.Source, nil
	}
	if a.Source == "" {
		for _, dir := range []string{"src", "."} {
			if d.files.exists(path.Join(dir, procfile)) {
				return dir, nil
			}
		}
		return "", errors.New("the application has no Procfile, also not in src; name its folder with --source")
	}
	from := strings.TrimSuffix(filepath.Clean(a.Source), string(filepath.Separator)+procfile)
	if from == procfile {
		from = "."
	}
	if !filepath.IsAbs(from) {
		from = filepath.Join(d.dir, from)
	}
	if _, err := os.Stat(filepath.Join(from, procfile)); err != nil {
		return "", missingProcfile(from)
	}
	top, err1 := resolved(d.dir)
	from, err2 := resolved(from)
	inside, err := filepath.Rel(top, from)
	if err := errors.Join(err, err1, err2); err != nil {
		return "", err
	}
	if inside = filepath.ToSlash(inside); !fs.ValidPath(inside) {
		return d.copySource(from, top, a.Name)
	}
	if first, _, _ := strings.Cut(inside, "/"); load.OutsideSource(first) {
		return "", fmt.Errorf("%s belongs to the model; move the source to a folder of its own, such as src", first)
	}
	return inside, nil
}

func resolved(dir string) (string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(dir)
}

func missingProcfile(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("there is no folder %s", dir)
	}
	for _, e := range entries {
		if strings.EqualFold(stemOf(e.Name()), procfile) {
			return fmt.Errorf("%s has a file %s; rename it to %s", dir, e.Name(), procfile)
		}
	}
	return fmt.Errorf("%s has no Procfile; write one with a line such as web: python3 app.py", dir)
}

// copySource copies a folder outside of the application into it, without the application itself and local files.
func (d *Draft) copySource(from, top, name string) (string, error) {
	to := "src"
	if d.files.exists(to) {
		if to = identifier(name) + "-src"; d.files.exists(to) {
			return "", fmt.Errorf("%s is outside of the application, and its copy %s exists; name that with --source", from, to)
		}
	}
	rules, _ := recipe.ReadIgnore(fstest.MapFS{recipe.IgnoreFile: {Data: []byte(strings.Join(local, "\n"))}}) // they are valid
	fsys, count, left := os.DirFS(from), 0, int64(recipe.MaxBytes)
	err := fs.WalkDir(fsys, ".", func(name string, e fs.DirEntry, err error) error {
		switch skipped := err == nil && (rules.Skips(name, e.IsDir()) || filepath.Join(from, name) == top); {
		case skipped && e.IsDir():
			return fs.SkipDir
		case err != nil || skipped || e.IsDir():
			return err
		case !e.Type().IsRegular():
			return fmt.Errorf("%s is a link or a special file, which machines cannot get", filepath.Join(from, name))
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		if count, left = count+1, left-info.Size(); count > recipe.MaxFiles || left < 0 {
			return fmt.Errorf("%s has more than %d files or %d MiB", from, recipe.MaxFiles, recipe.MaxBytes>>20)
		}
		data, err := fs.ReadFile(fsys, name)
		d.files.write(path.Join(to, name), data, info.Mode().Perm()|0o600)
		return err
	})
	d.loaded, d.copies = nil, append(d.copies, to)
	d.note("%s is outside of the application, so it was copied to %s: edit the files there from now on", from, to)
	return to, err
}

// runtimes are the Debian packages for a source folder that has one of these files, or a command with this word.
var runtimes = []struct{ files, words, packages string }{
	{"requirements.txt pyproject.toml manage.py", "python3", "python3"},
	{"", "python", "python3 python-is-python3"},
	{"", "gunicorn", "gunicorn"},
	{"", "uvicorn", "uvicorn"},
	{"", "flask", "python3-flask"},
	{"", "celery", "celery"},
	{"package.json", "node nodejs", "nodejs"},
	{"", "npm npx", "nodejs npm"},
	{"", "ruby", "ruby"},
	{"", "php", "php-cli"},
	{"", "java", "default-jre-headless"},
}

// debianPackages returns what the processes of a source folder need, sorted.
func (d *Draft) debianPackages(dir string, processes []process) (list []string) {
	var used []string
	for _, p := range processes {
		used = append(used, strings.FieldsFunc(p.command, func(r rune) bool { return strings.ContainsRune(" \t;&|()", r) })...)
	}
	for _, r := range runtimes {
		if slices.ContainsFunc(strings.Fields(r.files), func(file string) bool { return d.files.exists(path.Join(dir, file)) }) ||
			slices.ContainsFunc(strings.Fields(r.words), func(word string) bool { return slices.Contains(used, word) }) {
			list = append(list, strings.Fields(r.packages)...)
		}
	}
	for _, e := range packages.ParseAptfile(textfile.Plain(d.text(path.Join(dir, packages.Aptfile)))) {
		list = append(list, e.Name)
	}
	return list
}

// noteDependencies names a list of libraries that nothing installs.
func (d *Draft) noteDependencies(dir string) {
	for _, file := range []string{"requirements.txt", "package.json", "Gemfile"} {
		if d.files.exists(path.Join(dir, file)) && !d.files.exists(path.Join(dir, "build")) {
			d.note("nothing installs what %s lists: name Debian packages with --packages, or write a script %s",
				path.Join(dir, file), path.Join(dir, "build"))
		}
	}
}
