// Package lifecycle defines the states of an instance with the allowed transitions.
package lifecycle

import (
	"fmt"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// State is the state of an instance.
type State uint8

// The states.
const (
	NotDeployed State = iota
	Deploying
	DeployedStopped
	Unresolved
	WaitingForAncestor
	Starting
	DeployedStarted
	Stopping
	Undeploying
	Problem // machines only
)

// States returns all states, in the order of their constants.
func States() []State {
	all := make([]State, len(stateNames))
	for i := range all {
		all[i] = State(i)
	}
	return all
}

var stateNames = [...]string{
	NotDeployed:        "NOT_DEPLOYED",
	Deploying:          "DEPLOYING",
	DeployedStopped:    "DEPLOYED_STOPPED",
	Unresolved:         "UNRESOLVED",
	WaitingForAncestor: "WAITING_FOR_ANCESTOR",
	Starting:           "STARTING",
	DeployedStarted:    "DEPLOYED_STARTED",
	Stopping:           "STOPPING",
	Undeploying:        "UNDEPLOYING",
	Problem:            "PROBLEM",
}

// String returns the name used in messages and on disk (LC-4).
func (s State) String() string {
	if int(s) < len(stateNames) {
		return stateNames[s]
	}
	return fmt.Sprintf("State(%d)", uint8(s))
}

var stateWords = [...]i18n.Text{
	NotDeployed:        "[[state]]not deployed",
	Deploying:          "[[state]]deploying",
	DeployedStopped:    "[[state]]stopped",
	Unresolved:         "[[state]]unresolved",
	WaitingForAncestor: "[[state]]waiting",
	Starting:           "[[state]]starting",
	DeployedStarted:    "[[state]]started",
	Stopping:           "[[state]]stopping",
	Undeploying:        "[[state]]undeploying",
	Problem:            "[[state]]problem",
}

// Word returns Words in English.
func (s State) Word() string { return s.Words().String() }

// Words returns a short name for users. As an argument of a text, a state gives this name and not that of String.
func (s State) Words() i18n.Text {
	if int(s) < len(stateWords) {
		return stateWords[s]
	}
	return i18n.Raw(s.String())
}

// ParseState parses a name in any letter case (LC-4).
func ParseState(name string) (State, error) {
	for i, n := range stateNames {
		if strings.EqualFold(n, name) {
			return State(i), nil
		}
	}
	return NotDeployed, fmt.Errorf("read a state: %q is none of %s", name, strings.Join(stateNames[:], ", "))
}

// MarshalText returns the name (LC-4).
func (s State) MarshalText() ([]byte, error) {
	if int(s) >= len(stateNames) {
		return nil, fmt.Errorf("write a state: there is no state %d", uint8(s))
	}
	return []byte(stateNames[s]), nil
}

// UnmarshalText parses a name in any letter case (LC-4).
func (s *State) UnmarshalText(text []byte) error {
	read, err := ParseState(string(text))
	if err == nil {
		*s = read
	}
	return err
}

// Stable reports whether an instance can remain in s (LC-1).
func (s State) Stable() bool {
	switch s {
	case NotDeployed, DeployedStopped, Unresolved, WaitingForAncestor, DeployedStarted:
		return true
	}
	return false
}

// Transitive reports whether an instance is in s only during an operation.
func (s State) Transitive() bool { return !s.Stable() && s != Problem }

// Requestable reports whether a user can request s (LC-2).
func (s State) Requestable() bool {
	return s == NotDeployed || s == DeployedStopped || s == DeployedStarted
}

// Deployed reports whether children can be deployed while the parent is in s (LC-20).
func (s State) Deployed() bool { return s.Stable() && s != NotDeployed }

// Waits reports whether an instance in s starts by itself as soon as it can.
func (s State) Waits() bool { return s == Unresolved || s == WaitingForAncestor }

// Settled returns the state after a crash of the agent in state s (LC-104).
func (s State) Settled() State {
	switch s {
	case Deploying:
		return NotDeployed
	case Starting, Stopping, Undeploying:
		return DeployedStopped
	}
	return s
}

// Operation is an operation of a recipe.
type Operation uint8

// The operations.
const (
	Initialize Operation = iota
	Deploy
	Start
	Update
	Stop
	Undeploy
)

var operationNames = [...]string{"initialize", "deploy", "start", "update", "stop", "undeploy"}

// String returns the name of the operation.
func (o Operation) String() string {
	if int(o) < len(operationNames) {
		return operationNames[o]
	}
	return fmt.Sprintf("Operation(%d)", uint8(o))
}

// ParseOperation parses the name of an operation.
func ParseOperation(name string) (Operation, error) {
	for i, n := range operationNames {
		if n == name {
			return Operation(i), nil
		}
	}
	return Initialize, fmt.Errorf("read an operation: %q is none of %s", name, strings.Join(operationNames[:], ", "))
}

// Failure is the last failure of an instance (LC-140). It is immutable.
type Failure struct {
	Time      time.Time
	Operation string // a recipe, or an operation on a machine
	Request   string // ID of the request, if any
	ExitCode  int
	Message   string

	// A failed start is tried again (restart in recipe.properties).
	Tries int       // number of failed starts in a row, including this one
	Most  int       // maximum number of tries; 0 for no limit
	Next  time.Time // time of the next try; zero for none
	// Persistent means that a service has been failing for so long that callers should not wait for its next tries.
	Persistent bool `json:",omitempty"`

	Cause Cause `json:",omitzero"`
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

// String returns the operation and the reason, and the number of tries if no other one follows.
func (f *Failure) String() string {
	text := f.Operation + ": " + f.Message
	switch f.Operation {
	case Crashed:
		text = "crashed: " + f.Message
	case Unready:
		text = "not ready: " + f.Message
	}
	if f.Next.IsZero() && f.Tries > 1 {
		text += ", " + f.Again(time.Time{})
	}
	return text
}

// Output returns the line of its cause; "" if its message has that line.
func (f *Failure) Output() string {
	if strings.Contains(f.Message, f.Cause.Output) {
		return ""
	}
	return f.Cause.Output
}

// Again describes what follows a failed start: "next try in 10s, 2 of 5" or "tried 5 times"; "" when there is no
// retry.
func (f *Failure) Again(now time.Time) string {
	switch {
	case !f.Next.IsZero():
		wait := max(0, f.Next.Sub(now))
		if wait > 0 {
			wait = max(wait.Round(time.Second), time.Second)
		}
		text := "next try in " + wait.String()
		if f.Most > 0 {
			text += fmt.Sprintf(", %d of %d", f.Tries+1, f.Most)
		}
		return text
	case f.Tries > 1:
		return fmt.Sprintf("tried %d times", f.Tries)
	}
	return ""
}

// Retried reports whether another try follows soon. After 8 failures or a persistent one, an instance with unlimited
// retries counts as failed, so that callers do not wait for it forever.
func (f *Failure) Retried() bool {
	const often = 8
	return f != nil && !f.Next.IsZero() && (f.Most > 0 || f.Tries <= often && !f.Persistent)
}

// Words returns the operation and the reason.
func (f *Failure) Words() i18n.Text { return i18n.Raw(f.String()) }
