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
	App    string
	Now    time.Time
	Online bool    // the broker is reachable
	Sender *string // the machine whose message is the event; nil for other events
	// DryRuns is set during the replay of steps from before the barrier; nil otherwise.
	DryRuns DryRuns

	Tree
	Activity
	Barrier
	Agents
	Observer
}

// Instance is the present state of an instance. It is the zero value for a free slot.
type Instance struct {
	Path, Component string
	Failure         *lifecycle.Failure
	Host            int32 // equal for the instances of one machine
	State           lifecycle.State
	Machine         bool
	Reachable       bool
	Pinned          bool // it keeps the former version until its step
	HasTurn         bool // it restarts, or is going to, because its imports have changed
}

func (n Instance) started() bool { return n.State == lifecycle.DeployedStarted }

// Host is the present state of a machine and its agent.
type Host struct {
	Path        string
	Ready       bool // messages are sent to it at once
	Silent      bool // it is in PROBLEM, or this process has not heard it
	Draining    bool // a stop waits for importers
	SetupFailed bool
	Undeployed  bool // on request, or that is under way
	Older       bool // its agent runs, and knows neither weights nor queries of probes
}

// Tree reads the instances of the application.
type Tree interface {
	Graph() *model.Graph
	Slots() int32
	At(i int32) Instance
	HostOf(i int32) Host
	Find(path string) (i int32, found bool)
	// Subtree returns an instance and its descendants, breadth first; all for "". software leaves out machines.
	Subtree(path string, software bool) []int32
	// Count passes what invariants know of each instance, depth first. Open requests count as begun.
	Count(count func(i int32, age spec.Age, serves, runs bool))
	// MissingExport returns a mandatory prefix that no started instance exports for it; "" for none.
	MissingExport(i int32) string
	Outdated(i int32) bool
	InService(i int32) bool
	// KeepsExports reports whether its exports outlast its restart.
	KeepsExports(i int32) bool
}

// Activity tells what agents have yet to do or to answer.
type Activity interface {
	// Requested reports whether a request for a state is open, Pending whether any message about the instance is.
	Requested(i int32) bool
	Pending(i int32) bool
	MeantToRun(i int32) bool
	// Restarted returns the instances that a Restart starts again.
	Restarted(top int32) []int32
	// Busy reports whether a recipe or a machine is under way, or will be tried again soon.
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
	// AwaitImporters continues the wait until the importers of some subtrees have what the exporters publish. open is
	// the result of the last call. It returns the path of an instance that is waited for; "" at the end.
	AwaitImporters(exporters, tops []int32, open []barrier.Check) ([]barrier.Check, string)
	Unanswered(checks []barrier.Check) (paths []string)
	// Restarts reports whether one of the importers has a turn.
	Restarts(checks []barrier.Check) bool
	// RestartingExporter returns an instance whose turn will change the imports of some others; "" for none.
	RestartingExporter(importers []int32) string
	FailedUpdate(checks []barrier.Check) i18n.Text
	// Settle releases the rules, and asks whether the application has settled.
	Settle() barrier.Result
}

// DryRuns is how importers confirmed before the barrier.
type DryRuns interface {
	AskExporters(top int32) []barrier.Check
	AskImporters(tops []int32) []barrier.Check
}

// Agents changes instances. Its methods may call the rollout again.
type Agents interface {
	Operate(op operation.Op) []error
	// ChangeRecipes is Operate, and lets agents fetch large files ahead: the changed ones, or all.
	ChangeRecipes(op operation.SetRecipes, all bool) ([]barrier.Check, []error)
	Associate(component, target string)
	StartAgain(i int32)
	SetPinned(i int32, pinned bool)
	// SendWeight gives an instance the result of State.Weight. ResetWeights does so for all that have a weight.
	SendWeight(i int32)
	ResetWeights()
	// QueryProbes asks for the recent results of the probes for an event, at the started instances that are wanted.
	QueryProbes(event string, within time.Duration, wanted func(i int32) bool) []barrier.Check
	// RevokeStops takes back the stops of the rollout that still wait for their drains.
	RevokeStops()
}

// Observer takes the other effects of a rollout.
type Observer interface {
	// Touch says that the status has changed, MarkDirty that only the stored state has.
	Touch()
	MarkDirty()
	StateChanged(status.RolloutStatus)
	StepAccepted(operation.Op)
	// HoldRules reports false if the application has nothing to hold.
	HoldRules() bool
	ReleaseRules()
	// SetStallTimer asks for a call of Run.Stall, SetGateTimer for one of Run.Advance. A negative time cancels.
	SetStallTimer(after time.Duration)
	SetGateTimer(after time.Duration)
}

// lookup returns the instance at a path.
func (w *World) lookup(path string) (n Instance, i int32, found bool) {
	i, found = w.Find(path)
	if found {
		n = w.At(i)
	}
	return n, i, found
}

func (w *World) hasBarrier() bool { return w.DryRuns == nil }
