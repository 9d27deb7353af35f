package node

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

var (
	// watchedSource matches a development script that runs TypeScript with tsx. Its group is the file.
	watchedSource = regexp.MustCompile(`\btsx\b.*?\s(?:\./)?(\w[\w./-]*\.ts)\b`)
	// relativeImport matches an import of values. In a module, Node only resolves it if it has an extension.
	relativeImport      = regexp.MustCompile(`(?m)^import (?:\w+|\{[^}]*\}|\* as \w+) from ["']\.\.?/[\w./-]+["']`)
	importWithExtension = regexp.MustCompile(`\.([cm]?js|json|ts)["']$`)
	// aliasedImport matches an import through the usual aliases of tsconfig.json.
	aliasedImport = regexp.MustCompile(`(?m)^import (?:\w+|\{[^}]*\}|\* as \w+) from ["'][@~]/`)
	moduleType    = regexp.MustCompile(`"type"\s*:\s*"module"`)
	// lockedCompiler matches the entry of TypeScript in the lock file of npm, pnpm or Yarn.
	lockedCompiler = regexp.MustCompile(`(?m)node_modules/typescript"|^[ /"']*typescript@`)
)

// compiledSource returns the file that the script "dev" of the program runs with tsx, if its script "start" runs
// compiled code. Otherwise it returns "".
func (p *project) compiledSource(m *manifest) string {
	file := firstGroup(watchedSource, m.Scripts["dev"])
	if p.EarlierModel || m != p.app || m != p.entry || !p.Has(m.path(file)) || m.findDependency("tsx") == "" {
		return ""
	}

	start := p.lastStartCommand(m)
	if len(start.words) != 2 || start.words[0] != "node" || !compiledPath.MatchString(start.words[1]) {
		return ""
	}

	return file
}

// lacksCompiler reports whether a program is built with a tsc that nothing installs, and can run without that build.
func (p *project) lacksCompiler(m *manifest) bool {
	if !plainCompilation.MatchString(m.Scripts["build"]) || p.compiledSource(m) == "" {
		return false
	}

	dependent, _ := p.findDependent("typescript")
	return dependent == nil && !lockedCompiler.MatchString(p.Text(p.manager.lockFile))
}

// sourceCommand returns the command that runs the source of a program with tsx, if tsc is missing or Node could not
// resolve the imports in what tsc makes of it. Otherwise it returns "".
func (p *project) sourceCommand() string {
	m := p.entry
	file := p.compiledSource(m)
	if file == "" {
		return ""
	}

	build := p.expandCommands(m, m.Scripts["build"]+";"+m.Scripts["postbuild"])
	if len(build) == 0 || !plainCompilation.MatchString(build[len(build)-1].String()) {
		return "" // another tool may rewrite the imports
	}

	runsSource := inFolder(m, p.programCommand(detect.Line("tsx %s", file)))
	if p.lacksCompiler(m) {
		p.Note(p.lineOf(m, "build"), "typescript is not among the dependencies, so tsx runs the source without a build")
		return runsSource
	}

	for _, library := range p.withLibraries(m) {
		if library != m && strings.HasSuffix(library.Main, ".ts") {
			p.Note(p.Find(library.file, `"main"`), "Node cannot load the source of this library, so tsx runs the program")
			return runsSource
		}
	}

	var imports []detect.Match
	if m.findDependency("module-alias", "tsconfig-paths") == "" {
		imports = p.Search(aliasedImport, ".ts")
	}
	if moduleType.MatchString(p.Text(m.file)) {
		imports = append(imports, p.Search(relativeImport, ".ts")...)
	}

	at := slices.IndexFunc(imports, func(found detect.Match) bool {
		isOwn := m.dir == "." || strings.HasPrefix(found.At.File, m.dir+"/")
		return isOwn && !importWithExtension.MatchString(found.Groups[0])
	})
	if at < 0 {
		return ""
	}

	p.Note(imports[at].At, "Node cannot resolve this import in the result of tsc, so tsx runs the source")
	return runsSource
}

// nestEntryLink returns the line that puts the main file of NestJS where its template expects it, or "" if it is sure
// to be there. tsc writes dist/src/main.js if it also compiles a file outside of src, such as prisma/seed.ts.
func (p *project) nestEntryLink() string {
	hasOuterSource := slices.ContainsFunc(p.Glob(p.app.path("*.ts"), p.app.path("*/*.ts"), p.app.path("*/*/*.ts")),
		func(name string) bool {
			return !strings.HasPrefix(name, p.app.path("src")+"/") && !strings.HasPrefix(name, p.app.path("test")+"/")
		})
	generatesSource := p.app.findDependency("prisma") != ""

	if p.EarlierModel || p.app.findDependency("@nestjs/core") == "" || (!hasOuterSource && !generatesSource) {
		return ""
	}

	dist := detect.AppDir + "/" + p.app.path("dist")
	return detect.Line("{ [ -e %s ] || [ ! -e %s ] || ln -s src/main.js %s; }", dist+"/main.js", dist+"/src/main.js", dist+"/")
}
