package node

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// testScripts are the usual names of the script that runs the tests once, in the order in which they are tried.
var testScripts = []string{"test", "test:unit", "test:ci", "test:run"}

// testRunners are the commands for a package that has no such script, by the dependency that provides them.
var testRunners = []struct{ dependency, command string }{
	{"vitest", "vitest run"},
	{"jest", "jest"},
	{"mocha", "mocha"},
}

var (
	testFile = regexp.MustCompile(`(^|/)(tests?|__tests__|spec)/|(^|[/._-])(test|spec)\.[cm]?[jt]sx?$`)
	// notTests matches npm's placeholder, and the commands that need a browser or a container engine.
	notTests = regexp.MustCompile(`^(echo .*no test|exit 1|playwright|cypress|karma|docker)`)
	// watchOption matches the arguments with which a test runner never exits.
	watchOption = regexp.MustCompile(`^(--watch|--watchAll|-w|--ui|watch)$`)
)

// findTests returns how the tests of the package run, or nil if it has none.
func (p *project) findTests() *detect.Test {
	hasTests := slices.ContainsFunc(p.Files, func(name string) bool {
		own, isOwn := strings.CutPrefix("./"+name, "./"+strings.TrimPrefix(p.app.dir+"/", "./"))
		return isOwn && testFile.MatchString(own)
	})

	words := p.testCommand()
	if !hasTests || words == nil {
		return nil
	}

	// With CI, Vitest and Create React App run the tests once instead of watching them.
	return &detect.Test{Command: words, Dir: strings.TrimPrefix(p.app.dir, "."), Env: map[string]string{"CI": "true"}}
}

// testCommand returns the words that run the tests of the package once, or nil if they are not known.
func (p *project) testCommand() []string {
	for _, script := range testScripts {
		commands := p.expandCommands(p.app, p.app.Scripts[script])
		if len(commands) == 0 || anyCommandMatches(commands, notTests) {
			continue
		}

		switch last := commands[len(commands)-1]; {
		case strings.HasPrefix(last.String(), "ng test") && p.app.findDependency("karma") != "":
			return nil // Karma needs a browser.
		case slices.ContainsFunc(last.words, watchOption.MatchString) && last.words[0] != string(npm):
			words := slices.DeleteFunc(slices.Clone(last.words), watchOption.MatchString)
			return strings.Fields(p.programCommand(strings.Join(words, " ")))
		case p.manager.tool == npm: // It passes on only the arguments after two dashes.
			return []string{string(npm), "run", script, "--"}
		}

		return []string{string(p.manager.tool), "run", script}
	}

	for _, runner := range testRunners {
		if p.app.findDependency(runner.dependency) != "" {
			return strings.Fields(p.programCommand(runner.command))
		}
	}

	return nil
}
