package rule

import (
	"cmp"
	"time"
)

// Scaling is the built-in command, without a file, that a rule with a Scale runs.
const Scaling = "@scale"

// Scale keeps the mean of a measured quantity near a target by changing the number of instances of a component.
type Scale struct {
	Component Word
	Min, Max  int
	Quantity  Word
	Target    float64
	Minimums  []Minimum
	// ShrinkAfter is how long the need must be lower before an instance is removed. Zero means the default.
	ShrinkAfter time.Duration
}

// Minimum is a minimum number of instances during a part of the day.
type Minimum struct {
	Count int
	// From and To are minutes after midnight on the clock. A To that is not after From belongs to the next day.
	From, To int
	// Days marks the days on which the period begins, indexed by time.Weekday.
	Days [7]bool
	// Zone is nil if the zone of the time passed to the methods is used, as for jobs.
	Zone *time.Location
}

// Least returns the minimum number of instances at a time.
func (s *Scale) Least(now time.Time) int {
	minimum := s.Min
	for _, m := range s.Minimums {
		for day := -1; day <= 0; day++ {
			if from, to, ok := m.period(now, day); ok && !now.Before(from) && now.Before(to) {
				minimum = max(minimum, m.Count)
			}
		}
	}

	return min(minimum, s.Max)
}

// NextChange returns when a minimum begins or ends next. It returns zero if there are none.
func (s *Scale) NextChange(now time.Time) (next time.Time) {
	for _, m := range s.Minimums {
		for day := -1; day <= 7; day++ {
			from, to, ok := m.period(now, day)
			for _, at := range []time.Time{from, to} {
				if ok && at.After(now) && (next.IsZero() || at.Before(next)) {
					next = at.In(now.Location())
				}
			}
		}
	}

	return next
}

// period returns when the minimum begins and ends on the day that is the given number of days after now. It returns
// false if the minimum does not apply on that day.
func (m Minimum) period(now time.Time, days int) (from, to time.Time, ok bool) {
	zone := cmp.Or(m.Zone, now.Location())
	year, month, day := now.In(zone).Date()
	from = time.Date(year, month, day+days, 0, m.From, 0, 0, time.UTC)

	if m.To <= m.From {
		day++
	}

	to = time.Date(year, month, day+days, 0, m.To, 0, 0, time.UTC)
	return wallClockInZone(zone, from), wallClockInZone(zone, to), m.Days[from.Weekday()]
}

// wallClockInZone returns the first instant at which the clocks of a zone show the date and time that clock shows in
// UTC. A time that the clocks skip is delayed by as much as they are put forward, as for jobs (SCH-15). time.Date
// leaves both cases unspecified.
func wallClockInZone(zone *time.Location, clock time.Time) time.Time {
	offset := func(t time.Time) time.Duration {
		_, seconds := t.In(zone).Zone()
		return time.Duration(seconds) * time.Second
	}

	before := offset(clock.AddDate(0, 0, -1))
	if after := offset(clock.Add(-before)); offset(clock.Add(-after)) == after {
		return clock.Add(-after)
	}

	return clock.Add(-before)
}
