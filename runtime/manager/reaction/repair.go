package reaction

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rule"
)

// RepairTime is the longest time for which a repair delays the repairs of other instances.
const RepairTime = newMachinePeriod

const reasonEngineRestarts = "its engine restarts the machine, and its instances are deployed again then"

// RepairPause returns how long the next repair waits after the given number of earlier repairs.
func RepairPause(repairs int) time.Duration {
	if repairs <= 0 {
		return 0
	}
	return min(firstRepairPause<<min(repairs-1, 10), maxRepairPause) // a longer shift could overflow
}

// repairHold returns the hold that limits the repairs of an instance, so that a fault elsewhere does not cause all
// machines to be replaced.
func repairHold(instance string, rec Record, now time.Time, w World) Hold {
	if w.EngineRestarts(instance) {
		return Hold{Reason: reasonEngineRestarts}
	}

	if h := outageHold(w); h.isOutage {
		return h
	}

	if rec.Event != "" && !rule.IsPlatform(rec.Event) {
		checks := 1
		if w.Brakes() { // each check reports the event
			checks = max(w.Checks(instance, rec.Event), 1)
		}

		if rec.InRow <= (reportsBeforeRepair-1)*checks {
			return Hold{Reason: i18n.Textf("the event must be reported %d times in a row", reportsBeforeRepair)}
		}
	}

	if h := commonCauseHold(instance, rec.shouldReplace(), w); h.Reason != "" {
		return h
	}

	if rec.Repairs > 0 {
		pause := RepairPause(rec.Repairs)
		if h := holdUntil(rec.Last.Add(pause), now, "it waits %s after repair %d", pause, rec.Repairs); h.Reason != "" {
			return h
		}
	}

	hourAgo := now.Add(-time.Hour)
	tooManyRepairs := len(timesSince(rec.Recent, hourAgo)) >= maxRestarts+maxReplacements
	tooManyReplacements := rec.shouldReplace() && len(timesSince(rec.Replaced, hourAgo)) >= maxReplacements
	if tooManyRepairs || tooManyReplacements {
		return Hold{Reason: "the repairs of the last hour did not help; answer to let it continue", needsAnswer: true}
	}

	return otherRepairHold(instance, true, now, w)
}

// otherRepairHold returns a hold for a repair while another instance is being repaired.
func otherRepairHold(instance string, queued bool, now time.Time, w World) Hold {
	if !w.Brakes() {
		return Hold{}
	}
	other, begun := w.OtherRepair(instance, queued)
	return holdUntil(begun.Add(RepairTime), now, "the repair of %s is not finished", other)
}

// newInstanceHold returns a hold for the repair of an instance that may not be ready for its probes yet.
func newInstanceHold(o Occurrence, now time.Time, w World) Hold {
	instance, machine := w.Started(o.Instance)
	end := instance.Add(newSoftwarePeriod)
	if later := machine.Add(newMachinePeriod); later.After(end) {
		end = later
	}

	return holdUntil(end, now, "%s was started a short time ago", o.Instance)
}

// outageHold returns a hold for repairs while at least half of the machines are silent.
func outageHold(w World) Hold {
	if silent, all := w.Silent(); all > 1 && 2*silent >= all {
		const text = "%d of %d machines do not answer; that is rarely the fault of the machines"
		return Hold{Reason: i18n.Textf(text, silent, all), isOutage: true}
	}
	return Hold{}
}

// commonCauseHold returns a hold for the repair of an instance while most instances of its component are sick. An
// instance that is not running may still be started, because that interrupts nothing and loses no data.
func commonCauseHold(instance string, replaces bool, w World) Hold {
	started, _ := w.Started(instance)
	onlyStarts := started.IsZero() && !replaces
	if !w.Brakes() || onlyStarts {
		return Hold{}
	}

	return sickComponentHold(w.Component(instance), w)
}

// sickComponentHold returns a hold if more than half of the instances of a component are sick.
func sickComponentHold(component string, w World) Hold {
	if sick, all := w.Sick(component); all > 1 && 2*sick > all {
		return Hold{
			Reason:        i18n.Textf("most instances of %s are sick; look for a common cause", component),
			sickComponent: component,
		}
	}
	return Hold{}
}

func sickText(h Hold) i18n.Text {
	return i18n.Textf("no %s is repaired: %s", h.sickComponent, h.Reason)
}

// recordSickAlarm records that most instances of a component are sick. It returns the text of the alarm the first time,
// and "" otherwise.
func (s *State) recordSickAlarm(r *Rule, h Hold) i18n.Text {
	mayRun := !s.Frozen && s.Accepted[r.Name.Text]
	if h.sickComponent == "" || !mayRun || slices.Contains(s.Sick, h.sickComponent) {
		return ""
	}

	s.Sick = append(slices.Clip(s.Sick), h.sickComponent)
	return sickText(h)
}

// SickAlarms returns the alarm of each component of which most instances are still sick, or nil if there is no such
// component.
func (s *State) SickAlarms(w World) (alarms map[string]i18n.Text) {
	for _, component := range s.Sick {
		h := sickComponentHold(component, w)
		if h.sickComponent == "" {
			continue
		}

		if alarms == nil {
			alarms = map[string]i18n.Text{}
		}

		alarms[component] = sickText(h)
	}

	return alarms
}

// RecheckSickComponents clears the alarms about components of which enough instances have recovered. The reports of the
// other instances are counted again from zero, because these instances may only be the last to recover.
func (s *State) RecheckSickComponents(rules []Rule, w World) {
	for _, component := range s.Sick {
		if sickComponentHold(component, w).sickComponent != "" {
			continue
		}

		s.Sick = slices.DeleteFunc(slices.Clone(s.Sick), func(c string) bool { return c == component })

		for i := range rules {
			for _, key := range s.recordKeys(&rules[i]) {
				if _, instance := SplitKey(key); rules[i].Effect == Repaired && w.Component(instance) == component {
					s.endSeries(&rules[i], key)
				}
			}
		}
	}
}

// RecordHealthy records that an instance is started, so that repairs from long ago no longer count.
func (s *State) RecordHealthy(rules []Rule, instance string, now time.Time) {
	for i := range rules {
		r := &rules[i]
		if r.Effect != Repaired {
			continue
		}

		key := Key(r, instance)
		if rec, ok := s.Records[key]; ok && rec.Repairs > 0 && now.Sub(rec.Latest) > r.eventGap() {
			rec.Repairs = 0
			s.putRecord(key, rec)
		}
	}
}
