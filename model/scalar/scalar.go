// Package scalar parses single values in the one form that users write everywhere.
//
// docs/reference/values.md describes the form of durations, booleans and numbers.
package scalar

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode"
)

// Cause is the reason why a text is not a valid value.
type Cause uint8

// The causes of an Error.
const (
	NotDuration  Cause = iota + 1 // the text is not a duration, and nothing more precise is known
	NotBool                       // the text is not a boolean, and nothing more precise is known
	NotNumber                     // the text is not a number, and nothing more precise is known
	Quoted                        // the value is between quotes
	Comment                       // a comment follows the value
	Comma                         // a comma is used as the decimal or the thousands separator
	NoUnit                        // a number of a duration has no unit
	UnknownUnit                   // the unit of a duration is not known
	Negative                      // a duration is below zero
	TooLong                       // a duration does not fit into time.Duration
	TrailingText                  // a unit or other text follows a number
)

var adviceByCause = map[Cause]string{
	NotDuration:  "write a number with a unit, such as 90s, 10 min, 8h or 1d12h",
	NotBool:      "write true or false",
	NotNumber:    "write a number such as 20 or 0.5",
	Quoted:       "remove the quotes",
	Comment:      "a comment needs a line of its own",
	Comma:        "write decimals with a point, and thousands without a separator",
	NoUnit:       "each number needs a unit: ms, s, m, h, d or w",
	UnknownUnit:  "the units are ms, s, m, h, d and w",
	Negative:     "a duration cannot be negative",
	TooLong:      "the longest duration is 292 years",
	TrailingText: "write the number alone, without a unit",
}

// String returns what the user must change.
func (c Cause) String() string { return adviceByCause[c] }

// Error reports an invalid value. All errors of this package have this type.
type Error struct {
	Text  string // as it was written
	Want  string // "a duration", "a boolean" or "a number"
	Cause Cause
}

// Error returns a sentence that says what was expected and what the user must change.
func (e *Error) Error() string { return fmt.Sprintf("%q is not %s: %s", e.Text, e.Want, e.Cause) }

// newError returns an Error for a text. Quotes and comments take precedence over the given cause, because they hide the
// value.
func newError(text, want string, cause Cause) error {
	switch trimmed := strings.TrimSpace(text); {
	case strings.IndexAny(trimmed, "\"'“”„‘’«") == 0:
		cause = Quoted
	case strings.Contains(trimmed, "#"), strings.Contains(trimmed, " //"):
		cause = Comment
	}
	return &Error{Text: text, Want: want, Cause: cause}
}

// Bool parses true or false in any letter case. It accepts 1, 0, t and f too, as strconv.ParseBool does.
func Bool(text string) (bool, error) {
	on, err := strconv.ParseBool(strings.ToLower(strings.TrimSpace(text)))
	if err != nil {
		return false, newError(text, "a boolean", NotBool)
	}
	return on, nil
}

// Number parses a finite number with a decimal point, such as 20, -0.5 or 1e3.
func Number(text string) (float64, error) {
	trimmed := strings.TrimSpace(text)
	n, err := strconv.ParseFloat(trimmed, 64)
	if err == nil && !math.IsNaN(n) && !math.IsInf(n, 0) {
		return n, nil
	}

	cause := NotNumber
	if digits, rest := cutDigits(strings.TrimLeft(trimmed, "+-")); digits != "" && rest != "" {
		switch more, _ := cutDigits(strings.TrimLeftFunc(rest, unicode.IsSpace)); {
		case rest[0] == ',', more != "":
			cause = Comma
		default:
			cause = TrailingText
		}
	}

	return 0, newError(text, "a number", cause)
}

// cutDigits splits a text after its leading digits and points.
func cutDigits(text string) (digits, rest string) {
	rest = strings.TrimLeft(text, "0123456789.")
	return text[:len(text)-len(rest)], rest
}
