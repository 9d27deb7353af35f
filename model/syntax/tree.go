package syntax

import (
	"iter"
	"sort"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// Tree is a parsed file. It is immutable and contains every byte of the text, valid or not.
type Tree struct {
	text string
	// normalized is the text for the parser, in which typographic characters of word processors are replaced by plain
	// ones. The offsets are the same.
	normalized string
	// isClean is true if the text cannot contain such characters.
	isClean bool
	entries []chunkEntry
	lines   func() *source.Lines
}

// filler is a character that the language ignores everywhere (DSL-3).
const filler = '\r'

// chunkEntry is a chunk with its offset.
type chunkEntry struct {
	start int
	chunk *Chunk
}

func (e chunkEntry) end() int { return e.start + len(e.chunk.text) }

// Parse parses a text. It never fails: text that cannot be parsed becomes Bad nodes and Errors.
func Parse(text string) *Tree {
	clean := textfile.Clean(text)
	read := text
	if !clean {
		read = textfile.Level(text, filler)
	}

	p := &parser{text: read}
	p.freeNodes = make([]node, strings.Count(text, "\n")+1)

	var entries []chunkEntry
	for at := 0; at < len(text); at = p.nextLineStart {
		entries = append(entries, chunkEntry{at, p.parseChunk(at)})
	}

	return &Tree{
		text:       text,
		normalized: read,
		isClean:    clean,
		entries:    entries,
		lines:      sync.OnceValue(func() *source.Lines { return source.NewLines(text) }),
	}
}

// Reparse parses a newer version of the text and reuses unchanged chunks. The result equals Parse(text).
func (t *Tree) Reparse(text string) *Tree {
	if text == t.text {
		return t
	}

	written := text

	same := commonPrefix(t.text, text)
	suffix := commonSuffix(t.text[same:], text[same:])
	clean := t.isClean && textfile.Clean(text[max(0, same-utf8.UTFMax):min(len(text), len(text)-suffix+utf8.UTFMax)])
	if !clean {
		text = textfile.Level(text, filler)
		same = commonPrefix(t.normalized, text)
		suffix = commonSuffix(t.normalized[same:], text[same:])
	}

	kept := 0
	for kept < len(t.entries) && t.entries[kept].end()+t.entries[kept].chunk.lookahead <= same {
		kept++
	}

	entries := make([]chunkEntry, kept, len(t.entries)+8)
	copy(entries, t.entries)
	at := 0
	if kept > 0 {
		at = entries[kept-1].end()
	}

	lines := t.Lines().Edited(written, same, suffix)
	return &Tree{
		text:       written,
		normalized: text,
		isClean:    clean,
		entries:    t.reparseFrom(text, entries, at, len(text)-suffix),
		lines:      func() *source.Lines { return lines },
	}
}

// reparseFrom parses the text from an offset, until a chunk starts at the same place as an old one and the rest of the
// text is equal.
func (t *Tree) reparseFrom(text string, entries []chunkEntry, at, settled int) []chunkEntry {
	p := &parser{text: text, allocateSeparately: true}
	delta := len(text) - len(t.normalized)
	for old := len(entries); at < len(text); at = p.nextLineStart {
		if at >= settled {
			for old < len(t.entries) && t.entries[old].start+delta < at {
				old++
			}

			if old < len(t.entries) && t.entries[old].start+delta == at && t.entries[old].chunk.canStartAt(text, at) {
				return appendShifted(entries, t.entries[old:], delta)
			}
		}
		entries = append(entries, chunkEntry{at, p.parseChunk(at)})
	}

	return entries
}

// appendShifted appends entries with shifted offsets.
func appendShifted(to, from []chunkEntry, delta int) []chunkEntry {
	for _, e := range from {
		to = append(to, chunkEntry{e.start + delta, e.chunk})
	}
	return to
}

// canStartAt reports whether a chunk with the same text can be at an offset: a byte-order mark is allowed only at the
// start of the file.
func (c *Chunk) canStartAt(text string, at int) bool {
	return c.bom == (at == 0 && strings.HasPrefix(text, byteOrderMark))
}

// compareBlockSize is the number of bytes that are compared at once.
const compareBlockSize = 1 << 12

func commonPrefix(a, b string) int {
	n := 0
	limit := min(len(a), len(b))
	for n+compareBlockSize <= limit && a[n:n+compareBlockSize] == b[n:n+compareBlockSize] {
		n += compareBlockSize
	}

	for n < limit && a[n] == b[n] {
		n++
	}

	return n
}

func commonSuffix(a, b string) int {
	n := 0
	limit := min(len(a), len(b))
	for n+compareBlockSize <= limit && a[len(a)-n-compareBlockSize:len(a)-n] == b[len(b)-n-compareBlockSize:len(b)-n] {
		n += compareBlockSize
	}

	for n < limit && a[len(a)-1-n] == b[len(b)-1-n] {
		n++
	}

	return n
}

// Text returns the original text.
func (t *Tree) Text() string { return t.text }

// Lines returns the line table of the text.
func (t *Tree) Lines() *source.Lines { return t.lines() }

// Chunks yields each chunk with its offset.
func (t *Tree) Chunks() iter.Seq2[int, *Chunk] {
	return func(yield func(int, *Chunk) bool) {
		for _, e := range t.entries {
			if !yield(e.start, e.chunk) {
				return
			}
		}
	}
}

// ChunkAt returns the chunk that contains an offset, with its start, or nil for an empty text. The end of the text
// belongs to the last chunk.
func (t *Tree) ChunkAt(offset int) (int, *Chunk) {
	i := t.entryAt(offset)
	if i >= len(t.entries) {
		return 0, nil
	}
	return t.entries[i].start, t.entries[i].chunk
}

// entryAt returns the index of the chunk that contains an offset.
func (t *Tree) entryAt(offset int) int {
	return max(0, sort.Search(len(t.entries), func(i int) bool { return t.entries[i].start > offset })-1)
}

// Kind returns the kind of the file.
func (t *Tree) Kind() FileKind {
	has := kindsOf(t.entries)
	graph := has[Component] || has[Facet]
	switch {
	case has[Instance] && graph:
		return Undetermined
	case has[Instance]:
		return InstancesFile
	case graph:
		return GraphFile
	case has[Import]:
		return Aggregator
	case has[Bad]:
		return Undetermined
	}

	return Empty
}

// kindsOf returns the kinds of the top-level constructs.
func kindsOf(entries []chunkEntry) (has [Bad + 1]bool) {
	for _, e := range entries {
		has[e.chunk.nodes[e.chunk.item].kind] = true
	}
	return has
}

// Errors returns the P_ problems in the order of the text, with absolute spans, including those about the whole file
// (P_INVALID_FILE_TYPE, P_EMPTY_FILE).
func (t *Tree) Errors() []Error {
	errs := t.fileErrors()
	for _, e := range t.entries {
		for _, err := range e.chunk.errs {
			errs = append(errs, Error{err.Code, err.Span.Shift(e.start)})
		}
	}
	return errs
}

// fileErrors returns the problems of the file as a whole, on its first line (DIA-13).
func (t *Tree) fileErrors() []Error {
	first := t.firstLine()

	if t.Kind() == Empty {
		return []Error{{diag.PEmptyFile, first}}
	}

	// Constructs after the first error at which the historical platform stops reading are uncertain, so they do not
	// make the file a mixture (DEV-7).
	has := kindsOf(t.entries[:t.readableChunkCount()])
	if has[Instance] && (has[Component] || has[Facet]) {
		return []Error{{diag.PInvalidFileType, first}}
	}

	return nil
}

// readableChunkCount returns the number of chunks before the first error at which the historical platform stops reading
// (DSL-30).
func (t *Tree) readableChunkCount() int {
	for i, e := range t.entries {
		for _, err := range e.chunk.errs {
			if stopsHistoricalParser(err.Code) {
				return i
			}
		}
	}

	return len(t.entries)
}

func (t *Tree) firstLine() source.Span {
	start := 0
	if strings.HasPrefix(t.normalized, byteOrderMark) {
		start = len(byteOrderMark)
	}

	end := len(t.normalized)
	if n := strings.IndexByte(t.normalized, '\n'); n >= 0 {
		end = n
	}

	return source.Span{Start: start, End: trimRight(t.normalized, start, end)}
}
