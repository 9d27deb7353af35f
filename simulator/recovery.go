package simulator

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/property"
)

const (
	recoveryCheckInterval = 5 * time.Minute // how often Recovery looks at the instances
	day                   = 24 * time.Hour
)

// RecoveryWords lets time pass, until its end or until stop returns true. It describes an instance that should have
// worked meanwhile but never did, and that no other one has replaced; "" if there is none.
func (w *World) RecoveryWords(during time.Duration, stop func() bool) i18n.Text {
	declared := map[string]int{}
	for _, i := range model.Walk(w.files.Instances) {
		declared[i.Component]++
	}

	worked := map[string]bool{}
	missed := map[string]int{}
	reasons := map[string]i18n.Text{}
	looks := 0
	for end := w.now + during; looks == 0 || (w.now < end && !stop()); looks++ {
		w.Run(min(end, w.now+recoveryCheckInterval))
		working := map[string]int{}
		for _, i := range w.System().Instances {
			if w.works(i) {
				worked[i.Path] = true
				working[i.Declared.Component]++
			}
		}

		for _, i := range w.truth.order {
			c := i.Declared.Component
			long := during >= day
			if !worked[i.Path] && ((working[c] < declared[c] && w.owed(i, long)) || (long && w.stranded(i))) {
				missed[i.Path]++
				reasons[i.Path] = w.trouble(i)
			}
		}
	}

	var first *property.Instance
	for _, i := range w.System().Instances {
		if !worked[i.Path] && missed[i.Path] >= max(1, min(looks, 3)) && (first == nil || (waits(first) && !waits(i))) {
			first = i
		}
	}

	if first == nil {
		return w.deletedByRepair(declared)
	}

	return i18n.Textf("%s does not recover: %s", first.Path, reasons[first.Path])
}

// works reports whether an instance is started on a machine that runs, and needs no restart.
func (w *World) works(i *property.Instance) bool {
	c := w.agentOf(i)
	return i.State == lifecycle.DeployedStarted && c != nil && c.box.power == on && !w.sick(i.Path)
}

// Working returns the number of instances of a component that are started on a machine that runs.
func (w *World) Working(component string) (count int) {
	for _, i := range w.System().Instances {
		if i.Declared.Component == component && w.works(i) {
			count++
		}
	}
	return count
}

func waits(i *property.Instance) bool {
	return i.State == lifecycle.Unresolved || i.State == lifecycle.WaitingForAncestor
}

// owed reports whether an instance should work now. What automation has stopped on purpose need not, nor what waits for
// that, unless a job has stopped it and the observation is long enough for the next job.
func (w *World) owed(i *property.Instance, long bool) bool {
	component := i.Declared.Component
	switch last := w.audit.last[i.Path]; {
	case i.Machine && len(i.Children) > 0, w.graph.Policy(component).Job, !i.Machine && !w.truth.ran[component]:
		return false
	case w.queue.busy > 0 && last.up && !last.by.repair: // it may be on its way
		return false
	case w.wanted[i.Path] != lifecycle.DeployedStarted:
		return last.by != nil && !last.up &&
			(!last.by.meant() || (long && w.Working(component) == 0 && w.forgotten(last)))
	}

	return !waits(i) || !slices.ContainsFunc(w.truth.order, func(o *property.Instance) bool {
		c := w.audit.last[o.Path]
		return c.by != nil && !c.up && c.by.meant() && (c.by.rule != nil || !long)
	})
}

// stranded reports whether jobs have forgotten an instance of a component that a rule scales. That rule neither starts
// nor removes it, so it takes one of its places for good.
func (w *World) stranded(i *property.Instance) bool {
	last := w.audit.last[i.Path]
	scales := func(r rule.Rule) bool { return r.Scale != nil && r.Scale.Component.Text == i.Declared.Component }
	return last.by != nil && !last.up && w.wanted[i.Path] != lifecycle.DeployedStarted &&
		slices.ContainsFunc(w.audit.rules, scales) && w.forgotten(last)
}

// forgotten reports whether a job has stopped an instance, and another job starts only the rest of what it has stopped.
func (w *World) forgotten(c change) bool {
	return c.by.rule == nil && slices.ContainsFunc(c.by.changes, func(o change) bool {
		now := w.audit.last[o.path]
		return !o.up && now.up && now.by.rule == nil
	})
}

// meant reports whether what an action has left stopped is to stay so. A repair may start a standby instead.
func (a *action) meant() bool {
	standby := func(c change) bool {
		return c.up && !c.host && a.balance(c.component) > 0
	}
	return !a.failed && (!a.repair || slices.ContainsFunc(a.changes, standby))
}

// trouble says why an instance does not work.
func (w *World) trouble(i *property.Instance) i18n.Text {
	c := w.agentOf(i)
	last := w.audit.last[i.Path]
	switch {
	case w.wanted[i.Path] != lifecycle.DeployedStarted && last.by.failed:
		return i18n.Textf("%s stopped it, then failed", last.by)
	case w.wanted[i.Path] != lifecycle.DeployedStarted:
		return i18n.Textf("%s stopped it, and nothing starts it", last.by)
	case c != nil && (c.box.power == off || c.box.power == gone):
		return "its machine is dead"
	case w.sick(i.Path):
		if alarm := w.Automation().Unrepaired[i.Declared.Component]; alarm != "" {
			return i18n.Textf("it needs a restart, but %s", alarm)
		}
		return "it needs a restart, and does not get one"
	}

	return i18n.Textf("[[instance]]it %s", w.explain(i))
}

// deletedByRepair describes a component that has no instance left after a repair; "" for none.
func (w *World) deletedByRepair(declared map[string]int) i18n.Text {
	for _, a := range w.audit.actions {
		for _, c := range a.changes {
			same := func(i *property.Instance) bool { return i.Declared.Component == c.component }
			if !c.up && declared[c.component] > 0 && !a.meant() && !slices.ContainsFunc(w.truth.order, same) {
				return i18n.Textf("%s does not recover: %s deleted it, and no %s is left", c.path, a, c.component)
			}
		}
	}

	return ""
}
