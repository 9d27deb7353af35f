package diagram

// assignLayers assigns children to layers, with importers before exporters. Cycles are broken at the edges that lead
// back in the order of a depth-first search.
func (l *level) assignLayers() {
	r := newRanker(l)
	r.sortTopologically()
	r.placeAfterImporters()
	r.pullTowardsExporters()
	l.layerOf = r.layer

	last := 0
	for k, n := range l.netsOf {
		if len(n) > 0 {
			last = max(last, r.layer[k])
		}
	}

	l.layers = nil
	for k, nets := range l.netsOf {
		if len(nets) == 0 {
			l.unconnected = append(l.unconnected, k)
			continue
		}

		if !r.constrained[k] && l.allNetsLeaveAtEnd(k) {
			r.layer[k] = last
		}

		for len(l.layers) <= r.layer[k] {
			l.layers = append(l.layers, nil)
		}

		l.layers[r.layer[k]] = append(l.layers[r.layer[k]], k)
	}

	l.removeEmptyLayers()
}

// removeEmptyLayers removes empty layers.
func (l *level) removeEmptyLayers() {
	kept := l.layers[:0]
	for _, layer := range l.layers {
		if len(layer) == 0 {
			continue
		}

		for _, k := range layer {
			l.layerOf[k] = len(kept)
		}

		kept = append(kept, layer)
	}

	l.layers = kept
}

// allNetsLeaveAtEnd reports whether all nets of a child leave the box at its end.
func (l *level) allNetsLeaveAtEnd(child int) bool {
	for _, i := range l.netsOf[child] {
		if n := &l.nets[i]; !n.reachesBorder() || n.side != endSide {
			return false
		}
	}
	return true
}

// ranker computes the layers of a level. It works on a graph of children and nets, in which vertex k is child k and
// vertex len(children)+i is net i.
type ranker struct {
	l                  *level
	out                [][]int // the edges from children to nets and from nets to children
	reached            []bool  // the children that a net leads to
	constrained        []bool  // the children whose layer depends on other children
	postorder          []int
	state              []uint8
	orderIndex         []int // the position of each vertex in the topological order
	layer              []int
	firstExporterLayer []int // the first possible layer for the exporters of each net
}

// newRanker builds the graph of a level, with edges from the upper members of each net to the net, and from the net to
// its lower members. A net that lacks either kind of member gets no edges. It computes no layers yet.
func newRanker(l *level) *ranker {
	n := len(l.children)
	r := &ranker{
		l:                  l,
		out:                make([][]int, n+len(l.nets)),
		reached:            make([]bool, n),
		constrained:        make([]bool, n),
		state:              make([]uint8, n+len(l.nets)),
		orderIndex:         make([]int, n+len(l.nets)),
		layer:              make([]int, n),
		firstExporterLayer: make([]int, len(l.nets)),
	}

	for i := range l.nets {
		upper, lower := splitByRole(l.nets[i].members)
		if len(upper) == 0 || len(lower) == 0 {
			continue
		}

		for _, k := range upper {
			r.out[k] = append(r.out[k], n+i)
			r.constrained[k] = true
		}

		for _, k := range lower {
			r.out[n+i] = append(r.out[n+i], k)
			r.reached[k] = true
			r.constrained[k] = true
		}
	}

	return r
}

// splitByRole divides members into importers and exporters. Members with both roles count as importers, unless there
// are no other exporters.
func splitByRole(members []member) (upper, lower []int) {
	var both []int
	for _, m := range members {
		switch {
		case m.role.isPeer():
			both = append(both, m.child)
		case m.role&roleImports != 0:
			upper = append(upper, m.child)
		default:
			lower = append(lower, m.child)
		}
	}

	switch {
	case len(lower) > 0:
		upper = append(upper, both...)
	case len(upper) > 0:
		lower = both
	}

	return upper, lower
}

// sortTopologically sorts the vertices topologically, ignoring the edges that close a cycle.
func (r *ranker) sortTopologically() {
	n := len(r.l.children)
	for k := range n {
		if !r.reached[k] {
			r.visit(k)
		}
	}

	for k := range n {
		r.visit(k)
	}

	for i, p := range r.postorder {
		r.orderIndex[p] = len(r.postorder) - i
	}
}

// visit runs a depth-first search from vertex p and records the vertices in postorder.
func (r *ranker) visit(p int) {
	if r.state[p] != 0 {
		return
	}

	r.state[p] = 1

	for _, q := range r.out[p] {
		r.visit(q)
	}

	r.postorder = append(r.postorder, p)
}

// isForwardEdge reports whether p comes before q in the topological order.
func (r *ranker) isForwardEdge(p, q int) bool { return r.orderIndex[p] < r.orderIndex[q] }

// placeAfterImporters puts each child in the layer after the last child that imports from it.
func (r *ranker) placeAfterImporters() {
	n := len(r.l.children)
	for i := len(r.postorder) - 1; i >= 0; i-- {
		p := r.postorder[i]
		for _, q := range r.out[p] {
			switch {
			case !r.isForwardEdge(p, q):
			case p < n:
				r.firstExporterLayer[q-n] = max(r.firstExporterLayer[q-n], r.layer[p]+1)
			default:
				r.layer[q] = max(r.layer[q], r.firstExporterLayer[p-n])
			}
		}
	}
}

// pullTowardsExporters moves each child that nothing imports from next to the first layer from which it imports.
func (r *ranker) pullTowardsExporters() {
	n := len(r.l.children)
	for k := range n {
		if r.reached[k] || len(r.out[k]) == 0 {
			continue
		}

		near := -1
		for _, net := range r.out[k] {
			for _, q := range r.out[net] {
				if r.isForwardEdge(net, q) && (near < 0 || r.layer[q] < near) {
					near = r.layer[q]
				}
			}
		}

		if near > 0 {
			r.layer[k] = near - 1
		}
	}
}
