package schedule

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model/cron"
	"github.com/roboconf/workbench/model/job"
)

// world runs jobs in virtual time.
type world struct {
	t    *testing.T
	zone *time.Location
	now  time.Time
	jobs []job.Job
	busy bool
	State
	log []string
}

// at lets the manager run until a time such as "5 20:00:30", on the 5th of the month.
func (w *world) at(clock string) {
	end := w.time(clock)
	for range 10_000 {
		next := w.Wake(w.jobs, w.now)
		if next.IsZero() || next.After(end) {
			w.now = end
			return
		}

		if next.After(w.now) {
			w.now = next.In(w.zone)
		}

		w.due()
	}

	w.t.Fatalf("the jobs never rest: %s", w.log[:10])
}

func (w *world) due() {
	run, skipped := w.Due(w.jobs, w.now, func(string) bool { return w.busy })
	for _, j := range run {
		w.log = append(w.log, w.now.Format("2 15:04 ")+j.ID)
	}

	for _, j := range skipped {
		w.log = append(w.log, w.now.Format("2 15:04 ")+j.ID+" skipped")
	}
}

// down lets time pass without the manager. Its memory is read again, in UTC.
func (w *world) down(clock string) {
	w.now = w.time(clock)
	for id, r := range w.Records {
		r.Until = r.Until.UTC()
		w.Records[id] = r
	}
}

func (w *world) time(clock string) time.Time {
	w.t.Helper()

	day, hour, _ := strings.Cut(clock, " ")
	at, err := time.ParseInLocation("2006-1-2 15:04:05",
		fmt.Sprintf("%d-%d-%s %s", w.now.Year(), w.now.Month(), day, hour), w.zone)
	if err != nil {
		w.t.Fatal(err)
	}

	return at
}

func daily(t *testing.T, id, expression string) job.Job {
	t.Helper()
	s, err := cron.Parse(expression, "")
	if err != nil {
		t.Fatal(err)
	}
	return job.Job{ID: id, Schedule: s, Enabled: true}
}

// SCH-4 to SCH-6.
func TestDue(t *testing.T) {
	for _, test := range []struct {
		name string
		do   func(w *world)
		want string
	}{
		{"each day", func(w *world) { w.at("8 12:00:00") }, "5 20:00 a, 6 20:00 a, 7 20:00 a"},
		{"not for a time before it was known", func(w *world) {
			w.now = w.time("5 20:00:10")
			w.at("5 23:00:00")
		}, ""},
		{"skipped while the previous run goes on", func(w *world) {
			w.at("5 21:00:00")
			w.busy = true
			w.at("7 21:00:00")
			w.busy = false
			w.at("8 21:00:00")
		}, "5 20:00 a, 6 20:00 a skipped, 7 20:00 a skipped, 8 20:00 a"},
		{"missed runs are dropped", func(w *world) {
			w.at("5 21:00:00")
			w.down("8 12:00:00")
			w.at("8 21:00:00")
		}, "5 20:00 a, 8 20:00 a"},
		{"one missed run is caught up", func(w *world) {
			w.jobs[0].CatchUp = true
			w.at("5 21:00:00")
			w.down("8 12:00:00")
			w.at("8 21:00:00")
		}, "5 20:00 a, 8 12:00 a, 8 20:00 a"},
		{"nothing to catch up", func(w *world) {
			w.jobs[0].CatchUp = true
			w.at("5 21:00:00")
			w.down("6 12:00:00")
			w.at("6 13:00:00")
		}, "5 20:00 a"},
		{"a short restart is no miss", func(w *world) {
			w.at("5 19:59:50")
			w.down("5 20:00:40")
			w.at("5 21:00:00")
		}, "5 20:00 a"},
		{"an earlier call does no harm", func(w *world) {
			w.at("5 19:59:59")
			w.due()
			w.at("5 20:00:01")
			w.due()
		}, "5 20:00 a"},
		{"a changed time counts from now on", func(w *world) {
			w.jobs[0].CatchUp = true
			w.at("5 12:00:00")
			w.jobs[0].Schedule = daily(t, "", "0 0 11 * * ?").Schedule
			w.at("6 12:00:00")
		}, "6 11:00 a"},
		{"suspended", func(w *world) {
			w.jobs[0].CatchUp = true
			w.at("5 12:00:00")
			w.jobs[0].Enabled = false
			w.at("7 12:00:00")
			w.jobs[0].Enabled = true
			w.at("7 21:00:00")
		}, "7 20:00 a"},
		{"removed and added again", func(w *world) {
			w.jobs[0].CatchUp = true
			all := w.jobs
			w.at("5 12:00:00")
			w.jobs = nil
			w.at("7 12:00:00")
			w.jobs = all
			w.at("7 21:00:00")
		}, "7 20:00 a"},
		{"the clock was wrong", func(w *world) {
			w.at("25 21:00:00")
			w.log = nil
			w.now = w.time("5 12:00:00")
			w.at("6 12:00:00")
		}, "5 20:00 a"},
		{"the clock is corrected by a second", func(w *world) {
			w.at("5 20:00:00")
			w.now = w.time("5 19:59:59")
			w.at("5 21:00:00")
		}, "5 20:00 a"},
		{"several jobs", func(w *world) {
			w.jobs = append(w.jobs, daily(t, "b", "0 0 8,20 * * ?"))
			w.at("6 12:00:00")
		}, "5 08:00 b, 5 20:00 a, 5 20:00 b, 6 08:00 b"},
		{"daylight saving", func(w *world) { // on the 28th, 2:30 does not exist
			w.jobs = []job.Job{daily(t, "a", "0 30 2 * * ?")}
			w.now = w.time("27 00:00:00")
			w.at("30 00:00:00")
		}, "27 02:30 a, 28 03:30 a, 29 02:30 a"},
	} {
		t.Run(test.name, func(t *testing.T) {
			paris, err := time.LoadLocation("Europe/Paris")
			if err != nil {
				t.Fatal(err)
			}

			w := &world{
				t:    t,
				zone: paris,
				now:  time.Date(2027, 3, 5, 0, 0, 0, 0, paris),
				jobs: []job.Job{daily(t, "a", "0 0 20 * * ?")},
			}

			test.do(w)
			if got := strings.Join(w.log, ", "); got != test.want {
				t.Errorf("got %s", got)
			}
		})
	}
}

func TestNever(t *testing.T) {
	now := time.Date(2027, 3, 5, 0, 0, 0, 0, time.UTC)
	var s State
	over := daily(t, "over", "0 0 0 1 1 ? 2020")
	suspended := daily(t, "suspended", "0 0 20 * * ?")
	suspended.Enabled = false

	jobs := []job.Job{over, suspended}
	s.Due(jobs, now, nil)
	if at := s.Wake(jobs, now); !at.IsZero() {
		t.Errorf("wakes at %s", at)
	}

	for _, j := range jobs {
		if at, ok := Next(j, now); ok {
			t.Errorf("%s runs at %s", j.ID, at)
		}
	}
}

func TestCloneSharesNothing(t *testing.T) {
	now := time.Date(2027, 3, 5, 0, 0, 0, 0, time.UTC)
	jobs := []job.Job{daily(t, "a", "0 0 20 * * ?")}
	var s State
	s.Due(jobs, now, nil)

	c := s.Clone()
	c.Forget(nil)
	if len(s.Records) != 1 {
		t.Errorf("the original became %v", s)
	}
}
