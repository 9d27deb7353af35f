package properties

import (
	"strings"

	"github.com/roboconf/workbench/model/source"
)

// indent is the indentation of continued lines.
const indent = "    "

// Format formats a text: "key = value", no blanks before keys and comments or at the ends of lines, continued lines
// indented by four blanks, no blank line at the end. The order, comments, blank lines and escapes stay. All lines end
// like the first one. A byte-order mark is removed.
func Format(text string) string {
	f := Parse(text)
	var b strings.Builder
	b.Grow(len(text) + len(text)/16)

	blanks := 0
	for _, l := range f.Lines {
		if l.Kind == Blank {
			blanks++
			continue
		}

		b.WriteString(strings.Repeat("\n", blanks))
		blanks = 0

		if l.Kind == Comment {
			b.WriteString(strings.TrimFunc(l.Span.Of(text), func(c rune) bool { return c <= ' ' }))
		} else {
			b.WriteString(formatEntry(text, l.Entry))
		}

		b.WriteByte('\n')
	}

	if end := lineEnd(text); end != "\n" {
		return strings.ReplaceAll(b.String(), "\n", end)
	}

	return b.String()
}

// lineEnd returns the line end of the first line.
func lineEnd(text string) string {
	if n := strings.IndexAny(text, "\r\n"); n >= 0 && strings.HasPrefix(text[n:], "\r\n") {
		return "\r\n"
	}
	return "\n"
}

// formatEntry returns a formatted property without its line end.
func formatEntry(text string, e Entry) string {
	parts := []string{reindentContinuations(e.KeySpan.Of(text)), "=", reindentContinuations(e.rawValue.Of(text))}
	if parts[0] == "" {
		parts = parts[1:]
	}
	if parts[len(parts)-1] == "" {
		parts = parts[:len(parts)-1]
	}

	return strings.Join(parts, " ")
}

// reindentContinuations returns a key or value with indented continuation lines. Empty continuations, and unescaped
// blanks at the end, are removed.
func reindentContinuations(raw string) string {
	lines := splitPhysicalLines(raw)
	for {
		n := len(lines) - 1
		lines[n] = trimRight(lines[n])
		if n == 0 || lines[n] != "" {
			return strings.Join(lines, "\\\n"+indent)
		}
		lines = lines[:n]
	}
}

// splitPhysicalLines splits a text where a backslash continues it. The blanks at the start of the next line are
// ignored.
func splitPhysicalLines(raw string) (lines []string) {
	start := 0
	for at := 0; at < len(raw); {
		switch {
		case raw[at] != '\\':
			at++
		case at+1 < len(raw) && isLineEnd(raw[at+1]):
			lines = append(lines, raw[start:at])
			at = skipBlanks(raw, nextLine(raw, at+1))
			start = at
		default:
			at = min(at+2, len(raw))
		}
	}

	return append(lines, strings.TrimSuffix(raw[start:], danglingBackslash(raw[start:])))
}

// danglingBackslash returns a backslash at the end of a text that escapes nothing.
func danglingBackslash(s string) string {
	n := len(s) - len(strings.TrimRight(s, `\`))
	if n%2 == 1 {
		return `\`
	}
	return ""
}

// trimRight removes the blanks at the end that are not escaped.
func trimRight(s string) string {
	short := strings.TrimRight(s, " \t\f")
	if len(short) < len(s) && danglingBackslash(short) != "" {
		return s[:len(short)+1]
	}
	return short
}

// Set changes the value of a key in place and leaves the rest of the text unchanged (MOD-26). Keys are compared without
// letter case. A missing key is not added.
func Set(text, key, value string) string {
	for at := 0; at < len(text); at = nextLine(text, at) {
		start := skipBlanks(text, at)
		end := start + len(key)
		if end > len(text) || !strings.EqualFold(text[start:end], key) {
			continue
		}

		sep := skipBlanks(text, end)
		if sep >= len(text) || (text[sep] != '=' && text[sep] != ':') {
			continue
		}

		stop := sep
		for stop < len(text) && !isLineEnd(text[stop]) {
			stop++
		}

		return text[:at] + key + " = " + value + text[stop:]
	}

	return text
}

// LineOf returns the logical line of an entry with its line end: the text to delete with the entry.
func (f *File) LineOf(e Entry) source.Span {
	l, _ := f.At(e.KeySpan.Start)
	return l.Span
}
