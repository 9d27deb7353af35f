package lifecycle

import (
	"cmp"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// Failure is the last failure of an instance (LC-140). It is immutable.
type Failure struct {
	Time      time.Time
	Operation string // a recipe, or an operation on a machine
	Request   string // ID of the request, if any
	ExitCode  int
	Message   string
	Text      i18n.Text   `json:",omitempty"` // the message as a value that can be translated
	Kind      FailureKind `json:",omitempty"` // interrupted, cancelled, unplaced or refused; none for other failures

	// A failed start is tried again (restart in recipe.properties).
	Tries int       // number of failed starts in a row, including this one
	Most  int       // maximum number of tries; 0 for no limit
	Next  time.Time // time of the next try; zero for none
	// Persistent means that a service has been failing for so long that callers should not wait for its next tries.
	Persistent bool `json:",omitempty"`

	Cause Cause `json:",omitzero"`
}

// FailureKind marks the failures that are treated differently from others.
type FailureKind string

// The kinds of failures.
const (
	Interrupted FailureKind = "interrupted" // the agent ended during the operation
	Cancelled   FailureKind = "cancelled"   // a user cancelled the recipe
	Unplaced    FailureKind = "unplaced"    // the engine of a silent machine does not run it now
	Refused     FailureKind = "refused"     // the manager has not passed a start on to the agent
)

// Operations of a target on a machine.
const (
	CreateMachine    = "create machine"
	ConfigureMachine = "configure machine"
	StartMachine     = "start machine" // after it had stopped
	TerminateMachine = "terminate machine"
)

var machineOperations = map[string]i18n.Text{
	CreateMachine:    "create machine",
	ConfigureMachine: "configure machine",
	StartMachine:     "start machine",
	TerminateMachine: "terminate machine",
}

// Operations of the failures of a service that had been ready. One that never was has failed its start.
const (
	Crashed = "run"   // its process ended
	Unready = "ready" // its process runs, but does not pass its check
)

// Finished is the operation of a Failure that is none: the program of an image has ended as expected. Its instance
// stays started like a job. Only agents and the manager see it.
const Finished = "finish"

// Cause is what the output of a recipe or of a service tells about its failure.
type Cause struct {
	Output string `json:"output,omitempty"` // the last line that is not empty, with secrets masked
	File   string `json:"file,omitempty"`   // relative to the folder of the recipe, such as "scripts/start.sh"
	Line   int    `json:"line,omitempty"`   // from 1; 0 if it is not known
}

// Because returns a copy of the failure with a message.
func (f Failure) Because(reason i18n.Text) *Failure {
	f.Message, f.Text = i18n.Split(reason)
	return &f
}

// Reason returns the message.
func (f *Failure) Reason() i18n.Text { return i18n.Merge(f.Message, f.Text) }

// OfMachine reports whether an operation of a target has failed.
func (f *Failure) OfMachine() bool { return machineOperations[f.Operation] != "" }

// String returns Words in English.
func (f *Failure) String() string { return f.Words().String() }

// Words returns the operation and the reason, and the number of tries if no other one follows.
func (f *Failure) Words() i18n.Text {
	var text i18n.Text
	switch f.Operation {
	case Crashed:
		text = i18n.Textf("crashed: %s", f.Reason())
	case Unready:
		text = i18n.Textf("not ready: %s", f.Reason())
	default:
		text = i18n.Textf("%s: %s", f.operationWords(), f.Reason())
	}

	if f.Next.IsZero() {
		return i18n.Join(", ", text, f.Retry(time.Time{}))
	}

	return text
}

// operationWords does not translate the names of recipes.
func (f *Failure) operationWords() i18n.Text {
	return cmp.Or(machineOperations[f.Operation], i18n.Raw(f.Operation))
}

// Output returns the line of its cause; "" if its message has that line.
func (f *Failure) Output() string {
	if strings.Contains(f.Message, f.Cause.Output) {
		return ""
	}
	return f.Cause.Output
}

// Again returns Retry in English.
func (f *Failure) Again(now time.Time) string { return f.Retry(now).String() }

// Retry describes what follows a failed start: "next try in 10s, 2 of 5" or "tried 5 times"; "" when there is no
// retry.
func (f *Failure) Retry(now time.Time) i18n.Text {
	switch {
	case !f.Next.IsZero():
		wait := max(0, f.Next.Sub(now))
		if wait > 0 {
			wait = max(wait.Round(time.Second), time.Second)
		}

		if f.Most > 0 {
			return i18n.Textf("next try in %s, %d of %d", wait, f.Tries+1, f.Most)
		}

		return i18n.Textf("next try in %s", wait)

	case f.Tries > 1:
		return i18n.Textf("tried %d times", f.Tries)
	}

	return ""
}

// Retried reports whether another try follows soon. After 8 failures or a persistent one, an instance with unlimited
// retries counts as failed, so that callers do not wait for it forever.
func (f *Failure) Retried() bool {
	const often = 8
	return f != nil && !f.Next.IsZero() && (f.Most > 0 || (f.Tries <= often && !f.Persistent))
}
