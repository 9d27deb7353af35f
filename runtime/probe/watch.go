package probe

import (
	"time"

	"github.com/roboconf/workbench/model/measure"
)

// Watch follows the measurements of one check on one instance. Its zero value with a check is ready to use.
type Watch struct {
	Check Check
	// Since is when the condition began to hold; zero while it does not.
	Since time.Time
	// Raised reports that the event was raised and its condition has not ended.
	Raised bool
}

// Event is what a measurement raises.
type Event struct{ Name, Info, Value string }

// Step applies a measurement. It returns the event that the measurement raises, if there is one: at each measurement
// while the condition holds (AU-4), or only when it begins and ends, if the check asks for changes. A value that
// cannot be compared counts as a failed check.
func (w *Watch) Step(now time.Time, m Measurement) (e Event, raised bool) {
	if w.Check.Gauge || (m.Name != "" && m.Name != w.Check.Name) {
		return e, false
	}

	if !w.Check.usable(m.value) {
		w.Pause()
		return e, false
	}

	before := w.Raised

	if !w.holds(m.value) {
		w.Since = time.Time{}
		w.Raised = false
		if before && w.Check.OnChange {
			return Event{Name: w.Check.Event + measure.Cleared, Info: m.Info, Value: m.Value()}, true
		}
		return e, false
	}

	if w.Since.IsZero() {
		w.Since = now
	}

	if !before && now.Sub(w.Since) < w.Check.For {
		return e, false
	}

	w.Raised = true

	if before && w.Check.OnChange {
		return e, false
	}

	return Event{Name: w.Check.Event, Info: m.Info, Value: m.Value()}, true
}

// holds reports whether the condition holds for a value. A raised event holds until the value passes the threshold that
// clears it.
func (w *Watch) holds(v value) bool {
	if v.absent {
		return false
	}

	if c := &w.Check; c.Operator != "" && !c.raise.numeric && c.Numeric() {
		return false // every number differs from a text, such as a parameter without a value (PRB-24)
	}

	if c := &w.Check; !w.Raised || c.Clear.Operator == "" {
		return compare(v, c.Operator, c.raise)
	}

	return !compare(v, w.Check.Clear.Operator, w.Check.clear)
}

// Pause is called when a check fails, or its instance stops. The condition must then be fulfilled anew, for its whole
// time. An event that is raised on change lasts, because only a value can clear it.
func (w *Watch) Pause() {
	w.Since = time.Time{}
	w.Raised = w.Raised && w.Check.OnChange
}

// Use replaces the check after its file has changed. A different check starts without a state.
func (w *Watch) Use(c Check) {
	if w.Check != c {
		*w = Watch{Check: c}
	}
}
