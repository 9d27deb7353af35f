package probe

import (
	"strings"

	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// RowKind is the kind of a line of a probe file.
type RowKind uint8

// The kinds of lines.
const (
	Blank RowKind = iota
	Comment
	Header
	// Malformed starts like a header, but is not a valid header (PRB-13).
	Malformed
	// Content belongs to the section above it.
	Content
	// Stray is content without a section: it is before the first header, or below a malformed one.
	Stray
)

// Row is one line of a probe file as written, parameters not replaced.
type Row struct {
	Kind RowKind
	// Whole is the span of the line without its line end. Text is that span without the blanks at both ends.
	Whole, Text source.Span
	// These belong to a header: its words, its attributes, the text after the bracket. Handler keeps its letter case.
	Event, Handler, Name Word
	Attributes           []Word
	Rest                 source.Span
}

// Gauge reports whether the row is the header of a section that only measures.
func (r Row) Gauge() bool { return strings.EqualFold(r.Event.Text, "value") }

// Rows returns the lines of a probe file (PRB-10). Joined with their line ends they are equal to the text, except for
// a byte-order mark.
func Rows(text string) (rows []Row) {
	text = textfile.Script(text)
	start := 0
	if strings.HasPrefix(text, "\uFEFF") {
		start = len("\uFEFF")
	}

	in := Stray
	for start < len(text) {
		end := len(text)
		if n := strings.IndexByte(text[start:], '\n'); n >= 0 {
			end = start + n
		}

		l := line{text: text[start:end], span: source.Span{Start: start, End: end}}.trim()
		r := Row{Kind: in, Whole: source.Span{Start: start, End: end}, Text: l.span}
		switch {
		case l.text == "":
			r.Kind = Blank
		case l.text[0] == '#':
			r.Kind = Comment
		case beginsSection(l.text):
			in = r.parseHeader(l)
		}

		rows = append(rows, r)
		start = end + 1
	}

	return rows
}

// parseHeader parses the words of a header. It returns the kind of the lines below it.
func (r *Row) parseHeader(l line) RowKind {
	r.Kind = Malformed

	end := strings.IndexByte(l.text, ']')
	if end < 0 {
		return Stray
	}

	inner := line{text: l.text[1:end], span: source.Span{Start: l.span.Start + 1, End: l.span.Start + end}}
	words := inner.fieldsKeepingParameters()
	if !isHeader(words) {
		if strings.Contains(l.text, "{{") { // the value of the parameter is unknown
			return Content
		}
		return Stray
	}

	r.Kind, r.Event, r.Handler, r.Name, r.Attributes = Header, words[0], words[1], words[2], joinDurations(words[3:])
	r.Rest = l.sliceFrom(end + 1).trim().span
	return Content
}

// fieldsKeepingParameters returns the words of the line. A parameter in braces counts as one character.
func (l line) fieldsKeepingParameters() (words []Word) {
	for at := 0; ; {
		for at < len(l.text) && isBlank(l.text[at]) {
			at++
		}

		if at == len(l.text) {
			return words
		}

		word, _ := cutFirstWord(l.text[at:])
		words = append(words, l.word(at, at+len(word)))
		at += len(word)
	}
}

// Handlers returns the sorted names of the handlers. If ours is true, it includes the handlers that only this tool has.
func Handlers(ours bool) []string {
	if ours {
		return append([]string(nil), extensionHandlers...)
	}
	return append([]string(nil), standardHandlers...)
}
