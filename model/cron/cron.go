// Package cron computes the times that an expression describes, in the notation of Quartz or the classic one.
package cron

import (
	"slices"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // minimal hosts and containers have no zone files

	gocron "github.com/netresearch/go-cron"

	"github.com/roboconf/workbench/model/diag"
)

// A Schedule is a valid expression with its time zone. It can be used by several goroutines.
type Schedule struct {
	text          string
	fields        []word
	spec          *gocron.SpecSchedule
	dayBeforeLast daysBeforeLast
	// zone is nil if the schedule uses the zone of the time that is passed to Next.
	zone *time.Location
}

// An Error says why an expression or a time zone is not valid.
type Error struct {
	Reason diag.Phrase
	// Start and End are the offsets of the invalid field in the expression. Zone is true if the time zone is invalid
	// instead.
	Start, End int
	Zone       bool
}

// Error returns the reason in English.
func (e *Error) Error() string { return e.Reason.String() }

// Parse reads a Quartz expression (6 or 7 fields, seconds first) or a classic one (5 fields, minutes first). Its fields
// are compared with the clock in zone, which is a name such as Europe/Paris. If zone is empty, the zone of the time
// passed to Next is used. Names such as @daily stand for classic expressions. Errors are of type *Error.
func Parse(expression, zone string) (*Schedule, error) {
	s := &Schedule{text: strings.TrimSpace(expression + " " + zone)}
	if zone != "" {
		location, problem := Zone(zone)
		if problem != nil {
			return nil, problem
		}
		s.zone = location
	}

	words, problem := expandShorthand(expression)
	if problem != nil {
		return nil, problem
	}

	switch len(words) {
	case 5:
		s.dayBeforeLast = cutBeforeLast(&words[2], words[4])
		s.spec, problem = classic.parse(words)
	case 6, 7:
		s.dayBeforeLast = cutBeforeLast(&words[3], words[5])
		s.spec, problem = quartz.parse(words)
		if problem == nil {
			problem = checkDayFields(words[3], words[5])
		}
	default:
		problem = &Error{
			End: len(expression),
			Reason: diag.Say("an expression has 6 or 7 fields, or 5 without seconds; this one has %s",
				strconv.Itoa(len(words))),
		}
	}

	if problem != nil {
		return nil, problem
	}

	s.fields = words
	return s, nil
}

// Zone returns the time zone with a name such as Europe/Paris.
func Zone(name string) (*time.Location, *Error) {
	location, err := time.LoadLocation(name)
	if err != nil || name == "Local" {
		return nil, &Error{
			Reason: diag.Say("%s is not a time zone; their names look like Europe/Paris", name),
			Zone:   true,
		}
	}

	return location, nil
}

// String returns the expression, followed by its zone if it has one.
func (s *Schedule) String() string { return s.text }

// Next returns the first run after a time, in the zone of the schedule, or false when there is none.
//
// If the clock is put forward and skips the time of a run, the run is delayed by as much as the clock moved. When the
// clock is put back, the runs of the repeated hour take place once. Only schedules that run every hour run in both
// occurrences of that hour.
func (s *Schedule) Next(after time.Time) (time.Time, bool) {
	if s.zone != nil {
		after = after.In(s.zone)
	}

	for next := s.spec.Next(after); !next.IsZero(); next = s.spec.Next(next) {
		if !s.dayBeforeLast.includes(next) {
			if next.Year() > lastYear {
				break
			}
			// Skip to the end of the hour.
			next = next.Add(time.Duration(3599-60*next.Minute()-next.Second()) * time.Second)
		} else if s.runsEveryHour() || !isRepeatedTime(next) {
			return next, true
		}
	}

	return time.Time{}, false
}

func (s *Schedule) runsEveryHour() bool {
	const hours = 1<<24 - 1
	return s.spec.Hour&hours == hours
}

// isRepeatedTime reports whether the clock already showed the time t earlier, and has been put back since.
func isRepeatedTime(t time.Time) bool {
	start, _ := t.ZoneBounds()
	if start.IsZero() {
		return false
	}

	_, before := start.Add(-time.Second).Zone()
	_, now := t.Zone()
	return t.Sub(start) < time.Duration(before-now)*time.Second
}

// checkDayFields returns an error unless exactly one of the two day fields of a Quartz expression is "?", as Quartz
// demands.
func checkDayFields(month, week word) *Error {
	switch {
	case month.text == "?" && week.text == "?":
		return week.errorWith(diag.Say("only one of the two days can be ?"))
	case month.text != "?" && week.text != "?":
		return week.errorWith(diag.Say("the day of the month or the day of the week must be ?, because the other one decides"))
	}
	return nil
}

// parse translates the fields of an expression into the syntax of the cron library, and lets the library parse them.
func (n notation) parse(words []word) (*gocron.SpecSchedule, *Error) {
	texts := make([]string, len(words))
	options := n.options | gocron.StrictDays
	for i, w := range words {
		text, ok := n.translate(n.fields[i], w.text)
		if !ok {
			return nil, w.errorWith(n.invalidFieldReason(n.fields[i], w.text))
		}
		texts[i] = text
		options |= n.fields[i]
	}

	parser := gocron.MustNewParser(options).WithMaxSearchYears(lastYear - firstYear)
	result, err := parser.Parse(strings.Join(texts, " "))
	if err != nil { // each field is valid on its own
		day := words[slices.Index(n.fields, gocron.Dom)]
		return nil, day.errorWith(diag.Say("no selected month has a day %s", day.text))
	}

	return result.(*gocron.SpecSchedule), nil
}

// A word is one field of an expression, with its position.
type word struct {
	text  string
	start int
}

func (w word) errorWith(reason diag.Phrase) *Error {
	return &Error{Reason: reason, Start: w.start, End: w.start + len(w.text)}
}

// splitFields splits an expression at blanks, and records the offset of each field.
func splitFields(expression string) []word {
	var words []word
	at := 0
	for _, text := range strings.Fields(expression) {
		at += strings.Index(expression[at:], text)
		words = append(words, word{text: text, start: at})
		at += len(text)
	}

	return words
}
