package explore

import (
	"fmt"
	"slices"
	"time"

	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
)

// seasonOffsets lead from January to dates at which the offsets between time zones are different: one after all clocks
// have changed to summer time, and one after only those of North America have. They are whole weeks, so that the days
// of the week stay the same.
var seasonOffsets = []time.Duration{14 * week, 10 * week}

// leadInSteps returns the steps that let the time st.begin pass, with jobs suspended, before the application is
// deployed.
func (st story) leadInSteps() []scenario.Step {
	if st.begin == 0 {
		return nil
	}
	return []scenario.Step{
		scenario.Do{Op: manager.SetJob{Suspend: true}}, scenario.Run{For: st.begin}, scenario.Do{Op: manager.SetJob{}},
	}
}

// seasonStories returns stories that play the jobs again on dates at which summer time has shifted some of them
// relative to the others.
func (s *subject) seasonStories() (list []story) {
	distances := func(begin time.Duration) string {
		var all []time.Duration
		for _, j := range s.jobs {
			from := simulator.Epoch.Add(begin)
			all = append(all, (j.nextRun(from).Sub(s.jobs[0].nextRun(from))%day+day)%day)
		}
		return fmt.Sprint(all)
	}

	seen := []string{distances(0)}
	for _, begin := range seasonOffsets {
		if d := distances(begin); !slices.Contains(seen, d) {
			seen = append(seen, d)
			list = append(list, story{begin: begin, long: true, summer: true})
		}
	}

	return list
}

// singleRunStories returns stories that play the first run of each job that no other story waits for. Rare jobs that
// change instances are skipped if there are several, because they may depend on each other.
func (s *subject) singleRunStories() (list []story) {
	for _, j := range job.Of(s.app.Scripts) {
		at, some := j.Schedule.Next(simulator.Epoch.Add(s.startedAt + time.Hour))
		first := at.Sub(simulator.Epoch)
		if !j.Enabled || !some || first > scenario.Longest ||
			(len(s.rareJobs) > 1 && slices.Contains(s.rareJobs, j.Name)) ||
			slices.ContainsFunc(s.jobs, func(o timedJob) bool { return o.ID == j.ID }) {
			continue
		}

		var e effects
		s.addEffects(&e, j.Command)
		list = append(list, story{
			begin:    (first - s.startedAt - time.Hour).Truncate(time.Hour),
			episodes: []episode{pause(3*time.Hour + e.waits)},
			claim:    &claim{kind: Command, expect: scenario.ExpectCommands{}},
		})
	}

	return s.filterClaimStories(list)
}
