package python

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// installer describes how the libraries are installed into the virtual environment.
type installer struct {
	name string
	// toolCommand installs the installer itself, and lines install the libraries listed in files.
	tool         string
	files, lines []string
	// needsSource is set if the lines need the whole project.
	needsSource bool
	// projectCommand installs the project itself. It is "" if the project is not a package.
	own string
	// addCommand installs the libraries that are appended to it.
	add string
	// needsGit is set if a library comes from a repository, and hasStaleLock if the lock file lacks a library.
	git, stale bool
}

const (
	// createVenv uses the pip of the base image, because a copy of it would take seconds and megabytes.
	createVenv = "python -m venv --without-pip --system-site-packages .venv"
	pipInstall = "python -m pip install --no-cache-dir"
)

// installTool returns the line that installs a tool for the user, outside of the virtual environment.
func installTool(requirement string) string {
	return detect.Line("PIP_BREAK_SYSTEM_PACKAGES=1 "+pipInstall+" --user %s", requirement)
}

// chooseInstaller picks the installer and reads the libraries. A lock file takes precedence, then a requirements file,
// because many projects have a pyproject.toml only for their tools.
func (p *project) chooseInstaller(m manifest) {
	p.installer.add = pipInstall
	file := p.First("requirements.txt", "requirements/production.txt", "requirements/prod.txt", "requirements-prod.txt",
		"requirements/base.txt", "requirements/common.txt")
	if strings.HasPrefix(p.Manifest, "requirement") && (p.Chosen || file == "") {
		file = p.Manifest
	}

	userChose := func(name string) bool { return p.Chosen && p.Manifest == name }
	prefersPipfile := file == "" || p.Has("Pipfile.lock") || userChose(pipfile)

	switch {
	case userChose(file):
		p.usePip(file)
	case p.Has("uv.lock") && p.Has(pyproject):
		p.useUV(m)
	case p.Has("poetry.lock") && p.Has(pyproject):
		p.usePoetry(m)
	case p.Has(pipfile) && prefersPipfile:
		p.usePipenv()
	case file != "" && !userChose(pyproject):
		p.usePip(file)
	case m.Tool.Poetry != nil:
		p.usePoetry(m)
	case m.Tool.UV != nil:
		p.useUV(m)
	case m.Project.Name != "" || p.Has("setup.py"):
		p.usePackage(m)
	default:
		p.guessLibraries()
	}
}

func (p *project) usePip(file string) {
	var r requirements
	p.readRequirements(file, &r)
	i := &p.installer
	i.name = "pip"
	i.files = r.files
	i.needsSource = r.local

	i.lines = []string{createVenv}
	for _, name := range r.files {
		var script []string
		for _, at := range r.skipped {
			if at.File == name {
				script = append(script, fmt.Sprintf("%dd", at.Line))
			}
		}

		if script != nil { // tr also converts UTF-16, which pip freeze writes in PowerShell
			i.lines = append(i.lines,
				detect.Line(`tr -cd '\t\n -~' <%s | sed %s >kept`, name, strings.Join(script, ";")),
				detect.Line("mv kept %s", name))
		}
	}

	i.lines = append(i.lines, detect.Line(pipInstall+" -r %s", file))
}

// useUV follows uv's guide "Using uv in Docker".
func (p *project) useUV(m manifest) {
	p.declareAll(m)
	local := p.readLock("uv.lock")
	i := &p.installer

	tool := "uv"
	if version, _ := p.Declared(nil, "uv"); fullVersion.MatchString(version) {
		tool += "==" + version
	}

	i.name = "uv"
	i.tool = installTool(tool)
	i.files = []string{pyproject}
	i.add = "uv pip install --no-cache"

	sync := "uv sync --no-cache --no-dev --python python --no-python-downloads"
	if p.Has("uv.lock") {
		i.files = append(i.files, "uv.lock")
		if !i.stale {
			sync += " --frozen"
		}
	}

	uv := m.Tool.UV
	frozen := strings.HasSuffix(sync, "--frozen")
	hasUVSources := uv != nil && (uv.Workspace != nil || len(uv.Sources) > 0)
	resolvesFromSource := len(m.Project.Dynamic) > 0 || hasUVSources
	i.needsSource = local || (!frozen && resolvesFromSource)

	i.lines = []string{sync + " --no-install-project"}
	isUVPackage := uv != nil && uv.Package
	if m.BuildSystem != nil || isUVPackage {
		i.own = sync + " --inexact"
	} else if len(m.Project.Dependencies)+len(m.Project.Dynamic) == 0 {
		i.lines = []string{createVenv}
	}
}

// usePoetry installs into the virtual environment that VIRTUAL_ENV names (Poetry's manual, "Managing environments").
func (p *project) usePoetry(m manifest) {
	p.declareAll(m)
	local := p.readLock("poetry.lock")
	i := &p.installer
	i.name = "Poetry"
	i.tool = installTool("poetry")
	i.files = []string{pyproject}
	i.lines = []string{"python -m venv .venv"}

	install := "poetry install --no-cache --only main --no-root"
	if p.Has("poetry.lock") {
		// Poetry refuses a lock file whose hash does not match the manifest. Locking again keeps the versions that
		// still fit.
		i.files = append(i.files, "poetry.lock")
		install = fmt.Sprintf("{ %s || { poetry lock --no-cache && %[1]s; }; }", install)
	}

	i.lines = append(i.lines, install)
	i.needsSource = local ||
		slices.ContainsFunc(p.libraries, func(l library) bool { return strings.Contains(l.extras, `"path"`) })

	poetry := m.Tool.Poetry
	if poetry != nil && poetry.PackageMode != nil && !*poetry.PackageMode {
		return
	}

	name := m.Project.Name
	if poetry != nil {
		name = cmp.Or(name, poetry.Name)
	}
	if len(p.scripts(m)) > 0 || p.HasDir("src/"+moduleName(name)) {
		i.own = "poetry install --no-cache --only-root"
	}
}

// moduleName returns the name under which a package is usually imported.
func moduleName(name string) string { return strings.ReplaceAll(normal(name), "-", "_") }

// pipenvFile is a Pipfile (Pipenv's manual, "Pipfile & Pipfile.lock").
type pipenvFile struct {
	Packages map[string]any // a text or a table
	Requires struct {
		Version string `toml:"python_version"`
		Full    string `toml:"python_full_version"`
	}
}

func (p *project) usePipenv() {
	var f pipenvFile
	p.TOML(pipfile, &f)
	p.WarnUnlessUTF8(pipfile, "Pipenv")
	p.declareTable(pipfile, f.Packages)

	var lock struct {
		Default map[string]struct{ Version string }
	}
	i := &p.installer
	i.name = "Pipenv"
	i.tool = installTool("pipenv")
	i.files = []string{pipfile}
	i.needsSource = slices.ContainsFunc(p.libraries, func(l library) bool {
		return strings.Contains(l.extras, `"path"`)
	})
	i.git = slices.ContainsFunc(p.libraries, func(l library) bool { return strings.Contains(l.extras, `"git"`) })
	i.lines = []string{"python -m venv .venv"}
	locked := p.JSON("Pipfile.lock", &lock)

	var names []string
	for _, name := range slices.Sorted(maps.Keys(lock.Default)) {
		names = append(names, normal(name))
	}

	at := slices.IndexFunc(p.libraries, func(l library) bool { return !slices.Contains(names, l.name) })
	if at >= 0 && locked {
		p.Warn(p.libraries[at].at, "Pipfile.lock lacks %s, so the build resolves all again; update that file",
			p.libraries[at].name)
		locked = false
	}

	if !locked {
		i.lines = append(i.lines, "PIP_NO_CACHE_DIR=1 pipenv install --skip-lock")
		return
	}

	for _, name := range slices.Sorted(maps.Keys(lock.Default)) {
		p.lock("Pipfile.lock", name, strings.TrimPrefix(lock.Default[name].Version, "=="))
	}

	i.files = append(i.files, "Pipfile.lock")
	i.lines = append(i.lines, "PIP_NO_CACHE_DIR=1 pipenv sync")
}

var (
	installRequires = regexp.MustCompile(`(?s)install_requires\s*=\s*\[((?:[^\[\]]|\[[^\]]*\])*)\]`)
	quotedText      = regexp.MustCompile(`"([^"\n]+)"|'([^'\n]+)'`)
)

// usePackage installs the dependencies of a pyproject.toml or a setup.py with pip.
func (p *project) usePackage(m manifest) {
	p.declareAll(m)
	i := &p.installer
	i.name = "pip"
	i.lines = []string{createVenv}

	if list := installRequires.FindStringSubmatch(p.Text("setup.py")); list != nil {
		for _, item := range quotedText.FindAllStringSubmatch(list[1], -1) {
			p.declare(item[1]+item[2], p.Find("setup.py", item[0]))
		}
	}

	if list := m.Project.Dependencies; len(list) > 0 {
		i.lines = append(i.lines, pipInstall+detect.Line(strings.Repeat(" %s", len(list)), list...))
		i.git = strings.Contains(strings.Join(list, " "), "git+")
	}

	isPackage := m.BuildSystem != nil || p.Has("setup.py") || len(m.Project.Scripts) > 0
	if isPackage || slices.Contains(m.Project.Dynamic, "dependencies") {
		i.own = pipInstall + " -e ."
	}
}
