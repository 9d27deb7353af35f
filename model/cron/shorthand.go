package cron

import (
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/diag"
)

// shorthands maps the names of crontab(5) to classic expressions. @reboot is left out because it is not a time.
var shorthands = map[string]string{
	"@hourly": "0 * * * *", "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * 0",
	"@monthly": "0 0 1 * *", "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
}

// expandShorthand returns the fields of an expression. For a name such as @daily, it returns the fields that the name
// stands for.
func expandShorthand(expression string) ([]word, *Error) {
	words := splitFields(expression)
	if len(words) == 0 || !strings.HasPrefix(words[0].text, "@") {
		return words, nil
	}

	name := words[0]
	fields, known := shorthands[strings.ToLower(name.text)]
	switch {
	case !known:
		return nil, name.errorWith(diag.Say("%s is not one of @hourly, @daily, @weekly, @monthly and @yearly",
			name.text))
	case len(words) > 1:
		return nil, words[1].errorWith(diag.Say("nothing may follow %s; for 7:30 each day, write 30 7 * * *",
			name.text))
	}

	return splitFields(fields), nil
}

// daysBeforeLast is the N in L-NW, which selects the working day nearest to the Nth day before the last day of a month.
// It is 0 for other days. CronExpression of Quartz 2 reads this form, but the library does not.
type daysBeforeLast int

// cutBeforeLast replaces a day field of the form L-NW by "*" in place, and returns N. It changes nothing and returns 0
// for any other day, or if the day of the week is restricted too.
func cutBeforeLast(day *word, weekday word) daysBeforeLast {
	text, last := strings.CutPrefix(strings.ToUpper(day.text), "L-")
	text, working := strings.CutSuffix(text, "W")
	n, err := strconv.ParseUint(text, 10, 8)
	if !last || !working || err != nil || n < 1 || n > 30 || (weekday.text != "?" && weekday.text != "*") {
		return 0
	}

	day.text = "*"
	return daysBeforeLast(n)
}

// includes reports whether a time is on the selected day. As with 15W, that day is never in another month.
func (n daysBeforeLast) includes(t time.Time) bool {
	if n == 0 {
		return true
	}

	date := time.Date(t.Year(), t.Month()+1, -int(n), 0, 0, 0, 0, time.UTC)
	day := date.Day()
	switch {
	case date.Weekday() == time.Sunday:
		day++
	case date.Weekday() == time.Saturday && day == 1:
		day += 2
	case date.Weekday() == time.Saturday:
		day--
	}

	return date.Month() == t.Month() && day == t.Day()
}
