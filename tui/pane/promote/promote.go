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
	// DestinationsListed reports the result of listing the destinations.
	DestinationsListed struct {
		live.Preflight
		Err error
	}
)

// DestinationID identifies a destination, as in live.Destination.
type DestinationID struct{ Lab, Environment string }

func destinationID(d live.Destination) DestinationID { return DestinationID{d.Lab, d.Environment} }

// Pane lists the destinations on the left and the plan of the selected one next to them. Create it with New.
type Pane struct {
	preflight    DestinationsListed
	open         *Opened            // nil if no lab is open
	destinations []live.Destination // the destinations of preflight, including the open destination
	planDrawn    bool               // the plan of the selected destination was drawn since it last changed
	loading      bool
	loaded       bool
	list         widget.List // the destinations
	top          int         // the first visible step
	visibleSteps int         // number of visible steps in the last frame
	rows         int         // number of lines of all steps in the last frame
	showFaults   bool        // the plan also says what a fault during it would do
	view         *live.View
	runningSteps []planline.Line // the steps being executed; nil before
	invalid      bool            // the project has errors, so it cannot run
	drifted      Drifted
	translations translationCache

	releases          Released
	history           history
	userSelected      bool // the user has selected a row
	previousRolloutID int  // the ID of the latest rollout before runningSteps began
	phased            bool // runningSteps are the phases of a rollout
	backups           Backups
	canSetUp          bool // see WithSetup

	requested  bool             // see Requested
	unsaved    bool             // some text is not saved, so no plan includes it
	busyReason i18n.Text        // see Busy
	activity   func() i18n.Text // see Busy
	applied    *Applied         // the result of runningSteps; nil if there is none
}

// New returns a pane without destinations.
func New() *Pane { return &Pane{} }

// ID returns "promote".
func (p *Pane) ID() string { return "promote" }

// Title returns "Deploy".
func (p *Pane) Title() i18n.Text { return "Deploy" }

// Update handles keys, the mouse and notifications from the root model.
func (p *Pane) Update(msg tea.Msg) []pane.Intent {
	switch msg := msg.(type) {
	case RefreshDestinations:
		p.loading = true
		p.preflight.Err = nil
		p.history.shown = false
		if _, ongoing := p.resultHeading(); !ongoing {
			p.runningSteps = nil
		}

	case DestinationsListed:
		p.preflight = msg
		p.loading = false
		p.loaded = true
		p.rememberRollout()
		p.rebuildDestinations()
		p.selectDeployed()

	case Changed:
		return p.handleChanged()

	case Compared:
		p.handleCompared(msg)

	case Opened:
		first := p.open == nil
		p.open = &msg
		p.rebuildDestinations()
		if first {
			p.selectDestination(destinationID(msg.Destination))
		}

	case Closed:
		p.open = nil
		p.runningSteps = nil
		p.drifted = Drifted{}
		p.requested = false
		p.releases = nil
		p.backups = Backups{}
		p.history = history{}
		p.userSelected = true
		p.rebuildDestinations()

	case Destroyed:
		p.handleDestroyed(DestinationID(msg))

	case Added:
		p.handleAdded(string(msg))

	case Released:
		return p.handleReleased(msg)

	case Backups:
		p.backups = msg

	case Drifted:
		p.drifted = msg

	case Phased:
		p.phased = bool(msg)

	case Doing:
		p.runningSteps = msg
		p.top = 0
		p.applied = nil
		p.history.shown = false
		p.previousRolloutID = cmp.Or(p.view, &live.View{}).Rollout.ID

	case Applied:
		p.applied = &msg

	case Requested:
		p.requested = bool(msg)

	case Busy:
		p.busyReason = msg.Reason
		p.activity = msg.Progress
		p.requested = false

	case pane.Snapshot:
		p.invalid = check.Blocked(msg.Now.Problems)
		p.unsaved = len(msg.Now.Dirty) > 0

	case pane.Running:
		p.view = msg.View
		p.rememberRollout()

	case tea.MouseWheelMsg:
		p.scrollSteps(pane.WheelRows(msg))

	case tea.KeyPressMsg, tea.MouseClickMsg:
		return p.handleInput(msg)
	}

	return nil
}

// handleInput returns the intents of the action that a key triggers. Any other key or click goes to the history of
// releases if it is shown. Otherwise it may select a destination, which scrolls the plan back to its top.
func (p *Pane) handleInput(msg tea.Msg) []pane.Intent {
	key, isKey := msg.(tea.KeyPressMsg)
	if isKey {
		if intents, ok := pane.Press(p.Actions(), key.String()); ok {
			return intents
		}
	}

	if p.history.shown {
		return p.handleHistoryInput(msg)
	}

	click, isClick := msg.(tea.MouseClickMsg)
	if (isKey && p.list.Key(key.String())) || (isClick && p.list.Click(click.Y-firstDestinationLine)) {
		p.top = 0
		p.planDrawn = false
		p.requested = true
		p.userSelected = true
	}

	return nil
}

// selectDeployed selects a destination with a rollout, or else with a deployment, so that Enter does not deploy the
// application a second time. It keeps a selection that the user has made.
func (p *Pane) selectDeployed() {
	at := slices.IndexFunc(p.destinations, func(d live.Destination) bool { return d.Rollout.HasSteps() })
	if at < 0 {
		at = slices.IndexFunc(p.destinations, mayHaveDeployment)
	}
	if at >= 0 && !p.userSelected && p.open == nil {
		p.list.Select(at)
	}
}

// rememberRollout copies the rollout of the open deployment to its listed destination, so that the row still shows it
// after the deployment is closed.
func (p *Pane) rememberRollout() {
	for i, d := range p.preflight.Destinations {
		if p.open != nil && p.view != nil && destinationID(d) == destinationID(p.open.Destination) {
			p.preflight.Destinations[i].Rollout = p.view.Rollout
		}
	}
}

func (p *Pane) handleDestroyed(id DestinationID) {
	if i := p.destinationIndex(id); i >= 0 {
		p.destinations[i].Deployed = ""
		p.destinations[i].Rollout = status.RolloutStatus{}
	}
}

// handleChanged discards the plan of the open deployment. It also discards the shown progress if another rollout has
// started since. It requests a new plan unless progress is still shown.
func (p *Pane) handleChanged() []pane.Intent {
	if p.open == nil {
		return nil
	}

	d := p.open.Destination
	p.open = &Opened{
		Destination: live.Destination{Lab: d.Lab, Environment: d.Environment, Title: d.Title, Needs: d.Needs},
	}
	if at := p.destinationIndex(destinationID(d)); at >= 0 {
		p.open.Title = p.destinations[at].Title
		p.destinations[at] = p.open.Destination
	}

	p.requested = p.requested && !p.isOpenSelected()

	if p.view != nil && p.view.Rollout.ID > p.previousRolloutID+1 {
		p.runningSteps = nil
	}

	if p.runningSteps != nil {
		return nil
	}

	return []pane.Intent{Replan{}}
}

// rebuildDestinations builds the list from the found destinations and the open destination, and keeps the selection.
func (p *Pane) rebuildDestinations() {
	chosen, some := p.selectedDestination()
	adding := p.isAddRowSelected() && len(p.destinations) > 0 // as the only row, it was not the user's choice
	p.destinations = slices.Clone(p.preflight.Destinations)
	p.planDrawn = false

	if !p.history.shown {
		p.top = 0
	}

	if p.open != nil {
		open := p.open.Destination
		if at := p.destinationIndex(destinationID(open)); at >= 0 {
			open.Title = p.destinations[at].Title
			p.destinations[at] = open
		} else {
			p.destinations = append(p.destinations, open)
		}
	}

	rows := len(p.destinations)
	if p.canSetUp {
		rows++
	}

	p.list.Resize(rows)

	if some {
		p.selectDestination(destinationID(chosen))
	} else if adding {
		p.list.Select(len(p.destinations))
	}
}

func (p *Pane) destinationIndex(id DestinationID) int {
	return slices.IndexFunc(p.destinations, func(d live.Destination) bool { return destinationID(d) == id })
}

func (p *Pane) selectDestination(id DestinationID) {
	if i := p.destinationIndex(id); i >= 0 {
		p.list.Select(i)
	}
}

// isOpenSelected reports whether the open destination is selected.
func (p *Pane) isOpenSelected() bool {
	dest, some := p.selectedDestination()
	return some && p.open != nil && destinationID(dest) == destinationID(p.open.Destination)
}

// isManagerSilent reports whether the manager of the open destination does not answer.
func (p *Pane) isManagerSilent() bool { return p.open != nil && p.view != nil && p.view.Silent }

// showsExecution reports whether the shown steps are being executed, or have been.
func (p *Pane) showsExecution() bool { return p.runningSteps != nil && p.isOpenSelected() }

// scrollSteps scrolls the steps.
func (p *Pane) scrollSteps(by int) []pane.Intent {
	p.top = max(0, min(p.top+by, p.rows-p.visibleSteps))
	return nil
}

// selectedDestination returns the selected destination.
func (p *Pane) selectedDestination() (live.Destination, bool) {
	if p.list.At >= len(p.destinations) {
		return live.Destination{}, false
	}
	return p.destinations[p.list.At], true
}

// steps returns the steps that are being executed, or else the steps of the selected destination.
func (p *Pane) steps() []planline.Line {
	if p.showsExecution() {
		return p.runningSteps
	}
	dest, _ := p.selectedDestination()
	return dest.Steps
}

// shownLines returns the lines for the list of steps. What users will notice comes first. While a plan is executed,
// only its steps are shown.
func (p *Pane) shownLines() []planline.Line {
	if p.showsExecution() {
		return slices.DeleteFunc(slices.Clone(p.runningSteps), func(l planline.Line) bool { return !l.IsStep() })
	}

	dest, _ := p.selectedDestination()
	if !p.showFaults {
		dest.Faults = nil
	}

	plan := live.Plan{Steps: dest.Steps, Rehearsal: dest.Rehearsal, Timeline: dest.Timeline, Ordered: p.hasPhases()}
	return slices.Concat(dest.Faults, plan.Lines(nil))
}

// faultsAction returns the action that shows or hides what a fault during the plan would do.
func (p *Pane) faultsAction() pane.Action {
	var off i18n.Text
	if dest, _ := p.selectedDestination(); dest.Faults == nil || p.showsExecution() {
		off = "no plan of an environment is shown"
	}

	return pane.Action{ID: "promote.faults", Key: "f", Title: "Faults", Off: off, Do: func() []pane.Intent {
		p.showFaults = !p.showFaults
		p.top = 0
		return nil
	}}
}

// Actions returns the actions for the selected destination.
func (p *Pane) Actions() []pane.Action {
	dest, _ := p.selectedDestination()
	var more, closed, absent i18n.Text
	if p.rows <= p.visibleSteps {
		more = "all steps are visible"
	}

	if p.open == nil {
		closed = "no lab or environment is open"
	}
	if !p.isOpenSelected() && !mayHaveDeployment(dest) {
		absent = "nothing is deployed there"
	}

	seen := dest.Steps
	if !p.planDrawn || !p.requested || p.showsExecution() {
		seen = nil
	}

	closed = cmp.Or(p.busyReason, closed)
	absent = cmp.Or(p.busyReason, absent)
	deploy := emit(Go{destinationID(dest), seen, !p.requested})

	refresh := func() []pane.Intent {
		p.requested = true
		return []pane.Intent{RefreshDestinations{}}
	}

	scroll := func(pages int) func() []pane.Intent {
		return func() []pane.Intent { return p.scrollSteps(pages * max(p.visibleSteps-1, 1)) }
	}
	enter := pane.Action{ID: "promote.go", Key: "enter", Title: "Deploy", Off: p.deployDisabledReason(), Do: deploy}
	switch {
	case p.history.shown:
		enter.Off = "Esc shows the plan"
	case p.isAddRowSelected():
		enter.Title = addTitle
		enter.Off = p.busyReason
		enter.Do = emit(pane.Act{ID: AddID})
	case !p.isOpenSelected() && mayHaveDeployment(dest) && (dest.Off == "" || dest.Environment == ""):
		enter.Title = "Open"
		enter.Off = p.busyReason
		enter.Do = emit(Open{destinationID(dest)})
	}

	return append([]pane.Action{
		enter,
		{ID: "promote.look", Key: "r", Title: "Refresh", Off: p.busyReason, Do: refresh},
		p.rollbackAction(destinationID(dest), absent),
		p.historyAction(),
		{ID: "promote.close", Key: "c", Title: "Close", Off: closed, Do: emit(pane.Act{ID: "run.close"})},
		{ID: "promote.destroy", Key: "x", Title: "Destroy", Off: absent, Do: emit(Destroy{destinationID(dest)})},
		p.driftAction(),
		p.faultsAction(),
		p.backupKeyAction(),
		{ID: "promote.more", Key: "pgdown", Title: "Next steps", Off: more, Do: scroll(1)},
		{ID: "promote.less", Key: "pgup", Title: "Previous steps", Off: more, Do: scroll(-1)},
	}, p.environmentActions()...)
}

// mayHaveDeployment reports whether a destination has a deployment, or may have one.
func mayHaveDeployment(d live.Destination) bool { return d.Deployed != "" || d.Unknown != "" }

// isRefused reports whether the plan of a destination only says what cannot be done.
func isRefused(d live.Destination) bool { return len(d.Steps) > 0 && d.Remarks == len(d.Steps) }

// deployDisabledReason returns the reason why Enter cannot deploy, or "" if it can.
func (p *Pane) deployDisabledReason() i18n.Text {
	dest, some := p.selectedDestination()
	switch {
	case p.busyReason != "":
		return p.busyReason
	case p.invalid:
		return "fix the severe problems first"
	case p.isOpenSelected() && (len(dest.Steps) == 0 || dest.Off != "" || p.unsaved || p.isManagerSilent()):
		// the plan is computed again
		return ""
	case dest.Conflict, planline.HasBusyPort(dest.Steps): // the dialog of the plan offers the fixes
		return ""
	case p.loading && !p.isOpenSelected() && !dest.Unplanned:
		return "the check is still running"
	case !some:
		return "there is no environment to deploy to"
	case dest.Unchecked(), dest.Unplanned: // it is checked when it is opened, and its plan needs a confirmation
		return ""
	case !dest.Ready() && (!mayHaveDeployment(dest) || dest.Off != ""):
		// a deployment can be opened while a host does not answer
		return "some requirements are missing"
	case len(dest.Steps) == 0 && !mayHaveDeployment(dest):
		return "the deployment is up to date"
	case isRefused(dest):
		return "no step can be applied"
	}

	return ""
}
