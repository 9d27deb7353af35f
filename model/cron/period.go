package cron

import (
	"slices"
	"time"
)

// Period is the shortest unit of time after which the runs of a schedule repeat. A longer period has a higher value.
type Period int

// The periods.
const (
	Minutely Period = iota
	Hourly
	Daily
	Weekly
	Monthly
	Yearly // also for a schedule that only runs in certain years
)

// Period returns the period of the schedule. For example, Monday to Friday at 8:00 is Weekly, and every ten minutes
// from 8:00 to 18:00 is Daily.
func (s *Schedule) Period() Period {
	switch {
	case s.spec.Year != nil || !s.months().isFull():
		return Yearly
	case s.selectsMonthDays() || len(s.spec.DowConstraints) > 0:
		return Monthly
	case s.selectsWeekdays():
		return Weekly
	case !s.hours().isFull():
		return Daily
	case !s.minutes().isFull():
		return Hourly
	}

	return Minutely
}

// Location returns the time zone of the schedule, or nil if it has none.
func (s *Schedule) Location() *time.Location { return s.zone }

// IsQuartz reports whether the expression begins with the second, and counts the days of the week from 1 for Sunday.
func (s *Schedule) IsQuartz() bool { return len(s.fields) > 5 }

// HasClassicWeekdays reports whether a Quartz expression has the numbers that stand for the working days or the weekend
// in a classic expression. In Quartz, each of them is one day earlier.
func (s *Schedule) HasClassicWeekdays() bool {
	return s.IsQuartz() && slices.Contains([]string{"1-5", "1,2,3,4,5", "6-7", "6,7"}, s.fields[5].text)
}

// A selection is the set of values that a field selects, within the range from low to high.
type selection struct {
	values    []int // ascending
	low, high int
}

func selectionOf(bits uint64, low, high int) selection {
	sel := selection{low: low, high: high}
	for value := low; value <= high; value++ {
		if bits&(1<<value) != 0 {
			sel.values = append(sel.values, value)
		}
	}

	return sel
}

func (sel selection) isFull() bool { return len(sel.values) == sel.high-sel.low+1 }

func (s *Schedule) seconds() selection   { return selectionOf(s.spec.Second, 0, 59) }
func (s *Schedule) minutes() selection   { return selectionOf(s.spec.Minute, 0, 59) }
func (s *Schedule) hours() selection     { return selectionOf(s.spec.Hour, 0, 23) }
func (s *Schedule) monthDays() selection { return selectionOf(s.spec.Dom, 1, 31) }
func (s *Schedule) months() selection    { return selectionOf(s.spec.Month, 1, 12) }

// weekdays numbers the days from 1 for Monday to 7 for Sunday.
func (s *Schedule) weekdays() selection { return selectionOf(s.spec.Dow|(s.spec.Dow&1)<<7, 1, 7) }

// isEitherDayEnough reports whether a date only has to match one of the two day fields (SCH-12).
func (s *Schedule) isEitherDayEnough() bool {
	isWildcard := func(w word) bool { return w.text[0] == '*' || w.text[0] == '?' || w.text[0] == '/' }
	return !s.IsQuartz() && !isWildcard(s.fields[2]) && !isWildcard(s.fields[4])
}

// selectsMonthDays reports whether the day of the month decides on which days the schedule runs.
func (s *Schedule) selectsMonthDays() bool {
	isIgnored := s.isEitherDayEnough() && s.weekdays().isFull()
	return !isIgnored && (s.dayBeforeLast > 0 || !s.monthDays().isFull())
}

// selectsWeekdays reports whether the day of the week decides on which days the schedule runs.
func (s *Schedule) selectsWeekdays() bool {
	isIgnored := s.isEitherDayEnough() && s.monthDays().isFull()
	return !isIgnored && !s.weekdays().isFull()
}
