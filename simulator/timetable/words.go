package timetable

import (
	"fmt"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/cron"
)

// Words says in a sentence when the schedule runs, and what users lose by it.
func (s Schedule) Words() i18n.Text {
	switch {
	case s.Disabled:
		return i18n.Textf("Schedule %s is disabled. It would run %s.", s.Name, s.When)
	case s.Unknown:
		return i18n.Textf("Schedule %s runs %s: effect unknown.", s.Name, s.When)
	case s.Outage != nil:
		return i18n.Textf("Schedule %s runs %s: %s.", s.Name, s.When, s.outageWords())
	case s.Restores:
		return i18n.Textf("Schedule %s runs %s: the application is available again.", s.Name, s.When)
	}

	return i18n.Textf("Schedule %s runs %s: no interruption.", s.Name, s.When)
}

// outageWords says how long requests fail, for each run and in total. The schedule must have an Outage.
func (s Schedule) outageWords() i18n.Text {
	o := s.Outage
	if o.Lasting {
		return "the application stays unavailable, because no schedule starts it again"
	}

	length := i18n.Textf("[[duration]]about %s", span(o.Longest))
	if shortest := span(o.Shortest); shortest.String() != span(o.Longest).String() {
		length = i18n.Textf("[[durations]]%s to %s", shortest, span(o.Longest))
	}

	if o.Until == nil {
		return i18n.Textf("unavailable for %s each time (%s)", length, s.totalWords())
	}

	return i18n.Textf("unavailable for %s, until %s runs (%s)", length, strings.Join(o.Until, ", "), s.totalWords())
}

// totalWords returns the average time that users lose within the period of the schedule.
func (s Schedule) totalWords() i18n.Text {
	within := func(period time.Duration) i18n.Text { return span(s.Outage.Share * period.Seconds()) }

	switch s.job.Schedule.Period() {
	case cron.Yearly:
		return i18n.Textf("%s a year", within(year))
	case cron.Monthly:
		return i18n.Textf("%s a month", within(month))
	case cron.Weekly:
		return i18n.Textf("%s a week", within(week))
	}

	return i18n.Textf("%s a day", within(day))
}

// Words returns the text of a warning, with its cure.
func (m Mistake) Words() i18n.Text { return i18n.Textf("Warning: %s. To mend it: %s.", m.Text, m.Cure) }

// span formats a number of seconds as a rounded duration.
func span(seconds float64) i18n.Text {
	switch {
	case seconds > week.Seconds():
		return i18n.Textf("%.0f days", seconds/day.Seconds())
	case seconds >= 115*60:
		return i18n.Raw(fmt.Sprintf("%.0f h", seconds/3600))
	case seconds >= 120:
		return i18n.Raw(fmt.Sprintf("%.0f min", seconds/60))
	}

	return i18n.Raw(fmt.Sprintf("%.0f s", max(seconds, 1)))
}
