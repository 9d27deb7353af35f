package class

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/i18n"
)

// MaxName is the maximum number of characters in a student's name.
const MaxName = 40

// sanitizeText returns only the visible characters of text, with single spaces between words. It drops control
// characters, changes of writing direction, and excessive combining marks.
func sanitizeText(text string) string {
	const maxMarks = 3
	marks := maxMarks // a leading mark would combine with whatever precedes the text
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

// ParseName returns a student's name without the characters that a terminal would interpret or hide. It fails if the
// name is too long, or has no letter or digit.
func ParseName(text string) (string, error) {
	name := sanitizeText(text)
	visible := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
	if !strings.ContainsFunc(name, visible) || utf8.RuneCountInString(name) > MaxName {
		return "", i18n.Errorf("a name needs a letter or a digit, and has at most %d characters", MaxName)
	}

	return name, nil
}
