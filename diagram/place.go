package diagram

import (
	"slices"

	"github.com/roboconf/workbench/internal/cell"
)

// enclose sets the size of a box from its contents.
func (d *drawer) enclose(v int, l *level) {
	e := extent{along: l.head, across: l.width}
	for r := range l.rows {
		for _, it := range l.items[l.rows[r].first:l.rows[r].last] {
			if it.kid >= 0 {
				l.rows[r].size = max(l.rows[r].size, d.size[l.kids[it.kid]].along)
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

	e.across += l.shift
	if v != 0 {
		e.along++
		e.across = e.across + d.gap.pad + 1
		d.widen(v, l, &e)
	}

	for i := range l.exits {
		if l.exits[i] >= 0 {
			l.exits[i] += l.shift
		}
	}

	d.size[v] = e
}

// widen enlarges a box until its title fits.
func (d *drawer) widen(v int, l *level, e *extent) {
	need := d.labels[v].width + 4

	if d.flow == Right {
		e.along = max(e.along, need)
		return
	}

	if more := need - e.across; more > 0 {
		l.shift += more / 2
		e.across = need
	}

	_, e.across = d.title(v, l, e.across, l.shift)
}

// titlePosition returns the position of the title on the border, between the incoming wires, and the width that the box
// needs for the title.
func (d *drawer) title(v int, l *level, across, shift int) (at, wide int) {
	need := d.labels[v].lines[0].width() + 2
	at = 1

	if d.flow == Right {
		return at, across
	}

	var taken []int
	for i := range l.nets {
		if n := &l.nets[i]; n.leaves() && n.side == start {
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
func (d *drawer) place() *Picture {
	boxes := len(d.t.nodes) - 1
	d.pic = &Picture{Flow: d.flow, Zoom: d.o.Zoom, byID: make(map[string]int, boxes), Boxes: make([]Box, 0, boxes)}
	d.index = make([]int, len(d.t.nodes))
	d.index[0] = -1

	d.pic.Wires = make([]Wire, len(d.t.nets))
	for i := range d.t.nets {
		ends := len(d.t.nets[i].terms)
		d.pic.Wires[i] = Wire{Labels: d.t.nets[i].labels, Lines: make([]Line, 0, 3*ends), Ends: make([]End, 0, ends)}
	}

	all := d.size[0]
	d.inside(0, Point{}, all)

	d.pic.W = all.across
	d.pic.H = all.along
	if d.flow == Right {
		d.pic.W = all.along
		d.pic.H = all.across
	}

	for i := range d.pic.Wires {
		slices.SortStableFunc(d.pic.Wires[i].Ends, func(a, b End) int { return a.Box - b.Box })
	}

	return d.pic
}

// addBox adds the box of node v and its contents to the picture. Until the picture is complete, the X and Y of points
// are positions along and across the flow.
func (d *drawer) put(v int, at Point, e extent) {
	n := &d.t.nodes[v]
	rect := cell.Rect{X: at.Y, Y: at.X, W: e.across, H: e.along}
	if d.flow == Right {
		rect = cell.Rect{X: at.X, Y: at.Y, W: e.along, H: e.across}
	}

	l := d.levels[v]
	b := Box{
		Rect:   rect,
		ID:     n.src.ID,
		Parent: d.index[n.parent],
		Depth:  n.depth,
		Leaf:   l == nil,
		Self:   n.self,
		Hidden: n.hidden,
	}

	if l == nil {
		d.labels[v].write(&b, Point{rect.X + 2, rect.Y + 1}, Point{rect.X + 2, rect.Y + 2})
	} else {
		x, _ := d.title(v, l, e.across, 0)
		d.labels[v].write(&b, Point{rect.X + x + 1, rect.Y}, Point{rect.X + 2, rect.Y + 1})
	}

	d.index[v] = len(d.pic.Boxes)
	d.pic.byID[b.ID] = d.index[v]
	d.pic.Boxes = append(d.pic.Boxes, b)

	if l != nil {
		d.inside(v, at, e)
	}
}

// addContents adds the children and wires inside node v to the picture. Surplus space is left after the last row.
func (d *drawer) inside(v int, at Point, e extent) {
	l := d.levels[v]
	alongs := make([]int, len(l.channels)) // the start of each channel
	x := at.X + l.head
	for r := range l.rows {
		alongs[r] = x
		x += l.channels[r].size
		for _, it := range l.items[l.rows[r].first:l.rows[r].last] {
			if it.kid >= 0 {
				kid := l.kids[it.kid]
				d.put(kid, Point{x, at.Y + l.shift + it.at}, extent{d.stretch(kid, l.rows[r].size), it.size})
			}
		}
		x += l.rows[r].size
	}

	alongs[len(l.rows)] = x
	w := wirer{d: d, l: l, at: at, e: e, alongs: alongs}
	w.wire()
}

// stretchedLength returns the length of a box along the flow. A box gets the length of its row, so that the edges
// align, but leaves keep their height.
func (d *drawer) stretch(v, row int) int {
	if d.flow == Down && d.levels[v] == nil {
		return d.size[v].along
	}
	return row
}

// wireDrawer draws the wires of one level.
type wirer struct {
	d      *drawer
	l      *level
	at     Point
	e      extent
	alongs []int
}

func (w *wirer) wire() {
	for k := range w.l.channels {
		for i := range w.l.channels[k].runs {
			w.across(k, &w.l.channels[k].runs[i])
		}

		if k < len(w.l.rows) {
			w.row(k)
		}
	}

	w.lanes()

	for i := range w.l.nets {
		if w.l.nets[i].leaves() {
			w.exit(i)
		}
	}
}

// trackPosition returns the position, along the flow, of the run in channel k that connects a net with the position
// place. That position is in the row after the channel if low is true, and in the row before it otherwise.
func (w *wirer) track(k, net, place int, low bool) int {
	c := &w.l.channels[k]
	for i := len(c.byNet); low && i < len(c.runs); i++ { // the detours
		if r := &c.runs[i]; r.net == net && r.lows[0] == place {
			return w.trackOf(k, r)
		}
	}

	i, _ := slices.BinarySearchFunc(c.byNet, net, func(i, net int) int { return c.runs[i].net - net })
	return w.trackOf(k, &c.runs[c.byNet[i]])
}

// runPosition returns the position of a run of channel k, along the flow.
func (w *wirer) trackOf(k int, r *run) int {
	return w.alongs[k] + w.d.gap.lead*min(w.l.channels[k].tracks, 1) + w.d.gap.pitch*max(r.track, 0)
}

// drawRun draws a run of channel k as a line across the flow. A detour is also connected to the run that it continues.
func (w *wirer) across(k int, r *run) {
	if r.track < 0 {
		return
	}

	from := w.at.Y + w.l.shift
	x := w.trackOf(k, r)
	w.line(r.net, x, from+r.lo, x, from+r.hi, false)

	if r.detour > 0 {
		w.line(r.net, w.trackOf(k, &w.l.channels[k].runs[r.detour-1]), from+r.ups[0], x, from+r.ups[0], false)
	}
}

// row draws the lines between the items of a row and the channels on both sides.
func (w *wirer) row(r int) {
	for i := w.l.rows[r].first; i < w.l.rows[r].last; i++ {
		it := &w.l.items[i]
		if it.kid < 0 {
			net := it.ports[0][0].net
			y := w.at.Y + w.l.shift + it.at
			w.line(net, w.track(r, net, it.at, true), y, w.track(r+1, net, it.at, false), y, false)
			continue
		}

		first := w.alongs[r] + w.l.channels[r].size
		last := first + w.d.stretch(w.l.kids[it.kid], w.l.rows[r].size) - 1
		for side, ps := range it.ports {
			for _, p := range ps {
				place := it.at + p.off
				y := w.at.Y + w.l.shift + place
				m := w.member(p.net, it.kid)
				if side == 0 {
					w.line(p.net, w.track(r, p.net, place, true), y, first, y, m.role.optional() && !m.role.peer())
					w.end(p.net, it.kid, first, y, start)
				} else {
					w.line(p.net, last, y, w.track(r+1, p.net, place, false), y, m.role.optional() && !m.role.peer())
					w.end(p.net, it.kid, last, y, end)
				}
			}
		}
	}
}

// findMember returns the member of a net for a child, which must belong to the net.
func (w *wirer) member(net, kid int) member {
	ms := w.l.nets[net].members
	i, _ := slices.BinarySearchFunc(ms, kid, func(m member, k int) int { return m.kid - k })
	return ms[i]
}

// drawExit draws the line from net i to the border of the box.
func (w *wirer) exit(i int) {
	n := &w.l.nets[i]
	y := w.at.Y + w.l.exits[i]

	x := w.at.X
	k := 0
	if n.side == end {
		x = w.at.X + w.e.along - 1
		k = len(w.l.rows)
	}

	if len(n.members) > 0 {
		t := w.track(k, i, w.l.exits[i]-w.l.shift, n.side == end)
		w.line(i, min(t, x), y, max(t, x), y, false)
	}

	if !n.outer {
		p := w.d.point(x, y)
		w.add(i, End{
			Point:    p,
			Box:      w.d.index[w.l.box],
			Side:     w.d.side(n.side),
			Inside:   true,
			Imports:  n.own&imports != 0,
			Exports:  n.own&exports != 0,
			Optional: n.own.optional(),
		})
	}
}

// addChildEnd adds the end of a wire at a child, if the child itself is a member of the net.
func (w *wirer) end(net, kid, x, y int, side Side) {
	v := w.l.kids[kid]
	terms := w.d.t.nets[w.l.nets[net].net].terms
	i, ok := slices.BinarySearchFunc(terms, v, func(t term, v int) int { return t.node - v })
	if !ok {
		return
	}

	r := terms[i].role
	w.add(net, End{
		Point:    w.d.point(x, y),
		Box:      w.d.index[v],
		Side:     w.d.side(side),
		Imports:  r&imports != 0,
		Exports:  r&exports != 0,
		Optional: r.optional(),
	})
}

func (w *wirer) add(net int, e End) {
	wire := &w.d.pic.Wires[w.l.nets[net].net]
	wire.Ends = append(wire.Ends, e)
}

// addLine adds a segment between two points to the wire of a net, unless the points are equal.
func (w *wirer) line(net, x1, y1, x2, y2 int, dashed bool) {
	if x1 == x2 && y1 == y2 {
		return
	}

	if x1 > x2 {
		x1, x2 = x2, x1
	}

	i := w.l.nets[net].net
	a := w.d.point(x1, y1)
	b := w.d.point(x2, y2)
	wire := &w.d.pic.Wires[i]
	wire.Lines = append(wire.Lines, Line{a.X, a.Y, b.X, b.Y, dashed || w.d.t.nets[i].optional})
}

// point converts a position along and across the flow to a column and a line.
func (d *drawer) point(along, across int) Point {
	if d.flow == Right {
		return Point{along, across}
	}
	return Point{across, along}
}

// side converts a side along the flow to a side on the screen.
func (d *drawer) side(s Side) Side {
	if d.flow == Down {
		return s
	}
	if s == start {
		return West
	}

	return East
}
