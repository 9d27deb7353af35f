package route

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/image"
)

// Setup is what the start of a component runs before its program. The zero value is nothing.
type Setup struct {
	Name    string // of a script of the project, or a command
	Deletes bool   // it seems to delete data
}

var (
	sequence    = regexp.MustCompile(`&&|;|\n`)
	shellOption = regexp.MustCompile(`(?s)sh -\w*c (.*)`)
	harmless    = regexp.MustCompile(`^((cd|set|export|echo|sleep|p?npm (install|ci|i)|yarn install|pip3? install)( |$)|$)`)
	shellScript = regexp.MustCompile(`^#!.*sh\b`)
	comment     = regexp.MustCompile(`(?m)^\s*#.*`)
	deletion    = regexp.MustCompile(`(?i)\b((py|admin) flush|flush(all|db)|dropdb|(reset|drop|(re)?create|init)[_-]db|drop_all|` +
		`(db|migrate|schema|database)[: ](drop|reset|(re)?fresh|wipe)|force-reset|drop table \w+)\b`)
)

// SetupOf finds the setup in a command. scripts are those of package.json. read returns the text of the project's file
// that a word of the command names; "" if there is none.
func SetupOf(args []string, scripts map[string]string, read func(word string) string) (s Setup) {
	add := func(name, text string) {
		if deletes := deletion.MatchString(text); s.Name == "" || (deletes && !s.Deletes) {
			s = Setup{name, deletes}
		}
	}

	line := strings.Join(args, " ")
	shell := ""
	if found := shellOption.FindStringSubmatch(line); found != nil {
		shell = found[1]
	}

	if found := runsScript.FindStringSubmatch(line); found != nil {
		shell = strings.Replace(shell, found[0], "", 1) + "\n" + scripts["pre"+found[1]] + "\n" + scripts[found[1]]
	}

	commands := sequence.Split(strings.TrimRight(shell, "; \n"), -1)
	for _, command := range commands[:len(commands)-1] {
		command = strings.TrimSpace(command)
		if !harmless.MatchString(command) {
			add(plainWords(command), command)
		}
	}

	for word := range strings.FieldsSeq(sequence.ReplaceAllString(line+" "+shell, " ")) {
		if text := read(word); shellScript.MatchString(text) || (text != "" && strings.HasSuffix(word, ".sh")) {
			add(word, comment.ReplaceAllString(text, ""))
		}
	}

	return s
}

var firstWords = regexp.MustCompile(`^(?:\w+=\S* +)*([\w./-]+(?: [\w./-]+\.\w{2,3}(?: \w+)?)?)`)

// plainWords returns the program of a command, without the values that may be secrets.
func plainWords(command string) string {
	if found := firstWords.FindStringSubmatch(command); found != nil {
		return found[1]
	}
	return "sh"
}

// KeepsRunning reports whether no save of its code restarts the program.
func (r *Route) KeepsRunning() bool {
	restarts := func(rule Rule) bool {
		return rule.Action == image.WatchRestart || rule.Action == image.WatchSyncRestart
	}
	return (r.Reloads == Django || r.withholds(r.MountsCode)) && !slices.ContainsFunc(r.Rules, restarts)
}

// withholds reports whether a restart is left to the user. Compose never runs the setup again for a mounted file.
func (r *Route) withholds(mounted bool) bool {
	return r.Setup.Deletes || (mounted && r.Setup.Name != "")
}
