package explore

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
)

// directedStories returns the stories that are derived from the application's files, without duplicates. The families
// of stories are interleaved, so that a short search plays some of each. Each family begins with its simplest story,
// and slow stories come last.
func (s *subject) directedStories() (list []story) {
	families := [][]story{
		s.bandStories(), s.levelStories(), s.unevenStories(), s.waveStories(), s.jobStories(), s.deathStories(),
		s.outageStories(), s.repairStories(), s.pushStories(), s.replayStories(),
		s.scalingStories(), s.triggerStories(), s.gateStories(), s.seasonStories(), s.singleRunStories(),
	}

	for k := 0; slices.ContainsFunc(families, func(f []story) bool { return k < len(f) }); k++ {
		for _, f := range families {
			if k < len(f) {
				list = append(list, f[k])
			}
		}
	}

	list = slices.Concat(list, s.disturbedStories(), s.sweepStories())
	slices.SortStableFunc(list, func(a, b story) int { return cmp.Compare(s.busyWeeks(a), s.busyWeeks(b)) })

	seen := map[string]bool{}
	return slices.DeleteFunc(list, func(st story) (twice bool) {
		key := fmt.Sprint(st.steps(), st.long, st.regrown, st.begin, st.claim)
		twice = seen[key]
		seen[key] = true
		return twice
	})
}

// busyWeeks returns how many whole weeks a story lasts. It returns 0 for a story without episodes, because idle time is
// cheap to simulate.
func (s *subject) busyWeeks(st story) int {
	if len(st.episodes) == 0 {
		return 0
	}
	adapt, observe := s.periods(st)
	return int((st.duration() + adapt + observe) / week)
}

func loadStory(loads ...scenario.Load) (st story) {
	for _, l := range loads {
		st.episodes = append(st.episodes, episodeOf(l))
	}
	return st
}

// scalingQuantities returns the quantities in response to which rules change the number of instances.
func (s *subject) scalingQuantities() []*quantity {
	return slices.DeleteFunc(s.loadQuantities(), func(q *quantity) bool { return q.sharer == "" })
}

// bandStories returns stories with the loads at which the instances are busy, but become idle once a few more are
// added.
func (s *subject) bandStories() (list []story) {
	for _, q := range s.scalingQuantities() {
		for _, total := range s.bandLoads(q) {
			list = append(list, loadStory(s.sharedLoad(q, total)))
		}
	}
	return list
}

// sweepStories returns stories with all other shared loads that lead to different events.
func (s *subject) sweepStories() (list []story) {
	for _, q := range s.scalingQuantities() {
		for _, total := range q.distinctLevels(s.instanceCounts(q)...) {
			list = append(list, loadStory(s.sharedLoad(q, total)))
		}
	}
	return list
}

// levelStories returns stories with constant values that adding instances does not change: first for each quantity
// alone, and then for pairs of quantities.
func (s *subject) levelStories() (list []story) {
	var all []scenario.Load
	for _, q := range s.loadQuantities() {
		for _, value := range q.distinctLevels(1) {
			all = append(all, s.constantLoad(q, value))
		}
	}

	for _, q := range s.quantities {
		for _, c := range q.switches {
			if l := q.raisingLoad(c); fitsInScenario(l) {
				all = append(all, l)
			}
		}
	}

	for _, l := range all {
		list = append(list, loadStory(l))
	}

	for _, q := range s.scalingQuantities() {
		all = append(all, s.overload(q))
	}

	for k, a := range all {
		for _, b := range all[k+1:] {
			if a.Of != b.Of || a.Name != b.Name {
				list = append(list, loadStory(a, b))
			}
		}
	}

	return list
}

// overload returns a shared load that is too high for the instances that the files declare.
func (s *subject) overload(q *quantity) scenario.Load {
	declared, _ := s.instanceRange(q)
	return s.sharedLoad(q, roundToDigits(q.high()*float64(declared), 6))
}

// unevenStories returns stories in which one instance has a different load than the others.
func (s *subject) unevenStories() (list []story) {
	for _, q := range s.loadQuantities() {
		for _, path := range s.faultTargets(q.component) {
			if s.constantLoad(q, 0).Of == path {
				continue
			}

			heavy := roundToDigits(q.high()*float64(len(s.paths[q.component])), 6) // it lifts the mean too
			list = append(list,
				loadStory(q.load(q.low()), q.loadAt(path, q.high())),
				loadStory(q.load(q.high()), q.loadAt(path, q.low())),
				loadStory(q.load(0), q.loadAt(path, q.high())), loadStory(q.load(0), q.loadAt(path, heavy)))
		}
	}

	return list
}

// waveStories returns stories with a load that rises and falls again, because some rules only remove what others have
// added, and stories with a load that falls and then returns.
func (s *subject) waveStories() (list []story) {
	rest := pause(s.adaptationTime())
	for _, q := range s.scalingQuantities() {
		low := episodeOf(s.constantLoad(q, q.low()))
		high := episodeOf(s.overload(q))
		again := storyOf(s.setAllTo(s.scalingQuantities(), (*quantity).low),
			rest, s.setAllTo(s.scalingQuantities(), (*quantity).high))
		if q.grows && !slices.ContainsFunc(s.jobs, func(j timedJob) bool { return j.stops && !j.starts }) {
			again.regrown = q.sharer
		}
		list = append(list, again, storyOf(high, rest, low), storyOf(high, rest, s.probeOutage(q, time.Hour)))
	}

	return list
}

// jobStories returns stories that last until all jobs have recurred, without a load and under loads, and stories in
// which a start fails during a job.
func (s *subject) jobStories() []story {
	list := []story{{long: s.cycle > 0}}
	for _, q := range s.scalingQuantities() {
		for _, l := range []scenario.Load{s.constantLoad(q, q.low()), s.overload(q), s.constantLoad(q, q.high())} {
			list = append(list, story{episodes: []episode{episodeOf(l)}, long: s.cycle > 0})
		}
	}

	for _, j := range s.jobs {
		for _, component := range s.software {
			path := s.paths[component][0]
			touches := func(named string) bool { return strings.HasPrefix(path+"/", named+"/") }
			if j.starts && slices.ContainsFunc(j.namedPaths, touches) {
				e := episodeOf(failStartStep(path, s.failuresToGiveUp(path)))
				e.hopeless = !s.app.Graph.Policy(component).Job && s.failedStart(path, 1).hopeless
				list = append(list, storyOf(e, s.pauseUntilJob(j, 0, 0)))
			}
		}
	}

	return list
}

// pauseUntilJob returns a pause that lasts until the time before ahead of the next run of a job. elapsed is how long
// the story has already lasted.
func (s *subject) pauseUntilJob(j timedJob, elapsed, before time.Duration) episode {
	from := simulator.Epoch.Add(s.startedAt + elapsed + before)
	return pause(max(j.nextRun(from).Sub(from).Truncate(time.Second), time.Second))
}

// deathStories returns stories in which a machine crashes for good, or is destroyed.
func (s *subject) deathStories() (list []story) {
	for _, machine := range s.faultMachines() {
		list = append(list, storyOf(s.death(machine)), storyOf(s.destruction(machine)))
	}
	return list
}

// outageStories returns stories with temporary faults, some shorter and some longer than the time after which a machine
// counts as dead.
func (s *subject) outageStories() (list []story) {
	long := 10*time.Minute + s.maxRuleDelay
	for _, machine := range s.faultMachines() {
		list = append(list, storyOf(outage(fault.Crash{Machine: machine}, 2*time.Minute)),
			storyOf(outage(fault.Partition{Machine: machine}, long)))
	}
	return append(list, storyOf(outage(fault.StopBroker{}, long)))
}

// replayStories returns stories in which a machine comes back with an empty disk.
func (s *subject) replayStories() (list []story) {
	for _, machine := range s.faultMachines() {
		for _, e := range s.diskLossEpisodes(machine) {
			list = append(list, storyOf(e))
		}
	}
	return list
}

// repairStories returns stories in which an instance is unhealthy, or fails to start.
func (s *subject) repairStories() (list []story) {
	for _, e := range s.unhealthyEpisodes() {
		list = append(list, storyOf(e))
	}

	for _, component := range s.software {
		path := s.paths[component][0]
		list = append(list, storyOf(s.failedStart(path, endlessFailures)),
			storyOf(s.failedStart(path, s.failuresToGiveUp(path))))
	}

	return list
}

func pushEpisode(component string) episode { return episodeOf(scenario.Push{Component: component}) }

func (s *subject) pushStories() (list []story) {
	for _, component := range s.software {
		list = append(list, story{episodes: []episode{pushEpisode(component)}, pushed: component})
	}
	return list
}

// disturbedStories returns stories in which a machine dies, or a release is pushed, while rules are adapting to a load
// or when a job runs.
func (s *subject) disturbedStories() (list []story) {
	for _, q := range s.scalingQuantities() {
		for _, l := range []scenario.Load{s.constantLoad(q, q.low()), s.overload(q)} {
			for _, machine := range s.faultMachines() {
				list = append(list, storyOf(episodeOf(l), pause(time.Minute), s.death(machine)))
			}
			list = append(list, storyOf(episodeOf(l), pause(time.Minute), pushEpisode(q.sharer)))
		}
	}

	for _, j := range s.jobs {
		for _, machine := range s.faultMachines() {
			list = append(list, storyOf(s.death(machine), s.pauseUntilJob(j, 0, 0)))
		}

		for _, component := range s.software {
			list = append(list, storyOf(s.pauseUntilJob(j, 0, time.Second), pushEpisode(component)))
		}
	}

	return list
}
