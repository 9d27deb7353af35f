package command

import (
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
)

// variable is the value of a name after its definition.
type variable struct {
	name  string
	value value
	// disabled is true if no instance gives the variable a value (CMD-43).
	disabled bool
	// isDeferred is true if the value is known only when the command runs.
	isDeferred bool
	used       bool
	// place is empty if the variable exists before the first line.
	place source.Place
}

// addVariable adds a variable with a new name.
func (r *runner) addVariable(v *variable) {
	r.variables[v.name] = v
	r.defined = append(r.defined, v)
	r.longestName = max(r.longestName, len(v.name))
}

// These are the generators that define supports. A generator that ends with a blank takes arguments.
const (
	smartIndex    = "$(SMART_INDEX)"
	existingIndex = "$(EXISTING_INDEX "
	formattedTime = "$(FORMATTED_TIME "
	// disabledPlaceholder replaces a variable without a value, so that the syntax of an instruction can be checked.
	disabledPlaceholder = "fake"
	// deferredPlaceholder replaces a variable whose value is known only when the command runs. It can stand for a path
	// or for a part of a path.
	deferredPlaceholder = "/fake"
)

// startsWithGenerator reports whether a text starts with a generator of define.
func startsWithGenerator(s string) bool {
	for _, g := range []string{smartIndex, existingIndex, formattedTime, "$(UUID)", "$(MILLI_TIME)", "$(NANO_TIME)"} {
		if strings.HasPrefix(s, g) {
			return true
		}
	}
	return false
}

// maxExpandedLength limits the size of an instruction after its variables are replaced. Values can contain other
// values, so a few lines could produce a text that exceeds the memory.
const maxExpandedLength = 16 << 10

// variableUsage records whether an instruction uses variables that have no value, or that have no value yet.
type variableUsage struct {
	usesDisabled, usesDeferred bool
	// usesEmpty is true if the instruction uses an empty parameter or event variable.
	usesEmpty bool
}

// substitute replaces the variables in a line (CMD-30). ok is false if the line would be too long.
func (r *runner) substitute(t mappedText) (out mappedText, n variableUsage, ok bool) {
	length := len(t.s)
	full := false
	out = t.replaceVariables(r.longestName, func(name string, at source.Span) (value, bool) {
		v := r.variables[name]
		if v == nil || full {
			return value{}, false
		}

		v.used = true

		if v.isDeferred && v.place.Span.Len() == 0 {
			r.recordNeed(name, at)
		}

		n.usesDisabled = n.usesDisabled || v.disabled
		n.usesDeferred = n.usesDeferred || v.isDeferred
		n.usesEmpty = n.usesEmpty || (v.value.s == "" && v.place.Span.Len() == 0)

		length += len(v.value.s)
		if length > maxExpandedLength && v.value.s != "" {
			full = true
			r.report(diag.XCmdTooLong, Part{Span: at},
				detail(diag.KindVariable, "$("+strings.ToValidUTF8(name, "?")+")"))
		}

		return v.value, !full
	})

	return out, n, !full
}

// expandGenerators replaces the three generators that need no model. Other tools do not accept them outside of define
// (DEV-22).
func (r *runner) expandGenerators(t mappedText, outsideDefine bool) mappedText {
	return t.replaceVariables(len("MILLI_TIME"), func(name string, at source.Span) (value, bool) {
		var generated string
		switch name {
		case "UUID":
			generated = r.UUID
		case "MILLI_TIME":
			generated = strconv.FormatInt(r.Now.UnixMilli(), 10)
		case "NANO_TIME":
			generated = strconv.FormatInt(r.Now.UnixNano(), 10)
		default:
			return value{}, false
		}

		if outsideDefine {
			r.report(diag.XCmdGeneratorOutsideDefine, Part{Span: at}, detail(diag.KindVariable, "$("+name+")"))
		}

		return literalValue(generated), true
	})
}

// suggestVariable adds the variables with similar names to a finding.
func (r *runner) suggestVariable(p *diag.Problem, name mappedText) {
	known := []string{"UUID", "MILLI_TIME", "NANO_TIME"}
	for _, v := range r.defined {
		known = append(known, v.name)
	}

	names := near.Names(name.s, known)
	at := r.File.place(name.span())
	p.Related = append(p.Related, diag.Related{Place: at, Message: diag.Suggestion(names, known), Exact: true})

	if len(names) == 1 && name.span().Of(r.File.source) == name.s {
		p.Fixes = append(p.Fixes, diag.Fix{
			Title: diag.Say("Replace %s by %s", name.s, names[0]),
			Edits: []source.Edit{{Place: at, With: names[0]}},
		})
	}
}

// defineVariable computes the value of a variable (CMD-33).
func (r *runner) defineVariable(in *Instruction) {
	if in.Variable.Text == "" {
		r.report(diag.CmdEmptyVariableName, in.Variable)
		return
	}

	v := literalValue(disabledPlaceholder)
	switch {
	case in.Disabled:

	case in.Later:
		v = literalValue(deferredPlaceholder)

	default:
		var found bool
		v, found = r.evaluateDefinition(in)

		if !r.hasSevereProblem && in.Under.Text != "" {
			r.requireInstance(in.Under, false)
		}

		if r.hasSevereProblem {
			return
		}

		in.Disabled = !found

		if !found {
			v = literalValue(disabledPlaceholder)
		}
	}

	r.setVariable(in, v)
}

// setVariable sets the value of a variable. A later definition replaces that value (CMD-31, CMD-44).
func (r *runner) setVariable(in *Instruction, value value) {
	name := in.Variable.Text
	in.Given = value.raw

	v := r.variables[name]
	if v == nil {
		r.addVariable(&variable{
			name:       name,
			value:      value,
			disabled:   in.Disabled,
			isDeferred: in.Later,
			place:      r.File.place(in.Variable.Span),
		})
		return
	}

	if len(in.Exists) == 0 {
		p := r.report(diag.XCmdRedefinedVariable, in.Variable, detail(diag.KindVariable, name))
		if v.place.Span.Len() > 0 {
			p.Related = append(p.Related, diag.Related{Place: v.place, Message: diag.Say("first defined here")})
		}
	}

	v.value = value
	v.disabled = in.Disabled
	v.isDeferred = in.Later
}

// evaluateDefinition returns the value of the text after the equals sign. found is false if the text refers to an
// instance that does not exist.
func (r *runner) evaluateDefinition(in *Instruction) (v value, found bool) {
	t := in.value
	if strings.HasPrefix(t.s, formattedTime) && strings.HasSuffix(t.s, ")") {
		return r.evaluateFormattedTime(in, t.slice(len(formattedTime), len(t.s)-1).trim())
	}
	if strings.Contains(t.s, formattedTime) {
		return r.reportMixedGenerators(in, t.raw)
	}

	if at := strings.Index(t.s, existingIndex); at >= 0 {
		return r.evaluateExistingIndex(in, at)
	}

	t = r.expandGenerators(t, false)
	if strings.Contains(t.s, smartIndex) {
		index := literalValue(r.model.firstFreeIndex(in.Under.Text, t.split(smartIndex)))
		t = t.replaceVariables(len(smartIndex), func(name string, _ source.Span) (value, bool) {
			return index, "$("+name+")" == smartIndex
		})
	}

	return value{t.s, t.raw}, true
}

// reportMixedGenerators reports generators that cannot be combined.
func (r *runner) reportMixedGenerators(in *Instruction, what string) (v value, found bool) {
	r.report(diag.CmdNoMixForPatterns, in.Value, detail(diag.KindVariable, strings.ToValidUTF8(what, "?")))
	return v, false
}

// evaluateFormattedTime returns the time of the run, formatted with a date pattern.
func (r *runner) evaluateFormattedTime(in *Instruction, pattern mappedText) (v value, found bool) {
	switch {
	case strings.Contains(pattern.s, "$("):
		return r.reportMixedGenerators(in, in.Variable.Text)
	case !isValidDatePattern(pattern.raw):
		r.report(diag.CmdInvalidDatePattern, in.Value, detail(diag.KindValue, pattern.part().Text))
		return v, false
	case pattern.s != pattern.raw:
		return opaqueValue(formatTime(pattern.raw, r.Now)), true
	}

	return literalValue(formatTime(pattern.raw, r.Now)), true
}

// evaluateExistingIndex returns the smallest or greatest index of the existing instances.
func (r *runner) evaluateExistingIndex(in *Instruction, at int) (v value, found bool) {
	t := in.value
	end := len(in.value.s)
	if n := strings.IndexByte(t.s[at:], ')'); n >= 0 {
		end = at + n + 1
	}

	q, ok := parseIndexQuery(t.raw[at:end])
	if !ok {
		r.report(diag.CmdInvalidIndexPattern, in.Value, detail(diag.KindVariable, t.slice(at, end).part().Text))
		return v, false
	}

	if strings.Contains(t.s[end:], existingIndex) || strings.Contains(t.s, smartIndex) {
		return r.reportMixedGenerators(in, t.raw)
	}

	prefix := r.expandGenerators(t.slice(0, at), false)
	suffix := r.expandGenerators(t.sliceFrom(end), false)
	index, found := q.choose(r.model.existingIndexes(in.Under.Text, prefix.raw, suffix.raw))
	n := strconv.Itoa(index)

	return value{prefix.s + n + suffix.s, prefix.raw + n + suffix.raw}, found
}

// indexQuery is a parsed EXISTING_INDEX generator.
type indexQuery struct {
	greatest bool
	// bound is '<' or '>', or 0 if there is no limit.
	bound byte
	limit int
}

// parseIndexQuery parses "$(EXISTING_INDEX MAX > 3)".
func parseIndexQuery(s string) (q indexQuery, ok bool) {
	inner, closed := strings.CutSuffix(s, ")")
	words := strings.Fields(strings.TrimPrefix(inner, existingIndex))
	if !closed || len(words) == 0 || (words[0] != "MIN" && words[0] != "MAX") {
		return q, false
	}

	q.greatest = words[0] == "MAX"

	if len(words) == 1 {
		return q, true
	}
	if len(words) != 3 || (words[1] != "<" && words[1] != ">") || strings.Trim(words[2], "0123456789") != "" {
		return q, false
	}

	limit, err := strconv.Atoi(words[2])
	q.bound = words[1][0]
	q.limit = limit

	return q, err == nil
}

// choose returns the smallest or greatest of the sorted numbers that satisfies the bound. The limit itself is excluded.
func (q indexQuery) choose(sorted []int) (index int, found bool) {
	for _, i := range sorted {
		if (q.bound == '<' && i >= q.limit) || (q.bound == '>' && i <= q.limit) {
			continue
		}

		index = i
		found = true

		if !q.greatest {
			break
		}
	}

	return index, found
}
