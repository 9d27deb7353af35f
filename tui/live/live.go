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
	// View returns the current state: the same value until something changes.
	View() *View
	// Compare stores the newest text, so that views can report whether the run is outdated.
	Compare(want *model.Application)
	// Propose returns the plan that updates the run to the text, without changing anything.
	Propose(want *model.Application) func(context.Context) (Plan, error)
	// ProposeAtOnce is Propose for a plan that stops all that changes, then upgrades and starts it.
	ProposeAtOnce(want *model.Application) func(context.Context) (Plan, error)
	// Accept applies the plan that Propose returned.
	Accept(p Plan) Work
	// Do requests an operation. Its result, or its rejection, appears in the trace.
	Do(op manager.Op)
	// Break injects or ends a fault. The effects appear in the trace.
	Break(f fault.Fault) error
	// Confirm sets the name of the environment that the user typed for the next calls of Do, Break, Resolve and End;
	// "" for none.
	Confirm(typed string)
	// End undeploys everything.
	End() Work
}

// Lab is a run on real machines, which continues without calls.
type Lab interface {
	Run
	// News receives a value when there is a new view. It is closed when the run ends, for any reason.
	News() <-chan struct{}
	// Shell returns the program that opens a shell on a machine or in an instance.
	Shell(path string) (*exec.Cmd, error)
	// Console returns a link that logs a browser in and shows a page of this application. It may take long.
	Console(ctx context.Context, page api.ConsolePage) (string, error)
	// Externals returns what the application imports from others, sorted.
	Externals(ctx context.Context) ([]External, error)
	// ProposeBack returns the plan that returns to a release; for 0, to the last good one. It changes
	// nothing, and may take long.
	ProposeBack(ctx context.Context, release int) (Plan, error)
	// ProposeReload returns the plan of the saved files that also upgrades all outdated instances in place. Its
	// Undeploys leaves out these upgrades. Later views mark the instances. It may take long, and so may the Accept of
	// its plan: both can be called outside of the loop.
	ProposeReload(ctx context.Context) (Plan, error)
	// Leave closes the lab and keeps its machines running. They are found again when the lab is opened the next time.
	Leave() Work
}

// Saver is a Lab that copies the saved files of a project into its containers.
type Saver interface {
	// FollowSaves turns that on or off, and returns the saves since the last call.
	FollowSaves(on bool) []present.Save
	// FollowsSources reports whether that includes the sources of recipes.
	FollowsSources() bool
	// Yields says which other process follows the saves instead; "" if none does.
	Yields() i18n.Text
	// Migrate runs the jobs of the project again. The result is among the saves.
	Migrate()
}

// Versioned is a Lab that keeps its releases.
type Versioned interface {
	// Releases returns them, the oldest first. It may take long.
	Releases(ctx context.Context) ([]api.Release, error)
	// Diff returns what a release has changed; for 0, what the saved files would change. It may take long.
	Diff(ctx context.Context, release int) (api.Diff, error)
	// IsBehind reports whether the saved files differ from the last release. It changes nothing, and may take long.
	IsBehind(ctx context.Context) bool
}

// Question is a request that the server refused, because it wants the name of the environment.
type Question struct {
	Words i18n.Text // of the operation or the fault
	Name  string
	Retry func() // requests it again, see Lab.Confirm
}

// External is a prefix under which the application imports variables of others.
type External struct {
	Prefix        string
	Bound, Others []string // applications that export it: those that it gets them from, and those that it could
}

// Work is a slow task. It reports its progress as text; nil is nothing to do.
type Work func(ctx context.Context, progress func(i18n.Text)) error

// ErrOtherPlan reports that an accepted plan was refused, because the files or the deployment changed since.
var ErrOtherPlan = i18n.Errorf("nothing was changed: the plan was out of date")

// Unprepared is the error of an environment that is only opened once the user agrees to prepare its server.
type Unprepared struct {
	Plan []planline.Line
	Open func(ctx context.Context, progress func(i18n.Text)) (Lab, error) // prepares it first
}

func (*Unprepared) Error() string { return "the server is not prepared" }

// Unclean is the error of a lab that is removed, although recipes failed or were killed. It has a line for each.
type Unclean []i18n.Text

func (u Unclean) Error() string { return u.Words().String() }

// Words returns the lines.
func (u Unclean) Words() i18n.Text { return i18n.Join("\n", u...) }

// Plan lists the steps before they are applied.
type Plan struct {
	Steps     []planline.Line // in order, with the reasons
	Rehearsal []planline.Line // what a simulation says of them; nil if there was none
	Faults    []planline.Line // what it says of faults during them
	// Timeline has the visitor, the phases and the serving instances of that simulation.
	Timeline api.Rehearsal
	// Ordered reports that the steps are the phases of a rollout.
	Ordered bool
	// Conflict reports that no rollout keeps the invariants. Steps has the reasons and the cures.
	Conflict bool
	// AtOnce reports that the plan is one of ProposeAtOnce.
	AtOnce bool
	// Doable is how many steps can be applied; the others explain why not.
	Doable int
	// Undeploys reports that the plan undeploys or restarts something that is running.
	Undeploys bool
	// Confirm is the name that the server wants for the plan; "" for none. The contexts of Restart and of the work of
	// Accept have the answer, see api.WithConfirmation.
	Confirm string
	// Untrusted reports that the plan uses the user's host in ways that were not allowed before: see the warnings among
	// its steps. Accepting the plan allows them, so the user must always be asked.
	Untrusted bool
	// Back reports that the plan returns to an earlier release, and Release is its number if that is known.
	Back    bool
	Release int
	// Same reports that the saved files are those that were applied last.
	Same bool
	// WithFreePorts is set if a fixed port is in use. It returns the plan that takes a free one, and may take long.
	WithFreePorts func(context.Context) (Plan, error)
	// Restart is set if the manager must be restarted before the plan is applied. The caller leaves the lab, calls
	// Restart, and gives the plan to the lab that it returns.
	Restart func(ctx context.Context, progress func(i18n.Text)) (Lab, error)
	// Own is the plan in the representation of the run.
	Own any
}

// Lines returns the plan in the order in which users read it. serving follows the phases of a rollout.
func (p Plan) Lines(serving []planline.Line) []planline.Line {
	lead, steps := present.PlanLead(p.Steps, p.Timeline.Visitor)
	n := 0 // warnings come first, so they need no scrolling
	for n < len(p.Rehearsal) && (!p.Ordered || p.Rehearsal[n].Kind == planline.Warning) {
		n++
	}

	return slices.Concat(lead, p.Rehearsal[:n], steps, serving, p.Rehearsal[n:])
}

// SetRehearsal adds the result of its simulation to a plan.
func (p *Plan) SetRehearsal(r api.Rehearsal) {
	p.Timeline = r
	if !r.Quick {
		p.Rehearsal, p.Faults = present.Rehearsal(r), present.Faults(r)
	}
}

// View is the state of a run at one moment. It is immutable, except for the trace and the log, which only grow:
// entries from Len and lines from Printed on belong to a later view.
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
	// Instances are those of the manager, with the ports that it drew and the copies that commands made; nil if App has
	// them.
	Instances []*model.Instance
	// Automation are the rules and the commands that run.
	Automation manager.Automation
	Rollout    manager.RolloutStatus // the last one
	Barrier    barrier.Result        // the zero value if the manager is of an earlier release
	// Gate compares old and new at a gate of that rollout; see Meter.
	Gate api.Gate
	// CloudServer reports that the deployment has a server in a cloud, which is removed with it.
	CloudServer bool
	// Builds are by component. Building means that Pace is the progress of builds or pulls.
	Builds   map[string]BuildState
	Building bool
	// Behind reports that the text has changed since it was last applied: F5 applies the changes.
	Behind bool
	// Silent reports that the manager does not answer. The states on its machines are Unknown then.
	Silent bool
	// Question is the last one of the server; nil for none.
	Question *Question
	// Record is the trace file that the run was read from; "" for a live run.
	Record string
	// Past is set if this is an earlier moment; nil is the present. Then Trace, Len and the log contain later
	// entries.
	Past *Past
}

// Past is an earlier moment of a run that the user went back to.
type Past struct {
	Entry int           // index of the last entry of the trace at that moment
	Of    time.Duration // the current time of the run
}

// Older reports whether a view shows an earlier moment of the same run than another one.
func (v *View) Older(than *View) bool { return v.moment() < than.moment() }

func (v *View) moment() int {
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

// Present returns the explanations of the states.
func (v *View) Present() *explain.Present {
	if v.App == nil {
		return explain.At(v.Time, nil, v.Statuses)
	}
	return explain.At(v.Time, v.App.Graph, v.Statuses)
}

// InOrderedRollout reports whether a rollout with phases is open. First starts and live reloads have none.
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

// ShellOf returns the command of roboconf that opens a shell for an instance, and its path. An instance without real
// files gets that of its machine.
func (v *View) ShellOf(path string) (command, target string) {
	if s, known := v.Status(path); known && v.Real && !s.Machine && s.State != lifecycle.NotDeployed {
		return "exec", path
	}
	return "shell", v.MachineOf(path)
}

// MachineOf returns the path of the machine that an instance runs on, or its own path for a machine; "" if there is
// none.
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
