package properties

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/scalar"
)

// Type checks a value. It returns the value in the spelling that programs compare, or what is wrong with it.
type Type func(value string) (string, *Invalid)

// Invalid explains an invalid value.
type Invalid struct {
	Reason diag.Phrase
	Valid  []string // all valid values, or examples
}

// Choice returns the type that accepts the given words, in any letter case.
func Choice(words ...string) Type {
	return func(value string) (string, *Invalid) {
		if i := slices.IndexFunc(words, func(w string) bool { return strings.EqualFold(w, value) }); i >= 0 {
			return words[i], nil
		}
		return "", &Invalid{diag.Say("write one of %s", strings.Join(words, ", ")), words}
	}
}

// Bool is the type of true and false, see scalar.Bool.
func Bool(value string) (string, *Invalid) {
	on, err := scalar.Bool(value)
	if err != nil {
		return "", &Invalid{diag.Say("write true or false"), []string{"true", "false"}}
	}
	return strconv.FormatBool(on), nil
}

// Amount is the type of numbers that are not negative, see scalar.Number.
func Amount(value string) (string, *Invalid) {
	switch n, err := scalar.Number(value); {
	case err != nil:
		return "", &Invalid{Reason: scalarReason(err)}
	case n < 0:
		return "", &Invalid{Reason: diag.Say("it cannot be negative")}
	}
	return value, nil
}

// Integer returns the type of whole numbers from minimum to maximum.
func Integer(minimum, maximum int) Type {
	return func(value string) (string, *Invalid) {
		n, err := strconv.Atoi(value)
		if err == nil && n >= minimum && n <= maximum {
			return value, nil
		}

		switch _, err := scalar.Number(value); {
		case err != nil && scalarCause(err) != scalar.NotNumber:
			return "", &Invalid{Reason: scalarReason(err)}
		case minimum == math.MinInt:
			return "", &Invalid{Reason: diag.Say("write a whole number")}
		case maximum == math.MaxInt:
			return "", &Invalid{Reason: diag.Say("write a whole number of at least %s", strconv.Itoa(minimum))}
		}

		return "", &Invalid{
			Reason: diag.Say("write a whole number from %s to %s", strconv.Itoa(minimum), strconv.Itoa(maximum)),
		}
	}
}

// Duration returns the type of durations from minimum to maximum. parse is scalar.Duration or scalar.Seconds.
func Duration(parse func(string) (time.Duration, error), minimum, maximum time.Duration, examples ...string) Type {
	return func(value string) (string, *Invalid) {
		switch d, err := parse(value); {
		case err != nil:
			return "", &Invalid{scalarReason(err), examples}
		case d < minimum:
			return "", &Invalid{diag.Say("the shortest duration is %s", minimum.String()), examples}
		case d > maximum:
			return "", &Invalid{diag.Say("the longest duration is %s", maximum.String()), examples}
		}

		return value, nil
	}
}

// Date is the type of days such as 2026-12-31.
func Date(value string) (string, *Invalid) {
	if _, err := time.Parse(time.DateOnly, value); err != nil {
		return "", &Invalid{Reason: diag.Say("write the date as 2026-12-31")}
	}
	return value, nil
}

// List returns the type of items that are separated by commas. item is nil for any text.
func List(item Type) Type {
	return func(value string) (string, *Invalid) {
		if strings.Contains(value, ";") {
			return "", &Invalid{Reason: diag.Say("separate the items with commas")}
		}

		for text := range strings.SplitSeq(value, ",") {
			text = strings.TrimSpace(text)
			if text != "" && item != nil {
				if _, invalid := item(text); invalid != nil {
					return "", invalid
				}
			}
		}

		return value, nil
	}
}

// Word is the type of the items of a List that have neither blanks nor quotes.
func Word(value string) (string, *Invalid) {
	switch {
	case strings.ContainsAny(value, quotes):
		return "", &Invalid{Reason: diag.Say("remove the quotes")}
	case strings.ContainsFunc(value, unicode.IsSpace):
		return "", &Invalid{Reason: diag.Say("separate the items with commas")}
	}
	return value, nil
}

func scalarCause(err error) scalar.Cause {
	if e := (*scalar.Error)(nil); errors.As(err, &e) {
		return e.Cause
	}
	return 0
}

// scalarReason returns the cause of an error of scalar as a phrase, which has a translation.
func scalarReason(err error) diag.Phrase {
	switch scalarCause(err) {
	case scalar.Quoted:
		return diag.Say("remove the quotes")
	case scalar.Comment:
		return diag.Say("a comment needs a line of its own")
	case scalar.Comma:
		return diag.Say("write decimals with a point, and thousands without a separator")
	case scalar.NoUnit, scalar.UnknownUnit:
		return diag.Say("each number needs a unit: ms, s, m, h, d or w")
	case scalar.Negative:
		return diag.Say("it cannot be negative")
	case scalar.TooLong:
		return diag.Say("the longest duration is %s", "15000w")
	case scalar.TrailingText:
		return diag.Say("write the number alone, without a unit")
	case scalar.NotDuration:
		return diag.Say("write a duration such as 90m, 8h or 14d")
	}

	return diag.Say("write a number such as 20 or 0.5")
}
