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
const runawayThreshold = 32

// growth tracks the instances that automation has added without a limit.
type growth struct {
	present    []string // paths of the added instances that still exist
	peak       int
	peakAt     time.Duration // when the peak was first reached
	peakAction *action       // the action that reached the peak
}

func (g *growth) add(a *action, path string, now time.Duration) {
	if slices.ContainsFunc(g.present, func(above string) bool { return model.Within(path, above) }) {
		return
	}

	g.present = append(g.present, path)
	if len(g.present) > g.peak {
		g.peak = len(g.present)
		g.peakAt = now
		g.peakAction = a
	}
}

func (g *growth) remove(path string) {
	g.present = slices.DeleteFunc(g.present, func(p string) bool { return p == path })
}

// isAdditionLimited reports whether the manager would refuse to add such instances beyond some number.
func (w *World) isAdditionLimited(a *action, added []*property.Instance) bool {
	switch {
	case len(added) == 0:
		return true
	case added[0].Parent != nil && w.audit.lastChange[added[0].Parent.Path].action == a:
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
func (w *World) Runaway() bool { return w.audit.growth.peak >= runawayThreshold }

// GrowthWords describes unlimited additions that have reached a new peak since the given time, or that were only
// stopped because the manager suspended the rule. It returns "" if there are none.
func (w *World) GrowthWords(from time.Duration) i18n.Text {
	switch g := &w.audit.growth; {
	case g.peak < 2:
		// A single addition is not growth.
	case g.peakAction.rule != nil && slices.Contains(w.suspendedRules(), g.peakAction.name):
		return i18n.Textf("%s has no limit: it added %d instances, and only an alert stopped it", g.peakAction, g.peak)
	case g.peakAt >= from || w.Runaway():
		return i18n.Textf("%s has no limit: it added %d instances, and keeps adding more", g.peakAction, g.peak)
	}

	return ""
}

// expectBounded advances the time by the given duration. It describes the problem if unlimited additions continue in
// the second half.
func (sr *scenarioRun) expectBounded(during time.Duration) i18n.Text {
	half := sr.now + during/2
	for end := sr.deadlineAfter(during); sr.now < end && !sr.Runaway(); {
		sr.Run(min(end, sr.now+time.Minute))
	}
	return sr.GrowthWords(half)
}
