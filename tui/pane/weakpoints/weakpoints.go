// Package weakpoints implements the pane that lists the effects of losing each part of an application.
package weakpoints

import (
	"slices"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/simulator/weak"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/widget"
)

// ID is the ID of the pane.
const ID = "weak"

// Simulating is the reason why actions are disabled while the result is out of date.
const Simulating i18n.Text = "the weak points are being simulated"

// State is the notification with the simulation result for the current files.
type State struct {
	Report  *weak.Report // nil after a failure
	Failure i18n.Text
	Stale   bool // the files have changed since the simulation
	Fixing  bool // the fixes are not known yet
}

// Played is the notification with the effect that a fault has had in the run.
type Played struct {
	Loss weak.Loss
	Seen i18n.Text
}

// The intents of this pane.
type (
	// Apply asks the root model to edit the files according to a fix.
	Apply struct{ Fix weak.Fix }
	// Play asks the root model to inject a loss into the run.
	Play struct{ Loss weak.Loss }
	// PlayOnPage is like Play, but first asks the user which web page to request.
	PlayOnPage struct{ Loss weak.Loss }
	// NextDestination switches the analysis to the next environment, or back to the lab.
	NextDestination struct{}
)

// Pane is the list. The zero value waits for its first State.
type Pane struct {
	state     State
	played    Played
	list      widget.List // the losses, then the totals
	rowAt     []int       // the row at each line of the screen
	isRunning bool
}

// ID returns "weak".
func (p *Pane) ID() string { return ID }

// Title returns the title of the pane, with the number of weak points.
func (p *Pane) Title() i18n.Text {
	if r := p.state.Report; r != nil && !p.state.Stale && r.Weak() > 0 {
		return i18n.Textf("Weak points %d", r.Weak())
	}
	return "Weak points"
}

// Note names the lab or the environment that the report is about. It returns "" while the report is out of date.
func (p *Pane) Note() i18n.Text {
	if p.state.Report == nil || p.state.Stale {
		return ""
	}
	return i18n.Textf("if it ran %s", p.state.Report.Place())
}

// Update handles keys, the mouse and notifications from the root model.
func (p *Pane) Update(msg tea.Msg) []pane.Intent {
	switch msg := msg.(type) {
	case State:
		chosen, off := p.selectedLoss()
		p.state = msg

		if msg.Report != nil {
			p.list.Resize(len(msg.Report.Losses) + len(summaryLines(msg.Report)))
			if off == "" {
				p.selectLoss(chosen)
			}
		}

	case Played:
		p.played = msg

	case pane.ShowWeakPoints:
		if l, _, some := p.state.Of(msg.Service); some {
			p.selectLoss(l)
		}

	case pane.Running:
		p.isRunning = msg.View != nil

	case tea.KeyPressMsg:
		if intents, ok := pane.Press(p.Actions(), msg.String()); ok {
			return intents
		}
		p.list.Key(msg.String())

	case tea.MouseWheelMsg:
		p.list.Move(pane.WheelRows(msg))

	case tea.MouseClickMsg:
		if y := msg.Y - headingHeight; y >= 0 && y < len(p.rowAt) {
			p.list.Select(p.rowAt[y])
		}
	}

	return nil
}

func (p *Pane) selectLoss(l weak.Loss) {
	if at := slices.IndexFunc(p.state.Report.Losses, l.Same); at >= 0 {
		p.list.Select(at)
	}
}

func (p *Pane) selectedLoss() (l weak.Loss, off i18n.Text) {
	if r := p.state.Report; r != nil && p.list.At < len(r.Losses) {
		return r.Losses[p.list.At], ""
	}
	return l, "no loss is selected"
}

// Actions returns the actions of the list.
func (p *Pane) Actions() []pane.Action {
	l, off := p.selectedLoss()
	var fix *weak.Fix
	if p.state.Stale {
		off = Simulating
	} else if off == "" {
		fix = p.state.Report.FixOf(l)
	}

	play := off
	if !p.isRunning {
		play = pane.FirstReason(off, pane.NothingRuns)
	}

	intent := func(i pane.Intent) func() []pane.Intent { return func() []pane.Intent { return []pane.Intent{i} } }
	apply := func() []pane.Intent { return []pane.Intent{Apply{*fix}} }
	return []pane.Action{
		{
			ID:    "weak.fix",
			Key:   "F",
			Title: "Fix it",
			Off:   pane.FirstReason(off, p.state.FixOff(fix)),
			Main:  true,
			Do:    apply,
		},
		{ID: "weak.play", Key: "p", Title: "Play the fault", Off: play, Main: true, Do: intent(Play{l})},
		{ID: "weak.page", Key: "P", Title: "Play it with another page", Off: play, Do: intent(PlayOnPage{l})},
		{ID: "weak.place", Key: "e", Title: "Analyse another environment", Do: intent(NextDestination{})},
		{ID: "weak.leave", Key: "esc", Title: "Go to the diagram", Do: intent(pane.Focus{Pane: "topology"})},
	}
}

// FixOff returns the reason why a fix cannot be applied, or "" if it can. fix may be nil.
func (s State) FixOff(fix *weak.Fix) i18n.Text {
	switch {
	case s.Stale || s.Fixing || s == State{}:
		return Simulating
	case fix == nil:
		return pane.FirstReason(s.Failure, "no fix helped in the simulation")
	}
	return ""
}

// Of returns the weak point that is shown for a service. That is the weak point with the first fix, or else the worst
// weak point. The last result is false if the service has none.
func (s State) Of(service string) (l weak.Loss, fix *weak.Fix, ok bool) {
	if s.Report == nil {
		return l, nil, false
	}

	concerns := func(l weak.Loss) bool {
		return !l.Kind.IsShared() && l.Weak() && slices.Contains(l.Services, service)
	}
	for k, f := range s.Report.Fixes {
		for _, g := range f.Gains {
			if concerns(g.Before) && (f.Service == "" || f.Service == service) {
				return g.Before, &s.Report.Fixes[k], true
			}
		}
	}

	for _, other := range s.Report.Losses {
		if concerns(other) && (!ok || (other.Severe() && !l.Severe())) {
			l = other
			ok = true
		}
	}

	return l, nil, ok
}

// Marks returns the marks of the services that have weak points.
func (s State) Marks() pane.Marks {
	marks := pane.Marks{}

	if s.Report == nil {
		return marks
	}

	for service, part := range reportsByService(s.Report) { // a map, so the order does not matter
		if s.Stale {
			marks[service] = pane.Mark{Stale: true, Text: Simulating}
		} else {
			marks[service] = pane.Mark{Text: State{Report: part}.markText(service)}
		}
	}

	return marks
}

// reportsByService splits the weak points of a report and the gains of its fixes by service. Searching the whole report
// for each service would delay the next key in a large application.
func reportsByService(r *weak.Report) map[string]*weak.Report {
	parts := map[string]*weak.Report{}
	for _, l := range r.Losses {
		if l.Kind.IsShared() || !l.Weak() {
			continue
		}

		for _, service := range l.Services {
			if parts[service] == nil {
				parts[service] = &weak.Report{}
			}

			parts[service].Losses = append(parts[service].Losses, l)
		}
	}

	for _, f := range r.Fixes {
		gains := f.Gains
		for k, g := range gains {
			f.Gains = gains[k : k+1]

			for _, service := range g.Before.Services {
				if part := parts[service]; part != nil {
					part.Fixes = append(part.Fixes, f)
				}
			}
		}
	}

	return parts
}

// markText returns the sentence that explains the mark of a service.
func (s State) markText(service string) i18n.Text {
	l, fix, _ := s.Of(service)
	aboutData := l.Loses(weak.Lost) || (l.LosesRecentWrites() && fix == nil)
	text := l.Prediction(aboutData)

	if fix == nil && l.Visitors == weak.Unknown {
		return i18n.Textf("%s. m: connect its callers", text)
	}
	if fix == nil {
		return i18n.Textf("%s. W: weak points", text)
	}

	return i18n.Textf("%s. F: %s", text, fix.Title())
}
