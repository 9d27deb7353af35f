package route

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/image"
)

// Setup describes what a component runs at each start, before its main program. The zero value means that it runs
// nothing.
type Setup struct {
	// Name is the name of a script of the project, or of a command.
	Name string
	// Deletes is set if the setup seems to delete data.
	Deletes bool
}

var (
	commandSeparatorPattern = regexp.MustCompile(`&&|;|\n`)
	shellCommandPattern     = regexp.MustCompile(`(?s)sh -\w*c (.*)`)
	harmlessCommandPattern  = regexp.MustCompile(
		`^((cd|set|export|echo|sleep|p?npm (install|ci|i)|yarn install|pip3? install)( |$)|$)`)
	shellShebangPattern = regexp.MustCompile(`^#!.*sh\b`)
	commentPattern      = regexp.MustCompile(`(?m)^\s*#.*`)
	deletionPattern     = regexp.MustCompile(
		`(?i)\b((py|admin) flush|flush(all|db)|dropdb|(reset|drop|(re)?create|init)[_-]db|drop_all|` +
			`(db|migrate|schema|database)[: ](drop|reset|(re)?fresh|wipe)|force-reset|drop table \w+)\b`)
)

// SetupOf finds the setup in a command. scripts contains the scripts of package.json. read returns the text of the
// project file that a word of the command names, or "" if there is none.
func SetupOf(args []string, scripts map[string]string, read func(word string) string) (s Setup) {
	add := func(name, text string) {
		if deletes := deletionPattern.MatchString(text); s.Name == "" || (deletes && !s.Deletes) {
			s = Setup{name, deletes}
		}
	}

	line := strings.Join(args, " ")
	shell := ""
	if found := shellCommandPattern.FindStringSubmatch(line); found != nil {
		shell = found[1]
	}

	if found := npmRunPattern.FindStringSubmatch(line); found != nil {
		shell = strings.Replace(shell, found[0], "", 1) + "\n" + scripts["pre"+found[1]] + "\n" + scripts[found[1]]
	}

	commands := commandSeparatorPattern.Split(strings.TrimRight(shell, "; \n"), -1)
	for _, command := range commands[:len(commands)-1] {
		command = strings.TrimSpace(command)
		if !harmlessCommandPattern.MatchString(command) {
			add(commandSummary(command), command)
		}
	}

	for word := range strings.FieldsSeq(commandSeparatorPattern.ReplaceAllString(line+" "+shell, " ")) {
		if text := read(word); shellShebangPattern.MatchString(text) || (text != "" && strings.HasSuffix(word, ".sh")) {
			add(word, commentPattern.ReplaceAllString(text, ""))
		}
	}

	return s
}

var firstWordsPattern = regexp.MustCompile(`^(?:\w+=\S* +)*([\w./-]+(?: [\w./-]+\.\w{2,3}(?: \w+)?)?)`)

// commandSummary returns the first words of a command, which name its program. It leaves out values that may be
// secrets.
func commandSummary(command string) string {
	if found := firstWordsPattern.FindStringSubmatch(command); found != nil {
		return found[1]
	}
	return "sh"
}

// KeepsRunning reports whether saving the program's code never restarts the program.
func (r *Route) KeepsRunning() bool {
	restarts := func(rule Rule) bool {
		return rule.Action == image.WatchRestart || rule.Action == image.WatchSyncRestart
	}
	return (r.Reloads == Django || r.leavesRestartToUser(r.MountsCode)) && !slices.ContainsFunc(r.Rules, restarts)
}

// leavesRestartToUser reports whether a save must not restart the program automatically. That is the case if the setup
// deletes data, or if there is a setup and the file is mounted, because Compose never reruns the setup for a mounted
// file.
func (r *Route) leavesRestartToUser(mounted bool) bool {
	return r.Setup.Deletes || (mounted && r.Setup.Name != "")
}
