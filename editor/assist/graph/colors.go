package graph

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Colors returns the coloured pieces of the whole text, in order.
func (l Language) Colors(snap langquery.Snapshot, file string) []langquery.Token {
	text, ok := snap.Text(file)
	if !ok {
		return nil
	}
	return l.ColorsIn(snap, file, source.Span{End: len(text)})
}

// ColorsIn returns the coloured pieces of the lines that a span touches, in order. It reads only these lines.
func (Language) ColorsIn(snap langquery.Snapshot, file string, in source.Span) []langquery.Token {
	d, ok := openDocument(snap, file)
	if !ok {
		return nil
	}

	in.Start = d.clamp(in.Start)
	in.End = d.clamp(in.End)

	// The class of a word depends on the words before it on its line.
	in.Start = lineAround(d.text, in.Start).Start
	h := highlighter{text: d.text, out: make([]langquery.Token, 0, in.Len()/8)}
	for t := range d.tree.Tokens(in) {
		if t.Span.End > in.Start && t.Span.Start < in.End {
			h.addToken(t)
		}
	}

	return h.out
}

// highlighter converts the tokens of the syntax tree, and remembers the previous tokens of the line to recognize
// declarations.
type highlighter struct {
	text           string
	out            []langquery.Token
	prevEnd        int  // end of the previous token
	hasPrev        bool // there was a previous token
	prevStartsLine bool // the previous token was the first of its line
	prevIsFacet    bool // the previous token was the keyword facet
	property       string
}

// addToken adds a token, and marks it if it declares a name. Names are declared in the header of a type, in exports,
// and in the name of an instance.
func (h *highlighter) addToken(t syntax.Token) {
	fresh := !h.hasPrev || strings.IndexByte(h.text[h.prevEnd:max(h.prevEnd, t.Span.Start)], '\n') >= 0
	word := t.Span.Of(h.text)
	declared := false
	switch t.Class {
	case syntax.ClassProperty:
		h.property = syntax.Clean(word)
	case syntax.ClassType:
		declared = fresh || (h.prevStartsLine && h.prevIsFacet)
	case syntax.ClassVariable:
		declared = !fresh && h.property == "exports"
	case syntax.ClassName:
		declared = true
	}

	if fresh && t.Class != syntax.ClassProperty {
		h.property = ""
	}

	h.prevStartsLine = fresh
	h.hasPrev = true
	h.prevEnd = t.Span.End
	h.prevIsFacet = t.Class == syntax.ClassKeyword && strings.EqualFold(syntax.Clean(word), "facet")
	h.splitMetaVariables(t, declared)
}

// splitMetaVariables adds a token, splitting off the meta-variables between $( and ) as keywords (MOD-115).
func (h *highlighter) splitMetaVariables(t syntax.Token, declared bool) {
	if t.Class == syntax.ClassValue || t.Class == syntax.ClassString {
		for {
			start, end := findMetaVariable(t.Span.Of(h.text))
			if end == 0 {
				break
			}
			h.addSpan(source.Span{Start: t.Span.Start, End: t.Span.Start + start}, t.Class, false)
			h.addSpan(source.Span{Start: t.Span.Start + start, End: t.Span.Start + end}, syntax.ClassKeyword, false)
			t.Span.Start += end
		}
	}

	h.addSpan(t.Span, t.Class, declared)
}

func (h *highlighter) addSpan(s source.Span, class syntax.Class, declared bool) {
	if s.Len() > 0 {
		h.out = append(h.out, langquery.Token{Span: s, Class: class, Declaration: declared})
	}
}

// findMetaVariable returns the offsets of the first meta-variable in a value. end is 0 if there is none.
func findMetaVariable(value string) (start, end int) {
	for at := 0; ; {
		open := strings.Index(value[at:], "$(")
		if open < 0 {
			return 0, 0
		}

		open += at
		shut := strings.IndexByte(value[open:], ')')
		if shut < 0 {
			return 0, 0
		}
		if slices.Contains(metaNames, value[open+2:open+shut]) {
			return open, open + shut + 1
		}

		at = open + 2
	}
}
