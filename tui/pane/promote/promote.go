// Package promote implements the pane that deploys an application to a destination.
package promote

import (
	"cmp"
	"slices"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/status"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/widget"
)

// The messages between this pane and the root model.
type (
	// RefreshDestinations asks the root to list the destinations again.
	RefreshDestinations struct{}
	// Go asks the root model to apply a plan at a destination. Steps are the steps that the user has seen, or nil.
	Go struct {
		DestinationID
		Steps       []planline.Line
		Unrequested bool // the user did not ask for the plan, see Requested
	}
	// Requested says whether the user asked for the plan that is shown. Any other plan may have appeared between two
	// key presses, so Enter does not confirm it.
	Requested bool
	// Busy reports a running task. Reason says why nothing else can start, and is "" once the task has finished.
	Busy struct {
		Reason   i18n.Text
		Progress func() i18n.Text // what the task does now; it may be nil
	}
	// Applied reports the result of the steps in Doing. It is sent after Busy has been cleared, unless the steps were
	// cancelled.
	Applied struct{ Err error }
	// Back asks the root model to roll a deployment back to a release. Release 0 stands for the last good release.
	Back struct {
		DestinationID
		Release int
	}
	// Open asks the root model to show a deployment without changing it.
	Open struct{ DestinationID }
	// Changed reports that the open deployment has changed, so its plan is out of date.
	Changed struct{}
	// Replan asks the root for the plan of the open deployment.
	Replan struct{}
	// Destroy asks the root model to remove a deployment.
	Destroy struct{ DestinationID }
	// Destroyed reports that a deployment was removed. It is sent before the destinations are listed again.
	Destroyed DestinationID
	// Opened reports the open lab or environment, which replaces its listed destination.
	Opened struct {
		live.Destination
		Planned  bool // the steps are known
		Planning bool // the steps are being computed
	}
	// Closed reports that no lab or environment is open.
	Closed struct{}
	// Doing reports the steps that are being executed. A nil value shows the plan again.
	Doing []planline.Line
	// Phased says whether the steps in Doing are the phases of a rollout.
	Phased bool
	// Looked reports the result of listing the destinations.
	Looked struct {
		live.Preflight
		Err error
	}
)

// DestinationID identifies a destination, as in live.Destination.
type DestinationID struct{ Lab, Environment string }

func placeOf(d live.Destination) DestinationID { return DestinationID{d.Lab, d.Environment} }

// Pane lists the destinations on the left and the plan of the selected one next to them. Create it with New.
type Pane struct {
	found   Looked
	open    *Opened            // nil if no lab is open
	all     []live.Destination // the destinations of preflight, including the open destination
	drawn   bool               // the plan of the selected destination was drawn since it last changed
	looking bool
	looked  bool
	list    widget.List // the destinations
	top     int         // the first visible step
	room    int         // number of visible steps in the last frame
	rows    int         // number of lines of all steps in the last frame
	faults  bool        // the plan also says what a fault during it would do
	view    *live.View
	doing   []planline.Line // the steps being executed; nil before
	invalid bool            // the project has errors, so it cannot run
	drifted Drifted
	said    translation

	releases Released
	history  history
	chosen   bool // the user has selected a row
	rollout  int  // the ID of the latest rollout before runningSteps began
	phased   bool // runningSteps are the phases of a rollout
	backups  Backups
	setup    bool // see WithSetup

	requested bool             // see Requested
	unsaved   bool             // some text is not saved, so no plan includes it
	busy      i18n.Text        // see Busy
	activity  func() i18n.Text // see Busy
	applied   *Applied         // the result of runningSteps; nil if there is none
}

// New returns a pane without destinations.
func New() *Pane { return &Pane{} }

// ID returns "promote".
func (p *Pane) ID() string { return "promote" }

// Title returns "Promote".
func (p *Pane) Title() i18n.Text { return "Promote" }

// Update handles keys, the mouse and notifications from the root model.
func (p *Pane) Update(msg tea.Msg) []pane.Intent {
	switch msg := msg.(type) {
	case RefreshDestinations:
		p.looking = true
		p.found.Err = nil
		p.history.shown = false
		if _, ongoing := p.result(); !ongoing {
			p.doing = nil
		}

	case Looked:
		p.found = msg
		p.looking = false
		p.looked = true
		p.keepRollout()
		p.merge()
		p.chooseDeployed()

	case Changed:
		return p.changed()

	case Compared:
		p.compared(msg)

	case Opened:
		first := p.open == nil
		p.open = &msg
		p.merge()
		if first {
			p.choose(placeOf(msg.Destination))
		}

	case Closed:
		p.open = nil
		p.doing = nil
		p.drifted = Drifted{}
		p.requested = false
		p.releases = nil
		p.backups = Backups{}
		p.history = history{}
		p.chosen = true
		p.merge()

	case Destroyed:
		p.destroyed(DestinationID(msg))

	case Added:
		p.added(string(msg))

	case Released:
		return p.released(msg)

	case Backups:
		p.backups = msg

	case Drifted:
		p.drifted = msg

	case Phased:
		p.phased = bool(msg)

	case Doing:
		p.doing = msg
		p.top = 0
		p.applied = nil
		p.history.shown = false
		p.rollout = cmp.Or(p.view, &live.View{}).Rollout.ID

	case Applied:
		p.applied = &msg

	case Requested:
		p.requested = bool(msg)

	case Busy:
		p.busy = msg.Reason
		p.activity = msg.Progress
		p.requested = false

	case pane.Snapshot:
		p.invalid = check.Blocked(msg.Now.Problems)
		p.unsaved = len(msg.Now.Dirty) > 0

	case pane.Running:
		p.view = msg.View
		p.keepRollout()

	case tea.MouseWheelMsg:
		p.scroll(pane.Wheel(msg))

	case tea.KeyPressMsg, tea.MouseClickMsg:
		return p.input(msg)
	}

	return nil
}

func (p *Pane) input(msg tea.Msg) []pane.Intent {
	key, isKey := msg.(tea.KeyPressMsg)
	if isKey {
		if intents, ok := pane.Press(p.Actions(), key.String()); ok {
			return intents
		}
	}

	if p.history.shown {
		return p.browse(msg)
	}

	click, isClick := msg.(tea.MouseClickMsg)
	if (isKey && p.list.Key(key.String())) || (isClick && p.list.Click(click.Y-firstPlace)) {
		p.top = 0
		p.drawn = false
		p.requested = true
		p.chosen = true
	}

	return nil
}

// selectDeployed selects a destination with a rollout, or else with a deployment, so that Enter does not deploy the
// application a second time. It keeps a selection that the user has made.
func (p *Pane) chooseDeployed() {
	at := slices.IndexFunc(p.all, func(d live.Destination) bool { return d.Rollout.HasSteps() })
	if at < 0 {
		at = slices.IndexFunc(p.all, mayExist)
	}
	if at >= 0 && !p.chosen && p.open == nil {
		p.list.Select(at)
	}
}

// rememberRollout copies the rollout of the open deployment to its listed destination, so that the row still shows it
// after the deployment is closed.
func (p *Pane) keepRollout() {
	for i, d := range p.found.Destinations {
		if p.open != nil && p.view != nil && placeOf(d) == placeOf(p.open.Destination) {
			p.found.Destinations[i].Rollout = p.view.Rollout
		}
	}
}

func (p *Pane) destroyed(at DestinationID) {
	if i := p.index(at); i >= 0 {
		p.all[i].Deployed = ""
		p.all[i].Rollout = status.RolloutStatus{}
	}
}

// handleChanged discards the plan of the open deployment. It also discards the shown progress if another rollout has
// started since. It requests a new plan unless progress is still shown.
func (p *Pane) changed() []pane.Intent {
	if p.open == nil {
		return nil
	}

	d := p.open.Destination
	p.open = &Opened{
		Destination: live.Destination{Lab: d.Lab, Environment: d.Environment, Title: d.Title, Needs: d.Needs},
	}
	if at := p.index(placeOf(d)); at >= 0 {
		p.open.Title = p.all[at].Title
		p.all[at] = p.open.Destination
	}

	p.requested = p.requested && !p.atOpen()

	if p.view != nil && p.view.Rollout.ID > p.rollout+1 {
		p.doing = nil
	}

	if p.doing != nil {
		return nil
	}

	return []pane.Intent{Replan{}}
}

// rebuildDestinations builds the list from the found destinations and the open destination, and keeps the selection.
func (p *Pane) merge() {
	chosen, some := p.place()
	adding := p.atAdd() && len(p.all) > 0 // as the only row, it was not the user's choice
	p.all = slices.Clone(p.found.Destinations)
	p.drawn = false

	if !p.history.shown {
		p.top = 0
	}

	if p.open != nil {
		open := p.open.Destination
		if at := p.index(placeOf(open)); at >= 0 {
			open.Title = p.all[at].Title
			p.all[at] = open
		} else {
			p.all = append(p.all, open)
		}
	}

	rows := len(p.all)
	if p.setup {
		rows++
	}

	p.list.Resize(rows)

	if some {
		p.choose(placeOf(chosen))
	} else if adding {
		p.list.Select(len(p.all))
	}
}

func (p *Pane) index(at DestinationID) int {
	return slices.IndexFunc(p.all, func(d live.Destination) bool { return placeOf(d) == at })
}

func (p *Pane) choose(at DestinationID) {
	if i := p.index(at); i >= 0 {
		p.list.Select(i)
	}
}

// isOpenSelected reports whether the open destination is selected.
func (p *Pane) atOpen() bool {
	at, some := p.place()
	return some && p.open != nil && placeOf(at) == placeOf(p.open.Destination)
}

// silent reports whether the manager of the open destination does not answer.
func (p *Pane) silent() bool { return p.open != nil && p.view != nil && p.view.Silent }

// showsExecution reports whether the shown steps are being executed, or have been.
func (p *Pane) executing() bool { return p.doing != nil && p.atOpen() }

// scroll scrolls the steps.
func (p *Pane) scroll(by int) []pane.Intent {
	p.top = max(0, min(p.top+by, p.rows-p.room))
	return nil
}

// place returns the selected destination.
func (p *Pane) place() (live.Destination, bool) {
	if p.list.At >= len(p.all) {
		return live.Destination{}, false
	}
	return p.all[p.list.At], true
}

// steps returns the steps that are being executed, or else the steps of the selected destination.
func (p *Pane) steps() []planline.Line {
	if p.executing() {
		return p.doing
	}
	at, _ := p.place()
	return at.Steps
}

// shownLines returns the lines for the list of steps. What users will notice comes first. While a plan is executed,
// only its steps are shown.
func (p *Pane) lines() []planline.Line {
	if p.executing() {
		return slices.DeleteFunc(slices.Clone(p.doing), func(l planline.Line) bool { return !l.IsStep() })
	}

	at, _ := p.place()
	if !p.faults {
		at.Faults = nil
	}

	plan := live.Plan{Steps: at.Steps, Rehearsal: at.Rehearsal, Timeline: at.Timeline, Ordered: p.hasPhases()}
	return slices.Concat(at.Faults, plan.Lines(nil))
}

// faultsAction returns the action that shows or hides what a fault during the plan would do.
func (p *Pane) faultsAction() pane.Action {
	var off i18n.Text
	if at, _ := p.place(); at.Faults == nil || p.executing() {
		off = "no plan of an environment is shown"
	}

	return pane.Action{ID: "promote.faults", Key: "f", Title: "Faults", Off: off, Do: func() []pane.Intent {
		p.faults = !p.faults
		p.top = 0
		return nil
	}}
}

// Actions returns the actions for the selected destination.
func (p *Pane) Actions() []pane.Action {
	at, _ := p.place()
	var more, closed, absent i18n.Text
	if p.rows <= p.room {
		more = "all steps are visible"
	}

	if p.open == nil {
		closed = "no lab or environment is open"
	}
	if !p.atOpen() && !mayExist(at) {
		absent = "nothing is deployed there"
	}

	seen := at.Steps
	if !p.drawn || !p.requested || p.executing() {
		seen = nil
	}

	closed = cmp.Or(p.busy, closed)
	absent = cmp.Or(p.busy, absent)
	deploy := do(Go{placeOf(at), seen, !p.requested})

	refresh := func() []pane.Intent {
		p.requested = true
		return []pane.Intent{RefreshDestinations{}}
	}

	scroll := func(pages int) func() []pane.Intent {
		return func() []pane.Intent { return p.scroll(pages * max(p.room-1, 1)) }
	}
	enter := pane.Action{ID: "promote.go", Key: "enter", Title: "Deploy", Off: p.deployOff(), Do: deploy}
	switch {
	case p.history.shown:
		enter.Off = "Esc shows the plan"
	case p.atAdd():
		enter.Title = addTitle
		enter.Off = p.busy
		enter.Do = do(pane.Act{ID: AddID})
	case !p.atOpen() && mayExist(at) && (at.Off == "" || at.Environment == ""):
		enter.Title = "Open"
		enter.Off = p.busy
		enter.Do = do(Open{placeOf(at)})
	}

	return append([]pane.Action{
		enter,
		{ID: "promote.look", Key: "r", Title: "Refresh", Off: p.busy, Do: refresh},
		p.backAction(placeOf(at), absent),
		p.historyAction(),
		{ID: "promote.close", Key: "c", Title: "Close", Off: closed, Do: do(pane.Act{ID: "run.close"})},
		{ID: "promote.destroy", Key: "x", Title: "Destroy", Off: absent, Do: do(Destroy{placeOf(at)})},
		p.driftAction(),
		p.faultsAction(),
		p.backupKeyAction(),
		{ID: "promote.more", Key: "pgdown", Title: "Next steps", Off: more, Do: scroll(1)},
		{ID: "promote.less", Key: "pgup", Title: "Previous steps", Off: more, Do: scroll(-1)},
	}, p.environmentActions()...)
}

// mayExist reports whether a destination has a deployment, or may have one.
func mayExist(d live.Destination) bool { return d.Deployed != "" || d.Unknown != "" }

// isRefused reports whether the plan of a destination only says what cannot be done.
func refused(d live.Destination) bool { return len(d.Steps) > 0 && d.Remarks == len(d.Steps) }

// deployDisabledReason returns the reason why Enter cannot deploy, or "" if it can.
func (p *Pane) deployOff() i18n.Text {
	at, some := p.place()
	switch {
	case p.busy != "":
		return p.busy
	case p.invalid:
		return "fix the severe problems first"
	case p.atOpen() && (len(at.Steps) == 0 || at.Off != "" || p.unsaved || p.silent()): // the plan is computed again
		return ""
	case at.Conflict, planline.HasBusyPort(at.Steps): // the dialog of the plan offers the fixes
		return ""
	case p.looking && !p.atOpen() && !at.Unplanned:
		return "the check is still running"
	case !some:
		return "there is no destination"
	case at.Unchecked(), at.Unplanned: // it is checked when it is opened, and its plan needs a confirmation
		return ""
	case !at.Ready() && (!mayExist(at) || at.Off != ""): // a deployment can be opened while a host does not answer
		return "some requirements are missing"
	case len(at.Steps) == 0 && !mayExist(at):
		return "the deployment is up to date"
	case refused(at):
		return "no step can be applied"
	}

	return ""
}
