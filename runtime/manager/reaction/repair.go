package reaction

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rule"
)

// RepairTime is the longest time for which a repair delays the repairs of other instances.
const RepairTime = newMachine

const engineRestarts = "its engine restarts the machine, and its instances are deployed again then"

// Pause returns how long the next repair waits after the given number of earlier repairs.
func Pause(repairs int) time.Duration {
	if repairs <= 0 {
		return 0
	}
	return min(firstPause<<min(repairs-1, 10), longestPause) // a longer shift could overflow
}

// repairHold returns the hold that limits the repairs of an instance, so that a fault elsewhere does not cause all
// machines to be replaced.
func holdRepair(instance string, rec Record, now time.Time, w World) Hold {
	if w.EngineRestarts(instance) {
		return Hold{Reason: engineRestarts}
	}

	if h := holdOutage(w); h.outage {
		return h
	}

	if rec.Event != "" && !rule.IsPlatform(rec.Event) {
		checks := 1
		if w.Brakes() { // each check reports the event
			checks = max(w.Checks(instance, rec.Event), 1)
		}

		if rec.InRow <= (failures-1)*checks {
			return Hold{Reason: i18n.Textf("the event must be reported %d times in a row", failures)}
		}
	}

	if h := holdCommonCause(instance, rec.replaces(), w); h.Reason != "" {
		return h
	}

	if rec.Repairs > 0 {
		pause := Pause(rec.Repairs)
		if h := until(rec.Last.Add(pause), now, "it waits %s after repair %d", pause, rec.Repairs); h.Reason != "" {
			return h
		}
	}

	hour := now.Add(-time.Hour)
	tooManyRepairs := len(since(rec.Recent, hour)) >= restarts+replacements
	tooManyReplacements := rec.replaces() && len(since(rec.Replaced, hour)) >= replacements
	if tooManyRepairs || tooManyReplacements {
		return Hold{Reason: "the repairs of the last hour did not help; answer to let it continue", question: true}
	}

	return holdTurn(instance, true, now, w)
}

// otherRepairHold returns a hold for a repair while another instance is being repaired.
func holdTurn(instance string, queued bool, now time.Time, w World) Hold {
	if !w.Brakes() {
		return Hold{}
	}
	other, begun := w.OtherRepair(instance, queued)
	return until(begun.Add(RepairTime), now, "the repair of %s is not finished", other)
}

// newInstanceHold returns a hold for the repair of an instance that may not be ready for its probes yet.
func holdNew(o Occurrence, now time.Time, w World) Hold {
	instance, machine := w.Started(o.Instance)
	end := instance.Add(newSoftware)
	if later := machine.Add(newMachine); later.After(end) {
		end = later
	}

	return until(end, now, "%s was started a short time ago", o.Instance)
}

// outageHold returns a hold for repairs while at least half of the machines are silent.
func holdOutage(w World) Hold {
	if silent, all := w.Silent(); all > 1 && 2*silent >= all {
		const text = "%d of %d machines do not answer; that is rarely the fault of the machines"
		return Hold{Reason: i18n.Textf(text, silent, all), outage: true}
	}
	return Hold{}
}

// commonCauseHold returns a hold for the repair of an instance while most instances of its component are sick. An
// instance that is not running may still be started, because that interrupts nothing and loses no data.
func holdCommonCause(instance string, replaces bool, w World) Hold {
	started, _ := w.Started(instance)
	onlyStarts := started.IsZero() && !replaces
	if !w.Brakes() || onlyStarts {
		return Hold{}
	}

	return holdSick(w.Component(instance), w)
}

// sickComponentHold returns a hold if more than half of the instances of a component are sick.
func holdSick(component string, w World) Hold {
	if sick, all := w.Sick(component); all > 1 && 2*sick > all {
		return Hold{
			Reason: i18n.Textf("most instances of %s are sick; look for a common cause", component),
			sick:   component,
		}
	}
	return Hold{}
}

func sickText(h Hold) i18n.Text { return i18n.Textf("no %s is repaired: %s", h.sick, h.Reason) }

// recordSickAlarm records that most instances of a component are sick. It returns the text of the alarm the first time,
// and "" otherwise.
func (s *State) sickAlarm(r *Rule, h Hold) i18n.Text {
	mayRun := !s.Frozen && s.Accepted[r.Name.Text]
	if h.sick == "" || !mayRun || slices.Contains(s.Sick, h.sick) {
		return ""
	}

	s.Sick = append(slices.Clip(s.Sick), h.sick)
	return sickText(h)
}

// SickAlarms returns the alarm of each component of which most instances are still sick, or nil if there is no such
// component.
func (s *State) SickAlarms(w World) (alarms map[string]i18n.Text) {
	for _, component := range s.Sick {
		h := holdSick(component, w)
		if h.sick == "" {
			continue
		}

		if alarms == nil {
			alarms = map[string]i18n.Text{}
		}

		alarms[component] = sickText(h)
	}

	return alarms
}

// Recover clears the alarms about components of which enough instances have recovered. The reports of the other
// instances are counted again from zero, because these instances may only be the last to recover.
func (s *State) Recover(rules []Rule, w World) {
	for _, component := range s.Sick {
		if holdSick(component, w).sick != "" {
			continue
		}

		s.Sick = slices.DeleteFunc(slices.Clone(s.Sick), func(c string) bool { return c == component })

		for i := range rules {
			for _, key := range s.keysOf(&rules[i]) {
				if _, instance := Split(key); rules[i].Effect == Repaired && w.Component(instance) == component {
					s.endSeries(&rules[i], key)
				}
			}
		}
	}
}

// Well records that an instance is started, so that repairs from long ago no longer count.
func (s *State) Well(rules []Rule, instance string, now time.Time) {
	for i := range rules {
		r := &rules[i]
		if r.Effect != Repaired {
			continue
		}

		key := Key(r, instance)
		if rec, ok := s.Records[key]; ok && rec.Repairs > 0 && now.Sub(rec.Latest) > r.gap() {
			rec.Repairs = 0
			s.put(key, rec)
		}
	}
}
