package diagram

import (
	"slices"

	"github.com/roboconf/workbench/internal/cell"
)

// sizeContainer sets the size of a box from its contents.
func (lo *layouter) sizeContainer(v int, l *level) {
	e := extent{along: l.marginAlong, across: l.width}
	for r := range l.rows {
		for _, it := range l.items[l.rows[r].first:l.rows[r].last] {
			if it.child >= 0 {
				l.rows[r].size = max(l.rows[r].size, lo.sizes[l.children[it.child]].along)
			}
		}
		e.along += l.rows[r].size + l.channels[r].size
	}

	e.along += l.channels[len(l.rows)].size

	for _, x := range l.exits {
		e.across = max(e.across, x+1)
	}

	for _, c := range l.channels {
		for _, r := range c.runs {
			e.across = max(e.across, r.hi+1)
		}
	}

	e.across += l.marginAcross
	if v != 0 {
		e.along++
		e.across = e.across + lo.gap.padding + 1
		lo.widenForTitle(v, l, &e)
	}

	for i := range l.exits {
		if l.exits[i] >= 0 {
			l.exits[i] += l.marginAcross
		}
	}

	lo.sizes[v] = e
}

// widenForTitle enlarges a box until its title fits.
func (lo *layouter) widenForTitle(v int, l *level, e *extent) {
	need := lo.labels[v].width + 4

	if lo.flow == Right {
		e.along = max(e.along, need)
		return
	}

	if more := need - e.across; more > 0 {
		l.marginAcross += more / 2
		e.across = need
	}

	_, e.across = lo.titlePosition(v, l, e.across, l.marginAcross)
}

// titlePosition returns the position of the title on the border, between the incoming wires, and the width that the box
// needs for the title.
func (lo *layouter) titlePosition(v int, l *level, across, shift int) (at, wide int) {
	need := lo.labels[v].lines[0].width() + 2
	at = 1

	if lo.flow == Right {
		return at, across
	}

	var taken []int
	for i := range l.nets {
		if n := &l.nets[i]; n.reachesBorder() && n.side == startSide {
			taken = append(taken, l.exits[i]+shift)
		}
	}

	slices.Sort(taken)
	for _, x := range taken {
		if at+need <= x {
			return at, across
		}
		at = x + 1
	}

	return at, max(across, at+need+1)
}

// toPicture converts the measured layout to a picture.
func (lo *layouter) toPicture() *Picture {
	boxes := len(lo.tree.nodes) - 1
	lo.pic = &Picture{
		Flow:  lo.flow,
		Zoom:  lo.opts.Zoom,
		byID:  make(map[string]int, boxes),
		Boxes: make([]Box, 0, boxes),
	}
	lo.boxIndex = make([]int, len(lo.tree.nodes))
	lo.boxIndex[0] = -1

	lo.pic.Wires = make([]Wire, len(lo.tree.nets))
	for i := range lo.tree.nets {
		ends := len(lo.tree.nets[i].terminals)
		lo.pic.Wires[i] = Wire{
			Labels: lo.tree.nets[i].labels,
			Lines:  make([]Line, 0, 3*ends),
			Ends:   make([]End, 0, ends),
		}
	}

	all := lo.sizes[0]
	lo.addContents(0, Point{}, all)

	lo.pic.W = all.across
	lo.pic.H = all.along
	if lo.flow == Right {
		lo.pic.W = all.along
		lo.pic.H = all.across
	}

	for i := range lo.pic.Wires {
		slices.SortStableFunc(lo.pic.Wires[i].Ends, func(a, b End) int { return a.Box - b.Box })
	}

	return lo.pic
}

// addBox adds the box of node v and its contents to the picture. Until the picture is complete, the X and Y of points
// are positions along and across the flow.
func (lo *layouter) addBox(v int, at Point, e extent) {
	n := &lo.tree.nodes[v]
	rect := cell.Rect{X: at.Y, Y: at.X, W: e.across, H: e.along}
	if lo.flow == Right {
		rect = cell.Rect{X: at.X, Y: at.Y, W: e.along, H: e.across}
	}

	l := lo.levels[v]
	b := Box{
		Rect:   rect,
		ID:     n.src.ID,
		Parent: lo.boxIndex[n.parent],
		Depth:  n.depth,
		Leaf:   l == nil,
		Self:   n.importsItself,
		Hidden: n.hidden,
	}

	if l == nil {
		lo.labels[v].addToBox(&b, Point{rect.X + 2, rect.Y + 1}, Point{rect.X + 2, rect.Y + 2})
	} else {
		x, _ := lo.titlePosition(v, l, e.across, 0)
		lo.labels[v].addToBox(&b, Point{rect.X + x + 1, rect.Y}, Point{rect.X + 2, rect.Y + 1})
	}

	lo.boxIndex[v] = len(lo.pic.Boxes)
	lo.pic.byID[b.ID] = lo.boxIndex[v]
	lo.pic.Boxes = append(lo.pic.Boxes, b)

	if l != nil {
		lo.addContents(v, at, e)
	}
}

// addContents adds the children and wires inside node v to the picture. Surplus space is left after the last row.
func (lo *layouter) addContents(v int, at Point, e extent) {
	l := lo.levels[v]
	alongs := make([]int, len(l.channels)) // the start of each channel
	x := at.X + l.marginAlong
	for r := range l.rows {
		alongs[r] = x
		x += l.channels[r].size
		for _, it := range l.items[l.rows[r].first:l.rows[r].last] {
			if it.child >= 0 {
				child := l.children[it.child]
				lo.addBox(child, Point{x, at.Y + l.marginAcross + it.pos}, extent{
					lo.stretchedLength(child, l.rows[r].size), it.size,
				})
			}
		}
		x += l.rows[r].size
	}

	alongs[len(l.rows)] = x
	w := wireDrawer{layouter: lo, level: l, origin: at, size: e, channelStarts: alongs}
	w.drawAll()
}

// stretchedLength returns the length of a box along the flow. A box gets the length of its row, so that the edges
// align, but leaves keep their height.
func (lo *layouter) stretchedLength(v, row int) int {
	if lo.flow == Down && lo.levels[v] == nil {
		return lo.sizes[v].along
	}
	return row
}

// wireDrawer draws the wires of one level.
type wireDrawer struct {
	layouter      *layouter
	level         *level
	origin        Point
	size          extent
	channelStarts []int
}

// drawAll draws all wires of the level: the runs in its channels, the parts in its rows, the lanes, and the exits of
// the nets that reach the border.
func (w *wireDrawer) drawAll() {
	for k := range w.level.channels {
		for i := range w.level.channels[k].runs {
			w.drawRun(k, &w.level.channels[k].runs[i])
		}

		if k < len(w.level.rows) {
			w.drawRow(k)
		}
	}

	w.drawLanes()

	for i := range w.level.nets {
		if w.level.nets[i].reachesBorder() {
			w.drawExit(i)
		}
	}
}

// trackPosition returns the position, along the flow, of the run in channel k that connects a net with the position
// place. That position is in the row after the channel if low is true, and in the row before it otherwise.
func (w *wireDrawer) trackPosition(k, net, place int, low bool) int {
	c := &w.level.channels[k]
	for i := len(c.byNet); low && i < len(c.runs); i++ { // the detours
		if r := &c.runs[i]; r.net == net && r.lowerContacts[0] == place {
			return w.runPosition(k, r)
		}
	}

	i, _ := slices.BinarySearchFunc(c.byNet, net, func(i, net int) int { return c.runs[i].net - net })
	return w.runPosition(k, &c.runs[c.byNet[i]])
}

// runPosition returns the position of a run of channel k, along the flow.
func (w *wireDrawer) runPosition(k int, r *run) int {
	return w.channelStarts[k] + w.layouter.gap.trackMargin*min(w.level.channels[k].tracks, 1) +
		w.layouter.gap.trackPitch*max(r.track, 0)
}

// drawRun draws a run of channel k as a line across the flow. A detour is also connected to the run that it continues.
func (w *wireDrawer) drawRun(k int, r *run) {
	if r.track < 0 {
		return
	}

	from := w.origin.Y + w.level.marginAcross
	x := w.runPosition(k, r)
	w.addLine(r.net, x, from+r.lo, x, from+r.hi, false)

	if r.detourOf > 0 {
		w.addLine(r.net, w.runPosition(k, &w.level.channels[k].runs[r.detourOf-1]),
			from+r.upperContacts[0], x, from+r.upperContacts[0], false)
	}
}

// drawRow draws the lines between the items of a row and the channels on both sides.
func (w *wireDrawer) drawRow(r int) {
	for i := w.level.rows[r].first; i < w.level.rows[r].last; i++ {
		it := &w.level.items[i]
		if it.child < 0 {
			net := it.ports[0][0].net
			y := w.origin.Y + w.level.marginAcross + it.pos
			w.addLine(net, w.trackPosition(r, net, it.pos, true), y, w.trackPosition(r+1, net, it.pos, false), y, false)
			continue
		}

		first := w.channelStarts[r] + w.level.channels[r].size
		last := first + w.layouter.stretchedLength(w.level.children[it.child], w.level.rows[r].size) - 1
		for side, ps := range it.ports {
			for _, p := range ps {
				place := it.pos + p.offset
				y := w.origin.Y + w.level.marginAcross + place
				m := w.findMember(p.net, it.child)
				if side == 0 {
					w.addLine(p.net, w.trackPosition(r, p.net, place, true), y, first, y, m.role.isOptional() &&
						!m.role.isPeer())
					w.addChildEnd(p.net, it.child, first, y, startSide)
				} else {
					w.addLine(p.net, last, y, w.trackPosition(r+1, p.net, place, false), y, m.role.isOptional() &&
						!m.role.isPeer())
					w.addChildEnd(p.net, it.child, last, y, endSide)
				}
			}
		}
	}
}

// findMember returns the member of a net for a child, which must belong to the net.
func (w *wireDrawer) findMember(net, child int) member {
	ms := w.level.nets[net].members
	i, _ := slices.BinarySearchFunc(ms, child, func(m member, k int) int { return m.child - k })
	return ms[i]
}

// drawExit draws the line from net i to the border of the box.
func (w *wireDrawer) drawExit(i int) {
	n := &w.level.nets[i]
	y := w.origin.Y + w.level.exits[i]

	x := w.origin.X
	k := 0
	if n.side == endSide {
		x = w.origin.X + w.size.along - 1
		k = len(w.level.rows)
	}

	if len(n.members) > 0 {
		t := w.trackPosition(k, i, w.level.exits[i]-w.level.marginAcross, n.side == endSide)
		w.addLine(i, min(t, x), y, max(t, x), y, false)
	}

	if !n.continuesOutside {
		p := w.layouter.screenPoint(x, y)
		w.addEnd(i, End{
			Point:    p,
			Box:      w.layouter.boxIndex[w.level.box],
			Side:     w.layouter.screenSide(n.side),
			Inside:   true,
			Imports:  n.boxRole&roleImports != 0,
			Exports:  n.boxRole&roleExports != 0,
			Optional: n.boxRole.isOptional(),
		})
	}
}

// addChildEnd adds the end of a wire at a child, if the child itself is a member of the net.
func (w *wireDrawer) addChildEnd(net, child, x, y int, side Side) {
	v := w.level.children[child]
	terms := w.layouter.tree.nets[w.level.nets[net].net].terminals
	i, ok := slices.BinarySearchFunc(terms, v, func(t terminal, v int) int { return t.node - v })
	if !ok {
		return
	}

	r := terms[i].role
	w.addEnd(net, End{
		Point:    w.layouter.screenPoint(x, y),
		Box:      w.layouter.boxIndex[v],
		Side:     w.layouter.screenSide(side),
		Imports:  r&roleImports != 0,
		Exports:  r&roleExports != 0,
		Optional: r.isOptional(),
	})
}

func (w *wireDrawer) addEnd(net int, e End) {
	wire := &w.layouter.pic.Wires[w.level.nets[net].net]
	wire.Ends = append(wire.Ends, e)
}

// addLine adds a segment between two points to the wire of a net, unless the points are equal.
func (w *wireDrawer) addLine(net, x1, y1, x2, y2 int, dashed bool) {
	if x1 == x2 && y1 == y2 {
		return
	}

	if x1 > x2 {
		x1, x2 = x2, x1
	}

	i := w.level.nets[net].net
	a := w.layouter.screenPoint(x1, y1)
	b := w.layouter.screenPoint(x2, y2)
	wire := &w.layouter.pic.Wires[i]
	wire.Lines = append(wire.Lines, Line{a.X, a.Y, b.X, b.Y, dashed || w.layouter.tree.nets[i].optional})
}

// screenPoint converts a position along and across the flow to a column and a line.
func (lo *layouter) screenPoint(along, across int) Point {
	if lo.flow == Right {
		return Point{along, across}
	}
	return Point{across, along}
}

// screenSide converts a side along the flow to a side on the screen.
func (lo *layouter) screenSide(s Side) Side {
	if lo.flow == Down {
		return s
	}
	if s == startSide {
		return West
	}

	return East
}
