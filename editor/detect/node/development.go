package node

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// devServer describes the development server of a framework. Its options follow the page about the command line in
// the framework's manual.
type devServer struct {
	// frameworks are the names of the frameworks that use the server, separated by commas.
	frameworks string
	// pattern matches the commands that start the server. command is used if no script has one.
	pattern *regexp.Regexp
	command string
	// options make the server listen on $PORT, for other machines too.
	options string
	env     map[string]string
}

func commandPattern(text string) *regexp.Regexp { return regexp.MustCompile(`^(` + text + `)( -.*)?$`) }

const hostAndPort = "--host 0.0.0.0 --port $PORT"

var devServers = []devServer{
	{
		frameworks: "Vite, SvelteKit, TanStack Start",
		pattern:    commandPattern(`vite( dev| serve)?`), command: "vite dev", options: hostAndPort,
	},
	{
		// Next.js accepts the WebSocket of a page only from localhost and from this host name. The agent relays the
		// web port to it.
		frameworks: "Next.js",
		pattern:    commandPattern(`next( dev)?`), command: "next dev", options: "--hostname 127.0.0.1 --port $PORT",
	},
	{frameworks: "Nuxt", pattern: commandPattern(`nux[ti]( dev)?`), command: "nuxt dev", options: hostAndPort},
	{frameworks: "Astro", pattern: commandPattern(`astro dev`), command: "astro dev", options: hostAndPort},
	{
		frameworks: "React Router",
		pattern:    commandPattern(`react-router dev`), command: "react-router dev", options: hostAndPort,
	},
	{frameworks: "Remix", pattern: commandPattern(`remix vite:dev`), options: hostAndPort},
	{frameworks: "Angular", pattern: commandPattern(`ng serve( \w[\w-]*)?`), command: "ng serve", options: hostAndPort},
	{
		// It reads PORT. Without CI, it exits when its input ends. With the port 0, the WebSocket uses that of the page.
		frameworks: "Create React App",
		pattern:    commandPattern(`(react-scripts|react-app-rewired|craco)( -\S+)* start`),
		command:    "react-scripts start",
		env:        map[string]string{"CI": "true", "WDS_SOCKET_PORT": "0"},
	},
	{
		frameworks: "Docusaurus",
		pattern:    commandPattern(`docusaurus start`), command: "docusaurus start", options: hostAndPort,
	},
	{frameworks: "Gatsby", pattern: commandPattern(`gatsby develop`), command: "gatsby develop", options: hostAndPort},
}

// devScripts are the usual names of the script that developers run, in the order in which they are tried.
var devScripts = strings.Fields("dev start:dev dev:server server:dev dev:api develop devStart devstart watch server serve start")

var (
	// sourceRunner matches the commands that run the source of a server, usually again after each change.
	sourceRunner = regexp.MustCompile(`^(nodemon|tsx|ts-node|ts-node-dev|tsnd|babel-node|nest start|node)\b`)
	// parallelRunner matches the commands that start several programs, or several parts of the repository.
	parallelRunner = regexp.MustCompile(`^(concurrently|npm-run-all|run-[ps]|turbo|nx|lerna|docker|docker-compose|pm2)\b`)
	// backgroundJob matches a shell's operator that starts a command in the background.
	backgroundJob = regexp.MustCompile(`[^&>]&[^&>]`)
	// addressOption matches the options of a script that the options of a devServer replace, or that open a browser.
	addressOption = regexp.MustCompile(` (--(host|hostname|port|open)|-[Hpo])(=\S+| [^\s-]\S*|\b)`)
	// portAssignment matches the variables with which a script chooses its port.
	portAssignment = regexp.MustCompile(`\b(set |export )?PORT=\d+ *(&& *)?`)
	// bundlesPages matches the commands that build a front end.
	bundlesPages = regexp.MustCompile(`^(vite|react-scripts|ng|vue-cli-service|parcel|next) build\b|^webpack\b`)
	// embedsDevServer matches the code of a server that compiles its pages itself during development.
	embedsDevServer = regexp.MustCompile(`middlewareMode|vite-express|webpack-dev-middleware|\bnext\(\{`)
)

// describeDevelopment returns the development server of the project, its tests, and the image for both. d describes
// the production build.
func (p *project) describeDevelopment(d *detect.Description, isSite bool) detect.Development {
	dev := detect.Development{CanRun: p.runsWithoutBuild, HasNoData: isSite, Test: p.findTests()}

	start := cmp.Or(p.Start, p.Processes[detect.WebProcess], d.Start)
	if isSite {
		start = ""
	}

	dev.Start, dev.Env = p.frameworkDevServer(start)
	if dev.Start == "" && !isSite {
		dev.Start = p.devScriptOfServer(start)
	}

	migrations, canMigrate := p.migrationsIn(start)
	if dev.Start != "" {
		dev.Start = strings.Join(append(migrations, inFolder(p.app, dev.Start)), " && ")
	}

	runsSource := !isSite && p.buildScript(p.entry)+p.framework.name == "" && p.runsWithoutBuild(start)
	dev.Live = (dev.Start != "" && canMigrate) || (dev.Start == "" && runsSource && p.hasDevDependencies())

	if dev.Live && p.selectsDatabaseByNodeEnv(d) {
		dev.Env = map[string]string{"NODE_ENV": "production"}
		if dev.Test != nil {
			dev.Test.Env["NODE_ENV"] = "test"
		}
	}

	var build []string
	build, dev.Rebuild = p.developmentBuild()
	dev.Stages = []detect.Stage{p.developmentStage(build, dev.Start)}

	return dev
}

// frameworkDevServer returns the command of the framework's development server, in the folder of the package, and its
// variables. The command is "" if there is none, or if the production command start runs a server of the project.
func (p *project) frameworkDevServer(start string) (line string, env map[string]string) {
	at := slices.IndexFunc(devServers, func(s devServer) bool {
		return slices.Contains(strings.Split(s.frameworks, ", "), p.framework.name)
	})
	if at < 0 || p.runsOwnServer(start) {
		return "", nil
	}

	server := devServers[at]
	line = server.command

	for _, script := range devScripts {
		text := p.devScript(script)
		parts := strings.Split(text, "&&")
		if words := commandWords(parts[len(parts)-1]); server.pattern.MatchString(strings.Join(words, " ")) {
			parts[len(parts)-1] = addressOption.ReplaceAllString(parts[len(parts)-1], "")
			line = strings.Join(parts, "&&")
			break
		}
	}

	if line == "" {
		return "", nil
	}

	env = map[string]string{"BROWSER": "none"}
	maps.Copy(env, server.env)

	if p.version.needsLegacySSL {
		env["NODE_OPTIONS"] = "--openssl-legacy-provider"
	}

	return p.programCommand(strings.TrimSpace(line + " " + server.options)), env
}

// runsOwnServer reports whether a production command runs a server that the project has written, instead of the one
// that its framework generates.
func (p *project) runsOwnServer(start string) bool {
	commands := p.expandCommands(p.root, withRelativeDirs(start))
	if len(commands) == 0 {
		return false
	}

	last := commands[len(commands)-1]
	runsFile := slices.Contains(interpreters, last.words[0])

	return p.Has(p.interpretedFile(last)) || (runsFile && p.framework.site != nil)
}

// devScript returns the text of a script of the package without its choice of a port. It returns "" if the script is
// missing, starts several programs, or belongs to another package.
func (p *project) devScript(name string) string {
	commands := p.expandCommands(p.app, p.app.Scripts[name])
	isElsewhere := func(c command) bool { return c.pkg != p.app }
	if len(commands) == 0 || anyCommandMatches(commands, parallelRunner) || slices.ContainsFunc(commands, isElsewhere) {
		return ""
	}

	text := p.inlineScript(p.app, name, maxInlineDepth)
	if backgroundJob.MatchString(text) {
		return ""
	}

	return portAssignment.ReplaceAllString(text, "")
}

// devScriptOfServer returns the command with which developers run a server, in the folder of the package. It returns ""
// if there is none, or if restarting the production command start does the same, because that loses no request.
func (p *project) devScriptOfServer(start string) string {
	if start == "" || p.servesBuiltPages() {
		return ""
	}

	for _, script := range devScripts {
		text := p.devScript(script)
		commands := p.expandCommands(p.app, text)
		if len(commands) == 0 || !sourceRunner.MatchString(commands[len(commands)-1].String()) {
			continue
		}

		if p.onlyRestarts(text, start) {
			return ""
		}

		if p.runsWithoutBuild(inFolder(p.app, text)) {
			return p.programCommand(text)
		}
	}

	return ""
}

// onlyRestarts reports whether a script runs the production command start, at most with a restart after each change.
func (p *project) onlyRestarts(script, start string) bool {
	plain := inFolder(p.app, p.programCommand(strings.Replace(script, "node --watch ", "node ", 1)))
	withoutDot := strings.NewReplacer(" ./", " ")

	return slices.ContainsFunc([]string{plain, p.withoutNodemon(script)}, func(line string) bool {
		return withoutDot.Replace(line) == withoutDot.Replace(start)
	})
}

// servesBuiltPages reports whether the server needs pages that only the production build generates.
func (p *project) servesBuiltPages() bool {
	commands := p.expandCommands(p.entry, p.entry.Scripts[p.buildScript(p.entry)])
	return anyCommandMatches(commands, bundlesPages) && len(p.Search(embedsDevServer, ".js", ".mjs", ".ts")) == 0
}

// migrationsIn returns the command lines with which a production command migrates the database before the server
// starts. ok is false if they need the production build.
func (p *project) migrationsIn(start string) (lines []string, ok bool) {
	commands := p.expandCommands(p.root, withRelativeDirs(start))
	for _, c := range commands[:max(0, len(commands)-1)] {
		if !migration.MatchString(c.String()) {
			continue
		}

		line := inFolder(c.pkg, p.programCommand(c.String()))
		if !p.runsWithoutBuild(line) {
			return nil, false
		}

		lines = append(lines, line)
	}

	return lines, true
}

// runsWithoutBuild reports whether a command line works without the results of the production build.
func (p *project) runsWithoutBuild(line string) bool {
	return !slices.ContainsFunc(p.expandCommands(p.root, withRelativeDirs(line)), func(c command) bool {
		return slices.ContainsFunc(c.words, func(word string) bool {
			name := c.pkg.path(word[strings.LastIndex(word, "=")+1:])
			isInSource := p.First(name, name+".js", name+".ts") != "" || p.HasDir(name)
			isResult := compiledPath.MatchString(name+"/") && !strings.Contains(name, "node_modules/")

			return isResult && !isInSource && strings.ContainsAny(word, "/")
		})
	})
}

// selectsDatabaseByNodeEnv reports whether the program would use another database without NODE_ENV=production.
func (p *project) selectsDatabaseByNodeEnv(d *detect.Description) bool {
	hasSettings := len(p.Search(developmentSettings, databaseConfigFiles...)) > 0
	return d.Env["NODE_ENV"] == "" && hasSettings && p.app.findDependency("sequelize", "knex") != "" && p.framework.name == ""
}

// developmentBuild returns the command lines that prepare the source for a development server, and the folders of the
// libraries that they compile.
func (p *project) developmentBuild() (lines, compiled []string) {
	for _, line := range p.buildCommands(nil) {
		if strings.HasPrefix(line, "export ") || strings.HasSuffix(line, "prisma generate") {
			lines = append(lines, line)
		}
	}

	for _, m := range p.withLibraries(p.app) {
		if script := p.buildScript(m); m != p.app && m != p.root && script != "" {
			lines = append(lines, inFolder(m, p.runScriptCommand(script)))
			compiled = append(compiled, m.dir)
		}
	}

	return lines, compiled
}

// developmentStage returns the stage that has all dependencies and the source. It runs the lines build, and prepares
// the command start.
func (p *project) developmentStage(build []string, start string) detect.Stage {
	plan := p.planInstallation()
	lines := append(p.Commands(), start, inFolder(p.app, p.app.Scripts["test"]), inFolder(p.entry, p.entry.Scripts["start"]))

	var commands []command
	for _, line := range lines {
		commands = append(commands, p.expandCommands(p.root, withRelativeDirs(line))...)
	}

	return p.newStage("", true,
		p.installSteps(plan, allDeps), p.buildSteps(plan, build), p.createEnvFiles(commands),
		detect.Env("HOST", "0.0.0.0", "npm_config_script_shell", "/bin/bash", "npm_config_update_notifier", "false"))
}
