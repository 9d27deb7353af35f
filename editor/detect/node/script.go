package node

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// command is a program that a script runs.
type command struct {
	// pkg is the package in whose folder the command runs.
	pkg *manifest
	// words are the program and its arguments, without variables and wrappers such as npx.
	words []string
}

func (c command) String() string { return strings.Join(c.words, " ") }

// flagValue returns the value of the first option that has one of the names, or "".
func (c command) flagValue(names ...string) string {
	for n, word := range c.words {
		switch flag, value, joined := strings.Cut(word, "="); {
		case !slices.Contains(names, flag):
			// This is another word.
		case joined:
			return value
		case n+1 < len(c.words):
			return c.words[n+1]
		}
	}

	return ""
}

var (
	separator  = regexp.MustCompile(`&&|\|\||[;|&()\n]`)
	assignment = regexp.MustCompile(`^\w+=`)
	wrappers   = []string{"exec", "env", "cross-env", "npx", "-y", "--yes"}
)

// commandWords returns the words of a simple command, starting at its program.
func commandWords(text string) []string {
	words := strings.Fields(strings.NewReplacer(`"`, "", "'", "").Replace(text))
	for len(words) > 0 && (assignment.MatchString(words[0]) || slices.Contains(wrappers, words[0])) {
		words = words[1:]
	}

	if len(words) > 0 {
		words[0] = path.Base(words[0])
	}

	return words
}

// expandCommands returns the commands that a line runs in a package, including the commands of the scripts that it
// calls. It is not a shell, so the result only serves to recognise programs.
func (p *project) expandCommands(m *manifest, line string) (all []command) {
	type script struct {
		in   *manifest
		name string
	}

	seen := map[script]bool{}
	var visit func(*manifest, string)
	visit = func(m *manifest, line string) {
		for _, text := range separator.Split(line, -1) {
			words := commandWords(text)
			switch pkg, name, _ := p.parseScriptCall(m, words); {
			case len(words) == 0:
				// The command is empty.
			case len(words) == 2 && words[0] == "cd" && p.manifestIn(m.path(words[1])) != nil:
				m = p.manifestIn(m.path(words[1]))
			case pkg == nil:
				all = append(all, command{m, words})
			case !seen[script{pkg, name}]:
				seen[script{pkg, name}] = true
				visit(pkg, pkg.Scripts["pre"+name]+";"+pkg.Scripts[name])
			}
		}
	}

	visit(m, line)
	return all
}

// anyCommandMatches reports whether one of the commands matches a pattern.
func anyCommandMatches(commands []command, pattern *regexp.Regexp) bool {
	return slices.ContainsFunc(commands, func(c command) bool { return pattern.MatchString(c.String()) })
}

// packageSelectors are the options with which the package managers run a script of another package.
var packageSelectors = []string{"--prefix", "--cwd", "-C", "--dir", "--filter", "-F", "--workspace", "-w", "workspace"}

// parseScriptCall returns the script that the words call through a package manager, and the package of that script. pkg
// is nil if they call none. isPlain is set if there are no other arguments.
func (p *project) parseScriptCall(m *manifest, words []string) (pkg *manifest, script string, isPlain bool) {
	if len(words) < 2 || !slices.Contains(tools, tool(words[0])) {
		return nil, "", false
	}

	isPlain = true
	for n := 1; n < len(words) && m != nil; n++ {
		switch flag, value, joined := strings.Cut(words[n], "="); {
		case slices.Contains(packageSelectors, flag) && (joined || n+1 < len(words)):
			if !joined {
				n++
				value = words[n]
			}
			m = p.selectPackage(m, value)
		case flag == "run" || flag == "run-script":
			// The name of the script follows.
		case script == "" && !strings.HasPrefix(flag, "-"):
			script = words[n]
		default:
			isPlain = false
		}
	}

	if m == nil || m.Scripts[script] == "" || script == "install" {
		return nil, "", false
	}

	return m, script, isPlain
}

// selectPackage returns the package with the given name, or in the folder of that name below from. It returns nil if
// there is none.
func (p *project) selectPackage(from *manifest, name string) *manifest {
	if at := slices.IndexFunc(p.members, func(m *manifest) bool { return m.Name == name }); at >= 0 {
		return p.members[at]
	}
	return p.manifestIn(from.path(name))
}

var (
	// simpleChain matches commands that are joined by && and have no other syntax.
	simpleChain = regexp.MustCompile(`^[\w ./@:=,+$-]+(&&[\w ./@:=,+$-]+)*$`)
	// managerVariable matches the variables that a manager sets for a script.
	managerVariable = regexp.MustCompile(`\bnpm_(package|config|lifecycle|execpath)`)
)

// directCommand returns a line that does what a script does, in the folder of its package. Where possible, it bypasses
// the package manager, because not all managers forward the stop signal and wait for the program.
func (p *project) directCommand(m *manifest, script string) string {
	if p.usesPlugAndPlay() || len(p.Search(managerVariable)) > 0 {
		return p.runScriptCommand(script)
	}
	return p.inlineScript(m, script, maxInlineDepth)
}

// maxInlineDepth is how many calls of other scripts are inlined.
const maxInlineDepth = 5

// inlineScript returns the text of a script, with calls of other scripts inlined up to depth. It returns a call through
// the package manager if the script cannot be inlined.
func (p *project) inlineScript(m *manifest, script string, depth int) string {
	line := strings.TrimSpace(m.Scripts[script])
	if depth == 0 || m.Scripts["post"+script] != "" || managerVariable.MatchString(line) {
		return p.runScriptCommand(script)
	}

	if simpleChain.MatchString(line) {
		line = p.inlineLastCall(m, strings.Split(line, "&&"), depth)
	}
	if m.Scripts["pre"+script] != "" {
		line = p.runScriptCommand("pre"+script) + " && " + line
	}

	return line
}

// inlineLastCall joins commands, and replaces a script call at their end with the text of that script.
func (p *project) inlineLastCall(m *manifest, chain []string, depth int) string {
	for n := range chain {
		chain[n] = strings.TrimSpace(chain[n])
		if dir, found := strings.CutPrefix(chain[n], "cd "); found && m != nil {
			m = p.manifestIn(m.path(dir))
		}
	}

	last := &chain[len(chain)-1]
	// it is only for Windows, and often a devDependency
	if rest, found := strings.CutPrefix(*last, "cross-env "); found {
		*last = rest
	}

	if pkg, script, isPlain := p.parseScriptCall(m, strings.Fields(*last)); isPlain {
		*last = p.inlineScript(pkg, script, depth-1)
		if pkg != m {
			*last = detect.Line("cd %s && ", path.Join(detect.AppDir, pkg.dir)) + *last
		}
	}

	return strings.Join(chain, " && ")
}

// runScriptCommand returns the command with which the package manager runs a script.
func (p *project) runScriptCommand(script string) string {
	return detect.Line("%s run %s", string(p.manager.tool), script)
}

// programCommand returns a line that runs node or a program from the dependencies.
func (p *project) programCommand(line string) string {
	if p.usesPlugAndPlay() {
		return "yarn " + line
	}
	return line
}

// inFolder returns a line that runs the given line in the folder of a package.
func inFolder(m *manifest, line string) string {
	if m.dir == "." || line == "" {
		return line
	}
	return detect.Line("cd %s && ", path.Join(detect.AppDir, m.dir)) + line
}
