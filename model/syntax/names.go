package syntax

import "strings"

// The classes of bytes in names. Non-ASCII letters are in none.
const (
	letterByte = 1 << iota // a letter or an underscore: valid at the start of a name
	digitByte
	joinByte  // - and .
	spaceByte // white space inside patterns (DSL-5)
)

var byteClasses = buildByteClasses()

// buildByteClasses returns the table that classifies each byte as a letter, a digit, a joining character or white
// space. The underscore counts as a letter, and all other bytes have the class 0.
func buildByteClasses() (c [256]uint8) {
	for b := 'a'; b <= 'z'; b++ {
		c[b] = letterByte
		c[b-'a'+'A'] = letterByte
	}

	c['_'] = letterByte
	for b := '0'; b <= '9'; b++ {
		c[b] = digitByte
	}

	c['-'] = joinByte
	c['.'] = joinByte
	for _, b := range " \t\n\v\f\r" {
		c[b] = spaceByte
	}

	return c
}

// IsID reports whether the whole text is an ID: a letter or an underscore, then letters, digits, _, - and dots.
func IsID(s string) bool { return isName(s, false) }

// IsFlexID reports whether the whole text is a FLEX-ID: an ID that may contain spaces after the first character.
func IsFlexID(s string) bool { return isName(s, true) }

// IsImportRef reports whether the whole text is an ID, optionally followed by ".*".
func IsImportRef(s string) bool {
	if len(s) > 2 && s[len(s)-2:] == ".*" {
		s = s[:len(s)-2]
	}
	return IsID(s)
}

func isName(s string, spaces bool) bool {
	if s == "" || byteClasses[s[0]] != letterByte {
		return false
	}

	for i := 1; i < len(s); i++ {
		if byteClasses[s[i]]&(letterByte|digitByte|joinByte) == 0 && !(spaces && s[i] == ' ') {
			return false
		}
	}

	return true
}

func isSpace(b byte) bool { return byteClasses[b] == spaceByte }

// LineEnd returns how the first line of a text ends, or LF if there is only one line.
func LineEnd(text string) string {
	if n := strings.IndexByte(text, '\n'); n > 0 && text[n-1] == '\r' {
		return "\r\n"
	}
	return "\n"
}

// Trim removes blanks at both ends: every character up to U+0020 (DSL-5).
func Trim(s string) string {
	start, end := trim(s, 0, len(s))
	return s[start:end]
}

// trim narrows the range [start, end) of s by the blanks at both ends.
func trim(s string, start, end int) (int, int) {
	for start < end && s[start] <= ' ' {
		start++
	}
	return start, trimRight(s, start, end)
}

func trimRight(s string, start, end int) int {
	for end > start && s[end-1] <= ' ' {
		end--
	}
	return end
}

// hasPrefixFold reports whether s starts with a lower-case word, ignoring letter case.
func hasPrefixFold(s, word string) bool {
	if len(s) < len(word) {
		return false
	}

	for i := 0; i < len(word); i++ {
		b := s[i]
		if 'A' <= b && b <= 'Z' {
			b += 'a' - 'A'
		}

		if b != word[i] {
			return false
		}
	}

	return true
}
