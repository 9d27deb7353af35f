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
// caller supplies the time and runs the checks. The zero value is ready to use.
type Monitor struct {
	// Mask hides the secrets in a text, and is nil if there are none. It is called before texts are truncated, because
	// it would miss a partial secret.
	Mask func(string) string

	list []monitored // grouped by instance, in the order of the probe file
	last uint64
}

// monitoredCheck is the state of one check of one instance.
type monitored struct {
	id       uint64 // changes when the check starts anew; 0 while its instance is not started
	instance string
	Watch
	next time.Time
	busy bool // the last run has not returned
	// the state in the last note, without digits
	said string
	// the value in the last note
	value   string
	written time.Time
	last    lastValue

	position int       // the index among the checks of its instance
	begun    time.Time // the start of the last run
	report   Report    // the last one that was sent
	reported time.Time
}

// lastValue is the last value of a check since its instance was started.
type lastValue struct {
	at      time.Time // zero for none
	value   string
	holds   bool
	failure i18n.Text // the failure of a later run, if any
}

// Run is a check to run now.
type Run struct {
	// ID is the same for all runs of a check, until the check changes or its instance stops.
	ID       uint64
	Instance string
	Check    Check
}

// Start sets the checks of a started instance. Checks that have not changed keep their state.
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

// Stop suspends the checks of an instance. An event that was raised on change stays raised until Start replaces its
// check.
func (m *Monitor) Stop(instance string) {
	for i := range m.list {
		if w := &m.list[i]; w.instance == instance {
			w.Pause()
			w.id = 0
		}
	}
}

// Runs reports whether the check with the given run ID is still current, and its instance is still started.
func (m *Monitor) Runs(id uint64) bool { return m.find(id) != nil }

func (m *Monitor) find(id uint64) *monitored {
	i := slices.IndexFunc(m.list, func(w monitored) bool { return w.id == id })
	if i < 0 || id == 0 {
		return nil
	}
	return &m.list[i]
}

// Due returns the checks that must run now, and marks them as running. next is the time at which to call Due again, or
// zero if there are no checks. A check whose previous run has not returned is skipped.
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

// Returned records that a run has returned, so that the next run of the check can begin.
func (m *Monitor) Returned(id uint64) {
	if w := m.find(id); w != nil {
		w.busy = false
	}
}

// Result says what the caller must do after a run: raise an event, log a note, or send a report.
type Result struct {
	Event  Event
	Raised bool
	// Note is a log line about the check for users. It is empty if there is nothing new.
	Note   string
	Failed bool // the check itself failed
	// Report is to be sent to the manager. It is nil if there is no result yet, or if a similar report was just sent.
	Report *Report
}

// Report is the result of a run, as the manager keeps it.
type Report struct {
	Check   int // the position of the check among the checks of the instance
	Value   string
	Holds   bool
	Failure string
	Every   time.Duration // the expected time until the next report
}

// reportInterval is the minimum time between two similar reports. It is short enough not to suppress the reports of a
// check with "every 1s".
const reportInterval = 900 * time.Millisecond

// These are the maximum sizes of the texts in a report, in bytes.
const (
	maxValue   = 80
	maxFailure = 300
)

// noteInterval is the minimum time between two notes that differ only in the measured value.
const noteInterval = 10 * time.Minute

// Measured updates the check with the given ID with the measurements or the error of a run, and returns what the caller
// must report.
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

// newReport returns the report for a run, and remembers it as sent. It returns nil if a report with the same outcome
// was sent less than reportInterval ago.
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

// nextNote returns a log line about a check, and remembers it as written. It returns "" unless the state has changed,
// or the value has changed and noteInterval has passed.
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

// describeCondition returns a text that says when the event is raised.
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

// describeValue returns a text that says what the check has measured.
func (c *Check) describe(value string) i18n.Text {
	if value == "" {
		return i18n.Textf("%s is empty", c.Name)
	}
	return i18n.Textf("[[value]]%s is %s", c.Name, short(value, maxValue))
}

// truncate returns the first line of value, cut to limit bytes, with an ellipsis if anything was dropped.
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
