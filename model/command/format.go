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
		p.line(&f.lines[i])
	}

	return string(p.out)
}

// printer writes a script.
type printer struct {
	*File
	eol string
	out []byte
	// needsBlankLine is true if an empty line must precede the next line.
	blank bool
	// safetyByVariable tells for each variable in which lines its value cannot change the structure. hasComputedNames
	// is true if a line may define other variables, because the name that it defines contains a variable.
	plain  map[string]plainness
	hidden bool
}

// valueSafety says in which lines the value of a variable cannot change the structure of the instruction.
type plainness uint8

const (
	// safeNowhere means that the value may change the structure of any line.
	structured plainness = iota
	// safeInSimpleLines means that the value is safe in lines without conditions, repetitions, waits and parameters.
	plain
	// safeEverywhere means that the value is safe in all lines.
	plainAlways
)

func (p *printer) line(l *line) {
	if l.s == "" && l.comment.Len() == 0 {
		p.blank = len(p.out) > 0
		return
	}

	if p.blank {
		p.out = append(p.out, p.eol...)
		p.blank = false
	}

	atoms, ok := p.atoms(l)
	switch {
	case !ok:
		p.out = append(p.out, l.whole.Of(p.source)...)
		p.end(l, "\n")
	default:
		p.atomsOf(atoms)
		p.comment(l, atoms)
		p.end(l, p.eol)
	}
}

// end ends a line. A backslash at the end of the text must not get a line end, because it would join lines.
func (p *printer) end(l *line, eol string) {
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
func (p *printer) atoms(l *line) (atoms []atom, ok bool) {
	if l.s == "" {
		return nil, true
	}

	in, formed, known := read(l.text)
	if !known || !formed {
		p.hidden = p.hidden || strings.Contains(l.s, "$(")
		return nil, false
	}

	variables := outermost(l.variables())
	needed := plain
	if len(in.Exists)+len(in.with)+len(in.times.Text)+len(in.length.Text) > 0 {
		needed = plainAlways
	}

	ok = p.harmless(l, variables, needed)
	p.learn(in)
	if !ok {
		return nil, false
	}

	for _, w := range in.words {
		for _, v := range variables {
			if at := l.sub(v.Start, v.End).span(); w.Start < at.End && at.Start < w.End {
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
var moreSeparators = slices.Concat(firstWords, []string{",", "for", "is", "times", "until"})

// tightUnder matches a value that starts with "under" directly after the equals sign. With a blank between them it
// would be the keyword.
var tightUnder = regexp.MustCompile(`(?i)(^|\s)define\s[^=]*=under\s`)

// recordSafety records in which lines the value of a defined variable cannot change the structure.
func (p *printer) learn(in *Instruction) {
	if in.Kind != Define {
		return
	}

	if strings.Contains(in.Variable.Text, "$(") {
		p.hidden = true
		return
	}

	if p.plain == nil {
		p.plain = make(map[string]plainness)
	}

	value := strings.ToLower(in.Value.Text)
	holds := func(word string) bool { return strings.Contains(value, word) }
	now := plainAlways
	switch {
	case slices.ContainsFunc(separators, holds):
		now = structured
	case slices.ContainsFunc(moreSeparators, holds):
		now = plain
	}

	if before, known := p.plain[in.Variable.Text]; known {
		now = min(now, before)
	}

	p.plain[in.Variable.Text] = now
}

// harmless reports whether a line is split in the same way before and after its variables are replaced.
func (p *printer) harmless(l *line, variables []source.Span, needed plainness) bool {
	if tightUnder.MatchString(l.s) {
		return false
	}

	for _, v := range variables {
		name := l.s[v.Start+2 : v.End-1]
		if p.hidden || strings.Contains(name, "$(") || (p.plain[name] < needed && !understood(l.s[v.Start:])) {
			return false
		}
	}

	return true
}

// atomsOf writes the pieces of an instruction and the separators between them.
func (p *printer) atomsOf(atoms []atom) {
	for i, a := range atoms {
		if i > 0 {
			p.gap(source.Span{Start: atoms[i-1].End, End: a.Start}, atoms[i-1].keyword)
		}
		p.words(a)
	}
}

// gap writes the text between two pieces: one blank, commas, or a line continuation.
func (p *printer) gap(s source.Span, keyword bool) {
	text := s.Of(p.source)
	if commas := strings.Count(text, ","); commas > 0 {
		if keyword {
			p.out = append(p.out, ' ')
		}
		p.out = append(p.out, strings.Repeat(",", commas)...)
	}

	p.out = append(p.out, ' ')

	if strings.Contains(text, "\\") {
		p.joint()
	}
}

func (p *printer) joint() {
	p.out = append(p.out, '\\')
	p.out = append(p.out, p.eol...)
	p.out = append(p.out, '\t')
}

// writeAtom writes one atom. It removes insignificant blanks around the line continuations in it.
func (p *printer) words(a atom) {
	for at := a.Start; at < a.End; {
		next := at
		if p.source[at] == '\\' {
			next = p.after(at)
		}

		switch c := p.source[at]; {
		case next > at:
			p.joint()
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

// comment writes the comment at the end of a line, with the blanks that keep its column.
func (p *printer) comment(l *line, atoms []atom) {
	if l.comment.Len() == 0 {
		return
	}

	if len(atoms) > 0 {
		before := source.Span{Start: atoms[len(atoms)-1].End, End: l.comment.Start}.Of(p.source)
		switch {
		case strings.Contains(before, "\\"):
			p.out = append(p.out, ' ')
			p.joint()
		case before == "" || strings.Trim(before, " \t") != "":
			p.out = append(p.out, ' ')
		default:
			p.out = append(p.out, before...)
		}
	}

	p.out = append(p.out, strings.TrimRight(l.comment.Of(p.source), " \t\n\v\f\r")...)
}
