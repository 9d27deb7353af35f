package node

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

var (
	// unsafeMigration matches commands that ask questions, write migrations or drop data.
	unsafeMigration = regexp.MustCompile(
		`\b(dev|reset|push|fresh|refresh|drop|undo|rollback|down|generate|seed|make)\b`)
	migration = regexp.MustCompile(`\bmigrat(e|ion)|\bdb push`)
	// foreignMigrator matches the programs that no package of the image provides, and those that only write migrations.
	foreignMigrator = regexp.MustCompile(`^(psql|mysql|docker|docker-compose|goose|flyway|atlas|supabase|wrangler) |\bcreate\b`)
	// notAProcess matches the names of scripts that only handle the code of a process.
	notAProcess = regexp.MustCompile(`\b(build|test|lint|deploy|stop|debug|watch|types?|typecheck|clean|copy|generate|service)\b`)
	variantWord = regexp.MustCompile(`^(start|run|prod|production|dev|server|work)$`)
	watchFlag   = regexp.MustCompile(`(\btsx) watch\b| --watch\b`)
)

// scriptsFor returns the scripts of the program's package that are fit for a task, the preferred ones first.
func (p *project) scriptsFor(task detect.Task) (scripts []detect.Script) {
	names := slices.Sorted(maps.Keys(p.app.Scripts))
	slices.SortStableFunc(names, func(a, b string) int { return scriptRank(a) - scriptRank(b) })

	for _, name := range names {
		commands := p.expandCommands(p.app, p.app.Scripts[name])
		if len(commands) == 0 {
			continue
		}

		last := commands[len(commands)-1]
		s := detect.Script{Name: name, At: p.lineOf(p.app, name), File: p.interpretedFile(last)}
		s.Command = inFolder(p.app, p.runScriptCommand(name))

		switch task {
		case detect.Migrate:
			if p.isSafeMigration(commands) {
				scripts = append(scripts, s)
			}
		case detect.Seed:
			scripts = append(scripts, s)
		default:
			runsProgram := s.File != "" || last.words[0] == "graphile-worker"
			if runsProgram && !notAProcess.MatchString(name) {
				s.Command = inFolder(p.app, p.withoutWatching(p.directCommand(p.app, name)))
				s.Process = processNameOf(name)
				scripts = append(scripts, s)
			}
		}
	}

	return scripts
}

// scriptRank orders the variants of a script: that for production comes first, and that for development last.
func scriptRank(name string) int {
	switch at := slices.Index(migrationScripts, name); {
	case at >= 0:
		return at - len(migrationScripts)
	case strings.Contains(name, "prod"):
		return 0
	case strings.Contains(name, "start"):
		return 1
	case strings.Contains(name, "dev"):
		return 3
	}

	return 2
}

// isSafeMigration reports whether the commands of a script only apply migrations.
func (p *project) isSafeMigration(commands []command) bool {
	expectsArguments := len(commands[0].words) == 1 // the script only names its tool
	cannotRun := !p.KeepsProcesses() && anyCommandMatches(commands, foreignMigrator)
	return !expectsArguments && !cannotRun && !anyCommandMatches(commands, unsafeMigration)
}

// processNameOf returns the name of the process for a script, which is the same for all of its variants.
func processNameOf(script string) string {
	words := strings.FieldsFunc(strings.ToLower(script), func(r rune) bool { return r == ':' || r == '-' || r == '_' })
	name := strings.Join(slices.DeleteFunc(words, variantWord.MatchString), "-")
	if slices.Contains([]string{"workers", "startworker", "runworker"}, name) {
		return detect.WorkerProcess
	}
	return name
}

// withoutWatching returns a line that runs the same file as the given one, but does not restart it when it changes.
func (p *project) withoutWatching(line string) string {
	if file := strings.TrimSpace(firstGroup(nodemonScript, line)); strings.HasSuffix(file, "js") {
		return p.programCommand("node " + file)
	}
	return watchFlag.ReplaceAllString(line, "$1")
}

// sourceOf returns the source file from which the build makes a file, or the file itself.
func (p *project) sourceOf(file string) string {
	stem := strings.TrimSuffix(file, path.Ext(file))
	inSource := compiledPath.ReplaceAllString(stem, "${1}src/")
	return cmp.Or(p.First(file, inSource+".ts", inSource+".js", compiledPath.ReplaceAllString(stem, "$1")+".ts"), file)
}

// programFor returns the command that runs a source file as a program. It returns "" if another file imports it.
func (p *project) programFor(d *detect.Description, file string) string {
	stem := strings.TrimSuffix(file, path.Ext(file))
	name := regexp.QuoteMeta(path.Base(strings.TrimSuffix(stem, "/index")))
	imported := regexp.MustCompile(`(?:from|import|require)\W+[.@~][\w./-]*/` + name + `(?:/index)?(?:\.\w+)?["']`)
	if len(p.SearchActive(imported, "js", "ts", "tsx")) > 0 || strings.Contains(p.Code(file), "worker_threads") {
		return ""
	}

	relative := func(name string) string { return strings.TrimPrefix(name, p.app.dir+"/") }
	if !strings.HasSuffix(file, "ts") {
		return detect.Line("node %s", relative(file))
	}

	// The compiler writes the file beside the compiled main file.
	usesCompiler := slices.ContainsFunc(p.expandCommands(p.app, p.app.Scripts["build"]), func(c command) bool {
		return c.words[0] == "tsc" || c.String() == "nest build"
	})
	for _, c := range p.expandCommands(p.root, withRelativeDirs(d.Start)) {
		main := p.interpretedFile(c)
		rest, isBelow := detect.CutDir(stem, path.Dir(p.sourceOf(main)))
		if usesCompiler && main != p.sourceOf(main) && isBelow {
			return detect.Line("node %s", relative(path.Join(path.Dir(main), rest+".js")))
		}
	}

	return detect.Line("%s %s", cmp.Or(p.app.findDependency("tsx", "ts-node"), "node"), relative(file))
}

var (
	// omitsDevDependencies matches the steps that leave out or remove the devDependencies.
	omitsDevDependencies = regexp.MustCompile(`--(omit[= ]dev|only[= ]prod|prod(uction)?(=true)?(\s|$))|NODE_ENV=production`)
	installsPackages     = regexp.MustCompile(`\b(npm (ci|i|install)|pnpm (i|install)|yarn( install| --|$))`)
	includesDev          = regexp.MustCompile(`--(include[= ]dev|prod(uction)?=false)`)
	scriptCall           = regexp.MustCompile(`\b(pnpm|yarn) run `)
)

// adaptToImage returns the line that runs a process in the project's own image, or "" if the image may lack Node, the
// packages or the files for it.
func (p *project) adaptToImage(image detect.OwnImage, proc detect.Process) string {
	if !strings.Contains(image.Base, "node") || !hasPackages(image) || p.usesPlugAndPlay() || !image.Has(p.app.file) {
		return ""
	}

	line := scriptCall.ReplaceAllString(proc.Command, "npm run ") // the last stage often has no other package manager
	commands := p.expandCommands(p.packageOf(proc.Tool), variablePrefix.ReplaceAllString(line, ""))
	isPruned := slices.ContainsFunc(slices.Concat(image.Steps, image.BuildSteps), func(step string) bool {
		changesPackages := installsPackages.MatchString(step) || strings.Contains(step, "prune")
		return changesPackages && omitsDevDependencies.MatchString(step) && !includesDev.MatchString(step)
	})
	if len(commands) == 0 || (isPruned && p.needsDevDependencies(commands, true)) {
		return ""
	}

	for _, name := range p.filesUsedBy(commands) {
		if !image.Has(name) {
			return ""
		}
	}

	// The image may not have the programs of the packages in its PATH.
	prefix := variablePrefix.FindString(line)
	if program, _, _ := strings.Cut(strings.TrimPrefix(line, prefix), " "); program == "node" || program == "npm" {
		return line
	}

	return prefix + "npx --no-install " + strings.TrimPrefix(line, prefix)
}

// hasPackages reports whether an image has the packages of package.json, and not only a bundle.
func hasPackages(image detect.OwnImage) bool {
	copiesPackages := func(step string) bool { return strings.HasSuffix(strings.TrimSuffix(step, "/"), "node_modules") }
	copiesBuild := image.Has("node_modules") && slices.ContainsFunc(image.BuildSteps, installsPackages.MatchString)
	return copiesBuild || slices.ContainsFunc(image.Steps, copiesPackages) ||
		slices.ContainsFunc(image.Steps, installsPackages.MatchString)
}

// filesUsedBy returns the files and folders of the project that commands probably read.
func (p *project) filesUsedBy(commands []command) (names []string) {
	for _, c := range commands {
		if file := p.interpretedFile(c); file != "" {
			names = append(names, file)
			continue
		}

		_, schema := p.prismaSchema()
		config, _ := p.readConfig(c.pkg, "prisma.config")
		if c.words[0] == "prisma" && schema != "" {
			names = slices.Concat(names, []string{schema, cmp.Or(config, schema)}, p.filesOfTool(c.pkg))
		} else {
			names = append(names, p.filesOfTool(c.pkg)...)
		}
	}

	return names
}

// filesOfTool returns the settings and the migrations that a package has for any of the migration tools.
func (p *project) filesOfTool(m *manifest) []string {
	names := p.Glob(m.path("knexfile.*"), m.path("drizzle.config.*"), m.path(".sequelizerc"), m.path("config/config.*"))
	_, config := p.readConfig(m, "drizzle.config")
	for _, name := range p.Files {
		rest, isBelow := detect.CutDir(name, m.dir)
		isMigration := strings.Contains("/"+rest, "/migrations/") ||
			strings.HasPrefix(name, m.path(cmp.Or(configValue(config, "out"), "drizzle"))+"/")
		if isBelow && isMigration {
			return append(names, name)
		}
	}

	return names
}

// prismaMigrations returns the folder with the migrations of a Prisma schema.
func prismaMigrations(schema string) string { return path.Join(path.Dir(schema), "migrations") }
