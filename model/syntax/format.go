package syntax

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/textfile"
)

// Format formats a text. It changes only blanks, unnecessary quotes, the letter case of keywords and the order of
// imports; comments stay with their constructs. Lines that cannot be parsed do not change, nor do blocks with
// uncertain brackets. Typographic blanks and quotes of word processors are replaced by plain ones. All lines get the
// line end of the first one. A byte-order mark is removed.
func Format(text string) string {
	t := Parse(textfile.Straighten(text))
	p := &printer{eol: "\n", atBlockStart: true, out: make([]byte, 0, len(text)+len(text)/8)}
	if n := strings.IndexByte(text, '\n'); n > 0 && text[n-1] == '\r' {
		p.eol = "\r\n"
	}

	for _, s := range moveImportsFirst(splitSections(t)) {
		p.writeSection(s)
	}

	return string(p.out)
}

// section is one top-level construct with its comments, or comments alone.
type section struct {
	chunk *Chunk
	// leading holds the blank lines and comments before the construct.
	leading  []Node
	item     Node
	hasItem  bool
	verbatim bool
}

func (s section) isBlock() bool { return s.hasItem && s.item.Opens() }

func (s section) isImport() bool { return s.hasItem && s.item.Kind() == Import }

// splitSections returns the constructs of a tree. A construct with uncertain brackets is marked as verbatim, and so is
// the text after it that affected its parsing.
func splitSections(t *Tree) []section {
	found := make([]section, 0, len(t.entries))
	doubt := 0
	for _, e := range t.entries {
		s := section{chunk: e.chunk, verbatim: e.start < doubt || hasMultiLineError(e.chunk)}
		if s.verbatim {
			doubt = max(doubt, e.end()+e.chunk.lookahead)
		}
		s.findItem()
		found = append(found, s)
	}

	return found
}

// findItem splits the nodes of the chunk into the leading blank lines and comments, and the construct.
func (s *section) findItem() {
	for n := range s.chunk.Nodes() {
		if n.Kind() != Blank && n.Kind() != Comment {
			s.item = n
			s.hasItem = true
			return
		}
		s.leading = append(s.leading, n)
	}
}

// hasMultiLineError reports whether a chunk has an error that affects more than one line.
func hasMultiLineError(c *Chunk) bool {
	for _, err := range c.errs {
		switch err.Code {
		case diag.POneBlockPerLine, diag.PPropertyEndsWithSemiColon, diag.PImportEndsWithSemiColon:
		case diag.PInvalidProperty, diag.PInvalidPropertyOrInstance:
			if err.Span.Start >= len(c.text) {
				return true // the header of the next chunk closed the block
			}
		default:
			return true
		}
	}

	return false
}

// moveImportsFirst moves imports after a block to the start, below the first comments. A file with an error keeps its
// order.
func moveImportsFirst(all []section) []section {
	first := slices.IndexFunc(all, section.isBlock)
	if first < 0 || slices.ContainsFunc(all, func(s section) bool { return len(s.chunk.errs) > 0 }) ||
		!slices.ContainsFunc(all[first:], section.isImport) {
		return all
	}

	sorted := slices.Clone(all[:first])
	rest := slices.Clone(all[first:])
	if first == 0 {
		touching := firstAttachedComment(rest[0].leading)
		if opening := rest[0].leading[:touching]; len(opening) > 0 {
			sorted = append(sorted, section{chunk: rest[0].chunk, leading: opening})
			rest[0].leading = rest[0].leading[touching:]
		}
	}

	for _, s := range rest {
		if s.isImport() {
			sorted = append(sorted, s)
		}
	}

	return append(sorted, slices.DeleteFunc(rest, section.isImport)...)
}

// firstAttachedComment returns the index of the first of the comments directly above the construct.
func firstAttachedComment(lead []Node) int {
	at := len(lead)
	for at > 0 && lead[at-1].Kind() == Comment {
		at--
	}
	return at
}

// WithoutComments removes all comments, with the blanks before them (DSL-104).
func WithoutComments(text string) string {
	t := Parse(textfile.Straighten(text))
	var b strings.Builder
	for _, e := range t.entries {
		at := 0
		for i := range e.chunk.nodes {
			n := Node{e.chunk, i}
			at = copyWithoutComment(&b, n, at)
		}
		copyClosingLines(&b, e.chunk.text[at:])
	}

	return b.String()
}

// copyWithoutComment copies the lines before a node that close blocks, then the first line of the node without its
// comment. It returns the offset at which copying continues.
func copyWithoutComment(b *strings.Builder, n Node, at int) int {
	text := n.chunk.text
	end := n.lineEnd()
	copyClosingLines(b, text[at:n.node().start])
	switch n.Kind() {
	case Comment:
		return end
	case Blank:
		b.WriteString(text[n.node().start:end])
		return end
	}

	comment := n.Comment()
	if comment.Len() == 0 {
		b.WriteString(text[n.node().start:end])
		return end
	}

	b.WriteString(text[n.node().start:n.Head().End])
	b.WriteString(text[comment.End:end])
	return end
}

// copyClosingLines copies lines that close blocks, without their comments.
func copyClosingLines(b *strings.Builder, lines string) {
	for line := range strings.Lines(lines) {
		comment := commentAfter(line, 0, len(line))
		if comment.Len() == 0 {
			b.WriteString(line)
			continue
		}
		b.WriteString(line[:trimRight(line, 0, comment.Start)])
		b.WriteString(line[comment.End:])
	}
}
