package syntax

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// byteOrderMark is skipped at the start of a file (DSL-2).
const byteOrderMark = "\uFEFF"

// Nodes and chunks are allocated in groups, because many small slices would double the size of a tree.
const (
	nodeSlabSize  = 4096
	chunkSlabSize = 512
)

// parser parses the chunks of one text.
type parser struct {
	text          string
	nextLineStart int // start of the next line
	chunkStart    int // start of the current chunk
	// lookaheadEnd is the largest offset that affected the parsing of the current chunk. It is len(text)+1 if the end
	// of the file did.
	lookaheadEnd int
	lineStart    int // start of the current line
	shape        lineShape
	nodes        []node // the nodes of the current chunk
	openBlocks   []int  // open blocks, indexes into nodes
	errs         []Error
	// allocateSeparately means that each chunk gets its own memory, because it may live longer than its neighbours.
	allocateSeparately bool

	freeNodes  []node
	freeChunks []Chunk
}

// parseChunk parses the chunk that starts at an offset: blank lines and comments, then one construct.
func (p *parser) parseChunk(at int) *Chunk {
	p.chunkStart = at
	p.nextLineStart = at
	p.lookaheadEnd = at
	p.nodes = p.nodes[:0]
	p.errs = nil
	p.openBlocks = p.openBlocks[:0]

	bom := at == 0 && strings.HasPrefix(p.text, byteOrderMark)
	if bom {
		p.nextLineStart = len(byteOrderMark)
	}

	item := -1
	for item < 0 && p.nextLineStart < len(p.text) {
		line := p.readLine()
		p.scan(line, Blank)

		if p.shape.kind == Blank || p.shape.kind == Comment {
			p.pushNode()
			continue
		}

		item = len(p.nodes)
		p.addConstruct()
		p.parseBlock()
	}

	if item < 0 {
		p.lookaheadEnd = len(p.text) + 1
		if len(p.nodes) == 0 {
			p.lineStart = p.nextLineStart
			p.shape = lineShape{}
			p.pushNode()
		}
		item = len(p.nodes) - 1
	}

	return p.finishChunk(item, bom)
}

// readLine takes the next line, without its line end.
func (p *parser) readLine() string {
	p.lineStart = p.nextLineStart
	line, next := p.peekLine(p.nextLineStart)
	p.nextLineStart = next
	return line
}

// peekLine returns the line at an offset, and the start of the next one.
func (p *parser) peekLine(at int) (string, int) {
	n := strings.IndexByte(p.text[at:], '\n')
	if n < 0 {
		p.lookaheadEnd = len(p.text) + 1
		return p.text[at:], len(p.text)
	}

	p.lookaheadEnd = max(p.lookaheadEnd, at+n+1)
	return p.text[at : at+n], at + n + 1
}

// scan recognises a line in a block of the given kind, or at top level (Blank).
func (p *parser) scan(line string, owner Kind) {
	line = strings.TrimSuffix(line, "\r")
	if strings.IndexByte(line, '\r') < 0 {
		scanLine(line, owner, &p.shape)
		return
	}

	// Every CR is ignored (DSL-3).
	scanLine(strings.ReplaceAll(line, "\r", ""), owner, &p.shape)
	p.shape.restoreOffsets(line)
}

func scanLine(line string, owner Kind, s *lineShape) {
	if owner == Blank {
		scanTop(line, s)
		return
	}
	scanInside(line, owner, s)
}

// restoreOffsets converts offsets in a line without CR to offsets in the original line.
func (s *lineShape) restoreOffsets(line string) {
	at := make([]int, 0, len(line)+1)
	for i := range len(line) {
		if line[i] != '\r' {
			at = append(at, i)
		}
	}

	at = append(at, len(line))
	end := func(start, end int) int {
		if end == start {
			return at[start]
		}
		return at[end-1] + 1
	}

	s.end = end(s.name, s.end)
	s.tail = end(s.head, s.tail)
	s.name = at[s.name]
	s.head = at[s.head]
}

// pushNode adds the node of the current line. Its faults become errors.
func (p *parser) pushNode() {
	s := &p.shape
	at := p.lineStart - p.chunkStart
	p.nodes = append(p.nodes, node{
		kind:    s.kind,
		flags:   s.flags,
		start:   uint32(at),
		end:     uint32(p.nextLineStart - p.chunkStart),
		next:    uint32(len(p.nodes) + 1),
		name:    uint32(at + s.name),
		nameEnd: uint32(at + s.end),
		headEnd: uint32(at + s.tail),
	})

	p.reportLineFaults()
}

func (p *parser) reportLineFaults() {
	for _, code := range p.shape.faults {
		if code != "" {
			p.reportLine(code)
		}
	}
}

// reportLine reports the current line.
func (p *parser) reportLine(code diag.Code) {
	at := p.lineStart - p.chunkStart
	p.errs = append(p.errs, Error{code, source.Span{Start: at + p.shape.head, End: at + p.shape.tail}})
}

// addConstruct adds the node of a construct, and opens its block if it has one.
func (p *parser) addConstruct() {
	s := p.shape
	i := len(p.nodes)
	p.pushNode()
	switch {
	case s.kind != Component && s.kind != Facet && s.kind != Instance:
	case s.flags&flagClosedOnHeader != 0:
		p.nodes[i].flags |= flagClosed
	case s.flags&flagNoBracket != 0 && !p.guessBlockOpens(s.kind):
		p.nodes[i].kind = Bad
	default:
		p.openBlocks = append(p.openBlocks, i)
	}
}

// guessBlockOpens decides whether the block of a header without a bracket starts anyway (DSL-31.3). It does if one of
// the next two lines starts with the bracket, or if the next significant line is a property or closes the block. The
// lines up to a bracket are consumed.
func (p *parser) guessBlockOpens(kind Kind) bool {
	at := p.nextLineStart
	for n := 0; at < len(p.text); n++ {
		line, next := p.peekLine(at)
		p.scan(line, kind)
		switch p.shape.kind {
		case Blank, Comment:
			at = next
			continue
		}

		if n < 2 && line[p.shape.head] == '{' {
			p.takeUntil(next, kind)
			return true
		}

		return p.shape.kind == Property || p.shape.kind == closingLine
	}

	p.lookaheadEnd = len(p.text) + 1
	return false
}

// takeUntil adds the lines up to an offset: blank lines and comments, then the line with the bracket, which is not
// reported again.
func (p *parser) takeUntil(end int, kind Kind) {
	for p.nextLineStart < end {
		p.scan(p.readLine(), kind)
		if p.shape.kind != Blank && p.shape.kind != Comment {
			p.shape.kind = Bad
		}
		p.shape.faults = [2]diag.Code{}
		p.pushNode()
	}
}

// parseBlock parses lines until all open blocks are closed.
func (p *parser) parseBlock() {
	for len(p.openBlocks) > 0 {
		if p.nextLineStart >= len(p.text) {
			p.reportUnclosedBlock()
			return
		}

		top := p.openBlocks[len(p.openBlocks)-1]
		line := p.readLine()
		p.scan(line, p.nodes[top].kind)
		switch p.shape.kind {
		case closingLine:
			p.reportLineFaults()
			p.closeBlock(top, p.nextLineStart)
			p.nodes[top].flags |= flagClosed
			p.openBlocks = p.openBlocks[:len(p.openBlocks)-1]
		case Instance:
			p.addConstruct()
		case Bad:
			if looksLikeHeader(line) {
				p.reportLineFaults()
				p.backUpToTopLevel()
				return
			}
			p.pushNode()
		default:
			p.pushNode()
		}
	}
}

// closeBlock ends a block at an offset of the text.
func (p *parser) closeBlock(i, at int) {
	p.nodes[i].end = uint32(at - p.chunkStart)
	p.nodes[i].next = uint32(len(p.nodes))
}

// closeAllBlocks ends every open block at an offset.
func (p *parser) closeAllBlocks(at int) {
	for _, i := range p.openBlocks {
		p.closeBlock(i, at)
	}
	p.openBlocks = p.openBlocks[:0]
}

// reportUnclosedBlock reports the innermost open block on the line after the text (DSL-4).
func (p *parser) reportUnclosedBlock() {
	p.lookaheadEnd = len(p.text) + 1
	after := p.lookaheadEnd - p.chunkStart
	p.errs = append(p.errs, Error{diag.PCCBracketMissing, source.Span{Start: after, End: after}})
	p.closeAllBlocks(len(p.text))
}

// looksLikeHeader reports whether an unexpected line in a block is a header without indentation. Then a closing bracket
// is missing before it (DSL-31.1).
func looksLikeHeader(line string) bool {
	if line == "" || line[0] <= ' ' {
		return false
	}

	var s lineShape
	line = strings.ReplaceAll(line, "\r", "")
	scanTop(line, &s)

	if s.kind != Component && s.kind != Facet && s.kind != Instance {
		return false
	}

	return s.flags&(flagNoBracket|flagCutShort) == 0 && IsID(line[s.name:s.end])
}

// backUpToTopLevel closes all blocks before the current line. The line is parsed again at top level, with the blank
// lines and comments above it.
func (p *parser) backUpToTopLevel() {
	at := p.lineStart
	for last := len(p.nodes) - 1; last > p.openBlocks[len(p.openBlocks)-1]; last-- {
		n := p.nodes[last]
		if (n.kind != Blank && n.kind != Comment) || p.chunkStart+int(n.end) != at {
			break
		}
		at = p.chunkStart + int(n.start)
		p.nodes = p.nodes[:last]
	}

	p.nextLineStart = at
	p.closeAllBlocks(at)
}

// finishChunk returns the chunk. A full parse takes its memory from shared slabs.
func (p *parser) finishChunk(item int, bom bool) *Chunk {
	c := Chunk{
		text:      p.text[p.chunkStart:p.nextLineStart],
		errs:      p.errs,
		item:      int32(item),
		lookahead: max(0, p.lookaheadEnd-p.nextLineStart),
		bom:       bom,
	}

	if p.allocateSeparately {
		c.text = strings.Clone(c.text)
		c.nodes = slices.Clone(p.nodes)
		own := new(Chunk)
		*own = c
		return own
	}

	rest := len(p.text) - p.chunkStart // a short text gets small slabs
	if len(p.freeNodes) < len(p.nodes) {
		p.freeNodes = make([]node, max(min(nodeSlabSize, rest/4), len(p.nodes)))
	}

	n := len(p.nodes)
	c.nodes = p.freeNodes[:n:n]
	p.freeNodes = p.freeNodes[n:]
	copy(c.nodes, p.nodes)

	if len(p.freeChunks) == 0 {
		p.freeChunks = make([]Chunk, min(chunkSlabSize, 1+rest/16))
	}

	kept := &p.freeChunks[0]
	p.freeChunks = p.freeChunks[1:]
	*kept = c

	return kept
}
