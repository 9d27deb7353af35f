package explore

import (
	"math/rand/v2"
	"time"

	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/simulator/scenario"
)

// randomDurations are the possible lengths of pauses and outages. They lie around the times after which the manager
// acts.
var durations = []time.Duration{
	2 * time.Second, 10 * time.Second, 40 * time.Second, 2 * time.Minute, 6 * time.Minute, 12 * time.Minute, time.Hour,
}

// storyGenerator chooses the episodes of one story at random.
type dice struct {
	*subject
	*rand.Rand
	story  story
	harmed bool // the story has a fault that needs a repair
}

// randomStory returns the random story with the given number. The result depends only on that number and on the seed.
func (s *subject) random(number int) story {
	d := &dice{subject: s, Rand: rand.New(rand.NewPCG(s.simulation.Seed, uint64(number)))}
	draws := []func() episode{d.load, d.load, d.load, d.outage, d.outage, d.damage, d.push, d.job}
	for range 3 + d.IntN(4) {
		if e := pick(d, draws)(); e.steps != nil {
			d.story.episodes = append(d.story.episodes, e, pause(pick(d, durations)))
		}
	}

	return d.story
}

// pick returns a random element of list, or the zero value if the list is empty.
func pick[T any](d *dice, list []T) (one T) {
	if len(list) == 0 {
		return one
	}
	return list[d.IntN(len(list))]
}

func (d *dice) load() episode {
	q := pick(d, d.loads())
	if q == nil {
		return episode{}
	}

	value := round(pick(d, q.thresholds())*d.Float64()*2, 3)
	l := d.shared(q, round(value*pick(d, d.counts(q)), 3))
	path := pick(d, d.paths[q.component])
	n := d.IntN(8)
	switch {
	case n == 0:
		return d.blindness(q, pick(d, durations))
	case n == 1:
		l = d.even(q, value)
	case n == 2 && path != "":
		l = q.loadAt(path, value)
	case n == 3:
		l.Over = pick(d, durations)
		return episodeOf(l, scenario.Run{For: l.Over})
	}

	return episodeOf(l)
}

// randomInstance returns the path of a random software instance, or "" if there is none.
func (d *dice) anyInstance() string { return pick(d, d.paths[pick(d, d.software)]) }

func (d *dice) outage() episode {
	path := d.anyInstance()
	if path == "" {
		return episode{}
	}

	m := d.machineOf(path)

	if d.IntN(5) == 0 {
		return pick(d, d.lostDisks(m))
	}

	return outage(pick(d, []fault.Fault{
		fault.Crash{Machine: m},
		fault.Pause{Machine: m},
		fault.Partition{Machine: m},
		fault.Kill{Machine: m},
		fault.Delay{Machine: m, By: 5 * time.Second},
		fault.Slow{Path: m, Factor: 10},
		fault.StopBroker{},
	}), pick(d, durations))
}

// randomDamage returns a fault that needs a repair. A second such fault counts as hopeless, because the manager may
// then rightly refuse to repair.
func (d *dice) damage() episode {
	path := d.anyInstance()
	if path == "" {
		return episode{}
	}

	m := d.machineOf(path)
	e := pick(d, []episode{d.death(m), d.destruction(m), d.failedStart(path, d.tries(path)), pick(d, d.illnesses())})
	e.hopeless = e.hopeless || d.harmed
	d.harmed = true

	return e
}

func (d *dice) push() episode {
	if len(d.software) == 0 {
		return episode{}
	}
	return push(pick(d, d.software))
}

// randomJobPause returns a pause that lasts until a job is about to run, so that the next episode coincides with the
// job or follows it.
func (d *dice) job() episode {
	past := d.story.duration()
	if len(d.jobs) == 0 || past > day {
		return episode{}
	}
	return d.until(pick(d, d.jobs), past, pick(d, durations[:4]))
}
