package lifecycle

import (
	"fmt"
	"slices"
)

// Action is the reaction of an agent to a request (LC-10).
type Action uint8

// The actions.
const (
	Reject Action = iota
	Noop
	DoDeploy
	DoDeployStart
	DoStart
	DoRetry // start again from UNRESOLVED
	DoStop
	DoUnarm
	DoUndeploy
	DoStopUndeploy
)

var actionNames = [...]string{
	"reject", "noop", "deploy", "deploy then start", "start",
	"start again", "stop", "unarm", "undeploy", "stop then undeploy",
}

// String returns the name of the action.
func (a Action) String() string {
	if int(a) < len(actionNames) {
		return actionNames[a]
	}
	return fmt.Sprintf("Action(%d)", uint8(a))
}

// actionMatrix implements LC-10. The rows are the current states, and the columns are the requested states
// NOT_DEPLOYED, DEPLOYED_STOPPED and DEPLOYED_STARTED. An empty row rejects every request.
var actionMatrix = [Problem + 1][3]Action{
	NotDeployed:        {Noop, DoDeploy, DoDeployStart},
	DeployedStopped:    {DoUndeploy, Noop, DoStart},
	Unresolved:         {DoUndeploy, DoUnarm, DoRetry},
	WaitingForAncestor: {DoUndeploy, DoUnarm, DoStart},
	DeployedStarted:    {DoStopUndeploy, DoStop, Noop},
}

// Decide returns the reaction of an agent to a requested state (LC-2, LC-10).
func Decide(current, requested State) Action {
	if current > Problem {
		return Reject
	}

	switch requested {
	case NotDeployed:
		return actionMatrix[current][0]
	case DeployedStopped:
		return actionMatrix[current][1]
	case DeployedStarted:
		return actionMatrix[current][2]
	}

	return Reject
}

// transitions lists the allowed transitions of instances other than machines. Some of them happen because a parent
// changes. Services and upgrades add others; see docs/reference/lifecycle.md.
var transitions = map[State][]State{
	NotDeployed:        {Deploying},
	Deploying:          {DeployedStopped, NotDeployed},
	DeployedStopped:    {WaitingForAncestor, Unresolved, Starting, Undeploying},
	Unresolved:         {Starting, DeployedStopped, WaitingForAncestor, Undeploying},
	WaitingForAncestor: {Unresolved, Starting, DeployedStopped, Undeploying},
	Starting:           {DeployedStarted, DeployedStopped, Unresolved, WaitingForAncestor},
	DeployedStarted:    {Stopping},
	Stopping:           {DeployedStopped, Unresolved, WaitingForAncestor},
	Undeploying:        {NotDeployed, DeployedStopped},
}

// CanMove reports whether a transition is allowed for an instance that is not a machine.
func CanMove(from, to State) bool { return slices.Contains(transitions[from], to) }

// machineTransitions lists the allowed transitions of machines. A failed operation returns to the previous state
// (LC-81.6, LC-82.7).
var machineTransitions = map[State][]State{
	NotDeployed:     {Deploying, DeployedStarted}, // directly to started: the manager found an agent that already runs
	Deploying:       {NotDeployed, Problem, DeployedStarted, Undeploying},
	DeployedStarted: {Problem, Undeploying, NotDeployed},
	Problem:         {DeployedStarted, Undeploying, NotDeployed},
	Undeploying:     {NotDeployed, Problem, DeployedStarted, Deploying},
}

// CanMoveMachine reports whether a transition is allowed for a machine.
func CanMoveMachine(from, to State) bool { return slices.Contains(machineTransitions[from], to) }
