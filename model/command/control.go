package command

import (
	"slices"
	"strconv"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// maxRepetitions limits how often an instruction is repeated.
const maxRepetitions = 100

// parseInstruction parses an instruction with its conditions and repetitions. known reports whether its first word is
// valid, and ok reports whether its whole syntax is valid.
func parseInstruction(t mappedText) (in *Instruction, ok, known bool) {
	if first, _, found := t.cutKeyword("repeat"); found {
		r, found := readRepetition(t)
		if !found || len(t.s) > maxExpandedLength {
			return incompleteInstruction(first.span()), false, true
		}

		in, ok, known = parseInstruction(r.rest)
		if !known {
			return nil, false, false
		}

		ok = ok && in.times.Text == "" && in.Kind != Define
		in.times = r.number
		in.prependKeywords(r.word, r.times)
		return in, ok, true
	}

	if first, rest, found := t.cutKeyword("if"); found {
		in, ok = readCondition(first.span(), rest)
		return in, ok, true
	}

	return readPlain(t)
}

func incompleteInstruction(first source.Span) *Instruction {
	return &Instruction{keywords: []source.Span{first}, extension: first}
}

// prependKeywords adds keywords before the keywords of the instruction. Other tools do not know these keywords.
func (in *Instruction) prependKeywords(words ...source.Span) {
	in.keywords = slices.Concat(words, in.keywords)
	in.extension = words[0]
}

// repetition is "repeat NUMBER times INSTRUCTION".
type repetition struct {
	word, times source.Span
	number      Part
	rest        mappedText
}

func readRepetition(t mappedText) (r repetition, ok bool) {
	word, rest, ok := t.cutKeyword("repeat")
	if !ok {
		return r, false
	}

	i := rest.findSeparator("times", false)
	if i < 0 {
		return r, false
	}

	end := i + len("times")
	r = repetition{word.span(), rest.slice(i, end).span(), rest.slice(0, i).part(), rest.sliceFrom(end).trim()}
	return r, r.number.Text != "" && r.rest.s != ""
}

// readCondition parses the text after "if". Because a path can contain blanks, the instruction begins at the first word
// from which the text parses as an instruction. Because each word is tried, the length of the text is limited.
func readCondition(first source.Span, rest mappedText) (in *Instruction, ok bool) {
	exists, rest, found := rest.cutKeyword("exists")
	if !found || len(rest.s) > maxExpandedLength {
		return incompleteInstruction(first), false
	}

	in = &Instruction{}
	at := len(rest.s)
	for i := 1; i < len(rest.s) && !ok; i++ {
		if isBlank(rest.s[i]) || !isBlank(rest.s[i-1]) {
			continue
		}

		here := rest.sliceFrom(i)
		next, formed, known := parseInstruction(here)
		if known && (formed || at == len(rest.s)) {
			in = next
			ok = formed
			at = i
		}

		if here.startsWithControl() {
			break // Otherwise the time would double with each nested condition.
		}
	}

	var path Part
	ok = in.readPath(rest.slice(0, at), &path) && ok
	in.Exists = append([]Part{path}, in.Exists...)
	in.prependKeywords(source.Span{Start: first.Start, End: exists.span().End})

	return in, ok
}

// startsWithControl reports whether a text begins with a condition or a repetition.
func (t mappedText) startsWithControl() bool {
	_, rest, conditional := t.cutKeyword("if")
	if conditional {
		_, _, conditional = rest.cutKeyword("exists")
	}

	_, repeats := readRepetition(t)
	return conditional || repeats
}

// hasUnmetCondition reports whether a condition of the instruction names an instance that does not exist.
func (r *runner) hasUnmetCondition(in *Instruction) bool {
	return !r.instancesUncertain && !in.Later &&
		slices.ContainsFunc(in.Exists, func(p Part) bool { return !r.model.has(p.Text) })
}

// repeatCount returns how often an instruction is executed, or 0 if its number is wrong.
func (r *runner) repeatCount(in *Instruction) int {
	if in.times.Text == "" || in.Disabled || in.Later {
		return 1
	}

	n, err := strconv.Atoi(in.times.Text)
	if err != nil || n < 1 || n > maxRepetitions {
		r.report(diag.XCmdInvalidAmount, in.times, detail(diag.KindValue, in.times.Text))
		return 0
	}

	return n
}

// runRepeated checks and applies an instruction as many times as it is repeated. A repetition has the same effect as
// several lines, but each finding is reported once.
func (r *runner) runRepeated(in *Instruction) {
	times := r.repeatCount(in)
	first := len(r.Problems)

	var written Instruction
	if times > 1 {
		written = *in
	}

	for n := range times {
		mark := len(r.Problems)

		if n > 0 {
			again := written
			again.To = slices.Clone(written.To)
			in = &again
			r.Instructions = append(r.Instructions, in)
		}

		r.runOnce(in)

		if n > 0 {
			known := r.Problems[first:mark]
			fresh := slices.DeleteFunc(r.Problems[mark:], func(p diag.Problem) bool {
				return slices.ContainsFunc(known, func(k diag.Problem) bool {
					return k.Code == p.Code && k.Place == p.Place
				})
			})
			r.Problems = r.Problems[:mark+len(fresh)]
		}

		if r.hasSevereProblem {
			return
		}
	}
}

// runOnce checks an instruction and applies it to the simulated application.
func (r *runner) runOnce(in *Instruction) {
	if !in.Disabled && r.hasUnmetCondition(in) {
		in.Disabled = true
		if in.Kind == Define && r.variables[in.Variable.Text] != nil {
			return // The variable keeps its value.
		}
	}

	switch {
	case in.Kind == Define:
		r.defineVariable(in)
	case !in.Disabled && !in.Later:
		r.checkInstruction(in)
	}

	if in.writesFile() && !in.Disabled && !in.Later && !isWritableOnEveryHost(in.File.Text) {
		r.recordDoubtfulFile(in.File.Text, in)
	}

	switch {
	case r.hasSevereProblem || in.Disabled || r.codesOnly:
	case in.Kind == Execute:
		r.simulateCall(in)
	case in.Later:
		r.instancesUncertain = r.instancesUncertain || in.changesPaths()
	default:
		r.apply(in)
	}
}
