package explore

import (
	"math/rand/v2"
	"time"

	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/simulator/scenario"
)

// randomDurations are the possible lengths of pauses and outages. They lie around the times after which the manager
// acts.
var randomDurations = []time.Duration{
	2 * time.Second, 10 * time.Second, 40 * time.Second, 2 * time.Minute, 6 * time.Minute, 12 * time.Minute, time.Hour,
}

// storyGenerator chooses the episodes of one story at random.
type storyGenerator struct {
	*subject
	*rand.Rand
	story  story
	harmed bool // the story has a fault that needs a repair
}

// randomStory returns the random story with the given number. The result depends only on that number and on the seed.
func (s *subject) randomStory(number int) story {
	g := &storyGenerator{subject: s, Rand: rand.New(rand.NewPCG(s.simulation.Seed, uint64(number)))}
	draws := []func() episode{
		g.randomLoad, g.randomLoad, g.randomLoad, g.randomOutage,
		g.randomOutage, g.randomDamage, g.randomPush, g.randomJobPause,
	}
	for range 3 + g.IntN(4) {
		if e := pick(g, draws)(); e.steps != nil {
			g.story.episodes = append(g.story.episodes, e, pause(pick(g, randomDurations)))
		}
	}

	return g.story
}

// pick returns a random element of list, or the zero value if the list is empty.
func pick[T any](g *storyGenerator, list []T) (one T) {
	if len(list) == 0 {
		return one
	}
	return list[g.IntN(len(list))]
}

// randomLoad returns an episode that sets a random quantity to a value between zero and twice one of its thresholds, or
// that makes its probe fail for a while. The episode is empty if there is no quantity to load.
func (g *storyGenerator) randomLoad() episode {
	q := pick(g, g.loadQuantities())
	if q == nil {
		return episode{}
	}

	value := roundToDigits(pick(g, q.thresholds())*g.Float64()*2, 3)
	l := g.sharedLoad(q, roundToDigits(value*pick(g, g.instanceCounts(q)), 3))
	path := pick(g, g.paths[q.component])
	n := g.IntN(8)
	switch {
	case n == 0:
		return g.probeOutage(q, pick(g, randomDurations))
	case n == 1:
		l = g.constantLoad(q, value)
	case n == 2 && path != "":
		l = q.loadAt(path, value)
	case n == 3:
		l.Over = pick(g, randomDurations)
		return episodeOf(l, scenario.Run{For: l.Over})
	}

	return episodeOf(l)
}

// randomInstance returns the path of a random software instance, or "" if there is none.
func (g *storyGenerator) randomInstance() string { return pick(g, g.paths[pick(g, g.software)]) }

// randomOutage returns an episode with a random fault of a machine or of the broker that lasts a random time, or in one
// case of five with the loss of a disk. The episode is empty if there is no instance.
func (g *storyGenerator) randomOutage() episode {
	path := g.randomInstance()
	if path == "" {
		return episode{}
	}

	m := g.machineOf(path)

	if g.IntN(5) == 0 {
		return pick(g, g.diskLossEpisodes(m))
	}

	return outage(pick(g, []fault.Fault{
		fault.Crash{Machine: m},
		fault.Pause{Machine: m},
		fault.Partition{Machine: m},
		fault.Kill{Machine: m},
		fault.Delay{Machine: m, By: 5 * time.Second},
		fault.Slow{Path: m, Factor: 10},
		fault.StopBroker{},
	}), pick(g, randomDurations))
}

// randomDamage returns a fault that needs a repair. A second such fault counts as hopeless, because the manager may
// then rightly refuse to repair.
func (g *storyGenerator) randomDamage() episode {
	path := g.randomInstance()
	if path == "" {
		return episode{}
	}

	m := g.machineOf(path)
	e := pick(g, []episode{
		g.death(m), g.destruction(m), g.failedStart(path, g.failuresToGiveUp(path)), pick(g, g.unhealthyEpisodes()),
	})
	e.hopeless = e.hopeless || g.harmed
	g.harmed = true

	return e
}

func (g *storyGenerator) randomPush() episode {
	if len(g.software) == 0 {
		return episode{}
	}
	return pushEpisode(pick(g, g.software))
}

// randomJobPause returns a pause that lasts until a job is about to run, so that the next episode coincides with the
// job or follows it.
func (g *storyGenerator) randomJobPause() episode {
	past := g.story.duration()
	if len(g.jobs) == 0 || past > day {
		return episode{}
	}
	return g.pauseUntilJob(pick(g, g.jobs), past, pick(g, randomDurations[:4]))
}
