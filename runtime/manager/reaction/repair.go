package reaction

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rule"
)

// RepairTime is how long a repair delays those of other instances at most.
const RepairTime = newMachine

const engineRestarts = "its engine restarts the machine, and its instances are deployed again then"

// Pause returns how long the next repair waits after some earlier ones.
func Pause(repairs int) time.Duration {
	if repairs <= 0 {
		return 0
	}
	return min(firstPause<<min(repairs-1, 10), longestPause) // a longer shift could overflow
}

// holdRepair limits repairs, so that a fault of something else does not replace all machines.
func holdRepair(instance string, rec Record, now time.Time, w World) Hold {
	if w.EngineRestarts(instance) {
		return Hold{Reason: engineRestarts}
	}

	if h := holdOutage(w); h.outage {
		return h
	}

	if rec.Event != "" && !rule.IsPlatform(rec.Event) {
		checks := 1
		if w.Brakes() { // each of them reports the event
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
	if len(since(rec.Recent, hour)) >= restarts+replacements ||
		(rec.replaces() && len(since(rec.Replaced, hour)) >= replacements) {
		return Hold{Reason: "the repairs of the last hour did not help; answer to let it continue", question: true}
	}

	return holdTurn(instance, true, now, w)
}

// holdTurn holds a repair during that of another instance.
func holdTurn(instance string, queued bool, now time.Time, w World) Hold {
	if !w.Brakes() {
		return Hold{}
	}
	other, begun := w.OtherRepair(instance, queued)
	return until(begun.Add(RepairTime), now, "the repair of %s is not finished", other)
}

// holdNew holds the repair of an instance that may not be ready for its probes yet.
func holdNew(o Occurrence, now time.Time, w World) Hold {
	instance, machine := w.Started(o.Instance)
	end := instance.Add(newSoftware)
	if later := machine.Add(newMachine); later.After(end) {
		end = later
	}

	return until(end, now, "%s was started a short time ago", o.Instance)
}

// holdOutage holds repairs while half of the machines are silent.
func holdOutage(w World) Hold {
	if silent, all := w.Silent(); all > 1 && 2*silent >= all {
		const text = "%d of %d machines do not answer; that is rarely the fault of the machines"
		return Hold{Reason: i18n.Textf(text, silent, all), outage: true}
	}
	return Hold{}
}

// holdCommonCause holds the repair of an instance while most of its kind are sick. One that does not run may still be
// started, because that interrupts nothing and loses no data.
func holdCommonCause(instance string, replaces bool, w World) Hold {
	if started, _ := w.Started(instance); !w.Brakes() || (started.IsZero() && !replaces) {
		return Hold{}
	}
	return holdSick(w.Component(instance), w)
}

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

// sickAlarm records that most instances of a component are sick. It returns the alarm the first time, otherwise "".
func (s *State) sickAlarm(r *Rule, h Hold) i18n.Text {
	if h.sick == "" || s.Frozen || !s.Accepted[r.Name.Text] || slices.Contains(s.Sick, h.sick) {
		return ""
	}
	s.Sick = append(slices.Clip(s.Sick), h.sick)
	return sickText(h)
}

// SickAlarms returns the alarm of each component of which most instances are still sick; nil if there is none.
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

// Recover ends the alarms about components of which enough instances are well again. The reports of the others count
// anew, because they may only be the last to recover.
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

// Well records that an instance is started. A repair long ago no longer counts.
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
