package node

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// withLabFallback returns a line that builds a package like line. If that fails in a lab, it builds again without the
// checks that the development server skips too. command is the text of the script that line runs, or else line.
func (p *project) withLabFallback(m *manifest, line, command string) string {
	commands := p.expandCommands(m, command)
	if p.EarlierModel || len(commands) == 0 || m.Scripts["postbuild"] != "" {
		return line
	}

	if bundler := p.bundlerCommand(m, command); bundler != "" {
		return detect.OrInLab(line, bundler)
	}

	fallback := p.uncheckedBuild(commands[len(commands)-1])
	if fallback == "" || commands[len(commands)-1].pkg != m {
		return line
	}

	return detect.OrInLab(line, fallback)
}

var (
	// checkThenBundle matches the build scripts of Vite's templates. Its group is the command of the bundler.
	checkThenBundle = regexp.MustCompile(`^(?:vue-)?tsc(?: +(?:-b|--build|--noEmit))* *&& *(vite build(?: [\w ./=-]+)?)$`)
	// checkBesideBundle matches the build script of create-vue.
	checkBesideBundle = regexp.MustCompile(`^run-p type-check "?build-only\b`)
)

// bundlerCommand returns the part of a script that bundles the pages, if the rest of it only checks types. Otherwise it
// returns "".
func (p *project) bundlerCommand(m *manifest, script string) string {
	if checkBesideBundle.MatchString(script) && m.Scripts["build-only"] != "" {
		return p.runScriptCommand("build-only")
	}

	if bundler := firstGroup(checkThenBundle, script); bundler != "" {
		return p.programCommand(bundler)
	}

	return ""
}

var (
	plainNextBuild    = regexp.MustCompile(`^next build( --(turbo|turbopack|webpack|no-lint))*$`)
	plainAngularBuild = regexp.MustCompile(`^(ng build(?: [a-zA-Z][\w-]*)?)(?: (?:--configuration|-c)[ =]production)?$`)
	plainCompilation  = regexp.MustCompile(`^tsc( (-p|--project) [\w./-]+)?$`)
)

// uncheckedBuild returns a line that builds what a command builds, without its checks. It returns "" if there is none.
func (p *project) uncheckedBuild(c command) string {
	switch text := c.String(); {
	case plainNextBuild.MatchString(text) && p.framework.site == nil:
		return p.uncheckedNextBuild(c.pkg)
	case plainAngularBuild.MatchString(text) && strings.Contains(p.Code(c.pkg.path("angular.json")), `"development"`):
		// This configuration has no size budgets, and downloads no fonts.
		return p.programCommand(firstGroup(plainAngularBuild, text) + " --configuration development")
	case plainCompilation.MatchString(text):
		// The status 2 means that tsc has reported errors, and has written its output.
		return "{ " + p.programCommand(text+" --noEmitOnError false") + " >/dev/null; [ $? = 2 ]; }"
	}

	return ""
}

// systemFonts is a module that answers each request of next/font/google with a font of the visitor's system.
const systemFonts = `module.exports = new Proxy({}, {get: () => "@font-face {font-family: system; src: local(Arial)}"})`

var majorAndMinor = regexp.MustCompile(`(\d+)(?:\.(\d+))?`)

// uncheckedNextBuild returns a line that compiles a package of Next.js without linting, type checks, prerendering and
// the download of fonts. Versions before 14.2 cannot skip the type checks and the prerendering.
func (p *project) uncheckedNextBuild(m *manifest) string {
	version := []int{16, 0} // for "latest"
	if found := majorAndMinor.FindStringSubmatch(m.allDependencies()["next"]); found != nil {
		version[0], _ = strconv.Atoi(found[1]) // a number that is too large gives the largest one
		version[1], _ = strconv.Atoi(found[2]) // a missing one gives 0
	}
	isAtLeast := func(major, minor int) bool { return slices.Compare(version, []int{major, minor}) >= 0 }

	var lines []string
	build := p.programCommand("next build")
	if p.importsGoogleFonts(m) {
		lines = append(lines, detect.Line("echo %s >/tmp/fonts.cjs", systemFonts),
			"export NEXT_FONT_GOOGLE_MOCKED_RESPONSES=/tmp/fonts.cjs")
		if isAtLeast(16, 0) { // Turbopack only accepts a fixed list of answers
			build += " --webpack"
		}
	}

	if !isAtLeast(14, 2) {
		return strings.Join(append(lines, build+" --no-lint"), " && ")
	}

	lines = append(lines, build+" --experimental-build-mode compile")
	if isAtLeast(15, 3) { // since then, the public variables are inserted in a step of their own
		lines = append(lines, build+" --experimental-build-mode generate-env")
	}

	return strings.Join(lines, " && ")
}

// fontFile matches the files in which projects import their fonts.
var fontFile = regexp.MustCompile(`(?i)(layout|_app|_document|fonts?(/index)?|theme|page|index)\.[jt]sx?$`)

func (p *project) importsGoogleFonts(m *manifest) bool {
	return slices.ContainsFunc(p.Files, func(name string) bool {
		isOwn := m.dir == "." || strings.HasPrefix(name, m.dir+"/")
		return isOwn && fontFile.MatchString(name) && !strings.Contains(name, "node_modules/") &&
			strings.Contains(p.Code(name), "next/font/google")
	})
}
