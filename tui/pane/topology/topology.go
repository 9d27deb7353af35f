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

	services *services.Map // the services of the files and of the run; nil without an application
	marks    pane.Marks
	design   design
	fold     *scene.Folded
	states   map[string][]manager.Status // the statuses of the replicas of each service; filled on demand
	unfolded string                      // the service whose machines are shown; "" for all
	now      func() time.Time
	clicked  click

	subject subject
	chosen  bool // the user selected the subject
	zoom    diagram.Zoom
	focus   string // show only this box and its neighbours; "" for all boxes
	filter  filter
	typing  bool // the filter is being edited
	input   widget.Input
	sel     string // path or type of the selected box
	wanted  string // a selection for which there is no box yet

	graph    diagram.Graph // the unfiltered graph
	drawn    scene.Key     // the key from which graph was computed
	pic      *diagram.Picture
	stale    bool // pic does not match the current graph, zoom or window
	statuses map[string]manager.Status
	lit      map[diagram.Point]bool // cells of the highlighted wires
	way      *way                   // nil if no dependency is explained
	on       []bool                 // whether each box is part of the highlighted dependency
	messages []passing
	still    bool         // animations are disabled
	theme    *theme.Theme // theme with the language of the details; nil for English

	w, h int           // size of the window in the last frame, without the line below
	foot int           // the number of rows that the explanation of the dependency needs
	at   diagram.Point // the top left cell of the picture in the window
	drag *diagram.Point
}

// subject selects what the picture shows.
type subject uint8

const (
	instances subject = iota
	types
	folded // one box for each service; the selection is the path of one of its instances
)

// New returns an empty picture.
func New() *Pane { return &Pane{zoom: diagram.Names, stale: true} }

// ID returns "topology".
func (p *Pane) ID() string { return "topology" }

// Typing reports whether the filter has the focus.
func (p *Pane) Typing() bool { return p.typing }

// Title returns "Topology".
func (p *Pane) Title() i18n.Text { return "Topology" }

// State returns the subject and the zoom level, for the status bar.
func (p *Pane) State() i18n.Text {
	parts := []i18n.Text{
		map[subject]i18n.Text{instances: "instances", types: "components", folded: "services"}[p.subject],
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
	if p.way != nil {
		parts = append(parts, i18n.Textf("how %s depends on %s", p.way.from, p.way.to))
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
		if p.subject == folded {
			p.setGraph(p.foldedGraph())
		}
	case pane.Selected:
		p.follow(msg)
	case tea.KeyPressMsg:
		return p.key(msg)
	case tea.PasteMsg:
		if p.typing {
			p.input.Update(msg)
			p.narrow(p.input.Text)
		}
	case tea.MouseMsg:
		return p.pointer(msg)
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
	p.send(p.view, v)
	p.view = v
	p.states = nil

	p.statuses = map[string]manager.Status{}
	if v != nil {
		for _, s := range v.Statuses {
			p.statuses[s.Path] = s
		}
	}

	p.refresh()

	if p.filter.live && p.filter.text != "" {
		p.stale = true
	}
}

// refresh computes the graph again if its input has changed.
func (p *Pane) refresh() {
	if p.app == nil {
		return
	}

	if !p.chosen {
		p.subject = folded
		if len(p.app.Instances) == 0 && len(p.statuses) == 0 && pane.HasSoftware(p.app) {
			p.subject = types
		}
	}

	key := scene.Key{App: p.app, Types: p.subject == types, Bare: p.zoom != diagram.Details}
	if p.view != nil && p.subject != types {
		for _, s := range p.view.Statuses {
			present := scene.Present{Path: s.Path, Component: s.Component, For: strings.Join(s.For, ", ")}
			present.Tag, _ = pane.RolloutTag(p.theme, s)
			key.Present = append(key.Present, present)
		}
	}

	if key.Equal(p.drawn) && p.fold.Shows(p.app) {
		return
	}

	p.drawn, p.fold, p.states = key, key.Fold(p.theme.TranslatePlain), nil
	p.services = p.fold.Services

	if p.subject == folded {
		p.setGraph(p.foldedGraph())
	} else {
		p.setGraph(key.GraphIn(p.theme.TranslatePlain))
	}

	if p.unfolded != "" && p.fold.Copies[p.unfolded] == nil {
		p.unfolded = p.fold.NodeOf[p.sel]
		p.stale = true
	}

	if p.sel != "" && !p.knows(p.sel) {
		// the box may return, for example after undo or when a name is complete
		p.wanted = cmp.Or(p.wanted, p.sel)
		p.sel = ""
	}

	if p.wanted != "" && p.knows(p.wanted) {
		p.sel = p.wanted
		p.wanted = ""
	}

	if p.focus != "" && !p.knows(p.focus) {
		p.focus = ""
	}
}

func (p *Pane) setGraph(g diagram.Graph) {
	p.stale = p.stale || !p.alike(g) // most edits do not change the picture
	p.graph = g
	p.renewWay()
}

// looksSame reports whether a graph would be drawn like the current graph.
func (p *Pane) alike(g diagram.Graph) bool {
	return slices.Equal(g.Edges, p.graph.Edges) &&
		slices.EqualFunc(g.Nodes, p.graph.Nodes, func(a, b diagram.Node) bool {
			return a.ID == b.ID && a.Parent == b.Parent && a.Name == b.Name &&
				a.Kind == b.Kind && a.Machine == b.Machine &&
				a.Tag == b.Tag && a.Mark == b.Mark && a.Summary == b.Summary && slices.Equal(a.Lines, b.Lines) &&
				a.Shape == b.Shape && slices.Equal(a.Badges, b.Badges)
		})
}

// hasNode reports whether the graph contains a box with an ID, or an instance that is folded into a box.
func (p *Pane) knows(id string) bool {
	id = p.node(id)
	for i := range p.graph.Nodes {
		if p.graph.Nodes[i].ID == id {
			return true
		}
	}
	return false
}

// followSelection selects the box that corresponds to the selection that all panes share.
func (p *Pane) follow(s pane.Selected) {
	id := s.Instance
	if p.subject == types {
		id = s.Type
		if id == "" && p.app != nil {
			if i := model.Find(p.app.Instances, s.Instance); i != nil {
				id = i.Component
			}
		}
	}

	if p.subject == folded && id == "" {
		id = p.instanceOf(s.Type)
	}

	switch {
	case id == "" || id == p.sel:

	case !p.knows(id):
		p.wanted = id

	default:
		p.sel = id
		p.wanted = ""

		if p.unfolded != "" && !p.unfolds()(id) {
			p.unfolded = p.fold.NodeOf[id]
			p.stale = true
		}

		p.light()
		p.reveal()
	}
}

// visibleGraph returns the part of the graph that remains after applying the restrictions, such as the focus and the
// filter.
func (p *Pane) show() diagram.Graph {
	g := p.graph
	if p.focus != "" {
		g = g.Around(p.focus)
	} else if p.unfolded != "" {
		shown := p.unfolds()
		g = g.Keep(func(n diagram.Node) bool { return shown(n.ID) })
	}

	if p.filter.text != "" {
		g = g.Keep(func(n diagram.Node) bool { return p.filter.match(n, p.word(n.ID).String()) })
	}

	return g
}

// sight returns the number of visible rows of the picture.
func (p *Pane) sight() int { return p.h - p.foot }

// layout computes the picture for a window, and keeps the selected box at its position in the window.
func (p *Pane) layout(w, h, foot int) {
	if p.pic != nil && !p.stale && w == p.w && h == p.h && (foot == p.foot || p.subject != folded) {
		if foot != p.foot {
			p.foot = foot
			p.revealWay()
			p.reveal()
			p.clamp()
		}
		return
	}

	old := p.pic
	was := p.corner()
	p.w = w
	p.h = h
	p.foot = foot

	if p.subject == folded {
		p.pic = overview.Layout(p.show(), w, h-foot)
	} else {
		p.pic = diagram.Layout(p.show(), diagram.Options{Width: w, Height: h, Zoom: p.zoom}, p.pic)
	}

	p.stale = false

	if is := p.corner(); old != nil && was != nil && is != nil {
		p.at.X += is.X - was.X
		p.at.Y += is.Y - was.Y
	}

	p.light()
	p.reveal()
	p.clamp()
}

// corner returns the top left cell of the selected box in the picture.
func (p *Pane) corner() *diagram.Point {
	i := p.box()
	if i < 0 {
		return nil
	}
	return &diagram.Point{X: p.pic.Boxes[i].X, Y: p.pic.Boxes[i].Y}
}

// box returns the index of the selected box; -1 for none.
func (p *Pane) box() int { return p.boxOf(p.sel) }

// boxOf returns the index of a box, or of its innermost visible container; -1 for none.
func (p *Pane) boxOf(id string) int {
	if p.pic == nil || id == "" {
		return -1
	}

	if i, ok := p.pic.Find(p.node(id)); ok {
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
func (p *Pane) light() {
	p.lit = map[diagram.Point]bool{}

	if p.way != nil && p.pic != nil {
		p.lightWay()
		return
	}

	i := p.box()
	if i < 0 {
		return
	}

	for k := range p.pic.Wires {
		for _, c := range p.pic.Wires[k].From(func(box int) bool { return p.pic.Holds(i, box) }) {
			p.lit[c] = true
		}
	}
}
