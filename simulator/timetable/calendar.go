package timetable

import (
	"slices"
	"time"
)

const (
	day   = 24 * time.Hour
	week  = 7 * day
	year  = 365 * day
	month = year / 12

	// horizon is how far the calendar is followed. It has whole weeks, and shows a yearly job twice.
	horizon = 105 * week
	// maxRuns ends the calendar earlier if jobs run very often.
	maxRuns = 100_000
)

// calendar is the state of followCalendar.
type calendar struct {
	state     *state
	busyUntil time.Time // commands run one after the other

	culprit *Schedule // the job that has begun the current outage; nil while requests succeed
	since   time.Time // when the current outage began, or the last one ended

	downtime      map[*Schedule]time.Duration
	longestUptime time.Duration // between two outages that last from one job to another
	restored      bool          // such an outage has ended
}

// followCalendar goes through the runs of the jobs in their order, and fills in the outages of their schedules. It
// returns the longest time from a job that restores the service to one that ends it, or 0 if there is no such time.
func followCalendar(sim *simulations, schedules []*Schedule, begin time.Time) (longestUptime time.Duration) {
	if len(schedules) == 0 {
		return 0
	}

	c := &calendar{state: sim.deployed(), downtime: map[*Schedule]time.Duration{}}
	never := begin.Add(horizon)
	nextRun := func(s *Schedule, after time.Time) time.Time {
		if at, ok := s.job.Schedule.Next(after.In(begin.Location())); ok && at.Before(never) {
			return at
		}
		return never
	}

	due := make([]time.Time, len(schedules))
	for k, s := range schedules {
		due[k] = nextRun(s, begin)
	}

	end := slices.MinFunc(due, time.Time.Compare)
	for runs := 0; runs < maxRuns && end.Before(never); runs++ {
		k := slices.IndexFunc(due, end.Equal)
		t := sim.run(c.state, schedules[k])
		if t.next == nil {
			markUnknown(schedules)
			return 0
		}

		c.apply(schedules[k], t, end)
		due[k] = nextRun(schedules[k], c.busyUntil) // a run is skipped while the previous one continues (SCH-4)
		end = slices.MinFunc(due, time.Time.Compare)
	}

	c.finish(schedules, begin, end)
	return c.longestUptime
}

func markUnknown(schedules []*Schedule) {
	for _, s := range schedules {
		s.Outage = nil
		s.Restores = false
		s.Unknown = true
	}
}

// apply accounts for a run that is due at the given time.
func (c *calendar) apply(s *Schedule, t transition, at time.Time) {
	if at.Before(c.busyUntil) {
		at = c.busyUntil
	}

	c.busyUntil = at.Add(t.Took)
	c.state = t.next

	switch {
	case c.culprit == nil && t.Down:
		if c.restored {
			c.longestUptime = max(c.longestUptime, at.Sub(c.since), time.Second)
		}
		c.culprit = s
		c.since = at

	case c.culprit == nil && t.Downtime > 0:
		c.addOutage(s, t.Downtime)

	case c.culprit != nil && !t.Down:
		end := at.Add(t.Downtime)
		outage := c.addOutage(c.culprit, end.Sub(c.since))
		if !slices.Contains(outage.Until, s.Name) {
			outage.Until = append(outage.Until, s.Name)
		}

		s.Restores = true
		c.restored = true
		c.culprit = nil
		c.since = end
	}
}

// addOutage adds an outage to those of a schedule, and returns their summary.
func (c *calendar) addOutage(s *Schedule, d time.Duration) *Outage {
	if s.Outage == nil {
		s.Outage = &Outage{Shortest: d.Seconds()}
	}

	s.Outage.Shortest = min(s.Outage.Shortest, d.Seconds())
	s.Outage.Longest = max(s.Outage.Longest, d.Seconds())
	c.downtime[s] += d

	return s.Outage
}

// finish accounts for the outage that continues at the end of the calendar, and computes the shares.
func (c *calendar) finish(schedules []*Schedule, begin, end time.Time) {
	if c.culprit != nil {
		open := max(end.Sub(c.since), 0)
		mayRestore := func(s *Schedule) bool {
			_, runs := s.job.Schedule.Next(end)
			return s.Restores && runs
		}

		if c.culprit.Outage == nil || !slices.ContainsFunc(schedules, mayRestore) {
			c.addOutage(c.culprit, open).Lasting = true
		} else {
			c.downtime[c.culprit] += open
		}
	}

	for _, s := range schedules {
		if s.Outage != nil {
			s.Outage.Share = min(c.downtime[s].Seconds()/end.Sub(begin).Seconds(), 1)
		}
	}
}
