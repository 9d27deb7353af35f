// Package explain finds out why an instance does not have the requested state.
package explain

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// Code is a kind of reason. Each code has a sentence in words.go.
type Code string

// The reasons.
const (
	Unknown         Code = "unknown"          // no instance exists at Path
	Started         Code = "started"          // no problem
	Busy            Code = "busy"             // an operation is running
	NotAsked        Code = "not-asked"        // no deployment was requested, or the request was not handled yet
	Stopped         Code = "stopped"          // deployed, no start was requested
	ParentFirst     Code = "parent-first"     // the parent Other must be started first
	MachineDown     Code = "machine-down"     // the machine at Other is not deployed
	MachineBusy     Code = "machine-busy"     // the machine at Other is being created or terminated
	MachineSilent   Code = "machine-silent"   // the agent of the machine at Other does not answer
	SetupFailed     Code = "setup-failed"     // the machine at Other lacks a volume or an address
	Missing         Code = "missing"          // a mandatory import of Prefix is missing
	Gives           Code = "gives"            // Path can export Prefix once it is started
	OnItsWay        Code = "on-its-way"       // Path exports Prefix already, but the importer has not received it yet
	NobodyGives     Code = "nobody-gives"     // no instance can export Prefix
	ForOthers       Code = "for-others"       // Path exports Prefix, but only for Types
	External        Code = "external"         // Prefix belongs to another application
	Deadlock        Code = "deadlock"         // Cycle: each instance waits for the next
	Failed          Code = "failed"           // the last try failed
	Retried         Code = "retried"          // a failed start is retried automatically, as try number Count
	Done            Code = "done"             // a job that has succeeded
	Unreachable     Code = "unreachable"      // the machine Other of Path is unreachable; State is the last known state
	Withdrawn       Code = "withdrawn"        // the exports of Path are withdrawn while it is unreachable
	UsesUnreachable Code = "uses-unreachable" // Path uses Other, which is unreachable
	More            Code = "more"             // Count more instances can export Prefix
	Printed         Code = "printed"          // the last line of output of the failure Fail
	Crashes         Code = "crashes"          // the service at Path has exited by itself Count times
	Awaited         Code = "awaited"          // the process of a service runs, but has not been ready yet
	ReadyWhen       Code = "ready-when"       // Other describes the check that such a service has to pass
	MustReturn      Code = "must-return"      // the start recipe of Path has run for a long time
	Requested       Code = "requested"        // the agent has not begun the request for the state Wanted
	Queued          Code = "queued"           // the request for Path waits for the Recipe of Other
	ReplayWaits     Code = "replay-waits"     // the machine of Path has lost its disk repeatedly
	Draining        Code = "draining"         // the stop of Path waits for the importers in Other
	Outdated        Code = "outdated"         // Path needs Upgrade to run what the model says
)

// Reason is one part of an explanation. Behind has the reasons that cause it.
type Reason struct {
	Code Code
	// Path is the path of the instance that the reason is about.
	Path  string
	State lifecycle.State
	// Other is the path of a related instance, such as the parent or the machine.
	Other string
	// Prefix is the prefix of the import.
	Prefix string
	// Types are the components that export Prefix. See also ForOthers.
	Types []string
	// Cycle has the paths of a deadlock, with the first path repeated at the end.
	Cycle  []string
	Count  int
	Fail   *lifecycle.Failure
	Behind []Reason

	// Word names the state of Path if that says more than State. See the function Word.
	Word string
	// Recipe is the operation that is running.
	Recipe string
	// Lasted is how long that operation has run, or 0 if that is not known.
	Lasted  time.Duration
	Wanted  lifecycle.State
	Upgrade message.Upgrade

	// Text is the translatable form of Word or, for ReadyWhen, of Other.
	Text i18n.Text `json:",omitempty"`
}

// Verb is a kind of action for the user.
type Verb string

// The actions.
const (
	Start    Verb = "start"     // request DEPLOYED_STARTED of Path
	Deploy   Verb = "deploy"    // request DEPLOYED_STARTED of the machine at Path
	Add      Verb = "add"       // add an instance of Component
	Declare  Verb = "declare"   // declare an export of Prefix in a component
	Admit    Verb = "admit"     // name Component in the property "for" of an instance like Path
	Bind     Verb = "bind"      // bind Prefix to an application that exports it
	Loosen   Verb = "loosen"    // make an import of Prefix by Component optional
	LookInto Verb = "look-into" // find out what failed at Path
	Revive   Verb = "revive"    // find out why the agent of Path does not answer
	Await    Verb = "await"     // an engine restarts the machine at Path
	UseRun   Verb = "use-run"   // give the command of a server as run in the recipe of Component
)

// Advice is an action that the user can take.
type Advice struct {
	Verb                    Verb
	Path, Component, Prefix string
}

// Answer explains the state of an instance.
type Answer struct {
	Path    string
	State   lifecycle.State
	Reasons []Reason
	// Advice lists the most useful action first.
	Advice []Advice
}

// maxListedExporters is the maximum number of exporting instances that are listed for a prefix.
const maxListedExporters = 5

// foregroundSuspicionDelay is how long a start recipe may run before it is suspected of staying in the foreground.
const foregroundSuspicionDelay = 10 * time.Second

// Why is like Present.Why, but its answer has no durations.
func Why(g *model.Graph, statuses []manager.Status, path string) Answer {
	return At(time.Time{}, g, statuses).Why(path)
}

// Why explains why an instance is not started, or confirms that it is.
func (p *Present) Why(path string) Answer {
	s := p.findStatus(path)
	if s == nil {
		return Answer{Path: path, Reasons: []Reason{{Code: Unknown, Path: path}}}
	}

	e := &explainer{Present: p, explained: map[string]bool{}}
	reasons := e.explainInstance(s)
	return Answer{Path: path, State: s.State, Reasons: reasons, Advice: e.advice}
}

// explainer collects the reasons and the advice for one Answer.
type explainer struct {
	*Present
	// stack has the paths of the instances that are being explained, the outermost first.
	stack []string
	// explained has the paths of the instances that were already explained.
	explained map[string]bool
	advice    []Advice
}

// addAdvice adds an advice to the answer, unless the answer already has it.
func (e *explainer) addAdvice(a Advice) {
	if !slices.Contains(e.advice, a) {
		e.advice = append(e.advice, a)
	}
}

// adviseOnSilentMachine adds the advice for a machine whose agent does not answer.
func (e *explainer) adviseOnSilentMachine(machine *manager.Status) {
	if u := machine.Unreachable; u != nil && u.Restarts {
		e.addAdvice(Advice{Verb: Await, Path: machine.Path})
	}
	e.addAdvice(Advice{Verb: Revive, Path: machine.Path})
}

// explainInstance returns the reasons for the state of an instance, or nil if they were already given.
func (e *explainer) explainInstance(s *manager.Status) []Reason {
	if at := slices.Index(e.stack, s.Path); at >= 0 {
		return []Reason{e.explainDeadlock(slices.Concat(e.stack[at:], []string{s.Path}))}
	}

	if e.explained[s.Path] {
		return nil
	}

	e.explained[s.Path] = true
	e.stack = append(e.stack, s.Path)
	defer func() { e.stack = e.stack[:len(e.stack)-1] }()

	machineReasons := []Reason(nil)
	if !s.Machine {
		machineReasons = e.explainBlockingMachine(s)
	}

	switch {
	case s.Unreachable != nil && !s.Machine:
		return append(e.explainUnreachable(s), e.explainFailure(s)...)
	case s.State == lifecycle.DeployedStarted:
		r := Reason{Code: Started, Path: s.Path, State: s.State}
		if s.Job {
			r.Code = Done
		}
		return slices.Concat([]Reason{r}, machineReasons,
			e.explainUnreachableImports(s), e.explainFailure(s), e.explainChanges(s))
	case s.Machine:
		return e.explainMachine(s)
	case machineReasons != nil:
		return machineReasons
	}

	return e.explainSoftware(s)
}

// explainDeadlock describes a cycle of instances that wait for each other. It advises making the import of the last
// instance optional.
func (e *explainer) explainDeadlock(cycle []string) Reason {
	last := e.findStatus(cycle[len(cycle)-2])
	for _, p := range e.missingImports(last) {
		if slices.Contains(e.exportingComponents(p.prefix), e.findStatus(cycle[0]).Component) {
			e.addAdvice(Advice{Verb: Loosen, Component: last.Component, Prefix: p.prefix})
		}
	}
	return Reason{Code: Deadlock, Path: cycle[0], Cycle: cycle}
}

// explainMachine explains a machine that is not started.
func (e *explainer) explainMachine(s *manager.Status) []Reason {
	switch s.State {
	case lifecycle.NotDeployed:
		r := e.explainFailure(s)
		if len(r) == 0 { // Otherwise a deployment was requested.
			r = []Reason{{Code: NotAsked, Path: s.Path, State: s.State}}
		}

		if p := e.findStatus(model.Parent(s.Path)); p != nil && p.State != lifecycle.DeployedStarted {
			r = []Reason{{Code: ParentFirst, Path: s.Path, State: s.State, Other: p.Path, Behind: e.explainInstance(p)}}
		}

		e.addAdvice(Advice{Verb: Deploy, Path: s.Path})
		return r

	case lifecycle.Problem:
		if s.SetupFailed {
			e.addAdvice(Advice{Verb: LookInto, Path: s.Path})
			e.addAdvice(Advice{Verb: Start, Path: s.Path})
			return e.explainFailure(s)
		}
		e.adviseOnSilentMachine(s)
		return append([]Reason{
			{Code: MachineSilent, Path: s.Path, State: s.State, Other: s.Path},
		}, e.explainFailure(s)...)
	}

	return e.explainBusy(s)
}

// explainBlockingMachine explains how the machine of an instance prevents its start. It returns nil if the machine is
// started.
func (e *explainer) explainBlockingMachine(s *manager.Status) []Reason {
	machine := e.machineAbove(s)
	if machine == nil || machine.State == lifecycle.DeployedStarted {
		return nil
	}

	r := Reason{Path: s.Path, State: s.State, Other: machine.Path, Behind: e.explainInstance(machine)}
	switch machine.State {
	case lifecycle.NotDeployed:
		r.Code = MachineDown
		e.addAdvice(Advice{Verb: Start, Path: s.Path})
	case lifecycle.Problem:
		r.Code = MachineSilent
		if machine.SetupFailed {
			r.Code = SetupFailed
		}
	default:
		r.Code = MachineBusy
	}

	return []Reason{r}
}

// explainSoftware explains an instance that is not started although its machine is.
func (e *explainer) explainSoftware(s *manager.Status) []Reason {
	parent := e.findStatus(model.Parent(s.Path))
	blocked := parent != nil && parent.State != lifecycle.DeployedStarted
	waitsForParent := func() bool { return blocked && *s.Requested == lifecycle.DeployedStarted }
	if HasPendingRequest(*s) && !waitsForParent() {
		return e.explainRequest(s)
	}

	switch s.State {
	case lifecycle.Unresolved:
		return e.explainUnresolved(s)
	case lifecycle.NotDeployed, lifecycle.DeployedStopped, lifecycle.WaitingForAncestor:
		if blocked {
			r := Reason{
				Code:   ParentFirst,
				Path:   s.Path,
				State:  s.State,
				Other:  parent.Path,
				Behind: e.explainInstance(parent),
			}
			if s.State != lifecycle.WaitingForAncestor {
				e.addAdvice(Advice{Verb: Start, Path: s.Path})
			}
			return append([]Reason{r}, e.explainFailure(s)...)
		}
		return e.explainIdle(s)
	}

	return e.explainBusy(s)
}

// explainBusy explains an instance in a transitive state.
func (e *explainer) explainBusy(s *manager.Status) []Reason {
	r := Reason{Code: Busy, Path: s.Path, State: s.State, Lasted: e.timeInState(s)}
	switch {
	case !s.Machine && IsFailing(*s):
		return e.explainFailure(s)
	case s.Service && s.State == lifecycle.Starting:
		r.Code = Awaited
		if check := e.readyWords(s); check != "" {
			r.Behind = []Reason{{Code: ReadyWhen, Path: s.Path, State: s.State, Other: check.String(), Text: check}}
		}
	case e.isStuck(s):
		r.Behind = []Reason{{Code: MustReturn, Path: s.Path, State: s.State}}
		e.addAdvice(Advice{Verb: UseRun, Path: s.Path, Component: s.Component})
	}

	return slices.Concat([]Reason{r}, e.explainFailure(s), e.explainChanges(s))
}

// isStuck reports whether a start recipe has run for so long that it may be a server in the foreground.
func (p *Present) isStuck(s *manager.Status) bool {
	return runningRecipe(s) == lifecycle.Start.String() && !s.Job && p.timeInState(s) >= foregroundSuspicionDelay
}

// explainRequest explains a request that the agent has not begun.
func (e *explainer) explainRequest(s *manager.Status) []Reason {
	r := Reason{Code: Requested, Path: s.Path, State: s.State, Wanted: *s.Requested}
	if !s.Replay.IsZero() {
		r.Code = ReplayWaits
		e.addAdvice(Advice{Verb: Start, Path: s.Path})
	} else if o := e.blockingInstance(s); o != nil {
		r.Code = Queued
		r.Other = o.Path
		r.Recipe = runningRecipe(o)
		r.Lasted = e.timeInState(o)
		if e.isStuck(o) && !e.explained[o.Path] {
			r.Behind = e.explainInstance(o)
		}
	}

	return []Reason{r}
}

// explainChanges describes the crashes of an instance that runs, and what is about to happen to it.
func (e *explainer) explainChanges(s *manager.Status) (list []Reason) {
	if s.Crashes > 0 && !IsFailing(*s) {
		list = append(list, Reason{Code: Crashes, Path: s.Path, State: s.State, Count: s.Crashes})
	}

	if u := NeededUpgrade(*s); u != message.UpToDate && s.State == lifecycle.DeployedStarted {
		list = append(list, Reason{Code: Outdated, Path: s.Path, State: s.State, Upgrade: u})
	}

	switch {
	case len(s.Draining) > 0:
		list = append(list, Reason{Code: Draining, Path: s.Path, State: s.State, Other: pathWords(s.Draining)})
	case HasPendingRequest(*s):
		list = append(list, e.explainRequest(s)...)
	}

	return list
}

// explainIdle explains an instance that waits for a request. It also returns the imports that would be missing.
func (e *explainer) explainIdle(s *manager.Status) []Reason {
	r := Reason{Code: NotAsked, Path: s.Path, State: s.State}
	if s.State != lifecycle.NotDeployed {
		r.Code = Stopped
	}

	if s.Failure != nil && !s.Failure.Next.IsZero() { // The instance needs no request.
		return append(e.explainFailure(s), e.explainMissingImports(s)...)
	}

	list := e.explainFailure(s)
	if len(list) == 0 || s.State != lifecycle.NotDeployed { // Otherwise a deployment was requested.
		list = append([]Reason{r}, list...)
	}

	list = append(list, e.explainMissingImports(s)...)
	e.addAdvice(Advice{Verb: Start, Path: s.Path})
	return list
}

// explainUnresolved explains an instance that waits for its imports.
func (e *explainer) explainUnresolved(s *manager.Status) []Reason {
	list := e.explainMissingImports(s)
	failed := e.explainFailure(s)
	if len(list) == 0 && len(failed) > 0 && s.Failure.Next.IsZero() {
		e.addAdvice(Advice{Verb: Start, Path: s.Path})
	}

	return append(list, failed...)
}

// explainUnreachable explains an instance on a machine whose agent does not answer.
func (e *explainer) explainUnreachable(s *manager.Status) []Reason {
	list := []Reason{{Code: Unreachable, Path: s.Path, State: s.State, Other: s.Unreachable.Machine}}
	if s.Unreachable.Withdrawn {
		list = append(list, Reason{Code: Withdrawn, Path: s.Path, State: s.State})
	}

	if machine := e.findStatus(s.Unreachable.Machine); machine != nil {
		list[0].Behind = e.explainFailure(machine)
		e.adviseOnSilentMachine(machine)
	}

	return list
}

// explainUnreachableImports returns a reason for each unreachable instance that an instance imports from.
func (e *explainer) explainUnreachableImports(s *manager.Status) []Reason {
	var list []Reason
	for _, path := range s.UsesUnreachable {
		r := Reason{Code: UsesUnreachable, Path: s.Path, State: s.State, Other: path}
		if o := e.findStatus(path); o != nil && !e.explained[path] {
			r.Behind = e.explainInstance(o)
		}
		list = append(list, r)
	}

	return list
}

// explainFailure describes the current failure of an instance, or returns nil if it has none.
func (e *explainer) explainFailure(s *manager.Status) []Reason {
	if s.Failure == nil || !IsFailing(*s) {
		return nil
	}

	if s.State != lifecycle.Problem { // In the state PROBLEM, the agent must answer first.
		e.addAdvice(Advice{Verb: LookInto, Path: s.Path})
	}

	list := []Reason{{Code: Failed, Path: s.Path, State: s.State, Fail: s.Failure}}
	if s.Failure.Output() != "" {
		list[0].Behind = []Reason{{Code: Printed, Path: s.Path, State: s.State, Fail: s.Failure}}
	}

	if s.Crashes > 1 {
		list = append(list, Reason{Code: Crashes, Path: s.Path, State: s.State, Count: s.Crashes})
	}
	if !s.Failure.Next.IsZero() {
		list = append(list, Reason{Code: Retried, Path: s.Path, State: s.State, Count: s.Failure.Tries + 1})
	}

	return list
}
