package reaction

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rule"
)

// Probes answers questions about what the probes say of the instances at this moment.
type Probes interface {
	// Component returns the component of the instance at a path; "" if there is none.
	Component(path string) string
	// Checks returns for how many checks of an instance an event holds.
	Checks(path, event string) int
	// Holding reports whether an event of a probe holds at any instance, or a condition holds.
	Holding(event string) bool
	// Loaded returns a serving instance that checks an event of low load and does not report it. It returns "" if
	// there is none, or if the rule removes the instance of its event.
	Loaded(r *Rule, o Occurrence) string
	// Protects returns why the first instance that a rule would remove must stay; "" if it may go.
	Protects(r *Rule, o Occurrence) i18n.Text
	// Sick returns how many instances of a component need a repair, and how many should run.
	Sick(component string) (sick, all int)
	// OtherRepair returns another instance whose repair is not finished, and when that began; zero for none. With
	// queued, a repair that waits for other commands counts too.
	OtherRepair(path string, queued bool) (other string, begun time.Time)
}

// Ended records that an event of these rules no longer holds at an instance, or with "" at none. Their series end,
// unless another instance or event continues them. Low load must last at all instances.
func (s *State) Ended(rules []Rule, instance string, w World) {
	for i := range rules {
		r := &rules[i]
		keys := []string{Key(r, instance)}
		if instance == "" {
			keys = s.keysOf(r)
		}

		for _, key := range keys {
			_, of := Split(key)
			holds := func(e rule.Word) bool {
				if of != "" {
					return w.Checks(of, e.Text) > 0
				}
				return r.Effect != Shrinks && w.Holding(e.Text)
			}

			if (len(r.Events) > 1 && !r.Any) || !slices.ContainsFunc(r.Events, holds) {
				s.endSeries(r, key)
			}
		}
	}
}

func (s *State) endSeries(r *Rule, key string) {
	rec, ok := s.Records[key]
	if !ok {
		return
	}

	rec.InRow = 0
	rec.Trigger = Occurrence{}

	if !r.Paced() && r.Effect != Other { // a deferred event would seem to have lasted
		rec.Unused = nil
	}

	s.put(key, rec)
}

// cause returns the event for which the rule would run; zero if there is none.
func (rec Record) cause() Occurrence {
	if n := len(rec.Unused); n > 0 && rec.Trigger.Event == "" {
		return rec.Unused[n-1]
	}
	return rec.Trigger
}

// measured reports whether the event comes from probes.
func (o Occurrence) measured() bool {
	return o.Event != "" && !o.ByHand && (!rule.IsPlatform(o.Event) || o.Event == rule.ProbeFailed)
}

// holdEvent returns why an event of a probe does not count for a rule, with or without a sleep period.
func holdEvent(r *Rule, o Occurrence, now time.Time, w World) (h Hold) {
	switch {
	case !w.Brakes() || !o.measured():
	case r.Effect == Repaired:
		h = holdNew(o, now, w)
	case r.Effect == Shrinks:
		if path := w.Loaded(r, o); path != "" {
			h.Reason = i18n.Textf("%s does not report %s", path, o.Event)
		}
	}

	h.void = h.Reason != ""
	return h
}

// holdRemoval returns what keeps a rule from removing instances, with or without a sleep period.
func (s *State) holdRemoval(r *Rule, o Occurrence, now time.Time, w World) Hold {
	if !w.Brakes() || o.Event == "" {
		return Hold{}
	}

	const text = "a job or a command added instances less than %s ago"
	if h := until(s.Commanded.Add(r.low()), now, text, r.low()); h.Reason != "" && o.measured() {
		return h
	}

	return Hold{Reason: w.Protects(r, o)}
}

// low returns how long the need must be low before the rule removes instances.
func (r *Rule) low() time.Duration {
	if r.Machines {
		return lowMachine
	}
	return lowSoftware
}

// Brake returns why a removal or a repair that a rule decided earlier is not safe any more; "" if it is.
func (s *State) Brake(r *Rule, cause Occurrence, replaces bool, now time.Time, w World) i18n.Text {
	h := holdEvent(r, cause, now, w)
	switch {
	case h.Reason != "":
	case r.Effect == Shrinks:
		h = s.holdRemoval(r, cause, now, w)
	case r.Effect == Repaired:
		h = holdCommonCause(cause.Instance, replaces, w)
		if h.Reason == "" {
			h = holdTurn(cause.Instance, false, now, w)
		}
	}

	return h.Reason
}
