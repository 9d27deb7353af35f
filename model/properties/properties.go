// Package properties parses .properties files without loss.
//
// A file is a list of logical lines: blank lines, comments, properties. A property may continue on the next lines of
// the text.
package properties

import (
	"fmt"
	"strings"

	"github.com/roboconf/workbench/model/source"
)

// Kind is the kind of a logical line.
type Kind uint8

// The kinds of logical lines.
const (
	Blank Kind = iota
	Comment
	Property
)

// Line is one logical line of a file.
type Line struct {
	Kind Kind
	// Span covers the whole line with its line end, so there are no gaps between lines.
	Span source.Span
	// Entry is the property. It is empty for other lines.
	Entry Entry
}

// Entry is one property with its place.
type Entry struct {
	// Key and Value are without escapes; the value is trimmed.
	Key, Value string
	// KeySpan covers the key as written, ValueSpan the trimmed value with escapes and continued lines.
	KeySpan, ValueSpan source.Span
	// Separator covers "=" or ":"; it is empty if only blanks separate key and value.
	Separator source.Span

	// offsets holds the offset of each byte of Value, and of its end. It is nil if they are consecutive.
	offsets []int
	// rawValue covers the text after the separator and its blanks, up to the end of the logical line.
	rawValue source.Span
}

// Span returns the place of a part of the value in the file.
func (e Entry) Span(start, end int) source.Span {
	if e.offsets == nil {
		return source.Span{Start: e.ValueSpan.Start + start, End: e.ValueSpan.Start + end}
	}
	return source.Span{Start: e.offsets[start], End: e.offsets[end]}
}

// Fault is an invalid escape sequence. Its characters are used as they are.
type Fault struct {
	Span source.Span
	// Text is the escape, without its backslash.
	Text string
}

// Error describes the fault.
func (f Fault) Error() string {
	return fmt.Sprintf(`decode \%s: four hexadecimal digits expected`, f.Text)
}

// File is a properties file (MOD-20), read as UTF-8 (MOD-21). It is immutable.
type File struct {
	// Lines are all lines. Joined, they are the text, except for a byte-order mark.
	Lines []Line
	// Entries are the properties in order, including repeated keys.
	Entries []Entry
	// Faults are in the order of the text.
	Faults []Fault

	text string
}

// Text returns the text of the file, byte for byte.
func (f *File) Text() string { return f.text }

// Err returns the first fault, or nil if there is none.
func (f *File) Err() error {
	if len(f.Faults) > 0 {
		return f.Faults[0]
	}
	return nil
}

// Find returns the last entry with a key, because that entry takes effect (MOD-20).
func (f *File) Find(key string) (Entry, bool) {
	for i := len(f.Entries) - 1; i >= 0; i-- {
		if f.Entries[i].Key == key {
			return f.Entries[i], true
		}
	}
	return Entry{}, false
}

// Value returns the trimmed value of a key, or "" if the key is missing.
func (f *File) Value(key string) string {
	e, _ := f.Find(key)
	return e.Value
}

// Room returns the offset at which a missing key should be inserted, and the text to insert. The offset is below the
// first property, so that no comment is separated from its property.
func (f *File) Room(key, value string) (at int, text string) {
	text = key + " = " + value
	end := lineEnd(f.text)

	at = len(f.text)
	for _, l := range f.Lines {
		if l.Kind == Property {
			at = l.Span.End
			break
		}
	}

	switch before := f.text[:at]; {
	case before == "" || isLineEnd(before[at-1]):
		return at, text + end
	case strings.HasSuffix(before, `\`): // otherwise it would continue on the next line
		e := f.Entries[0]
		return e.KeySpan.Start, text + end
	case before == "\uFEFF":
		return at, text + end
	}

	return at, end + text
}

// At returns the logical line that contains an offset. It returns false if the text has no lines.
func (f *File) At(offset int) (Line, bool) {
	for _, l := range f.Lines {
		if offset < l.Span.End {
			return l, true
		}
	}

	if n := len(f.Lines); n > 0 {
		return f.Lines[n-1], true
	}

	return Line{}, false
}
