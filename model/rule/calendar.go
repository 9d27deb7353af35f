package rule

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/model/cron"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/syntax"
)

const minutesPerDay = 24 * 60

// timeOfDayPattern matches the usual ways to write a time of day: 08:30, 8, 8h30, 8.30, 8 pm, 08:30:00.
var timeOfDayPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(\d\d?)(?:[:h.]?([0-5]\d)(?::00)?|h)? ?(am|pm)?$`)
})

// readTimeOfDay reads a time of day from 00:00 to 24:00, and returns its minutes after midnight.
func (l *lineReader) readTimeOfDay() int {
	words := 1
	if l.peek(1) == "am" || l.peek(1) == "pm" {
		words++
	}

	w := l.take(words, syntax.ClassValue)
	minutes := 0
	right := ""
	if m := timeOfDayPattern().FindStringSubmatch(strings.ToLower(w.Text)); m != nil {
		hour, _ := strconv.Atoi(m[1])
		minute, _ := strconv.Atoi(m[2]) // 0 if there is none
		if m[3] == "am" && hour == 12 {
			hour = 0
		} else if m[3] == "pm" && hour < 12 {
			hour += 12
		}

		minutes = hour*60 + minute
		if minutes <= minutesPerDay {
			right = fmt.Sprintf("%02d:%02d", hour, minute)
		}
	}

	if len(w.Text) <= 2 && !strings.HasSuffix(w.Text, "h") && minutes <= minutesPerDay/2 {
		right = "" // "from 9 to 5" does not end at 05:00
	}
	if right == "" || (w.Text != right && "0"+w.Text != right) {
		l.fail(w, diag.Say(`expected a time of day from 00:00 to 24:00, not "%s"`, w.Text), right)
	}

	l.formatAs(right)
	return minutes
}

// readDays reads days of the week and ranges of them, separated by commas. A range may include the weekend: Fri-Mon.
func (l *lineReader) readDays() (days [7]bool) {
	words := l.wordsBefore("in")
	if words < 0 {
		words = len(l.remaining)
	}

	w := l.take(words, syntax.ClassValue)
	for item := range strings.SplitSeq(w.Text, ",") {
		from, to, isRange := strings.Cut(item, "-")
		if !isRange {
			to = from
		}

		day := l.parseDay(w, from)
		last := l.parseDay(w, to)
		for ; day != last; day = (day + 1) % 7 {
			days[day] = true
		}

		days[last] = true
	}

	return days
}

// dayCorrections are corrections of what users write in place of days.
var dayCorrections = map[string]string{
	"weekdays": "Mon-Fri", "workdays": "Mon-Fri", "weekend": "Sat-Sun", "weekends": "Sat-Sun",
	"tues": "Tue", "thur": "Thu", "thurs": "Thu",
}

// parseDay returns the day of a name in a list: in English, whole or its first three letters.
func (l *lineReader) parseDay(list Word, name string) time.Weekday {
	name = strings.TrimSpace(name)
	var known []string
	for d := range time.Weekday(7) {
		if strings.EqualFold(name, d.String()) || strings.EqualFold(name, d.String()[:3]) {
			return d
		}
		known = append(known, d.String(), d.String()[:3])
	}

	right := dayCorrections[strings.ToLower(name)]
	if ranged := strings.NewReplacer(" to ", "-", "–", "-", "..", "-", " and ", ",").Replace(name); ranged != name {
		right = ranged
	} else if right == "" && len(name) > 3 { // Lun is not a misspelt Sun
		right = closestWord(name, known...)
	}

	if right != "" {
		right = strings.Replace(list.Text, name, right, 1)
	}

	l.fail(list, diag.Say(`expected days such as Mon-Fri or Sat,Sun, not "%s"`, name), right)
	return time.Sunday
}

// readZone reads the name of a time zone.
func (l *lineReader) readZone() *time.Location {
	w := l.take(1, syntax.ClassValue)
	zone, problem := cron.Zone(w.Text)
	if problem != nil {
		l.fail(w, problem.Reason, likelyZone(w.Text))
	}

	return zone
}

// likelyZone returns the zone whose name has the wrong letter case or lacks its continent. It returns "" if there is
// none.
func likelyZone(name string) string {
	title := []byte(strings.ToLower(name))
	for i, c := range title {
		if 'a' <= c && c <= 'z' && (i == 0 || title[i-1] == '/' || title[i-1] == '_') {
			title[i] -= 'a' - 'A'
		}
	}

	candidates := []string{strings.ToUpper(name)}
	for _, area := range []string{"", "Europe/", "America/", "Asia/", "Africa/", "Australia/", "Pacific/"} {
		candidates = append(candidates, area+string(title))
	}

	for _, c := range candidates {
		if _, problem := cron.Zone(c); problem == nil {
			return c
		}
	}

	return ""
}
