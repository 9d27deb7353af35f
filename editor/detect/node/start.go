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

var (
	// developmentServer matches the commands that run a development server, or that build at each start.
	developmentServer = regexp.MustCompile(`^(vite( (dev|serve|preview)\b.*| -.*)?|(next|nuxt)( -.*)?|` +
		`(next|nuxt|nuxi|astro|remix|react-router|vinxi|svelte-kit) (dev|vite:dev|preview)\b.*|` +
		`(react-scripts|react-app-rewired|craco|docusaurus|nest) start\b.*|gatsby (develop|serve)\b.*|` +
		`(ng|vue-cli-service|webpack|webpack-cli|docusaurus) serve\b.*|webpack-dev-server\b.*|` +
		`parcel( (serve\b|-|\S*\.html).*)?|eleventy .*--serve.*)$`)
	// frameworkServer matches the servers of frameworks that can also generate pages without a server.
	frameworkServer = regexp.MustCompile(`^(next start|react-router-serve|remix-serve)\b`)
	// fileServers serve a folder.
	fileServers = []string{"serve", "http-server", "live-server", "lite-server", "browser-sync", "sirv"}
	// taskRunners start all applications of a workspace.
	taskRunners = []string{"turbo", "nx", "lerna", "pnpm", "yarn", "npm"}
	// interpreters run a file of the project.
	interpreters = []string{"node", "nodemon", "ts-node", "tsx", "babel-node"}
	// nodemonScript matches a script that only restarts a file when it changes, and keeps running after the file
	// crashes. Its group is that file, or "" for the main file.
	nodemonScript = regexp.MustCompile(`^(?:npx |[./]*node_modules/\.bin/)?nodemon` + watchOptions +
		`( (?:\./)?\w[\w/-]*| [\w.][\w./-]*\.[cm]?js| \.)?` + watchOptions + `$`)
)

// watchOptions matches the options of nodemon that only say what it watches (nodemon --help options).
const watchOptions = `(?: (?:-[wei]|--watch|--ext|--ignore|--delay) [^\s&|;]+| -L)*`

// otherStartScripts are the usual names of the start script in a package that has no script "start".
var otherStartScripts = strings.Fields("start:prod prod server serve dev start:dev devStart devstart")

// serverPackages are packages that listen for requests.
var serverPackages = strings.Fields(`express fastify koa hono @hapi/hapi hapi restify polka h3 micro connect sails egg
	@nestjs/core @adonisjs/core @feathersjs/feathers @loopback/core loopback @strapi/strapi @keystone-6/core
	@apollo/server apollo-server graphql-yoga socket.io ws json-server parse-server probot @slack/bolt`)

// lastStartCommand returns the last command of a package's script "start". It has no words if there is none.
func (p *project) lastStartCommand(m *manifest) command {
	all := p.expandCommands(m, m.Scripts["start"])
	if len(all) == 0 {
		return command{pkg: m}
	}
	return all[len(all)-1]
}

// chooseApp sets the package that runs, and the package whose scripts build and start it.
func (p *project) chooseApp() {
	p.app = p.root
	p.entry = p.root

	last := p.lastStartCommand(p.root)
	isTaskRunner := len(last.words) > 0 && slices.Contains(taskRunners, last.words[0])
	rootStartsProgram := len(last.words) > 0 && !isTaskRunner
	if p.App == "" && (len(p.Commands()) > 0 || rootStartsProgram) {
		if slices.Contains(p.members, last.pkg) {
			p.app = last.pkg
		}
		return
	}

	var apps, examples []string
	for _, m := range p.members {
		imported := slices.ContainsFunc(p.members, func(other *manifest) bool {
			return other.findDependency(m.Name) != ""
		})
		starts := m.Scripts["start"] != "" || p.detectFramework(m).name != "" ||
			(m.findRuntimeDependency(serverPackages...) != "" && p.mainFile(m) != "")
		isLibrary := imported && m.dir != p.App

		switch {
		case !starts || isLibrary:
			// This member is not an application.
		case sideFolder.MatchString(m.dir):
			examples = append(examples, m.dir)
		default:
			apps = append(apps, m.dir)
		}
	}

	// Nx lists the frameworks of all applications among the dependencies of the root.
	rootIsApp := p.detectFramework(p.root).name != "" && !p.Has("nx.json")
	apps = append(apps, examples...)
	if len(apps) > 0 && (p.App != "" || !rootIsApp) {
		p.app = p.manifestIn(p.ChooseApp(detect.Place{File: p.root.file}, apps))
		p.entry = p.app
	}
}

var sideFolder = regexp.MustCompile(`(^|/)(docs?|examples?|playground|storybook|e2e|tests?)(/|$)`)

// findStaticSite returns the pages of a project that needs no server of its own, or nil for any other project.
func (p *project) findStaticSite() *static.Site {
	last := p.lastStartCommand(p.entry)
	runsFileServer := len(last.words) > 0 && slices.Contains(fileServers, last.words[0])
	servesOnlyPages := runsFileServer || developmentServer.MatchString(last.String()) ||
		frameworkServer.MatchString(last.String())
	dependsOnFileServer := runsFileServer && p.app.findRuntimeDependency(last.words[0]) != ""

	switch {
	case len(p.Commands()) > 0:
		return nil
	case len(last.words) == 0 && p.app.findRuntimeDependency(serverPackages...) != "" && p.mainFile(p.app) != "":
		return nil
	case len(last.words) > 0 && !servesOnlyPages:
		return nil
	case p.framework.site != nil:
		site := *p.framework.site
		root, _ := static.Root(p.Project)
		site.Dir = cmp.Or(root, p.app.path(site.Dir))
		return &site
	case p.framework.name != "" || dependsOnFileServer:
		return nil
	case runsFileServer && len(last.words) > 1:
		hasShortFlag := slices.Contains(last.words, "-s") && last.words[0] != "http-server"
		single := hasShortFlag || slices.Contains(last.words, "--single")
		for _, word := range last.words[1:] {
			if dir := last.pkg.path(word); dir == "." || p.HasDir(dir) || buildFolder.MatchString(dir) {
				return &static.Site{Dir: dir, SinglePage: single}
			}
		}
	}

	if root, _ := static.Root(p.Project); root != "" && p.buildScript(p.root) != "" {
		return &static.Site{Dir: root}
	}

	dir := static.Folder(p.Project)
	main := p.mainFile(p.app)

	// The main file is a program unless the page loads it.
	isProgram := main != "" && !strings.Contains(p.Code(path.Join(dir, "index.html")), path.Base(main)) &&
		(len(p.app.Dependencies) > 0 || listenCall.MatchString(p.Code(main)))
	startsMainFile := len(last.words) == 0 && isProgram
	if dir == "" || startsMainFile {
		return nil
	}

	if script := p.buildScript(p.entry); script != "" {
		p.Note(p.lineOf(p.entry, script), "after the build, the folder %s is served; "+
			"for another one, add a file Staticfile with the line: root: FOLDER", dir)
	}

	return &static.Site{Dir: dir}
}

var buildFolder = regexp.MustCompile(`(^|/)(dist|build|out|public|_site)(/|$)`)

// startCommand returns the command that starts the program from the root of the project, or "" if it is not known.
func (p *project) startCommand() string {
	if line := p.sourceCommand(); line != "" {
		return line
	}

	last := p.lastStartCommand(p.entry)
	f := p.framework
	script := p.entry.Scripts["start"]
	lacksProductionStart := script == "" || developmentServer.MatchString(last.String())

	switch {
	case lacksProductionStart && f.startScript != "":
		return inFolder(p.app, p.directCommand(p.app, f.startScript))
	case lacksProductionStart && f.start != "":
		return inFolder(p.app, p.programCommand(f.start))
	case p.ownServerScript(last) != "":
		name := p.ownServerScript(last)
		return cmp.Or(p.withoutNodemon(p.entry.Scripts[name]), inFolder(p.entry, p.directCommand(p.entry, name)))
	case p.listeningSibling(script) != "":
		file := p.listeningSibling(script)
		p.Note(p.lineOf(p.entry, "start"), "this file only defines the application, so %s runs instead", file)
		return inFolder(p.entry, p.programCommand(detect.Line("node %s", file)))
	case p.withoutNodemon(script) != "":
		return p.withoutNodemon(script)
	case script != "":
		return inFolder(p.entry, p.directCommand(p.entry, "start"))
	}

	main := p.mainFile(p.app)
	other := firstKey(p.entry.Scripts, otherStartScripts)
	if line := p.withoutNodemon(p.entry.Scripts[other]); line != "" {
		return line
	} else if main == "" && other != "" {
		return inFolder(p.entry, p.directCommand(p.entry, other))
	} else if main == "" {
		return ""
	}

	program := "node"
	if strings.HasSuffix(main, "ts") { // without these tools, Node 22.18 and later strip the types
		program = cmp.Or(p.app.findDependency("tsx", "ts-node"), program)

		// That package brings ts-node, whose program only pnpm does not link.
		if program == "node" && p.app.findDependency("ts-node-dev") != "" && p.manager.tool != pnpm && !p.EarlierModel {
			program = "ts-node --transpile-only"
		}
	}

	name := strings.TrimPrefix(main, p.app.dir+"/")
	if strings.HasPrefix(name, "-") {
		name = "./" + name
	}

	return inFolder(p.app, p.programCommand(program+detect.Line(" %s", name)))
}

var (
	// startsAppFile matches a script that runs app.js. Its group is the folder of that file.
	startsAppFile = regexp.MustCompile(`^node (?:\./)?((?:\w+/)*)app\.js$`)
	importsApp    = regexp.MustCompile(`["']\./app(\.js)?["']`)
)

// listeningSibling returns the server.js that imports the app.js of a start script, if only server.js listens. The
// author of such a script only ever runs the one for development. It returns "" for any other script.
func (p *project) listeningSibling(script string) string {
	m := startsAppFile.FindStringSubmatch(script)
	if m == nil {
		return ""
	}

	dir := m[1]
	sourceOf := func(stem string) string {
		inSource := compiledPath.ReplaceAllString(dir, "${1}src/") + stem
		return p.Code(p.First(p.entry.path(inSource+".ts"), p.entry.path(dir+stem+".js")))
	}

	app := sourceOf("app")
	server := sourceOf("server")
	if app == "" || listenCall.MatchString(app) || !strings.Contains(server, ".listen(") || !importsApp.MatchString(server) {
		return ""
	}

	return dir + "server.js"
}

// frontEndWord matches the usual names of the script or the folder of a front end.
var frontEndWord = regexp.MustCompile(`\b(client|front-?end)\b`)

// ownServerScript returns the script that starts only the server of a part, if the command also starts a front end,
// which is another part. Otherwise it returns "".
func (p *project) ownServerScript(c command) string {
	if !p.IsPart || len(c.words) == 0 || !c.runsInParallel() || !frontEndWord.MatchString(c.String()) {
		return ""
	}

	return firstKey(p.entry.Scripts, strings.Fields("start:prod prod server start:server backend start:backend"))
}

// runsInParallel reports whether the command runs several others at once.
func (c command) runsInParallel() bool {
	return slices.Contains([]string{"concurrently", "run-p", "npm-run-all"}, c.words[0])
}

// nodemonLoader matches the setting with which nodemon runs JavaScript through a compiler. Its group is the command.
var nodemonLoader = regexp.MustCompile(`"execMap"\s*:\s*\{\s*"js"\s*:\s*"(node (?:-r|--require) [\w@/-]+|sucrase-node|babel-node)"`)

// withoutNodemon returns a command that directly runs the file that a script passes to nodemon. It returns "" for any
// other script.
func (p *project) withoutNodemon(script string) string {
	file := cmp.Or(strings.TrimSpace(firstGroup(nodemonScript, script)),
		strings.TrimPrefix(p.mainFile(p.entry), p.entry.dir+"/"))
	settings := p.Code(p.entry.path("nodemon.json")) + p.Text(p.entry.file)
	if !nodemonScript.MatchString(script) || file == "" || file[0] == '-' {
		return ""
	}

	isTypeScript := path.Ext(file) == ".ts" || p.Has(p.entry.path(file+".ts"))
	if loader := firstGroup(nodemonLoader, settings); loader != "" && !isTypeScript && !p.EarlierModel {
		return inFolder(p.entry, p.programCommand(loader+detect.Line(" %s", file)))
	}

	if isTypeScript || strings.Contains(settings, `"exec`) {
		return ""
	}

	return inFolder(p.entry, p.programCommand(detect.Line("node %s", file)))
}

// mainFile returns the file that starts a package without a script, or "" if there is none.
func (p *project) mainFile(m *manifest) string {
	if main := m.path(m.Main); m.Main != "" {
		if name := p.First(main, main+".js", main+"/index.js"); name != "" {
			return name
		}

		hasBuild := m.Scripts["build"] != "" || p.Has(m.path("tsconfig.json"))
		if hasBuild && compiledPath.MatchString(main) {
			return main
		}
	}

	if p.Has(m.path("bin/www")) { // express-generator writes an app.js that does not listen
		return m.path("bin/www")
	}

	for _, suffix := range []string{".js", ".mjs", ".cjs", ".ts"} {
		for _, stem := range strings.Fields("server index app main src/server src/index src/app src/main") {
			if p.Has(m.path(stem + suffix)) {
				return m.path(stem + suffix)
			}
		}
	}

	return ""
}

var compiledPath = regexp.MustCompile(`(^|/)(dist|build|lib|out)/`)

// interpretedFile returns the file that a command interprets, which may be a result of the build. It returns "" for any
// other command.
func (p *project) interpretedFile(c command) string {
	if len(c.words) < 2 || !slices.Contains(interpreters, c.words[0]) {
		return ""
	}

	for _, word := range c.words[1:] {
		name := c.pkg.path(word)
		found := p.First(name, name+".js", path.Join(name, "index.js"))
		if found != "" || compiledPath.MatchString(name) {
			return cmp.Or(found, name)
		}
	}

	return ""
}

var listenCall = regexp.MustCompile(`\blisten\b|create(Secure)?Server|\bserve\(|\bPORT\b`)

// isWorker reports whether a command clearly serves nothing.
func (p *project) isWorker(c command) bool {
	file := p.interpretedFile(c)
	if m, _ := p.findDependent(serverPackages...); m != nil || file == "" || p.framework.name != "" {
		return false
	}

	sources := []string{".js", ".mjs", ".cjs", ".ts", ".mts"}
	return !listenCall.MatchString(p.Code(file)) && len(p.Search(listenCall, sources...)) == 0
}
