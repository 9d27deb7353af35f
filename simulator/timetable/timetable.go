// Package timetable works out what the schedules of an application do to its users over the course of a year.
//
// Simulating a whole year would take too long. Instead, each command is simulated once for each state in which a run
// can find the application, and the calendar is followed with those results.
package timetable

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/job"
)

// Outcome is the result of simulating one run of a job.
type Outcome struct {
	Stopped []string      // the sorted paths of the declared programs that do not run afterwards
	Took    time.Duration // how long the command runs
	// Downtime is how long requests fail during the run, and Down is true if they still fail afterwards.
	Downtime time.Duration
	Down     bool
}

// Input has the jobs of an application, and a way to simulate them.
type Input struct {
	Jobs []job.Job
	// Changes reports whether the command of a job can change instances. Other jobs are not simulated.
	Changes func(job.Job) bool
	// Play deploys the application, runs the jobs one after the other, and returns the outcome of the last one. It
	// returns false if the outcome cannot be determined.
	Play func(jobs []job.Job) (Outcome, bool)
	// Begin is the time at which the application is deployed.
	Begin time.Time
}

// Report describes all schedules of an application.
type Report struct {
	Schedules []Schedule
	Mistakes  []Mistake
}

// Schedule says when a job runs, and what users lose by it.
type Schedule struct {
	Name     string    `json:"name"`
	File     string    `json:"file"`
	Cron     string    `json:"cron"`
	When     i18n.Text `json:"when"`
	Disabled bool      `json:"disabled,omitempty"`
	// Outage is nil if the job makes no request fail, or if Unknown is set.
	Outage *Outage `json:"outage,omitempty"`
	// Restores is true if the job ends an outage that another one has begun.
	Restores bool `json:"restores,omitempty"`
	// Unknown is true if the effect of the job could not be simulated.
	Unknown bool `json:"unknown,omitempty"`

	job job.Job
}

// Outage sums up the times at which requests fail because of one job.
type Outage struct {
	Shortest float64 `json:"shortestSeconds"`
	Longest  float64 `json:"longestSeconds"`
	Share    float64 `json:"share"` // the fraction of all time
	// Until has the names of the other jobs that end these outages.
	Until []string `json:"until,omitempty"`
	// Lasting is true if an outage begins that no job ends.
	Lasting bool `json:"lasting,omitempty"`
}

// Mistake is a schedule, or a pair of schedules, that probably does not do what its author has meant.
type Mistake struct {
	Text  i18n.Text `json:"text"`
	Cure  i18n.Text `json:"cure"`
	Files []string  `json:"sources"`
	// Harmful is true if users lose time by the schedules. Any other mistake is only a warning.
	Harmful bool `json:"-"`
}

// Analyze describes the schedules, and finds their mistakes. Harmful mistakes come first.
func Analyze(in Input) Report {
	var r Report
	for _, j := range in.Jobs {
		r.Schedules = append(r.Schedules, Schedule{
			Name: j.Name, File: job.Dir + "/" + j.ID + job.Ext, Cron: j.Schedule.String(), When: j.Schedule.Words(),
			Disabled: !j.Enabled, job: j,
		})
	}

	var enabled, changing []*Schedule
	for k := range r.Schedules {
		s := &r.Schedules[k]
		if _, runs := s.job.Schedule.Next(in.Begin); s.Disabled || !runs {
			continue
		}

		enabled = append(enabled, s)
		if in.Changes(s.job) {
			changing = append(changing, s)
		}
	}

	sim := newSimulations(in.Play)
	longestUptime := followCalendar(sim, changing, in.Begin)

	for _, s := range enabled {
		r.addMistake(checkAlone(s, in.Begin))
	}

	for _, p := range findPairs(sim, changing) {
		if !r.blames(p) {
			r.addMistake(p.check(in.Begin, longestUptime))
		}
	}

	slices.SortStableFunc(r.Mistakes, func(a, b Mistake) int { return a.rank() - b.rank() })
	return r
}

func (m Mistake) rank() int {
	if m.Harmful {
		return 0
	}
	return 1
}

// addMistake adds a mistake, unless it is the zero value.
func (r *Report) addMistake(m Mistake) {
	if m.Text != "" {
		r.Mistakes = append(r.Mistakes, m)
	}
}

// blames reports whether a harmful mistake is already known for a schedule of a pair. Further ones would only be its
// consequences.
func (r *Report) blames(p pair) bool {
	return slices.ContainsFunc(r.Mistakes, func(m Mistake) bool {
		return m.Harmful && slices.Contains(p.files(), m.Files[0])
	})
}

// Interrupts reports whether any schedule makes requests fail, or may do so.
func (r Report) Interrupts() bool {
	return slices.ContainsFunc(r.Schedules, func(s Schedule) bool { return s.Outage != nil || s.Unknown })
}

// Warnings returns the mistakes by which users lose no time.
func (r Report) Warnings() []Mistake {
	return slices.DeleteFunc(slices.Clone(r.Mistakes), func(m Mistake) bool { return m.Harmful })
}

// affectsUsers reports whether the time of the job decides when users can reach the application.
func (s *Schedule) affectsUsers() bool { return s.Outage != nil || s.Restores }
