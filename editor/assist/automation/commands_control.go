package automation

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/rule"
)

var (
	fromCaller  i18n.Text = "A command that executes this one gives its value."
	asParameter i18n.Text = "Gives the command values for its variables: `NAME=VALUE, NAME=VALUE`."
	skipsUnless i18n.Text = "`if exists PATH INSTRUCTION`: skips the instruction if there is no such instance at that line."
	repeats     i18n.Text = "`repeat NUMBER times INSTRUCTION`: as if the instruction was written so many times. " +
		"To use other names each time, execute a command that defines them."
)

// eventVariables describes what a command gets from the rule that runs it.
var eventVariables = map[string]i18n.Text{
	"EVENT_NAME":     "The name of the event for which the rule runs the command.",
	"EVENT_INSTANCE": "The path of the instance of the event.",
	"EVENT_SCOPE":    "The path of the machine of that instance.",
	"EVENT_INFO":     "What the probe says about the event.",
	"EVENT_VALUE":    "The value that the probe measured.",
}

// describeRuntimeVariable describes a variable that exists before the first line, but has a value only when the command
// runs.
func (p *project) laterText(name string) string {
	if text, ok := eventVariables[name]; ok {
		return locale.In(p.Language, text)
	}
	return locale.In(p.Language, fromCaller)
}

// context returns the context in which the script is checked.
func (p *scriptPage) context() command.Context {
	c := p.project.context()
	c.Later = p.later()[p.Command]
	return c
}

// runtimeVariables returns, for each command, the variables that it gets only when it runs.
func (p *project) later() map[string][]string {
	if p.knownLater == nil {
		var files []*command.File
		for _, s := range p.commands() {
			files = append(files, s.File)
		}
		p.knownLater = rule.KnownLater(files, p.rules())
	}

	return p.knownLater
}

// completePrefixes completes the conditions and repetitions before an instruction. It returns where the instruction
// itself begins, or false if the cursor is still before it.
func (w *scriptWriter) instruction() (start int, ok bool) {
	for {
		b := w.before[start:]
		if rest, ok := behind(b, "if exists"); ok {
			at := start + len(b) - len(rest)
			path := w.path(rest)
			if path == "" {
				w.paths(at, nil)
				return 0, false
			}
			start = at + len(path) + 1
		} else if rest, ok := behind(b, "repeat"); ok {
			_, right, found := divide(rest, "times", false)
			if !found {
				w.over(w.word())
				w.joint("times", w.repeated())
				return 0, false
			}

			start += len(b) - len(rest) + right
			w.repeats = true
		} else {
			return start + len(b) - len(strings.TrimLeft(b, " \t\r\v\f")), true
		}
	}
}

// repeatableSnippet returns an example of an instruction that can be repeated, as a snippet, or "" if there is none.
func (w *scriptWriter) repeated() string {
	if names := w.commandsBut(); len(names) > 0 {
		return "execute ${2:" + esc(names[0]) + "}"
	}
	return ""
}

// controlSamples returns the examples of waits, conditions and repetitions.
func (w *scriptWriter) controlSamples() (out []sample) {
	waits := locale.In(w.Language, instructions[command.Wait])
	out = append(out, sample{"wait", "wait ${1:30s}", waits})
	if path := w.first(nil); path != "" {
		path = "${1:" + esc(path) + "}"
		out = append(
			out, sample{
				"wait until", "wait until " + path + " is ${2:deployed and started} for at most ${3:5m}", waits,
			},
			sample{
				"if exists", "if exists " + path + " ${2:stop all " + esc(w.first(nil)) + "}",
				locale.In(w.Language, skipsUnless),
			},
		)
	}

	if text := w.repeated(); text != "" {
		out = append(out, sample{"repeat", "repeat ${1:2} times " + text, locale.In(w.Language, repeats)})
	}

	return out
}

// completeWait offers a path, the state to wait for, and the time limit.
func (w *scriptWriter) wait(rest string, at int) {
	until, ok := behind(rest, "until")
	if !ok {
		w.over(at)
		if path := w.first(nil); path != "" {
			w.joint("until", "${1:"+esc(path)+"} is ${2:deployed and started} for at most ${3:5m}")
		}
		return
	}

	at += len(rest) - len(until)

	_, right, ok := divide(until, "is", true)
	if !ok {
		w.paths(at, nil)
		w.then(until, at, "is", func(string) string { return "${1:deployed and started} for at most ${2:5m}" })
		return
	}

	state := until[right:]
	for rank, s := range states {
		if tail, done := strings.CutPrefix(strings.ToLower(state), s.words+" "); done {
			w.over(at + right + len(state) - len(tail))
			w.joint("for at most", "${1:5m}")
			return
		}

		w.over(at + right)

		if w.after == "" {
			w.Snippet(rank, langquery.KindValue, s.words,
				locale.In(w.Language, s.means), s.words+" for at most ${1:5m}")
		} else {
			w.Word(rank, langquery.KindValue, s.words, s.name, locale.In(w.Language, s.means))
		}
	}
}

// offerParameters offers values for the variables of an executed command. It returns false if there is no complete
// command name before the cursor.
func (w *scriptWriter) parameters(rest string, at int) bool {
	name, right, with := divide(rest, "with", false)
	if !with {
		name = strings.TrimSpace(rest)
		if name == "" || (!render.IsBlank(w.before[len(w.before)-1]) && w.word() == at) {
			return false
		}

		if _, known := w.command(name); !known {
			name = strings.TrimSpace(rest[:max(0, w.word()-at)])
		}
	}

	s, known := w.command(name)
	if !known {
		return false
	}

	wanted := w.wanted(s)

	if !with {
		if len(wanted) > 0 {
			w.over(w.word())
			w.joint("with", wanted[0]+"=${1:value}")
		}
		return true
	}

	w.over(max(at+right, w.word(), strings.LastIndexByte(w.before, ',')+1))

	for _, v := range wanted {
		if !strings.Contains(rest[right:], v+"=") {
			w.Snippet(0, langquery.KindVariable, v, locale.In(w.Language, asParameter), v+"=${1:value}")
		}
	}

	return true
}

// undefinedVariables returns the variables that a command uses but does not define, in the order of its text.
func (p *project) wanted(s script) (names []string) {
	defined := map[string]bool{}
	for _, l := range s.Lines() {
		for _, v := range l.Variables {
			name := strings.TrimSuffix(strings.TrimPrefix(v.Of(s.Text()), "$("), ")")
			word, _, _ := strings.Cut(name, " ")
			isGenerator := func(g generator) bool {
				return strings.HasPrefix(g.text, "$("+word+")") || strings.HasPrefix(g.text, "$("+word+" ")
			}
			if !defined[name] && !slices.ContainsFunc(generators, isGenerator) && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}

		if l.Instruction != nil && l.Instruction.Kind == command.Define {
			defined[l.Instruction.Variable.Text] = true
		}
	}

	return names
}
