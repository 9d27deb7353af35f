package rule

import (
	"cmp"
	"time"
)

// Scaling is the command without a file that a rule with a Scale runs.
const Scaling = "@scale"

// Scale keeps the mean of a measured quantity near a target, by the number of instances of a component.
type Scale struct {
	Component Word
	Min, Max  int
	Quantity  Word
	Target    float64
	Minimums  []Minimum
	// ShrinkAfter is how long the need must be lower before an instance is removed; 0 for the default.
	ShrinkAfter time.Duration
}

// Minimum is a least number of instances at some time of the day.
type Minimum struct {
	Count int
	// From and To are minutes after midnight on the clock. A To that is not after From belongs to the next day.
	From, To int
	Days     [7]bool        // on which it begins, by time.Weekday
	Zone     *time.Location // nil for the zone of the time that is asked about, as with jobs
}

// Least returns the least number of instances at a time.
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

// NextChange returns when a minimum begins or ends next; zero if there are none.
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

// period returns when the minimum begins and ends, some days after that of a time; false if not on that day.
func (m Minimum) period(now time.Time, days int) (from, to time.Time, ok bool) {
	zone := cmp.Or(m.Zone, now.Location())
	year, month, day := now.In(zone).Date()
	from = time.Date(year, month, day+days, 0, m.From, 0, 0, time.UTC)

	if m.To <= m.From {
		day++
	}

	to = time.Date(year, month, day+days, 0, m.To, 0, 0, time.UTC)
	return shownIn(zone, from), shownIn(zone, to), m.Days[from.Weekday()]
}

// shownIn returns when the clocks of a zone first show what a clock in UTC shows. A time that they skip is as much
// later as they are put forward, as for jobs (SCH-15). time.Date leaves both cases open.
func shownIn(zone *time.Location, clock time.Time) time.Time {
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
