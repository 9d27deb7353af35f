package calibrate

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/profile"
)

// serviceTimes are the times that an agent needs for a service that reacts immediately. They mostly consist of the
// agent's own waits: until the program is idle after a reload, and until the port is quiet before a stop.
var serviceTimes = map[lifecycle.Operation]time.Duration{
	lifecycle.Update: 50 * time.Millisecond,
	lifecycle.Stop:   100 * time.Millisecond,
}

// Estimate returns the measured lines, plus estimated lines for the recipes that a rollout needs but that were not
// measured. An estimated line has no runs. A script is assumed to take no longer than the start of its component.
func Estimate(g *model.Graph, measured []Line) (lines []Line) {
	var defaults *profile.Profile
	for _, l := range measured {
		lines = append(lines, l)

		c := g.Component(l.Subject)
		if c == nil || l.What != lifecycle.Start.String() {
			continue
		}

		for _, op := range []lifecycle.Operation{lifecycle.Update, lifecycle.Stop, lifecycle.Undeploy} {
			known := slices.ContainsFunc(measured, func(m Line) bool {
				return m.Subject == c.Name &&
					m.What == op.String()
			})
			if known || (op == lifecycle.Update && len(g.Imports(c)) == 0) {
				continue
			}

			usual := defaults.Recipe("", nil, op)
			took := roundForDisplay(min(l.Min+l.Max, usual.Min+usual.Max) / 2)
			if g.Policy(c.Name).Service() {
				took = serviceTimes[op]
			}

			lines = append(lines, Line{Subject: c.Name, What: op.String(), Min: took, Max: took})
		}
	}

	return lines
}
