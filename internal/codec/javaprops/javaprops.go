// Package javaprops is a codec for Java properties.
//
// Package model/properties reads the same format for the editor, with positions and comments.
package javaprops

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Entry is one property.
type Entry struct {
	Key, Value string
	Line       int // from 1
}

// Decode returns the properties of a text in order; a key may occur twice. Blanks at the end of a value belong to it.
// The error is that of the first invalid escape sequence, without its text, which may be part of a password. Invalid
// sequences are used as they are written, so the properties are complete in any case.
func Decode(text string) (entries []Entry, err error) {
	r := reader{text: strings.TrimPrefix(text, "\uFEFF"), line: 1}
	for r.at < len(r.text) {
		switch c := r.text[r.at]; {
		case isBlank(c):
			r.at++

		case isEnd(c):
			r.next()

		case c == '#' || c == '!':
			for r.at < len(r.text) && !isEnd(r.text[r.at]) {
				r.at++
			}

		default:
			e := Entry{Line: r.line}
			e.Key = r.word(func(c byte) bool { return isBlank(c) || c == '=' || c == ':' })
			r.separator()
			e.Value = r.word(func(byte) bool { return false })

			entries = append(entries, e)
			if r.err != nil && err == nil {
				err = fmt.Errorf("entry %d: %w", len(entries), r.err)
			}
		}
	}

	return entries, err
}

type reader struct {
	text string
	at   int
	line int
	err  error
}

func isBlank(c byte) bool { return c == ' ' || c == '\t' || c == '\f' }
func isEnd(c byte) bool   { return c == '\n' || c == '\r' }

// next skips the end of a line: CR, LF or both.
func (r *reader) next() {
	if strings.HasPrefix(r.text[r.at:], "\r\n") {
		r.at++
	}
	r.at++
	r.line++
}

func (r *reader) blanks() {
	for r.at < len(r.text) && isBlank(r.text[r.at]) {
		r.at++
	}
}

// separator skips spaces and one equals sign or colon.
func (r *reader) separator() {
	r.blanks()
	if r.at < len(r.text) && (r.text[r.at] == '=' || r.text[r.at] == ':') {
		r.at++
		r.blanks()
	}
}

// word reads a key or a value with escapes, over continued lines.
func (r *reader) word(ends func(byte) bool) string {
	var b strings.Builder
	for r.at < len(r.text) {
		start := r.at

		for r.at < len(r.text) && r.text[r.at] != '\\' && !isEnd(r.text[r.at]) && !ends(r.text[r.at]) {
			r.at++
		}

		b.WriteString(r.text[start:r.at])

		if r.at == len(r.text) || r.text[r.at] != '\\' {
			break
		}

		r.at++
		r.escape(&b)
	}

	return b.String()
}

// The characters that have a letter as escape sequence, and these letters.
const controls, letters = "\t\n\r\f", "tnrf"

func (r *reader) escape(b *strings.Builder) {
	if r.at == len(r.text) {
		return
	}

	c := r.text[r.at]
	if isEnd(c) {
		r.next()
		r.blanks()
		return
	}

	r.at++

	if c == 'u' {
		r.unicode(b)
		return
	}

	if i := strings.IndexByte(letters, c); i >= 0 {
		c = controls[i]
	}

	b.WriteByte(c)
}

var errDigits = errors.New(`\u needs four hexadecimal digits of a character`)

// unicode reads four hexadecimal digits after \u, and a second surrogate if there is one.
func (r *reader) unicode(b *strings.Builder) {
	first, ok := r.digits(r.at)
	if !ok {
		r.err = errDigits
		b.WriteString(`\u`)

		for n := 0; n < 4 && r.at < len(r.text) && r.text[r.at] > ' ' &&
			r.text[r.at] != '\\' && r.text[r.at] < utf8.RuneSelf; n++ {
			b.WriteByte(r.text[r.at])
			r.at++
		}

		return
	}

	r.at += 4
	if utf16.IsSurrogate(first) {
		var second rune
		if strings.HasPrefix(r.text[r.at:], `\u`) {
			second, _ = r.digits(r.at + 2)
		}

		first = utf16.DecodeRune(first, second)
		if first == utf8.RuneError {
			r.err = errDigits
		} else {
			r.at += 6
		}
	}

	b.WriteRune(first)
}

func (r *reader) digits(at int) (rune, bool) {
	if at+4 > len(r.text) {
		return 0, false
	}
	n, err := strconv.ParseUint(r.text[at:at+4], 16, 16)
	return rune(n), err == nil
}

// Encode returns the line of a property. In the value, each character of special gets a backslash too, although Decode
// does not need it.
func Encode(key, value, special string) string {
	value = escape(value, special)
	if strings.HasPrefix(value, " ") {
		value = `\` + value
	}
	return escape(key, ":=#! ") + " = " + value + "\n"
}

// escape keeps characters beyond ASCII, and bytes that are not UTF-8.
func escape(s, special string) string {
	var b strings.Builder
	for i := range len(s) {
		c := s[i]
		if k := strings.IndexByte(controls, c); k >= 0 {
			b.WriteByte('\\')
			c = letters[k]
		} else if c == '\\' || strings.IndexByte(special, c) >= 0 {
			b.WriteByte('\\')
		}
		b.WriteByte(c)
	}

	return b.String()
}
