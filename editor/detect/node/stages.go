package node

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// globalPrefix is the folder into which the package manager is installed. The program's user can write to it, and it
// comes before the image's folder in PATH.
const globalPrefix = "/home/" + detect.AppUser + "/.local"

// needsBuildTools reports whether the installation needs the full image, which has compilers and git.
func (p *project) needsBuildTools() bool { return p.needsCompiler() || p.needsGit() }

// newStage returns a stage with Node and the package manager, followed by steps. installs is set if the steps install
// dependencies.
func (p *project) newStage(name string, installs bool, steps ...detect.Step) detect.Stage {
	s := detect.Stage{From: "node:" + p.version.tag, Name: name, Fallback: []string{"nodejs", "npm"}}
	run, build := p.debianPackages()
	if installs && p.needsBuildTools() {
		s.Fallback = slices.Concat(s.Fallback, []string{"libnode-dev", "g++", "make", "python3", "git"}, build)
		run = nil
	} else {
		s.From += "-slim"
	}

	var global, dirs []string
	for _, name := range []string{p.manager.installSpec, p.framework.extraPackage} {
		if name != "" {
			global = append(global, name)
			dirs = []string{globalPrefix + "/bin"}
		}
	}

	for _, m := range slices.Compact([]*manifest{p.app, p.root}) {
		dirs = append(dirs, path.Join(detect.AppDir, m.dir, "node_modules/.bin"))
	}

	s.Steps = append([]detect.Step{
		detect.Apt(run...),
		detect.AsAppUser(),
		detect.Path(dirs...),
		detect.Env(slices.Concat(p.manager.envVariables(), p.framework.buildVariables)...),
		detect.If(installs && p.Has("turbo.json"), detect.Env("TURBO_TELEMETRY_DISABLED", "1")),
		detect.If(installs, detect.Env(p.skippedDownloads()...)),
		detect.If(len(global) > 0, detect.Run(
			detect.Line("npm install --global --prefix ~/.local"+strings.Repeat(" %s", len(global)), global...),
			"rm -rf ~/.npm")),
	}, steps...)

	return s
}

// browserDownloads lists the tools that download a browser when they are installed, and the setting that prevents it.
var browserDownloads = []struct {
	packages    []string
	name, value string
}{
	{[]string{"cypress"}, "CYPRESS_INSTALL_BINARY", "0"},
	{[]string{"puppeteer"}, "PUPPETEER_SKIP_DOWNLOAD", "true"},
	{[]string{"playwright", "playwright-chromium", "@playwright/test"}, "PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1"},
}

// skippedDownloads returns the variables that keep devDependencies from downloading browsers, as alternating names and
// values.
func (p *project) skippedDownloads() (variables []string) {
	if p.EarlierModel {
		return nil
	}

	for _, download := range browserDownloads {
		lists := func(m *manifest) bool { return m.findDependency(download.packages...) != "" }
		runs := func(m *manifest) bool { return m.findRuntimeDependency(download.packages...) != "" }
		if slices.ContainsFunc(p.allPackages(), lists) && !slices.ContainsFunc(p.allPackages(), runs) {
			variables = append(variables, download.name, download.value)
		}
	}

	return variables
}

// buildSteps returns the steps that copy the source, and run the deferred hooks and the given lines.
func (p *project) buildSteps(plan installation, lines []string) detect.Step {
	lines = slices.Concat(plan.deferredLines, lines)
	if p.version.needsLegacySSL && len(lines) > 0 {
		lines = append([]string{"export NODE_OPTIONS=--openssl-legacy-provider"}, lines...)
	}
	// The second copy restores the hooks of package.json.
	copiesSource := !plan.sourceFirst || len(plan.removedHooks) > 0
	return detect.Steps(detect.If(copiesSource, detect.Copy(".", ".")),
		detect.If(len(lines) > 0, detect.BuildVariables()), detect.DeclareLab(lines), detect.Run(lines...))
}

// cleanupCommand returns the command that removes the caches of the build, and optionally the dependencies.
func (p *project) cleanupCommand(dependencies bool) string {
	words := []string{"rm -rf", p.manager.cacheDirs()}
	add := func(condition bool, format, dir string) {
		if word := detect.Line(format, path.Join(detect.AppDir, dir)); condition && !slices.Contains(words, word) {
			words = append(words, word)
		}
	}

	add(p.app.findDependency("next") != "", "%s/.next/cache", p.app.dir)
	add(p.Has(p.app.path("angular.json")), "%s/.angular", p.app.dir)
	add(p.Has("turbo.json"), "%s/.turbo", ".")
	add(p.Has("nx.json"), "%s/.nx", ".")
	add(dependencies, "%s/node_modules", ".")

	for _, m := range p.members {
		add(dependencies, "%s/*/node_modules", path.Dir(m.dir))
	}

	return strings.Join(words, " ")
}

func (p *project) hasDevDependencies() bool {
	return slices.ContainsFunc(p.allPackages(), func(m *manifest) bool { return len(m.DevDependencies) > 0 })
}

// programStages returns the stages of a program. lines are the command lines that run it, commands their expansion, and
// build the lines that build it. A program in development mode gets its devDependencies.
func (p *project) programStages(lines []string, commands []command, build []string, development bool) []detect.Stage {
	plan := p.planInstallation()
	builds := len(build)+len(plan.deferredLines) > 0
	settings := []string{"NODE_ENV", "production", "HOST", "0.0.0.0"}
	callsManager := slices.ContainsFunc(strings.Fields(strings.Join(lines, " ")), func(word string) bool {
		return slices.Contains(tools, tool(word))
	})
	// A package manager sends the stop signal to its shell. bash replaces itself with the program, but sh does not.
	if callsManager {
		settings = append(settings, "npm_config_script_shell", "/bin/bash", "npm_config_update_notifier", "false")
	}

	env := detect.Steps(p.createEnvFiles(commands), detect.Env(settings...))

	bundle := p.app.path(p.framework.bundleDir)
	runsOutsideBundle := func(c command) bool {
		return len(c.words) != 2 || c.words[0] != "node" || !strings.HasPrefix(c.pkg.path(c.words[1]), bundle+"/")
	}

	if p.framework.bundleDir != "" && !callsManager && !slices.ContainsFunc(commands, runsOutsideBundle) {
		withoutManager := *p
		withoutManager.manager = packageManager{}
		return []detect.Stage{
			p.newStage("build", true, p.installSteps(plan, allDeps), p.buildSteps(plan, build)),
			withoutManager.newStage("", false, detect.CopyFrom("build", path.Join(detect.AppDir, bundle), bundle), env),
		}
	}

	prisma, _ := p.prismaSchema() // its client is generated into node_modules
	buildsFromSource := builds && plan.sourceFirst
	cannotOmitDev := p.manager.isYarnBerry() || plan.hasComplexHook || prisma != nil || buildsFromSource || development

	scope := productionDeps
	if !p.hasDevDependencies() || cannotOmitDev || p.needsDevDependencies(commands, builds) {
		scope = allDeps
	}
	if builds && scope == productionDeps {
		return p.stagesWithSeparateBuild(plan, build, env)
	}

	if builds {
		build = append(build, p.cleanupCommand(false))
	}

	install := p.installSteps(plan, scope)
	source := p.buildSteps(plan, build)
	switch {
	case !p.needsBuildTools():
		return []detect.Stage{p.newStage("", true, install, source, env)}
	case builds || plan.sourceFirst:
		return []detect.Stage{p.newStage("build", true, install, source), p.newStage("", false, copyApp("build"), env)}
	default:
		return []detect.Stage{
			p.newStage("dependencies", true, install), p.newStage("", false, copyApp("dependencies"), source, env),
		}
	}
}

// createEnvFiles returns the step that creates the --env-file files that git ignores, because Node exits without them.
func (p *project) createEnvFiles(commands []command) detect.Step {
	var lines []string
	for _, c := range commands {
		name := c.flagValue("--env-file")
		isLiteral := name != "" && !strings.Contains(name, "$")
		isMissingInImage := !p.Has(c.pkg.path(name)) || c.pkg.path(name) == ".env"
		if isLiteral && isMissingInImage {
			name = path.Join(detect.AppDir, c.pkg.path(name))
			lines = append(lines, detect.Line("mkdir -p %s && touch %s", path.Dir(name), name))
		}
	}

	return detect.Run(slices.Compact(lines)...)
}

func copyApp(stage string) detect.Step { return detect.CopyFrom(stage, detect.AppDir, ".") }

// stagesWithSeparateBuild returns stages in which only the build has the devDependencies.
func (p *project) stagesWithSeparateBuild(plan installation, build []string, env detect.Step) []detect.Stage {
	last := detect.Stage{From: "dependencies", Steps: []detect.Step{copyApp("build"), env}}
	if p.needsBuildTools() {
		last = p.newStage("", false, copyApp("dependencies"), copyApp("build"), env)
	}

	return []detect.Stage{
		p.newStage("dependencies", true, p.installSteps(plan, productionDeps)),
		{From: "dependencies", Name: "build", Steps: []detect.Step{
			p.runInstall("", remainingDeps), p.buildSteps(plan, append(build, p.cleanupCommand(true))),
		}},
		last,
	}
}
