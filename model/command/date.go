package command

import (
	"fmt"
	"strings"
	"time"
)

// datePatternLetters are the letters with a meaning in a date pattern (CMD-41).
const datePatternLetters = "GyMwWDdFEuaHkKhmsSzZX"

// scanDatePattern splits a date pattern, and calls letter for each run of one letter and plain for each piece of
// literal text. ok is false if the pattern is invalid.
func scanDatePattern(pattern string, letter func(c byte, count int), plain func(s string)) (ok bool) {
	for i := 0; i < len(pattern); {
		c := pattern[i]
		switch {
		case c == '\'':
			text, end := readQuoted(pattern[i:])
			if end < 0 {
				return false
			}
			plain(text)
			i += end
		case ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z'):
			if strings.IndexByte(datePatternLetters, c) < 0 {
				return false
			}
			count := len(pattern[i:]) - len(strings.TrimLeft(pattern[i:], string(rune(c))))
			letter(c, count)
			i += count
		default:
			plain(pattern[i : i+1])
			i++
		}
	}

	return true
}

// readQuoted reads the quoted text at the start of a pattern; two quotes stand for one. end is -1 if the closing quote
// is missing.
func readQuoted(s string) (text string, end int) {
	if strings.HasPrefix(s, "''") {
		return "'", 2
	}

	for i := 1; i < len(s); i++ {
		switch {
		case strings.HasPrefix(s[i:], "''"):
			text += "'"
			i++
		case s[i] == '\'':
			return text, i + 1
		default:
			text += s[i : i+1]
		}
	}

	return "", -1
}

// isValidDatePattern reports whether a text is a date pattern.
func isValidDatePattern(pattern string) bool {
	return scanDatePattern(pattern, func(byte, int) {}, func(string) {})
}

// formatTime formats a time by a pattern. For an invalid pattern it returns the part before the error.
func formatTime(pattern string, t time.Time) string {
	var b strings.Builder
	scanDatePattern(pattern,
		func(c byte, count int) { b.WriteString(formatDateField(c, count, t)) },
		func(s string) { b.WriteString(s) })
	return b.String()
}

// formatDateField returns one part of a date, with at least as many digits as its pattern has letters.
func formatDateField(c byte, count int, t time.Time) string {
	switch c {
	case 'G':
		return "AD"
	case 'M':
		if count >= 3 {
			return formatName(t.Month().String(), count)
		}
	case 'y':
		if count == 2 {
			return fmt.Sprintf("%02d", t.Year()%100)
		}
	case 'E':
		return formatName(t.Weekday().String(), count)
	case 'a':
		return t.Format("PM")
	case 'z':
		return t.Format("MST")
	case 'Z':
		return t.Format("-0700")
	case 'X':
		return t.Format([]string{"Z07", "Z0700", "Z07:00"}[min(count, 3)-1])
	}

	return fmt.Sprintf("%0*d", count, dateFieldValue(c, t))
}

// formatName formats the name of a month or a day. It returns three letters, or the full name if the pattern has at
// least four letters.
func formatName(name string, count int) string {
	if count < 4 {
		return name[:3]
	}
	return name
}

// dateFieldValue returns the value of a numeric part of a date.
func dateFieldValue(c byte, t time.Time) int {
	_, week := t.ISOWeek()
	weekday := (int(t.Weekday())+6)%7 + 1 // Monday is 1
	return map[byte]int{
		'y': t.Year(),
		'M': int(t.Month()),
		'w': week,
		'W': (t.Day()+5)/7 + 1,
		'D': t.YearDay(),
		'd': t.Day(),
		'F': (t.Day()-1)/7 + 1,
		'u': weekday,
		'H': t.Hour(),
		'k': (t.Hour()+23)%24 + 1,
		'K': t.Hour() % 12,
		'h': (t.Hour()+11)%12 + 1,
		'm': t.Minute(),
		's': t.Second(),
		'S': t.Nanosecond() / int(time.Millisecond),
	}[c]
}
