package diagram

import (
	"math"
	"slices"
)

// spacing contains the distances along the flow and across it. They differ because a cell is twice as high as wide.
type spacing struct {
	boxGap, passGap            int // across: between two boxes; between a box and a wire
	portGap                    int // across: between two wires of one box, if there is room
	trackPitch, trackMargin    int // along: between the tracks of a channel; before the first and after the last track
	unwiredRowGap, wiredRowGap int // along: between rows without wires; minimum between rows with wires
	borderGap                  int // along: between a border and the first row, if no track is between them
	padding                    int // across: between a border and its contents
}

var spacings = [...]spacing{
	Down:  {boxGap: 2, passGap: 1, portGap: 2, trackPitch: 1, wiredRowGap: 1, padding: 1},
	Right: {portGap: 1, trackPitch: 2, trackMargin: 1, unwiredRowGap: 2, wiredRowGap: 3, borderGap: 1},
}

// grid is a level with sizes: rows of items, and channels for wires before, between and after the rows. Positions are
// relative to the box; "along" is the direction of the flow, "across" is perpendicular to it.
type grid struct {
	rows         []row
	items        []item
	channels     []channel
	exits        []int  // across: the position at which each net leaves the box
	spans        []span // the span of each net; empty for a net with a lane
	lanes        []lane // the lane of each net; nil unless the level is crowded
	laneCount    int
	width        int // across: the position after the last item
	marginAlong  int // along: the number of cells before the first channel
	marginAcross int // across: the number of cells before the items
}

// row is a layer, or a part of a layer that is too long for one row.
type row struct {
	first, last int // the row consists of items[first:last]
	layer       int
	size        int // the size along the flow
}

// item is a child in a row, or the passage of a net through the row.
type item struct {
	child           int // the index in level.children; -1 for a passage
	pos             int // the position across the flow
	size            int
	hasMovablePorts bool // the ports can be moved along the border
	ports           [2][]port
}

// port is the position at which a net meets an item.
type port struct {
	net    int // index in the nets of the level
	offset int
}

// span is the range of channels that a net touches.
type span struct{ first, last int }

// extent is the size of a box along and across the flow.
type extent struct{ along, across int }

// layouter computes the layout of one picture.
type layouter struct {
	tree     *tree
	levels   []*level
	flow     Flow
	gap      spacing
	opts     Options
	sizes    []extent
	labels   []label
	pic      *Picture
	boxIndex []int // the index in the picture of the box of each node

	// These buffers are reused for each row or border.
	fitter   fitter
	contacts [2][]contact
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
func (t *tree) previousOrder(prev *Picture, z Zoom) func(int) (float64, bool) {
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
func (lo *layouter) measure(v int) {
	l := lo.levels[v]
	if l == nil {
		lo.sizes[v] = lo.extentOf(lo.labels[v].width+4, len(lo.labels[v].lines)+2)
		return
	}

	for _, k := range l.children {
		lo.measure(k)
	}

	lo.equalizeLeaves(l)
	l.marginAlong, l.marginAcross = lo.margins(v, l)
	lo.buildRows(v, l)
	lo.straighten(l)
	lo.placeExits(v, l)
	lo.routeChannels(l)
	lo.sizeContainer(v, l)
}

// extentOf converts a width and a height to an extent along and across the flow.
func (lo *layouter) extentOf(w, h int) extent {
	if lo.flow == Down {
		return extent{along: h, across: w}
	}
	return extent{along: w, across: h}
}

// maxEqualizedDifference is the largest difference in width at which neighbouring boxes get the same width.
const maxEqualizedDifference = 10

// equalizeLeaves gives leaves that differ little in width the same width, and makes room for their wires.
func (lo *layouter) equalizeLeaves(l *level) {
	wide := 0
	narrow := math.MaxInt
	for _, v := range l.children {
		if lo.levels[v] == nil {
			w := lo.labels[v].width + 4
			wide = max(wide, w)
			narrow = min(narrow, w)
		}
	}

	for k, v := range l.children {
		if lo.levels[v] != nil {
			continue
		}

		w := lo.labels[v].width + 4
		h := len(lo.labels[v].lines) + 2

		if wide-narrow <= maxEqualizedDifference {
			w = wide
		}

		lo.sizes[v] = lo.extentOf(w, h)
		var n [2]int
		for _, i := range l.netsOf[k] {
			n[memberSide(&l.nets[i], k)/2]++
		}

		lo.sizes[v].across = max(lo.sizes[v].across, 2+max(n[0], n[1]))
	}
}

// memberSide returns the side on which a net reaches a child, which must be one of its members.
func memberSide(n *levelNet, child int) Side {
	i, _ := slices.BinarySearchFunc(n.members, child, func(m member, k int) int { return m.child - k })
	return n.members[i].side
}

// margins returns the number of cells that a box keeps free before its contents, along and across the flow.
func (lo *layouter) margins(v int, l *level) (head, shift int) {
	if v == 0 {
		return 0, 0
	}

	more := len(lo.labels[v].lines) - 1 // lines below the title

	if lo.flow == Right {
		return 1, 1 + more
	}

	head = 1 + more
	shift = 1 + lo.gap.padding

	if more == 0 {
		return head, shift
	}

	for i := range l.nets {
		if n := &l.nets[i]; n.reachesBorder() && len(n.members) > 0 && n.side == startSide {
			return head, shift + lo.labels[v].width + 1 // the lines of the label are beside the incoming wires
		}
	}

	return head, shift
}

// maxRowLengths returns the maximum lengths of rows with and without wires. Rows with wires may be longer, because
// splitting them costs more.
func (lo *layouter) maxRowLengths(v int, l *level) (wired, loose int) {
	aspect := min(max(float64(lo.opts.Width)/float64(lo.opts.Height), 1.2), 5)

	area := 0.0
	longest := 0
	for _, k := range l.children {
		s := lo.sizes[k]
		area += float64(s.along+1) * float64(s.across+1)
		longest = max(longest, s.across)
	}

	window := lo.opts.Width
	want := math.Sqrt(area * aspect)
	if lo.flow == Right {
		window = lo.opts.Height
		want = math.Sqrt(area / aspect)
	}

	if v == 0 {
		n := max(window, int(want*1.1), longest)
		return n, n
	}

	room := window - 2*(1+lo.gap.padding)*(lo.tree.nodes[v].depth+1)
	bound := func(n int) int {
		if n > room && room > n/2 {
			n = room
		}
		return max(n, longest)
	}

	return bound(int(want*2) + 1), bound(int(want*1.25) + 1)
}

// buildRows distributes the layers over rows and adds the passages of nets through the rows.
func (lo *layouter) buildRows(v int, l *level) {
	limit, loose := lo.maxRowLengths(v, l)
	l.items = make([]item, 0, len(l.children))

	first := l.mostNetsLeaveAtEnd()
	if first {
		lo.splitLayer(l, l.unconnected, len(l.layers), loose)
	}

	for i, layer := range l.layers {
		if lo.rowLength(l, layer) > limit {
			layer = l.partitionBySide(layer)
		}
		lo.splitLayer(l, layer, i, limit)
	}

	if !first {
		lo.splitLayer(l, l.unconnected, len(l.layers), loose)
	}

	l.computeSpans()
	l.assignLanes()
	lo.centerRows(l)
	lo.addPassages(l)
}

// mostNetsLeaveAtEnd reports whether most nets leave the box at its end. Children without wires are then placed at the
// beginning, where they are not in the way.
func (l *level) mostNetsLeaveAtEnd() bool {
	n := 0
	for i := range l.nets {
		switch {
		case !l.nets[i].reachesBorder() || len(l.nets[i].members) == 0:
		case l.nets[i].side == endSide:
			n++
		default:
			n--
		}
	}

	return n > 0
}

// partitionBySide returns the order for a layer that will be split. Children that are reached from the start come
// first, and children that are reached from the end come last.
func (l *level) partitionBySide(layer []int) []int {
	party := func(k int) int {
		p := 0
		for _, i := range l.netsOf[k] {
			if memberSide(&l.nets[i], k) == startSide {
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
func (lo *layouter) rowLength(l *level, children []int) int {
	n := -lo.gap.boxGap
	for _, k := range children {
		n += lo.sizes[l.children[k]].across + lo.gap.boxGap
	}
	return n
}

// splitLayer divides a layer into rows of similar length, none longer than limit, and appends them to the level.
func (lo *layouter) splitLayer(l *level, layer []int, layerIndex, limit int) {
	total := lo.rowLength(l, layer)
	parts := max(1, (total+limit-1)/max(limit, 1))
	want := total / parts
	used := 0
	for i, k := range layer {
		s := lo.sizes[l.children[k]].across
		if i == 0 || used+s > limit || used+s/2 > want {
			l.rows = append(l.rows, row{first: len(l.items), last: len(l.items), layer: layerIndex})
			used = 0
		}

		used += s + lo.gap.boxGap
		r := &l.rows[len(l.rows)-1]
		r.last++
		l.items = append(l.items, lo.newItem(l, k))
	}
}

// newItem returns the item for a child. The ports of a leaf are spread evenly for now. The ports of a container are
// where its nets leave it.
func (lo *layouter) newItem(l *level, child int) item {
	v := l.children[child]
	it := item{child: child, size: lo.sizes[v].across, hasMovablePorts: lo.levels[v] == nil}
	for _, i := range l.netsOf[child] {
		side := memberSide(&l.nets[i], child) / 2
		p := port{net: i, offset: -1}
		if inner := lo.levels[v]; inner != nil {
			p.offset = inner.exits[inner.netIndex(l.nets[i].net)]
		}
		it.ports[side] = append(it.ports[side], p)
	}

	for side := range it.ports {
		ps := it.ports[side]
		for i := range ps {
			if ps[i].offset < 0 {
				ps[i].offset = 1 + (it.size-2)*(2*i+1)/(2*len(ps))
			}
		}
	}

	return it
}

// computeSpans computes the span of each net.
func (l *level) computeSpans() {
	l.spans = make([]span, len(l.nets))
	for i := range l.spans {
		l.spans[i] = span{len(l.rows) + 1, -1}
		switch n := &l.nets[i]; {
		case !n.reachesBorder() || len(n.members) == 0:
		case n.side == startSide:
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
func (lo *layouter) centerRows(l *level) {
	wide := 0
	for _, r := range l.rows {
		at := 0
		for i := r.first; i < r.last; i++ {
			l.items[i].pos = at
			at += l.items[i].size + lo.gap.boxGap
		}
		wide = max(wide, at-lo.gap.boxGap)
	}

	for _, r := range l.rows {
		if r.layer == len(l.layers) {
			continue // rows without wires start at 0
		}
		last := l.items[r.last-1]
		lo.shiftRow(l, r, (wide-last.pos-last.size)/2)
	}
}

func (lo *layouter) shiftRow(l *level, r row, by int) {
	for i := r.first; i < r.last; i++ {
		l.items[i].pos += by
	}
}

// addPassages adds items for the passages of nets through rows.
func (lo *layouter) addPassages(l *level) {
	count := l.countPassages()
	if count == 0 {
		return
	}

	middle := l.meanPortPositions()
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
			items = append(items, item{child: -1, size: 1, pos: middle[p[0].net], ports: [2][]port{p, p}})
		}

		l.rows[r].first = first
		l.rows[r].last = len(items)
		slices.SortStableFunc(items[first:], func(a, b item) int { return a.pos + a.size/2 - b.pos - b.size/2 })
	}

	l.items = items
}

// countPassages returns how many times nets pass through rows.
func (l *level) countPassages() (count int) {
	for _, s := range l.spans {
		count += max(s.last-s.first, 0)
	}
	return count
}

// meanPortPositions returns the mean position of each net's ports, across the flow.
func (l *level) meanPortPositions() []int {
	sum := make([]int, len(l.nets))
	n := make([]int, len(l.nets))
	for i := range l.items {
		for side := range l.items[i].ports {
			for _, p := range l.items[i].ports[side] {
				sum[p.net] += l.items[i].pos + p.offset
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
