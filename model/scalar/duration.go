package scalar

import (
	"math"
	"strings"
	"time"
	"unicode"
)

// unit is a multiple of a unit that time.ParseDuration knows.
type unit struct {
	base  string
	times time.Duration
}

// units are in lower case. Months and years are missing because their length varies.
var units = map[string]unit{
	"ns": {"ns", 1}, "us": {"us", 1}, "µs": {"us", 1}, "μs": {"us", 1},
	"ms": {"ms", 1}, "millisecond": {"ms", 1}, "milliseconds": {"ms", 1},
	"s": {"s", 1}, "sec": {"s", 1}, "secs": {"s", 1}, "second": {"s", 1}, "seconds": {"s", 1},
	"m": {"m", 1}, "min": {"m", 1}, "mins": {"m", 1}, "minute": {"m", 1}, "minutes": {"m", 1},
	"h": {"h", 1}, "hr": {"h", 1}, "hrs": {"h", 1}, "hour": {"h", 1}, "hours": {"h", 1},
	"d": {"h", 24}, "day": {"h", 24}, "days": {"h", 24},
	"w": {"h", 7 * 24}, "week": {"h", 7 * 24}, "weeks": {"h", 7 * 24},
}

// Duration parses numbers with units, such as 90s, 10 min, 8H, 1d12h or 2 weeks. Only 0 needs no unit. The result is
// never negative.
func Duration(text string) (time.Duration, error) {
	d, cause := parseDuration(text)
	if cause != 0 {
		return 0, newError(text, "a duration", cause)
	}
	return d, nil
}

// Seconds is like Duration, but reads a number without a unit as a number of seconds.
func Seconds(text string) (time.Duration, error) {
	n, err := Number(text)
	switch nanoseconds := n * float64(time.Second); {
	case err != nil:
		return Duration(text)
	case n < 0:
		return 0, newError(text, "a duration", Negative)
	case nanoseconds >= math.MaxInt64:
		return 0, newError(text, "a duration", TooLong)
	default:
		return time.Duration(math.Round(nanoseconds)), nil
	}
}

// parseDuration implements Duration. It returns the cause of a failure instead of an error.
func parseDuration(text string) (sum time.Duration, cause Cause) {
	rest := strings.ToLower(strings.TrimSpace(text))
	rest, negative := strings.CutPrefix(rest, "-")
	if !negative {
		rest = strings.TrimPrefix(rest, "+")
	}

	if rest == "0" {
		return 0, 0
	}

	for first := true; first || rest != ""; first = false {
		var d time.Duration
		d, rest, cause = cutTerm(rest)
		if cause != 0 {
			return 0, cause
		}

		sum += d
		if sum < 0 {
			return 0, TooLong
		}
	}

	if negative && sum > 0 {
		return 0, Negative
	}

	return sum, 0
}

// cutTerm parses one number with its unit, and skips the blanks after it.
func cutTerm(text string) (d time.Duration, rest string, cause Cause) {
	digits, rest := cutDigits(text)
	if strings.Trim(digits, ".") == "" || strings.Count(digits, ".") > 1 {
		return 0, "", NotDuration
	}
	if strings.HasPrefix(rest, ",") {
		return 0, "", Comma
	}

	word := strings.TrimLeftFunc(rest, unicode.IsSpace)
	rest = strings.TrimLeftFunc(word, unicode.IsLetter)
	word = word[:len(word)-len(rest)]

	u, known := units[word]
	switch {
	case word == "":
		return 0, "", NoUnit
	case !known:
		return 0, "", UnknownUnit
	}

	d, err := time.ParseDuration(digits + u.base)
	if err != nil || d > math.MaxInt64/u.times {
		return 0, "", TooLong
	}

	return d * u.times, strings.TrimLeftFunc(rest, unicode.IsSpace), 0
}

// MaxWords is the number of words of a duration that has all units from weeks to milliseconds.
const MaxWords = 12

// Leading parses the longest duration at the start of a list of words, such as "1", "h", "30min". n is the number of
// its words; it is 0 if the list does not start with a duration.
func Leading(words []string) (d time.Duration, n int) {
	for n = min(len(words), MaxWords); n > 0; n-- {
		if d, cause := parseDuration(strings.Join(words[:n], " ")); cause == 0 {
			return d, n
		}
	}
	return 0, 0
}
