package class

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/i18n"
)

// MaxName is the most characters of a name.
const MaxName = 40

// printable keeps the visible characters of a text, with single blanks between its words. So it drops controls, changes
// of direction, and piles of accents.
func printable(text string) string {
	const maxMarks = 3
	marks := maxMarks // a mark at the start would join what is before the text
	return strings.Join(strings.Fields(strings.Map(func(r rune) rune {
		switch {
		case unicode.IsSpace(r):
			marks = maxMarks
		case !unicode.IsPrint(r), r == utf8.RuneError,
			unicode.In(r, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point):
			return -1
		case !unicode.IsMark(r):
			marks = 0
		default:
			marks++
			if marks > maxMarks {
				return -1
			}
		}

		return r
	}, text)), " ")
}

// ParseName returns the name of a student without what a terminal would interpret or hide.
func ParseName(text string) (string, error) {
	name := printable(text)
	visible := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
	if !strings.ContainsFunc(name, visible) || utf8.RuneCountInString(name) > MaxName {
		return "", i18n.Errorf("a name needs a letter or a digit, and has at most %d characters", MaxName)
	}

	return name, nil
}
