package diagram

import "slices"

// level is the inside of one box: its direct children and the nets between them. Within a level, a child is identified
// by its index in children.
type level struct {
	box         int   // the node that contains this level
	children    []int // the indexes of the children in the tree
	nets        []levelNet
	layers      [][]int // the children that have wires, in order, starting with the top layer
	unconnected []int   // the children without wires
	layerOf     []int   // the index in layers of each child
	// positions holds the position of each child in its layer, scaled to lie between 0 and 1.
	positions []float64
	netsOf    [][]int // the indexes in nets of the nets of each child

	grid // set by measure
}

// levelNet is the part of a net that is drawn in one level.
type levelNet struct {
	net              int
	members          []member // sorted by child
	continuesOutside bool     // the net continues outside of the box
	boxRole          role     // the role that the box itself has in the net
	// the side (startSide or endSide) at which the net leaves the box; only valid if reachesBorder
	side Side
	// -1 if the members outside of the box lie towards the start of the rows, 1 if towards their end
	pull        float64
	positionSum float64 // the sum of the positions of the members
}

// reachesBorder reports whether the net continues outside of the box or is connected to the box itself.
func (n *levelNet) reachesBorder() bool { return n.continuesOutside || n.boxRole != 0 }

// member is a child that belongs to a net, or that contains a node that belongs to it.
type member struct {
	child int // the index in level.children
	role  role
	side  Side
}

// startSide and endSide are the sides of a box at which the flow enters and leaves it, whatever the direction of the
// flow is.
const (
	startSide = North
	endSide   = South
)

// buildLevels returns the level of each node, by index. Leaves have a nil level.
func (t *tree) buildLevels() []*level {
	out := make([]*level, len(t.nodes))
	for i := range t.nodes {
		if children := t.nodes[i].children; len(children) > 0 || i == 0 {
			out[i] = &level{box: i, children: children, netsOf: make([][]int, len(children))}
		}
	}

	d := netDistributor{
		t:           t,
		levels:      out,
		memberCount: make([]int, len(t.nodes)),
		countedNet:  make([]int, len(t.nodes)),
		roles:       make([]role, len(t.nodes)),
		memberIndex: make([]int, len(t.nodes)),
		indexedNet:  make([]int, len(t.nodes)),
	}

	for i := range t.nets {
		d.distribute(i)
	}

	for _, l := range out {
		if l == nil {
			continue
		}

		for i := range l.nets {
			ms := l.nets[i].members
			slices.SortFunc(ms, func(a, b member) int { return a.child - b.child })
			for _, m := range ms {
				l.netsOf[m.child] = append(l.netsOf[m.child], i)
			}
		}
	}

	return out
}

// netDistributor adds each net to the levels in which it is drawn.
type netDistributor struct {
	t           *tree
	levels      []*level
	memberCount []int // the number of members of the current net at or below each node
	countedNet  []int // the net (index+1) for which memberCount is valid
	roles       []role
	memberIndex []int // the index of each node among the members of its level
	indexedNet  []int // the net (index+1) for which memberIndex is valid
}

// distribute adds a net to each level that it passes through.
func (d *netDistributor) distribute(net int) {
	terms := d.t.nets[net].terminals
	for _, m := range terms {
		for v := m.node; v >= 0; v = d.t.nodes[v].parent {
			if d.countedNet[v] != net+1 {
				d.countedNet[v] = net + 1
				d.memberCount[v] = 0
				d.roles[v] = 0
			}
			d.memberCount[v]++
		}
	}

	for _, m := range terms {
		d.roles[m.node] = m.role
	}

	for _, m := range terms {
		if d.levels[m.node] != nil && d.memberCount[m.node] < len(terms) {
			// the net reaches the border of the box, even if nothing inside is a member
			d.ensureLevelNet(m.node, net, len(terms))
		}

		for v := m.node; v != 0 && d.memberCount[v] < len(terms); v = d.t.nodes[v].parent {
			d.addMember(net, v, m.role, len(terms))
		}
	}
}

// ensureLevelNet returns the part of a net in the level of node p, and adds it if it is missing. total is the number of
// nodes in the whole net.
func (d *netDistributor) ensureLevelNet(p, net, total int) *levelNet {
	l := d.levels[p]
	if n := len(l.nets); n == 0 || l.nets[n-1].net != net {
		l.nets = append(l.nets, levelNet{net: net, continuesOutside: d.memberCount[p] < total, boxRole: d.roles[p]})
	}
	return &l.nets[len(l.nets)-1]
}

// addMember makes node v a member of the net in the level of its parent.
func (d *netDistributor) addMember(net, v int, ro role, total int) {
	ln := d.ensureLevelNet(d.t.nodes[v].parent, net, total)
	if d.indexedNet[v] != net+1 {
		d.indexedNet[v] = net + 1
		d.memberIndex[v] = len(ln.members)
		ln.members = append(ln.members, member{child: d.t.nodes[v].childIndex})
	}
	ln.members[d.memberIndex[v]].role |= ro
}

// netIndex returns the index in l.nets of a net of the tree, or -1 if the net is not drawn in this level.
func (l *level) netIndex(net int) int {
	i, ok := slices.BinarySearchFunc(l.nets, net, func(n levelNet, want int) int { return n.net - want })
	if !ok {
		return -1
	}
	return i
}

// arrange assigns children to layers, orders the layers, and chooses the sides on which nets leave boxes. It works from
// the outermost level to the innermost.
func (t *tree) arrange(levels []*level, previousOrder func(node int) (float64, bool)) {
	todo := []int{0}
	for len(todo) > 0 {
		l := levels[todo[0]]
		todo = todo[1:]
		l.assignLayers()
		l.chooseSides()
		l.orderLayers(previousOrder)

		for k, v := range l.children {
			if levels[v] != nil {
				l.propagateSides(k, levels[v])
				todo = append(todo, v)
			}
		}
	}
}

// propagateSides sets the sides on which the nets of inner, the level of a child, leave that child.
func (l *level) propagateSides(child int, inner *level) {
	for i := range inner.nets {
		in := &inner.nets[i]
		at := -1
		if in.continuesOutside {
			at = l.netIndex(in.net)
		}

		if at < 0 {
			in.side = sideForBoxRole(in.boxRole)
			continue
		}

		in.side = memberSide(&l.nets[at], child)
		in.pull = l.pullOf(at, child)
	}
}

// sideForBoxRole returns the side at which a net ends if it only connects a box with its contents.
func sideForBoxRole(r role) Side {
	if r&roleExports != 0 {
		return endSide
	}
	return startSide
}

// pullOf returns -1 if the other members of a net lie before a child on average, 1 if they lie after it, and 0
// otherwise.
func (l *level) pullOf(net, child int) float64 {
	n := &l.nets[net]
	if len(n.members) < 2 {
		return n.pull
	}

	switch mean := l.sumWithout(n, child) / float64(len(n.members)-1); {
	case mean < l.positions[child]-0.01:
		return -1
	case mean > l.positions[child]+0.01:
		return 1
	}

	return 0
}

// chooseSides sets the side on which each net reaches each of its members.
func (l *level) chooseSides() {
	var byLayer []member
	for i := range l.nets {
		n := &l.nets[i]
		if len(n.members) == 0 {
			continue
		}

		byLayer = append(byLayer[:0], n.members...)
		slices.SortFunc(byLayer, func(a, b member) int { return l.layerOf[a.child] - l.layerOf[b.child] })

		home := l.cheapestLayer(n, byLayer)
		for k := range n.members {
			n.members[k].side = startSide
			if l.layerOf[n.members[k].child] <= home {
				n.members[k].side = endSide
			}
		}
	}
}

// cheapestLayer returns the layer after which it is cheapest to route a net. The cost is made of the length of the net
// and of the ends that are on the wrong side of their boxes. It only changes at the layers of members.
func (l *level) cheapestLayer(n *levelNet, byLayer []member) int {
	length := func(h int) int {
		first := l.layerOf[byLayer[0].child]
		last := l.layerOf[byLayer[len(byLayer)-1].child]
		if first <= h {
			first++
		}
		if last <= h {
			last++
		}

		if n.reachesBorder() && n.side == startSide {
			first = 0
		}
		if n.reachesBorder() && n.side == endSide {
			last = len(l.layers)
		}

		return last - first
	}

	// Ends on the wrong side are counted relative to a net that runs before the first layer.
	home := -1
	minimum := 2 * length(-1)
	wrongEnds := 0
	for i, m := range byLayer {
		if m.role&roleImports != 0 {
			wrongEnds--
		}
		if m.role&roleExports != 0 {
			wrongEnds++
		}

		h := l.layerOf[m.child]
		if i+1 < len(byLayer) && l.layerOf[byLayer[i+1].child] == h {
			continue
		}

		if cost := wrongEnds + 2*length(h); cost < minimum {
			home = h
			minimum = cost
		}
	}

	return home
}
