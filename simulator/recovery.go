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

// RecoveryWords advances the time by the given duration, or until stop returns true. It describes an instance that
// should have worked in that time but never did, and that no other instance has replaced. It returns "" if there is
// none.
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
			if worked[i.Path] {
				continue
			}

			c := i.Declared.Component
			long := during >= day
			isMissing := working[c] < declared[c] && w.owed(i, long)
			if isMissing || (long && w.stranded(i)) {
				missed[i.Path]++
				reasons[i.Path] = w.trouble(i)
			}
		}
	}

	var first *property.Instance
	for _, i := range w.System().Instances {
		if worked[i.Path] || missed[i.Path] < max(1, min(looks, 3)) {
			continue
		}

		// Prefer an instance that is not merely waiting for another one.
		if first == nil || (waits(first) && !waits(i)) {
			first = i
		}
	}

	if first == nil {
		return w.deletedByRepair(declared)
	}

	return i18n.Textf("%s does not recover: %s", first.Path, reasons[first.Path])
}

// isWorking reports whether an instance is started on a running machine, and needs no restart.
func (w *World) works(i *property.Instance) bool {
	c := w.agentOf(i)
	isMachineOn := c != nil && c.box.power == on
	return i.State == lifecycle.DeployedStarted && isMachineOn && !w.sick(i.Path)
}

// Working returns the number of instances of a component that are started on a running machine.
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

// shouldWork reports whether an instance should be working now. An instance that automation has stopped on purpose need
// not work, and neither need the instances that wait for it. The exception is a stop by a job, if the observation is
// long enough to include the next job.
func (w *World) owed(i *property.Instance, long bool) bool {
	component := i.Declared.Component
	switch last := w.audit.last[i.Path]; {
	case i.Machine && len(i.Children) > 0, w.graph.Policy(component).Job, !i.Machine && !w.truth.ran[component]:
		return false
	case w.queue.busy > 0 && last.up && !last.by.repair: // The instance may still be starting.
		return false
	case w.wanted[i.Path] != lifecycle.DeployedStarted:
		if last.by == nil || last.up {
			return false
		}
		if !last.by.meant() {
			return true
		}

		return long && w.Working(component) == 0 && w.forgotten(last)
	}

	isStoppedOnPurpose := func(o *property.Instance) bool {
		c := w.audit.last[o.Path]
		isStopped := c.by != nil && !c.up
		if !isStopped || !c.by.meant() {
			return false
		}

		return c.by.rule != nil || !long
	}

	return !waits(i) || !slices.ContainsFunc(w.truth.order, isStoppedOnPurpose)
}

// isStranded reports whether jobs have left an instance stopped whose component a rule scales. That rule neither starts
// nor removes the instance, so it permanently occupies one of the rule's places.
func (w *World) stranded(i *property.Instance) bool {
	last := w.audit.last[i.Path]
	scales := func(r rule.Rule) bool { return r.Scale != nil && r.Scale.Component.Text == i.Declared.Component }
	isStopped := last.by != nil && !last.up && w.wanted[i.Path] != lifecycle.DeployedStarted
	return isStopped && slices.ContainsFunc(w.audit.rules, scales) && w.forgotten(last)
}

// isForgottenByJobs reports whether a job made the given stop, and another job has started only the other instances
// that the first job stopped.
func (w *World) forgotten(c change) bool {
	return c.by.rule == nil && slices.ContainsFunc(c.by.changes, func(o change) bool {
		now := w.audit.last[o.path]
		return !o.up && now.up && now.by.rule == nil
	})
}

// stopsOnPurpose reports whether the instances that an action has left stopped are meant to stay stopped. A repair may
// start a standby instead.
func (a *action) meant() bool {
	standby := func(c change) bool {
		return c.up && !c.host && a.balance(c.component) > 0
	}
	if a.failed {
		return false
	}

	return !a.repair || slices.ContainsFunc(a.changes, standby)
}

// explainNotWorking says why an instance is not working.
func (w *World) trouble(i *property.Instance) i18n.Text {
	c := w.agentOf(i)
	last := w.audit.last[i.Path]
	isMachineDead := c != nil && (c.box.power == off || c.box.power == gone)
	switch {
	case w.wanted[i.Path] != lifecycle.DeployedStarted && last.by.failed:
		return i18n.Textf("%s stopped it, then failed", last.by)
	case w.wanted[i.Path] != lifecycle.DeployedStarted:
		return i18n.Textf("%s stopped it, and nothing starts it", last.by)
	case isMachineDead:
		return "its machine is dead"
	case w.sick(i.Path):
		if alarm := w.Automation().Unrepaired[i.Declared.Component]; alarm != "" {
			return i18n.Textf("it needs a restart, but %s", alarm)
		}
		return "it needs a restart, and does not get one"
	}

	return i18n.Textf("[[instance]]it %s", w.explain(i))
}

// deletedByRepair describes a component that has no instance left after a repair, or returns "" if there is none.
func (w *World) deletedByRepair(declared map[string]int) i18n.Text {
	for _, a := range w.audit.actions {
		for _, c := range a.changes {
			same := func(i *property.Instance) bool { return i.Declared.Component == c.component }
			isAccidental := !c.up && declared[c.component] > 0 && !a.meant()
			if isAccidental && !slices.ContainsFunc(w.truth.order, same) {
				return i18n.Textf("%s does not recover: %s deleted it, and no %s is left", c.path, a, c.component)
			}
		}
	}

	return ""
}
