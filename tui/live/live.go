// Package live defines how the terminal uses a running application.
package live

import (
	"context"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/trace"
)

// Run is a running application, simulated or real. The event loop of the terminal owns it, so no method blocks: slow
// work is returned as a function that the terminal calls outside of its loop.
type Run interface {
	// Kind returns what kind of run it is, which decides what it can do.
	Kind() Kind
	// Busy reports whether instances are about to change without a further request.
	Busy() bool
	// View returns the current state. It returns the same pointer until something changes.
	View() *View
	// Compare stores the application as it is currently edited, so that views can report whether the run is outdated.
	Compare(want *model.Application)
	// Propose returns a function that computes the plan to update the run to want. It changes nothing.
	Propose(want *model.Application) func(context.Context) (Plan, error)
	// ProposeAtOnce is like Propose, but the plan stops everything that changes, then upgrades and starts it.
	ProposeAtOnce(want *model.Application) func(context.Context) (Plan, error)
	// Accept applies the plan that Propose returned.
	Accept(p Plan) Work
	// Do requests an operation. Its result, or its rejection, appears in the trace.
	Do(op manager.Op)
	// Break injects or ends a fault. The effects appear in the trace.
	Break(f fault.Fault) error
	// Confirm sets the environment name that the user typed, which is sent with the next calls of Do, Break, Resolve
	// and End. An empty name clears it.
	Confirm(typed string)
	// End undeploys everything.
	End() Work
}

// Lab is a run on real machines. Unlike a simulation, it makes progress without being called.
type Lab interface {
	Run
	// News returns a channel that receives a value when there is a new view. The channel is closed when the run stops,
	// for any reason.
	News() <-chan struct{}
	// Shell returns the program that opens a shell on a machine or in an instance.
	Shell(path string) (*exec.Cmd, error)
	// Console returns a link that logs a browser in and shows a page of this application. It can be slow.
	Console(ctx context.Context, page api.ConsolePage) (string, error)
	// Externals returns what the application imports from others, sorted.
	Externals(ctx context.Context) ([]External, error)
	// ProposeBack returns the plan that rolls back to a release, or to the last good release if release is 0. It
	// changes nothing, and can be slow.
	ProposeBack(ctx context.Context, release int) (Plan, error)
	// ProposeReload returns the plan that applies the saved files and also upgrades all outdated instances in place.
	// Plan.Undeploys ignores these upgrades. Later views mark the instances as outdated. ProposeReload and the Accept
	// of its plan can be slow, and both may be called outside of the event loop.
	ProposeReload(ctx context.Context) (Plan, error)
	// Reload applies the saved files, unless the user must see their plan first; it then returns that plan, and applied
	// is false. Without force, it does nothing if the lab already has the saved files. It can be slow.
	Reload(ctx context.Context, force bool, progress func(i18n.Text)) (p Plan, applied bool, err error)
	// Leave closes the lab and keeps its machines running. They are found again when the lab is opened the next time.
	Leave() Work
}

// Saver is a Lab that copies the saved files of a project into its containers.
type Saver interface {
	// FollowSaves turns the copying on or off, and returns the saves since the previous call.
	FollowSaves(on bool) []present.Save
	// FollowsSources reports whether the sources of recipes are copied too.
	FollowsSources() bool
	// Yields describes the other process that copies the saved files instead, or returns "" if there is none.
	Yields() i18n.Text
	// Migrate runs the jobs of the project again. FollowSaves returns the result as a save.
	Migrate()
}

// Versioned is a Lab that keeps its releases.
type Versioned interface {
	// Releases returns the releases, oldest first. It can be slow.
	Releases(ctx context.Context) ([]api.Release, error)
	// Diff returns what a release has changed or, if release is 0, what the saved files would change. It can be slow.
	Diff(ctx context.Context, release int) (api.Diff, error)
	// IsBehind reports whether the saved files differ from the last release. It changes nothing, and can be slow.
	IsBehind(ctx context.Context) bool
}

// Question is a request that the server refused because the user must confirm it with the name of the environment.
type Question struct {
	Words i18n.Text // describes the operation or the fault
	Name  string
	Retry func() // sends the request again; see Run.Confirm
}

// External is a prefix under which the application imports variables of other applications.
type External struct {
	Prefix        string
	Bound, Others []string // the applications that it is bound to, and the other applications that export it
}

// Work is a slow task that reports its progress as text. A nil Work means that there is nothing to do.
type Work func(ctx context.Context, progress func(i18n.Text)) error

// ErrOtherPlan reports that an accepted plan was refused, because the files or the deployment changed since.
var ErrOtherPlan = i18n.Errorf("nothing was changed: the plan was out of date")

// UnpreparedError is the error for an environment that can only be opened once the user agrees to prepare its server.
type UnpreparedError struct {
	Plan []planline.Line
	// prepares the server, then opens the environment
	Open func(ctx context.Context, progress func(i18n.Text)) (Lab, error)
}

// Error returns a fixed message. The details are in Plan.
func (*UnpreparedError) Error() string { return "the server is not prepared" }

// UncleanError is the error for a lab that was removed although recipes failed or were killed. It has one line for each
// such recipe.
type UncleanError []i18n.Text

// Error returns the lines in English.
func (u UncleanError) Error() string { return u.Words().String() }

// Words returns the lines as one translatable text.
func (u UncleanError) Words() i18n.Text { return i18n.Join("\n", u...) }

// Plan lists the steps before they are applied.
type Plan struct {
	Steps     []planline.Line // in order, with the reasons
	Rehearsal []planline.Line // the result of simulating the steps; nil if they were not simulated
	Faults    []planline.Line // the result of simulating faults during the steps
	// Timeline holds the simulated client requests, the phases and the serving instances of that simulation.
	Timeline api.Rehearsal
	// Ordered reports that the steps are the phases of a rollout.
	Ordered bool
	// Conflict reports that no rollout keeps the invariants. Steps then holds the reasons and the possible fixes.
	Conflict bool
	// AtOnce reports that the plan comes from ProposeAtOnce.
	AtOnce bool
	// Doable is the number of steps that can be applied. The other steps explain why they cannot.
	Doable int
	// Undeploys reports that the plan undeploys or restarts something that is running.
	Undeploys bool
	// Confirm is the name that the user must type before the server accepts the plan, or "" if none is required. The
	// typed name is passed in the contexts of Restart and of the work of Accept; see api.WithConfirmation.
	Confirm string
	// Untrusted reports that the plan uses the user's host in ways that were not allowed before: see the warnings among
	// its steps. Accepting the plan allows them, so the user must always be asked.
	Untrusted bool
	// Back reports that the plan rolls back to an earlier release. Release is the number of that release, if it is
	// known.
	Back    bool
	Release int
	// WithFreePorts is set if a fixed port is in use. It returns a plan that uses a free port instead, and can be slow.
	WithFreePorts func(context.Context) (Plan, error)
	// Restart is set if the manager must be restarted before the plan is applied. The caller leaves the lab, calls
	// Restart, and gives the plan to the lab that it returns.
	Restart func(ctx context.Context, progress func(i18n.Text)) (Lab, error)
	// Own is the plan in the internal representation of the run that proposed it.
	Own any
}

// Lines returns the plan in the order in which users read it. The lines in serving are inserted after the phases of a
// rollout.
func (p Plan) Lines(serving []planline.Line) []planline.Line {
	lead, steps := present.PlanLead(p.Steps, p.Timeline.Visitor)
	n := 0 // warnings come first, so they need no scrolling
	for n < len(p.Rehearsal) && (!p.Ordered || p.Rehearsal[n].Kind == planline.Warning) {
		n++
	}

	return slices.Concat(lead, p.Rehearsal[:n], steps, serving, p.Rehearsal[n:])
}

// SetRehearsal stores the result of simulating the plan.
func (p *Plan) SetRehearsal(r api.Rehearsal) {
	p.Timeline = r
	if !r.Quick {
		p.Rehearsal, p.Faults = present.Rehearsal(r), present.Faults(r)
	}
}

// View is the state of a run at one moment. It is immutable, except for the trace and the log, which only grow. Trace
// entries from index Len on, and log lines from number Printed on, belong to a later view.
type View struct {
	Place    i18n.Text            // kind of the run, in three letters: "SIM", "LAB"
	Real     bool                 // recipes are executed, so servers can be reached
	Now      time.Duration        // time since the start of the run; virtual time in a simulation
	Epoch    time.Time            // in a simulation: what the clock of the manager shows when Now is 0
	Time     time.Time            // what the clock of the manager shows; zero if that is not known
	Pace     i18n.Text            // short status such as "x5" or "paused"; for an ended run, the reason; may be ""
	App      *model.Application   // the version that was last applied
	Statuses []manager.Status     // parents precede their children
	Reasons  map[string]i18n.Text // by path: why an instance is in its state
	Trace    *trace.Trace
	Len      int
	Log      *Log // nil if no recipes are executed
	Printed  int
	Machines map[string]Machine // by path; contains only known machines
	Usage    api.Usage          // see Meter; nil while nothing is measured
	Faults   []Fault            // active injected faults
	// Instances are the instances that the manager has, including its randomly chosen ports and the replicas that
	// commands added. It is nil if they equal App.Instances.
	Instances []*model.Instance
	// Automation holds the rules and the running commands.
	Automation manager.Automation
	Rollout    manager.RolloutStatus // the latest rollout
	Barrier    barrier.Result        // the zero value if the manager is of an earlier release
	// Gate compares the old and the new version at a gate of the rollout; see Meter.
	Gate api.Gate
	// CloudServer reports that the deployment has a server in a cloud, which is removed with it.
	CloudServer bool
	// Builds holds the build state of each component. If Building is true, Pace shows the progress of builds or pulls.
	Builds   map[string]BuildState
	Building bool
	// Behind reports that the edited files have changed since they were last applied. F5 applies the changes.
	Behind bool
	// Silent reports that the manager does not answer. The states on its machines are Unknown then.
	Silent bool
	// Question is the latest request that the server wants confirmed, or nil.
	Question *Question
	// Record is the trace file that the run was read from; "" for a live run.
	Record string
	// Past is set if the view shows an earlier moment, and nil if it shows the present. In a view of the past, Trace,
	// Len and the log also cover later entries.
	Past *Past
}

// Past is an earlier moment of a run that the user went back to.
type Past struct {
	Entry int           // index of the last entry of the trace at that moment
	Of    time.Duration // the current time of the run
}

// Older reports whether v shows an earlier moment of the run than the view than.
func (v *View) Older(than *View) bool { return v.tracePosition() < than.tracePosition() }

// tracePosition returns the position in the trace of the moment that the view shows.
func (v *View) tracePosition() int {
	if v.Past != nil {
		return v.Past.Entry
	}
	return v.Len
}

// Fault is an injected fault.
type Fault struct {
	Text string // as in a scenario: "partition /vm"
	Ends string // the command that ends it: "heal /vm"
}

// About reports whether a fault affects a machine; a fault of the broker affects all machines.
func (f Fault) About(machine string) bool {
	words := strings.Fields(f.Text)
	return len(words) < 2 || !strings.HasPrefix(words[1], "/") || words[1] == machine
}

// Machine contains what is known about a machine, in addition to its state.
type Machine = api.MachineFacts

// Port is a port of a machine that this host can reach.
type Port = api.Port

// Status finds an instance by path.
func (v *View) Status(path string) (manager.Status, bool) {
	if v == nil {
		return manager.Status{}, false
	}

	for _, s := range v.Statuses {
		if s.Path == path {
			return s, true
		}
	}

	return manager.Status{}, false
}

// Present returns a helper that explains the states of the instances in the view.
func (v *View) Present() *explain.Present {
	if v.App == nil {
		return explain.At(v.Time, nil, v.Statuses)
	}
	return explain.At(v.Time, v.App.Graph, v.Statuses)
}

// InOrderedRollout reports whether a rollout with phases is in progress. First starts and live reloads have no phases.
func (v *View) InOrderedRollout() bool {
	if v == nil || !v.Rollout.Open() {
		return false
	}
	changes := func(s manager.Status) bool { return s.Age != rollout.AnyAge || s.Surge }
	return v.Rollout.Stage != "" || v.Rollout.NoReturn != "" || slices.ContainsFunc(v.Statuses, changes)
}

// Moving reports whether an instance is between two states.
func (v *View) Moving() bool {
	return slices.ContainsFunc(v.Statuses, func(s manager.Status) bool { return s.State.Transitive() })
}

// Empty reports whether nothing is deployed.
func (v *View) Empty() bool {
	return !slices.ContainsFunc(v.Statuses, func(s manager.Status) bool { return s.State != lifecycle.NotDeployed })
}

// Simulated reports whether everything is simulated, so that there are no logs and no shells.
func (v *View) Simulated() bool { return v != nil && v.Log == nil }

// ShellOf returns the roboconf command that opens a shell for an instance, and the path to pass to it. An instance
// without real files gets the shell of its machine.
func (v *View) ShellOf(path string) (command, target string) {
	if s, known := v.Status(path); known && v.Real && !s.Machine && s.State != lifecycle.NotDeployed {
		return "exec", path
	}
	return "shell", v.MachineOf(path)
}

// MachineOf returns the path of the machine that an instance runs on, or "" if there is none. For a machine, it returns
// the path of the machine itself.
func (v *View) MachineOf(path string) string {
	best := ""

	if v == nil {
		return best
	}

	for _, s := range v.Statuses {
		if s.Machine && len(s.Path) > len(best) &&
			(path == s.Path || (len(path) > len(s.Path) && path[:len(s.Path)+1] == s.Path+"/")) {
			best = s.Path
		}
	}

	return best
}

// Waiting returns what the machines of an environment wait for, and which of them cost money.
func (v *View) Waiting() (w api.Waiting) {
	for _, s := range v.Statuses {
		m := v.Machines[s.Path]
		if m.Progress != nil && v.isIdle(s) { // facts arrive later than states
			m.Progress = nil
		}
		w.Add(s.Path, m.Progress, m.Billed)
	}

	return w
}

// isIdle reports whether a machine is ready and runs no recipe.
func (v *View) isIdle(machine manager.Status) bool {
	busy := func(s manager.Status) bool { return s.State.Transitive() && model.Within(s.Path, machine.Path) }
	return machine.State == lifecycle.DeployedStarted && !machine.Unknown && !machine.SetupFailed &&
		!slices.ContainsFunc(v.Statuses, busy)
}
