package probe

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/measure"
)

// Monitor decides when the checks of the instances of a machine run, and what is reported about their results. The
// caller has the clock and runs the checks. The zero value is ready to use.
type Monitor struct {
	// Mask hides secrets in a text; nil if there are none. It gets whole texts, because it misses parts of secrets.
	Mask func(string) string

	list []monitored // by instance, then in the order of their file
	last uint64
}

type monitored struct {
	id       uint64 // changes when the check starts anew; 0 while its instance is not started
	instance string
	Watch
	next    time.Time
	busy    bool // the last run has not returned
	said    string
	value   string
	written time.Time
	last    lastValue

	position int       // among the checks of its instance
	begun    time.Time // of the last run
	report   Report    // the last one that was sent
	reported time.Time
}

// lastValue is the last value of a check since its instance was started.
type lastValue struct {
	at      time.Time // zero for none
	value   string
	holds   bool
	failure i18n.Text // of a later run
}

// Run is a check to run now.
type Run struct {
	// ID is the same for all runs of a check, until the check changes or its instance stops.
	ID       uint64
	Instance string
	Check    Check
}

// Start sets the checks of a started instance. Those that have not changed continue.
func (m *Monitor) Start(now time.Time, instance string, checks []Check) {
	var old []monitored
	m.list = slices.DeleteFunc(m.list, func(w monitored) bool {
		if w.instance == instance {
			old = append(old, w)
		}
		return w.instance == instance
	})

	for position, c := range checks {
		w := monitored{instance: instance, Watch: Watch{Check: c}}
		if i := slices.IndexFunc(old, func(w monitored) bool { return w.Check == c }); i >= 0 {
			w = old[i]
			old = slices.Delete(old, i, i+1)
		}

		if w.id == 0 {
			m.last++
			w.id = m.last
			w.next = now
			w.busy = false
			w.said = ""
			w.last = lastValue{}
			w.reported = time.Time{}
		}

		w.position = position
		m.list = append(m.list, w)
	}
}

// Stop ends the checks of an instance. They keep what was raised on change until Start sets others.
func (m *Monitor) Stop(instance string) {
	for i := range m.list {
		if w := &m.list[i]; w.instance == instance {
			w.Pause()
			w.id = 0
		}
	}
}

// Runs reports whether the check of a run is still the current one of a started instance.
func (m *Monitor) Runs(id uint64) bool { return m.find(id) != nil }

func (m *Monitor) find(id uint64) *monitored {
	i := slices.IndexFunc(m.list, func(w monitored) bool { return w.id == id })
	if i < 0 || id == 0 {
		return nil
	}
	return &m.list[i]
}

// Due returns the checks to run now, and when to ask again; zero when there are no checks. A check whose last run has
// not returned is left out.
func (m *Monitor) Due(now time.Time) (runs []Run, next time.Time) {
	for i := range m.list {
		w := &m.list[i]
		if w.id == 0 {
			continue
		}

		if !w.next.After(now) {
			w.next = w.next.Add(w.Check.Every)
			if !w.next.After(now) {
				w.next = now.Add(w.Check.Every)
			}

			if !w.busy {
				w.busy = true
				w.begun = now
				runs = append(runs, Run{w.id, w.instance, w.Check})
			}
		}

		if next.IsZero() || w.next.Before(next) {
			next = w.next
		}
	}

	return runs, next
}

// Returned says that a run has returned, so that the next one can begin.
func (m *Monitor) Returned(id uint64) {
	if w := m.find(id); w != nil {
		w.busy = false
	}
}

// Result is what follows from a run.
type Result struct {
	Event  Event
	Raised bool
	// Note tells users about the check; "" if there is nothing new.
	Note   string
	Failed bool // the check itself failed
	// Report is for the manager; nil if there is no result yet, or if a similar one was just sent.
	Report *Report
}

// Report is the result of a run, as the manager keeps it.
type Report struct {
	Check   int // its position among the checks of the instance
	Value   string
	Holds   bool
	Failure string
	Every   time.Duration // the expected time until the next report
}

// reportInterval is the least time between two similar reports. It lets those of a check with "every 1s" pass.
const reportInterval = 900 * time.Millisecond

// The limits of texts, in bytes.
const (
	maxValue   = 80
	maxFailure = 300
)

// noteInterval is how often a changed value is noted if nothing else changes.
const noteInterval = 10 * time.Minute

// Measured takes the measurements of a run, or its error.
func (m *Monitor) Measured(now time.Time, id uint64, all []Measurement, err error) (r Result) {
	w := m.find(id)
	if w == nil {
		return r
	}

	first, ok, err := w.Check.Select(all, err)
	if err != nil {
		w.Pause()
		failure := short(m.masked(err.Error()), maxFailure)
		w.last.failure = i18n.Textf("the check failed: %s", failure)
		r.Failed = true
		r.Note = w.note(now, w.last.failure.String(), "")
		r.Report = w.newReport(now, "", failure)
		return r
	}

	if !ok {
		r.Note = w.note(now, "no value yet", "")
		return r
	}

	value := m.masked(first.Value())
	r.Event, r.Raised = w.Step(now, first)
	if r.Raised {
		r.Event.Value, r.Event.Info = value, cmp.Or(m.masked(r.Event.Info), w.Check.describe(value).String())
	}

	w.last = lastValue{at: now, value: value, holds: w.Raised}
	said := "no event"
	switch {
	case w.Check.Gauge:
		said = "measured"
	case w.Raised:
		said = "event raised"
	case !w.Since.IsZero():
		said = "no event yet"
	}

	r.Note = w.note(now, said, value)
	r.Report = w.newReport(now, short(value, maxValue), "")
	return r
}

func (m *Monitor) masked(text string) string {
	if m.Mask == nil {
		return text
	}
	return m.Mask(text)
}

// newReport returns the report of a run; nil if it is too early for another one with this result.
func (w *monitored) newReport(now time.Time, value, failure string) *Report {
	r := Report{
		Check:   w.position,
		Value:   value,
		Holds:   w.Raised,
		Failure: failure,
		Every:   max(w.Check.Every, time.Second),
	}

	if !w.begun.IsZero() { // a slow check skips runs
		r.Every = max(r.Every, min(now.Sub(w.begun), w.Check.Timeout))
	}

	if now.Sub(w.reported) < reportInterval && r.Holds == w.report.Holds &&
		(failure == "") == (w.report.Failure == "") {
		return nil
	}

	w.report = r
	w.reported = now
	return &r
}

// note returns a line about a check if its state changed, or its value after some time.
func (w *monitored) note(now time.Time, said, value string) string {
	// Failures that differ only in numbers, such as a time, are the same state.
	state := strings.Join(strings.FieldsFunc(said, unicode.IsDigit), "")
	if state == w.said && (value == w.value || now.Sub(w.written) < noteInterval) {
		return ""
	}

	w.said = state
	w.value = value
	w.written = now
	c := &w.Check
	text := c.Handler + " " + c.Event + ": "

	if value != "" {
		text += c.describe(value).String() + ", " + said
		if c.Operator != "" && !w.Raised {
			text += " (" + condition(c.Condition).String() + ")"
		}
		return text
	}

	return text + said
}

// condition describes when an event is raised.
func condition(c measure.Condition) i18n.Text {
	value := c.Value
	if _, err := strconv.ParseFloat(value, 64); err != nil {
		value = strconv.Quote(value)
	}

	if c.For > 0 {
		return i18n.Textf("raised if %s %s for %s", c.Operator, value, c.For)
	}

	return i18n.Textf("raised if %s %s", c.Operator, value)
}

// describe says what a check has measured.
func (c *Check) describe(value string) i18n.Text {
	if value == "" {
		return i18n.Textf("%s is empty", c.Name)
	}
	return i18n.Textf("[[value]]%s is %s", c.Name, short(value, maxValue))
}

// short returns the beginning of the first line of a text.
func short(value string, limit int) string {
	line, _, more := strings.Cut(value, "\n")
	if len(line) > limit {
		line = strings.ToValidUTF8(line[:limit], "")
		more = true
	}

	if more {
		line += "…"
	}

	return line
}
