package refactor

import (
	"slices"

	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// listValue is the value of a property that holds a list.
type listValue struct {
	body
	property syntax.Node
	entries  []source.Span // spans in the file, trimmed, without empty items
	raw      []source.Span // the text between the commas, including empty items
}

// parseList splits the value of a property at its commas. Commas in quotes of exports are text (DSL-20).
func (b body) parseList(p syntax.Node) listValue {
	l := listValue{body: b, property: p}

	value := p.Value().Shift(b.base)
	quotes := b.chunkText(p.Name()) == "exports"
	start := value.Start
	quoted := false
	for at := value.Start; at <= value.End; at++ {
		switch {
		case at == value.End, b.text[at] == ',' && !quoted:
			l.raw = append(l.raw, source.Span{Start: start, End: at})
			start = at + 1
		case b.text[at] == '"' && quotes:
			quoted = !quoted
		}
	}

	for _, s := range l.raw {
		s = s.Trim(b.text)
		if s.Len() > 0 {
			l.entries = append(l.entries, s)
		}
	}

	return l
}

// indexAt returns the index of the entry at an offset, or -1 if there is none.
func (l listValue) indexAt(offset int) int {
	return slices.IndexFunc(l.entries, func(s source.Span) bool { return s.Contains(offset) })
}

// entryText returns the text of an entry.
func (l listValue) entryText(i int) string { return syntax.Clean(l.entries[i].Of(l.body.text)) }

// without returns the edits that remove the entries with the given indexes. If no entry is left, they remove the whole
// line.
func (l listValue) without(drop ...int) (edits []source.Edit) {
	if len(drop) >= len(l.entries) {
		return []source.Edit{l.removeNode(l.property)}
	}

	for i := range l.entries {
		if !slices.Contains(drop, i) {
			continue
		}

		cut := l.entries[i]
		if after := l.keptAfter(i, drop); after >= 0 {
			cut.End = l.entries[i+1].Start
		} else {
			cut.Start = l.entries[i-1].End
		}

		edits = append(edits, l.edit(cut, ""))
	}

	return edits
}

// keptAfter returns the index of the next entry that is kept, or -1 if there is none.
func (l listValue) keptAfter(i int, drop []int) int {
	for k := i + 1; k < len(l.entries); k++ {
		if !slices.Contains(drop, k) {
			return k
		}
	}
	return -1
}

// withoutEmpty returns the edits that remove all empty items, each with one of the commas beside it.
func (l listValue) withoutEmpty() (edits []source.Edit) {
	if len(l.entries) == 0 {
		return []source.Edit{l.removeNode(l.property)}
	}

	last := len(l.raw) - 1
	for last > 0 && l.raw[last].Trim(l.body.text).Len() == 0 {
		last--
	}

	for _, s := range l.raw[:last] {
		if s.Trim(l.body.text).Len() == 0 {
			edits = append(edits, l.edit(source.Span{Start: s.Start, End: s.End + 1}, ""))
		}
	}

	if end := l.raw[len(l.raw)-1].End; l.raw[last].End < end {
		edits = append(edits, l.edit(source.Span{Start: l.raw[last].End, End: end}, ""))
	}

	return edits
}
