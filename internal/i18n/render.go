package i18n

import (
	"iter"
	"strconv"
	"strings"
)

// Translation returns a format or a constant in another language. It receives the rendered arguments, because words
// must agree with numbers, and may change how they write a number. It returns an unknown format unchanged.
type Translation func(format string, args []string) string

// maxRenderedSize limits the size of a rendered text, because a format from a peer can repeat its arguments at each
// level.
const maxRenderedSize = 4 << 20

// String returns the text in English.
func (t Text) String() string {
	if pseudoLocale != "" {
		return t.Translate(pseudoTranslate)
	}
	return t.Translate(func(format string, _ []string) string { return format })
}

// Translate renders the text, with each format translated by translate.
func (t Text) Translate(translate Translation) string {
	form, head, parts := t.unpack()
	if form == formVerbatim {
		return head
	}

	args := mapSlice(parts, func(part Text) string { return part.Translate(translate) })

	if form == formJoined {
		return strings.Join(args, Text(head).Translate(translate))
	}

	format := withoutContext(translate(head, args))

	if form != formFormatted {
		return format
	}

	var out strings.Builder
	out.Grow(len(t))
	for p := range splitFormat(format) {
		if p.arg < 0 || p.arg >= len(args) {
			out.WriteString(p.text)
		} else if out.Len() < maxRenderedSize {
			out.WriteString(args[p.arg])
		}
	}

	return out.String()
}

// withoutContext removes the translator's context, such as "[[recipe]]", from the start of a format.
func withoutContext(format string) string {
	if strings.HasPrefix(format, "[[") {
		if _, rest, found := strings.Cut(format, "]]"); found {
			return rest
		}
	}
	return format
}

// pseudoLocale is set by the linker. It is used for the binary with which tests show that no decision depends on
// wording.
var pseudoLocale string

// pseudoTranslate replaces the letters and the signs of a format with Braille patterns, from which a test can restore
// them.
func pseudoTranslate(format string, args []string) string {
	hide := func(r rune) rune {
		if r <= ' ' || r > '~' {
			return r
		}
		return 0x2800 + r
	}

	if len(args) == 0 {
		return strings.Map(hide, withoutContext(format))
	}

	var out strings.Builder
	for p := range splitFormat(withoutContext(format)) {
		if p.arg < 0 {
			out.WriteString(strings.Map(hide, p.text))
		} else {
			out.WriteString("%[" + strconv.Itoa(p.arg+1) + "]s")
		}
	}

	return out.String()
}

// Arguments returns, for each verb of a format, the zero-based index of its argument.
func Arguments(format string) (indexes []int) {
	for p := range splitFormat(format) {
		if p.arg >= 0 {
			indexes = append(indexes, p.arg)
		}
	}
	return indexes
}

// FloatArguments returns the zero-based indexes of the arguments that a format prints with the verb %f.
func FloatArguments(format string) (indexes []int) {
	for p := range splitFormat(format) {
		if p.arg >= 0 && strings.HasSuffix(p.text, "f") {
			indexes = append(indexes, p.arg)
		}
	}
	return indexes
}

// formatPiece is a verb or a run of literal text in a format.
type formatPiece struct {
	text string // the literal text, or the verb without its index
	arg  int    // the index of the argument; -1 for literal text
}

// splitFormat splits a format as package fmt documents it. It does not support a width that is given as an argument.
func splitFormat(format string) iter.Seq[formatPiece] {
	return func(yield func(formatPiece) bool) {
		for rest, next := format, 0; rest != ""; {
			p, size := firstPiece(rest, next)
			if !yield(p) {
				return
			}

			rest = rest[size:]

			if p.arg >= 0 {
				next = p.arg + 1
			}
		}
	}
}

// firstPiece returns the first piece of a format and its length in bytes. nextArg is the argument that a verb without
// an index gets.
func firstPiece(format string, nextArg int) (p formatPiece, size int) {
	if literal, _, _ := strings.Cut(format, "%"); literal != "" {
		return formatPiece{literal, -1}, len(literal)
	}

	rest := strings.TrimLeft(format[1:], "+-# .0123456789")
	flags := len(format) - len(rest)
	switch {
	case rest == "":
		return formatPiece{format, -1}, len(format)
	case rest[0] == '%':
		return formatPiece{"%", -1}, flags + 1
	case rest[0] != '[':
		return formatPiece{format[:flags+1], nextArg}, flags + 1
	}

	digits, verb, _ := strings.Cut(rest[1:], "]")
	n, err := strconv.Atoi(digits)
	if err != nil || n < 1 || verb == "" {
		return formatPiece{format, -1}, len(format)
	}

	return formatPiece{format[:flags] + verb[:1], n - 1}, len(format) - len(verb) + 1
}
