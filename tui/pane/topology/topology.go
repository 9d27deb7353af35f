// Package topology implements the pane that draws an application.
package topology

import (
	"cmp"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/diagram/overview"
	"github.com/roboconf/workbench/diagram/scene"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Pane is the picture. Create it with New.
type Pane struct {
	app    *model.Application
	result *load.Result // the result that contains app
	view   *live.View

	services        *services.Map // the services of the files and of the run; nil without an application
	marks           pane.Marks
	capacities      pane.CapacityMarks
	designDrag      dragState
	folded          *scene.Folded
	serviceStatuses map[string][]manager.Status // the statuses of the replicas of each service; filled on demand
	serviceStates   map[string][]stateGroup     // the same statuses by state; filled on demand
	unfolded        string                      // the service whose machines are shown; "" for all
	now             func() time.Time
	lastClick       click

	subject          subject
	userChoseSubject bool // the user selected the subject
	zoom             diagram.Zoom
	focus            string // show only this box and its neighbours; "" for all boxes
	filter           filter
	typing           bool // the filter is being edited
	input            widget.Input
	selectedID       string // path or type of the selected box
	pendingSelection string // a selection for which there is no box yet

	graph            diagram.Graph // the unfiltered graph
	graphKey         scene.Key     // the key from which graph was computed
	pic              *diagram.Picture
	stale            bool // pic does not match the current graph, zoom or window
	statuses         map[string]manager.Status
	raster           raster
	highlightedCells map[diagram.Point]bool // cells of the highlighted wires
	dependency       *dependency            // nil if no dependency is explained
	inDependency     []bool                 // whether each box is part of the highlighted dependency
	messages         []movingMessage
	noAnimations     bool         // animations are disabled
	theme            *theme.Theme // theme with the language of the details; nil for English

	w, h            int           // size of the window in the last frame, without the line below
	explanationRows int           // the number of rows that the explanation of the dependency needs
	predictionRows  int           // the spare rows that are kept for the prediction about the selected service
	scroll          diagram.Point // the top left cell of the picture in the window
	drag            *diagram.Point
}

// subject selects what the picture shows.
type subject uint8

const (
	subjectInstances subject = iota
	subjectTypes
	subjectServices // one box for each service; the selection is the path of one of its instances
)

// New returns an empty picture.
func New() *Pane { return &Pane{zoom: diagram.Names, stale: true} }

// ID returns "topology".
func (p *Pane) ID() string { return "topology" }

// Typing reports whether the filter has the focus.
func (p *Pane) Typing() bool { return p.typing }

// Title returns "Diagram".
func (p *Pane) Title() i18n.Text { return "Diagram" }

// State returns the subject and the zoom level, for the status bar.
func (p *Pane) State() i18n.Text {
	parts := []i18n.Text{
		map[subject]i18n.Text{
			subjectInstances: "instances",
			subjectTypes:     "components",
		}[p.subject],
		map[diagram.Zoom]i18n.Text{diagram.Machines: "machines only", diagram.Details: "with details"}[p.zoom],
	}

	if p.unfolded != "" {
		parts[0] = i18n.Textf("machines of %s", p.unfolded)
	}
	if p.focus != "" {
		parts = append(parts, i18n.Textf("around %s", p.focus))
	}
	if p.filter.text != "" {
		parts = append(parts, i18n.Textf("filter %s", p.filter.text))
	}
	if p.dependency != nil {
		parts = append(parts, i18n.Textf("how %s depends on %s", p.dependency.from, p.dependency.to))
	}

	return i18n.Join(", ", parts...)
}

// Update handles keys, the mouse and notifications from the root model.
func (p *Pane) Update(msg tea.Msg) []pane.Intent {
	switch msg := msg.(type) {
	case pane.Snapshot:
		p.result = msg.Now.Result
		p.SetModel(p.result.App)
	case pane.Running:
		p.SetRun(msg.View)
	case pane.Marks:
		p.marks = msg
		if p.subject == subjectServices {
			p.setGraph(p.foldedGraph())
		}
	case pane.CapacityMarks:
		p.capacities = msg
		if p.subject == subjectServices {
			p.setGraph(p.foldedGraph())
		}
	case pane.Selected:
		p.followSelection(msg)
	case tea.KeyPressMsg:
		return p.handleKey(msg)
	case tea.PasteMsg:
		if p.typing {
			p.input.Update(msg)
			p.setFilter(p.input.Text)
		}
	case tea.MouseMsg:
		return p.handleDesignMouse(msg)
	}

	return nil
}

// SetModel sets the application.
func (p *Pane) SetModel(app *model.Application) {
	p.app = app
	p.refresh()
}

// SetRun sets the view of the run whose states are shown. v is nil if nothing is running.
func (p *Pane) SetRun(v *live.View) {
	p.animateDeliveries(p.view, v)
	p.view = v
	p.forgetServiceStates()

	p.statuses = map[string]manager.Status{}
	if v != nil {
		for _, s := range v.Statuses {
			p.statuses[s.Path] = s
		}
	}

	p.refresh()

	if p.filter.usesStates && p.filter.text != "" {
		p.stale = true
	}
}

// refresh computes the graph again if its input has changed.
func (p *Pane) refresh() {
	if p.app == nil {
		return
	}

	if !p.userChoseSubject {
		p.subject = subjectServices
		if len(p.app.Instances) == 0 && len(p.statuses) == 0 && pane.HasSoftware(p.app) {
			p.subject = subjectTypes
		}
	}

	key := scene.Key{App: p.app, Types: p.subject == subjectTypes, Bare: p.zoom != diagram.Details}
	if p.view != nil && p.subject != subjectTypes {
		for _, s := range p.view.Statuses {
			present := scene.Present{Path: s.Path, Component: s.Component, For: strings.Join(s.For, ", ")}
			present.Tag, _ = pane.RolloutTag(p.theme, s)
			key.Present = append(key.Present, present)
		}
	}

	if key.Equal(p.graphKey) && p.folded.Shows(p.app) {
		return
	}

	p.forgetServiceStates()
	p.graphKey = key
	p.folded = key.Fold(p.theme.TranslatePlain)
	p.services = p.folded.Services

	if p.subject == subjectServices {
		p.setGraph(p.foldedGraph())
	} else {
		p.setGraph(key.GraphIn(p.theme.TranslatePlain))
	}

	if p.unfolded != "" && p.folded.Copies[p.unfolded] == nil {
		p.unfolded = p.folded.NodeOf[p.selectedID]
		p.stale = true
	}

	if p.selectedID != "" && !p.hasNode(p.selectedID) {
		// the box may return, for example after undo or when a name is complete
		p.pendingSelection = cmp.Or(p.pendingSelection, p.selectedID)
		p.selectedID = ""
	}

	if p.pendingSelection != "" && p.hasNode(p.pendingSelection) {
		p.selectedID = p.pendingSelection
		p.pendingSelection = ""
	}

	if p.focus != "" && !p.hasNode(p.focus) {
		p.focus = ""
	}
}

func (p *Pane) setGraph(g diagram.Graph) {
	p.stale = p.stale || !p.looksSame(g) // most edits do not change the picture
	p.graph = g
	p.refreshDependency()
}

// looksSame reports whether a graph would be drawn like the current graph.
func (p *Pane) looksSame(g diagram.Graph) bool {
	return slices.Equal(g.Edges, p.graph.Edges) &&
		slices.EqualFunc(g.Nodes, p.graph.Nodes, func(a, b diagram.Node) bool {
			return a.ID == b.ID && a.Parent == b.Parent && a.Name == b.Name &&
				a.Kind == b.Kind && a.Machine == b.Machine &&
				a.Tag == b.Tag && a.Mark == b.Mark && a.Summary == b.Summary && slices.Equal(a.Lines, b.Lines) &&
				a.Shape == b.Shape && a.Card == b.Card && slices.Equal(a.Badges, b.Badges)
		})
}

// hasNode reports whether the graph contains a box with an ID, or an instance that is folded into a box.
func (p *Pane) hasNode(id string) bool {
	id = p.nodeID(id)
	for i := range p.graph.Nodes {
		if p.graph.Nodes[i].ID == id {
			return true
		}
	}
	return false
}

// followSelection selects the box that corresponds to the selection that all panes share.
func (p *Pane) followSelection(s pane.Selected) {
	id := s.Instance
	if p.subject == subjectTypes {
		id = s.Type
		if id == "" && p.app != nil {
			if i := model.Find(p.app.Instances, s.Instance); i != nil {
				id = i.Component
			}
		}
	}

	if p.subject == subjectServices && id == "" {
		id = p.firstInstanceOf(s.Type)
	}

	switch {
	case id == "" || id == p.selectedID:

	case !p.hasNode(id):
		p.pendingSelection = id

	default:
		p.selectedID = id
		p.pendingSelection = ""

		if p.unfolded != "" && !p.unfoldedPredicate()(id) {
			p.unfolded = p.folded.NodeOf[id]
			p.stale = true
		}

		p.highlightWires()
		p.revealSelection()
	}
}

// visibleGraph returns the part of the graph that remains after applying the restrictions, such as the focus and the
// filter.
func (p *Pane) visibleGraph() diagram.Graph {
	g := p.graph
	if p.focus != "" {
		g = g.Around(p.focus)
	} else if p.unfolded != "" {
		shown := p.unfoldedPredicate()
		g = g.Keep(func(n diagram.Node) bool { return shown(n.ID) })
	}

	if p.filter.text != "" {
		g = g.Keep(func(n diagram.Node) bool { return p.filter.match(n, p.stateWord(n.ID).String()) })
	}

	return g
}

// pictureHeight returns the number of visible rows of the picture.
func (p *Pane) pictureHeight() int { return p.h - p.explanationRows - p.predictionRows }

// layout computes the picture for a window, and keeps the selected box at its position in the window.
func (p *Pane) layout(w, h, foot int) {
	if p.pic != nil && !p.stale && w == p.w && h == p.h && (foot == p.explanationRows || p.subject != subjectServices) {
		if foot != p.explanationRows {
			p.explanationRows = foot
			p.revealDependency()
			p.revealSelection()
			p.clampWindow()
		}
		return
	}

	old := p.pic
	oldCorner := p.selectedCorner()
	p.w = w
	p.h = h
	p.explanationRows = foot

	if p.subject == subjectServices {
		p.pic = overview.Layout(p.visibleGraph(), w, h-foot)
		p.predictionRows = max(0, min(h-foot-p.pic.H, rowsForPrediction(w)))
	} else {
		p.predictionRows = 0
		p.pic = diagram.Layout(p.visibleGraph(), diagram.Options{Width: w, Height: h, Zoom: p.zoom}, p.pic)
	}

	p.stale = false

	if newCorner := p.selectedCorner(); old != nil && oldCorner != nil && newCorner != nil {
		p.scroll.X += newCorner.X - oldCorner.X
		p.scroll.Y += newCorner.Y - oldCorner.Y
	}

	p.highlightWires()
	p.revealSelection()
	p.clampWindow()
}

// selectedCorner returns the top left cell of the selected box in the picture.
func (p *Pane) selectedCorner() *diagram.Point {
	i := p.selectedBox()
	if i < 0 {
		return nil
	}
	return &diagram.Point{X: p.pic.Boxes[i].X, Y: p.pic.Boxes[i].Y}
}

// selectedBox returns the index of the selected box; -1 for none.
func (p *Pane) selectedBox() int { return p.boxOf(p.selectedID) }

// boxOf returns the index of a box, or of its innermost visible container; -1 for none.
func (p *Pane) boxOf(id string) int {
	if p.pic == nil || id == "" {
		return -1
	}

	if i, ok := p.pic.Find(p.nodeID(id)); ok {
		return i
	}

	for i := range p.pic.Boxes {
		for _, inner := range p.pic.Boxes[i].Hidden {
			if inner == id {
				return i
			}
		}
	}

	return -1
}

// highlightWires computes the cells of the wires between the selected box, including its contents, and its neighbours.
func (p *Pane) highlightWires() {
	p.highlightedCells = map[diagram.Point]bool{}

	if p.dependency != nil && p.pic != nil {
		p.highlightDependency()
		return
	}

	i := p.selectedBox()
	if i < 0 {
		return
	}

	for k := range p.pic.Wires {
		for _, c := range p.pic.Wires[k].From(func(box int) bool { return p.pic.Holds(i, box) }) {
			p.highlightedCells[c] = true
		}
	}
}
