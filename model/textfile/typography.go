package textfile

import (
	"fmt"
	"iter"
	"strings"
	"unicode/utf8"
)

// Odd is a character that looks like a plain one, or is invisible, but that programs read as a different one. Word
// processors, slides and web pages write such characters.
type Odd struct {
	Start, End int    // offsets in the text
	With       string // the plain character: a blank, a quote, or ""
	// Closes is true for the second quote of a pair.
	Closes bool
}

// unicodeNames holds the Unicode names of the most frequent odd characters.
var unicodeNames = map[rune]string{
	'\u00A0': "no-break space",
	'\u202F': "narrow no-break space",
	'\u3000': "ideographic space",
	'\u00AD': "soft hyphen",
	'\u200B': "zero width space",
	'\uFEFF': "byte-order mark",
	'\u200E': "left-to-right mark",
	'\u202A': "left-to-right embedding",
	'\u2028': "line separator",
	'\u2029': "paragraph separator",
	'\u0085': "next line",
	'\v':     "vertical tab",
	'\f':     "form feed",
	'“':      "left double quotation mark",
	'”':      "right double quotation mark",
	'„':      "double low quotation mark",
	'«':      "left-pointing double angle quotation mark",
	'»':      "right-pointing double angle quotation mark",
}

// Name returns the code point with its name, such as "U+00A0 (no-break space)".
func (o Odd) Name(text string) string {
	r, _ := utf8.DecodeRuneInString(text[o.Start:])
	if o.Closes {
		r, _ = utf8.DecodeLastRuneInString(text[:o.End])
	}

	if unicodeNames[r] == "" {
		return fmt.Sprintf("%U", r)
	}

	return fmt.Sprintf("%U (%s)", r, unicodeNames[r])
}

// Odds finds the odd characters of a text in which # starts a comment. It ignores comments, text between straight
// quotes, and curly quotes in the middle of words.
func Odds(text string) (found []Odd) {
	text = EndConstructs(text)
	for at := firstSuspect(text, 0); at < len(text); at = firstSuspect(text, at) {
		start := strings.LastIndexByte(text[:at], '\n') + 1
		end := len(text)
		if n := strings.IndexByte(text[at:], '\n'); n >= 0 {
			end = at + n
		}
		found = appendOddsOfLine(text, start, end, found)
		at = end
	}

	return found
}

// Clean reports whether a text has no character that could be odd in any context, and no lone CR. Every part of a clean
// text is clean.
func Clean(text string) bool { return firstSuspect(text, 0) == len(text) && !hasLoneReturn(text) }

// firstSuspect returns the offset, from at, of the first character that may be odd. Letters with accents are not odd.
func firstSuspect(text string, at int) int {
	for at += firstNonASCII(text[at:]); at < len(text); at += firstNonASCII(text[at:]) {
		next := byte(0)
		if at+1 < len(text) {
			next = text[at+1]
		}

		switch c := text[at]; {
		case c == 0xC2 && (next == 0xA0 || next == 0xAB || next == 0xAD), c == 0xE2 && next <= 0x81,
			c == 0xE3 && next == 0x80, c == 0xE1 && next == 0x9A, c == 0xEF && next == 0xBB:
			return at
		}

		for at++; at < len(text) && text[at] >= utf8.RuneSelf && !utf8.RuneStart(text[at]); at++ {
		}
	}

	return len(text)
}

// Straighten replaces the odd characters of a text, and the lone CR that end a line.
func Straighten(text string) string {
	text = EndConstructs(text)
	odds := Odds(text)
	if len(odds) == 0 {
		return text
	}

	var b strings.Builder
	at := 0
	for _, o := range odds {
		b.WriteString(text[at:o.Start] + o.With)
		at = o.End
	}

	straight := b.String() + text[at:]

	if !utf8.ValidString(text) { // the bytes around a removed character can form another one
		return Straighten(straight)
	}

	return straight
}

// Plain replaces all odd characters of a text, in any context, and removes a byte-order mark. It is meant for the small
// settings files beside an application.
func Plain(text string) string {
	if Clean(text) {
		return text
	}
	return strings.Map(PlainRune, EndLines(text))
}

// PlainRune returns the plain character that a character looks like: a blank, a quote, or itself. It returns -1 if it
// is invisible.
func PlainRune(r rune) rune {
	switch {
	case isTypographicSpace(r):
		return ' '
	case isCurlyQuote(r):
		return '"'
	case isInvisible(r):
		return -1
	}

	return r
}

// Trim removes invisible characters from a name or an unquoted value, and everything that looks like a blank from both
// ends.
func Trim(s string) string {
	if Clean(s) {
		return s
	}

	var b strings.Builder
	for start, end := range Kept(s) {
		b.WriteString(s[start:end])
	}

	return b.String()
}

// Kept yields the offsets of the parts of a text that Trim keeps.
func Kept(s string) iter.Seq2[int, int] {
	return func(yield func(start, end int) bool) {
		blank := func(r rune) bool { return PlainRune(r) <= ' ' }
		at := len(s) - len(strings.TrimLeftFunc(s, blank))
		end := max(at, len(strings.TrimRightFunc(s, blank)))
		for i, r := range s[at:end] {
			i += at
			if isInvisible(r) && !isNeededJoiner(r, s[:i], s[i+utf8.RuneLen(r):]) {
				if i > at && !yield(at, i) {
					return
				}
				at = i + utf8.RuneLen(r)
			}
		}

		if at < end {
			yield(at, end)
		}
	}
}

// Level is like Straighten, for a language that ignores a filler character anywhere. The text keeps its length, so
// places stay valid.
func Level(text string, filler byte) string {
	text = EndConstructs(text)
	odds := Odds(text)
	if len(odds) == 0 {
		return text
	}

	data := []byte(text)
	for _, o := range odds {
		for i := o.Start; i < o.End; i++ {
			data[i] = filler
		}

		switch {
		case o.With == "":
		case o.With == `"` && !o.Closes:
			data[o.End-1] = '"'
		default:
			data[o.Start] = o.With[0]
		}
	}

	return string(data)
}

// firstNonASCII returns the offset of the first non-ASCII byte.
func firstNonASCII(s string) int {
	rest := s
	for len(rest) >= 16 { // the compiler turns each sum into one load of eight bytes
		if (loadUint64(rest[:8])|loadUint64(rest[8:16]))&0x8080808080808080 != 0 {
			break
		}
		rest = rest[16:]
	}

	i := len(s) - len(rest)
	for ; i < len(s) && s[i] < utf8.RuneSelf; i++ {
	}

	return i
}

// loadUint64 returns the first eight bytes of s as a little-endian number.
func loadUint64(s string) uint64 {
	_ = s[7]
	return uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 |
		uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56
}

// appendOddsOfLine appends the odd characters of the line from start to end.
func appendOddsOfLine(text string, start, end int, found []Odd) []Odd {
	unpaired := false // a quote before at has no partner
	for at := start; at < end; {
		r, n := utf8.DecodeRuneInString(text[at:end])
		next := at + n
		switch {
		case r == '/' && startsRuleComment(text[start:at], text[next:end]) && text[next] == '*' &&
			strings.Contains(text[next+1:end], "*/"):
			next += strings.Index(text[next+1:end], "*/") + len("**/") // the line goes on after the comment of a rule

		case r == '#', r == '/' && startsRuleComment(text[start:at], text[next:end]):
			return found

		case r == '"' || isCurlyQuote(r):
			shut := findClosingQuote(text[start:at], text[next:end], r)
			if shut < 0 {
				unpaired = true
				break
			}

			if r != '"' {
				found = append(found, Odd{Start: at, End: next, With: `"`})
			}

			shut += next
			r, n = utf8.DecodeRuneInString(text[shut:end])
			next = shut + n
			if r != '"' {
				found = append(found, Odd{Start: shut, End: next, With: `"`, Closes: true})
			}

		case r == '«' && !unpaired && opensValue(text[start:at]):
			if pair := findGuillemets(text[:end], at); pair != nil {
				found = append(found, pair...)
				next = pair[1].End
			}

		case isTypographicSpace(r):
			o := Odd{Start: at, End: next, With: " "}
			if strings.HasPrefix(text[next:end], ";") {
				o.With = "" // French typography puts a space there; a blank would become part of a name
			}
			found = append(found, o)

		case isInvisible(r) && (at > 0 || r != '\uFEFF') && !isNeededJoiner(r, text[start:at], text[next:end]):
			found = append(found, Odd{Start: at, End: next})
		}

		at = next
	}

	return found
}

// findGuillemets returns the French quotes that begin at an offset of the last line of a text, or nil unless they
// enclose a whole value without other quotes. The spaces that French typography puts inside of them count as a part of
// them.
func findGuillemets(text string, at int) []Odd {
	value, after, closed := strings.Cut(text[at+len("«"):], "»")
	if !closed || !closesValue(after) || strings.ContainsAny(value, `"“”„‟«`) {
		return nil
	}

	blank := func(r rune) bool { return r == ' ' || isTypographicSpace(r) }
	end := len(text) - len(after)
	first := end - len("»") - len(strings.TrimLeftFunc(value, blank))
	last := first + len(strings.TrimFunc(value, blank))

	return []Odd{{Start: at, End: first, With: `"`}, {Start: last, End: end, With: `"`, Closes: true}}
}

// findClosingQuote finds the quote that closes the quote between the texts before and after. It returns an offset in
// after, or -1 if there is none. Two straight quotes always form a pair. Curly quotes do only if they enclose a whole
// value or name.
func findClosingQuote(before, after string, quote rune) int {
	straight := -1
	if quote == '"' {
		straight = strings.IndexByte(after, '"')
	}

	if (quote == '"' && straight < 0) || quote != '"' || strings.ContainsAny(after[:straight], "“”„‟") {
		if opensValue(before) {
			for i, r := range after {
				if i == straight {
					break
				}
				if (r == '"' || isCurlyQuote(r)) && closesValue(after[i+utf8.RuneLen(r):]) {
					return i
				}
			}
		}
	}

	return straight
}

// startsRuleComment reports whether a slash between two texts starts a comment of a rule.
func startsRuleComment(before, after string) bool {
	return (before == "" || before[len(before)-1] <= ' ') && after != "" && (after[0] == '/' || after[0] == '*')
}

func isCurlyQuote(r rune) bool { return r == '“' || r == '”' || r == '„' || r == '‟' }

// opensValue reports whether a value or a name starts after a text.
func opensValue(before string) bool {
	before = strings.TrimRightFunc(before, func(r rune) bool {
		return r <= ' ' ||
			isTypographicSpace(r) || isInvisible(r)
	})
	return before == "" || strings.IndexByte(":=,", before[len(before)-1]) >= 0 || before == "rule"
}

// closesValue reports whether a value or a name ends before a text.
func closesValue(after string) bool {
	after = strings.TrimLeftFunc(after, func(r rune) bool {
		return r <= ' ' ||
			isTypographicSpace(r) || isInvisible(r)
	})
	return after == "" || strings.IndexByte(";,#", after[0]) >= 0
}

// isTypographicSpace reports whether a character is a typographic space.
func isTypographicSpace(r rune) bool {
	return r == '\u00A0' || r == '\u202F' || (r >= '\u2000' && r <= '\u200A') ||
		r == '\u205F' || r == '\u3000' || r == '\u1680'
}

// isInvisible reports whether a character is invisible: zero-width characters, soft hyphens, direction marks.
func isInvisible(r rune) bool {
	return r == '\u00AD' || (r >= '\u200B' && r <= '\u200F') ||
		(r >= '\u202A' && r <= '\u202E') || (r >= '\u2060' && r <= '\u2069') || r == '\uFEFF'
}

// isNeededJoiner reports whether an invisible character is needed between two others, as in Persian words and in emoji.
func isNeededJoiner(r rune, before, after string) bool {
	return (r == '\u200C' || r == '\u200D') && before != "" && after != "" &&
		before[len(before)-1] >= utf8.RuneSelf && after[0] >= utf8.RuneSelf
}
