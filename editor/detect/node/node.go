// Package node describes projects with a package.json.
package node

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/static"
)

// Language is the language of projects that npm, pnpm or Yarn installs.
var Language = detect.Language{
	Name:      "Node",
	Manifests: manifestNames,
	Programs:  []string{"node", "npm", "npx", "pnpm", "yarn", "next", "nodemon", "tsx", "ts-node"},
	Describe:  describe,
	Tools:     toolTable,
}

// project is a project with what is known about it so far.
type project struct {
	*detect.Project
	manifests map[string]*manifest // by their folders

	root    *manifest
	members []*manifest
	// app is the package that runs. entry is the package whose scripts build and start it, which is either app or the
	// root.
	app, entry *manifest
	framework  framework
	version    version
	manager    packageManager
}

// usualPort is the port that most Node programs use without PORT.
const usualPort = 3000

// describe returns the description of a Node project, as a static site or as a program. It chooses the package to run,
// the version of Node and the package manager, and reports problems to files.
func describe(files *detect.Project) *detect.Description {
	p := &project{Project: files, manifests: map[string]*manifest{}}
	p.root = p.manifestIn(".")
	p.members = p.readWorkspace()
	p.chooseApp()
	p.framework = p.detectFramework(p.app)

	site := p.findStaticSite()
	if site != nil && p.isPrebuilt(site) {
		return site.Describe(p.Project)
	}

	p.version = p.chooseVersion()
	p.manager = p.chooseManager()
	p.WarnUnlessUTF8(p.root.file, string(p.manager.tool))

	summary := []string{"Node " + p.version.tag, string(p.manager.tool)}
	if p.framework.name != "" {
		summary = append(summary, p.framework.name)
	}

	var d *detect.Description
	if site != nil {
		d = p.describeSite(site)
	} else {
		d = p.describeProgram()
	}

	if p.app != p.root {
		for _, m := range slices.Backward(p.withLibraries(p.app)) {
			d.Folders = append(d.Folders, m.dir)
		}
	}

	d.Summary = append(summary, d.Summary...)

	scratch := *p
	scratch.Project = p.Scratch()
	d.Development = scratch.describeDevelopment(d, site != nil)

	d.HasPages = d.HasPages || p.rendersPages(p.app)
	return d
}

// isPrebuilt reports whether the project contains the pages of a site as they are served, so that Node is only used for
// tools.
func (p *project) isPrebuilt(site *static.Site) bool {
	hasBuild := p.framework.name != "" || p.buildScript(p.entry) != ""
	hasFolder := site.Dir == "." || p.HasDir(site.Dir)
	return !hasBuild && hasFolder && !strings.Contains(p.Code(path.Join(site.Dir, "index.html")), "node_modules/")
}

func (p *project) describeSite(site *static.Site) *detect.Description {
	isOutside := site.Dir == ".." || strings.HasPrefix(site.Dir, "../")
	if isOutside && !p.IsPart {
		p.Fail(detect.Place{File: p.app.file}, "the build writes to %s, which is outside of the project", site.Dir)
	}

	plan := p.planInstallation()
	lines := p.buildCommands(nil)
	if site.Dir == "." && !strings.Contains(p.Code("index.html"), "node_modules/") {
		lines = append(lines, detect.Line("rm -rf %s", path.Join(detect.AppDir, "node_modules")))
	}

	output := detect.If(isOutside, detect.GiveToAppUser(path.Dir(path.Join(detect.AppDir, site.Dir))))
	stage := p.newStage("build", true, output, p.installSteps(plan, allDeps), p.buildSteps(plan, lines))
	site.Build = &stage
	return site.Describe(p.Project)
}

// describeProgram returns the description of a project that runs in Node: its start, release and setup commands, the
// services that it needs, and the stages of its image. It adds a note if the program seems to be a worker, or if its
// front end is not built.
func (p *project) describeProgram() *detect.Description {
	d := &detect.Description{Port: usualPort, Start: p.startCommand()}
	p.proposeServices(d)

	if len(p.Processes) == 0 {
		start := p.expandCommands(p.root, withRelativeDirs(cmp.Or(p.Start, d.Start)))
		d.Worker = p.Start == "" && len(start) > 0 && p.isWorker(start[len(start)-1])
		if d.Worker {
			p.Note(detect.Place{File: p.app.file}, "nothing seems to listen, so the program runs as a worker; "+
				"if it serves HTTP, add a Procfile with the line: web: %s", d.Start)
		}
	}

	p.useTools(d)
	p.chooseLabMode(d)
	p.warnOfUnservedPages(d)
	lines := p.commandLines(d)

	if setup := p.setupCommand(); setup != "" && d.Release == "" && len(d.Needs) == 0 {
		d.Setup = setup
		lines = append(lines, setup)
	}

	var commands []command
	for _, line := range lines {
		commands = append(commands, p.expandCommands(p.root, withRelativeDirs(line))...)
	}

	p.checkCommands(lines, commands)
	build := slices.Concat(p.nestedInstallations(), p.buildCommands(commands))
	if link := p.nestEntryLink(); link != "" && len(build) > 0 {
		build = append(build, link)
	}

	hasNoBuild := len(build)+len(p.members) == 0 && p.root.Scripts["postinstall"] == ""
	if name := p.First("client/package.json", "frontend/package.json"); name != "" && hasNoBuild && !p.IsPart {
		p.Note(detect.Place{File: name},
			"it is not built; if the program serves its pages, add to the scripts of package.json: "+
				`"build": "cd %s && npm install && npm run build"`, path.Dir(name))
	}

	d.Stages = p.programStages(lines, commands, build, d.Env["NODE_ENV"]+d.Address["NODE_ENV"] != "")
	needsMoreThanNPM := len(build) > 0 || len(p.members) > 0 || p.manager.tool != npm
	hasDependencies := len(p.root.Dependencies)+len(p.root.OptionalDependencies) > 0
	d.Installs = needsMoreThanNPM || p.planInstallation().hasComplexHook || hasDependencies ||
		(p.hasDevDependencies() && p.needsDevDependencies(commands, false))

	return d
}

// servesFiles matches the ways in which a server sends the files of a folder.
var servesFiles = regexp.MustCompile(`(?i)static|sendFile|sirv|serve-handler|vite-?express|middlewareMode|index\.html|readFile`)

// warnOfUnservedPages adds a finding if one package has a front end and a server, and the server sends no pages.
func (p *project) warnOfUnservedPages(d *detect.Description) {
	isServer := p.app.findRuntimeDependency(serverPackages...) != "" && len(p.Processes) == 0 && p.Start == ""
	if p.framework.site == nil || !isServer || d.Worker || len(p.Search(servesFiles, ".js", ".mjs", ".cjs", ".ts")) > 0 {
		return
	}

	p.Warn(detect.Place{File: p.app.file}, "nothing serves the pages, because this package also has the server; "+
		"let that serve them, as with: app.use(express.static(%q))", p.framework.site.Dir)
}

// withRelativeDirs makes the folders in a line from inFolder relative, so that expandCommands can follow them.
func withRelativeDirs(line string) string {
	return strings.ReplaceAll(line, "cd "+detect.AppDir+"/", "cd ")
}

var daemonizes = regexp.MustCompile(`^(pm2|forever) start\b`)

// checkCommands adds findings about commands that will not run well.
func (p *project) checkCommands(lines []string, commands []command) {
	for _, c := range commands {
		switch at := p.Find(c.pkg.file, c.String()); {
		case developmentServer.MatchString(c.String()):
			p.Note(at, "%q is meant for development; start the result of the build instead", c)
		case p.runsDevelopmentServerInParallel(c):
			p.Warn(p.Find(c.pkg.file, c.words[0]), "%s runs a development server beside other commands, but a service "+
				"has only one port; add a script \"start\" that runs the built server, and let that serve the pages", c.words[0])
		case daemonizes.MatchString(c.String()) && !slices.Contains(c.words, "--no-daemon"):
			p.Warn(at, "%q goes to the background and ends; start the program with node", c)
		case c.words[0] == "bun" || c.words[0] == "deno":
			p.Fail(at, "%s is not supported; start the program with node, or write a Dockerfile", c.words[0])
		}
	}

	if web := p.Processes[detect.WebProcess]; strings.HasPrefix(web, "yarn ") && !p.manager.isYarnBerry() {
		p.Note(p.Find("Procfile", web), "at a stop, Yarn 1 does not wait for open requests; name the program itself")
	}

	for _, line := range lines {
		if p.usesPlugAndPlay() && line != "" && !strings.Contains(line, "yarn ") {
			p.Warn(detect.Place{File: p.manager.lockFile},
				"with Plug'n'Play, only Yarn finds the packages; write: yarn %s", line)
		}
	}
}

// runsDevelopmentServerInParallel reports whether a command runs several others at once, and one of them is a
// development server.
func (p *project) runsDevelopmentServerInParallel(c command) bool {
	if !c.runsInParallel() {
		return false
	}

	// The words have lost their quotes, so each may be the name of a script, or the start of a command.
	for n, word := range c.words {
		pair := strings.Join(c.words[n:min(n+2, len(c.words))], " ")
		if developmentServer.MatchString(pair) || (word == "vite" && pair != "vite build") {
			return true
		}

		for name, script := range c.pkg.Scripts { // the order does not matter
			isNamed, _ := path.Match(strings.TrimPrefix(word, "npm:"), name) // a malformed pattern matches nothing
			if isNamed && anyCommandMatches(p.expandCommands(c.pkg, script), developmentServer) {
				return true
			}
		}
	}

	return false
}

// nestedInstallations returns the commands that install the packages in subfolders, if the build of the root runs their
// scripts but leaves their installation to the developer.
func (p *project) nestedInstallations() (lines []string) {
	scripts := strings.Join(Package{Scripts: p.root.Scripts}.buildLines(), "\n")
	if len(p.members) > 0 || installCommand.MatchString(scripts) {
		return nil
	}

	for _, name := range p.Glob("*/package.json") {
		if dir := path.Dir(name); entersFolder(scripts, dir) {
			lines = append(lines, detect.Line("npm install --include=dev --prefix %s", dir))
		}
	}

	return lines
}

var installCommand = regexp.MustCompile(`\b(install|ci|npm i|pnpm i)\b|\byarn *(&|;|$)`)

// entersFolder reports whether command lines run something in a folder.
func entersFolder(lines, dir string) bool {
	return regexp.MustCompile(`(\bcd|--prefix|--cwd|--dir|-C)[ =]+(\./)?` + regexp.QuoteMeta(dir) + `\b`).MatchString(lines)
}

// buildScript returns the name of the script that builds a package, or "" if there is none.
func (p *project) buildScript(m *manifest) string {
	if p.lacksCompiler(m) {
		return ""
	}

	return firstKey(m.Scripts, []string{"heroku-postbuild", "build"})
}

// buildCommands returns the command lines that build the program which the given commands run.
func (p *project) buildCommands(commands []command) (lines []string) {
	dir := "."
	add := func(m *manifest, line string) {
		if m.dir != dir {
			dir = m.dir
			line = detect.Line("cd %s && ", path.Join(detect.AppDir, m.dir)) + line
		}
		lines = append(lines, line)
	}

	if m, schema := p.prismaSchema(); m != nil {
		if _, config := p.readConfig(m, "prisma.config"); prismaVariable.MatchString(config) {
			// Prisma 7 requires the variable for every command, even for commands that do not connect.
			url := firstGroup(prismaProvider, p.Text(schema)) + "://unused"
			lines = append(lines, detect.Line("export %s=%s", firstGroup(prismaVariable, config), url))
		}
		add(m, p.programCommand("prisma generate"))
	}

	targets := p.withLibraries(p.app)
	rootBuildsApp := p.entry == p.root || p.buildScript(p.app)+p.framework.build == ""
	rootBuildsOtherParts := p.IsPart && p.app != p.root && !p.Has("nx.json")
	if p.buildScript(p.root) != "" && rootBuildsApp && !rootBuildsOtherParts {
		targets = []*manifest{p.root}
	} else if p.app == p.root {
		targets = p.buildOrder(commands)
	}

	for _, m := range targets {
		missing := slices.ContainsFunc(commands, func(c command) bool {
			return p.interpretedFile(c) != "" && !p.Has(p.interpretedFile(c))
		})
		needsFrameworkBuild := p.framework.build != "" && (p.framework.site == nil || commands == nil)

		switch script := p.buildScript(m); {
		case script != "":
			add(m, p.withLabFallback(m, p.runScriptCommand(script), m.Scripts[script]))
			if anyCommandMatches(p.expandCommands(m, m.Scripts[script]), migration) {
				p.Warn(p.lineOf(m, script), "the build has no database; migrate in a Procfile, as release: COMMAND")
			}
		case m == p.app && needsFrameworkBuild:
			add(m, p.withLabFallback(m, p.programCommand(p.framework.build), p.framework.build))
		case m == p.app && missing && m.findDependency("typescript") != "":
			add(m, p.withLabFallback(m, p.programCommand("tsc"), "tsc"))
		}
	}

	return lines
}

// buildOrder returns the members that the root depends on or that commands name, each after its libraries, and
// then the root.
func (p *project) buildOrder(commands []command) (sorted []*manifest) {
	var all []*manifest
	for _, m := range p.members {
		if slices.ContainsFunc(commands, func(c command) bool {
			return c.pkg == m || strings.Contains(c.String(), m.dir+"/")
		}) {
			all = append(all, p.withLibraries(m)...)
		}
	}

	for _, m := range append(all, p.withLibraries(p.root)...) {
		if !slices.Contains(sorted, m) {
			sorted = append(sorted, m)
		}
	}

	return sorted
}
