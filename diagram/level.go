package diagram

import "slices"

// level is the inside of one box: its direct children and the nets between them. Within a level, a child is identified
// by its index in children.
type level struct {
	box    int   // the node that contains this level
	kids   []int // the indexes of the children in the tree
	nets   []lnet
	layers [][]int // the children that have wires, in order, starting with the top layer
	loose  []int   // the children without wires
	layer  []int   // the index in layers of each child
	// positions holds the position of each child in its layer, scaled to lie between 0 and 1.
	at []float64
	of [][]int // the indexes in nets of the nets of each child

	grid // set by measure
}

// levelNet is the part of a net that is drawn in one level.
type lnet struct {
	net     int
	members []member // sorted by child
	outer   bool     // the net continues outside of the box
	own     role     // the role that the box itself has in the net
	side    Side     // the side (startSide or endSide) at which the net leaves the box; only valid if reachesBorder
	pull    float64  // -1 if the members outside of the box lie towards the start of the rows, 1 if towards their end
	sum     float64  // the sum of the positions of the members
}

// reachesBorder reports whether the net continues outside of the box or is connected to the box itself.
func (n *lnet) leaves() bool { return n.outer || n.own != 0 }

// member is a child that belongs to a net, or that contains a node that belongs to it.
type member struct {
	kid  int // the index in level.children
	role role
	side Side
}

// startSide and endSide are the sides of a box at which the flow enters and leaves it, whatever the direction of the
// flow is.
const (
	start = North
	end   = South
)

// buildLevels returns the level of each node, by index. Leaves have a nil level.
func (t *tree) levels() []*level {
	out := make([]*level, len(t.nodes))
	for i := range t.nodes {
		if kids := t.nodes[i].kids; len(kids) > 0 || i == 0 {
			out[i] = &level{box: i, kids: kids, of: make([][]int, len(kids))}
		}
	}

	r := registrar{
		t:      t,
		levels: out,
		count:  make([]int, len(t.nodes)),
		stamp:  make([]int, len(t.nodes)),
		own:    make([]role, len(t.nodes)),
		at:     make([]int, len(t.nodes)),
		seen:   make([]int, len(t.nodes)),
	}

	for i := range t.nets {
		r.register(i)
	}

	for _, l := range out {
		if l == nil {
			continue
		}

		for i := range l.nets {
			ms := l.nets[i].members
			slices.SortFunc(ms, func(a, b member) int { return a.kid - b.kid })
			for _, m := range ms {
				l.of[m.kid] = append(l.of[m.kid], i)
			}
		}
	}

	return out
}

// netDistributor adds each net to the levels in which it is drawn.
type registrar struct {
	t      *tree
	levels []*level
	count  []int // the number of members of the current net at or below each node
	stamp  []int // the net (index+1) for which memberCount is valid
	own    []role
	at     []int // the index of each node among the members of its level
	seen   []int // the net (index+1) for which memberIndex is valid
}

// distribute adds a net to each level that it passes through.
func (r *registrar) register(net int) {
	terms := r.t.nets[net].terms
	for _, m := range terms {
		for v := m.node; v >= 0; v = r.t.nodes[v].parent {
			if r.stamp[v] != net+1 {
				r.stamp[v] = net + 1
				r.count[v] = 0
				r.own[v] = 0
			}
			r.count[v]++
		}
	}

	for _, m := range terms {
		r.own[m.node] = m.role
	}

	for _, m := range terms {
		if r.levels[m.node] != nil && r.count[m.node] < len(terms) {
			r.part(m.node, net, len(terms)) // the net reaches the border of the box, even if nothing inside is a member
		}

		for v := m.node; v != 0 && r.count[v] < len(terms); v = r.t.nodes[v].parent {
			r.join(net, v, m.role, len(terms))
		}
	}
}

// ensureLevelNet returns the part of a net in the level of node p, and adds it if it is missing. total is the number of
// nodes in the whole net.
func (r *registrar) part(p, net, total int) *lnet {
	l := r.levels[p]
	if n := len(l.nets); n == 0 || l.nets[n-1].net != net {
		l.nets = append(l.nets, lnet{net: net, outer: r.count[p] < total, own: r.own[p]})
	}
	return &l.nets[len(l.nets)-1]
}

// join makes node v a member of the net in the level of its parent.
func (r *registrar) join(net, v int, ro role, total int) {
	ln := r.part(r.t.nodes[v].parent, net, total)
	if r.seen[v] != net+1 {
		r.seen[v] = net + 1
		r.at[v] = len(ln.members)
		ln.members = append(ln.members, member{kid: r.t.nodes[v].at})
	}
	ln.members[r.at[v]].role |= ro
}

// netIndex returns the index in l.nets of a net of the tree, or -1 if the net is not drawn in this level.
func (l *level) find(net int) int {
	i, ok := slices.BinarySearchFunc(l.nets, net, func(n lnet, want int) int { return n.net - want })
	if !ok {
		return -1
	}
	return i
}

// arrange assigns children to layers, orders the layers, and chooses the sides on which nets leave boxes. It works from
// the outermost level to the innermost.
func (t *tree) arrange(levels []*level, known func(node int) (float64, bool)) {
	todo := []int{0}
	for len(todo) > 0 {
		l := levels[todo[0]]
		todo = todo[1:]
		l.rank()
		l.choose()
		l.sort(known)

		for k, v := range l.kids {
			if levels[v] != nil {
				l.handDown(k, levels[v])
				todo = append(todo, v)
			}
		}
	}
}

// propagateSides sets the sides on which the nets of inner, the level of a child, leave that child.
func (l *level) handDown(kid int, inner *level) {
	for i := range inner.nets {
		in := &inner.nets[i]
		at := -1
		if in.outer {
			at = l.find(in.net)
		}

		if at < 0 {
			in.side = ownSide(in.own)
			continue
		}

		in.side = sideOf(&l.nets[at], kid)
		in.pull = l.pullOf(at, kid)
	}
}

// sideForBoxRole returns the side at which a net ends if it only connects a box with its contents.
func ownSide(r role) Side {
	if r&exports != 0 {
		return end
	}
	return start
}

// pullOf returns -1 if the other members of a net lie before a child on average, 1 if they lie after it, and 0
// otherwise.
func (l *level) pullOf(at, kid int) float64 {
	n := &l.nets[at]
	if len(n.members) < 2 {
		return n.pull
	}

	switch mean := l.sumWithout(n, kid) / float64(len(n.members)-1); {
	case mean < l.at[kid]-0.01:
		return -1
	case mean > l.at[kid]+0.01:
		return 1
	}

	return 0
}

// chooseSides sets the side on which each net reaches each of its members.
func (l *level) choose() {
	var byLayer []member
	for i := range l.nets {
		n := &l.nets[i]
		if len(n.members) == 0 {
			continue
		}

		byLayer = append(byLayer[:0], n.members...)
		slices.SortFunc(byLayer, func(a, b member) int { return l.layer[a.kid] - l.layer[b.kid] })

		home := l.home(n, byLayer)
		for k := range n.members {
			n.members[k].side = start
			if l.layer[n.members[k].kid] <= home {
				n.members[k].side = end
			}
		}
	}
}

// cheapestLayer returns the layer after which it is cheapest to route a net. The cost is made of the length of the net
// and of the ends that are on the wrong side of their boxes. It only changes at the layers of members.
func (l *level) home(n *lnet, byLayer []member) int {
	length := func(h int) int {
		first := l.layer[byLayer[0].kid]
		last := l.layer[byLayer[len(byLayer)-1].kid]
		if first <= h {
			first++
		}
		if last <= h {
			last++
		}

		if n.leaves() && n.side == start {
			first = 0
		}
		if n.leaves() && n.side == end {
			last = len(l.layers)
		}

		return last - first
	}

	// Ends on the wrong side are counted relative to a net that runs before the first layer.
	home := -1
	minimum := 2 * length(-1)
	mistakes := 0
	for i, m := range byLayer {
		if m.role&imports != 0 {
			mistakes--
		}
		if m.role&exports != 0 {
			mistakes++
		}

		h := l.layer[m.kid]
		if i+1 < len(byLayer) && l.layer[byLayer[i+1].kid] == h {
			continue
		}

		if cost := mistakes + 2*length(h); cost < minimum {
			home = h
			minimum = cost
		}
	}

	return home
}
