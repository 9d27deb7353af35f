package simulator

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/trace"
)

// Lasting is the number of turns from which rules count as flapping. Fewer may be the correction of one step too many.
const Lasting = 3

// aftermath is how long a change counts as the consequence of a job, or of a minimum by time of day.
const aftermath = 2 * time.Hour

// Unrest is what automation did and undid in some time.
type Unrest struct {
	During time.Duration
	By     []string // the rules and jobs that took part, sorted
	// Added instances were created, deployed or started; Removed ones were stopped, undeployed or deleted. An instance
	// counts together with those below it.
	Added, Removed int
	// Turns is how often the number of instances of one component changed its direction.
	Turns int
	// Repairs are the runs of rules that started something again. They caused the starts of Restarted.
	Repairs, Restarted int
	// Braked means that it has ended only because the manager stopped one of the rules.
	Braked bool
}

// Steady lets time pass. It returns how many instances rules and jobs added and removed meanwhile, see Unrest.
func (w *World) Steady(during time.Duration) (added, removed int) {
	from := w.now
	w.Run(from + during)
	u := w.unrest(from)
	return u.Added, u.Removed
}

// Unrest returns what automation did since a time. If a brake has ended flapping before that, it returns that flapping.
func (w *World) Unrest(from time.Duration) Unrest {
	u := w.unrest(from)
	if u.Turns >= Lasting || len(w.deeds) == 0 {
		return u
	}

	last := w.deeds[len(w.deeds)-1]

	earlier := w.unrest(last.At + last.Load.Over)
	took := func(name string) bool { return slices.Contains(earlier.By, name) }
	earlier.Braked = earlier.Turns >= Lasting && slices.ContainsFunc(w.braked(), took)
	if earlier.Braked {
		earlier.During = w.audit.actions[len(w.audit.actions)-1].at - last.At
		return earlier
	}

	return u
}

func (w *World) unrest(from time.Duration) Unrest {
	u := Unrest{During: w.now - from}
	previous := map[string]*action{}
	turns := map[string]int{}
	repaired := map[string]bool{}
	for _, a := range w.audit.actions {
		if a.at < from || a.running { // it may still start what it has stopped
			continue
		}

		again := slices.Clone(a.retried)
		for _, c := range a.changes {
			u.count(c)
			before := previous[c.component]

			balance := a.balance(c.component)
			if balance == 0 {
				again = append(again, c.path)
				continue
			}

			if before != nil && before.balance(c.component)*balance < 0 && undoes(a, before) {
				turns[c.component]++
				u.Turns = max(u.Turns, turns[c.component])
				u.By = append(u.By, a.name, before.name)
			}

			previous[c.component] = a
		}

		if a.repair && !a.builtIn && len(again) > 0 { // rule.Repair gives up by itself
			u.Repairs++
			u.By = append(u.By, a.name)
			for _, path := range again {
				repaired[path] = true
			}
		}
	}

	u.Restarted = w.starts(repaired, from)
	slices.Sort(u.By)
	u.By = slices.Compact(u.By)

	return u
}

// count counts a change, unless that of its parent includes it, or a job only restarts the instance.
func (u *Unrest) count(c change) {
	reverses := func(o change) bool { return o.up != c.up && o.path == c.path }
	switch {
	case slices.ContainsFunc(c.by.changes, func(o change) bool {
		return o.up == c.up &&
			o.path == model.Parent(c.path)
	}):
	case c.by.rule == nil && slices.ContainsFunc(c.by.changes, reverses):
	case c.up:
		u.Added++
	default:
		u.Removed++
	}
}

// undoes reports whether an action that goes in the other direction than an earlier one works against it. Changes at
// fixed times are meant, and so is what rules do long after them.
func undoes(a, before *action) bool {
	if a.timed() && before.timed() {
		return a.rule != before.rule && a.at-before.at < aftermath
	}
	return (!a.timed() && !before.timed()) || a.at-before.at < aftermath
}

// timed reports whether the time of day has caused an action.
func (a *action) timed() bool {
	if a.rule == nil || a.rule.Scale == nil {
		return a.rule == nil
	}

	at := Epoch.Add(a.at)
	next := a.rule.Scale.NextChange(at.Add(-aftermath - a.rule.Scale.ShrinkAfter))
	return !next.IsZero() && !next.After(at)
}

// starts returns how often some instances began to start since a time.
func (w *World) starts(paths map[string]bool, from time.Duration) (count int) {
	for k := w.trace.Len() - 1; len(paths) > 0 && k >= 0 && w.trace.At(k).At >= from; k-- {
		if e := w.trace.At(k); e.Kind == trace.State && e.To == lifecycle.Starting.String() && paths[e.Path] {
			count++
		}
	}
	return count
}

// Loops reports whether repairs start instances again and again.
func (u Unrest) Loops() bool { return u.Repairs >= Lasting && u.Restarted >= Lasting }

// expectSteady lets time pass. It returns what is wrong if rules undo each other's work.
func (t *scenarioRun) expectSteady(during time.Duration) i18n.Text {
	from := t.now
	t.Run(t.limit(during))
	switch u := t.Unrest(from); {
	case u.Braked:
		return i18n.Textf("%d instances were added and %d removed, until an alarm stopped it", u.Added, u.Removed)
	case u.Turns > 0:
		return i18n.Textf("%d instances were added and %d removed", u.Added, u.Removed)
	case u.Loops():
		return i18n.Textf("repairs started instances %d times", u.Restarted)
	}

	return ""
}
