package diagram

import "slices"

// The limits for ordering layers. maxSweeps limits the passes over all layers, and maxSwapRounds the passes that
// compare neighbours within one layer. Two boxes are not compared if they have more than maxWirePairs pairs of wires.
const (
	maxSweeps     = 6
	maxSwapRounds = 24
	maxWirePairs  = 500
)

// orderLayers orders the layers so that few wires cross. Boxes from the previous picture keep their order unless a swap
// removes crossings.
func (l *level) orderLayers(previousOrder func(node int) (float64, bool)) {
	l.positions = make([]float64, len(l.children))
	old := false
	for _, layer := range l.layers {
		old = l.restoreOrder(layer, previousOrder) || old
		l.updatePositions(layer)
	}

	l.restoreOrder(l.unconnected, previousOrder)
	l.updatePositions(l.unconnected)

	if !old {
		for range 2 {
			for _, layer := range l.layers {
				l.sortByBarycenter(layer)
			}

			for _, layer := range slices.Backward(l.layers) {
				l.sortByBarycenter(layer)
			}
		}
	}

	means := make([][]float64, len(l.children))
	for range maxSweeps {
		changed := false
		for _, layer := range l.layers {
			changed = (len(layer) > 1 && l.swapNeighbours(layer, means)) || changed
		}

		if !changed {
			return
		}
	}
}

// restoreOrder sorts the children that were in the previous picture into their previous order, and reports whether
// there were any. A new child stays behind the child that preceded it.
func (l *level) restoreOrder(layer []int, previousOrder func(int) (float64, bool)) bool {
	keys := make([]keyedValue, 0, len(layer))
	last := -1.0
	any := false
	for _, k := range layer {
		if at, ok := previousOrder(l.children[k]); ok {
			last = at
			any = true
		}
		keys = append(keys, keyedValue{last, len(keys), k})
	}

	if any {
		sortInto(layer, keys)
	}

	return any
}

// keyedValue is a value of a list with its key and its index.
type keyedValue struct {
	key          float64
	index, value int
}

// sortInto writes values to list in the order of their keys. Values with equal keys keep their order.
func sortInto(list []int, keys []keyedValue) {
	slices.SortFunc(keys, func(a, b keyedValue) int {
		if a.key == b.key {
			return a.index - b.index
		}
		return compareFloats(a.key, b.key)
	})

	for i, k := range keys {
		list[i] = k.value
	}
}

func compareFloats(a, b float64) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}

// updatePositions gives the children of a layer positions between 0 and 1, so that layers of different lengths can be
// compared.
func (l *level) updatePositions(layer []int) {
	for i, k := range layer {
		at := (float64(i) + 0.5) / float64(len(layer))
		for _, net := range l.netsOf[k] {
			l.nets[net].positionSum += at - l.positions[k]
		}
		l.positions[k] = at
	}
}

// sortByBarycenter sorts a layer by the mean position of the children that each child is connected with.
func (l *level) sortByBarycenter(layer []int) {
	keys := make([]keyedValue, 0, len(layer))
	for _, k := range layer {
		sum := 0.0
		n := 0
		for _, i := range l.netsOf[k] {
			if mean, ok := l.meanWithout(i, k); ok {
				sum += mean
				n++
			}
		}

		want := l.positions[k]
		if n > 0 {
			want = sum / float64(n)
		}

		keys = append(keys, keyedValue{want, len(keys), k})
	}

	sortInto(layer, keys)
	l.updatePositions(layer)
}

// sumWithout returns the sum of the positions of the members of a net, except for one child. The sum of a small net is
// recomputed, because its means often equal other means, and the rounding errors of a running sum would decide their
// order.
func (l *level) sumWithout(n *levelNet, child int) (sum float64) {
	const small = 32
	if len(n.members) > small {
		return n.positionSum - l.positions[child]
	}

	for _, m := range n.members {
		if m.child != child {
			sum += l.positions[m.child]
		}
	}

	return sum
}

// meanWithout returns the mean position of the members of a net, except for one child. It returns false if nothing else
// pulls on that child.
func (l *level) meanWithout(net, without int) (float64, bool) {
	n := &l.nets[net]
	sum := l.sumWithout(n, without)
	count := len(n.members) - 1
	if n.reachesBorder() && (count == 0 || n.pull != 0) {
		sum += 0.5 + n.pull
		count++
	}

	if count == 0 {
		return 0, false
	}

	return sum / float64(count), true
}

// swapNeighbours swaps adjacent children as long as this reduces the number of crossings, and reports whether it
// changed anything. means is a buffer for the mean position of each net of each child.
func (l *level) swapNeighbours(layer []int, means [][]float64) bool {
	for _, k := range layer {
		means[k] = means[k][:0]
		for _, i := range l.netsOf[k] {
			mean, ok := l.meanWithout(i, k)
			if !ok {
				mean = l.positions[k]
			}
			means[k] = append(means[k], mean)
		}
	}

	changed := false
	for again, n := true, 0; again && n < min(maxSwapRounds, len(layer)); n++ {
		again = false
		for i := 0; i+1 < len(layer); i++ {
			u := layer[i]
			v := layer[i+1]
			if l.countCrossings(u, v, means) > l.countCrossings(v, u, means) {
				layer[i] = v
				layer[i+1] = u
				again = true
				changed = true
			}
		}
	}

	l.updatePositions(layer)
	return changed
}

// countCrossings returns the number of pairs of wires that cross if u is before v.
func (l *level) countCrossings(u, v int, means [][]float64) int {
	c := 0

	if len(means[u])*len(means[v]) > maxWirePairs {
		return 0
	}

	for i, a := range means[u] {
		for j, b := range means[v] {
			if l.netsOf[u][i] != l.netsOf[v][j] && a > b+1e-9 {
				c++
			}
		}
	}

	return c
}
