package topology

import (
	"cmp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/diagram/scene"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Draw draws the visible part of the picture, and a line about the selected box below it.
func (p *Pane) Draw(g *cell.Grid, f pane.Frame) {
	w, h := g.Size()
	if w < 4 || h < 3 {
		return
	}

	if !f.Theme.HasSameLanguage(p.theme) {
		p.theme = f.Theme
		p.graphKey = scene.Key{}
		p.refresh()
	}

	defer p.drawButton(g, f.Theme)

	if reason, fix := p.emptyMessage(); reason != "" {
		widget.Empty(g, f.Theme, reason, fix)
		return
	}

	foot := 0
	if p.dependency != nil {
		foot = min(len(p.dependency.steps)+1, h/3)
	}

	legendRows := 0
	if p.subject == subjectServices && h >= minLegendHeight {
		legendRows = 1
	}

	p.layout(w, h-1-legendRows, foot)

	pt := painter{
		p:           p,
		g:           g.Sub(cell.Rect{W: w, H: p.pictureHeight()}),
		t:           f.Theme,
		focused:     f.Focused,
		selectedBox: p.selectedBox(),
		charset:     diagram.Unicode(),
	}

	if pt.t.Glyphs().H == "-" {
		pt.charset = diagram.ASCII()
	}

	pt.drawLines()
	pt.drawMessages()
	pt.drawBoxes()
	pt.drawNotes()

	if foot > 0 {
		p.drawExplanation(g.Sub(cell.Rect{Y: p.pictureHeight(), W: w, H: foot}), f.Theme)
	}

	p.drawFooter(g.Sub(cell.Rect{Y: p.footerRow(), W: w, H: 1}), f)
	p.drawPrediction(g.Sub(cell.Rect{Y: p.footerRow() + 1, W: w, H: p.predictionRows}), f.Theme)
	pt.legend.draw(g.Sub(cell.Rect{Y: h - 1, W: w, H: legendRows}), f.Theme, pt.charset)
}

// footerRow returns the row of the line below the picture.
func (p *Pane) footerRow() int {
	return p.h - p.predictionRows
}

// emptyMessage returns the reason why there is no picture, and how to get one.
func (p *Pane) emptyMessage() (reason, fix i18n.Text) {
	switch {
	case p.app == nil:
		return "No application is open.", "Press ^O to open one"
	case len(p.graph.Nodes) > 0:
		return "", ""
	case p.subject == subjectServices && len(p.app.Graph.Components()) > 0:
		return "There is no service yet.", "Press a, or click here, to add a command, an image, a folder or a package"
	case p.subject == subjectInstances && len(p.app.Graph.Components()) > 0 && !pane.HasSoftware(p.app):
		return "There is no software yet.", "c: show the components, ^K C: add one"
	case p.subject == subjectInstances && len(p.app.Graph.Components()) > 0:
		return "There are no instances.", "a: add one, c: show the components"
	case p.subject == subjectTypes && len(p.app.Instances) > 0:
		return "There are no components.", "i: show the instances"
	}

	return "The graph is empty.", "Press ^K C to add a component, or declare one in graph/main.graph."
}

// painter draws one frame.
type painter struct {
	p           *Pane
	g           *cell.Grid
	t           *theme.Theme
	charset     *diagram.Charset
	focused     bool
	selectedBox int
	legend      legend // the marks that have been drawn
}

// raster keeps the borders and wires in the window, because most frames show the same part of the same picture.
type raster struct {
	picture *diagram.Picture
	window  cell.Rect
	cells   []diagram.Cell
}

// cellsOf returns the cells with lines in a window of a picture.
func (r *raster) cellsOf(picture *diagram.Picture, window cell.Rect) []diagram.Cell {
	if r.picture != picture || r.window != window {
		*r = raster{picture: picture, window: window, cells: r.cells[:0]}
		picture.Cells(window, func(c diagram.Cell) { r.cells = append(r.cells, c) })
	}

	return r.cells
}

// drawLines draws borders and wires.
func (pt *painter) drawLines() {
	w, h := pt.g.Size()
	at := pt.p.scroll
	for _, c := range pt.p.raster.cellsOf(pt.p.pic, cell.Rect{X: at.X, Y: at.Y, W: w, H: h}) {
		lit := c.Wire >= 0 && pt.p.highlightedCells[diagram.Point{X: c.X + at.X, Y: c.Y + at.Y}] &&
			!pt.isUnrelatedWire(c)
		role := theme.Border
		heavy := false
		switch {
		case c.Box >= 0 && c.Box == pt.selectedBox:
			role = theme.BorderFocused
			heavy = true
		case c.Box >= 0 && c.Wire < 0 && pt.p.dependency != nil && !pt.p.isOutsideDependency(c.Box):
			role = theme.Link
		case lit:
			role = theme.Link
			heavy = c.Box < 0
		case c.Wire >= 0 && c.Box < 0:
			role = theme.Muted
		case c.Wire >= 0 && c.Head:
			role = theme.Text
		}

		if lit && c.Head {
			role = theme.Link
		}

		glyph := pt.charset.Glyph(c, heavy)
		pt.legend.hasArrows = pt.legend.hasArrows || c.Head
		pt.legend.hasDashes = pt.legend.hasDashes || (c.Dashed && !heavy && glyph != pt.charset.Light[c.Arms])
		pt.g.Put(c.X, c.Y, glyph, pt.t.Style(role))
	}
}

// drawBoxes draws names, states and details.
func (pt *painter) drawBoxes() {
	w, h := pt.g.Size()
	window := cell.Rect{X: pt.p.scroll.X, Y: pt.p.scroll.Y, W: w, H: h}
	for i := range pt.p.pic.Boxes {
		if box := &pt.p.pic.Boxes[i]; !box.Intersect(window).Empty() {
			pt.drawBox(i, box)
		}
	}
}

// drawBox draws the content of the box with the index i, but not its border: its texts and badges, the glyph of its
// state, a glyph for each hidden instance, and the mark of an edge to itself.
func (pt *painter) drawBox(i int, box *diagram.Box) {
	state, running := pt.p.statusOf(box.ID)
	style := pane.InstanceStyle(pt.t, state)
	for _, t := range box.Texts {
		style := pt.t.Style(theme.Muted)
		switch t.Kind {
		case diagram.Name:
			style = pt.nameStyle(i, running && state.State == lifecycle.NotDeployed)
		case diagram.Kind:
			style = pt.t.Style(theme.SynType)
			t.Text = adaptTimesSign(pt.t, t.Text)
			pt.legend.replicas = cmp.Or(pt.legend.replicas, t.Text)
		case diagram.Role, diagram.Status:
			pt.drawCardLine(box, t)
			continue
		case diagram.States, diagram.Alert, diagram.Sign, diagram.Bracket:
			pt.drawBadge(i, t)
			continue
		case diagram.Tag:
			_, role := pane.RolloutTag(pt.t, state)
			if pt.p.subject == subjectServices {
				role = theme.Link
			}
			style = pt.t.Style(role)
		}

		pt.putText(t.Point, t.Text, style)
	}

	switch {
	case !box.HasMark:
	case pt.p.view == nil:
		pt.closeMarkGap(i, box)
	case !running:
		pt.putText(box.Mark, "+", pt.t.Style(theme.Muted)) // exists in the files, not in the run
	default:
		pt.putText(box.Mark, style.Glyph, pt.t.Style(style.Role))
	}

	for k := range box.DotCount {
		if s, ok := pt.p.statusOf(box.Hidden[k]); ok {
			inner := pane.InstanceStyle(pt.t, s)
			pt.putText(diagram.Point{X: box.Dots.X + k, Y: box.Dots.Y}, inner.Glyph, pt.t.Style(inner.Role))
		}
	}

	if at, ok := box.SelfAt(); ok {
		pt.putText(at, pt.charset.Self, pt.t.Style(theme.Muted))
	}
}

// closeMarkGap draws the border where the state glyph would be if the application were running.
func (pt *painter) closeMarkGap(i int, box *diagram.Box) {
	if box.Leaf || box.Mark.Y != box.Y {
		return
	}

	role := theme.Border
	switch {
	case i == pt.selectedBox:
		role = theme.BorderFocused
	case pt.p.dependency != nil && !pt.p.isOutsideDependency(i):
		role = theme.Link
	}

	border := pt.charset.Glyph(diagram.Cell{Arms: diagram.ArmE | diagram.ArmW}, i == pt.selectedBox)
	for x := range 2 {
		pt.putText(diagram.Point{X: box.Mark.X + x, Y: box.Y}, border, pt.t.Style(role))
	}
}

func (pt *painter) nameStyle(i int, pale bool) cell.Style {
	style := pt.t.Style(theme.Text)
	switch {
	case i == pt.selectedBox && pt.focused:
		return pt.t.On(pt.t.Style(theme.Strong), theme.Selection)
	case i == pt.selectedBox:
		return pt.t.On(pt.t.Style(theme.Strong), theme.SelectionFaint)
	case pale, pt.p.isOutsideDependency(i):
		return pt.t.Style(theme.Muted)
	case pt.p.pic.Boxes[i].Depth == 0:
		style = pt.t.Style(theme.Strong)
	}

	return style
}

func (pt *painter) putText(at diagram.Point, text string, s cell.Style) {
	pt.g.Put(at.X-pt.p.scroll.X, at.Y-pt.p.scroll.Y, text, s)
}

// overflowArrows returns arrows for the directions in which the picture continues outside of the window.
func (p *Pane) overflowArrows(g *theme.Glyphs) string {
	text := ""
	for _, d := range []struct {
		on    bool
		glyph string
	}{
		{p.scroll.X > 0, g.ArrowL},
		{p.scroll.Y > 0, g.ArrowU},
		{p.scroll.Y+p.pictureHeight() < p.pic.H, g.ArrowD},
		{p.scroll.X+p.w < p.pic.W, g.ArrowR},
	} {
		if d.on {
			text += d.glyph
		}
	}

	return text
}

// drawFooter draws the line below the picture. It shows the filter while the user edits it, and otherwise facts about
// the selected box.
func (p *Pane) drawFooter(g *cell.Grid, f pane.Frame) {
	w, _ := g.Size()

	if p.typing {
		x := g.Put(0, 0, "/", f.Theme.Style(theme.Strong))
		at := p.input.Draw(g.Sub(cell.Rect{X: x, W: w - x, H: 1}), f.Theme, "words, !not, state:started, re:^/app")
		if f.Cursor != nil {
			*f.Cursor = pane.Point{X: x + at, Y: p.footerRow(), Show: true}
		}
		return
	}

	if len(p.pic.Boxes) == 0 {
		g.Put(0, 0, cell.Cut(f.Theme.Translate("No matches. Press Esc to clear the filter."),
			w, f.Theme.Glyphs().Ellipsis),
			f.Theme.Style(theme.Warning))
		return
	}

	if more := p.overflowText(f.Theme); more != "" {
		w -= cell.Width(more) + 1
		g.Put(w+1, 0, more, f.Theme.Style(theme.Link))
	}

	putFacts(g.Sub(cell.Rect{W: w, H: 1}), f.Theme, p.footerFacts(f.Theme, w))
}

// fact is a part of the line below the picture.
type fact struct {
	text string
	role theme.Role
}

// factsWidth returns the width of facts, including the gap after the last one.
func factsWidth(facts []fact) (w int) {
	for _, part := range facts {
		w += cell.Width(part.text) + 2
	}
	return w
}

// minFactWidth is the width below which a shortened fact says nothing. The name and the state are always drawn.
const minFactWidth = 8

// putFacts draws facts next to each other, as far as they fit.
func putFacts(g *cell.Grid, t *theme.Theme, facts []fact) {
	w, _ := g.Size()
	x := 0
	for i, part := range facts {
		if x > 0 {
			x += 2
		}

		if x >= w || (i > 1 && w-x < min(cell.Width(part.text), minFactWidth)) {
			return
		}

		x = g.Put(x, 0, cell.Cut(part.text, w-x, t.Glyphs().Ellipsis), t.Style(part.role))
	}
}

// footerFacts returns the facts about the selected box, or a hint about the keys if no box is selected. width is
// the room for them.
func (p *Pane) footerFacts(t *theme.Theme, width int) []fact {
	if p.subject == subjectServices {
		return p.serviceFacts(t, width)
	}

	if p.selectedID == "" {
		return []fact{
			{t.Translate(p.boxCountText()), theme.Muted},
			{t.Translate("arrows select  + - zoom  / filter"), theme.Muted},
		}
	}

	out := []fact{{p.selectedID, theme.Strong}}
	if s, ok := p.statuses[p.selectedID]; ok && p.subject == subjectInstances {
		style := pane.InstanceStyle(t, s)
		out = append(out, fact{style.Glyph + " " + style.Word, style.Role})
		if reason := pane.Reason(t, p.view.Present(), s); reason != "" {
			out = append(out, fact{reason, theme.Muted})
		}
	}

	return append(out, p.relationFacts(t, p.selectedID)...)
}

// relationFacts returns what a box needs, and what needs the box.
func (p *Pane) relationFacts(t *theme.Theme, id string) (out []fact) {
	if host := services.LocalHostName(p.app, p.selectedID); host != "" && p.subject == subjectServices {
		out = append(out, fact{t.Translate("serves %s", host), theme.Text})
	}

	if needs := p.neighbourNames(id, importsFrom); needs != "" {
		out = append(out, fact{t.Translate("needs %s", needs), theme.Text})
	}

	if users := p.neighbourNames(id, exportsTo); users != "" {
		out = append(out, fact{t.Translate("needed by %s", users), theme.Muted})
	}

	return out
}

// boxCountText returns a text with the number of boxes.
func (p *Pane) boxCountText() i18n.Text {
	n, shown := len(p.graph.Nodes), len(p.visibleGraph().Nodes)
	switch {
	case p.subject == subjectTypes && shown != n:
		return i18n.Plural(n, "%[2]d of %[1]d component", "%[2]d of %[1]d components", shown)
	case p.subject == subjectTypes:
		return i18n.Plural(n, "%d component", "%d components")
	case shown != n:
		return i18n.Plural(n, "%[2]d of %[1]d instance", "%[2]d of %[1]d instances", shown)
	}

	return i18n.Plural(n, "%d instance", "%d instances")
}

// importsFrom and exportsTo return the ends of an edge as the importer and as the exporter see them.
func importsFrom(e diagram.Edge) (here, there string) { return e.From, e.To }
func exportsTo(e diagram.Edge) (here, there string)   { return e.To, e.From }

// Spoken returns the picture as text, with a line for each visible box, for the plain mode.
func (p *Pane) Spoken() (lines []i18n.Text) {
	for _, n := range p.visibleGraph().Nodes {
		if n.Shape == diagram.Origin {
			continue
		}

		parts := []i18n.Text{i18n.Join(": ", i18n.Raw(n.ID), p.stateWord(n.ID))}
		if p.subject == subjectServices {
			parts = p.describeService(n)
		} else if s, ok := p.statusOf(n.ID); ok {
			parts = append(parts, present.RolloutTag(s))
		}

		if needs := p.neighbourNames(n.ID, importsFrom); needs != "" {
			parts = append(parts, i18n.Textf("needs %s", needs))
		}

		if users := p.neighbourNames(n.ID, exportsTo); users != "" {
			parts = append(parts, i18n.Textf("needed by %s", users))
		}

		lines = append(lines, i18n.Join("; ", parts...))
	}

	return lines
}

// originName returns the name of the node that stands for the users of the application.
func (p *Pane) originName() string {
	at := slices.IndexFunc(p.graph.Nodes, func(n diagram.Node) bool { return n.ID == scene.Users })
	return p.graph.Nodes[at].Name
}

// neighbourNames lists the boxes at the other end of a box's edges, without duplicates. ends selects the direction.
func (p *Pane) neighbourNames(id string, ends func(diagram.Edge) (here, there string)) string {
	const limit = 3

	var out []string
	seen := map[string]bool{}
	for _, e := range p.graph.Edges {
		here, there := ends(e)
		if here == id && there != id && !seen[there] {
			seen[there] = true
			if there == scene.Users {
				there = p.originName()
			}
			out = append(out, there)
		}
	}

	if more := len(out) - limit; more > 1 { // one more name takes no more room than "1 more"
		out = append(out[:limit], p.theme.TranslatePlain(i18n.Textf("%d more", more)))
	}

	return strings.Join(out, ", ")
}

// statusOf returns the status of an instance or a service in the run. It returns false if the run does not have it.
func (p *Pane) statusOf(id string) (manager.Status, bool) {
	if p.subject == subjectTypes {
		return manager.Status{}, false
	}
	if p.subject == subjectServices {
		if groups := p.stateGroups(id); len(groups) > 0 {
			return *groups[0].first, true
		}
		return manager.Status{}, false
	}

	s, ok := p.statuses[id]
	return s, ok
}

// stateWord returns the word for the state of an instance, or "" if the run does not have it.
func (p *Pane) stateWord(id string) i18n.Text {
	s, ok := p.statusOf(id)
	if !ok {
		return ""
	}
	return explain.Word(s)
}

// isBlank reports whether nothing has been drawn in a part of a row.
func isBlank(g *cell.Grid, r cell.Rect) bool {
	for x := r.X; x < r.X+r.W; x++ {
		if text, _ := g.At(x, r.Y); strings.TrimSpace(text) != "" {
			return false
		}
	}

	return true
}
