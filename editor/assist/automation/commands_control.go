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
	msgFromCaller  i18n.Text = "A command that executes this one gives its value."
	msgAsParameter i18n.Text = "Gives the command values for its variables: `NAME=VALUE, NAME=VALUE`."
	msgIfExists    i18n.Text = "`if exists PATH INSTRUCTION`: skips the instruction if there is no such instance at that line."
	msgRepeat      i18n.Text = "`repeat NUMBER times INSTRUCTION`: as if the instruction was written so many times. " +
		"To use other names each time, execute a command that defines them."
)

// eventVariableDocs describes what a command gets from the rule that runs it.
var eventVariableDocs = map[string]i18n.Text{
	"EVENT_NAME":     "The name of the event for which the rule runs the command.",
	"EVENT_INSTANCE": "The path of the instance of the event.",
	"EVENT_SCOPE":    "The path of the machine of that instance.",
	"EVENT_INFO":     "What the probe says about the event.",
	"EVENT_VALUE":    "The value that the probe measured.",
}

// describeRuntimeVariable describes a variable that exists before the first line, but has a value only when the command
// runs.
func (p *project) describeRuntimeVariable(name string) string {
	if text, ok := eventVariableDocs[name]; ok {
		return locale.In(p.Language, text)
	}
	return locale.In(p.Language, msgFromCaller)
}

// commandContext returns the context in which the script is checked.
func (p *scriptDocument) commandContext() command.Context {
	c := p.project.commandContext()
	c.Later = p.runtimeVariables()[p.Command]
	return c
}

// runtimeVariables returns, for each command, the variables that it gets only when it runs.
func (p *project) runtimeVariables() map[string][]string {
	if p.cachedRuntimeVariables == nil {
		var files []*command.File
		for _, s := range p.commands() {
			files = append(files, s.File)
		}
		p.cachedRuntimeVariables = rule.KnownLater(files, p.rules())
	}

	return p.cachedRuntimeVariables
}

// completePrefixes completes the conditions and repetitions before an instruction. It returns where the instruction
// itself begins, or false if the cursor is still before it.
func (comp *scriptCompleter) completePrefixes() (start int, ok bool) {
	for {
		b := comp.before[start:]
		if rest, ok := cutKeywords(b, "if exists"); ok {
			at := start + len(b) - len(rest)
			path := comp.leadingPath(rest)
			if path == "" {
				comp.offerPaths(at, nil)
				return 0, false
			}
			start = at + len(path) + 1
		} else if rest, ok := cutKeywords(b, "repeat"); ok {
			_, right, found := splitAtKeyword(rest, "times", false)
			if !found {
				comp.replaceFrom(comp.lastWordStart())
				comp.offerKeyword("times", comp.repeatableSnippet())
				return 0, false
			}

			start += len(b) - len(rest) + right
			comp.isRepeated = true
		} else {
			return start + len(b) - len(strings.TrimLeft(b, " \t\r\v\f")), true
		}
	}
}

// repeatableSnippet returns an example of an instruction that can be repeated, as a snippet, or "" if there is none.
func (comp *scriptCompleter) repeatableSnippet() string {
	if names := comp.executableCommands(); len(names) > 0 {
		return "execute ${2:" + escapeSnippet(names[0]) + "}"
	}
	return ""
}

// controlSamples returns the examples of waits, conditions and repetitions.
func (comp *scriptCompleter) controlSamples() (out []sample) {
	waits := locale.In(comp.Language, instructionDocs[command.Wait])
	out = append(out, sample{"wait", "wait ${1:30s}", waits})
	if path := comp.firstPath(nil); path != "" {
		path = "${1:" + escapeSnippet(path) + "}"
		out = append(
			out, sample{
				"wait until", "wait until " + path + " is ${2:deployed and started} for at most ${3:5m}", waits,
			},
			sample{
				"if exists", "if exists " + path + " ${2:stop all " + escapeSnippet(comp.firstPath(nil)) + "}",
				locale.In(comp.Language, msgIfExists),
			},
		)
	}

	if text := comp.repeatableSnippet(); text != "" {
		out = append(out, sample{"repeat", "repeat ${1:2} times " + text, locale.In(comp.Language, msgRepeat)})
	}

	return out
}

// completeWait offers a path, the state to wait for, and the time limit.
func (comp *scriptCompleter) completeWait(rest string, at int) {
	until, ok := cutKeywords(rest, "until")
	if !ok {
		comp.replaceFrom(at)
		if path := comp.firstPath(nil); path != "" {
			comp.offerKeyword("until", "${1:"+escapeSnippet(path)+"} is ${2:deployed and started} for at most ${3:5m}")
		}
		return
	}

	at += len(rest) - len(until)

	_, right, ok := splitAtKeyword(until, "is", true)
	if !ok {
		comp.offerPaths(at, nil)
		comp.offerKeywordAfterPath(until, at, "is", func(string) string {
			return "${1:deployed and started} for at most ${2:5m}"
		})
		return
	}

	state := until[right:]
	for rank, s := range requestableStates {
		if tail, done := strings.CutPrefix(strings.ToLower(state), s.words+" "); done {
			comp.replaceFrom(at + right + len(state) - len(tail))
			comp.offerKeyword("for at most", "${1:5m}")
			return
		}

		comp.replaceFrom(at + right)

		if comp.after == "" {
			comp.Snippet(rank, langquery.KindValue, s.words,
				locale.In(comp.Language, s.means), s.words+" for at most ${1:5m}")
		} else {
			comp.Word(rank, langquery.KindValue, s.words, s.name, locale.In(comp.Language, s.means))
		}
	}
}

// offerParameters offers values for the variables of an executed command. It returns false if there is no complete
// command name before the cursor.
func (comp *scriptCompleter) offerParameters(rest string, at int) bool {
	name, right, with := splitAtKeyword(rest, "with", false)
	if !with {
		name = strings.TrimSpace(rest)
		if name == "" || (!render.IsBlank(comp.before[len(comp.before)-1]) && comp.lastWordStart() == at) {
			return false
		}

		if _, known := comp.command(name); !known {
			name = strings.TrimSpace(rest[:max(0, comp.lastWordStart()-at)])
		}
	}

	s, known := comp.command(name)
	if !known {
		return false
	}

	wanted := comp.undefinedVariables(s)

	if !with {
		if len(wanted) > 0 {
			comp.replaceFrom(comp.lastWordStart())
			comp.offerKeyword("with", wanted[0]+"=${1:value}")
		}
		return true
	}

	comp.replaceFrom(max(at+right, comp.lastWordStart(), strings.LastIndexByte(comp.before, ',')+1))

	for _, v := range wanted {
		if !strings.Contains(rest[right:], v+"=") {
			comp.Snippet(0, langquery.KindVariable, v, locale.In(comp.Language, msgAsParameter), v+"=${1:value}")
		}
	}

	return true
}

// undefinedVariables returns the variables that a command uses but does not define, in the order of its text.
func (p *project) undefinedVariables(s script) (names []string) {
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
