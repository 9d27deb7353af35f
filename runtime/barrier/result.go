package barrier

import (
	"iter"
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
)

// State says whether an application has settled.
type State string

// The states. Managers of earlier releases do not report a state.
const (
	Settled State = "settled"
	Waiting State = "waiting"
	Failed  State = "failed" // nothing that is under way will make the application settle
)

// Cause is the reason why an application has not settled.
type Cause string

// The causes. The first five lead to the state Waiting, and the others to Failed.
const (
	Working     Cause = "working"     // a request, a recipe, a retry or a rollout is under way
	Updating    Cause = "updating"    // an agent has yet to apply or confirm its imports
	Unheard     Cause = "unheard"     // the manager has not heard from an agent since it started, or has no broker
	Unreachable Cause = "unreachable" // an agent is silent
	Unready     Cause = "unready"     // a service fails its check, or a start is expected

	UpdateFailed  Cause = "updateFailed"
	StartFailed   Cause = "startFailed"
	NotStarted    Cause = "notStarted"
	ImportMissing Cause = "importMissing" // a published export does not reach an agent
	Outdated      Cause = "outdated"      // an instance runs with previous values
)

// precedence orders the causes. The cause of an application is the first in this list that any of its instances has.
var precedence = []Cause{
	Working, Updating, Unheard, Unreachable, Unready, UpdateFailed,
	StartFailed, NotStarted, ImportMissing, Outdated, "",
}

// precedes reports whether c takes precedence over other.
func (c Cause) precedes(other Cause) bool {
	return c != "" && slices.Index(precedence, c) < slices.Index(precedence, other)
}

// Result is the state of an application. Unless the application has settled, it has the cause and the path of an
// instance with that cause.
type Result struct {
	State State  `json:"state"`
	Cause Cause  `json:"cause,omitempty"`
	Path  string `json:"path,omitempty"`
}

// ResultFor returns the result for a cause at the instance at path. The empty cause means Settled.
func ResultFor(c Cause, path string) Result {
	switch {
	case c == "":
		return Result{State: Settled}
	case c.precedes(UpdateFailed):
		return Result{Waiting, c, path}
	}
	return Result{Failed, c, path}
}

// Worst returns the first of the results whose cause takes precedence over the others, or Settled if none has a cause.
func Worst(results ...Result) Result {
	worst := ResultFor("", "")
	for _, r := range results {
		if r.Cause.precedes(worst.Cause) {
			worst = r
		}
	}

	return worst
}

// Progresses reports whether the wait will end without intervention. Callers put a time limit on all other waits.
func (r Result) Progresses() bool { return r.Cause == Working || r.Cause == Updating }

// Serves reports whether the application has settled, apart from instances that run with previous values.
func (r Result) Serves() bool { return r.State == Settled || r.Cause == Outdated }

// Instance holds the facts that decide whether an instance has settled.
type Instance struct {
	Path    string
	State   lifecycle.State
	Failure *lifecycle.Failure
	// Link is Unheard or Unreachable if that applies to the agent of the instance, and empty otherwise.
	Link Cause
	// Requested means that the agent has not answered a request. Updating means that it has not applied the imports.
	Requested, Updating bool
	// Expected means that the instance may start although nothing is known to be under way.
	Expected bool
	// Image means that the instance runs an image, Lacks that an export does not reach its agent, and Outdated that it
	// runs with previous values.
	Image, Lacks, Outdated bool
}

// Evaluate returns the result for an application with these instances. lastStart returns the last time at which one of
// the instances became started.
func Evaluate(instances iter.Seq[Instance], lastStart func() time.Time) Result {
	var cause Cause
	var path string
	for i := range instances {
		if c := i.unsettledCause(lastStart); c.precedes(cause) {
			cause = c
			path = i.Path
		}

		if cause == Working {
			break
		}
	}

	return ResultFor(cause, path)
}

// unsettledCause returns why the instance has not settled, or "" if it has.
func (i *Instance) unsettledCause(lastStart func() time.Time) Cause {
	f := i.Failure
	unready := f != nil && f.Operation == lifecycle.Unready && i.State == lifecycle.Starting
	switch {
	case i.Link != "":
		return i.Link
	case i.Requested, !unready && i.isStarting(lastStart):
		return Working
	case i.Updating:
		return Updating
	case unready && !i.Image, i.Expected: // An image only becomes unready after its whole start time.
		return Unready
	case i.State != lifecycle.DeployedStarted && f != nil:
		return StartFailed
	case i.State != lifecycle.DeployedStarted:
		return NotStarted
	case f != nil && f.Operation == lifecycle.Update.String():
		return UpdateFailed
	case i.Lacks:
		return ImportMissing
	case i.Outdated:
		return Outdated
	}

	return ""
}

// isStarting reports whether a recipe of the instance is running, or a retry follows that is worth waiting for. Endless
// retries do not count, because with several failing programs, one of them is always being retried. However, programs
// often fail until their database serves, so each gets one retry after the last start of another instance.
func (i *Instance) isStarting(lastStart func() time.Time) bool {
	f := i.Failure
	if f == nil || f.Next.IsZero() || i.State == lifecycle.DeployedStarted {
		return i.State.Transitive()
	}

	endless := i.State == lifecycle.Starting && i.Image
	runsRecipe := i.State.Transitive() && !endless
	return runsRecipe || f.Retried() || lastStart().After(f.Time.Add(-time.Second))
}
