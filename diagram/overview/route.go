package overview

import (
	"cmp"
	"slices"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/cell"
)

// drawIfFits returns the picture for a window of w by h cells, or nil if it is larger or its wires are tangled.
func (l *layeredLayout) drawIfFits(w, h int) *diagram.Picture {
	if room := l.orient(w, h); l.width > room.X || l.minHeight() > room.Y {
		return nil
	}

	p := l.draw(w, h)
	if l.tangled || p.W > w || p.H > h {
		return nil
	}

	return p
}

// draw returns the picture for a window of w by h cells. The picture may be larger than the window.
func (l *layeredLayout) draw(w, h int) *diagram.Picture {
	loose := wrapIntoRows(l.d, l.d.unconnected, l.style, w)
	looseW, looseH := totalSize(loose)

	// Some columns or rows may be spent on straight wires.
	const spareColumns, spareRows = 16, 4
	if l.flow == diagram.Right {
		l.arrange(max(l.width, min(h-looseH, l.width+spareRows)))
		l.centerInWidth(0)
	} else {
		l.arrange(max(l.width, min(w, l.width+spareColumns)))
		l.centerInWidth(looseW)
	}

	s := &canvas{d: l.d, style: l.style}
	s.Flow = l.flow
	s.Wires = make([]diagram.Wire, len(l.nets))
	l.drawLayers(s)

	if s.H+looseH > h {
		loose = wrapIntoRows(l.d, s.fillGaps(w, h), l.style, w)
	} else if s.H > 0 && looseH > 0 && s.H+looseH < h {
		s.H++
	}

	s.appendRows(loose, max(s.W, looseW))
	return &s.Picture
}

// drawLayers draws the boxes of all layers, and the wires between them.
func (l *layeredLayout) drawLayers(s *canvas) {
	y := 0
	for k, row := range l.rows {
		c := channel{layeredLayout: l}
		if k > 0 {
			c.route(l.rows[k-1], row, y)
			y = c.bottom
		}

		for _, it := range row {
			it.y = y
			if it.node < 0 {
				continue
			}

			at := l.orient(it.x, y)
			size := l.orient(it.w, it.h)
			box := cell.Rect{X: at.X, Y: at.Y, W: size.X, H: size.Y}
			s.addNode(it.node, it.content, box)

			if it.lead > 0 {
				s.addOrigin(it.node, box, it.lead)
			}
		}

		y += max(heightOf(row), 1)
		c.drawOn(s)
	}
}

// centerInWidth centres the layers in a width, or moves them to the left edge if they are wider.
func (l *layeredLayout) centerInWidth(width int) {
	all := slices.Concat(l.rows...)
	if len(all) == 0 {
		return
	}

	left := all[0].x
	right := 0
	for _, it := range all {
		left = min(left, it.x-it.lead)
		right = max(right, it.x+it.widthWithLabels)
	}

	for _, it := range all {
		it.x += max(0, width-right+left)/2 - left
	}
}

// channel is the space between two layers, in which the wires run.
type channel struct {
	*layeredLayout
	buses  []*bus
	byNet  map[int]*bus
	bottom int // the first row of the lower layer
}

// bus is the part of a net in a channel: one horizontal line, with a vertical line to each pin.
type bus struct {
	net            int
	tops, bottoms  []*pin
	left, right, y int
}

// route positions the pins and buses between the layers upper and lower. The channel starts at row y.
func (c *channel) route(upper, lower []*item, y int) {
	c.byNet = map[int]*bus{}
	for _, it := range upper {
		c.placeOutPins(it)

		for _, p := range it.out {
			if c.byNet[p.net] == nil {
				c.byNet[p.net] = &bus{net: p.net}
				c.buses = append(c.buses, c.byNet[p.net])
			}
			c.byNet[p.net].tops = append(c.byNet[p.net].tops, p)
		}
	}

	labelWidth := 0
	for _, it := range lower {
		c.placeInPins(it)
		for _, p := range it.in {
			c.byNet[p.net].bottoms = append(c.byNet[p.net].bottoms, p)
			labelWidth = max(labelWidth, cell.Width(p.label))
		}
	}

	if c.flow == diagram.Right {
		c.alignOutPins(upper)
	}

	before, after := c.margins(labelWidth)
	c.bottom = c.assignRows(y+before) + after
}

// margins returns the room before the first bus and after the last one. labelWidth is the width of the longest label.
func (c *channel) margins(labelWidth int) (before, after int) {
	hasUpwardWire := slices.ContainsFunc(c.buses, func(b *bus) bool { return c.nets[b.net].upwards })
	switch {
	case c.flow == diagram.Right && labelWidth > 0:
		before, after = 1, labelWidth+2
	case c.flow == diagram.Right:
		before, after = 1, 1
	case !c.isFramed() && hasUpwardWire: // a box of one row has no border for the arrow head
		before, after = 1, 1
	case !c.isFramed(), labelWidth > 0:
		after = 1
	}

	return before + c.stretch/2, after + (c.stretch+1)/2
}

// alignOutPins moves the only pin of a box in line with its only destination, if the box reaches that far. The wire
// then needs no bend.
func (c *channel) alignOutPins(upper []*item) {
	for _, it := range upper {
		if len(it.out) != 1 || it.node < 0 {
			continue
		}

		if ends := c.byNet[it.out[0].net].bottoms; len(ends) == 1 && it.hasRoomAt(ends[0].x) {
			it.out[0].x = ends[0].x
		}
	}
}

// hasRoomAt reports whether a position lies between the corners of a box.
func (it *item) hasRoomAt(x int) bool { return it.x < x && x < it.x+it.w-1 }

// itemsInLayer returns the items of a layer.
func itemsInLayer(items []*item, layer int) []*item {
	return slices.DeleteFunc(slices.Clone(items), func(it *item) bool { return it.layer != layer })
}

// placeOutPins positions the pins at the bottom of a box. They are in its middle, unless that would make a wire bend or
// cross another wire.
func (c *channel) placeOutPins(it *item) {
	if it.node < 0 {
		return
	}

	spans := make([]span, len(it.out))
	for i, p := range it.out {
		next := itemsInLayer(c.nets[p.net].bottoms, it.layer+1)
		spans[i] = span{&p.x, meanColumn(next, 0), c.pinStep()}
		if len(it.out) == 1 {
			spans[i].preferred = it.middle()
			if to := next[0].middle(); len(next) == 1 && it.hasRoomAt(to) {
				spans[i].preferred = to
			}
		}
	}

	if c.flow == diagram.Right {
		spreadPins(spans, it.x+1, it.x+it.w-1)
		return
	}

	margin := min(2, (it.w-2*len(spans))/2)
	spreadPins(spans, it.x+margin, it.x+it.w-margin+1)
}

// placeInPins positions the pins at the top of an item. Each pin goes straight below a top pin of its net if one is
// near.
func (c *channel) placeInPins(it *item) {
	if it.node < 0 && c.flow == diagram.Right {
		it.in[0].x = it.x
		return
	}

	spans := make([]span, len(it.in))
	for i, p := range it.in {
		distance := func(top *pin) int { return max(top.x-it.middle(), it.middle()-top.x) }
		top := slices.MinFunc(c.byNet[p.net].tops, func(a, b *pin) int { return distance(a) - distance(b) })
		spans[i] = span{&p.x, it.middle(), c.pinWidth(p)}
		near := distance(top) <= 1 || len(c.byNet[p.net].tops) == 1
		fits := top.x > it.x && top.x < it.x+it.w-c.pinStep() && top.x+c.pinWidth(p) <= it.x+it.widthWithLabels
		if len(it.in) > 1 || (near && fits) {
			spans[i].preferred = top.x
		}
	}

	if len(it.in) > 1 {
		spreadPins(spans, it.x+1, it.x+it.w-1)
	} else {
		spread(spans, it.x+1, it.x+it.widthWithLabels)
	}
}

// spreadPins sorts pins by their preferred positions, and positions them between low and high without overlap.
func spreadPins(spans []span, low, high int) {
	slices.SortStableFunc(spans, func(a, b span) int { return a.preferred - b.preferred })
	for i := range spans {
		spans[i].preferred = max(low, min(spans[i].preferred, high))
	}
	spread(spans, low, high)
}

// assignRows gives each bus a row, starting at y, and returns the first free row. A bus must be below any bus that
// comes down in the column of one of its bottom pins. If these constraints form a cycle, a pin moves aside.
func (c *channel) assignRows(y int) (free int) {
	descends := map[int]*bus{} // the bus that comes down in each column, as long as it has no row
	for _, b := range c.buses {
		b.updateExtent()
		for _, p := range b.tops {
			descends[p.x] = b
		}
	}

	blocked := func(p *pin) bool { return descends[p.x] != nil && descends[p.x].net != p.net }
	todo := c.busesByCrossings()
	done := []*bus{}
	for free = y; len(todo) > 0; {
		k := slices.IndexFunc(todo, func(b *bus) bool { return !slices.ContainsFunc(b.bottoms, blocked) })
		if k < 0 {
			k = slices.IndexFunc(todo, func(b *bus) bool { return c.unblock(b, blocked) })
		}

		if k < 0 {
			c.tangled = true
			k = 0
		}

		b := todo[k]
		todo = slices.Delete(todo, k, k+1)

		for _, p := range b.tops {
			delete(descends, p.x)
		}

		b.updateExtent()
		b.y = y

		if b.left == b.right {
			continue
		}

		for _, other := range done {
			if other.left <= b.right && b.left <= other.right {
				b.y = max(b.y, other.y+c.trackStep())
			}
		}

		done = append(done, b)
		free = max(free, b.y+1)
	}

	return free
}

// unblock moves the blocked bottom pins of a bus aside, and reports whether there was room for all of them. In the flow
// Down, each pin has a spare column. In the flow Right, it needs a free row of its box.
func (c *channel) unblock(b *bus, blocked func(*pin) bool) bool {
	for _, p := range b.bottoms {
		switch {
		case !blocked(p):
		case c.flow == diagram.Down:
			p.x++
		case !p.moveToFreeRow(blocked):
			return false
		}
	}

	return true
}

// moveToFreeRow moves an incoming pin to a position of its box that is neither blocked nor taken by another pin. It
// reports whether there is one.
func (p *pin) moveToFreeRow(blocked func(*pin) bool) bool {
	for x := p.item.x + 1; p.item.hasRoomAt(x); x++ {
		isTaken := slices.ContainsFunc(p.item.in, func(other *pin) bool { return other.x == x })
		if !isTaken && !blocked(&pin{net: p.net, x: x}) {
			p.x = x
			return true
		}
	}

	return false
}

// updateExtent sets the left and right ends of the bus from its pins.
func (b *bus) updateExtent() {
	b.left = b.tops[0].x
	b.right = b.tops[0].x
	for _, p := range slices.Concat(b.tops, b.bottoms) {
		b.left = min(b.left, p.x)
		b.right = max(b.right, p.x)
	}
}

// busesByCrossings returns the buses, starting with those that cross the fewest wires when they are above the others.
func (c *channel) busesByCrossings() []*bus {
	cost := map[*bus]int{}
	for _, a := range c.buses {
		for _, b := range c.buses {
			if n := b.countPinsInRange(a.bottoms) + a.countPinsInRange(b.tops); n > 0 {
				cost[a] += n
				cost[b] -= n
			}
		}
	}

	return slices.SortedStableFunc(slices.Values(c.buses), func(a, b *bus) int { return cmp.Compare(cost[a], cost[b]) })
}

// countPinsInRange returns how many of the pins lie in the columns that the bus covers.
func (b *bus) countPinsInRange(pins []*pin) (n int) {
	for _, p := range pins {
		if b.left <= p.x && p.x <= b.right {
			n++
		}
	}
	return n
}

// drawOn draws the buses of the channel, with their labels, ends and joints.
func (c *channel) drawOn(s *canvas) {
	for _, b := range c.buses {
		n := c.nets[b.net]
		arms := map[int]int{}
		line := func(x1, y1, x2, y2 int) {
			from := c.orient(x1, y1)
			to := c.orient(x2, y2)
			s.addLine(b.net, diagram.Line{X1: from.X, Y1: from.Y, X2: to.X, Y2: to.Y, Dashed: n.optional})
		}

		if b.left == b.right { // draw one segment, because a crossing at the end of a segment would look like a joint
			b.y = c.bottom
		}

		line(b.left, b.y, b.right, b.y)

		for _, p := range b.tops {
			end := diagram.End{Side: diagram.South, Imports: !n.upwards, Exports: n.upwards}
			end.Point = diagram.Point{X: p.x, Y: p.item.y + max(p.item.h-1, 0)}
			line(p.x, end.Y, p.x, b.y)
			c.attach(s, p, end, 1)
		}

		for _, p := range b.bottoms {
			end := diagram.End{Side: diagram.North, Imports: n.upwards, Exports: !n.upwards}
			end.Point = diagram.Point{X: p.x, Y: c.bottom}
			line(p.x, b.y, p.x, end.Y)
			c.drawLabel(s, p)
			c.attach(s, p, end, -1)
		}

		for _, p := range slices.Concat(b.tops, b.bottoms) {
			arms[p.x]++
			if arms[p.x]+min(p.x-b.left, 1)+min(b.right-p.x, 1) == 3 {
				s.Wires[b.net].Joints = append(s.Wires[b.net].Joints, c.orient(p.x, b.y))
			}
		}
	}
}

// drawLabel draws the label of a bottom pin: beside the wire in the flow Down, and on the wire in the flow Right.
func (c *channel) drawLabel(s *canvas, p *pin) {
	end := c.orient(p.x, c.bottom-1)
	at := diagram.Point{X: end.X + 2, Y: end.Y}
	if c.flow == diagram.Right {
		at.X = end.X - cell.Width(p.label) - c.stretch/4
	}

	s.addNote(at, p.label, end)
}

// attach ends a wire at a pin. If boxes have no border, the arrow head is one row outside of the box.
func (c *channel) attach(s *canvas, p *pin, end diagram.End, outwards int) {
	if p.item.node < 0 {
		return
	}

	if end.Exports && !c.isFramed() {
		end.Y += outwards
	}

	if c.flow == diagram.Right {
		end.Point = c.orient(end.X, end.Y)
		end.Side = (end.Side + 3) % 4 // South becomes East, and North becomes West
	}

	s.addEnd(p.net, p.item.node, end, p.label)
}
