package syntax

import (
	"iter"
	"strings"

	"github.com/roboconf/workbench/model/source"
)

// node is one line or block: a small value in a flat list, parents first. Offsets are relative to the chunk.
type node struct {
	kind  Kind
	flags flag
	// start and end delimit the node, including its line end.
	start, end    uint32
	next          uint32 // index of the first node after this one and its children
	name, nameEnd uint32
	// headEnd is the end of the first line, trimmed and without its comment.
	headEnd uint32
}

// Chunk is one top-level construct with the blank lines and comments before it. It is immutable; its spans are relative
// to its start.
type Chunk struct {
	text  string
	nodes []node
	errs  []Error
	item  int32
	// lookahead is the number of bytes after the chunk that affected its parsing. The end of the file counts as one
	// byte.
	lookahead int
	bom       bool // starts with the file's byte-order mark
}

// Text returns the chunk's text.
func (c *Chunk) Text() string { return c.text }

// Item returns the construct of the chunk; a node of kind Blank or Comment if there is none (at the end of the file).
func (c *Chunk) Item() Node { return Node{c, int(c.item)} }

// Errors returns the P_ problems in the chunk. Two of them are after its end: a bracket that is missing before the
// header of the next chunk, and one that is missing at the end of the file.
func (c *Chunk) Errors() []Error { return c.errs }

// ByteOrderMark covers the byte-order mark that starts the file. It returns an empty span in any other chunk (DSL-2).
func (c *Chunk) ByteOrderMark() source.Span {
	if c.bom {
		return source.Span{Start: 0, End: len(byteOrderMark)}
	}
	return source.Span{}
}

// Nodes returns the nodes of the chunk's top level: blanks and comments, then the item.
func (c *Chunk) Nodes() iter.Seq[Node] { return c.siblings(0, len(c.nodes)) }

func (c *Chunk) siblings(from, to int) iter.Seq[Node] {
	return func(yield func(Node) bool) {
		for i := from; i < to; i = int(c.nodes[i].next) {
			if !yield(Node{c, i}) {
				return
			}
		}
	}
}

// Node is one line or block of a chunk.
type Node struct {
	chunk *Chunk
	index int
}

func (n Node) node() *node { return &n.chunk.nodes[n.index] }

// Chunk returns the chunk that contains the node.
func (n Node) Chunk() *Chunk { return n.chunk }

// Kind returns the kind of the node.
func (n Node) Kind() Kind { return n.node().kind }

// Span returns the span of the node with its line end. For a block it includes the line of the closing bracket.
func (n Node) Span() source.Span {
	return source.Span{Start: int(n.node().start), End: int(n.node().end)}
}

// Head returns the first line of the node, trimmed, without its comment.
func (n Node) Head() source.Span {
	d := n.node()
	end := int(d.headEnd)
	if d.kind == Blank || d.kind == Comment {
		return source.Span{Start: end, End: end}
	}

	start, _ := trim(n.chunk.text, int(d.start), end)
	return source.Span{Start: start, End: end}
}

// Keyword returns the span of import, facet or "instance of". It returns an empty span if there is none.
func (n Node) Keyword() source.Span {
	head := n.Head()
	switch n.Kind() {
	case Import, Facet, Instance:
		return source.Span{Start: head.Start, End: trimRight(n.chunk.text, head.Start, int(n.node().name))}
	}
	return source.Span{Start: head.Start, End: head.Start}
}

// Name returns the name in a header, the name of a property, or the location of an import. It returns an empty span if
// it is missing.
func (n Node) Name() source.Span {
	d := n.node()
	return source.Span{Start: int(d.name), End: int(d.nameEnd)}
}

// Bracket returns the span of the opening brackets of a header, or an empty span if they are missing.
func (n Node) Bracket() source.Span {
	text := n.chunk.text
	head := n.Head()
	at := int(n.node().nameEnd)

	if !n.Opens() {
		return source.Span{Start: head.End, End: head.End}
	}

	for at < head.End && text[at] <= ' ' {
		at++
	}

	end := at
	for end < head.End && (text[end] == '{' || text[end] == '\r') {
		end++
	}

	return source.Span{Start: at, End: trimRight(text, at, end)}
}

// Opens reports whether the node is a block.
func (n Node) Opens() bool {
	k := n.Kind()
	return k == Component || k == Facet || k == Instance
}

// CutShort reports whether the header has text after its bracket, which was not parsed (DSL-31.2).
func (n Node) CutShort() bool { return n.node().flags&flagCutShort != 0 }

// Close returns the span of the closing bracket of a block, or an empty span at the end of the block if it is missing.
func (n Node) Close() source.Span {
	text := n.chunk.text
	end := int(n.node().end)

	if n.node().flags&(flagClosed|flagClosedOnHeader) != flagClosed {
		return source.Span{Start: end, End: end}
	}

	start := strings.LastIndexByte(strings.TrimSuffix(text[:end], "\n"), '\n') + 1
	for text[start] != '}' {
		start++
	}

	return source.Span{Start: start, End: start + 1}
}

// Value returns the value of a property: from the first non-blank character after the colon up to the last semicolon,
// including blanks before it (DSL-11).
func (n Node) Value() source.Span {
	text := n.chunk.text
	d := n.node()
	end := int(d.headEnd)
	if d.kind != Property {
		return source.Span{Start: end, End: end}
	}

	if d.flags&flagSemicolon != 0 {
		end--
	}

	start := int(d.nameEnd)
	for text[start] != ':' {
		start++
	}

	for start++; start < end && text[start] <= ' '; start++ {
	}

	return source.Span{Start: start, End: end}
}

// HasSemicolon reports whether a property or an import has the semicolon that it needs.
func (n Node) HasSemicolon() bool { return n.node().flags&flagSemicolon != 0 }

// Before returns the span of the words before the name of a property (DEV-3), or an empty span if there are none.
func (n Node) Before() source.Span {
	head := n.Head()
	if n.Kind() != Property {
		return source.Span{Start: head.Start, End: head.Start}
	}
	return source.Span{Start: head.Start, End: trimRight(n.chunk.text, head.Start, int(n.node().name))}
}

// Comment returns the comment of the first line, from its # to the last non-blank character, or an empty span if there
// is none.
func (n Node) Comment() source.Span {
	text := n.chunk.text
	d := n.node()
	return commentAfter(text, int(d.headEnd), n.lineEnd())
}

// CloseComment returns the comment after the closing bracket of a block, or an empty span if there is none.
func (n Node) CloseComment() source.Span {
	text := n.chunk.text
	at := n.Close()
	end := int(n.node().end)
	if at.Len() == 0 {
		return at
	}

	return commentAfter(text, at.End, end)
}

func commentAfter(text string, at, end int) source.Span {
	hash := strings.IndexByte(text[at:end], '#')
	if hash < 0 {
		return source.Span{Start: at, End: at}
	}
	return source.Span{Start: at + hash, End: trimRight(text, at+hash, end)}
}

// lineEnd returns the end of the first line, including its line end.
func (n Node) lineEnd() int {
	d := n.node()
	if nl := strings.IndexByte(n.chunk.text[d.headEnd:d.end], '\n'); nl >= 0 {
		return int(d.headEnd) + nl + 1
	}
	return int(d.end)
}

// Children returns the nodes inside a block, in order.
func (n Node) Children() iter.Seq[Node] {
	return n.chunk.siblings(n.index+1, int(n.node().next))
}

// Doc returns the text of the comment lines directly above a header (DSL-80).
func (n Node) Doc() string {
	if n.index != int(n.chunk.item) {
		return ""
	}

	from := n.index
	for from > 0 && n.chunk.nodes[from-1].kind == Comment {
		from--
	}

	var lines []string
	for i := from; i < n.index; i++ {
		lines = append(lines, commentText(Node{n.chunk, i}.Span().Of(n.chunk.text)))
	}

	return Trim(strings.Join(lines, "\n"))
}

// commentText returns the text of a comment line without # and the blanks after it.
func commentText(line string) string {
	parts := strings.Split(Trim(Clean(line)), "#")
	for i := range parts[1:] {
		parts[i+1] = parts[i+1][trimLeft(parts[i+1]):]
	}
	return strings.Join(parts, "")
}

// Clean removes CR from a text, because the language ignores them (DSL-3).
func Clean(s string) string {
	if strings.IndexByte(s, '\r') < 0 {
		return s
	}
	return strings.ReplaceAll(s, "\r", "")
}
