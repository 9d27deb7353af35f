package graph

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Colors returns the coloured pieces of the whole text, in order.
func (l Language) Colors(g langquery.Snapshot, file string) []langquery.Token {
	text, ok := g.Text(file)
	if !ok {
		return nil
	}
	return l.ColorsIn(g, file, source.Span{End: len(text)})
}

// ColorsIn returns the coloured pieces of the lines that a span touches, in order. It reads only these lines.
func (Language) ColorsIn(g langquery.Snapshot, file string, in source.Span) []langquery.Token {
	p, ok := open(g, file)
	if !ok {
		return nil
	}

	in.Start = p.clamp(in.Start)
	in.End = p.clamp(in.End)

	// The class of a word depends on the words before it on its line.
	in.Start = lineAround(p.text, in.Start).Start
	c := colorist{text: p.text, out: make([]langquery.Token, 0, in.Len()/8)}
	for t := range p.tree.Tokens(in) {
		if t.Span.End > in.Start && t.Span.Start < in.End {
			c.take(t)
		}
	}

	return c.out
}

// highlighter converts the tokens of the syntax tree, and remembers the previous tokens of the line to recognize
// declarations.
type colorist struct {
	text  string
	out   []langquery.Token
	at    int  // end of the previous token
	any   bool // there was a previous token
	first bool // the previous token was the first of its line
	facet bool // the previous token was the keyword facet
	named string
}

// addToken adds a token, and marks it if it declares a name. Names are declared in the header of a type, in exports,
// and in the name of an instance.
func (c *colorist) take(t syntax.Token) {
	fresh := !c.any || strings.IndexByte(c.text[c.at:max(c.at, t.Span.Start)], '\n') >= 0
	word := t.Span.Of(c.text)
	declared := false
	switch t.Class {
	case syntax.ClassProperty:
		c.named = syntax.Clean(word)
	case syntax.ClassType:
		declared = fresh || (c.first && c.facet)
	case syntax.ClassVariable:
		declared = !fresh && c.named == "exports"
	case syntax.ClassName:
		declared = true
	}

	if fresh && t.Class != syntax.ClassProperty {
		c.named = ""
	}

	c.first = fresh
	c.any = true
	c.at = t.Span.End
	c.facet = t.Class == syntax.ClassKeyword && strings.EqualFold(syntax.Clean(word), "facet")
	c.put(t, declared)
}

// splitMetaVariables adds a token, splitting off the meta-variables between $( and ) as keywords (MOD-115).
func (c *colorist) put(t syntax.Token, declared bool) {
	if t.Class == syntax.ClassValue || t.Class == syntax.ClassString {
		for {
			start, end := metaIn(t.Span.Of(c.text))
			if end == 0 {
				break
			}
			c.add(source.Span{Start: t.Span.Start, End: t.Span.Start + start}, t.Class, false)
			c.add(source.Span{Start: t.Span.Start + start, End: t.Span.Start + end}, syntax.ClassKeyword, false)
			t.Span.Start += end
		}
	}

	c.add(t.Span, t.Class, declared)
}

func (c *colorist) add(s source.Span, class syntax.Class, declared bool) {
	if s.Len() > 0 {
		c.out = append(c.out, langquery.Token{Span: s, Class: class, Declaration: declared})
	}
}

// findMetaVariable returns the offsets of the first meta-variable in a value. end is 0 if there is none.
func metaIn(value string) (start, end int) {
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
