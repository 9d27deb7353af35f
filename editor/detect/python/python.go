// Package python describes projects in Python: with requirements.txt, pyproject.toml, uv, Poetry or Pipenv, or without
// any of them.
package python

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

var programs = strings.Fields("python python3 gunicorn uvicorn hypercorn daphne granian waitress-serve flask fastapi celery " +
	"streamlit uv poetry pipenv")

// Language is Python for projects with a manifest.
var Language = detect.Language{
	Name:      "Python",
	Programs:  programs,
	Describe:  describe,
	Tools:     tools,
	Manifests: []string{"requirements.txt", pyproject, pipfile, "requirements/*.txt", "requirement*.txt", "setup.py"},
	Matches:   mayBePython,
}

// mayBePython reports false for a project in another language that has a list of requirements, but no Python code.
func mayBePython(p *detect.Project) bool {
	isPython := func(name string) bool { return strings.HasSuffix(name, ".py") }
	return p.EarlierModel || p.First("package.json", "go.mod", "pom.xml") == "" || slices.ContainsFunc(p.Files, isPython)
}

// Scripts is Python for projects that only have source files.
var Scripts = detect.Language{
	Name:      "Python",
	Programs:  programs,
	Describe:  describe,
	Tools:     tools,
	Manifests: []string{"*.py"},
	Weak:      true,
}

const (
	venv        = detect.AppDir + "/.venv"
	defaultPort = 8000
)

// project is a project with what is known of it so far.
type project struct {
	*detect.Project
	desc    *detect.Description
	version version
	// libraries lists the libraries that the project declares, followed by the libraries of its lock file.
	libraries []library
	installer installer
	// addedLibraries lists the libraries that the project needs and does not declare.
	addedLibraries []string
	// developmentSteps install the development dependencies. They are empty for the production image.
	developmentSteps detect.Step
	// prepareCommands run once the source has been copied.
	prepareCommands []string
	// manage is Django's manage.py, and djangoMigration the command that migrates its project.
	manage, djangoMigration string
	// application is the application object of another framework, as FLASK_APP names it.
	application string
	// helperModules writes the modules that adapt the program to its surroundings.
	helperModules detect.Step
}

// describe returns the description of a Python project: its version and installer, its program, the services that it
// needs, and the stages of its image. It reports problems to files.
func describe(files *detect.Project) *detect.Description {
	p := &project{Project: files, desc: &detect.Description{Port: defaultPort}}
	m := p.readPyproject()
	p.chooseInstaller(m)
	p.chooseVersion(m)

	p.desc.Summary = []string{"Python " + p.version.String()}
	if p.installer.name != "" {
		p.desc.Summary = append(p.desc.Summary, p.installer.name)
	}

	p.findProgram(m)
	p.addMissingLibraries()
	p.addWebSocketLibrary()
	p.linkOwnPackage()
	p.proposeServices()
	p.useTools()
	p.readPydanticSettings()
	p.desc.Installs = len(p.libraries)+len(p.addedLibraries) > 0 ||
		p.installer.projectCommand != "" || p.installer.needsSource
	p.desc.Stages = p.imageStages()
	p.desc.Development = p.describeDevelopment()

	return p.desc
}

// imageStages returns all stages of the image.
func (p *project) imageStages() []detect.Stage {
	stages := p.buildStages()
	last := &stages[len(stages)-1]
	last.Steps = append(last.Steps, p.writeTablesScript())

	return stages
}

// compileStdlib makes the program start three times faster. The official image has no .pyc files
// (docker-library/python, Dockerfile of 3.13-slim), and only root can write them. It is the first step, so that all
// projects share its layer.
var compileStdlib = detect.Steps(detect.Comment("Without this, each start compiles the standard library again."),
	detect.Run(`python -c "import compileall, os; compileall.compile_dir(os.path.dirname(os.__file__), quiet=2)"`))

// buildStages returns one stage, or two if a library must be compiled, so that the image has no compiler.
func (p *project) buildStages() []detect.Stage {
	base := detect.Stage{
		From:     "python:" + p.version.String() + "-slim",
		Fallback: []string{"python3", "python3-venv", "python3-pip", "python-is-python3"},
	}

	build, run := p.systemPackages()
	user := detect.Steps(detect.AsAppUser(), detect.Path(venv+"/bin", "/home/"+detect.AppUser+"/.local/bin"),
		detect.Env("PYTHONUNBUFFERED", "1", "VIRTUAL_ENV", venv),
		detect.If(p.installer.name == "uv", detect.Env("UV_NO_SYNC", "1")))
	install, source := p.installSteps()
	install = detect.Steps(install, p.developmentSteps)

	if len(build) == 0 {
		hint := detect.If(p.desc.Installs,
			detect.Comment("If a library needs a compiler, write build-essential into an Aptfile."))
		base.Steps = []detect.Step{compileStdlib, detect.Apt(run...), user, hint, install, source}
		return []detect.Stage{base}
	}

	builder := base
	builder.Name = "build"
	builder.Fallback = append(slices.Clone(base.Fallback), "python3-dev")

	builder.Steps = []detect.Step{compileStdlib, detect.Apt(build...), user, install}
	const home = "/home/" + detect.AppUser
	base.Steps = []detect.Step{compileStdlib, detect.Apt(run...), user, detect.CopyFrom("build", home, home)}
	if p.installer.needsSource {
		builder.Steps = append(builder.Steps, source)
		base.Steps = append(base.Steps, detect.CopyFrom("build", detect.AppDir, "./"))
	} else {
		base.Steps = append(base.Steps, detect.CopyFrom("build", venv, venv), source)
	}

	return []detect.Stage{builder, base}
}

// installSteps returns the steps that install the libraries, and the steps that add the source.
func (p *project) installSteps() (install, source detect.Step) {
	inst := p.installer
	lines := slices.Clone(inst.lines)
	if len(p.addedLibraries) > 0 {
		if len(lines) == 0 {
			lines = []string{createVenv}
		}
		lines = append(lines,
			inst.addCommand+detect.Line(strings.Repeat(" %s", len(p.addedLibraries)), p.addedLibraries...))
	}

	finish := detect.Steps(detect.If(len(p.prepareCommands) > 0, detect.BuildVariables()),
		detect.Run(append([]string{inst.projectCommand}, p.prepareCommands...)...))

	libraries := detect.If(len(lines) > 0, detect.Run(lines...), p.helperModules)

	if inst.needsSource {
		return detect.Steps(detect.Run(inst.toolCommand), detect.Copy(".", "."), libraries), finish
	}

	install = detect.Steps(detect.Run(inst.toolCommand), detect.CopyInPlace(inst.files...))
	return detect.Steps(install, libraries), detect.Steps(detect.Copy(".", "."), finish)
}
