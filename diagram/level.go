package diagram

import "slices"

// level is the inside of one box: its direct children and the nets between them.
type level struct {
	box    int   // the node whose inside this is
	kids   []int // nodes
	nets   []lnet
	layers [][]int // ranks of the kids that have wires, in order, the top layer first
	loose  []int   // ranks of the kids without wires
	layer  []int   // index in layers, by rank
	at     []float64
	of     [][]int // indexes in nets, by rank

	grid // set by measure
}

// lnet is the part of a net that is drawn in one level.
type lnet struct {
	net     int
	members []member // sorted by rank
	outer   bool     // continues outside of the box
	own     role     // role of the box itself in the net
	side    Side     // start or end: where it leaves the box; only valid if outer or own is set
	pull    float64  // whether the other members outside are towards the start (-1) or the end (1) of the rows
	sum     float64  // of the positions of the members
}

func (n *lnet) leaves() bool { return n.outer || n.own != 0 }

// member is a kid that belongs to a net, or contains a node that does.
type member struct {
	kid  int // rank
	role role
	side Side
}

// Sides along the flow, in both directions of flow.
const (
	start = North
	end   = South
)

// levels returns the level of each node, by index; nil for leaves.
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

// registrar adds each net to the levels in which it is drawn.
type registrar struct {
	t      *tree
	levels []*level
	count  []int // number of members of the net at or below each node
	stamp  []int // net+1 for which count is valid
	own    []role
	at     []int // index of each node among the members of its level
	seen   []int // net+1 for which at is valid
}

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

// part returns the part of a net in the level of node p. It adds one if there is none.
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

// find returns the index in nets of a net, or -1.
func (l *level) find(net int) int {
	i, ok := slices.BinarySearchFunc(l.nets, net, func(n lnet, want int) int { return n.net - want })
	if !ok {
		return -1
	}
	return i
}

// arrange assigns kids to layers, orders the layers, and chooses the sides on which nets leave boxes, from the
// outermost level to the innermost.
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

// handDown sets the sides on which the nets of a kid's level leave it.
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

// ownSide returns the side at which a net ends that only connects a box with its contents.
func ownSide(r role) Side {
	if r&exports != 0 {
		return end
	}
	return start
}

// pullOf returns whether the other members of a net are before (-1) or after (1) a kid.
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

// choose sets the side on which each net reaches each member.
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

// home returns the layer after which a net costs least: its length, and the ends on the wrong side of their boxes.
// The cost only changes at the layers of members.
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

	// mistakes are compared with those before the first layer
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
