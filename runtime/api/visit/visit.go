// Package visit describes what the HTTP clients of an application, its visitors, notice during a change.
package visit

import (
	"fmt"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Result is what a simulated visitor, an HTTP client of the application, has observed.
type Result struct {
	Entries     []string `json:"entries"`             // the paths of the instances that the visitor called
	Interrupted bool     `json:"interrupted"`         // a request may fail; the details are only set then
	Seconds     float64  `json:"seconds,omitempty"`   // how long requests fail, up to the last change
	Partial     bool     `json:"partial,omitempty"`   // some requests succeed at all times
	Lasting     bool     `json:"lasting,omitempty"`   // requests still fail at the end
	SlowLink    bool     `json:"slowLink,omitempty"`  // requests only fail if a machine's link is slow
	Path        string   `json:"path,omitempty"`      // the instance that is the main cause
	Component   string   `json:"component,omitempty"` // the component of that instance
	Reason      Reason   `json:"reason,omitempty"`    // what that instance does, such as restarts or stops

	Unknown []string `json:"unknown,omitempty"` // without an interruption: stopped services whose callers are not known
}

// Unnoticed reports whether all requests are known to succeed.
func (r Result) Unnoticed() bool { return !r.Interrupted && len(r.Unknown) == 0 }

// Reason says what happens to the instance that causes an interruption.
type Reason string

// The reasons.
const (
	Restarts Reason = "restarts"
	Stops    Reason = "stops" // the instance does not come back
	Down     Reason = "down"  // the instance was not serving at the start

	FailsOver    Reason = "fails-over"    // the primary is lost, and a standby takes over
	SwitchesOver Reason = "switches-over" // the primary is stopped, and hands over to a standby
)

// String returns the result in English.
func (r Result) String() string { return r.Words().String() }

// Words returns the result for users.
func (r Result) Words() i18n.Text {
	if r.Unnoticed() {
		return "no interruption"
	}
	if !r.Interrupted {
		return i18n.Textf("effect unknown, because requests may need %s", strings.Join(r.Unknown, ", "))
	}

	cause := i18n.Textf("%s restarts", r.Component)
	switch r.Reason {
	case Stops:
		cause = i18n.Textf("%s stops", r.Component)
	case Down:
		cause = i18n.Textf("%s is down now", r.Component)
	case FailsOver:
		cause = i18n.Textf("%s fails over to a standby", r.Component)
	case SwitchesOver:
		cause = i18n.Textf("%s switches over to a standby", r.Component)
	}

	if r.SlowLink {
		return i18n.Textf("if a link is slow: %s", r.describeInterruption(cause))
	}

	return r.describeInterruption(cause)
}

// describeInterruption returns the sentence that says how long and how completely requests fail.
func (r Result) describeInterruption(cause i18n.Text) i18n.Text {
	lasts := fmt.Sprintf("%.0f s", max(r.Seconds, 1))
	if r.Seconds >= 120 {
		lasts = fmt.Sprintf("%.0f min", r.Seconds/60)
	}

	switch {
	case r.Partial && r.Lasting:
		return i18n.Textf("some requests fail afterwards, because %s", cause)
	case r.Partial:
		return i18n.Textf("some requests fail for about %s, because %s", lasts, cause)
	case r.Lasting:
		return i18n.Textf("unavailable afterwards, because %s", cause)
	}

	return i18n.Textf("unavailable for about %s, because %s", lasts, cause)
}
