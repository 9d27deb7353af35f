package overview

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/cell"
)

// layeredLayout is a layered drawing in the style of Sugiyama, in which wires take the place of edges.
//
// Its names describe the flow Down: x and the widths are measured across the flow, y and the heights along it. For the
// flow Right, they are swapped when the picture is drawn.
type layeredLayout struct {
	style
	d     *dag
	nets  []net
	items []*item // the item of each node; nil for a node without edges
	rows  [][]*item
	width int
	// tangled means that two wires would overlap, so that the drawing cannot be used.
	tangled bool
}

// net is one wire. The graph has an edge between each of its top items and each of its bottom items.
type net struct {
	tops, bottoms     []*item
	optional, upwards bool
}

// item is a box, or a wire that passes a layer.
type item struct {
	node            int // -1 for a wire
	content         content
	layer           int
	x, y            int
	w, h            int
	lead            int    // the room before the box, for the name of an origin
	widthWithLabels int    // the width including labels
	in, out         []*pin // the pins at the top and at the bottom of the item
	neighbours      [2][]*item
}

// The indexes of item.neighbours.
const above, beneath = 0, 1

// pin is where a net meets an item.
type pin struct {
	net   int
	item  *item
	label string
	x     int
}

// pinWidth returns the room that a pin needs across the flow. In the flow Right, its label is on the wire.
func (s style) pinWidth(p *pin) int {
	if p.label == "" || s.flow == diagram.Right {
		return s.pinStep()
	}
	return cell.Width(p.label) + 3
}

// newItem returns the item of a node, with its size on the screen. width is the width of the window.
func newItem(d *dag, node int, s style, width int) *item {
	const frameAndSign = 4 + signWidth

	it := &item{node: node, content: s.contentOf(d.nodes[node], width-frameAndSign)}
	it.w, it.h = s.minSize(d.nodes[node], it.content)
	return it
}

func (it *item) middle() int { return it.x + (it.w-1)/2 }

// newLayeredLayout makes an item for each node of d, bundles the edges, and assigns the items to rows for a window of w
// by h cells. The width of the result is the width of its widest row.
func newLayeredLayout(d *dag, s style, w, h int) *layeredLayout {
	l := &layeredLayout{style: s, d: d, items: make([]*item, len(d.nodes))}
	for _, n := range d.order {
		it := newItem(d, n, s, w)
		size := s.orient(it.w, it.h)
		it.w = size.X
		it.h = size.Y

		if d.origins[n] != "" {
			it.lead = 1 + s.padding.vertical
		}

		l.items[n] = it
	}

	l.bundleEdges()

	for _, n := range d.order {
		l.widenForPins(l.items[n])
	}

	l.assignLayers(s.orient(w, h).X)
	l.equalizeHeights()
	l.addPassages()

	for _, row := range l.rows {
		l.width = max(l.width, l.widthOf(row))
	}

	return l
}

// equalizeHeights gives all boxes of a layer the same height.
func (l *layeredLayout) equalizeHeights() {
	for _, row := range l.rows {
		height := heightOf(row)
		for _, it := range row {
			it.h = height
		}
	}
}

func heightOf(row []*item) (h int) {
	for _, it := range row {
		h = max(h, it.h)
	}
	return h
}

func (l *layeredLayout) widthOf(row []*item) int {
	w := -l.gap()
	for _, it := range row {
		w += it.lead + it.widthWithLabels + l.gap()
	}
	return w
}

// minHeight returns the height that the layers need at least.
func (l *layeredLayout) minHeight() (h int) {
	for _, row := range l.rows {
		h += heightOf(row)
	}

	if !l.isFramed() {
		h += len(l.rows) - 1 // the arrow heads
	}

	return h
}

// labelOf returns the label at the arrow head of an edge that leads to a node. It omits what the box already says.
func (l *layeredLayout) labelOf(e edgeAttrs, to int) string {
	isObvious := e.obvious && l.form >= small && l.d.nodes[to].Card.Role != ""
	switch {
	case e.guessed && (isObvious || cell.Width(e.label) > l.maxLabelWidth):
		return diagram.GuessMark
	case isObvious, l.maxLabelWidth == 0:
		return ""
	}

	return cell.Cut(e.label, l.maxLabelWidth, "..")
}

// bundleEdges merges edges into nets. Edges share a net if their bottom nodes have the same top nodes.
func (l *layeredLayout) bundleEdges() {
	known := map[string]int{}
	for _, n := range l.d.order {
		var meanings []edgeAttrs
		tops := map[edgeAttrs][]int{}
		for _, e := range l.d.up[n] {
			e.label = l.labelOf(e.edgeAttrs, n)
			e.obvious = false // edges with the same label share an arrow head

			if tops[e.edgeAttrs] == nil {
				meanings = append(meanings, e.edgeAttrs)
			}
			tops[e.edgeAttrs] = append(tops[e.edgeAttrs], e.top)
		}

		for _, m := range meanings {
			slices.Sort(tops[m])
			key := fmt.Sprint(tops[m], m.optional, m.upwards)
			k, found := known[key]
			if !found {
				k = len(l.nets)
				known[key] = len(l.nets)

				l.nets = append(l.nets, net{optional: m.optional, upwards: m.upwards})
				for _, top := range tops[m] {
					it := l.items[top]
					l.nets[k].tops = append(l.nets[k].tops, it)
					it.out = append(it.out, &pin{net: k, item: it})
				}
			}

			it := l.items[n]
			l.nets[k].bottoms = append(l.nets[k].bottoms, it)
			it.in = append(it.in, &pin{net: k, item: it, label: m.label})
		}
	}
}

// widenForPins widens a box so that its pins fit. A single label may extend beyond the box.
func (l *layeredLayout) widenForPins(it *item) {
	pins := 0
	for _, p := range it.in {
		pins += l.pinWidth(p)
	}

	it.w = max(it.w, l.pinStep()*len(it.out)+2)
	if len(it.in) > 1 {
		it.w = max(it.w, pins+2)
	}

	if l.flow == diagram.Right {
		it.widthWithLabels = it.w
		return
	}

	it.w = max(it.w, 4)
	it.widthWithLabels = max(it.w, pins+1)
	if len(it.in) == 1 && (l.gap() > 0 || it.widthWithLabels > it.w) {
		it.widthWithLabels = max(it.widthWithLabels, (it.w-1)/2+pins)
	}
}

// assignLayers puts each box into the highest possible layer. It then moves the boxes without incoming wires down
// towards the boxes that they lead to.
func (l *layeredLayout) assignLayers(width int) {
	used := make([]int, len(l.d.order)+1)
	first := 0

	width += l.gap()
	if l.wrap {
		width -= min(len(l.nets), 1+width/30) * (l.passageWidth() + l.gap())
	}

	full := func(layer int, it *item) bool {
		return l.wrap &&
			used[layer] > 0 && used[layer]+it.widthWithLabels+l.gap() > width
	}
	for _, n := range l.d.order {
		it := l.items[n]
		it.layer = first
		for _, e := range l.d.up[n] {
			it.layer = max(it.layer, l.items[e.top].layer+1)
		}

		for full(it.layer, it) {
			it.layer++
		}

		used[it.layer] += it.widthWithLabels + l.gap()

		if l.d.nodes[n].Shape == diagram.Origin {
			first++
		}
	}

	for _, n := range l.d.order {
		it := l.items[n]
		lowest := math.MaxInt
		for _, e := range l.d.down[n] {
			lowest = min(lowest, l.items[e.bottom].layer-1)
		}

		isSource := len(it.in) == 0 && len(it.out) > 0 && it.lead == 0
		if isSource && it.layer >= first && !full(lowest, it) {
			used[it.layer] -= it.widthWithLabels + l.gap()
			used[lowest] += it.widthWithLabels + l.gap()
			it.layer = lowest
		}

		for len(l.rows) <= it.layer {
			l.rows = append(l.rows, nil)
		}

		l.rows[it.layer] = append(l.rows[it.layer], it)
	}
}

// passageWidth returns the width of a wire that passes through a layer. In the flow Down, it has a blank column before
// it and a spare column after it.
func (s style) passageWidth() int { return 2*s.pinStep() - 1 }

// addPassages adds an item for each layer that a net passes through, and finds the neighbours of all items.
func (l *layeredLayout) addPassages() {
	byLayer := func(a, b *item) int { return a.layer - b.layer }
	for k, n := range l.nets {
		for y := slices.MinFunc(n.tops, byLayer).layer + 1; y < slices.MaxFunc(n.bottoms, byLayer).layer; y++ {
			it := &item{node: -1, layer: y, w: l.passageWidth(), widthWithLabels: l.passageWidth()}
			it.in = []*pin{{net: k, item: it}}
			it.out = it.in
			l.rows[y] = append(l.rows[y], it)
			n.tops = append(n.tops, it)
			n.bottoms = append(n.bottoms, it)
		}

		l.nets[k] = n

		for _, a := range n.tops {
			for _, b := range n.bottoms {
				if b.layer == a.layer+1 {
					a.neighbours[beneath], b.neighbours[above] = append(a.neighbours[beneath], b),
						append(b.neighbours[above], a)
				}
			}
		}
	}
}

// meanColumn returns the mean of the middle columns of items, or fallback if there are no items.
func meanColumn(items []*item, fallback int) int {
	if len(items) == 0 {
		return fallback
	}

	sum := 0
	for _, it := range items {
		sum += it.middle()
	}

	return sum / len(items)
}

// arrange orders the layers for few crossings, and moves each item towards its neighbours.
func (l *layeredLayout) arrange(width int) {
	for _, row := range l.rows {
		l.placeRow(row, width, func(*item) int { return width / 2 })
	}

	best := l.rows
	minimum := math.MaxInt
	for round := 0; round < 6 && minimum > 0; round++ {
		l.sweep(round%2, width, true)

		if n := l.countCrossings(); n < minimum {
			best = nil
			minimum = n
			for _, row := range l.rows {
				best = append(best, slices.Clone(row))
			}
		}
	}

	l.rows = best

	for _, side := range []int{above, beneath, above, beneath} {
		l.sweep(side, width, false)
	}
}

// sweep positions the layers one after the other, moving each item towards its neighbours on one side. If reorder is
// true, the order within a layer may change.
func (l *layeredLayout) sweep(side, width int, reorder bool) {
	request := func(it *item) int { return meanColumn(it.neighbours[side], it.middle()) }
	for k := range l.rows {
		if side == beneath {
			k = len(l.rows) - 1 - k
		}
		if reorder {
			slices.SortStableFunc(l.rows[k], func(a, b *item) int { return cmp.Compare(request(a), request(b)) })
		}
		l.placeRow(l.rows[k], width, request)
	}
}

// placeRow positions the items of a row without overlap, each as close as possible to the column that middle returns
// for it.
func (l *layeredLayout) placeRow(row []*item, width int, middle func(*item) int) {
	spans := make([]span, len(row))
	for i, it := range row {
		spans[i] = span{&it.x, middle(it) - (it.w-1)/2 - it.lead, it.lead + it.widthWithLabels + l.gap()}
	}

	spread(spans, 0, width+l.gap())

	for _, it := range row {
		it.x += it.lead
	}
}

// countCrossings returns the number of pairs of edges that cross between adjacent layers.
func (l *layeredLayout) countCrossings() (n int) {
	for _, row := range l.rows {
		var ends []int // the sorted lower ends of the edges seen so far
		for _, a := range row {
			for _, b := range a.neighbours[beneath] {
				at, _ := slices.BinarySearch(ends, b.x+1)
				n += len(ends) - at
			}

			for _, b := range a.neighbours[beneath] {
				at, _ := slices.BinarySearch(ends, b.x+1)
				ends = slices.Insert(ends, at, b.x)
			}
		}
	}

	return n
}

// span is an interval that spread positions. The result is written to *at.
type span struct {
	at           *int
	preferred, w int
}

// spread positions intervals in their order between two bounds, as close to their preferred positions as is possible
// without overlap. It uses the pool adjacent violators algorithm.
func spread(spans []span, low, high int) {
	type pool struct{ sum, n int }
	var pools []pool
	total := 0
	for _, s := range spans {
		p := pool{s.preferred - total, 1}
		for k := len(pools) - 1; k >= 0 && pools[k].sum*p.n > p.sum*pools[k].n; k-- {
			p = pool{p.sum + pools[k].sum, p.n + pools[k].n}
			pools = pools[:k]
		}
		pools = append(pools, p)
		total += s.w
	}

	before := 0
	for _, p := range pools {
		for _, s := range spans[:p.n] {
			*s.at = max(low, min(p.sum/p.n, high-total)) + before
			before += s.w
		}
		spans = spans[p.n:]
	}
}
