// Package lifecycle defines the states of an instance with the allowed transitions.
package lifecycle

import (
	"fmt"
	"strings"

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

// Word returns the short name in English, as scenarios and commands spell it.
func (s State) Word() string {
	return s.Words().Translate(func(english string, _ []string) string { return english })
}

// Words returns a short, translatable name for users. When a state is an argument of a text, this name is used instead
// of the result of String.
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

// Transitive reports whether s is a transient state, in which an instance is only during an operation.
func (s State) Transitive() bool { return !s.Stable() && s != Problem }

// Requestable reports whether a user can request s (LC-2).
func (s State) Requestable() bool {
	return s == NotDeployed || s == DeployedStopped || s == DeployedStarted
}

// Deployed reports whether children can be deployed while the parent is in s (LC-20).
func (s State) Deployed() bool { return s.Stable() && s != NotDeployed }

// Waits reports whether an instance in s starts automatically as soon as it can.
func (s State) Waits() bool { return s == Unresolved || s == WaitingForAncestor }

// Settled returns the state that an instance in state s has after its agent has crashed (LC-104).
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
