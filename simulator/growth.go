package simulator

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/simulator/property"
)

// runawayThreshold is the number of unlimited additions at which the observation stops early.
const runaway = 32

// growth tracks the instances that automation has added without a limit.
type growth struct {
	present []string // paths of the added instances that still exist
	peak    int
	peakAt  time.Duration // when the peak was first reached
	by      *action       // the action that reached the peak
}

func (g *growth) add(a *action, path string, now time.Duration) {
	if slices.ContainsFunc(g.present, func(above string) bool { return model.Within(path, above) }) {
		return
	}

	g.present = append(g.present, path)
	if len(g.present) > g.peak {
		g.peak = len(g.present)
		g.peakAt = now
		g.by = a
	}
}

func (g *growth) remove(path string) {
	g.present = slices.DeleteFunc(g.present, func(p string) bool { return p == path })
}

// isAdditionLimited reports whether the manager would refuse to add such instances beyond some number.
func (w *World) limited(a *action, added []*property.Instance) bool {
	switch {
	case len(added) == 0:
		return true
	case added[0].Parent != nil && w.audit.last[added[0].Parent.Path].by == a:
		return true // The addition counts together with its new parent.
	case a.rule == nil:
		return false
	case a.rule.Scale != nil, added[0].Parent == nil && w.Automation().Limits.Limited:
		return true
	}

	return slices.ContainsFunc(added, func(i *property.Instance) bool {
		component := i.Declared.Component
		limits := func(l rollout.Line) bool {
			return l.Kind == rollout.AtMost && rollout.Is(w.graph, component, l.Subject.Type)
		}
		return a.rule.Most.Component.Text == component || slices.ContainsFunc(w.audit.invariants, limits)
	})
}

// Runaway reports whether automation has added so many instances without a limit that simulating more would only cost
// time.
func (w *World) Runaway() bool { return w.audit.growth.peak >= runaway }

// GrowthWords describes unlimited additions that have reached a new peak since the given time, or that were only
// stopped because the manager suspended the rule. It returns "" if there are none.
func (w *World) GrowthWords(from time.Duration) i18n.Text {
	switch g := &w.audit.growth; {
	case g.peak < 2:
		// A single addition is not growth.
	case g.by.rule != nil && slices.Contains(w.braked(), g.by.name):
		return i18n.Textf("%s has no limit: it added %d instances, and only an alarm stopped it", g.by, g.peak)
	case g.peakAt >= from || w.Runaway():
		return i18n.Textf("%s has no limit: it added %d instances, and goes on", g.by, g.peak)
	}

	return ""
}

// expectBounded advances the time by the given duration. It describes the problem if unlimited additions continue in
// the second half.
func (t *scenarioRun) expectBounded(during time.Duration) i18n.Text {
	half := t.now + during/2
	for end := t.limit(during); t.now < end && !t.Runaway(); {
		t.Run(min(end, t.now+time.Minute))
	}
	return t.GrowthWords(half)
}
