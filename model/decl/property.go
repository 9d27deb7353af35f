package decl

import (
	"iter"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// property is one line of the form "name: value;".
type property struct {
	line     source.Span
	name     string
	nameSpan source.Span
	value    valueText
	repeated bool
}

// valueText is the value of a property without carriage returns. It can map each of its bytes to a position in the
// chunk.
type valueText struct {
	text string
	base int
	raw  string
}

func (r *reader) valueAt(s source.Span) valueText {
	raw := s.Of(r.text)
	return valueText{text: syntax.Clean(raw), base: s.Start, raw: raw}
}

// chunkSpan converts a span of the value to a span of the chunk.
func (v valueText) chunkSpan(s source.Span) source.Span {
	if len(v.text) == len(v.raw) {
		return s.Shift(v.base)
	}

	if s.Len() == 0 {
		n := v.base + v.rawOffset(s.Start)
		return source.Span{Start: n, End: n}
	}

	return source.Span{Start: v.base + v.rawOffset(s.Start), End: v.base + v.rawOffset(s.End-1) + 1}
}

// rawOffset converts an offset in the cleaned text to an offset in the raw text, which still has its carriage returns.
func (v valueText) rawOffset(n int) int {
	for i := range len(v.raw) {
		if v.raw[i] == '\r' {
			continue
		}
		if n == 0 {
			return i
		}
		n--
	}

	return len(v.raw)
}

// trimmed returns the value without the blanks at its ends, and its span in the chunk.
func (v valueText) trimmed() (string, source.Span) {
	s := v.trimmedSpan()
	return s.Of(v.text), v.chunkSpan(s)
}

func (v valueText) trimmedSpan() source.Span {
	text := syntax.Trim(v.text)
	start := strings.Index(v.text, text)
	return source.Span{Start: start, End: start + len(text)}
}

// wholeSpan returns the span of the whole value.
func (v valueText) wholeSpan() source.Span { return v.chunkSpan(source.Span{End: len(v.text)}) }

func (v valueText) isEmpty() bool { return syntax.Trim(v.text) == "" }

// properties yields the properties of a block. It also reports the mistakes that any property can have: words before
// the name, a repetition (DSL-41, DSL-60), and a # in quotes.
func (r *reader) properties(n syntax.Node) iter.Seq[property] {
	return func(yield func(property) bool) {
		var seen nameSet
		for child := range n.Children() {
			if child.Kind() != syntax.Property {
				continue
			}

			p := property{
				line:     child.Head(),
				name:     r.textOf(child.Name()),
				nameSpan: child.Name(),
				value:    r.valueAt(child.Value()),
			}

			p.repeated = !seen.add(p.name) && !mayRepeat(p.name)
			r.checkProperty(p, child.Before())

			if !yield(p) {
				return
			}
		}
	}
}

// mayRepeat reports whether a property may be repeated: exports and imports, in any letter case (DSL-60).
func mayRepeat(name string) bool {
	return strings.EqualFold(name, "exports") || strings.EqualFold(name, "imports")
}

// checkProperty reports the mistakes that any property can have. before covers the text in front of its name.
func (r *reader) checkProperty(p property, before source.Span) {
	if before.Len() > 0 {
		r.report(diag.XTextBeforeProperty, before).addFix(diag.Say("Remove the words before the property"),
			deleteEdit(source.Span{Start: before.Start, End: p.nameSpan.Start}))
	}

	if p.repeated {
		r.report(diag.PMDuplicateProperty, p.nameSpan, detail(diag.KindName, p.name))
	}

	if hash := strings.IndexByte(p.value.text, '#'); hash >= 0 {
		r.report(diag.XHashInQuotes, p.value.chunkSpan(source.Span{Start: hash, End: hash + 1}))
	}
}

// requireValue returns true if a property has a value. Otherwise it adds a finding.
func (r *reader) requireValue(p property) bool {
	if p.value.isEmpty() {
		r.report(diag.PMEmptyPropertyValue, p.line)
		return false
	}
	return true
}

// trimmedValue returns the trimmed value of a property. It reports trailing blanks, because the historical platform
// includes them in the value (DEV-4).
func (r *reader) trimmedValue(p property) (string, source.Span) {
	text, span := p.value.trimmed()
	if end := p.value.wholeSpan().End; end > span.End {
		blanks := source.Span{Start: span.End, End: end}
		r.report(diag.XTrailingBlanks, blanks).addFix(diag.Say("Remove the blanks"), deleteEdit(blanks))
	}
	return text, span
}

// reportLegacySyntax reports syntax of version 0.1.
func (r *reader) reportLegacySyntax(p property) finding {
	return r.report(diag.XLegacySyntax, p.nameSpan)
}

// nameSet is a set of names. It uses a slice while it has few names, because blocks are small and a search is cheaper
// than hashing.
type nameSet struct {
	list []string
	set  map[string]bool
}

const maxListedNames = 24

// add adds a name and reports whether it is new.
func (n *nameSet) add(name string) bool {
	if n.set != nil {
		if n.set[name] {
			return false
		}
		n.set[name] = true
		return true
	}

	for _, known := range n.list {
		if known == name {
			return false
		}
	}

	n.list = append(n.list, name)
	if len(n.list) > maxListedNames {
		n.set = make(map[string]bool, 2*maxListedNames)
		for _, known := range n.list {
			n.set[known] = true
		}
	}

	return true
}
