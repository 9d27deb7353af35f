package node

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// hookNames are the scripts of a package that an installation runs, in their order.
var hookNames = []string{"preinstall", "install", "postinstall", "prepublish", "prepare"}

var (
	// developerHook matches commands that only set up a developer's machine.
	developerHook = regexp.MustCompile(`^(husky|lefthook|simple-git-hooks|is-ci|only-allow|git config|` +
		`echo|true|exit 0|node \.husky/|opencollective)`)
	// buildHook matches commands that write only the files of the project.
	buildHook = regexp.MustCompile(`^(nux[ti] (prepare|build)|svelte-kit sync|astro sync|react-router typegen|tsc|` +
		`(vite|next|ng|nest|react-scripts) build|webpack|fumadocs-mdx|panda codegen)\b`)
	localPath = regexp.MustCompile(`^(?:(?:file|link|portal):(.*)|(\.\.?/.*))`)
)

// installation says how the dependencies are installed.
type installation struct {
	// sourceFirst is set if the installation needs more of the project than its manifests.
	sourceFirst bool
	// removedHooks lists the root's hooks that do not run during the installation, because the source is not there yet.
	removedHooks []string
	// deferredLines are the commands that run the relevant removed hooks once the source is there.
	deferredLines []string
	// hasComplexHook is set if a hook may need devDependencies, and may change node_modules.
	hasComplexHook bool
}

// planInstallation returns whether the dependencies can be installed before the source is copied, and which install
// hooks must then run later. It also adds findings for missing local dependencies and for a committed node_modules.
func (p *project) planInstallation() (plan installation) {
	allMatch := func(commands []command, patterns ...*regexp.Regexp) bool {
		return !slices.ContainsFunc(commands, func(c command) bool {
			return !slices.ContainsFunc(patterns, func(r *regexp.Regexp) bool { return r.MatchString(c.String()) })
		})
	}

	// Yarn 2 runs nothing if the source brings back a lock file that is out of date.
	plan.sourceFirst = p.manager.isYarnBerry() && p.manager.lockFile != "" && !p.manager.frozen

	// npm 6 has no command "pkg", which also reads only JSON.
	removable := !plan.sourceFirst && p.version.major >= 16 && p.root.file == "package.json"
	for _, m := range p.allPackages() {
		for _, name := range hookNames {
			if m.Scripts[name] == "" {
				continue
			}

			commands := p.expandCommands(m, m.Scripts[name])
			mustRunFirst := name == "preinstall" && !allMatch(commands, developerHook)
			if m != p.root || !removable || mustRunFirst {
				plan.sourceFirst = true
				plan.hasComplexHook = true
				continue
			}

			plan.removedHooks = append(plan.removedHooks, name)

			if !allMatch(commands, developerHook) && name != "prepublish" {
				plan.deferredLines = append(plan.deferredLines, p.runScriptCommand(name))
				plan.hasComplexHook = plan.hasComplexHook || !allMatch(commands, developerHook, buildHook)
			}
		}

		// A package manager links only the programs that exist.
		linksPrograms := m != p.root && m.Bin != nil
		hasLocalPath := p.checkLocalPaths(m) // it also adds findings, so it is always called
		plan.sourceFirst = plan.sourceFirst || hasLocalPath || linksPrograms || p.Has(m.path("binding.gyp")) ||
			strings.Contains(p.Text(m.file), `"injected"`)
	}

	plan.sourceFirst = plan.sourceFirst || strings.Contains(p.Text(pnpmWorkspace), "injectWorkspacePackages: true") ||
		strings.Contains(p.Text(".yarnrc"), "yarn-offline-mirror")
	if p.hasCommittedPackages() { // a later copy would mix them with the installed packages
		plan.sourceFirst = true
		p.Note(detect.Place{File: p.root.file},
			"git sees node_modules, so each change installs again; let git ignore that folder")
	}

	return plan
}

// hasCommittedPackages reports whether the source contains installed dependencies.
func (p *project) hasCommittedPackages() bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(p.root.allDependencies())), func(name string) bool {
		return p.HasDir("node_modules/" + name)
	})
}

// checkLocalPaths reports whether a package depends on a file or folder. It warns about paths that are not in the
// project.
func (p *project) checkLocalPaths(m *manifest) (ok bool) {
	commands := m.allDependencies()
	for _, name := range slices.Sorted(maps.Keys(commands)) {
		found := localPath.FindStringSubmatch(commands[name])
		if found == nil {
			continue
		}

		// "npm --prefix FOLDER install" adds a link to the folder above, which nothing imports.
		target := m.path(found[1] + found[2])
		isUnusedLink := target == ".." && len(p.Search(regexp.MustCompile(`["']`+regexp.QuoteMeta(name)+`["'/]`))) == 0
		if target != "." && !p.Has(target) && !p.HasDir(target) && !isUnusedLink {
			p.Warn(p.lineOf(m, name), "%s is not among the files of the project, so the build lacks %s; move it there",
				target, name)
		}

		ok = true
	}

	return ok
}

var patchFile = regexp.MustCompile(`[\w@./+-]+\.patch\b`)

// copyManifests returns the steps that copy what the installation reads.
func (p *project) copyManifests() detect.Step {
	files := []string{p.root.file, p.manager.lockFile, ".npmrc"}
	switch p.manager.tool {
	case pnpm:
		files = append(files, pnpmWorkspace, ".pnpmfile.cjs", ".pnpmfile.mjs")
	case yarn:
		files = append(files, ".yarnrc", ".yarnrc.yml")
	case npm:
		// npm reads no further files.
	}

	files = append(files, patchFile.FindAllString(p.Text(p.root.file)+p.Text(pnpmWorkspace), -1)...)
	for _, m := range p.members {
		files = append(files, m.file)
	}

	for n, name := range files {
		files[n] = path.Clean(name)
	}

	return detect.Steps(
		detect.CopyInPlace(slices.DeleteFunc(files, func(name string) bool { return !p.Has(name) })...),
		detect.If(p.manager.tool == yarn && p.HasDir(".yarn"), detect.Copy(".yarn", ".yarn")))
}

// installSteps returns the steps that install the dependencies. With sourceFirst, they copy the source too.
func (p *project) installSteps(plan installation, s installScope) detect.Step {
	files := p.copyManifests()
	remove := ""

	if plan.sourceFirst {
		files = detect.Copy(".", ".")
	}
	if len(plan.removedHooks) > 0 {
		remove = "npm pkg delete scripts." + strings.Join(plan.removedHooks, " scripts.")
	}

	return detect.Steps(files, p.runInstall(remove, s))
}

// runInstall returns the step that runs the command before, installs the dependencies, and removes the caches.
func (p *project) runInstall(before string, s installScope) detect.Step {
	headers := ""
	if p.needsCompiler() { // node-gyp would download the headers that the image has
		headers = `export npm_config_nodedir="$(dirname "$(dirname "$(command -v node)")")"`
	}
	return detect.Run(before, headers, p.installCommand(s), "rm -rf "+p.manager.cacheDirs())
}

// nativeModules are compiled during the installation, either always or if the download of a binary fails.
var nativeModules = strings.Fields(`node-gyp nan node-addon-api bcrypt sqlite3 better-sqlite3 connect-sqlite3 node-sass
	canvas pg-native libpq re2 node-pty isolated-vm zeromq node-rdkafka @discordjs/opus sodium
	zlib-sync libxmljs libxmljs2`)

var (
	lockedNative = regexp.MustCompile(`(?m)(node_modules/|^ {0,2}"?/?)(nan|prebuild-install)["@/]`)
	gitRange     = regexp.MustCompile(`^(git[+:@]|github:|gitlab:|bitbucket:|[\w-]+/[\w.-]+(#.*)?$|https:.*\.git\b)`)
)

// needsCompiler reports whether the installation may need a compiler.
func (p *project) needsCompiler() bool {
	modules := nativeModules
	if m, _ := p.findDependent("bcrypt"); m != nil && !p.EarlierModel {
		if major, known := singleMajor(m.allDependencies()["bcrypt"]); known && major >= 6 { // it contains its binaries
			modules = slices.DeleteFunc(slices.Clone(modules), func(name string) bool { return name == "bcrypt" })
		}
	}

	m, _ := p.findDependent(modules...)
	return m != nil || p.Has("binding.gyp") || lockedNative.MatchString(p.Text(p.manager.lockFile))
}

// needsGit reports whether a dependency is a git repository.
func (p *project) needsGit() bool {
	return strings.Contains(p.Text(p.manager.lockFile), `"git+`) ||
		slices.ContainsFunc(p.allPackages(), func(m *manifest) bool {
			return slices.ContainsFunc(slices.Collect(maps.Values(m.allDependencies())), gitRange.MatchString)
		})
}

// systemPackages lists the Debian packages that a dependency needs to run and to be compiled.
var systemPackages = []struct {
	packages   []string
	run, build string
}{
	{[]string{"prisma", "@prisma/client"}, "openssl", ""},
	{[]string{"pg-native", "libpq"}, "libpq5", "libpq-dev"},
	{[]string{"fluent-ffmpeg"}, "ffmpeg", ""},
	{
		[]string{"canvas"},
		"libcairo2 libpangocairo-1.0-0 libjpeg62-turbo librsvg2-2",
		"libcairo2-dev libpango1.0-dev libjpeg-dev librsvg2-dev",
	},
}

// debianPackages returns the packages that the program needs to run, and the packages needed to compile it. The full
// Node image already contains the latter.
func (p *project) debianPackages() (run, build []string) {
	for _, s := range systemPackages {
		if m, _ := p.findDependent(s.packages...); m != nil {
			run = append(run, strings.Fields(s.run)...)
			build = append(build, strings.Fields(s.build)...)
		}
	}
	return run, build
}

var (
	// programPackages maps a program to its package, where their names differ.
	programPackages = map[string]string{
		"tsc": "typescript", "nest": "@nestjs/cli", "ng": "@angular/cli", "sequelize": "sequelize-cli",
		"babel-node": "@babel/node", "remix-serve": "@remix-run/serve", "react-router-serve": "@react-router/serve",
		"pm2-runtime": "pm2", "dotenv": "dotenv-cli", "strapi": "@strapi/strapi", "sirv": "sirv-cli",
	}
	systemPrograms = []string{"node", "cd", "echo", "export", "mkdir", "sleep", "true", "srvx"}
	// topImport matches an import that runs whenever its file is loaded.
	topImport = regexp.MustCompile(`(?m)^(?:import\s[^'"\n]*|\}\s*from\s*|` +
		`(?:(?:const|let|var)\s[^\n]*?)?require\(\s*)['"]((?:@[\w.-]+/)?[\w.-]+)`)
	toolFile = regexp.MustCompile(`(^|/)(scripts?|tools|cypress)/|` +
		`(?i)(\.conf(ig)?|\.setup|gulpfile|gruntfile|rc|test|webpack[\w.]*)\.\w+$`)
)

// needsDevDependencies reports whether commands that run in the image may need a devDependency.
func (p *project) needsDevDependencies(commands []command, built bool) bool {
	isDevOnly := func(name string) bool {
		m, _ := p.findDependent(name)
		return m != nil && !slices.ContainsFunc(p.runtimePackages(), func(m *manifest) bool {
			return m.findRuntimeDependency(name) != ""
		})
	}

	for _, c := range commands {
		program := c.words[0]
		name, known := programPackages[program]
		if known && c.pkg.findDependency(name)+p.root.findDependency(name) != "" {
			program = name
		}

		// An unknown program may come from any package. ts-node also needs the compiler and the types.
		isUnknown := !slices.Contains(systemPrograms, program) &&
			c.pkg.findRuntimeDependency(program)+p.root.findRuntimeDependency(program) == ""
		namesDevDependency := func(word string) bool { return isDevOnly(word) || isDevOnly(path.Dir(word)) }
		if isUnknown || program == "ts-node" || slices.ContainsFunc(c.words[1:], namesDevDependency) {
			return true
		}
	}

	// Next.js loads its settings at each start, with the compiler if they are TypeScript.
	name, text := p.readConfig(p.app, "next.config")
	if strings.HasSuffix(name, "ts") && isDevOnly("typescript") {
		return true
	}

	for _, c := range commands {
		text += p.Code(p.interpretedFile(c))
	}

	importsDevDependency := func(found []string) bool { return isDevOnly(found[1]) }
	if slices.ContainsFunc(topImport.FindAllStringSubmatch(text, -1), importsDevDependency) {
		return true
	}

	return !built && slices.ContainsFunc(p.Search(topImport, ".js", ".mjs", ".cjs"), func(m detect.Match) bool {
		return !toolFile.MatchString(m.At.File) && isDevOnly(m.Groups[1])
	})
}
