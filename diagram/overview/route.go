package overview

import (
	"cmp"
	"slices"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/cell"
)

// draw returns the picture for a window of w by h cells. The picture may be larger than the window.
func (l *layeredLayout) draw(w, h int) *diagram.Picture {
	const slack = 16 // columns that may be spent on straight wires
	l.arrange(max(l.width, min(w, l.width+slack)))
	loose := wrapIntoRows(l.d, l.d.unconnected, l.style, w)
	looseW, looseH := totalSize(loose)
	l.centerInWidth(looseW)

	s := &canvas{d: l.d, Picture: diagram.Picture{Wires: make([]diagram.Wire, len(l.nets))}}
	y := 0
	for k, row := range l.rows {
		c := channel{layeredLayout: l}
		if k > 0 {
			c.route(l.rows[k-1], row, y)
			y = c.bottom
		}

		top := y
		for _, it := range row {
			it.y = top
			if it.node >= 0 {
				s.addNode(it.node, it.caption, cell.Rect{X: it.x, Y: top, W: it.w, H: it.h})
			}
			y = max(y, top+max(it.h, 1))
		}

		c.drawOn(s)
	}

	if s.H+looseH > h {
		loose = wrapIntoRows(l.d, l.fillGaps(s, w), l.style, w)
	} else if !l.framed && s.H > 0 && looseH > 0 && s.H+looseH < h {
		s.H++
	}

	s.appendRows(loose, max(s.W, looseW))
	return &s.Picture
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
		left = min(left, it.x)
		right = max(right, it.x+it.widthWithLabels)
	}

	for _, it := range all {
		it.x += max(0, width-right+left)/2 - left
	}
}

// fillGaps draws nodes without edges at the right end of layers, and returns the nodes for which there was no room.
func (l *layeredLayout) fillGaps(s *canvas, width int) (rest []int) {
	for _, node := range l.d.unconnected {
		it := newItem(l.d, node, l.style, width)
		k := slices.IndexFunc(l.rows, func(row []*item) bool {
			if !slices.ContainsFunc(row, func(other *item) bool { return other.h >= it.h }) {
				return false
			}

			last := row[len(row)-1]
			it.x = max(last.x+last.w+2, s.W-it.w)
			it.y = last.y

			return it.x+it.w <= width
		})
		if k < 0 {
			rest = append(rest, node)
			continue
		}

		l.rows[k] = append(l.rows[k], it)
		s.addNode(node, it.caption, cell.Rect{X: it.x, Y: it.y, W: it.w, H: it.h})
	}

	return rest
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

	labelled := !c.framed // a box of one row has no border for the arrow head
	for _, it := range lower {
		c.placeInPins(it)
		for _, p := range it.in {
			c.byNet[p.net].bottoms = append(c.byNet[p.net].bottoms, p)
			labelled = labelled || p.label != ""
		}
	}

	if !c.framed && slices.ContainsFunc(c.buses, func(b *bus) bool { return c.nets[b.net].upwards }) {
		y++
	}

	c.bottom = c.assignRows(y)
	if labelled {
		c.bottom++
	}
}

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
		spans[i] = span{&p.x, meanColumn(next, 0), 2}
		if len(it.out) == 1 {
			spans[i].preferred = it.middle()
			if to := next[0].middle(); len(next) == 1 && to > it.x && to < it.x+it.w-1 {
				spans[i].preferred = to
			}
		}
	}

	margin := min(2, (it.w-2*len(spans))/2)
	spreadPins(spans, it.x+margin, it.x+it.w-margin+1)
}

// placeInPins positions the pins at the top of an item. Each pin goes straight below a top pin of its net if one is
// near.
func (c *channel) placeInPins(it *item) {
	spans := make([]span, len(it.in))
	for i, p := range it.in {
		distance := func(top *pin) int { return max(top.x-it.middle(), it.middle()-top.x) }
		top := slices.MinFunc(c.byNet[p.net].tops, func(a, b *pin) int { return distance(a) - distance(b) })
		spans[i] = span{&p.x, it.middle(), p.width()}
		near := distance(top) <= 1 || len(c.byNet[p.net].tops) == 1
		if len(it.in) > 1 ||
			(near && top.x > it.x && top.x < it.x+it.w-2 && top.x+p.width() <= it.x+it.widthWithLabels) {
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
// comes down in the column of one of its bottom pins. If these constraints form a cycle, the pin moves to its spare
// column.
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
		k := max(0, slices.IndexFunc(todo, func(b *bus) bool { return !slices.ContainsFunc(b.bottoms, blocked) }))
		b := todo[k]
		todo = slices.Delete(todo, k, k+1)
		for _, p := range b.bottoms {
			if blocked(p) {
				p.x++
			}
		}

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
				b.y = max(b.y, other.y+1)
			}
		}

		done = append(done, b)
		free = max(free, b.y+1)
	}

	return free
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

		if b.left == b.right { // draw one segment, because a crossing at the end of a segment would look like a joint
			b.y = c.bottom
		}

		s.addLine(b.net, diagram.Line{X1: b.left, Y1: b.y, X2: b.right, Y2: b.y, Dashed: n.optional})

		for _, p := range b.tops {
			end := diagram.End{Side: diagram.South, Imports: !n.upwards, Exports: n.upwards}
			end.Point = diagram.Point{X: p.x, Y: p.item.y + max(p.item.h-1, 0)}
			s.addLine(b.net, diagram.Line{X1: p.x, Y1: end.Y, X2: p.x, Y2: b.y, Dashed: n.optional})
			c.attach(s, p, end, 1)
		}

		for _, p := range b.bottoms {
			end := diagram.End{Side: diagram.North, Imports: n.upwards, Exports: !n.upwards}
			end.Point = diagram.Point{X: p.x, Y: c.bottom}
			s.addLine(b.net, diagram.Line{X1: p.x, Y1: b.y, X2: p.x, Y2: end.Y, Dashed: n.optional})
			s.addNote(diagram.Point{X: p.x + 2, Y: end.Y - 1}, p.label, diagram.Point{X: p.x, Y: end.Y - 1})
			c.attach(s, p, end, -1)
		}

		for _, p := range slices.Concat(b.tops, b.bottoms) {
			arms[p.x]++
			if arms[p.x]+min(p.x-b.left, 1)+min(b.right-p.x, 1) == 3 {
				s.Wires[b.net].Joints = append(s.Wires[b.net].Joints, diagram.Point{X: p.x, Y: b.y})
			}
		}
	}
}

// attach ends a wire at a pin. If boxes have no border, the arrow head is one row outside of the box.
func (c *channel) attach(s *canvas, p *pin, end diagram.End, outwards int) {
	if end.Exports && !c.framed {
		end.Y += outwards
	}
	if p.item.node >= 0 {
		s.addEnd(p.net, p.item.node, end, p.label)
	}
}
