package syntax

import (
	"sort"
	"strings"

	"github.com/roboconf/workbench/model/source"
)

// printer writes formatted text.
type printer struct {
	out []byte
	eol string
	// atBlockStart is true at the start of the file or of a block, where no blank line is written.
	atBlockStart bool
	// needsBlankLine is true if a blank line must be written before the next line.
	needsBlankLine bool
	// afterBlock is true if the last section was a block.
	afterBlock bool
	chunk      *Chunk
	depth      int
	owner      Node // the block that is written
}

// writeSection writes a top-level construct with its leading comments, or copies a verbatim section unchanged. A block
// and the comments that touch it are set off by blank lines.
func (p *printer) writeSection(s section) {
	p.chunk = s.chunk

	if s.verbatim {
		p.out = append(p.out, s.chunk.text...)
		p.atBlockStart = false
		p.needsBlankLine = false
		p.afterBlock = false
		return
	}

	p.needsBlankLine = p.needsBlankLine || p.afterBlock
	p.afterBlock = false

	touching := firstAttachedComment(s.leading)
	for _, n := range s.leading[:touching] {
		p.writeNode(n)
	}

	p.needsBlankLine = p.needsBlankLine || s.isBlock()

	for _, n := range s.leading[touching:] {
		p.writeNode(n)
	}

	if s.hasItem {
		p.writeNode(s.item)
	}

	p.afterBlock = s.isBlock()
}

// write appends words to the current line.
func (p *printer) write(words ...string) {
	for _, w := range words {
		p.out = append(p.out, w...)
	}
}

// writeSpan appends a piece of the chunk, without CR (DSL-3).
func (p *printer) writeSpan(s source.Span) { p.write(Clean(p.chunk.text[s.Start:s.End])) }

// beginLine starts a line. It first writes a pending blank line.
func (p *printer) beginLine() {
	if p.needsBlankLine && !p.atBlockStart {
		p.write(p.eol)
	}

	p.needsBlankLine = false
	p.atBlockStart = false

	for range p.depth {
		p.out = append(p.out, '\t')
	}
}

// endLine ends a line with its comment and the blanks before it.
func (p *printer) endLine(at int, comment source.Span) {
	if comment.Len() > 0 {
		p.writeSpan(source.Span{Start: at, End: comment.End})
	}
	p.write(p.eol)
}

// writeVerbatim writes the first line of a node unchanged.
func (p *printer) writeVerbatim(n Node) {
	depth := p.depth
	p.depth = 0
	p.beginLine()
	p.depth = depth
	line := p.chunk.text[n.node().start:n.lineEnd()]
	p.write(strings.TrimRight(line, "\r\n"), p.eol)
}

// writeNode writes a node in the standard format, with its comment and its body. A node with a syntax error is copied
// unchanged. A blank node only requests a blank line before the next output.
func (p *printer) writeNode(n Node) {
	switch n.Kind() {
	case Blank:
		p.needsBlankLine = true
		return
	case Comment:
		p.beginLine()
		p.endLine(n.Comment().Start, n.Comment())
		return
	}

	if n.Kind() == Bad || p.hasError(n) {
		p.writeVerbatim(n)
		return
	}

	p.beginLine()

	switch n.Kind() {
	case Import:
		p.write("import ")
		p.writeSpan(n.Name())
		p.write(";")
	case Property:
		p.writeProperty(n)
	default:
		p.writeHeader(n)
	}

	p.endLine(n.Head().End, n.Comment())

	if n.Opens() {
		p.writeBody(n)
	}
}

// hasError reports whether the line of a node has an error. Errors of a chunk are in the order of its lines.
func (p *printer) hasError(n Node) bool {
	errs := p.chunk.errs
	start := n.Head().Start
	i := sort.Search(len(errs), func(i int) bool { return errs[i].Span.Start >= start })
	return i < len(errs) && errs[i].Span.Start == start
}

func (p *printer) writeHeader(n Node) {
	name := Clean(n.Name().Of(p.chunk.text))
	words := [...]string{Facet: "facet ", Instance: "instance of "}
	if n.Kind() != Component {
		p.write(words[n.Kind()])
	}

	p.write(name)

	if name != "" && !(n.Kind() == Component && readsAsKeyword(name)) {
		p.write(" ")
	}

	p.write("{")
}

// readsAsKeyword reports whether the name of a component would be a keyword if a blank followed it (DSL-22).
func readsAsKeyword(name string) bool {
	_, after := matchKeyword(name)
	return after > 0
}

// writeBody writes the content of a block and its closing bracket.
func (p *printer) writeBody(n Node) {
	owner := p.owner
	p.owner = n
	p.atBlockStart = true
	p.needsBlankLine = false
	p.depth++

	inRun := false
	for child := range n.Children() {
		if !inRun && p.leadsToInstance(child) {
			p.needsBlankLine = true
		}
		inRun = child.Kind() == Comment
		p.writeNode(child)
	}

	p.depth--
	p.owner = owner
	p.atBlockStart = false
	p.needsBlankLine = false
	p.beginLine()
	p.write("}")
	p.endLine(n.Close().End, n.CloseComment())
}

// leadsToInstance reports whether a node is an instance, or the first comment right above one.
func (p *printer) leadsToInstance(n Node) bool {
	i := n.index
	for i < len(p.chunk.nodes) && p.chunk.nodes[i].kind == Comment {
		if end := p.chunk.nodes[i].end; i+1 < len(p.chunk.nodes) && p.chunk.nodes[i+1].start != end {
			return false // there is a closing bracket between them
		}
		i++
	}

	return i < len(p.chunk.nodes) && p.chunk.nodes[i].kind == Instance
}
