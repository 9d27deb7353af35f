package probe

import (
	"time"

	"github.com/roboconf/workbench/model/measure"
)

// Watch tracks the measurements of one check on one instance. It is ready to use once Check is set.
type Watch struct {
	Check Check
	// Since is the time at which the condition became true. It is zero while the condition is false.
	Since time.Time
	// Raised is set if the event has been raised and has not been cleared since.
	Raised bool
}

// Event is what a measurement raises.
type Event struct{ Name, Info, Value string }

// Step updates the watch with a measurement, and returns the event that the measurement raises, if any. The event is
// raised at every measurement while the condition is true (AU-4) or, for a check with OnChange, only when the condition
// becomes true or false. A value that cannot be compared counts as a failed check.
func (w *Watch) Step(now time.Time, m Measurement) (e Event, raised bool) {
	if w.Check.Gauge || (m.Name != "" && m.Name != w.Check.Name) {
		return e, false
	}

	if !w.Check.canCompare(m.value) {
		w.Pause()
		return e, false
	}

	before := w.Raised

	if !w.conditionMet(m.value) {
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

// conditionMet reports whether the condition is true for a value. Once the event is raised, the condition stays true
// until the value crosses the threshold that clears it.
func (w *Watch) conditionMet(v scalar) bool {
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

// Pause resets the watch when the check fails or its instance stops. The condition must then be true again for its
// whole duration. An event that is raised on change stays raised, because only a measured value can clear it.
func (w *Watch) Pause() {
	w.Since = time.Time{}
	w.Raised = w.Raised && w.Check.OnChange
}

// Use replaces the check after its file has changed. If the check is different, the state is reset.
func (w *Watch) Use(c Check) {
	if w.Check != c {
		*w = Watch{Check: c}
	}
}
