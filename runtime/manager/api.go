package manager

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Do is an event: a user requests an operation. Answer follows with the same ID once the operation is accepted or
// refused.
type Do struct {
	// ID becomes the correlation id of every message that the operation causes.
	ID  string
	App string
	Op  Op
}

// Answer is an effect: a Do was accepted or refused. Errors say what was requested and why it is refused. A bulk
// operation with errors still executes the rest (LC-65).
type Answer struct {
	ID     string
	Errors []error
}

// NoInstanceError is the error for an operation whose path has no instance of the required kind.
type NoInstanceError struct {
	Path string
	text i18n.Text
}

func (e *NoInstanceError) Error() string { return e.text.String() }

// Words returns the error as a translatable text.
func (e *NoInstanceError) Words() i18n.Text { return e.text }

// noInstanceErrorf returns a NoInstanceError for path with a formatted message.
func noInstanceErrorf(path string, format i18n.Text, args ...any) error {
	return &NoInstanceError{path, i18n.Textf(format, args...)}
}

// RequestError is the error for a request for a state that the manager refuses.
type RequestError struct {
	Request Request
	Reason  error
}

func (e *RequestError) Error() string { return e.Words().String() }
func (e *RequestError) Unwrap() error { return e.Reason }

// Words returns the request and the reason as a translatable text.
func (e *RequestError) Words() i18n.Text {
	return i18n.Textf("request %s of %s: %w", e.Request.State.String(), e.Request.Path, e.Reason)
}

// Finished is an effect: the work that a Do requested for one instance is over (LC-13, LC-142). ID is the id of the Do.
type Finished struct {
	ID, App, Path string
	Outcome       message.Outcome
	Reason        i18n.Text // "" when there is no reason to give
	ExitCode      int       // exit code of the recipe that failed, if any
	Took          time.Duration
	Interrupted   bool // true if the work failed because the agent exited in the meantime
}

// Changed is an effect: an instance changed. It is for users and logs; nothing depends on it. From and To are equal
// when only the imports or the failure changed.
type Changed struct {
	App, Path string
	From, To  lifecycle.State
	Removed   bool        // the instance is gone
	Created   bool        // the instance is new
	Renamed   bool        // the instance is only gone or new because its path changed
	Cause     i18n.Text   // set when the manager decided the change; use Reason to read it
	Why       message.Why // set when an agent reported the change
	Failure   *lifecycle.Failure
	ID        string // id of the Do that caused the change, if any
	// Said is the time at which the agent reported the change, by the clock of its machine. It is zero for changes that
	// the manager decided.
	Said time.Time

	machineDied bool // the machine of the instance stopped without being asked to
}

// Reason returns why the instance changed, in words.
func (c Changed) Reason() i18n.Text {
	if c.Cause != "" {
		return c.Cause
	}
	return c.Why.Words()
}
