package command

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// Format formats a script: keywords in lower case, one blank between keywords, no blanks at the ends of lines, no two
// blank lines in a row. Comments, line continuations, paths, names and texts do not change. Neither do lines that are
// not valid instructions, or that a variable could turn into another instruction. All lines get the line end of the
// first one. A byte-order mark is removed.
func Format(src string) string {
	src = textfile.Straighten(textfile.EndLines(src))
	f := Parse("", "", src)
	p := printer{File: f, eol: source.LineEnd(src), out: make([]byte, 0, len(src)+len(src)/8)}
	if strings.HasPrefix(src, "\uFEFF\uFEFF") {
		p.out = append(p.out, "\uFEFF"...)
	}

	for i := range f.lines {
		p.writeLine(&f.lines[i])
	}

	return string(p.out)
}

// printer writes a script.
type printer struct {
	*File
	eol string
	out []byte
	// needsBlankLine is true if an empty line must precede the next line.
	needsBlankLine bool
	// safetyByVariable tells for each variable in which lines its value cannot change the structure. hasComputedNames
	// is true if a line may define other variables, because the name that it defines contains a variable.
	safetyByVariable map[string]valueSafety
	hasComputedNames bool
}

// valueSafety says in which lines the value of a variable cannot change the structure of the instruction.
type valueSafety uint8

const (
	// safeNowhere means that the value may change the structure of any line.
	safeNowhere valueSafety = iota
	// safeInSimpleLines means that the value is safe in lines without conditions, repetitions, waits and parameters.
	safeInSimpleLines
	// safeEverywhere means that the value is safe in all lines.
	safeEverywhere
)

// writeLine appends the formatted line to the output, or copies it unchanged if it cannot be split into atoms.
// Consecutive blank lines become one, and blank lines at the start and the end of the file are dropped.
func (p *printer) writeLine(l *logicalLine) {
	if l.s == "" && l.comment.Len() == 0 {
		p.needsBlankLine = len(p.out) > 0
		return
	}

	if p.needsBlankLine {
		p.out = append(p.out, p.eol...)
		p.needsBlankLine = false
	}

	atoms, ok := p.splitIntoAtoms(l)
	switch {
	case !ok:
		p.out = append(p.out, l.whole.Of(p.source)...)
		p.endLine(l, "\n")
	default:
		p.writeAtoms(atoms)
		p.writeComment(l, atoms)
		p.endLine(l, p.eol)
	}
}

// endLine ends a line. A backslash at the end of the text must not get a line end, because it would join lines.
func (p *printer) endLine(l *logicalLine, eol string) {
	if l.whole.End == len(p.source) {
		rest := strings.TrimRight(string(p.out[max(0, len(p.out)-l.whole.Len()):]), " \t\v\f\r")
		if strings.HasSuffix(rest, "\n") || strings.HasSuffix(rest, "\\") {
			return
		}
	}
	p.out = append(p.out, eol...)
}

// atom is a piece of an instruction: a keyword, which is written in lower case, or text that does not change.
type atom struct {
	source.Span
	keyword bool
}

// splitIntoAtoms splits an instruction into keywords and other parts. It returns false if the line must not change.
func (p *printer) splitIntoAtoms(l *logicalLine) (atoms []atom, ok bool) {
	if l.s == "" {
		return nil, true
	}

	in, formed, known := parseInstruction(l.mappedText)
	if !known || !formed {
		p.hasComputedNames = p.hasComputedNames || strings.Contains(l.s, "$(")
		return nil, false
	}

	variables := outermostSpans(l.variableSpans())
	needed := safeInSimpleLines
	if len(in.Exists)+len(in.parameters)+len(in.times.Text)+len(in.length.Text) > 0 {
		needed = safeEverywhere
	}

	ok = p.isSafeToFormat(l, variables, needed)
	p.recordSafety(in)
	if !ok {
		return nil, false
	}

	for _, w := range in.keywords {
		for _, v := range variables {
			if at := l.slice(v.Start, v.End).span(); w.Start < at.End && at.Start < w.End {
				return nil, false
			}
		}
		atoms = append(atoms, atom{w, true})
	}

	for _, part := range in.Parts() {
		atoms = append(atoms, atom{part.Span, false})
	}

	slices.SortFunc(atoms, func(a, b atom) int { return a.Start - b.Start })
	return atoms, true
}

// separators are the words that a value must not contain, so that a line is split in the same way before and after its
// variables are replaced.
var separators = []string{"=", "as", "instances", "into", "of", "status", "to", "under", "with"}

// controlSeparators are the separators of conditions, repetitions, waits and parameters. They include the first words
// of instructions, because an instruction begins after a condition.
var controlSeparators = slices.Concat(firstWords, []string{",", "for", "is", "times", "until"})

// underAfterEqualsPattern matches a value that starts with "under" directly after the equals sign. With a blank between
// them it would be the keyword.
var underAfterEqualsPattern = regexp.MustCompile(`(?i)(^|\s)define\s[^=]*=under\s`)

// recordSafety records in which lines the value of a defined variable cannot change the structure.
func (p *printer) recordSafety(in *Instruction) {
	if in.Kind != Define {
		return
	}

	if strings.Contains(in.Variable.Text, "$(") {
		p.hasComputedNames = true
		return
	}

	if p.safetyByVariable == nil {
		p.safetyByVariable = make(map[string]valueSafety)
	}

	value := strings.ToLower(in.Value.Text)
	holds := func(word string) bool { return strings.Contains(value, word) }
	now := safeEverywhere
	switch {
	case slices.ContainsFunc(separators, holds):
		now = safeNowhere
	case slices.ContainsFunc(controlSeparators, holds):
		now = safeInSimpleLines
	}

	if before, known := p.safetyByVariable[in.Variable.Text]; known {
		now = min(now, before)
	}

	p.safetyByVariable[in.Variable.Text] = now
}

// isSafeToFormat reports whether a line is split in the same way before and after its variables are replaced.
func (p *printer) isSafeToFormat(l *logicalLine, variables []source.Span, needed valueSafety) bool {
	if underAfterEqualsPattern.MatchString(l.s) {
		return false
	}

	for _, v := range variables {
		name := l.s[v.Start+2 : v.End-1]
		if p.hasComputedNames || strings.Contains(name, "$(") ||
			(p.safetyByVariable[name] < needed && !startsWithGenerator(l.s[v.Start:])) {
			return false
		}
	}

	return true
}

// writeAtoms writes the pieces of an instruction and the separators between them.
func (p *printer) writeAtoms(atoms []atom) {
	for i, a := range atoms {
		if i > 0 {
			p.writeGap(source.Span{Start: atoms[i-1].End, End: a.Start}, atoms[i-1].keyword)
		}
		p.writeAtom(a)
	}
}

// writeGap writes the text between two pieces: one blank, commas, or a line continuation.
func (p *printer) writeGap(s source.Span, keyword bool) {
	text := s.Of(p.source)
	if commas := strings.Count(text, ","); commas > 0 {
		if keyword {
			p.out = append(p.out, ' ')
		}
		p.out = append(p.out, strings.Repeat(",", commas)...)
	}

	p.out = append(p.out, ' ')

	if strings.Contains(text, "\\") {
		p.writeContinuation()
	}
}

func (p *printer) writeContinuation() {
	p.out = append(p.out, '\\')
	p.out = append(p.out, p.eol...)
	p.out = append(p.out, '\t')
}

// writeAtom writes one atom. It removes insignificant blanks around the line continuations in it.
func (p *printer) writeAtom(a atom) {
	for at := a.Start; at < a.End; {
		next := at
		if p.source[at] == '\\' {
			next = p.offsetAfterBackslash(at)
		}

		switch c := p.source[at]; {
		case next > at:
			p.writeContinuation()
			at = next
		case a.keyword && isBlank(c):
			for at < a.End && isBlank(p.source[at]) {
				at++
			}
			p.out = append(p.out, ' ')
		case a.keyword && 'A' <= c && c <= 'Z':
			p.out = append(p.out, c+'a'-'A')
			at++
		default:
			p.out = append(p.out, c)
			at++
		}
	}
}

// writeComment writes the comment at the end of a line, with the blanks that keep its column.
func (p *printer) writeComment(l *logicalLine, atoms []atom) {
	if l.comment.Len() == 0 {
		return
	}

	if len(atoms) > 0 {
		before := source.Span{Start: atoms[len(atoms)-1].End, End: l.comment.Start}.Of(p.source)
		switch {
		case strings.Contains(before, "\\"):
			p.out = append(p.out, ' ')
			p.writeContinuation()
		case before == "" || strings.Trim(before, " \t") != "":
			p.out = append(p.out, ' ')
		default:
			p.out = append(p.out, before...)
		}
	}

	p.out = append(p.out, strings.TrimRight(l.comment.Of(p.source), " \t\n\v\f\r")...)
}
