package properties

import (
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// byteOrderMark is the byte-order mark, which is not part of any line.
const byteOrderMark = "\uFEFF"

// Parse parses a text. It returns a file for any text.
func Parse(text string) *File {
	f := &File{text: text}
	at := 0
	if strings.HasPrefix(text, byteOrderMark) {
		at = len(byteOrderMark)
	}

	for at < len(text) {
		start := skipBlanks(text, at)
		l := Line{Kind: Blank, Span: source.Span{Start: at, End: nextLine(text, start)}}
		switch {
		case start >= len(text) || isLineEnd(text[start]):
		case text[start] == '#' || text[start] == '!':
			l.Kind = Comment
		default:
			r := reader{text: text, offset: start, file: f}
			l.Kind = Property
			l.Entry = r.readEntry()
			l.Span.End = nextLine(text, r.offset)
			f.Entries = append(f.Entries, l.Entry)
		}

		f.Lines = append(f.Lines, l)
		at = l.Span.End
	}

	return f
}

// reader parses one logical line.
type reader struct {
	text   string
	offset int
	file   *File
}

// readEntry reads a key, its separator and its value, up to the end of the logical line.
func (r *reader) readEntry() (e Entry) {
	start := r.offset
	key := r.readUntil(func(c byte) bool { return c == '=' || c == ':' || isBlank(c) })
	key.trimInvisible()
	e.Key = key.text()
	e.KeySpan = source.Span{Start: start, End: r.offset}
	r.skipBlanks()

	e.Separator = source.Span{Start: r.offset, End: r.offset}
	if r.offset < len(r.text) && (r.text[r.offset] == '=' || r.text[r.offset] == ':') {
		r.offset++
		e.Separator.End = r.offset
		r.skipBlanks()
	}

	e.rawValue.Start = r.offset
	value := r.readUntil(func(byte) bool { return false })
	e.rawValue.End = r.offset
	value.trimRight()
	value.trimInvisible()
	e.Value = value.text()
	e.offsets = value.byteOffsets()
	e.ValueSpan = value.span()

	return e
}

// Exact returns the value of an entry, including escaped blanks and line ends at its end.
func (f *File) Exact(e Entry) string {
	r := reader{text: reindentContinuations(e.rawValue.Of(f.text)), file: &File{}}
	value := r.readUntil(func(byte) bool { return false })
	value.trimInvisible()
	return value.text()
}

// decodedText is text without escapes, with the place of each of its bytes. While there are no escapes, only the start
// and the end are stored.
type decodedText struct {
	source     string
	start, end int
	escaped    bool
	bytes      []byte
	offsets    []int
}

func (d *decodedText) text() string {
	if !d.escaped {
		return toValidUTF8(source.Span{Start: d.start, End: d.end}.Of(d.source))
	}
	return toValidUTF8(string(d.bytes))
}

// span covers the text as it is written.
func (d *decodedText) span() source.Span {
	if d.escaped && len(d.offsets) > 0 {
		return source.Span{Start: d.offsets[0], End: d.end}
	}
	if d.escaped {
		return source.Span{Start: d.end, End: d.end}
	}

	return source.Span{Start: d.start, End: d.end}
}

// byteOffsets returns the offset of each byte, and of the end, or nil if they are consecutive.
func (d *decodedText) byteOffsets() []int {
	if !d.escaped {
		return nil
	}
	return append(d.offsets, d.end)
}

// materialize fills the slices of bytes and offsets, because the bytes are no longer consecutive in the source.
func (d *decodedText) materialize() {
	if d.escaped {
		return
	}

	d.escaped = true
	end := d.end
	d.addPlain(d.source[d.start:end], d.start)
	d.end = end
}

// toValidUTF8 replaces each invalid UTF-8 byte by one character, so that the offsets stay.
func toValidUTF8(s string) string {
	if utf8.ValidString(s) {
		return s
	}

	clean := make([]byte, 0, len(s))
	for len(s) > 0 {
		c, n := utf8.DecodeRuneInString(s)
		if c == utf8.RuneError && n == 1 {
			clean = append(clean, '?')
		} else {
			clean = append(clean, s[:n]...)
		}
		s = s[n:]
	}

	return string(clean)
}

func (d *decodedText) add(s string, at, next int) {
	for i := range len(s) {
		d.bytes = append(d.bytes, s[i])
		d.offsets = append(d.offsets, at)
	}
	d.end = next
}

// addPlain is like add, but for text without escapes.
func (d *decodedText) addPlain(s string, at int) {
	for i := range len(s) {
		d.add(s[i:i+1], at+i, at+i+1)
	}
}

func (d *decodedText) trimRight() {
	if !d.escaped {
		for d.end > d.start && d.source[d.end-1] <= ' ' {
			d.end--
		}
		return
	}

	n := len(d.bytes)
	for n > 0 && d.bytes[n-1] <= ' ' {
		n--
		d.end = d.offsets[n]
	}

	d.bytes = d.bytes[:n]
	d.offsets = d.offsets[:n]
}

// trimInvisible removes the characters that textfile.Trim removes, even if they are written as escape sequences.
func (d *decodedText) trimInvisible() {
	if (!d.escaped && textfile.Clean(d.source[d.start:d.end])) || (d.escaped && textfile.Clean(string(d.bytes))) {
		return
	}

	d.materialize()
	kept := decodedText{offsets: make([]int, 0, len(d.offsets)), end: d.start}
	for start, end := range textfile.Kept(string(d.bytes)) {
		kept.bytes = append(kept.bytes, d.bytes[start:end]...)
		kept.offsets = append(kept.offsets, d.offsets[start:end]...)
		kept.end = d.end
		if end < len(d.offsets) {
			kept.end = d.offsets[end]
		}
	}

	d.bytes = kept.bytes
	d.offsets = kept.offsets
	d.end = kept.end
}

// readUntil decodes the text up to the end of the logical line, or to a character for which stop returns true.
func (r *reader) readUntil(stop func(byte) bool) *decodedText {
	d := &decodedText{source: r.text, start: r.offset, end: r.offset}
	for {
		start := r.offset

		for r.offset < len(r.text) && r.text[r.offset] != '\\' &&
			!isLineEnd(r.text[r.offset]) && !stop(r.text[r.offset]) {
			r.offset++
		}

		if d.escaped {
			d.addPlain(r.text[start:r.offset], start)
		} else {
			d.end = r.offset
		}

		if r.offset == len(r.text) || r.text[r.offset] != '\\' {
			return d
		}

		d.materialize()
		r.readEscape(d)
	}
}

// readEscape decodes the character after a backslash. At the end of a line it joins the next line, without its leading
// blanks.
func (r *reader) readEscape(d *decodedText) {
	start := r.offset

	r.offset++
	if r.offset >= len(r.text) {
		return
	}

	switch c := r.text[r.offset]; {
	case isLineEnd(c):
		r.offset = skipBlanks(r.text, nextLine(r.text, r.offset))
	case c == 'u':
		r.readUnicodeEscape(d, start)
	default:
		s := string([]byte{c})
		if k := strings.IndexByte("tnrf", c); k >= 0 {
			s = "\t\n\r\f"[k : k+1]
		}
		r.offset++
		d.add(s, start, r.offset)
	}
}

// readUnicodeEscape decodes \uXXXX, and surrogate pairs of them.
func (r *reader) readUnicodeEscape(d *decodedText, start int) {
	c, ok := parseCodeUnit(r.text[r.offset:])
	if !ok {
		r.keepInvalidEscape(d, start)
		return
	}

	r.offset += codeUnitLen
	if rest := r.text[r.offset:]; utf16.IsSurrogate(c) && strings.HasPrefix(rest, `\u`) {
		if low, ok := parseCodeUnit(rest[1:]); ok {
			if pair := utf16.DecodeRune(c, low); pair != utf8.RuneError {
				c = pair
				r.offset += 1 + codeUnitLen
			}
		}
	}

	d.add(string(c), start, r.offset)
}

// codeUnitLen is the length of uXXXX.
const codeUnitLen = 5

func parseCodeUnit(s string) (rune, bool) {
	if len(s) < codeUnitLen {
		return 0, false
	}
	n, err := strconv.ParseUint(s[1:codeUnitLen], 16, 16)
	return rune(n), err == nil && s[1] != '+' && s[1] != '_'
}

// keepInvalidEscape records an invalid escape sequence as a fault, and keeps it as it is written.
func (r *reader) keepInvalidEscape(d *decodedText, start int) {
	end := start + 2
	for end < len(r.text) && end < start+1+codeUnitLen && r.text[end] > ' ' &&
		r.text[end] != '\\' && r.text[end] < utf8.RuneSelf {
		end++
	}

	s := source.Span{Start: start, End: end}
	r.file.Faults = append(r.file.Faults, Fault{Span: s, Text: r.text[start+1 : end]})
	d.addPlain(s.Of(r.text), start)
	r.offset = end
}

func (r *reader) skipBlanks() { r.offset = skipBlanks(r.text, r.offset) }

func isBlank(c byte) bool { return c == ' ' || c == '\t' || c == '\f' }

func isLineEnd(c byte) bool { return c == '\n' || c == '\r' }

func skipBlanks(text string, at int) int {
	for at < len(text) && isBlank(text[at]) {
		at++
	}
	return at
}

// nextLine returns the offset after the next line end.
func nextLine(text string, at int) int {
	for at < len(text) && !isLineEnd(text[at]) {
		at++
	}

	if strings.HasPrefix(text[at:], "\r\n") {
		return at + 2
	}

	return min(at+1, len(text))
}
