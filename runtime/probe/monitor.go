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

	checks []monitoredCheck // grouped by instance, in the order of the probe file
	lastID uint64
}

// monitoredCheck is the state of one check of one instance.
type monitoredCheck struct {
	id       uint64 // changes when the check starts anew; 0 while its instance is not started
	instance string
	Watch
	nextRun time.Time
	running bool // the last run has not returned
	// the state in the last note, without digits
	notedState string
	// the value in the last note
	notedValue string
	notedAt    time.Time
	last       lastValue

	position   int       // the index among the checks of its instance
	startedAt  time.Time // the start of the last run
	lastReport Report    // the last one that was sent
	reportedAt time.Time
}

// lastValue is the last value of a check since its instance was started.
type lastValue struct {
	at      time.Time // zero for none
	value   string
	raised  bool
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
	var old []monitoredCheck
	m.checks = slices.DeleteFunc(m.checks, func(w monitoredCheck) bool {
		if w.instance == instance {
			old = append(old, w)
		}
		return w.instance == instance
	})

	for position, c := range checks {
		w := monitoredCheck{instance: instance, Watch: Watch{Check: c}}
		if i := slices.IndexFunc(old, func(w monitoredCheck) bool { return w.Check == c }); i >= 0 {
			w = old[i]
			old = slices.Delete(old, i, i+1)
		}

		if w.id == 0 {
			m.lastID++
			w.id = m.lastID
			w.nextRun = now
			w.running = false
			w.notedState = ""
			w.last = lastValue{}
			w.reportedAt = time.Time{}
		}

		w.position = position
		m.checks = append(m.checks, w)
	}
}

// Stop suspends the checks of an instance. An event that was raised on change stays raised until Start replaces its
// check.
func (m *Monitor) Stop(instance string) {
	for i := range m.checks {
		if w := &m.checks[i]; w.instance == instance {
			w.Pause()
			w.id = 0
		}
	}
}

// Runs reports whether the check with the given run ID is still current, and its instance is still started.
func (m *Monitor) Runs(id uint64) bool { return m.find(id) != nil }

func (m *Monitor) find(id uint64) *monitoredCheck {
	i := slices.IndexFunc(m.checks, func(w monitoredCheck) bool { return w.id == id })
	if i < 0 || id == 0 {
		return nil
	}
	return &m.checks[i]
}

// Due returns the checks that must run now, and marks them as running. next is the time at which to call Due again, or
// zero if there are no checks. A check whose previous run has not returned is skipped.
func (m *Monitor) Due(now time.Time) (runs []Run, next time.Time) {
	for i := range m.checks {
		w := &m.checks[i]
		if w.id == 0 {
			continue
		}

		if !w.nextRun.After(now) {
			w.nextRun = w.nextRun.Add(w.Check.Every)
			if !w.nextRun.After(now) {
				w.nextRun = now.Add(w.Check.Every)
			}

			if !w.running {
				w.running = true
				w.startedAt = now
				runs = append(runs, Run{w.id, w.instance, w.Check})
			}
		}

		if next.IsZero() || w.nextRun.Before(next) {
			next = w.nextRun
		}
	}

	return runs, next
}

// Returned records that a run has returned, so that the next run of the check can begin.
func (m *Monitor) Returned(id uint64) {
	if w := m.find(id); w != nil {
		w.running = false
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
	maxValueBytes   = 80
	maxFailureBytes = 300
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
		failure := truncate(m.maskSecrets(err.Error()), maxFailureBytes)
		w.last.failure = i18n.Textf("the check failed: %s", failure)
		r.Failed = true
		r.Note = w.nextNote(now, w.last.failure.String(), "")
		r.Report = w.newReport(now, "", failure)
		return r
	}

	if !ok {
		r.Note = w.nextNote(now, "no value yet", "")
		return r
	}

	value := m.maskSecrets(first.Value())
	r.Event, r.Raised = w.Step(now, first)
	if r.Raised {
		r.Event.Value, r.Event.Info = value, cmp.Or(m.maskSecrets(r.Event.Info), w.Check.describeValue(value).String())
	}

	w.last = lastValue{at: now, value: value, raised: w.Raised}
	status := "no event"
	switch {
	case w.Check.Gauge:
		status = "measured"
	case w.Raised:
		status = "event raised"
	case !w.Since.IsZero():
		status = "no event yet"
	}

	r.Note = w.nextNote(now, status, value)
	r.Report = w.newReport(now, truncate(value, maxValueBytes), "")
	return r
}

func (m *Monitor) maskSecrets(text string) string {
	if m.Mask == nil {
		return text
	}
	return m.Mask(text)
}

// newReport returns the report for a run, and remembers it as sent. It returns nil if a report with the same outcome
// was sent less than reportInterval ago.
func (w *monitoredCheck) newReport(now time.Time, value, failure string) *Report {
	r := Report{
		Check:   w.position,
		Value:   value,
		Holds:   w.Raised,
		Failure: failure,
		Every:   max(w.Check.Every, time.Second),
	}

	if !w.startedAt.IsZero() { // a slow check skips runs
		r.Every = max(r.Every, min(now.Sub(w.startedAt), w.Check.Timeout))
	}

	if now.Sub(w.reportedAt) < reportInterval && r.Holds == w.lastReport.Holds &&
		(failure == "") == (w.lastReport.Failure == "") {
		return nil
	}

	w.lastReport = r
	w.reportedAt = now
	return &r
}

// nextNote returns a log line about a check, and remembers it as written. It returns "" unless the state has changed,
// or the value has changed and noteInterval has passed.
func (w *monitoredCheck) nextNote(now time.Time, status, value string) string {
	// Failures that differ only in numbers, such as a time, are the same state.
	state := strings.Join(strings.FieldsFunc(status, unicode.IsDigit), "")
	if state == w.notedState && (value == w.notedValue || now.Sub(w.notedAt) < noteInterval) {
		return ""
	}

	w.notedState = state
	w.notedValue = value
	w.notedAt = now
	c := &w.Check
	text := c.Handler + " " + c.Event + ": "

	if value != "" {
		text += c.describeValue(value).String() + ", " + status
		if c.Operator != "" && !w.Raised {
			text += " (" + describeCondition(c.Condition).String() + ")"
		}
		return text
	}

	return text + status
}

// describeCondition returns a text that says when the event is raised.
func describeCondition(c measure.Condition) i18n.Text {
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
func (c *Check) describeValue(value string) i18n.Text {
	if value == "" {
		return i18n.Textf("%s is empty", c.Name)
	}
	return i18n.Textf("[[value]]%s is %s", c.Name, truncate(value, maxValueBytes))
}

// truncate returns the first line of value, cut to limit bytes, with an ellipsis if anything was dropped.
func truncate(value string, limit int) string {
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
