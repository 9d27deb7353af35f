package textfile

import (
	"strings"
	"unicode/utf8"
)

// separators are the line ends of Unicode besides CR and LF (The Unicode Standard, 5.8: Newline Guidelines).
const separators = "\u2028\u2029\u0085\v\f"

// convertSeparatorLineEnds converts the lines of a text that end with one of the separators. It does so only if the
// text has no other line end, apart from an LF that an editor added at its end. One separator inside a line is not
// enough, because it may be a part of a value.
func convertSeparatorLineEnds(text string) (lines string, separator rune, finalLF bool) {
	body, finalLF := strings.CutSuffix(text, "\n")
	if strings.IndexByte(body, '\n') >= 0 || strings.IndexByte(body, '\r') >= 0 {
		return text, 0, false
	}

	at := strings.IndexAny(body, separators)
	if at < 0 {
		return text, 0, false
	}

	separator, size := utf8.DecodeRuneInString(body[at:])
	if rest := body[at+size:]; (rest != "" && !strings.ContainsRune(rest, separator)) || (rest == "" && at == 0) {
		return text, 0, false
	}

	return strings.ReplaceAll(text, string(separator), "\n"), separator, finalLF
}

// Separators finds the characters of a text that some editors show as line ends, such as U+2028, but that the languages
// of an application do not read as line ends. It skips the characters between straight quotes, which are parts of
// values, and form feeds, which are blanks.
func Separators(text string) (found []Odd) {
	quoted := false
	for at, r := range text {
		switch r {
		case '"':
			quoted = !quoted && closesInLine(text[at+1:])
		case '\u2028', '\u2029', '\u0085', '\v':
			if !quoted {
				found = append(found, Odd{Start: at, End: at + utf8.RuneLen(r), With: "\n"})
			}
		}
	}

	return found
}

func closesInLine(text string) bool {
	n := strings.IndexAny(text, "\"\n")
	return n >= 0 && text[n] == '"'
}
