package graph

import (
	"iter"
	"strings"

	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// cursor describes the position of an offset: its line, the construct on that line, and the open blocks.
type cursor struct {
	at   int         // the offset in the file
	line source.Span // in the file, without its line end
	base int         // where the chunk of the node starts
	node syntax.Node // the node whose first line this is
	// hasNode is true if there is such a node. A line that closes a block has none.
	hasNode     bool
	closesBlock bool
	openBlocks  []syntax.Node // open blocks, the outermost first
}

const byteOrderMark = "\uFEFF"

// cursorAt returns the position of an offset. It reads only the chunk that contains the offset.
func (d *document) cursorAt(at int) cursor {
	at = d.clamp(at)
	s := cursor{at: at, line: lineAround(d.text, at)}
	if s.line.Start == 0 && strings.HasPrefix(d.text, byteOrderMark) {
		s.line.Start = len(byteOrderMark)
		s.at = max(at, s.line.Start)
		s.line.End = max(s.line.End, s.at)
	}

	base, chunk := d.tree.ChunkAt(s.line.Start)
	if chunk == nil {
		return s
	}

	s.base = base
	s.descend(d.text, chunk.Nodes())

	if s.hasNode && len(s.openBlocks) == 0 && base > 0 &&
		(s.node.Kind() == syntax.Blank || s.node.Kind() == syntax.Comment) {
		s.attachToUnclosedBlock(d.tree, base)
	}

	return s
}

func lineAround(text string, at int) source.Span {
	start := strings.LastIndexByte(text[:at], '\n') + 1
	end := len(text)
	if n := strings.IndexByte(text[at:], '\n'); n >= 0 {
		end = at + n
	}

	return source.Span{Start: start, End: end}
}

// descend searches the nested blocks of a chunk for the line, and records its node and the open blocks.
func (s *cursor) descend(text string, nodes iter.Seq[syntax.Node]) {
	for n := range nodes {
		span := n.Span().Shift(s.base)
		switch {
		case s.line.Start < span.Start:
			return
		case s.line.Start == span.Start && span.Len() > 0:
			s.node = n
			s.hasNode = true
			return
		case s.line.Start >= span.End && !(span.End == len(text) && s.line.Start == span.End && isUnclosed(n)):
			continue
		}

		if !n.Opens() {
			return
		}

		if c := n.Close().Shift(s.base); c.Len() > 0 && c.Start >= s.line.Start && c.Start <= s.line.End {
			s.closesBlock = true
			return
		}

		s.openBlocks = append(s.openBlocks, n)
		s.descend(text, n.Children())
		return
	}
}

// isUnclosed reports whether the closing bracket of a block is missing.
func isUnclosed(n syntax.Node) bool {
	if !n.Opens() || n.Close().Len() > 0 {
		return false
	}
	return !n.CutShort() || !strings.HasSuffix(n.Head().Of(n.Chunk().Text()), "}")
}

// attachToUnclosedBlock assigns a blank line above a header to the block before it, if that block was never closed. The
// parser assigns such lines to the next construct, but new text there would become part of the block.
func (s *cursor) attachToUnclosedBlock(tree *syntax.Tree, base int) {
	_, before := tree.ChunkAt(base - 1)
	if before == nil {
		return
	}

	n := before.Item()
	open := isUnclosed(before.Item())
	for open {
		s.openBlocks = append(s.openBlocks, n)
		open = false
		for child := range n.Children() {
			if isUnclosed(child) {
				n = child
				open = true
			}
		}
	}
}

// innermostBlock returns the innermost open block.
func (s *cursor) innermostBlock() (syntax.Node, bool) {
	if len(s.openBlocks) == 0 {
		return syntax.Node{}, false
	}
	return s.openBlocks[len(s.openBlocks)-1], true
}

// toFileSpan converts a span of the chunk to a span of the file.
func (s *cursor) toFileSpan(span source.Span) source.Span { return span.Shift(s.base) }

// inComment reports whether the offset is after the # of a comment.
func (s *cursor) inComment(text string) bool {
	switch {
	case s.closesBlock:
		hash := strings.IndexByte(text[s.line.Start:s.line.End], '#')
		return hash >= 0 && s.at > s.line.Start+hash
	case !s.hasNode:
		return false
	case s.node.Kind() == syntax.Comment:
		return true
	}

	c := s.toFileSpan(s.node.Comment())
	return c.Len() > 0 && s.at > c.Start
}

// valueSpan returns the span of the value of a property in the file, with its blanks: from the colon to the semicolon,
// the comment, or the end of the line.
func (s *cursor) valueSpan(text string) source.Span {
	name := s.toFileSpan(s.node.Name())
	start := name.End + strings.IndexByte(text[name.End:], ':') + 1
	end := max(s.line.End, start)
	if c := s.toFileSpan(s.node.Comment()); c.Len() > 0 {
		end = c.Start
	}

	if s.node.HasSemicolon() {
		end = s.toFileSpan(s.node.Value()).End
	}

	return source.Span{Start: start, End: max(start, end)}
}

// listItem is one item of a list that is being written.
type listItem struct {
	// whole is the span between the commas, and word is that span without the blanks at its ends.
	whole, word source.Span
}

// splitList splits a value at its commas. If quotes is set, commas in double quotes do not split (DSL-18).
func splitList(text string, value source.Span, quotes bool) []listItem {
	var out []listItem
	start := value.Start
	quoted := false
	cut := func(end int) {
		whole := source.Span{Start: start, End: end}
		out = append(out, listItem{whole, whole.Trim(text)})
		start = end + 1
	}

	for i := value.Start; i < value.End; i++ {
		switch {
		case text[i] == '"' && quotes:
			quoted = !quoted
		case text[i] == ',' && !quoted:
			cut(i)
		}
	}

	cut(value.End)
	return out
}

// listItemAt returns the item that contains an offset.
func listItemAt(list []listItem, at int) listItem {
	for _, p := range list {
		if at <= p.whole.End {
			return p
		}
	}
	return list[len(list)-1]
}

// otherItems returns the words of all other items.
func otherItems(text string, list []listItem, except listItem) []string {
	var out []string
	for _, p := range list {
		if p != except && p.word.Len() > 0 {
			out = append(out, syntax.Clean(p.word.Of(text)))
		}
	}
	return out
}
