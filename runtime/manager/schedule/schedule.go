// Package schedule decides when the jobs of an application run.
//
// It is deterministic: the caller passes the time, and runs the commands of the jobs that it gets back. Jobs without a
// time zone follow the location of that time.
package schedule

import (
	"maps"
	"slices"
	"time"

	"github.com/roboconf/workbench/model/job"
)

// maxDelay is how late a run may begin because the process was busy or restarted. After that time, the run counts as
// missed (SCH-5).
const maxDelay = time.Minute

// State is what is remembered about the jobs of an application. The zero State knows no job.
type State struct {
	Records map[string]Record // by the ID of the job
}

// Record is what is remembered about one job.
type Record struct {
	// Times is the schedule that the record applies to. A job with a different schedule counts as new.
	Times string
	// Until is the time up to which all runs are decided: they were started, were skipped, or were due before the job
	// was known.
	Until time.Time
}

// Due returns the jobs that must run now, and the jobs that are skipped because busy reports that their previous run
// has not finished (SCH-4). It must be called at the time that Wake returned; earlier calls do no harm.
func (s *State) Due(jobs []job.Job, now time.Time, busy func(id string) bool) (run, skipped []job.Job) {
	s.Forget(jobs)

	for _, j := range jobs {
		switch {
		case !j.Enabled:
			// A disabled job never runs.
		case !s.hasValidRecord(j, now):
			s.markDecided(j, now)
		case !hasRunBetween(j, s.Records[j.ID].Until, now):
			// No run is due.
		default:
			missed := !hasRunBetween(j, now.Add(-maxDelay), now)
			s.markDecided(j, now)
			switch {
			case missed && !j.CatchUp:
				// The missed run is dropped.
			case busy(j.ID):
				skipped = append(skipped, j)
			default:
				run = append(run, j)
			}
		}
	}

	return run, skipped
}

// Wake returns when Due must be called next. It returns now if a job is new, changed or gone, and the zero time if no
// call is needed.
func (s *State) Wake(jobs []job.Job, now time.Time) (next time.Time) {
	enabled := 0
	for _, j := range jobs {
		if !j.Enabled {
			continue
		}

		enabled++

		if !s.hasValidRecord(j, now) {
			return now
		}

		at, ok := j.Schedule.Next(s.Records[j.ID].Until.In(now.Location()))
		isEarliest := next.IsZero() || at.Before(next)
		if ok && isEarliest {
			next = at
		}
	}

	if len(s.Records) > enabled {
		return now
	}

	return next
}

// Next returns when a job runs next. It reports false if the job never runs again.
func Next(j job.Job, now time.Time) (time.Time, bool) {
	if !j.Enabled {
		return time.Time{}, false
	}
	return j.Schedule.Next(now)
}

// Forget removes the records of all jobs that are not in the list. It also removes the records of disabled jobs, so
// that the runs that are due while a job is disabled do not count as missed (SCH-6).
func (s *State) Forget(jobs []job.Job) {
	maps.DeleteFunc(s.Records, func(id string, _ Record) bool {
		return !slices.ContainsFunc(jobs, func(j job.Job) bool { return j.ID == id && j.Enabled })
	})
}

// Clone returns a copy that shares nothing with the original.
func (s State) Clone() State { return State{Records: maps.Clone(s.Records)} }

// hasValidRecord reports whether a job has a record that can be used. A record cannot be used if the schedule has
// changed. It also cannot be used if the clock was set back by more than a small correction, because the job would not
// run until the clock shows the old time again.
func (s *State) hasValidRecord(j job.Job, now time.Time) bool {
	r, ok := s.Records[j.ID]
	isSameSchedule := ok && r.Times == j.Schedule.String()
	return isSameSchedule && !r.Until.After(now.Add(maxDelay))
}

// markDecided records that all runs of a job up to now are decided.
func (s *State) markDecided(j job.Job, now time.Time) {
	if s.Records == nil {
		s.Records = map[string]Record{}
	}
	s.Records[j.ID] = Record{Times: j.Schedule.String(), Until: now}
}

// hasRunBetween reports whether a job has a scheduled run that is later than after, but not later than now.
func hasRunBetween(j job.Job, after, now time.Time) bool {
	next, ok := j.Schedule.Next(after.In(now.Location()))
	return ok && !next.After(now)
}
