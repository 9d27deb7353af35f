package command

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
)

// Context is the application in which a script is checked.
type Context struct {
	Graph     *model.Graph
	Instances Instances
	// Commands are the names of all commands of the application.
	Commands []string
	// Scripts are the parsed commands by name. With them, the instructions after an execute see what the command
	// changes.
	Scripts map[string]*File
	// Targets are the ids of the target definitions of the project.
	Targets []string
	// Now and UUID are the values of generators. For a check the zero values are sufficient.
	Now  time.Time
	UUID string
	// Given are the variables that exist before the first line: parameters, and EventVariables for a command of a rule.
	Given map[string]string
	// Later are the names of further variables that exist, but have no value before the command runs. If an instruction
	// uses such a variable, only its syntax is checked.
	Later []string
}

// EventVariables are the variables that a command gets from the rule that runs it (AU-25). They describe the event.
var EventVariables = []string{"EVENT_NAME", "EVENT_INSTANCE", "EVENT_SCOPE", "EVENT_INFO", "EVENT_VALUE"}

// Result is the result of checking a script.
type Result struct {
	File *File
	// Instructions are the recognised instructions in order, including those with findings.
	Instructions []*Instruction
	// Problems are all findings of this file, including those of its text, in no order.
	Problems []diag.Problem
	// Doubtful are the files that the script writes, directly or through other commands, for which only the host can
	// say whether writing is allowed.
	Doubtful []Written
	// Ungiven are the parameters that the script declares and did not get.
	Ungiven []string

	// needs are the variables of Context.Later that the script uses.
	needs []variableUse
}

// runner executes the instructions of a script once, in the simulated application.
type runner struct {
	*Context
	*Result
	model     simulatedApp
	variables map[string]*variable
	// defined holds the first definition of each name.
	defined []*variable
	// longestName is the length of the longest name of a variable.
	longestName int
	// codesOnly means that only the codes of findings are needed, without suggestions and without the effects of the
	// instruction.
	codesOnly bool
	// paths holds the instance paths for suggestions. It is nil until a path is not found.
	paths *near.Known
	line  logicalLine
	// hasSevereProblem is true if the current instruction has a problem.
	hasSevereProblem bool
	// instancesUncertain means that the instances are no longer known exactly, because an instruction with names that
	// are known only at run time has changed them.
	instancesUncertain bool
	calls              callStack
}

// Run checks a script. Each instruction is checked in the state after the previous ones (CMD-14, CMD-33).
func Run(f *File, c Context) *Result {
	r := newRunner(f, c)
	r.Problems = append(r.Problems, f.Problems...)
	r.runLines(len(f.source))

	if len(r.Instructions) == 0 {
		end := len(f.source)
		if n := strings.IndexByte(f.source, '\n'); n >= 0 {
			end = n
		}

		r.Problems = append(r.Problems, diag.Problem{
			Code:  diag.CmdNoInstruction,
			Place: f.place(source.Span{End: end}),
		})
	}

	for _, v := range r.defined {
		if !v.used {
			r.Problems = append(r.Problems, diag.Problem{
				Code:    diag.XCmdUnusedVariable,
				Place:   v.place,
				Details: []diag.Detail{{Kind: diag.KindVariable, Text: v.name}},
			})
		}
	}

	return r.Result
}

// newRunner returns a runner for a command file, in which the given and the deferred variables of c are defined. If c
// has no time or UUID, it uses fixed values, so that the result is reproducible.
func newRunner(f *File, c Context) *runner {
	if c.Now.IsZero() {
		c.Now = time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)
	}
	if c.UUID == "" {
		c.UUID = "00000000-0000-4000-8000-000000000000"
	}

	r := &runner{
		Context:   &c,
		Result:    &Result{File: f},
		model:     simulatedApp{componentByPath: c.Instances},
		variables: make(map[string]*variable),
		calls:     callStack{[]string{f.Command}, new(int)},
	}

	for _, name := range slices.Sorted(maps.Keys(c.Given)) {
		r.addVariable(&variable{name: name, value: opaqueValue(c.Given[name]), used: true})
	}

	for _, name := range c.Later {
		if r.variables[name] == nil {
			r.addVariable(&variable{name: name, value: literalValue(deferredPlaceholder), isDeferred: true, used: true})
		}
	}

	return r
}

// runLines simulates the lines that end before the offset end.
func (r *runner) runLines(end int) {
	for _, l := range r.File.lines {
		if l.whole.End > end {
			return
		}
		if l.s == "" {
			continue
		}
		if r.exceedsNestedLimit() {
			return
		}

		r.line = l
		r.hasSevereProblem = false
		r.runCurrentLine()
	}
}

// Missing returns the finding about a command without a file (CMD-15). It has no place.
func Missing(name string) diag.Problem {
	return diag.Problem{Code: diag.CmdInexistingCommandFile, On: name}
}

// report adds a finding on the first physical line of the instruction. A word further down is a related place.
func (r *runner) report(code diag.Code, at Part, details ...diag.Detail) *diag.Problem {
	p := diag.Problem{Code: code, Place: r.File.place(r.line.first), Details: details}
	switch first := r.line.first; {
	case at.Span.Len() == 0:
	case first.Start <= at.Span.Start && at.Span.End <= first.End:
		p.Place.Span = at.Span
	default:
		p.Related = []diag.Related{{Place: r.File.place(at.Span), Message: diag.Say("here"), Exact: true}}
	}

	r.hasSevereProblem = r.hasSevereProblem || diag.Lookup(code).Level == diag.Severe
	r.Problems = append(r.Problems, p)
	return &r.Problems[len(r.Problems)-1]
}

func detail(kind diag.DetailKind, text string) diag.Detail {
	return diag.Detail{Kind: kind, Text: text}
}

// suggest adds the known words that are similar (DIA-45, DIA-47).
func (r *runner) suggest(p *diag.Problem, word Part, known []string) {
	if !r.codesOnly {
		r.addSuggestion(p, word, near.Names(word.Text, known), known)
	}
}

// addSuggestion adds the similar names to a finding, or else the known words. If exactly one name is similar, it also
// adds a fix that uses that name.
func (r *runner) addSuggestion(p *diag.Problem, word Part, names, known []string) {
	if len(names)+len(known) == 0 {
		return
	}

	at := r.File.place(word.Span)
	p.Related = append(p.Related, diag.Related{Place: at, Message: diag.Suggestion(names, known), Exact: true})

	if len(names) == 1 && word.Span.Of(r.File.source) == word.Text {
		edit := source.Edit{Place: at, With: names[0]}
		p.Fixes = append(p.Fixes, diag.Fix{
			Title: diag.Say("Replace %s by %s", word.Text, names[0]),
			Edits: []source.Edit{edit},
		})
	}
}

// runCurrentLine checks one instruction, then executes it in the simulated application.
func (r *runner) runCurrentLine() {
	t, needs, ok := r.substitute(r.line.mappedText)
	if !ok {
		return
	}

	in, formed, known := parseInstruction(t)
	if known && in.Kind != Define && strings.Contains(t.s, "$(") {
		t = r.expandGenerators(t, true)
		in, formed, known = parseInstruction(t)
	}

	if !known {
		r.reportUnrecognized(t)
		return
	}

	in.Line = r.line.first
	in.Text = strings.ToValidUTF8(t.raw, "?")
	in.Disabled = needs.usesDisabled
	in.Later = needs.usesDeferred
	in.usesEmptyValue = needs.usesEmpty
	r.Instructions = append(r.Instructions, in)

	if !formed {
		r.report(diag.CmdInvalidSyntax, Part{}, detail(diag.KindInstruction, in.Text))
		r.reportMissingSlash(in.pathWithoutSlash)
	}

	if formed && in.declaresParameter() {
		r.checkDeclaredParameter(in)
		return
	}

	for _, v := range outermostSpans(t.variableSpans()) {
		if in.Kind == Define && startsWithGenerator(t.s[v.Start:]) {
			continue
		}
		part := t.slice(v.Start, v.End).part()
		p := r.report(diag.CmdUnresolvedVariable, part, detail(diag.KindVariable, part.Text))
		r.suggestVariable(p, t.slice(v.Start+2, v.End-1))
	}

	if r.hasSevereProblem {
		return
	}

	r.reportSyntaxHints(in)
	r.runRepeated(in)
}

// firstWords are the words with which a line can begin.
var firstWords = []string{
	"associate", "change", "deploy", "stop", "undeploy", "delete",
	"email", "define", "create", "replicate", "rename", "write",
	"append", "execute", "wait", "webhook", "if", "repeat",
}

// reportUnrecognized reports a line that does not start like an instruction (CMD-12).
func (r *runner) reportUnrecognized(t mappedText) {
	p := r.report(diag.CmdUnrecognizedInstruction, Part{},
		detail(diag.KindInstruction, strings.ToValidUTF8(t.raw, "?")))

	if repeated, ok := readRepetition(t); ok {
		t = repeated.rest
	}

	word := t.trim()
	if n := strings.IndexAny(word.s, " \t/"); n >= 0 {
		word = word.slice(0, n)
	}

	r.suggest(p, word.part(), firstWords)
	r.reportMissingSlash(afterVerb(t))
}

// reportMissingSlash reports a path without its first slash.
func (r *runner) reportMissingSlash(t mappedText) {
	if t.s == "" || strings.HasPrefix(t.s, "$(") {
		return
	}

	p := r.report(diag.XCmdMissingSlash, t.part())
	start := r.File.place(source.Span{Start: t.span().Start, End: t.span().Start})
	p.Fixes = []diag.Fix{{Title: diag.Say("Add the slash"), Edits: []source.Edit{{Place: start, With: "/"}}}}
}

// reportSyntaxHints reports ambiguous separators, and syntax that other tools do not accept.
func (r *runner) reportSyntaxHints(in *Instruction) {
	if in.ambiguous {
		r.report(diag.XCmdAmbiguousSeparator, Part{Span: in.separator})
	}
	if in.extension.Len() > 0 {
		r.report(diag.XCmdExtension, Part{Span: in.extension})
	}
}
