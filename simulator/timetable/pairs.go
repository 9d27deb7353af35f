package timetable

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/cron"
)

const (
	// longWeekend is how long a job may go on stopping what is already stopped. A daily stop fits a start on four or
	// more days of the week. The extra hours allow for repeated stops in one evening, and for summer time.
	longWeekend = 3*day + 6*time.Hour
	// shortestOpening is the least time for which anyone would open a site each day.
	shortestOpening = time.Hour
)

// pair is a job that leaves programs stopped, with the jobs that start them again.
type pair struct {
	stop   *Schedule
	starts []*Schedule
	// others are the other jobs that stop what these jobs start, such as a stop for a holiday.
	others []*Schedule
}

// findPairs returns a pair for each job whose stops another job undoes.
func findPairs(sim *simulations, schedules []*Schedule) (pairs []pair) {
	for _, stop := range schedules {
		stopped := sim.run(sim.deployed(), stop).next
		if stopped == nil || stopped.stopped == nil {
			continue
		}

		p := pair{stop: stop}
		for _, start := range schedules {
			after := sim.run(stopped, start).next
			runsAgain := func(path string) bool { return !slices.Contains(after.stopped, path) }
			if start != stop && after != nil && slices.ContainsFunc(stopped.stopped, runsAgain) {
				p.starts = append(p.starts, start)
			}
		}

		if p.starts != nil {
			pairs = append(pairs, p)
		}
	}

	for k, p := range pairs {
		for _, other := range pairs {
			sharesStart := slices.ContainsFunc(other.starts, func(s *Schedule) bool { return slices.Contains(p.starts, s) })
			if other.stop != p.stop && sharesStart {
				pairs[k].others = append(pairs[k].others, other.stop)
			}
		}
	}

	return pairs
}

func (p pair) files() []string {
	files := []string{p.stop.File}
	for _, s := range p.starts {
		files = append(files, s.File)
	}
	return files
}

// check returns the first mistake of a pair, or the zero value.
func (p pair) check(begin time.Time, longestUptime time.Duration) Mistake {
	start := slices.MinFunc(p.starts, func(a, b *Schedule) int { return int(scaleOf(a) - scaleOf(b)) })
	m := Mistake{Files: p.files(), Harmful: p.stop.Outage != nil}
	times := i18n.Textf("%s stops instances %s, and %s starts them %s", p.stop.Name, p.stop.When, start.Name, start.When)

	switch {
	case p.stopsInVain(begin) || (scaleOf(p.stop) == cron.Hourly && scaleOf(start) > cron.Hourly):
		m.Text = i18n.Textf("the stop and the start have different periods: %s", times)
		m.Cure = periodCure(p.stop, start)

	case m.Harmful && longestUptime > 0 && longestUptime < shortestOpening && scaleOf(start) > cron.Hourly:
		m.Text = i18n.Textf("the application only runs for about %s at a time: %s", span(longestUptime.Seconds()), times)
		m.Cure = "check the order of the two times, and write the minute before the hour: 0 7 * * * is 07:00"

	case !p.sharesScale():
		m.Text = i18n.Textf("the stop and the start have different periods: %s", times)
		m.Cure = periodCure(p.stop, start)
		m.Harmful = false

	case !haveSameClock(p.stop, start, begin):
		m.Text = i18n.Textf("the stop and the start have different time zones: %s", times)
		m.Cure = "give both schedules the same time-zone"
		m.Harmful = false

	default:
		return Mistake{}
	}

	if m.Harmful {
		m.Text = i18n.Textf("%s; %s", m.Text, p.stop.outageWords())
	}

	return m
}

// scaleOf returns the period of a schedule, but does not tell apart the periods that go well together.
func scaleOf(s *Schedule) cron.Period {
	period := s.job.Schedule.Period()
	if period == cron.Weekly {
		return cron.Daily
	}

	return max(period, cron.Hourly)
}

// sharesScale reports whether some stop and some start have a similar period.
func (p pair) sharesScale() bool {
	return slices.ContainsFunc(append([]*Schedule{p.stop}, p.others...), func(stop *Schedule) bool {
		return slices.ContainsFunc(p.starts, func(start *Schedule) bool { return scaleOf(start) == scaleOf(stop) })
	})
}

// stopsInVain reports whether the stop keeps running for longer than a long weekend without a start in between. Its
// author has then expected the programs to be running.
func (p pair) stopsInVain(begin time.Time) bool {
	never := begin.Add(2 * horizon)
	at, more := p.stop.job.Schedule.Next(begin)
	for runs := 0; more && runs < maxRuns && at.Before(begin.Add(horizon)); runs++ {
		started := never
		for _, s := range p.starts {
			if next, ok := s.job.Schedule.Next(at.In(begin.Location())); ok && next.Before(started) {
				started = next
			}
		}

		later, ok := p.stop.job.Schedule.Next(at.Add(longWeekend))
		if ok && later.Before(started) {
			return true
		}

		at, more = p.stop.job.Schedule.Next(started.In(begin.Location()))
	}

	return false
}

// periodCure returns advice for a stop and a start whose periods do not fit.
func periodCure(stop, start *Schedule) i18n.Text {
	for _, s := range []*Schedule{stop, start} {
		if cure := notationCure(s); cure != "" {
			return cure
		}
	}

	return "give both schedules the same days; the fields are minute, hour, day of the month, month and day of the " +
		"week, so Monday to Friday at 07:00 is 0 7 * * 1-5"
}

// haveSameClock reports whether two schedules read the same time from their clocks, in winter and in summer.
func haveSameClock(a, b *Schedule, begin time.Time) bool {
	offset := func(s *Schedule, at time.Time) int {
		if zone := s.job.Schedule.Location(); zone != nil {
			at = at.In(zone)
		}

		_, seconds := at.Zone()
		return seconds
	}

	summer := begin.Add(year / 2)
	return offset(a, begin) == offset(b, begin) && offset(a, summer) == offset(b, summer)
}
