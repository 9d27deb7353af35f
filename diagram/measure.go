package diagram

import (
	"math"
	"slices"
)

// spacing contains the distances along the flow and across it. They differ because a cell is twice as high as wide.
type spacing struct {
	boxGap, passGap int // across: between two boxes; between a box and a wire
	portGap         int // across: between two wires of one box, if there is room
	pitch, lead     int // along: between the tracks of a channel; before the first and after the last track
	loose, wired    int // along: between rows without wires; minimum between rows with wires
	rim             int // along: between a border and the first row, if no track is between them
	pad             int // across: between a border and its contents
}

var spacings = [...]spacing{
	Down:  {boxGap: 2, passGap: 1, portGap: 2, pitch: 1, wired: 1, pad: 1},
	Right: {portGap: 1, pitch: 2, lead: 1, loose: 2, wired: 3, rim: 1},
}

// grid is a level with sizes: rows of items, and channels for wires before, between and after the rows. Positions are
// relative to the box; "along" is the direction of the flow, "across" is perpendicular to it.
type grid struct {
	rows      []row
	items     []item
	channels  []channel
	exits     []int  // across: the position at which each net leaves the box
	spans     []span // the span of each net; empty for a net with a lane
	lanes     []lane // the lane of each net; nil unless the level is crowded
	laneCount int
	width     int // across: the position after the last item
	head      int // along: the number of cells before the first channel
	shift     int // across: the number of cells before the items
}

// row is a layer, or a part of a layer that is too long for one row.
type row struct {
	first, last int // the row consists of items[first:last]
	layer       int
	size        int // the size along the flow
}

// item is a child in a row, or the passage of a net through the row.
type item struct {
	kid   int // the index in level.children; -1 for a passage
	at    int // the position across the flow
	size  int
	flex  bool // the ports can be moved along the border
	ports [2][]port
}

// port is the position at which a net meets an item.
type port struct {
	net int // index in the nets of the level
	off int
}

// span is the range of channels that a net touches.
type span struct{ first, last int }

// extent is the size of a box along and across the flow.
type extent struct{ along, across int }

// drawer computes the layout of one picture.
type drawer struct {
	t      *tree
	levels []*level
	flow   Flow
	gap    spacing
	o      Options
	size   []extent
	labels []label
	pic    *Picture
	index  []int // the index in the picture of the box of each node

	// These buffers are reused for each row or border.
	fitter fitter
	beside [2][]touching
}

// copyLevels returns a copy of the arrangement without its sizes, so that it can be measured for another flow.
func copyLevels(levels []*level) []*level {
	out := make([]*level, len(levels))
	for i, l := range levels {
		if l != nil {
			out[i] = new(*l)
			out[i].grid = grid{}
		}
	}

	return out
}

// previousOrder returns a function that returns the sort key of a node in the previous picture, and whether the node
// was in that picture.
func (t *tree) remember(prev *Picture, z Zoom) func(int) (float64, bool) {
	return func(node int) (float64, bool) {
		src := t.nodes[node].src
		i, ok := prev.Find(src.ID)
		if !ok || prev.Zoom != z {
			return 0, false
		}

		b := prev.Boxes[i]

		if prev.Flow == Right { // columns of the same layer are ordered too, so that the previous order is kept
			return float64(b.X)*1e5 + float64(b.Y), true
		}

		return float64(b.Y)*1e5 + float64(b.X), true
	}
}

// measure computes the sizes of a node and its descendants, the innermost first.
func (d *drawer) measure(v int) {
	l := d.levels[v]
	if l == nil {
		d.size[v] = d.turn(d.labels[v].width+4, len(d.labels[v].lines)+2)
		return
	}

	for _, k := range l.kids {
		d.measure(k)
	}

	d.even(l)
	l.head, l.shift = d.margins(v, l)
	d.fill(v, l)
	d.settle(l)
	d.leave(v, l)
	d.route(l)
	d.enclose(v, l)
}

// extentOf converts a width and a height to an extent along and across the flow.
func (d *drawer) turn(w, h int) extent {
	if d.flow == Down {
		return extent{along: h, across: w}
	}
	return extent{along: w, across: h}
}

// maxEqualizedDifference is the largest difference in width at which neighbouring boxes get the same width.
const widest = 10

// equalizeLeaves gives leaves that differ little in width the same width, and makes room for their wires.
func (d *drawer) even(l *level) {
	wide := 0
	narrow := math.MaxInt
	for _, v := range l.kids {
		if d.levels[v] == nil {
			w := d.labels[v].width + 4
			wide = max(wide, w)
			narrow = min(narrow, w)
		}
	}

	for k, v := range l.kids {
		if d.levels[v] != nil {
			continue
		}

		w := d.labels[v].width + 4
		h := len(d.labels[v].lines) + 2

		if wide-narrow <= widest {
			w = wide
		}

		d.size[v] = d.turn(w, h)
		var n [2]int
		for _, i := range l.of[k] {
			n[sideOf(&l.nets[i], k)/2]++
		}

		d.size[v].across = max(d.size[v].across, 2+max(n[0], n[1]))
	}
}

// memberSide returns the side on which a net reaches a child, which must be one of its members.
func sideOf(n *lnet, kid int) Side {
	i, _ := slices.BinarySearchFunc(n.members, kid, func(m member, k int) int { return m.kid - k })
	return n.members[i].side
}

// margins returns the number of cells that a box keeps free before its contents, along and across the flow.
func (d *drawer) margins(v int, l *level) (head, shift int) {
	if v == 0 {
		return 0, 0
	}

	more := len(d.labels[v].lines) - 1 // lines below the title

	if d.flow == Right {
		return 1, 1 + more
	}

	head = 1 + more
	shift = 1 + d.gap.pad

	if more == 0 {
		return head, shift
	}

	for i := range l.nets {
		if n := &l.nets[i]; n.leaves() && len(n.members) > 0 && n.side == start {
			return head, shift + d.labels[v].width + 1 // the lines of the label are beside the incoming wires
		}
	}

	return head, shift
}

// maxRowLengths returns the maximum lengths of rows with and without wires. Rows with wires may be longer, because
// splitting them costs more.
func (d *drawer) limits(v int, l *level) (wired, loose int) {
	aspect := min(max(float64(d.o.Width)/float64(d.o.Height), 1.2), 5)

	area := 0.0
	longest := 0
	for _, k := range l.kids {
		s := d.size[k]
		area += float64(s.along+1) * float64(s.across+1)
		longest = max(longest, s.across)
	}

	window := d.o.Width
	want := math.Sqrt(area * aspect)
	if d.flow == Right {
		window = d.o.Height
		want = math.Sqrt(area / aspect)
	}

	if v == 0 {
		n := max(window, int(want*1.1), longest)
		return n, n
	}

	room := window - 2*(1+d.gap.pad)*(d.t.nodes[v].depth+1)
	bound := func(n int) int {
		if n > room && room > n/2 {
			n = room
		}
		return max(n, longest)
	}

	return bound(int(want*2) + 1), bound(int(want*1.25) + 1)
}

// buildRows distributes the layers over rows and adds the passages of nets through the rows.
func (d *drawer) fill(v int, l *level) {
	limit, loose := d.limits(v, l)
	l.items = make([]item, 0, len(l.kids))

	first := l.leans()
	if first {
		d.split(l, l.loose, len(l.layers), loose)
	}

	for i, layer := range l.layers {
		if d.total(l, layer) > limit {
			layer = l.partBySide(layer)
		}
		d.split(l, layer, i, limit)
	}

	if !first {
		d.split(l, l.loose, len(l.layers), loose)
	}

	l.reach()
	l.divert()
	d.center(l)
	d.pass(l)
}

// mostNetsLeaveAtEnd reports whether most nets leave the box at its end. Children without wires are then placed at the
// beginning, where they are not in the way.
func (l *level) leans() bool {
	n := 0
	for i := range l.nets {
		switch {
		case !l.nets[i].leaves() || len(l.nets[i].members) == 0:
		case l.nets[i].side == end:
			n++
		default:
			n--
		}
	}

	return n > 0
}

// partitionBySide returns the order for a layer that will be split. Children that are reached from the start come
// first, and children that are reached from the end come last.
func (l *level) partBySide(layer []int) []int {
	party := func(k int) int {
		p := 0
		for _, i := range l.of[k] {
			if sideOf(&l.nets[i], k) == start {
				p--
			} else {
				p++
			}
		}

		return min(max(p, -1), 1)
	}

	var parts [3][]int
	for _, k := range layer {
		p := party(k) + 1
		parts[p] = append(parts[p], k)
	}

	return slices.Concat(parts[:]...)
}

// rowLength returns the length of a row that contains the given children.
func (d *drawer) total(l *level, kids []int) int {
	n := -d.gap.boxGap
	for _, k := range kids {
		n += d.size[l.kids[k]].across + d.gap.boxGap
	}
	return n
}

// splitLayer divides a layer into rows of similar length, none longer than limit, and appends them to the level.
func (d *drawer) split(l *level, layer []int, at, limit int) {
	total := d.total(l, layer)
	parts := max(1, (total+limit-1)/max(limit, 1))
	want := total / parts
	used := 0
	for i, k := range layer {
		s := d.size[l.kids[k]].across
		if i == 0 || used+s > limit || used+s/2 > want {
			l.rows = append(l.rows, row{first: len(l.items), last: len(l.items), layer: at})
			used = 0
		}

		used += s + d.gap.boxGap
		r := &l.rows[len(l.rows)-1]
		r.last++
		l.items = append(l.items, d.item(l, k))
	}
}

// newItem returns the item for a child. The ports of a leaf are spread evenly for now. The ports of a container are
// where its nets leave it.
func (d *drawer) item(l *level, kid int) item {
	v := l.kids[kid]
	it := item{kid: kid, size: d.size[v].across, flex: d.levels[v] == nil}
	for _, i := range l.of[kid] {
		side := sideOf(&l.nets[i], kid) / 2
		p := port{net: i, off: -1}
		if inner := d.levels[v]; inner != nil {
			p.off = inner.exits[inner.find(l.nets[i].net)]
		}
		it.ports[side] = append(it.ports[side], p)
	}

	for side := range it.ports {
		ps := it.ports[side]
		for i := range ps {
			if ps[i].off < 0 {
				ps[i].off = 1 + (it.size-2)*(2*i+1)/(2*len(ps))
			}
		}
	}

	return it
}

// reach computes the span of each net.
func (l *level) reach() {
	l.spans = make([]span, len(l.nets))
	for i := range l.spans {
		l.spans[i] = span{len(l.rows) + 1, -1}
		switch n := &l.nets[i]; {
		case !n.leaves() || len(n.members) == 0:
		case n.side == start:
			l.spans[i] = span{0, 0}
		default:
			l.spans[i] = span{len(l.rows), len(l.rows)}
		}
	}

	for r := range l.rows {
		for k := l.rows[r].first; k < l.rows[r].last; k++ {
			for side := range l.items[k].ports {
				for _, p := range l.items[k].ports[side] {
					s := &l.spans[p.net]
					s.first = min(s.first, r+side)
					s.last = max(s.last, r+side)
				}
			}
		}
	}
}

// centerRows centres the rows on each other.
func (d *drawer) center(l *level) {
	wide := 0
	for _, r := range l.rows {
		at := 0
		for i := r.first; i < r.last; i++ {
			l.items[i].at = at
			at += l.items[i].size + d.gap.boxGap
		}
		wide = max(wide, at-d.gap.boxGap)
	}

	for _, r := range l.rows {
		if r.layer == len(l.layers) {
			continue // rows without wires start at 0
		}
		last := l.items[r.last-1]
		d.move(l, r, (wide-last.at-last.size)/2)
	}
}

func (d *drawer) move(l *level, r row, by int) {
	for i := r.first; i < r.last; i++ {
		l.items[i].at += by
	}
}

// pass adds items for the passages of nets through rows.
func (d *drawer) pass(l *level) {
	count := l.passages()
	if count == 0 {
		return
	}

	middle := l.middles()
	through := make([][]port, len(l.rows))
	for i, s := range l.spans {
		for r := s.first; r < s.last; r++ {
			through[r] = append(through[r], port{net: i})
		}
	}

	items := make([]item, 0, len(l.items)+count)
	for r := range l.rows {
		first := len(items)
		items = append(items, l.items[l.rows[r].first:l.rows[r].last]...)
		for p := range slices.Chunk(through[r], 1) {
			items = append(items, item{kid: -1, size: 1, at: middle[p[0].net], ports: [2][]port{p, p}})
		}

		l.rows[r].first = first
		l.rows[r].last = len(items)
		slices.SortStableFunc(items[first:], func(a, b item) int { return a.at + a.size/2 - b.at - b.size/2 })
	}

	l.items = items
}

// countPassages returns how many times nets pass through rows.
func (l *level) passages() (count int) {
	for _, s := range l.spans {
		count += max(s.last-s.first, 0)
	}
	return count
}

// middles returns the mean position of each net's ports, across the flow.
func (l *level) middles() []int {
	sum := make([]int, len(l.nets))
	n := make([]int, len(l.nets))
	for i := range l.items {
		for side := range l.items[i].ports {
			for _, p := range l.items[i].ports[side] {
				sum[p.net] += l.items[i].at + p.off
				n[p.net]++
			}
		}
	}

	for i := range sum {
		if n[i] > 0 {
			sum[i] /= n[i]
		}
	}

	return sum
}
