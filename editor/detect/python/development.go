package python

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// developmentFiles are the usual names of the requirements files with development dependencies.
var developmentFiles = strings.Fields(`requirements-dev.txt requirements_dev.txt requirements.dev.txt dev-requirements.txt
	requirements-test.txt requirements_test.txt test-requirements.txt requirements/dev.txt requirements/development.txt
	requirements/local.txt requirements/test.txt`)

// developmentGroups are the usual names of the dependency groups and the extras with development dependencies.
var developmentGroups = []string{"dev", "test", "tests", "testing"}

// developmentTables are the tables of a pyproject.toml with development dependencies.
type developmentTables struct {
	Project struct {
		Extras map[string][]string `toml:"optional-dependencies"`
	}
	Groups map[string][]any `toml:"dependency-groups"` // An item is a specifier, or a table that includes a group.
	Tool   struct {
		UV struct {
			Dev []string `toml:"dev-dependencies"`
		}
		Poetry struct {
			Dev   map[string]any `toml:"dev-dependencies"`
			Group map[string]struct{ Dependencies map[string]any }
		}
	}
}

var (
	testFile     = regexp.MustCompile(`(^|/)(test[^/]*|[^/]*_test)\.py$`)
	testFunction = regexp.MustCompile(`(?m)^\s*(async )?def test`)
)

// describeDevelopment returns the image with the development dependencies, and the tests. The program keeps its usual
// command, because a restart by live reload is as fast as the reloader of a framework, and loses no request.
func (p *project) describeDevelopment() detect.Development {
	dev := *p
	dev.Project = p.Scratch()
	dev.libraries = slices.Clone(p.libraries)

	declared, hasDeclared := dev.installDevelopmentLibraries()
	test := dev.findTests()
	lacksPytest := test != nil && slices.Contains(test.Command, "pytest") && !dev.usesLibrary("pytest")

	createsVenv := lacksPytest && len(p.installer.lines)+len(p.addedLibraries) == 0
	dev.developmentSteps = detect.Steps(declared,
		detect.If(createsVenv, detect.Run(createVenv)),
		detect.If(lacksPytest, detect.Run(p.installer.addCommand+" pytest")))

	result := detect.Development{Live: hasDeclared, CanRun: detect.AnyCommand, Test: test}
	if hasDeclared || lacksPytest {
		result.Stages = dev.imageStages()
	}

	return result
}

// installDevelopmentLibraries declares the development dependencies, and returns the steps that add them to the other
// libraries. found is false if the project has none.
func (p *project) installDevelopmentLibraries() (steps detect.Step, found bool) {
	var tables developmentTables
	p.TOML(pyproject, &tables)

	switch p.installer.name {
	case "uv":
		return p.installWithUV(tables)
	case "Poetry":
		return p.installWithPoetry(tables)
	case "Pipenv":
		return p.installWithPipenv()
	}

	if files := p.Glob(developmentFiles...); len(files) > 0 && len(p.installer.lines) > 0 {
		return p.installFiles(files), true
	}

	specifiers, _ := p.declareGroups(tables)
	line := detect.Line(pipInstall+strings.Repeat(" %s", len(specifiers)), specifiers...)
	found = len(specifiers) > 0 && len(p.installer.lines) > 0

	return detect.If(found, detect.Run(line)), found
}

// declareGroups declares the libraries of the development groups and extras. It returns their specifiers, and the
// options with which uv installs them.
func (p *project) declareGroups(t developmentTables) (specifiers, options []string) {
	specifiers = slices.Clone(t.Tool.UV.Dev)
	for _, name := range developmentGroups {
		for _, item := range t.Groups[name] {
			if specifier, isText := item.(string); isText {
				specifiers = append(specifiers, specifier)
			}
		}

		if len(t.Groups[name]) > 0 {
			options = append(options, "--group "+name)
		}

		if extra := t.Project.Extras[name]; len(extra) > 0 {
			specifiers = append(specifiers, extra...)
			options = append(options, "--extra "+name)
		}
	}

	for _, specifier := range specifiers {
		p.declareLibrary(specifier, detect.Place{File: pyproject})
	}

	return specifiers, options
}

func (p *project) installWithUV(t developmentTables) (steps detect.Step, found bool) {
	specifiers, options := p.declareGroups(t)
	sync := p.installer.lines[0]
	if len(specifiers)+len(options) == 0 || sync == createVenv {
		return detect.Step{}, false
	}

	words := append([]string{strings.Replace(sync, " --no-dev", "", 1), "--inexact"}, options...)
	return detect.Run(strings.Join(words, " ")), true
}

// installWithPoetry installs all groups that are not optional, as poetry install does for a developer.
func (p *project) installWithPoetry(t developmentTables) (steps detect.Step, found bool) {
	poetry := t.Tool.Poetry
	p.declareTableLibraries(pyproject, poetry.Dev)

	for _, name := range slices.Sorted(maps.Keys(poetry.Group)) {
		p.declareTableLibraries(pyproject, poetry.Group[name].Dependencies)
	}

	t.Project.Extras = nil // Poetry installs no extra by default.
	specifiers, _ := p.declareGroups(t)
	found = len(poetry.Dev)+len(poetry.Group)+len(specifiers) > 0

	return detect.If(found, detect.Run("poetry install --no-cache --no-root")), found
}

func (p *project) installWithPipenv() (steps detect.Step, found bool) {
	var f struct {
		Dev map[string]any `toml:"dev-packages"`
	}

	p.TOML(pipfile, &f)
	p.declareTableLibraries(pipfile, f.Dev)
	found = len(f.Dev) > 0

	return detect.If(found, detect.Run(p.installer.lines[len(p.installer.lines)-1]+" --dev")), found
}

// installFiles declares the libraries of requirements files, and returns the steps that install them.
func (p *project) installFiles(files []string) detect.Step {
	r := requirements{files: slices.Clone(p.installer.files)}
	for _, name := range files {
		p.readRequirements(name, &r)
	}

	sources := detect.CopyInPlace(r.files[len(p.installer.files):]...)
	if r.local {
		sources = detect.Copy(".", ".")
	}

	return detect.Steps(sources, detect.Run(detect.Line(pipInstall+strings.Repeat(" -r %s", len(files)), files...)))
}

// findTests returns how the tests run, or nil if no file defines a test. pytest also runs the tests of unittest.
func (p *project) findTests() *detect.Test {
	definesTest := func(name string) bool { return testFile.MatchString(name) && testFunction.MatchString(p.Code(name)) }
	if !slices.ContainsFunc(p.Files, definesTest) {
		return nil
	}

	pytest := &detect.Test{Command: []string{"python", "-m", "pytest"}}
	manage := p.Glob("manage.py", "*/manage.py")
	if len(manage) == 0 || !slices.Contains(p.desc.Summary, "Django") {
		return pytest
	}

	dir := strings.TrimPrefix(path.Dir(manage[0]), ".")
	if p.usesLibrary("pytest-django") {
		pytest.Dir = dir
		pytest.CreatesDatabase = true
		return pytest
	}

	return &detect.Test{Command: []string{"python", "manage.py", "test", "--noinput"}, Dir: dir, CreatesDatabase: true}
}
