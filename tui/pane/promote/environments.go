package promote

import (
	"cmp"
	"slices"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// The messages about environments. The value of each message is the name of an environment.
type (
	// Added reports a new environment, which the pane then selects.
	Added string
	// Edit asks the root model to open the files of the environment.
	Edit string
	// FetchPrices asks the root model to fetch the prices of the environment again.
	FetchPrices string
	// Clean asks the root model to remove the volumes that the environment has kept. The name "" stands for the lab.
	Clean string
	// Move asks the root model to move the environment to another place, or to continue or undo its move.
	Move string
	// Remove asks the root model to delete the files of the environment.
	Remove string
)

// AddID is the ID of the root model's action that adds a destination. NoSetup is the reason why that action is disabled
// in a terminal that cannot set up environments.
const (
	AddID             = "destination.add"
	NoSetup i18n.Text = "environments cannot be changed here"
)

const addTitle i18n.Text = "Add an environment"

// WithSetup enables or disables the row and the keys that maintain environments. It returns p.
func (p *Pane) WithSetup(on bool) *Pane {
	p.canSetUp = on
	return p
}

// isAddRowSelected reports whether the row that adds a destination is selected. That row follows the destinations.
func (p *Pane) isAddRowSelected() bool {
	return p.canSetUp && p.list.Len > 0 && p.list.At == len(p.destinations)
}

// handleAdded lists and selects a new environment. It has no plan until the destinations are refreshed.
func (p *Pane) handleAdded(name string) {
	d := live.Destination{Lab: name, Environment: name, Title: i18n.Raw(name), Unplanned: true}
	p.preflight = DestinationsListed{Preflight: p.preflight.Preflight}
	p.preflight.Destinations = append(slices.Clip(p.preflight.Destinations), d)
	p.loaded = true
	p.rebuildDestinations()
	p.selectDestination(destinationID(d))
	p.userSelected = true
}

// environmentActions returns the actions that maintain environments.
func (p *Pane) environmentActions() []pane.Action {
	dest, _ := p.selectedDestination()
	var other, deployed i18n.Text

	off := p.busyReason
	if !p.canSetUp {
		off = NoSetup
	}

	if dest.Environment == "" {
		other = "it is not an environment"
	}
	if p.isOpenSelected() || dest.Deployed != "" {
		deployed = "destroy its deployment first"
	}

	other = cmp.Or(off, other)
	kept := cmp.Or(off, deployed)
	deployed = cmp.Or(other, deployed)

	if dest.Lab == "" {
		kept = other
	}

	name := dest.Environment
	none := !p.HasEnvironment()
	return []pane.Action{
		{ID: "promote.add", Key: "a", Title: addTitle, Off: off, Do: emit(pane.Act{ID: AddID}), Main: none},
		{ID: "promote.edit", Key: "e", Title: "Edit its files", Off: other, Do: emit(Edit(name))},
		{ID: "promote.move", Key: "m", Title: "Move to another server or a cluster", Off: other, Do: emit(Move(name))},
		{ID: "promote.remove", Key: "D", Title: "Remove the environment", Off: deployed, Do: emit(Remove(name))},
		{ID: "promote.clean", Key: "v", Title: "Remove its kept volumes", Off: kept, Do: emit(Clean(name))},
		{ID: "promote.prices", Key: "p", Title: "Refresh its prices", Off: other, Do: emit(FetchPrices(name))},
	}
}

// emit returns an action function that returns the given intent.
func emit(i pane.Intent) func() []pane.Intent {
	return func() []pane.Intent { return []pane.Intent{i} }
}

// drawAddHelp explains, in place of a plan, what adding a destination does.
func (p *Pane) drawAddHelp(g *cell.Grid, t *theme.Theme) {
	const text i18n.Text = "Push the application to a cloud, to hosts with SSH or to a container engine."
	y := drawParagraph(g, t, 1, 1, text, theme.Text)
	y = drawParagraph(g, t, 1, y, "You see the price and the plan before anything is created.", theme.Text)
	drawParagraph(g, t, 1, y, "Press Enter to choose where.", theme.Link)
}

// HasEnvironment reports whether the list contains an environment, and not only the labs of this host.
func (p *Pane) HasEnvironment() bool {
	return slices.ContainsFunc(p.destinations, func(d live.Destination) bool { return d.Environment != "" })
}
