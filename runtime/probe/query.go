package probe

import (
	"cmp"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// Reading is the current state of an event according to the checks that raise it.
type Reading struct {
	Measured bool      // there is a recent value
	Holds    bool      // the event is raised
	Reason   i18n.Text // the value, or why there is none
}

// Reading returns the state of a check after it has measured a value.
func (w *Watch) Reading(value string) Reading {
	r := Reading{Measured: true, Holds: w.Raised, Reason: w.Check.describeValue(value)}
	if w.Check.Operator != "" {
		r.Reason = i18n.Textf("%s (%s)", r.Reason, describeCondition(w.Check.Condition))
	}
	return r
}

// Combine returns the decisive reading among the readings of all checks for an event. It prefers one whose event is
// raised, then one that has a value, and otherwise returns the first.
func Combine(event string, all []Reading) Reading {
	first := Reading{Reason: i18n.Textf("it has no check for the event %s", event)}
	for k, r := range all {
		if k == 0 || (r.Holds && !first.Holds) || (r.Measured && !first.Measured) {
			first = r
		}
	}
	return first
}

// Query returns what the checks of a started instance have measured for an event during the period within (LC-162).
func (m *Monitor) Query(now time.Time, instance, event string, within time.Duration) Reading {
	var all []Reading
	for i := range m.checks {
		if w := &m.checks[i]; w.id != 0 && w.instance == instance && w.Check.Event == event && !w.Check.Gauge {
			all = append(all, w.query(now, within))
		}
	}
	return Combine(event, all)
}

// query returns the reading of a check. A good value does not count once a later run has failed, because the instance
// may have broken since.
func (w *monitoredCheck) query(now time.Time, within time.Duration) Reading {
	switch last := w.last; {
	case last.at.IsZero():
		return Reading{Reason: cmp.Or(last.failure, "the check has given no value yet")}
	case now.Sub(last.at) > within:
		stale := i18n.Textf("the check has given no value for %v; it runs every %v", within, w.Check.Every)
		return Reading{Reason: cmp.Or(last.failure, stale)}
	case last.failure != "" && !last.raised:
		return Reading{Reason: last.failure}
	default:
		r := w.Reading(last.value)
		r.Holds = last.raised
		return r
	}
}
