package rollout

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	spec "github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// World is what a rollout sees of the manager during one event. Instances are identified by their slots.
type World struct {
	App string
	Now time.Time
	// Online is true if the broker is reachable.
	Online bool
	// Sender is the path of the machine whose message is the event. It is nil for other events.
	Sender *string
	// DryRuns is only set during the replay of events that were stored before managers had a barrier.
	DryRuns DryRuns
	// CallersRecover is false during the replay of events that were stored before rollouts let callers recover.
	CallersRecover bool

	Tree
	Activity
	Barrier
	Agents
	Observer
}

// Instance is the current state of an instance. It is the zero value for a free slot.
type Instance struct {
	Path, Component string
	Failure         *lifecycle.Failure
	// Since is when the instance got its state.
	Since time.Time
	// Host is equal for the instances of one machine.
	Host      int32
	State     lifecycle.State
	Machine   bool
	Reachable bool
	// Pinned means that the instance keeps the previous version until its step.
	Pinned bool
	// HasTurn means that the instance restarts, or is going to restart, because its imports have changed.
	HasTurn bool
}

func (n Instance) isStarted() bool { return n.State == lifecycle.DeployedStarted }

// Host is the current state of a machine and its agent.
type Host struct {
	Path string
	// Ready means that messages are sent to the agent immediately.
	Ready bool
	// Silent means that the machine is in the state PROBLEM, or that this process has not heard from it.
	Silent bool
	// Draining means that a stop on the machine waits for importers.
	Draining    bool
	SetupFailed bool
	// Undeployed means that the machine was undeployed on request, or is being undeployed.
	Undeployed bool
	// Older means that the agent runs, but knows neither weights nor queries of probes.
	Older bool
}

// Tree reads the instances of the application.
type Tree interface {
	Graph() *model.Graph
	Slots() int32
	At(i int32) Instance
	HostOf(i int32) Host
	Find(path string) (i int32, found bool)
	// Subtree returns an instance and its descendants, breadth first, or all instances if path is "". If software is
	// true, it leaves out machines.
	Subtree(path string, software bool) []int32
	// Count calls count with what the invariants know about each instance, depth first. Open requests count as begun.
	Count(count func(i int32, age spec.Age, serves, runs bool))
	// MissingExport returns a mandatory prefix that no started instance exports to instance i, or "" if there is none.
	MissingExport(i int32) string
	Outdated(i int32) bool
	InService(i int32) bool
	// KeepsExports reports whether the exports of an instance stay published during its restart.
	KeepsExports(i int32) bool
}

// Activity reports what agents have yet to do or to answer.
type Activity interface {
	// Requested reports whether a request for a state of the instance is open.
	Requested(i int32) bool
	// Pending reports whether any message about the instance is unanswered.
	Pending(i int32) bool
	MeantToRun(i int32) bool
	// Restarted returns the instances that a Restart starts again.
	Restarted(top int32) []int32
	// Busy reports whether a recipe or an operation on a machine is under way, or will be retried soon.
	Busy() bool
	// Unheard returns a reachable machine whose stored states may be wrong.
	Unheard() (i int32, found bool)
	// Awaits reports whether a reachable agent has yet to confirm a message that matches.
	Awaits(matches func(message.Body) bool) bool
	// HasAnswered reports whether the agent of an instance has answered its dry runs.
	HasAnswered(i int32) bool
	UndoesDrain() bool
}

// Barrier confirms that importers have applied exports.
type Barrier interface {
	// Importers returns the paths of the instances of this application that import from a subtree.
	Importers(top int32) []string
	// AwaitImporters continues the wait until the importers of the subtrees at tops have what the exporters publish.
	// open is the result of the previous call. It returns the path of an instance that is waited for, or "" when the
	// wait is over.
	AwaitImporters(exporters, tops []int32, open []barrier.Check) ([]barrier.Check, string)
	Unanswered(checks []barrier.Check) (paths []string)
	// Restarts reports whether one of the importers restarts because its imports have changed.
	Restarts(checks []barrier.Check) bool
	// RestartingExporter returns an instance whose restart will change the imports of importers, or "" if there is
	// none.
	RestartingExporter(importers []int32) string
	FailedUpdate(checks []barrier.Check) i18n.Text
	// Settle releases the rules, and asks whether the application has settled.
	Settle() barrier.Result
}

// DryRuns is the way in which importers confirmed their imports before managers had a barrier.
type DryRuns interface {
	AskExporters(top int32) []barrier.Check
	AskImporters(tops []int32) []barrier.Check
}

// Agents changes instances. Its methods may call the rollout again.
type Agents interface {
	Operate(op operation.Op) []error
	// ChangeRecipes is like Operate, but also lets agents fetch large files ahead: the changed files, or all files if
	// all is true.
	ChangeRecipes(op operation.SetRecipes, all bool) ([]barrier.Check, []error)
	Associate(component, target string)
	StartAgain(i int32)
	SetPinned(i int32, pinned bool)
	// SendWeight sends an instance the result of State.Weight.
	SendWeight(i int32)
	// ResetWeights calls SendWeight for all instances that have a weight.
	ResetWeights()
	// QueryProbes asks the started instances for which wanted returns true for the recent results of their probes for
	// an event.
	QueryProbes(event string, within time.Duration, wanted func(i int32) bool) []barrier.Check
	// RevokeStops takes back the stops of the rollout that still wait for their drains.
	RevokeStops()
}

// Observer receives the remaining effects of a rollout.
type Observer interface {
	// Touch says that the status has changed.
	Touch()
	// MarkDirty says that only the stored state has changed.
	MarkDirty()
	StateChanged(status.RolloutStatus)
	StepAccepted(operation.Op)
	// HoldRules holds back the rules. It returns false if the application has nothing to hold back.
	HoldRules() bool
	ReleaseRules()
	// SetStallTimer asks for a call of Run.Stall after some time. A negative time cancels the timer.
	SetStallTimer(after time.Duration)
	// SetGateTimer asks for a call of Run.Advance after some time. A negative time cancels the timer.
	SetGateTimer(after time.Duration)
}

// lookup returns the instance at path and its slot. The instance is the zero value if it is not found.
func (w *World) lookup(path string) (n Instance, i int32, found bool) {
	i, found = w.Find(path)
	if found {
		n = w.At(i)
	}
	return n, i, found
}

// hasBarrier reports whether the barrier confirms imports, rather than dry runs.
func (w *World) hasBarrier() bool { return w.DryRuns == nil }
