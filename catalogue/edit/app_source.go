package edit

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/textfile"
)

// labDotenv is the recipe value that gives the lab the variables of .env, without sending the file to machines.
const labDotenv = image.Lab + image.Optional + ".env"

// writeSettings writes the source folder and the Debian packages into the recipe of an application.
func (d *Draft) writeSettings(p *program) {
	file := recipeOf(p.Name)
	text := withKey(d.text(file), load.KeySource, p.Source)
	if p.previousForm != SourceForm {
		text = withKey(text, load.KeySourceFiles, load.GitFiles)
		text = withKey(text, image.KeyEnvFiles, labDotenv)
	} else if p.hasFile(".env") && properties.Parse(text).Value(image.KeyEnvFiles) == "" {
		d.note("to give the lab the variables of .env, write %s = %s into %s", image.KeyEnvFiles, labDotenv, file)
	}

	have := d.declaredPackages(p.Name)
	all := slices.Concat(have, p.runtimePackages(), p.aptPackages(), p.Packages)
	slices.Sort(all)
	all = slices.Compact(all)
	if len(all) > len(have) {
		text = withKey(text, load.KeyPackages, strings.Join(all, ", "))
	}

	d.setText(file, text)
}

// declaredPackages returns the Debian packages that are listed in the component's own recipe.
func (d *Draft) declaredPackages(component string) []string {
	f := properties.Parse(d.text(recipeOf(component)))
	return strings.Fields(strings.ReplaceAll(f.Value(load.KeyPackages), ",", " "))
}

// runtimes lists the Debian packages that a program needs if its folder has one of the files, or if one of its commands
// contains one of the words.
var runtimes = []struct{ files, words, packages string }{
	{"requirements.txt pyproject.toml manage.py", "python3", "python3"},
	{"", "python", "python3 python-is-python3"},
	{"", "venv", "python3-venv"},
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

// runtimePackages returns the Debian packages that the files and the commands of a program suggest.
func (p *program) runtimePackages() (list []string) {
	list = packagesFor(p.buildScript())
	for _, line := range p.processes {
		list = append(list, packagesFor(line.command)...)
	}

	for _, r := range runtimes {
		if slices.ContainsFunc(strings.Fields(r.files), p.hasFile) {
			list = append(list, strings.Fields(r.packages)...)
		}
	}

	if list == nil && p.previousForm != SourceForm && p.description != nil { // a script may call the runtime
		fallback := p.description.Stages[0].Fallback
		return fallback[:min(1, len(fallback))]
	}

	return list
}

// packagesFor returns the Debian packages that provide the programs used in the given shell commands.
func packagesFor(commands string) (list []string) {
	used := strings.FieldsFunc(commands, func(r rune) bool { return strings.ContainsRune(" \t\n;&|()", r) })
	for _, r := range runtimes {
		if slices.ContainsFunc(strings.Fields(r.words), func(word string) bool { return slices.Contains(used, word) }) {
			list = append(list, strings.Fields(r.packages)...)
		}
	}
	return list
}

// aptPackages returns the packages of the Aptfile.
func (p *program) aptPackages() (list []string) {
	for _, e := range packages.ParseAptfile(textfile.Plain(p.readText(packages.Aptfile))) {
		list = append(list, e.Name)
	}
	return list
}

// buildScript returns the text of the script that the app package runs at each deployment, or "" if the program has
// none.
func (p *program) buildScript() string {
	for _, name := range []string{"roboconf-build", "build"} {
		info, err := fs.Stat(p.fsys, name)
		if err != nil || !info.Mode().IsRegular() {
			continue
		}

		if text := p.readText(name); info.Mode()&0o111 != 0 || strings.HasPrefix(text, "#!") {
			return text
		}
	}

	return ""
}

// localFilePatterns match the files that should stay on the developer's computer.
var localFilePatterns = []string{".env", ".venv/", "venv/", "node_modules/", "__pycache__/"}

// localIgnores is the content of the ignore file that is created for a program.
var localIgnores = "# Not sent to machines.\n" + strings.Join(localFilePatterns, "\n") + "\n"

// ignoreLocalFiles creates an ignore file that keeps local files off the machines, if the source has no ignore rules
// and is not in a repository. Otherwise it only adds a note for each local file that machines will receive, because the
// file may be committed on purpose.
func (d *Draft) ignoreLocalFiles(p *program) {
	file := path.Join(p.Source, gitfiles.IgnoreFile)
	_, noRepository := os.Lstat(filepath.Join(gitfiles.WorkTree(p.dir), ".git"))
	if fs.ValidPath(file) && !p.hasFile(".gitignore") && noRepository != nil &&
		d.createIfMissing(file, localIgnores) {
		return
	}

	for _, pattern := range localFilePatterns {
		if pattern == ".env" { // the recipes handle it with labDotenv
			continue
		}

		if p.project.Has(pattern) || p.project.HasDir(strings.TrimSuffix(pattern, "/")) {
			d.note("machines get %s; to keep it from them, list it in %s", path.Join(p.Source, pattern), file)
		}
	}
}
