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
	checks := 0
	for end := w.now + during; checks == 0 || (w.now < end && !stop()); checks++ {
		w.Run(min(end, w.now+recoveryCheckInterval))
		working := map[string]int{}
		for _, i := range w.System().Instances {
			if w.isWorking(i) {
				worked[i.Path] = true
				working[i.Declared.Component]++
			}
		}

		for _, i := range w.truth.order {
			if worked[i.Path] {
				continue
			}

			c := i.Declared.Component
			isLong := during >= day
			isMissing := working[c] < declared[c] && w.shouldWork(i, isLong)
			if isMissing || (isLong && w.isStranded(i)) {
				missed[i.Path]++
				reasons[i.Path] = w.explainNotWorking(i)
			}
		}
	}

	var first *property.Instance
	for _, i := range w.System().Instances {
		if worked[i.Path] || missed[i.Path] < max(1, min(checks, 3)) {
			continue
		}

		// Prefer an instance that is not merely waiting for another one.
		if first == nil || (isWaiting(first) && !isWaiting(i)) {
			first = i
		}
	}

	if first == nil {
		return w.deletedByRepair(declared)
	}

	return i18n.Textf("%s does not recover: %s", first.Path, reasons[first.Path])
}

// isWorking reports whether an instance is started on a running machine, and needs no restart.
func (w *World) isWorking(i *property.Instance) bool {
	c := w.agentOf(i)
	isMachineOn := c != nil && c.machine.power == powerOn
	return i.State == lifecycle.DeployedStarted && isMachineOn && !w.hasCurableLoad(i.Path)
}

// Working returns the number of instances of a component that are started on a running machine.
func (w *World) Working(component string) (count int) {
	for _, i := range w.System().Instances {
		if i.Declared.Component == component && w.isWorking(i) {
			count++
		}
	}
	return count
}

func isWaiting(i *property.Instance) bool {
	return i.State == lifecycle.Unresolved || i.State == lifecycle.WaitingForAncestor
}

// shouldWork reports whether an instance should be working now. An instance that automation has stopped on purpose need
// not work, and neither need the instances that wait for it. The exception is a stop by a job, if the observation is
// long enough to include the next job.
func (w *World) shouldWork(i *property.Instance, isLong bool) bool {
	component := i.Declared.Component
	switch last := w.audit.lastChange[i.Path]; {
	case i.Machine && len(i.Children) > 0, w.graph.Policy(component).Job, !i.Machine && !w.truth.hasStarted[component]:
		return false
	case w.queue.busy > 0 && last.isStart && !last.action.isRepair: // The instance may still be starting.
		return false
	case w.wanted[i.Path] != lifecycle.DeployedStarted:
		if last.action == nil || last.isStart {
			return false
		}
		if !last.action.stopsOnPurpose() {
			return true
		}

		return isLong && w.Working(component) == 0 && w.isForgottenByJobs(last)
	}

	isStoppedOnPurpose := func(o *property.Instance) bool {
		c := w.audit.lastChange[o.Path]
		isStopped := c.action != nil && !c.isStart
		if !isStopped || !c.action.stopsOnPurpose() {
			return false
		}

		return c.action.rule != nil || !isLong
	}

	return !isWaiting(i) || !slices.ContainsFunc(w.truth.order, isStoppedOnPurpose)
}

// isStranded reports whether jobs have left an instance stopped whose component a rule scales. That rule neither starts
// nor removes the instance, so it permanently occupies one of the rule's places.
func (w *World) isStranded(i *property.Instance) bool {
	last := w.audit.lastChange[i.Path]
	scales := func(r rule.Rule) bool { return r.Scale != nil && r.Scale.Component.Text == i.Declared.Component }
	isStopped := last.action != nil && !last.isStart && w.wanted[i.Path] != lifecycle.DeployedStarted
	return isStopped && slices.ContainsFunc(w.audit.rules, scales) && w.isForgottenByJobs(last)
}

// isForgottenByJobs reports whether a job made the given stop, and another job has started only the other instances
// that the first job stopped.
func (w *World) isForgottenByJobs(c change) bool {
	return c.action.rule == nil && slices.ContainsFunc(c.action.changes, func(o change) bool {
		latest := w.audit.lastChange[o.path]
		return !o.isStart && latest.isStart && latest.action.rule == nil
	})
}

// stopsOnPurpose reports whether the instances that an action has left stopped are meant to stay stopped. A repair may
// start a standby instead.
func (a *action) stopsOnPurpose() bool {
	standby := func(c change) bool {
		return c.isStart && !c.isHost && a.netChange(c.component) > 0
	}
	if a.failed {
		return false
	}

	return !a.isRepair || slices.ContainsFunc(a.changes, standby)
}

// explainNotWorking says why an instance is not working.
func (w *World) explainNotWorking(i *property.Instance) i18n.Text {
	c := w.agentOf(i)
	last := w.audit.lastChange[i.Path]
	isMachineDead := c != nil && (c.machine.power == powerOff || c.machine.power == powerGone)
	switch {
	case w.wanted[i.Path] != lifecycle.DeployedStarted && last.action.failed:
		return i18n.Textf("%s stopped it, then failed", last.action)
	case w.wanted[i.Path] != lifecycle.DeployedStarted:
		return i18n.Textf("%s stopped it, and nothing starts it", last.action)
	case isMachineDead:
		return "its machine is dead"
	case w.hasCurableLoad(i.Path):
		if alarm := w.Automation().Unrepaired[i.Declared.Component]; alarm != "" {
			return i18n.Textf("it needs a restart, but %s", alarm)
		}
		return "it needs a restart, and does not get one"
	}

	return i18n.Textf("[[instance]]it %s", w.explainState(i))
}

// deletedByRepair describes a component that has no instance left after a repair, or returns "" if there is none.
func (w *World) deletedByRepair(declared map[string]int) i18n.Text {
	for _, a := range w.audit.actions {
		for _, c := range a.changes {
			same := func(i *property.Instance) bool { return i.Declared.Component == c.component }
			isAccidental := !c.isStart && declared[c.component] > 0 && !a.stopsOnPurpose()
			if isAccidental && !slices.ContainsFunc(w.truth.order, same) {
				return i18n.Textf("%s does not recover: %s deleted it, and no %s is left", c.path, a, c.component)
			}
		}
	}

	return ""
}
