package simulator

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/trace"
)

// Lasting is the number of changes of direction at which rules count as flapping. Fewer changes may just correct an
// overshoot.
const Lasting = 3

// consequenceWindow is how long a change counts as the consequence of a job, or of a minimum that depends on the time
// of day.
const consequenceWindow = 2 * time.Hour

// Unrest summarises what automation did and undid during a period.
type Unrest struct {
	During time.Duration
	By     []string // the rules and jobs that took part, sorted
	// Added counts the instances that were created, deployed or started, and Removed counts the instances that were
	// stopped, undeployed or deleted. An instance and its descendants count as one.
	Added, Removed int
	// Turns is how often the number of instances of one component changed direction.
	Turns int
	// Repairs counts the runs of rules that started something again. Restarted counts the starts that they caused.
	Repairs, Restarted int
	// Braked means that the unrest only ended because the manager stopped one of the rules.
	Braked bool
}

// Steady advances the time by the given duration. It returns how many instances rules and jobs added and removed in
// that time (see Unrest).
func (w *World) Steady(during time.Duration) (added, removed int) {
	from := w.now
	w.Run(from + during)
	u := w.computeUnrest(from)
	return u.Added, u.Removed
}

// Unrest returns what automation did since the given time. If the manager has already stopped a flapping rule before
// that time, it returns that flapping instead.
func (w *World) Unrest(from time.Duration) Unrest {
	u := w.computeUnrest(from)
	if u.Turns >= Lasting || len(w.deeds) == 0 {
		return u
	}

	last := w.deeds[len(w.deeds)-1]

	earlier := w.computeUnrest(last.At + last.Load.Over)
	tookPart := func(name string) bool { return slices.Contains(earlier.By, name) }
	earlier.Braked = earlier.Turns >= Lasting && slices.ContainsFunc(w.suspendedRules(), tookPart)
	if earlier.Braked {
		earlier.During = w.audit.actions[len(w.audit.actions)-1].at - last.At
		return earlier
	}

	return u
}

// computeUnrest summarises the finished actions since the given time.
func (w *World) computeUnrest(from time.Duration) Unrest {
	u := Unrest{During: w.now - from}
	previous := map[string]*action{}
	turns := map[string]int{}
	repaired := map[string]bool{}
	for _, a := range w.audit.actions {
		if a.at < from || a.running { // A running action may still start what it has stopped.
			continue
		}

		restartedPaths := slices.Clone(a.retried)
		for _, c := range a.changes {
			u.countChange(c)
			before := previous[c.component]

			balance := a.netChange(c.component)
			if balance == 0 {
				restartedPaths = append(restartedPaths, c.path)
				continue
			}

			if before != nil && before.netChange(c.component)*balance < 0 && counteracts(a, before) {
				turns[c.component]++
				u.Turns = max(u.Turns, turns[c.component])
				u.By = append(u.By, a.name, before.name)
			}

			previous[c.component] = a
		}

		if a.isRepair && !a.builtIn && len(restartedPaths) > 0 { // rule.Repair gives up automatically.
			u.Repairs++
			u.By = append(u.By, a.name)
			for _, path := range restartedPaths {
				repaired[path] = true
			}
		}
	}

	u.Restarted = w.countStarts(repaired, from)
	slices.Sort(u.By)
	u.By = slices.Compact(u.By)

	return u
}

// countChange counts a change, unless the change of its parent includes it, or a job only restarts the instance.
func (u *Unrest) countChange(c change) {
	reverses := func(o change) bool { return o.isStart != c.isStart && o.path == c.path }
	includes := func(o change) bool { return o.isStart == c.isStart && o.path == model.Parent(c.path) }
	switch {
	case slices.ContainsFunc(c.action.changes, includes):
	// The change is counted with its parent.
	case c.action.rule == nil && slices.ContainsFunc(c.action.changes, reverses):
		// The job restarts the instance.
	case c.isStart:
		u.Added++
	default:
		u.Removed++
	}
}

// counteracts reports whether an action that goes in the opposite direction to an earlier action works against it.
// Changes at fixed times are intended, and so is what rules do long after them.
func counteracts(a, before *action) bool {
	if a.isTimed() && before.isTimed() {
		return a.rule != before.rule && a.at-before.at < consequenceWindow
	}
	neitherIsTimed := !a.isTimed() && !before.isTimed()
	return neitherIsTimed || a.at-before.at < consequenceWindow
}

// isTimed reports whether the time of day has caused the action.
func (a *action) isTimed() bool {
	if a.rule == nil || a.rule.Scale == nil {
		return a.rule == nil
	}

	at := Epoch.Add(a.at)
	next := a.rule.Scale.NextChange(at.Add(-consequenceWindow - a.rule.Scale.ShrinkAfter))
	return !next.IsZero() && !next.After(at)
}

// countStarts returns how often the instances at the given paths began to start since the given time.
func (w *World) countStarts(paths map[string]bool, from time.Duration) (count int) {
	for k := w.trace.Len() - 1; len(paths) > 0 && k >= 0 && w.trace.At(k).At >= from; k-- {
		if e := w.trace.At(k); e.Kind == trace.State && e.To == lifecycle.Starting.String() && paths[e.Path] {
			count++
		}
	}
	return count
}

// Loops reports whether repairs keep restarting instances.
func (u Unrest) Loops() bool { return u.Repairs >= Lasting && u.Restarted >= Lasting }

// expectSteady advances the time by the given duration. It describes the problem if rules undo each other's work.
func (sr *scenarioRun) expectSteady(during time.Duration) i18n.Text {
	from := sr.now
	sr.Run(sr.deadlineAfter(during))
	switch u := sr.Unrest(from); {
	case u.Braked:
		return i18n.Textf("%d instances were added and %d removed, until an alert stopped it", u.Added, u.Removed)
	case u.Turns > 0:
		return i18n.Textf("%d instances were added and %d removed", u.Added, u.Removed)
	case u.Loops():
		return i18n.Textf("repairs started instances %d times", u.Restarted)
	}

	return ""
}
