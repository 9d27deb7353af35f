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
type layeredLayout struct {
	style
	d     *dag
	nets  []net
	items []*item // the item of each node; nil for a node without edges
	rows  [][]*item
	width int
}

// net is one wire. The graph has an edge between each of its top items and each of its bottom items.
type net struct {
	tops, bottoms     []*item
	optional, upwards bool
}

// item is a box, or a wire that passes a layer.
type item struct {
	node            int // -1 for a wire
	caption         caption
	layer           int
	x, y            int
	w, h            int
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

// width returns the number of columns that a pin needs, including one spare column.
func (p *pin) width() int {
	if p.label == "" {
		return 2
	}
	return cell.Width(p.label) + 3
}

func newItem(d *dag, node int, s style, width int) *item {
	n := d.nodes[node]
	if s.framed && n.Shape == diagram.Boxed {
		n.Badges = slices.DeleteFunc(slices.Clone(n.Badges), isSign)
	}

	it := &item{node: node, caption: captionOf(n, min(s.maxTextWidth, width-4))}
	it.w, it.h = s.minSize(d.nodes[node], it.caption)
	return it
}

func (it *item) middle() int { return it.x + (it.w-1)/2 }

// newLayeredLayout makes an item for each node of d, bundles the edges, and assigns the items to rows for the available
// width. The width of the result is the width of its widest row.
func newLayeredLayout(d *dag, s style, width int) *layeredLayout {
	l := &layeredLayout{style: s, d: d, items: make([]*item, len(d.nodes))}
	for _, n := range d.order {
		l.items[n] = newItem(d, n, s, width)
	}

	l.bundleEdges()

	for _, n := range d.order {
		l.widenForPins(l.items[n])
	}

	l.assignLayers(width)
	l.addPassages()

	for _, row := range l.rows {
		l.width = max(l.width, l.widthOf(row))
	}

	return l
}

func (l *layeredLayout) widthOf(row []*item) int {
	w := -l.gap
	for _, it := range row {
		w += it.widthWithLabels + l.gap
	}
	return w
}

func (l *layeredLayout) minHeight() int {
	if l.framed {
		return 3*len(l.rows) - 2
	}
	return 2*len(l.rows) - 1
}

// bundleEdges merges edges into nets. Edges share a net if their bottom nodes have the same top nodes.
func (l *layeredLayout) bundleEdges() {
	known := map[string]int{}
	for _, n := range l.d.order {
		var meanings []edgeAttrs
		tops := map[edgeAttrs][]int{}
		for _, e := range l.d.up[n] {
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
			it.in = append(it.in, &pin{net: k, item: it, label: cell.Cut(m.label, l.maxLabelWidth, "..")})
		}
	}
}

// widenForPins widens a box so that its pins fit. A single label may extend beyond the box.
func (l *layeredLayout) widenForPins(it *item) {
	pins := 0
	for _, p := range it.in {
		pins += p.width()
	}

	it.w = max(it.w, 2*len(it.out)+2)
	if len(it.in) > 1 {
		it.w = max(it.w, pins+2)
	}

	it.w = max(it.w, 4)
	it.widthWithLabels = max(it.w, pins+1)
	if len(it.in) == 1 && (l.gap > 0 || it.widthWithLabels > it.w) {
		it.widthWithLabels = max(it.widthWithLabels, (it.w-1)/2+pins)
	}
}

// assignLayers puts each box into the highest possible layer. It then moves the boxes without incoming wires down
// towards the boxes that they lead to.
func (l *layeredLayout) assignLayers(width int) {
	used := make([]int, len(l.d.order)+1)
	first := 0

	width += l.gap
	if l.wrap {
		width -= min(len(l.nets), 1+width/30) * (passageWidth + l.gap)
	}

	full := func(layer int, it *item) bool {
		return l.wrap &&
			used[layer] > 0 && used[layer]+it.widthWithLabels+l.gap > width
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

		used[it.layer] += it.widthWithLabels + l.gap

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

		if len(it.in) == 0 && it.layer >= first && !full(lowest, it) {
			used[it.layer] -= it.widthWithLabels + l.gap
			used[lowest] += it.widthWithLabels + l.gap
			it.layer = lowest
		}

		for len(l.rows) <= it.layer {
			l.rows = append(l.rows, nil)
		}

		l.rows[it.layer] = append(l.rows[it.layer], it)
	}
}

// passageWidth is the width of a wire that passes through a layer: a blank column, the wire and a spare column.
const passageWidth = 3

// addPassages adds an item for each layer that a net passes through, and finds the neighbours of all items.
func (l *layeredLayout) addPassages() {
	byLayer := func(a, b *item) int { return a.layer - b.layer }
	for k, n := range l.nets {
		for y := slices.MinFunc(n.tops, byLayer).layer + 1; y < slices.MaxFunc(n.bottoms, byLayer).layer; y++ {
			it := &item{node: -1, layer: y, w: passageWidth, widthWithLabels: passageWidth}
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
		spans[i] = span{&it.x, middle(it) - (it.w-1)/2, it.widthWithLabels + l.gap}
	}
	spread(spans, 0, width+l.gap)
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
