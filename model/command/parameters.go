package command

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// parameter is a variable that an instruction gives to the command that it executes.
type parameter struct{ name, value, whole Part }

// Parameters returns the variables that an instruction gives to the command that it executes, by name.
func (in *Instruction) Parameters() map[string]string {
	if len(in.parameters) == 0 {
		return nil
	}

	out := make(map[string]string, len(in.parameters))
	for _, p := range in.parameters {
		out[p.name.Text] = p.value.Text
	}

	return out
}

// ParseParameters reads a text like NAME=VALUE, NAME=VALUE as in an execute instruction. It returns nil if it is not
// one.
func ParseParameters(list string) map[string]string {
	f := Parse("", "", "execute c with "+strings.ReplaceAll(list, "#", `\#`))
	if len(f.lines) != 1 {
		return nil
	}

	if in, _, known := parseInstruction(f.lines[0].mappedText); known && in.Command.Text == "c" {
		return in.Parameters()
	}

	return nil
}

// readParameters parses the text after the name of an executed command, which has the form "with NAME=VALUE,
// NAME=VALUE". The word "with" belongs to the name if no parameter follows it. It returns the name.
func (in *Instruction) readParameters(rest mappedText) (name mappedText) {
	for at := 0; ; {
		i := rest.sliceFrom(at).findSeparator("with", false)
		if i < 0 {
			return rest
		}

		start := at + i

		end := at + i + len("with")
		if rest.sliceFrom(end).parameterEqualsOffset() < 0 {
			at = end
			continue
		}

		in.extension = rest.slice(start, end).span()
		in.keywords = append(in.keywords, in.extension)
		in.parameters = splitParameters(rest.sliceFrom(end))
		return rest.slice(0, start)
	}
}

// parameterEqualsOffset returns the offset of the equals sign of the parameter that begins a text, or -1 if none does.
func (t mappedText) parameterEqualsOffset() int {
	i := 0
	for i < len(t.s) && isBlank(t.s[i]) {
		i++
	}

	start := i
	for i < len(t.s) &&
		(isLetter(t.s[i]) || (i > start && (t.s[i] == '-' || t.s[i] == '.' || ('0' <= t.s[i] && t.s[i] <= '9')))) {
		i++
	}

	named := i > start

	for i < len(t.s) && isBlank(t.s[i]) {
		i++
	}

	if !named || i == len(t.s) || t.s[i] != '=' {
		return -1
	}

	return i
}

func isLetter(c byte) bool { return c == '_' || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') }

// splitParameters splits at the commas before a name with an equals sign. Other commas belong to values.
func splitParameters(t mappedText) (list []parameter) {
	start := 0
	for i := 0; i <= len(t.s); i++ {
		if i < len(t.s) && (t.s[i] != ',' || t.sliceFrom(i+1).parameterEqualsOffset() < 0) {
			continue
		}
		one := t.slice(start, i)
		equals := one.parameterEqualsOffset()
		list = append(list, parameter{one.slice(0, equals).part(), one.sliceFrom(equals + 1).part(), one.part()})
		start = i + 1
	}

	return list
}

// parameterMarker is the value with which a define instruction declares a parameter.
const parameterMarker = "$(PARAMETER)"

// declaresParameter reports whether an instruction declares a parameter.
func (in *Instruction) declaresParameter() bool {
	return in.Kind == Define && in.value.s == parameterMarker && in.Variable.Text != "" && len(in.Exists) == 0
}

// checkDeclaredParameter checks that the command got a parameter that it declares.
func (r *runner) checkDeclaredParameter(in *Instruction) {
	r.report(diag.XCmdExtension, in.Value)

	v := r.variables[in.Variable.Text]
	if v == nil {
		r.Ungiven = append(r.Ungiven, in.Variable.Text)
		r.report(diag.CmdUnresolvedVariable, in.Variable, detail(diag.KindVariable, "$("+in.Variable.Text+")"))
		return
	}

	in.Given = v.value.raw
	in.Later = v.isDeferred

	if v.isDeferred {
		r.recordNeed(v.name, in.Variable.Span)
	}
}

// KnownLater returns the variables that each command gets only when it runs: the parameters that it declares, the
// parameters that other commands pass to it, and the event variables if a rule runs it.
func KnownLater(files []*File, runByRules []string) map[string][]string {
	later := make(map[string][]string)
	for _, name := range runByRules {
		later[name] = EventVariables
	}

	add := func(command, name string) {
		if !slices.Contains(later[command], name) {
			later[command] = append(slices.Clip(later[command]), name)
		}
	}

	for _, f := range files {
		own := false // This becomes true if the file defines a variable of its own called PARAMETER.
		for i := range f.lines {
			switch in, _, _ := parseInstruction(f.lines[i].mappedText); {
			case in == nil:
			case in.declaresParameter() && !own:
				add(f.Command, in.Variable.Text)
			case in.Kind == Define:
				own = own || "$("+in.Variable.Text+")" == parameterMarker
			case in.Kind == Execute:
				for _, p := range in.parameters {
					add(in.Command.Text, p.name.Text)
				}
			}
		}
	}

	return later
}

// Unpassed returns the instructions that execute a command without one of the variables that it needs.
func Unpassed(results []*Result) (found []diag.Problem) {
	called := make(map[string]*Result)
	for _, r := range results {
		called[r.File.Command] = r
	}

	for _, r := range results {
		for in := range r.executions() {
			other := called[in.Command.Text]
			if other == nil {
				continue
			}

			for _, lack := range other.Lacks(slices.Collect(maps.Keys(in.Parameters()))) {
				at := runner{Result: &Result{File: r.File}, line: logicalLine{first: in.Line}}
				p := at.report(lack.Code, in.Command, lack.Details...)
				p.Related = append(p.Related, lack.Related...)
				found = append(found, *p)
			}
		}
	}

	return found
}

// Lacks returns a finding for each variable that the script needs from its caller and does not get. The caller sets
// their places.
func (r *Result) Lacks(passed []string) (found []diag.Problem) {
	for _, n := range r.needs {
		if !slices.Contains(passed, n.name) {
			found = append(found, diag.Problem{
				Code:    diag.CmdUnresolvedVariable,
				Details: []diag.Detail{detail(diag.KindVariable, "$("+n.name+")")},
				Related: []diag.Related{{Place: n.place, Message: diag.Say("used here")}},
			})
		}
	}

	return found
}

// variableUse is the first use of a variable.
type variableUse struct {
	name  string
	place source.Place
}

// recordNeed records that a script uses a variable that it does not define.
func (r *runner) recordNeed(name string, at source.Span) {
	if !slices.ContainsFunc(r.needs, func(m variableUse) bool { return m.name == name }) {
		r.needs = append(r.needs, variableUse{name, r.File.place(at)})
	}
}

// executions yields the instructions that execute another command. A repeated instruction is yielded once.
func (r *Result) executions() iter.Seq[*Instruction] {
	return func(yield func(*Instruction) bool) {
		last := -1
		for _, in := range r.Instructions {
			if in.Kind != Execute || in.Command.Text == "" || in.Line.Start == last {
				continue
			}

			last = in.Line.Start

			if !yield(in) {
				return
			}
		}
	}
}
