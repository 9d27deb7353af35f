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
	ID  string // becomes the correlation of every message it causes
	App string
	Op  Op
}

// Answer is an effect: a Do was accepted or refused. Errors say what was requested and why it is refused. A bulk
// operation with errors still executes the rest (LC-65).
type Answer struct {
	ID     string
	Errors []error
}

// NoInstanceError refuses an operation whose path has no instance of the kind that it needs.
type NoInstanceError struct {
	Path string
	text i18n.Text
}

func (e *NoInstanceError) Error() string { return e.text.String() }

// Words returns the refusal.
func (e *NoInstanceError) Words() i18n.Text { return e.text }

func noInstance(path string, format i18n.Text, args ...any) error {
	return &NoInstanceError{path, i18n.Textf(format, args...)}
}

// RequestError refuses the request for a state.
type RequestError struct {
	Request Request
	Reason  error
}

func (e *RequestError) Error() string { return e.Words().String() }
func (e *RequestError) Unwrap() error { return e.Reason }

// Words returns the request and the reason.
func (e *RequestError) Words() i18n.Text {
	return i18n.Textf("request %s of %s: %w", e.Request.State.String(), e.Request.Path, e.Reason)
}

// Finished is an effect: what a Do requested of one instance has ended (LC-13, LC-142). ID is that of the Do.
type Finished struct {
	ID, App, Path string
	Outcome       message.Outcome
	Reason        i18n.Text // "" when there is no reason to give
	ExitCode      int       // of the recipe that failed, if any
	Took          time.Duration
	Interrupted   bool // it failed because the agent ended meanwhile
}

// Changed is an effect: an instance changed. It is for users and logs; nothing depends on it. From and To are equal
// when only the imports or the failure changed.
type Changed struct {
	App, Path string
	From, To  lifecycle.State
	Removed   bool        // the instance is gone
	Created   bool        // the instance is new
	Renamed   bool        // it is gone or new only under this path
	Cause     i18n.Text   // set when the manager decided the change; use Reason to read it
	Why       message.Why // set when an agent reported the change
	Failure   *lifecycle.Failure
	ID        string // of the Do that caused it, if any
	// when the agent reported it, by the clock of its machine; zero for changes that the manager decided
	Said time.Time

	died bool // its machine has ended by itself
}

// Reason returns why the instance changed, in words.
func (c Changed) Reason() i18n.Text {
	if c.Cause != "" {
		return c.Cause
	}
	return c.Why.Words()
}
