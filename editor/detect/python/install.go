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
	toolCommand  string
	files, lines []string
	// needsSource is set if the lines need the whole project.
	needsSource bool
	// projectCommand installs the project itself. It is "" if the project is not a package.
	projectCommand string
	// addCommand installs the libraries that are appended to it.
	addCommand string
	// needsGit is set if a library comes from a repository, and hasStaleLock if the lock file lacks a library.
	needsGit, hasStaleLock bool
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
	p.installer.addCommand = pipInstall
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

// usePip reads a requirements file, and makes pip the installer of the project. The installer's commands first delete
// the lines that cannot be installed from the copies of the files in the image.
func (p *project) usePip(file string) {
	var r requirements
	p.readRequirements(file, &r)
	inst := &p.installer
	inst.name = "pip"
	inst.files = r.files
	inst.needsSource = r.local

	inst.lines = []string{createVenv}
	for _, name := range r.files {
		var script []string
		for _, at := range r.skipped {
			if at.File == name {
				script = append(script, fmt.Sprintf("%dd", at.Line))
			}
		}

		if script != nil { // tr also converts UTF-16, which pip freeze writes in PowerShell
			inst.lines = append(inst.lines,
				detect.Line(`tr -cd '\t\n -~' <%s | sed %s >kept`, name, strings.Join(script, ";")),
				detect.Line("mv kept %s", name))
		}
	}

	inst.lines = append(inst.lines, detect.Line(pipInstall+" -r %s", file))
}

// useUV follows uv's guide "Using uv in Docker".
func (p *project) useUV(m manifest) {
	p.declarePyprojectLibraries(m)
	local := p.readLockFile("uv.lock")
	inst := &p.installer

	tool := "uv"
	if version, _ := p.Declared(nil, "uv"); fullVersion.MatchString(version) {
		tool += "==" + version
	}

	inst.name = "uv"
	inst.toolCommand = installTool(tool)
	inst.files = []string{pyproject}
	inst.addCommand = "uv pip install --no-cache"

	sync := "uv sync --no-cache --no-dev --python python --no-python-downloads"
	if p.Has("uv.lock") {
		inst.files = append(inst.files, "uv.lock")
		if !inst.hasStaleLock {
			sync += " --frozen"
		}
	}

	uv := m.Tool.UV
	frozen := strings.HasSuffix(sync, "--frozen")
	hasUVSources := uv != nil && (uv.Workspace != nil || len(uv.Sources) > 0)
	resolvesFromSource := len(m.Project.Dynamic) > 0 || hasUVSources
	inst.needsSource = local || (!frozen && resolvesFromSource)

	inst.lines = []string{sync + " --no-install-project"}
	isUVPackage := uv != nil && uv.Package
	if m.BuildSystem != nil || isUVPackage {
		inst.projectCommand = sync + " --inexact"
	} else if len(m.Project.Dependencies)+len(m.Project.Dynamic) == 0 {
		inst.lines = []string{createVenv}
	}
}

// usePoetry installs into the virtual environment that VIRTUAL_ENV names (Poetry's manual, "Managing environments").
func (p *project) usePoetry(m manifest) {
	p.declarePyprojectLibraries(m)
	local := p.readLockFile("poetry.lock")
	inst := &p.installer
	inst.name = "Poetry"
	inst.toolCommand = installTool("poetry")
	inst.files = []string{pyproject}
	inst.lines = []string{"python -m venv .venv"}

	install := "poetry install --no-cache --only main --no-root"
	if p.Has("poetry.lock") {
		// Poetry refuses a lock file whose hash does not match the manifest. Locking again keeps the versions that
		// still fit.
		inst.files = append(inst.files, "poetry.lock")
		install = fmt.Sprintf("{ %s || { poetry lock --no-cache && %[1]s; }; }", install)
	}

	inst.lines = append(inst.lines, install)
	inst.needsSource = local ||
		slices.ContainsFunc(p.libraries, func(l library) bool { return strings.Contains(l.extras, `"path"`) })

	poetry := m.Tool.Poetry
	if poetry != nil && poetry.PackageMode != nil && !*poetry.PackageMode {
		return
	}

	name := m.Project.Name
	if poetry != nil {
		name = cmp.Or(name, poetry.Name)
	}
	if len(p.installedScripts(m)) > 0 || p.HasDir("src/"+moduleName(name)) {
		inst.projectCommand = "poetry install --no-cache --only-root"
	}
}

// moduleName returns the name under which a package is usually imported.
func moduleName(name string) string { return strings.ReplaceAll(normalizeName(name), "-", "_") }

// pipenvFile is a Pipfile (Pipenv's manual, "Pipfile & Pipfile.lock").
type pipenvFile struct {
	Packages map[string]any // a text or a table
	Requires struct {
		Version string `toml:"python_version"`
		Full    string `toml:"python_full_version"`
	}
}

// usePipenv reads the libraries of the Pipfile, and makes Pipenv the installer of the project. It uses Pipfile.lock
// only if that file has all libraries, and warns if it lacks one.
func (p *project) usePipenv() {
	var f pipenvFile
	p.TOML(pipfile, &f)
	p.WarnUnlessUTF8(pipfile, "Pipenv")
	p.declareTableLibraries(pipfile, f.Packages)

	var lock struct {
		Default map[string]struct{ Version string }
	}
	inst := &p.installer
	inst.name = "Pipenv"
	inst.toolCommand = installTool("pipenv")
	inst.files = []string{pipfile}
	inst.needsSource = slices.ContainsFunc(p.libraries, func(l library) bool {
		return strings.Contains(l.extras, `"path"`)
	})
	inst.needsGit = slices.ContainsFunc(p.libraries, func(l library) bool {
		return strings.Contains(l.extras, `"git"`)
	})
	inst.lines = []string{"python -m venv .venv"}
	locked := p.JSON("Pipfile.lock", &lock)

	var names []string
	for _, name := range slices.Sorted(maps.Keys(lock.Default)) {
		names = append(names, normalizeName(name))
	}

	at := slices.IndexFunc(p.libraries, func(l library) bool { return !slices.Contains(names, l.name) })
	if at >= 0 && locked {
		p.Warn(p.libraries[at].at, "Pipfile.lock lacks %s, so the build resolves all again; update that file",
			p.libraries[at].name)
		locked = false
	}

	if !locked {
		inst.lines = append(inst.lines, "PIP_NO_CACHE_DIR=1 pipenv install --skip-lock")
		return
	}

	for _, name := range slices.Sorted(maps.Keys(lock.Default)) {
		p.recordLockedVersion("Pipfile.lock", name, strings.TrimPrefix(lock.Default[name].Version, "=="))
	}

	inst.files = append(inst.files, "Pipfile.lock")
	inst.lines = append(inst.lines, "PIP_NO_CACHE_DIR=1 pipenv sync")
}

var (
	installRequires = regexp.MustCompile(`(?s)install_requires\s*=\s*\[((?:[^\[\]]|\[[^\]]*\])*)\]`)
	quotedText      = regexp.MustCompile(`"([^"\n]+)"|'([^'\n]+)'`)
)

// usePackage installs the dependencies of a pyproject.toml or a setup.py with pip.
func (p *project) usePackage(m manifest) {
	p.declarePyprojectLibraries(m)
	inst := &p.installer
	inst.name = "pip"
	inst.lines = []string{createVenv}

	if list := installRequires.FindStringSubmatch(p.Text("setup.py")); list != nil {
		for _, item := range quotedText.FindAllStringSubmatch(list[1], -1) {
			p.declareLibrary(item[1]+item[2], p.Find("setup.py", item[0]))
		}
	}

	if list := m.Project.Dependencies; len(list) > 0 {
		inst.lines = append(inst.lines, pipInstall+detect.Line(strings.Repeat(" %s", len(list)), list...))
		inst.needsGit = strings.Contains(strings.Join(list, " "), "git+")
	}

	isPackage := m.BuildSystem != nil || p.Has("setup.py") || len(m.Project.Scripts) > 0
	if isPackage || slices.Contains(m.Project.Dynamic, "dependencies") {
		inst.projectCommand = pipInstall + " -e ."
	}
}
