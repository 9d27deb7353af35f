package reaction

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rule"
)

// Probes answers questions about what the probes currently say about the instances.
type Probes interface {
	// Component returns the component of the instance at a path, or "" if there is no such instance.
	Component(path string) string
	// Checks returns the number of checks of an instance for which an event currently holds.
	Checks(path, event string) int
	// Holding reports whether an event of a probe holds at any instance, or a condition holds.
	Holding(event string) bool
	// Loaded returns a serving instance that checks an event of low load and does not report it. It returns "" if
	// there is none, or if the rule removes the instance of its event.
	Loaded(r *Rule, o Occurrence) string
	// Protects returns why the first instance that a rule would remove must stay, or "" if it may be removed.
	Protects(r *Rule, o Occurrence) i18n.Text
	// Sick returns how many instances of a component need a repair, and how many should run.
	Sick(component string) (sick, all int)
	// OtherRepair returns another instance whose repair is not finished, and when that repair began. It returns zero
	// values if there is none. With queued, a repair that waits for other commands counts too.
	OtherRepair(path string, queued bool) (other string, begun time.Time)
}

// RecordEventEnded records that an event of the given rules no longer holds at an instance, or at any instance if
// instance is "". The series of reports of each rule ends, unless another instance or event continues it. Low load must
// last at all instances.
func (s *State) RecordEventEnded(rules []Rule, instance string, w World) {
	for i := range rules {
		r := &rules[i]
		keys := []string{Key(r, instance)}
		if instance == "" {
			keys = s.recordKeys(r)
		}

		for _, key := range keys {
			_, keyInstance := SplitKey(key)
			holds := func(e rule.Word) bool {
				if keyInstance != "" {
					return w.Checks(keyInstance, e.Text) > 0
				}
				return r.Effect != Shrinks && w.Holding(e.Text)
			}

			needsAllEvents := len(r.Events) > 1 && !r.Any
			if needsAllEvents || !slices.ContainsFunc(r.Events, holds) {
				s.endSeries(r, key)
			}
		}
	}
}

// endSeries resets the count of consecutive reports in a record.
func (s *State) endSeries(r *Rule, key string) {
	rec, ok := s.Records[key]
	if !ok {
		return
	}

	rec.InRow = 0
	rec.Trigger = Occurrence{}

	if !r.IsPaced() && r.Effect != Other { // a deferred event would seem to have lasted
		rec.Unused = nil
	}

	s.putRecord(key, rec)
}

// cause returns the event for which the rule would run, or the zero value if there is none.
func (rec Record) cause() Occurrence {
	if n := len(rec.Unused); n > 0 && rec.Trigger.Event == "" {
		return rec.Unused[n-1]
	}
	return rec.Trigger
}

// isFromProbe reports whether the event comes from probes.
func (o Occurrence) isFromProbe() bool {
	if o.Event == "" || o.ByHand {
		return false
	}

	return !rule.IsPlatform(o.Event) || o.Event == rule.ProbeFailed
}

// eventHold returns a hold if an event of a probe does not count for a rule. It applies to rules with and without a
// sleep period.
func eventHold(r *Rule, o Occurrence, now time.Time, w World) (h Hold) {
	switch {
	case !w.Brakes() || !o.isFromProbe():
		// The event always counts.
	case r.Effect == Repaired:
		h = newInstanceHold(o, now, w)
	case r.Effect == Shrinks:
		if path := w.Loaded(r, o); path != "" {
			h.Reason = i18n.Textf("%s does not report %s", path, o.Event)
		}
	}

	h.ignoresEvent = h.Reason != ""
	return h
}

// removalHold returns the hold that keeps a rule from removing instances. It applies to rules with and without a sleep
// period.
func (s *State) removalHold(r *Rule, o Occurrence, now time.Time, w World) Hold {
	if !w.Brakes() || o.Event == "" {
		return Hold{}
	}

	const text = "a job or a command added instances less than %s ago"
	delay := r.removalDelay()
	if h := holdUntil(s.Commanded.Add(delay), now, text, delay); h.Reason != "" && o.isFromProbe() {
		return h
	}

	return Hold{Reason: w.Protects(r, o)}
}

// removalDelay returns how long the need must be low before the rule removes instances.
func (r *Rule) removalDelay() time.Duration {
	if r.Machines {
		return machineRemovalDelay
	}
	return softwareRemovalDelay
}

// UnsafeReason returns why a removal or a repair that a rule decided on earlier is no longer safe, or "" if it is still
// safe.
func (s *State) UnsafeReason(r *Rule, cause Occurrence, replaces bool, now time.Time, w World) i18n.Text {
	h := eventHold(r, cause, now, w)
	switch {
	case h.Reason != "":
		// The event no longer counts.
	case r.Effect == Shrinks:
		h = s.removalHold(r, cause, now, w)
	case r.Effect == Repaired:
		h = commonCauseHold(cause.Instance, replaces, w)
		if h.Reason == "" {
			h = otherRepairHold(cause.Instance, false, now, w)
		}
	}

	return h.Reason
}
