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

// Decode returns the properties of a text in order. A key may occur twice, and trailing blanks are part of a value. The
// error reports the first invalid escape sequence without quoting it, because it may be part of a password.
//
// All properties are returned even with an error. A \u without four hexadecimal digits is kept as it is written, and a
// lone surrogate becomes U+FFFD.
func Decode(text string) (entries []Entry, err error) {
	r := reader{text: strings.TrimPrefix(text, "\uFEFF"), line: 1}
	for r.pos < len(r.text) {
		switch c := r.text[r.pos]; {
		case isBlank(c):
			r.pos++

		case isLineEnd(c):
			r.skipLineEnd()

		case c == '#' || c == '!':
			for r.pos < len(r.text) && !isLineEnd(r.text[r.pos]) {
				r.pos++
			}

		default:
			e := Entry{Line: r.line}
			e.Key = r.readToken(func(c byte) bool { return isBlank(c) || c == '=' || c == ':' })
			r.skipSeparator()
			e.Value = r.readToken(func(byte) bool { return false })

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
	pos  int
	line int
	err  error
}

func isBlank(c byte) bool   { return c == ' ' || c == '\t' || c == '\f' }
func isLineEnd(c byte) bool { return c == '\n' || c == '\r' }

// skipLineEnd skips the end of a line: CR, LF or both.
func (r *reader) skipLineEnd() {
	if strings.HasPrefix(r.text[r.pos:], "\r\n") {
		r.pos++
	}
	r.pos++
	r.line++
}

func (r *reader) skipBlanks() {
	for r.pos < len(r.text) && isBlank(r.text[r.pos]) {
		r.pos++
	}
}

// skipSeparator skips spaces and one equals sign or colon.
func (r *reader) skipSeparator() {
	r.skipBlanks()
	if r.pos < len(r.text) && (r.text[r.pos] == '=' || r.text[r.pos] == ':') {
		r.pos++
		r.skipBlanks()
	}
}

// readToken reads and unescapes a key or a value, including continued lines. It stops at the end of the line, or at a
// byte that isDelimiter accepts.
func (r *reader) readToken(isDelimiter func(byte) bool) string {
	var b strings.Builder
	for r.pos < len(r.text) {
		start := r.pos

		for r.pos < len(r.text) && r.text[r.pos] != '\\' && !isLineEnd(r.text[r.pos]) && !isDelimiter(r.text[r.pos]) {
			r.pos++
		}

		b.WriteString(r.text[start:r.pos])

		if r.pos == len(r.text) || r.text[r.pos] != '\\' {
			break
		}

		r.pos++
		r.readEscape(&b)
	}

	return b.String()
}

// controlChars lists the characters whose escape sequence is a letter. escapeLetters lists those letters in the same
// order.
const controlChars, escapeLetters = "\t\n\r\f", "tnrf"

// readEscape decodes the escape sequence or the line continuation after a backslash into b.
func (r *reader) readEscape(b *strings.Builder) {
	if r.pos == len(r.text) {
		return
	}

	c := r.text[r.pos]
	if isLineEnd(c) {
		r.skipLineEnd()
		r.skipBlanks()
		return
	}

	r.pos++

	if c == 'u' {
		r.readUnicodeEscape(b)
		return
	}

	if i := strings.IndexByte(escapeLetters, c); i >= 0 {
		c = controlChars[i]
	}

	b.WriteByte(c)
}

var errInvalidUnicodeEscape = errors.New(`\u needs four hexadecimal digits of a character`)

// readUnicodeEscape decodes the four hexadecimal digits after \u into b, together with a second surrogate if there is
// one. It records an invalid sequence in r.err.
func (r *reader) readUnicodeEscape(b *strings.Builder) {
	first, ok := r.parseHex4(r.pos)
	if !ok {
		r.err = errInvalidUnicodeEscape
		b.WriteString(`\u`)

		for n := 0; n < 4 && r.pos < len(r.text) && r.text[r.pos] > ' ' &&
			r.text[r.pos] != '\\' && r.text[r.pos] < utf8.RuneSelf; n++ {
			b.WriteByte(r.text[r.pos])
			r.pos++
		}

		return
	}

	r.pos += 4
	if utf16.IsSurrogate(first) {
		var second rune
		if strings.HasPrefix(r.text[r.pos:], `\u`) {
			second, _ = r.parseHex4(r.pos + 2)
		}

		first = utf16.DecodeRune(first, second)
		if first == utf8.RuneError {
			r.err = errInvalidUnicodeEscape
		} else {
			r.pos += 6
		}
	}

	b.WriteRune(first)
}

// parseHex4 parses the four hexadecimal digits at an offset. It returns false if they are missing or invalid.
func (r *reader) parseHex4(at int) (rune, bool) {
	if at+4 > len(r.text) {
		return 0, false
	}
	n, err := strconv.ParseUint(r.text[at:at+4], 16, 16)
	return rune(n), err == nil
}

// Encode returns the line for a property. In the value, it also puts a backslash before each character of special,
// although Decode does not need that.
func Encode(key, value, special string) string {
	value = escape(value, special)
	if strings.HasPrefix(value, " ") {
		value = `\` + value
	}
	return escape(key, ":=#! ") + " = " + value + "\n"
}

// escape escapes backslashes, controlChars and the characters in special. It keeps non-ASCII characters and invalid
// UTF-8 unchanged.
func escape(s, special string) string {
	var b strings.Builder
	for i := range len(s) {
		c := s[i]
		if k := strings.IndexByte(controlChars, c); k >= 0 {
			b.WriteByte('\\')
			c = escapeLetters[k]
		} else if c == '\\' || strings.IndexByte(special, c) >= 0 {
			b.WriteByte('\\')
		}
		b.WriteByte(c)
	}

	return b.String()
}
