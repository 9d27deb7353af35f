package barrier

import (
	"iter"
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
)

// State says whether an application has settled.
type State string

// The states. Managers of earlier releases report none.
const (
	Settled State = "settled"
	Waiting State = "waiting"
	Failed  State = "failed" // nothing that is under way will settle it
)

// Cause is why an application has not settled.
type Cause string

// The causes of Waiting, then those of Failed.
const (
	Working     Cause = "working"     // a request, a recipe, another try or a rollout is under way
	Updating    Cause = "updating"    // an agent has yet to apply or confirm its imports
	Unheard     Cause = "unheard"     // the manager has not heard an agent since it started, or has no broker
	Unreachable Cause = "unreachable" // an agent is silent
	Unready     Cause = "unready"     // a service fails its check, or a start is expected

	UpdateFailed  Cause = "updateFailed"
	StartFailed   Cause = "startFailed"
	NotStarted    Cause = "notStarted"
	ImportMissing Cause = "importMissing" // a published export does not reach an agent
	Outdated      Cause = "outdated"      // an instance runs with former values
)

// precedence lists the causes. The first one that an instance has is that of the application.
var precedence = []Cause{
	Working, Updating, Unheard, Unreachable, Unready, UpdateFailed,
	StartFailed, NotStarted, ImportMissing, Outdated, "",
}

func (c Cause) before(other Cause) bool {
	return c != "" && slices.Index(precedence, c) < slices.Index(precedence, other)
}

// Result is the state of an application, with an instance that has its cause.
type Result struct {
	State State  `json:"state"`
	Cause Cause  `json:"cause,omitempty"`
	Path  string `json:"path,omitempty"`
}

// Because returns the result for a cause; Settled for none.
func Because(c Cause, path string) Result {
	switch {
	case c == "":
		return Result{State: Settled}
	case c.before(UpdateFailed):
		return Result{Waiting, c, path}
	}
	return Result{Failed, c, path}
}

// Progresses reports whether the wait ends by itself. Callers limit other waits.
func (r Result) Progresses() bool { return r.Cause == Working || r.Cause == Updating }

// Serves reports whether the application has settled, apart from instances that run with former values.
func (r Result) Serves() bool { return r.State == Settled || r.Cause == Outdated }

// Instance is what decides whether an instance has settled.
type Instance struct {
	Path    string
	State   lifecycle.State
	Failure *lifecycle.Failure
	Link    Cause // Unheard or Unreachable if that is so for its agent
	// Requested means that its agent has not answered a request, Updating that it has not applied its imports.
	Requested, Updating bool
	// Expected means that it may start although nothing is known to be under way.
	Expected               bool
	Image, Lacks, Outdated bool
}

// Judge returns the result for some instances. lastStart returns when one of them last became started.
func Judge(instances iter.Seq[Instance], lastStart func() time.Time) Result {
	var cause Cause
	var path string
	for i := range instances {
		if c := i.cause(lastStart); c.before(cause) {
			cause = c
			path = i.Path
		}

		if cause == Working {
			break
		}
	}

	return Because(cause, path)
}

func (i *Instance) cause(lastStart func() time.Time) Cause {
	f := i.Failure
	unready := f != nil && f.Operation == lifecycle.Unready && i.State == lifecycle.Starting
	switch {
	case i.Link != "":
		return i.Link
	case i.Requested, !unready && i.starts(lastStart):
		return Working
	case i.Updating:
		return Updating
	case unready && !i.Image, i.Expected: // an image is only unready after its whole time to start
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

// starts reports whether a recipe runs, or a try follows that is waited for. Endless tries do not count, because one of
// several failing programs is always in one. But programs often fail until their database serves, so each gets a try
// after the last start of another instance.
func (i *Instance) starts(lastStart func() time.Time) bool {
	f := i.Failure
	if f == nil || f.Next.IsZero() || i.State == lifecycle.DeployedStarted {
		return i.State.Transitive()
	}

	endless := i.State == lifecycle.Starting && i.Image
	return (i.State.Transitive() && !endless) || f.Retried() || lastStart().After(f.Time.Add(-time.Second))
}
