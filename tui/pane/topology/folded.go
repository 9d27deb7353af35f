package topology

import (
	"cmp"
	"time"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/tui/pane"
)

// selectedService returns the selected service, or the service of the selected instance. It returns nil if there is
// none.
func (p *Pane) selectedService() *services.Service { return p.serviceOf(p.nodeID(p.selectedID)) }

// serviceAt returns the service that is drawn at a cell of the pane; nil if there is none.
func (p *Pane) serviceAt(x, y int) *services.Service {
	if p.pic == nil || y >= p.pictureHeight() {
		return nil
	}

	if i := p.pic.At(x+p.scroll.X, y+p.scroll.Y); i >= 0 {
		return p.serviceOf(p.pic.Boxes[i].ID)
	}

	return nil
}

func (p *Pane) serviceOf(box string) *services.Service {
	switch {
	case p.services == nil, p.subject == subjectTypes:
		return nil
	case p.subject == subjectServices:
		return p.services.Named(box)
	}
	return p.services.At(box)
}

// nodeID returns the ID of the box that shows an instance. It returns other IDs unchanged.
func (p *Pane) nodeID(id string) string {
	if p.subject == subjectServices {
		return cmp.Or(p.folded.NodeOf[id], id)
	}
	return id
}

// unfold switches to the instances on the machines of the selected service, or to all instances if no service is
// selected.
func (p *Pane) unfold() {
	name := p.nodeID(p.selectedID)
	p.clearRestrictions()
	p.switchSubject(subjectInstances)
	p.unfolded = name
}

// unfoldedPredicate returns a function that reports whether an instance is on a machine of the unfolded service.
func (p *Pane) unfoldedPredicate() func(path string) bool {
	machines := map[string]bool{}
	for _, c := range p.folded.Copies[p.unfolded] {
		machines[cmp.Or(c.Machine, c.Path)] = true
	}

	return func(path string) bool {
		for path != "" && !machines[path] {
			path = model.Parent(path)
		}
		return path != ""
	}
}

// escapeAction returns the action for Esc. It removes the filter, the focus or the highlighted dependency if there is
// one, and otherwise folds the picture into services.
func (p *Pane) escapeAction() pane.Action {
	a := pane.Action{
		ID:    "topology.clear",
		Key:   "esc",
		Title: "Show everything",
		Do:    withoutIntents(p.clearRestrictions),
	}
	switch {
	case p.filter.text != "" || p.focus != "" || p.dependency != nil:
	case p.userChoseSubject && p.app != nil:
		a.Title = "Fold into services"
		a.Main = true
		a.Do = func() []pane.Intent {
			p.switchSubject(subjectServices)
			return []pane.Intent{pane.KeyHandled{}}
		}
	default:
		a.Off = "everything is shown"
	}

	return a
}

// doubleClickInterval is the longest time between the clicks of a double click.
const doubleClickInterval = 500 * time.Millisecond

type click struct {
	at   diagram.Point
	when time.Time
}

// SetClock sets the source of the time. Without a clock, double clicks are not detected.
func (p *Pane) SetClock(now func() time.Time) { p.now = now }

// handleClick selects the box at a cell of the pane. A double click unfolds it.
func (p *Pane) handleClick(at diagram.Point) []pane.Intent {
	intents := p.selectBox(p.pic.At(at.X+p.scroll.X, at.Y+p.scroll.Y))
	last := p.lastClick
	if p.now != nil {
		p.lastClick = click{at, p.now()}
		if intents != nil && p.subject == subjectServices && at == last.at &&
			p.lastClick.when.Sub(last.when) <= doubleClickInterval {
			p.unfold()
		}
	}

	return intents
}

// urgency ranks how much an instance needs attention. It is 0 if the instance works.
func urgency(s *manager.Status) int {
	switch {
	case explain.IsFailing(*s), s.State == lifecycle.Problem, pane.RecipeFailed(*s):
		return 6
	case s.Unreachable != nil, s.Unknown:
		return 5
	case s.State == lifecycle.Unresolved:
		return 4
	case s.State.Transitive(), len(s.Draining) > 0:
		return 3
	case s.State != lifecycle.DeployedStarted:
		return 2
	case explain.NeededUpgrade(*s) != message.UpToDate, len(s.UsesUnreachable) > 0:
		return 1
	}

	return 0
}

// replicaStatus returns the most telling status for a replica. That is the status of the replica, of one of its parts,
// or of its machine if the replica is not deployed yet. Jobs on the replica, such as a backup, only count if they fail.
func (p *Pane) replicaStatus(c services.Copy) (manager.Status, bool) {
	s, ok := p.statuses[c.Path]
	if s.State == lifecycle.NotDeployed {
		if machine := p.statuses[c.Machine]; urgency(&machine) > urgency(&s) {
			return machine, ok
		}
	}

	for _, path := range c.Parts {
		if part, runs := p.statuses[path]; runs &&
			(!part.Job || explain.IsFailing(part)) && urgency(&part) > urgency(&s) {
			s = part
		}
	}

	return s, ok
}

// replicaStatuses returns the statuses of the replicas of a service that exist in the run.
func (p *Pane) replicaStatuses(id string) []manager.Status {
	list, known := p.serviceStatuses[id]
	if known || p.view == nil {
		return list
	}

	list = make([]manager.Status, 0, len(p.folded.Copies[id]))
	for _, c := range p.folded.Copies[id] {
		if s, ok := p.replicaStatus(c); ok {
			list = append(list, s)
		}
	}

	if p.serviceStatuses == nil {
		p.serviceStatuses = map[string][]manager.Status{}
	}

	p.serviceStatuses[id] = list
	return list
}

// stateGroups returns the replicas of a service by state, with the most urgent group first.
func (p *Pane) stateGroups(id string) []stateGroup {
	groups, known := p.serviceStates[id]
	if known || p.view == nil {
		return groups
	}

	if p.serviceStates == nil {
		p.serviceStates = map[string][]stateGroup{}
	}

	groups = groupByState(p.replicaStatuses(id))
	p.serviceStates[id] = groups
	return groups
}

// forgetServiceStates empties the caches of replicaStatuses and stateGroups.
func (p *Pane) forgetServiceStates() {
	p.serviceStatuses = nil
	p.serviceStates = nil
}

// representative returns the path of the instance that stands for a service. That is the replica that needs the most
// attention, or else the first replica.
func (p *Pane) representative(id string) string {
	if s, ok := p.statusOf(id); ok && urgency(&s) > 0 && p.nodeID(s.Path) == id {
		return s.Path
	}

	if copies := p.folded.Copies[id]; len(copies) > 0 {
		return copies[0].Path
	}

	return ""
}

// serviceActions returns the actions for the selected service. Actions that need a single instance apply to its
// representative.
func (p *Pane) serviceActions() []pane.Action {
	target := pane.Target{
		Path:    p.representative(p.nodeID(p.selectedID)),
		Service: p.selectedService(),
		View:    p.view,
		Off:     p.noOperationsReason(),
	}
	open := pane.Action{ID: "topology.open", Key: "enter", Title: "Unfold", Do: withoutIntents(p.unfold)}
	if len(p.graph.Nodes) == 0 {
		open.Off = "there is nothing to draw"
	}

	return append([]pane.Action{target.WithCauseIfFailed(open)}, target.Actions("topology")...)
}
