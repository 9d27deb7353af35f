package syntax

import (
	"cmp"
	"iter"
	"slices"
	"sort"
	"strings"

	"github.com/roboconf/workbench/model/source"
)

// Class is the syntax class of a token, which determines its colour.
type Class uint8

// The classes of tokens.
const (
	ClassPlain Class = iota
	ClassComment
	ClassKeyword  // import, facet, instance of, external, (optional), random[...]
	ClassProperty // the name of a property
	ClassType     // a component or facet
	ClassVariable
	ClassValue  // defaults, overrides, installer names, counts
	ClassString // quoted text
	ClassName   // an instance's name
	ClassPunct
	ClassBad
)

// Token is a coloured piece of text.
type Token struct {
	Span  source.Span
	Class Class
}

// Tokens yields the tokens that overlap span, in order, with absolute offsets. Blanks have no tokens. Only the lines of
// the span are scanned.
func (t *Tree) Tokens(span source.Span) iter.Seq[Token] {
	return func(yield func(Token) bool) {
		first := sort.Search(len(t.entries), func(i int) bool { return t.entries[i].end() >= span.Start })
		for _, e := range t.entries[first:] {
			if e.start > span.End {
				return
			}

			t := tokenizer{text: e.chunk.text, base: e.start, window: span.Shift(-e.start), yield: yield}
			t.emitChunk(e.chunk)
			if t.done {
				return
			}
		}
	}
}

// tokenizer yields the tokens of one chunk.
type tokenizer struct {
	text   string
	base   int
	window source.Span // relative to the chunk
	yield  func(Token) bool
	done   bool
	marks  []Token // marks holds the tokens inside the current value.
}

// emit yields a token, unless it is empty or outside of the window.
func (t *tokenizer) emit(start, end int, class Class) {
	if t.done || start >= end || start > t.window.End || end < t.window.Start {
		return
	}
	t.done = !t.yield(Token{source.Span{Start: t.base + start, End: t.base + end}, class})
}

func (t *tokenizer) emitSpan(s source.Span, class Class) { t.emit(s.Start, s.End, class) }

// emitChunk scans the lines in the window. The lines between the first line of a node and the next node close blocks.
func (t *tokenizer) emitChunk(c *Chunk) {
	first := sort.Search(len(c.nodes), func(i int) bool { return int(c.nodes[i].start) > t.window.Start }) - 1
	for i := max(0, first); i < len(c.nodes) && !t.done; i++ {
		n := Node{c, i}

		if int(c.nodes[i].start) > t.window.End {
			return
		}

		t.emitLine(n)
		end := len(c.text)
		if i+1 < len(c.nodes) {
			end = int(c.nodes[i+1].start)
		}

		t.emitClosingLines(n.lineEnd(), end)
	}
}

// emitClosingLines yields the tokens of the lines that close a block, between the offsets at and end. The first
// character of each line is punctuation, and any other text before its comment is marked as bad.
func (t *tokenizer) emitClosingLines(at, end int) {
	for at < end && at <= t.window.End && !t.done {
		next := end
		if n := strings.IndexByte(t.text[at:end], '\n'); n >= 0 {
			next = at + n + 1
		}

		start, stop := trim(t.text, at, next)
		comment := commentAfter(t.text, start, stop)
		if comment.Len() > 0 {
			stop = trimRight(t.text, start, comment.Start)
		}

		t.emit(start, min(start+1, stop), ClassPunct)
		rest, _ := trim(t.text, min(start+1, stop), stop)
		t.emit(rest, stop, ClassBad)
		t.emitSpan(comment, ClassComment)
		at = next
	}
}

// emitLine yields the tokens of the first line of a node.
func (t *tokenizer) emitLine(n Node) {
	head := n.Head()
	switch n.Kind() {
	case Bad:
		t.emitSpan(head, ClassBad)
	case Import:
		t.emitSpan(n.Keyword(), ClassKeyword)
		t.emitSpan(n.Name(), ClassValue)
		t.emitLineRest(n.Name().End, head.End, 1)
	case Component, Facet, Instance:
		t.emitSpan(n.Keyword(), ClassKeyword)
		t.emitSpan(n.Name(), ClassType)
		t.emitLineRest(n.Name().End, head.End, n.Bracket().Len())
	case Property:
		t.emitProperty(n)
	}

	t.emitSpan(n.Comment(), ClassComment)
}

// emitLineRest yields the end of a line: the given number of bytes as punctuation, and the remainder as invalid text.
func (t *tokenizer) emitLineRest(at, end, punctuation int) {
	at, end = trim(t.text, at, end)
	stop := min(at+punctuation, end)
	t.emit(at, stop, ClassPunct)
	at, _ = trim(t.text, stop, end)
	t.emit(at, end, ClassBad)
}

// emitProperty yields the tokens of a property: its name, colon, value and semicolon. In an instance, a name that is
// not a built-in property is classed as a variable.
func (t *tokenizer) emitProperty(n Node) {
	name := n.Name()
	value := n.Value()
	inInstance := n.chunk.nodes[n.chunk.item].kind == Instance
	word := Clean(name.Of(t.text))
	t.emitSpan(n.Before(), ClassBad)

	class := ClassProperty
	if inInstance && !IsInstanceProperty(word) && word != "for" { // MOD-117; rarely it sets a variable
		class = ClassVariable
	}

	t.emitSpan(name, class)
	colon := name.End + strings.IndexByte(t.text[name.End:], ':')
	t.emit(colon, colon+1, ClassPunct)
	t.emitValue(value, word, inInstance)

	if n.HasSemicolon() {
		t.emit(n.Head().End-1, n.Head().End, ClassPunct)
	}
}

// emitValue yields the tokens of a property's value.
func (t *tokenizer) emitValue(span source.Span, name string, inInstance bool) {
	text := span.Of(t.text)
	t.marks = t.marks[:0]
	switch {
	case inInstance:
		t.markInstanceValue(text, name)
	case name == "exports":
		t.markExports(text)
	case name == "imports":
		t.markImports(text)
	case name == "children", name == "facets", name == "extends":
		t.markList(text, ClassType)
	default:
		t.markWhole(text, ClassValue)
	}

	t.emitMarks(span)
}

func (t *tokenizer) markInstanceValue(text, name string) {
	trimmed := Trim(text)
	switch {
	case name == "name":
		t.mark(source.Span{End: len(text)}, ClassName)
	case name == "channels", name == "instance-data":
		t.markList(text, ClassValue)
	case len(trimmed) > 1 && trimmed[0] == '"' && trimmed[len(trimmed)-1] == '"' && !IsInstanceProperty(name):
		t.markWhole(text, ClassString)
	default:
		t.markWhole(text, ClassValue)
	}
}

func (t *tokenizer) mark(s source.Span, class Class) { t.marks = append(t.marks, Token{s, class}) }

func (t *tokenizer) markWhole(text string, class Class) {
	start, end := trim(text, 0, len(text))
	t.mark(source.Span{Start: start, End: end}, class)
}

func (t *tokenizer) markList(text string, class Class) {
	pieces, _ := SplitList(text)
	for _, piece := range pieces {
		t.mark(piece.Span, class)
	}
}

func (t *tokenizer) markExports(text string) {
	exports, faults := ScanExports(text)
	t.markFaults(faults)
	for _, e := range exports {
		t.mark(e.Random, ClassKeyword)
		t.mark(e.Span, ClassVariable)
		if e.Quoted {
			t.mark(source.Span{Start: max(e.ValueSpan.Start-1, 0), End: min(e.ValueSpan.End+1, len(text))}, ClassString)
			continue
		}
		t.mark(e.ValueSpan, ClassValue)
	}
}

func (t *tokenizer) markImports(text string) {
	entries, faults, _ := ScanImports(text)
	t.markFaults(faults)
	for _, e := range entries {
		dot := e.Span.Start + len(e.Prefix)
		t.mark(e.External, ClassKeyword)
		t.mark(source.Span{Start: e.Span.Start, End: dot}, ClassType)
		t.mark(source.Span{Start: dot + 1, End: e.Span.End}, ClassVariable)
		t.mark(e.Optional, ClassKeyword)
	}
}

func (t *tokenizer) markFaults(faults []Fault) {
	for _, f := range faults {
		t.mark(f.Span, ClassBad)
	}
}

// emitMarks yields the marks of a value in order, with the text between them.
func (t *tokenizer) emitMarks(span source.Span) {
	slices.SortStableFunc(t.marks, func(a, b Token) int { return cmp.Compare(a.Span.Start, b.Span.Start) })
	at := span.Start
	for _, m := range t.marks {
		s := m.Span.Shift(span.Start)
		if s.Start < at || s.Len() == 0 {
			continue
		}
		t.emitUnmarked(at, s.Start)
		t.emitSpan(s, m.Class)
		at = s.End
	}

	t.emitUnmarked(at, span.End)
}

// emitUnmarked yields text without a mark: punctuation, or an invalid value.
func (t *tokenizer) emitUnmarked(start, end int) {
	start, end = trim(t.text, start, end)
	class := ClassPunct
	if strings.Trim(t.text[start:end], ",.= \t\"") != "" {
		class = ClassPlain
	}

	t.emit(start, end, class)
}
