package handler

import (
	"maps"
	"slices"
	"time"
)

// counters computes how counters grow within a window. A counter that drops was reset, and has grown from 0
// (Prometheus, "Query functions", rate). A counter that appears has also grown from 0, because servers create series at
// their first use.
type counters struct {
	window  time.Duration
	lastAt  time.Time          // the time of the last values
	last    map[string]float64 // by series
	periods []period           // the oldest first; each lasts until the next one
}

type period struct {
	from   time.Time
	growth map[string]float64
}

// maxPeriods limits the memory for a long window.
const maxPeriods = 100

// add records the values of a check. It returns the growth of each series, and the time over which it was measured.
// That time is 0 after the first check.
func (c *counters) add(now time.Time, values map[string]float64) (growth map[string]float64, took time.Duration) {
	before := c.last
	from := c.lastAt
	c.last = maps.Clone(values)
	c.lastAt = now

	if from.IsZero() {
		return nil, 0
	}

	if n := len(c.periods); n == 0 || from.Sub(c.periods[n-1].from) >= c.window/maxPeriods {
		c.periods = append(c.periods, period{from, map[string]float64{}})
	}

	for len(c.periods) > 1 && isAtLeast(now.Sub(c.periods[1].from), c.window) {
		c.periods = slices.Delete(c.periods, 0, 1)
	}

	growth = map[string]float64{}
	for series, n := range values {
		if n >= before[series] {
			n -= before[series]
		}

		c.periods[len(c.periods)-1].growth[series] += n

		for _, p := range c.periods {
			growth[series] += p.growth[series]
		}
	}

	for _, p := range c.periods { // a series that is missing for a moment does not begin at 0 again
		for series := range p.growth {
			if _, there := values[series]; !there {
				c.last[series] = before[series]
			}
		}
	}

	return growth, now.Sub(c.periods[0].from)
}

// isAtLeast reports whether d is at least as long as other, with some tolerance because checks are not punctual.
func isAtLeast(d, other time.Duration) bool { return d >= other-other/50 }
