package manager

import (
	"fmt"
	"time"

	"github.com/roboconf/workbench/model"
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

// Op is an operation.
type Op interface{ op() }

// The operations.
type (
	// Create makes an application from a template. It copies the instances, and the associations of the template if
	// LoadTemplate registered it (MG-20, TG-13). Recipes are the files of the template.
	Create struct {
		Template    *model.Application
		Description string // that of the template when ""
		Recipes     []Recipe
	}
	// Delete removes an application of which nothing is deployed.
	Delete struct{}
	// Request requests a state of one instance (LC-2).
	Request struct {
		Path  string
		State lifecycle.State
	}
	// DeployAndStart requests DEPLOYED_STARTED for Path and everything below it, or for all instances when Path is ""
	// (LC-65).
	DeployAndStart struct{ Path string }
	// StopAll stops everything but machines. Instances that import stop before those that they import from.
	StopAll struct{ Path string }
	// UndeployAll undeploys Path, or every root, in the same order. With Software the machines stay and only the
	// software on them is undeployed. With Now nothing is drained, and machines are terminated without stopping their
	// software, because that is done already or their agents are gone.
	UndeployAll struct {
		Path     string
		Software bool
		Now      bool
	}
	// Add inserts an instance with its children below Parent ("" for a root).
	Add struct {
		Parent   string
		Instance *model.Instance
		SurgeOf  string // for a temporary root: the path of the one that it copies, whose target it gets
	}
	// Remove deletes an instance. With Deferred the deletion waits until nothing of it is deployed.
	Remove struct {
		Path     string
		Deferred bool
	}
	// Rename changes the name of an instance whose machine is not deployed.
	Rename struct{ Path, Name string }
	// Replicate copies a root instance.
	Replicate struct{ Path, Name string }
	// Resync asks every agent to publish its exports again (LC-107).
	Resync struct{}
	// SetGraph replaces the graph of an application after its files changed. Started instances keep their values
	// until they stop (LC-63).
	SetGraph struct{ Graph *model.Graph }
	// Bind sets the applications whose exports have an external prefix; none removes the binding (MS-31).
	Bind struct {
		Prefix string
		Apps   []string
	}
	// Cancel cancels what an earlier Do requested: waiting messages are dropped, a running recipe is killed (LC-132,
	// MG-62). Path, when not "", limits it to one instance.
	Cancel struct{ ID, Path string }
)

// Answer is an effect: a Do was accepted or refused. Errors say what was requested and why it is refused. A bulk
// operation with errors still executes the rest (LC-65).
type Answer struct {
	ID     string
	Errors []error
}

// NoInstanceError refuses an operation whose path has no instance of the kind that it needs.
type NoInstanceError struct{ Path, text string }

func (e *NoInstanceError) Error() string { return e.text }

func noInstance(path, format string, args ...any) error {
	return &NoInstanceError{path, fmt.Sprintf(format, args...)}
}

// Finished is an effect: what a Do requested of one instance has ended (LC-13, LC-142). ID is that of the Do.
type Finished struct {
	ID, App, Path string
	Outcome       message.Outcome
	Reason        string // "" when there is no reason to give
	ExitCode      int    // of the recipe that failed, if any
	Took          time.Duration
}

// Changed is an effect: an instance changed. It is for users and logs; nothing depends on it. From and To are equal
// when only the imports or the failure changed.
type Changed struct {
	App, Path string
	From, To  lifecycle.State
	Removed   bool        // the instance is gone
	Created   bool        // the instance is new
	Cause     string      // set when the manager decided the change; use Reason to read it
	Why       message.Why // set when an agent reported the change
	Failure   *lifecycle.Failure
	ID        string    // of the Do that caused it, if any
	Said      time.Time // when the agent reported it, by the clock of its machine; zero for changes that the manager decided
}

// Reason returns why the instance changed, in words.
func (c Changed) Reason() string {
	if c.Cause != "" {
		return c.Cause
	}
	return c.Why.String()
}
