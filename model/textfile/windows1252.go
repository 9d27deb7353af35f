package textfile

import (
	"strings"
	"unicode/utf8"
)

// highByteRunes are the characters of the bytes 0x80 to 0x9F; 0 where Windows-1252 has none.
var highByteRunes = [32]rune{
	'€', 0, '‚', 'ƒ', '„', '…', '†', '‡', 'ˆ', '‰', 'Š', '‹', 'Œ', 0, 'Ž', 0,
	0, '‘', '’', '“', '”', '•', '–', '—', '˜', '™', 'š', '›', 'œ', 0, 'ž', 'Ÿ',
}

func decode1252(data []byte) string {
	var b strings.Builder
	b.Grow(len(data) + len(data)/16)
	for _, c := range data {
		if c >= 0x80 && c < 0xA0 {
			b.WriteRune(highByteRunes[c-0x80])
			continue
		}
		b.WriteRune(rune(c))
	}

	return b.String()
}

// encode1252 writes a question mark for a character that Windows-1252 does not have. The caller notices this because
// the text reads back differently.
func encode1252(text string) []byte {
	data := make([]byte, 0, len(text))
	for _, r := range text {
		switch {
		case r < 0x80 || (r >= 0xA0 && r <= 0xFF):
			data = append(data, byte(r))
		default:
			data = append(data, highByte(r))
		}
	}

	return data
}

func highByte(r rune) byte {
	for i, other := range highByteRunes {
		if other == r && r != 0 {
			return byte(0x80 + i)
		}
	}
	return '?'
}

// isWindows1252 reports whether bytes that are not UTF-8 can only be Windows-1252 (which includes Latin-1): they
// contain no UTF-8 sequence, and the letters form words. In other code pages the same bytes would be signs inside
// words, or words without any ASCII letter.
func isWindows1252(data []byte) bool {
	for i := 0; i < len(data); i++ {
		if data[i] < utf8.RuneSelf {
			continue
		}

		if r, n := utf8.DecodeRune(data[i:]); r != utf8.RuneError || n > 1 {
			return false
		}

		start := i
		end := i + 1
		for start > 0 && isLetter(data[start-1]) {
			start--
		}

		for end < len(data) && isLetter(data[end]) {
			end++
		}

		if !fitsInWord(data, start, i, end) {
			return false
		}
	}

	return true
}

// The signs that can be right before a letter, right after one, and between two.
const (
	leadingSigns  = "\x91\x92\x93\xA0\xA1\xA3\xA7\xA9\xAB\xAD\xB1\xB5\xB7\xBF"
	trailingSigns = "\x85\x92\x93\x94\x99\xA0\xAA\xAD\xAE\xB0\xB2\xB3\xB7\xB9\xBA\xBB"
	joiningSigns  = "\x92\xA0\xAD\xB7"
)

// fitsInWord reports whether the byte at an offset can be part of the letters from start to end.
func fitsInWord(data []byte, start, at, end int) bool {
	c := data[at]
	before := at > start
	after := at+1 < end
	switch {
	case c < 0xA0 && highByteRunes[c-0x80] == 0:
		return false
	case !isLetter(c):
		return (!after || strings.IndexByte(leadingSigns, c) >= 0) &&
			(!before || strings.IndexByte(trailingSigns, c) >= 0) &&
			(!before || !after || strings.IndexByte(joiningSigns, c) >= 0)
	case before && isUpper(c) && isLower(data[at-1]):
		return false
	}

	plain := 0
	run := 0
	for _, other := range data[start:end] {
		if other < utf8.RuneSelf {
			plain++
			run = 0
		} else if run++; run > 2 {
			return false
		}
	}

	return plain > 0 || end-start == 1
}

func isLetter(c byte) bool { return isUpper(c) || isLower(c) }

func isUpper(c byte) bool {
	return (c >= 'A' && c <= 'Z') || (c >= 0xC0 && c <= 0xDE && c != 0xD7) ||
		strings.IndexByte("\x8A\x8C\x8E\x9F", c) >= 0
}

func isLower(c byte) bool {
	return (c >= 'a' && c <= 'z') || (c >= 0xDF && c != 0xF7) || strings.IndexByte("\x9A\x9C\x9E", c) >= 0
}
