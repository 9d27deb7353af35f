package node

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// globalPrefix is the folder into which the package manager is installed. The program's user can write to it, and it
// comes before the image's folder in PATH.
const prefix = "/home/" + detect.AppUser + "/.local"

// needsBuildTools reports whether the installation needs the full image, which has compilers and git.
func (p *project) needsTools() bool { return p.compiles() || p.needsGit() }

// newStage returns a stage with Node and the package manager, followed by steps. installs is set if the steps install
// dependencies.
func (p *project) stage(name string, installs bool, steps ...detect.Step) detect.Stage {
	s := detect.Stage{From: "node:" + p.version.tag, Name: name, Fallback: []string{"nodejs", "npm"}}
	run, build := p.debianPackages()
	if installs && p.needsTools() {
		s.Fallback = slices.Concat(s.Fallback, []string{"libnode-dev", "g++", "make", "python3", "git"}, build)
		run = nil
	} else if p.version.tag == "16" && len(run) > 0 { // the default image uses Debian 10, whose packages have moved
		s.From += "-bookworm-slim"
	} else {
		s.From += "-slim"
	}

	var global, dirs []string
	for _, name := range []string{p.manager.install, p.framework.program} {
		if name != "" {
			global = append(global, name)
			dirs = []string{prefix + "/bin"}
		}
	}

	for _, m := range slices.Compact([]*manifest{p.app, p.root}) {
		dirs = append(dirs, path.Join(detect.AppDir, m.dir, "node_modules/.bin"))
	}

	s.Steps = append([]detect.Step{
		detect.Apt(run...),
		detect.AsAppUser(),
		detect.Path(dirs...),
		detect.Env(slices.Concat(p.manager.variables(), p.framework.variables)...),
		detect.If(installs && p.Has("turbo.json"), detect.Env("TURBO_TELEMETRY_DISABLED", "1")),
		detect.If(len(global) > 0, detect.Run(
			detect.Line("npm install --global --prefix ~/.local"+strings.Repeat(" %s", len(global)), global...),
			"rm -rf ~/.npm")),
	}, steps...)

	return s
}

// buildSteps returns the steps that copy the source, and run the deferred hooks and the given lines.
func (p *project) build(i installation, lines []string) detect.Step {
	lines = slices.Concat(i.later, lines)
	if p.version.legacySSL && len(lines) > 0 {
		lines = append([]string{"export NODE_OPTIONS=--openssl-legacy-provider"}, lines...)
	}
	// The second copy restores the hooks of package.json.
	return detect.Steps(detect.If(!i.sourceFirst || len(i.removed) > 0, detect.Copy(".", ".")), detect.Run(lines...))
}

// cleanupCommand returns the command that removes the caches of the build, and optionally the dependencies.
func (p *project) cleanLine(dependencies bool) string {
	words := []string{"rm -rf", p.manager.caches()}
	add := func(condition bool, format, dir string) {
		if word := detect.Line(format, path.Join(detect.AppDir, dir)); condition && !slices.Contains(words, word) {
			words = append(words, word)
		}
	}

	add(p.app.uses("next") != "", "%s/.next/cache", p.app.dir)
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
	return slices.ContainsFunc(p.packages(), func(m *manifest) bool { return len(m.DevDependencies) > 0 })
}

// programStages returns the stages of a program. lines are the command lines that run it, commands their expansion, and
// build the lines that build it. A program in development mode gets its devDependencies.
func (p *project) programStages(lines []string, commands []command, build []string, development bool) []detect.Stage {
	i := p.planInstallation()
	builds := len(build)+len(i.later) > 0
	settings := []string{"NODE_ENV", "production", "HOST", "0.0.0.0"}
	managed := slices.ContainsFunc(strings.Fields(strings.Join(lines, " ")), func(word string) bool {
		return slices.Contains(tools, tool(word))
	})
	// A package manager sends the stop signal to its shell. bash replaces itself with the program, but sh does not.
	if managed {
		settings = append(settings, "npm_config_script_shell", "/bin/bash", "npm_config_update_notifier", "false")
	}

	env := detect.Steps(p.createEnvFiles(commands), detect.Env(settings...))

	bundle := p.app.path(p.framework.bundle)
	outside := func(c command) bool {
		return len(c.words) != 2 || c.words[0] != "node" || !strings.HasPrefix(c.in.path(c.words[1]), bundle+"/")
	}

	if p.framework.bundle != "" && !managed && !slices.ContainsFunc(commands, outside) {
		plain := *p
		plain.manager = manager{}
		return []detect.Stage{
			p.stage("build", true, p.install(i, everything), p.build(i, build)),
			plain.stage("", false, detect.CopyFrom("build", path.Join(detect.AppDir, bundle), bundle), env),
		}
	}

	prisma, _ := p.prismaSchema() // its client is generated into node_modules
	buildsFromSource := builds && i.sourceFirst
	cannotOmitDev := p.manager.berry() || i.hooked || prisma != nil || buildsFromSource || development

	s := production
	if !p.hasDevDependencies() || cannotOmitDev || p.needsDevDependencies(commands, builds) {
		s = everything
	}
	if builds && s == production {
		return p.separateBuild(i, build, env)
	}

	if builds {
		build = append(build, p.cleanLine(false))
	}

	install := p.install(i, s)
	source := p.build(i, build)
	switch {
	case !p.needsTools():
		return []detect.Stage{p.stage("", true, install, source, env)}
	case builds || i.sourceFirst:
		return []detect.Stage{p.stage("build", true, install, source), p.stage("", false, copyApp("build"), env)}
	default:
		return []detect.Stage{
			p.stage("dependencies", true, install), p.stage("", false, copyApp("dependencies"), source, env),
		}
	}
}

// createEnvFiles returns the step that creates the --env-file files that git ignores, because Node exits without them.
func (p *project) createEnvFiles(commands []command) detect.Step {
	var lines []string
	for _, c := range commands {
		name := c.flag("--env-file")
		isLiteral := name != "" && !strings.Contains(name, "$")
		isMissingInImage := !p.Has(c.in.path(name)) || c.in.path(name) == ".env"
		if isLiteral && isMissingInImage {
			name = path.Join(detect.AppDir, c.in.path(name))
			lines = append(lines, detect.Line("mkdir -p %s && touch %s", path.Dir(name), name))
		}
	}

	return detect.Run(slices.Compact(lines)...)
}

func copyApp(stage string) detect.Step { return detect.CopyFrom(stage, detect.AppDir, ".") }

// stagesWithSeparateBuild returns stages in which only the build has the devDependencies.
func (p *project) separateBuild(i installation, build []string, env detect.Step) []detect.Stage {
	last := detect.Stage{From: "dependencies", Steps: []detect.Step{copyApp("build"), env}}
	if p.needsTools() {
		last = p.stage("", false, copyApp("dependencies"), copyApp("build"), env)
	}

	return []detect.Stage{
		p.stage("dependencies", true, p.install(i, production)),
		{From: "dependencies", Name: "build", Steps: []detect.Step{
			p.runInstall("", rest), p.build(i, append(build, p.cleanLine(true))),
		}},
		last,
	}
}
