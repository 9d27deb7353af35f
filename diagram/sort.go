package diagram

import "slices"

// The limits for ordering layers. maxSweeps limits the passes over all layers, and maxSwapRounds the passes that
// compare neighbours within one layer. Two boxes are not compared if they have more than maxWirePairs pairs of wires.
const (
	sweeps  = 6
	rounds  = 24
	tangled = 500
)

// sort orders the layers so that few wires cross. Boxes from the previous picture keep their order unless a swap
// removes crossings.
func (l *level) sort(known func(node int) (float64, bool)) {
	l.at = make([]float64, len(l.kids))
	old := false
	for _, layer := range l.layers {
		old = l.recall(layer, known) || old
		l.number(layer)
	}

	l.recall(l.loose, known)
	l.number(l.loose)

	if !old {
		for range 2 {
			for _, layer := range l.layers {
				l.gather(layer)
			}

			for _, layer := range slices.Backward(l.layers) {
				l.gather(layer)
			}
		}
	}

	means := make([][]float64, len(l.kids))
	for range sweeps {
		changed := false
		for _, layer := range l.layers {
			changed = (len(layer) > 1 && l.exchange(layer, means)) || changed
		}

		if !changed {
			return
		}
	}
}

// restoreOrder sorts the children that were in the previous picture into their previous order, and reports whether
// there were any. A new child stays behind the child that preceded it.
func (l *level) recall(layer []int, known func(int) (float64, bool)) bool {
	keys := make([]keyed, 0, len(layer))
	last := -1.0
	any := false
	for _, k := range layer {
		if at, ok := known(l.kids[k]); ok {
			last = at
			any = true
		}
		keys = append(keys, keyed{last, len(keys), k})
	}

	if any {
		sortInto(layer, keys)
	}

	return any
}

// keyed is a value of a list with its key and its index.
type keyed struct {
	key          float64
	index, value int
}

// sortInto writes values to list in the order of their keys. Values with equal keys keep their order.
func sortInto(list []int, keys []keyed) {
	slices.SortFunc(keys, func(a, b keyed) int {
		if a.key == b.key {
			return a.index - b.index
		}
		return compare(a.key, b.key)
	})

	for i, k := range keys {
		list[i] = k.value
	}
}

func compare(a, b float64) int {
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
func (l *level) number(layer []int) {
	for i, k := range layer {
		at := (float64(i) + 0.5) / float64(len(layer))
		for _, net := range l.of[k] {
			l.nets[net].sum += at - l.at[k]
		}
		l.at[k] = at
	}
}

// sortByBarycenter sorts a layer by the mean position of the children that each child is connected with.
func (l *level) gather(layer []int) {
	keys := make([]keyed, 0, len(layer))
	for _, k := range layer {
		sum := 0.0
		n := 0
		for _, i := range l.of[k] {
			if mean, ok := l.mean(i, k); ok {
				sum += mean
				n++
			}
		}

		want := l.at[k]
		if n > 0 {
			want = sum / float64(n)
		}

		keys = append(keys, keyed{want, len(keys), k})
	}

	sortInto(layer, keys)
	l.number(layer)
}

// sumWithout returns the sum of the positions of the members of a net, except for one child. The sum of a small net is
// recomputed, because its means often equal other means, and the rounding errors of a running sum would decide their
// order.
func (l *level) sumWithout(n *lnet, kid int) (sum float64) {
	const small = 32
	if len(n.members) > small {
		return n.sum - l.at[kid]
	}

	for _, m := range n.members {
		if m.kid != kid {
			sum += l.at[m.kid]
		}
	}

	return sum
}

// meanWithout returns the mean position of the members of a net, except for one child. It returns false if nothing else
// pulls on that child.
func (l *level) mean(net, without int) (float64, bool) {
	n := &l.nets[net]
	sum := l.sumWithout(n, without)
	count := len(n.members) - 1
	if n.leaves() && (count == 0 || n.pull != 0) {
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
func (l *level) exchange(layer []int, means [][]float64) bool {
	for _, k := range layer {
		means[k] = means[k][:0]
		for _, i := range l.of[k] {
			mean, ok := l.mean(i, k)
			if !ok {
				mean = l.at[k]
			}
			means[k] = append(means[k], mean)
		}
	}

	changed := false
	for again, n := true, 0; again && n < min(rounds, len(layer)); n++ {
		again = false
		for i := 0; i+1 < len(layer); i++ {
			u := layer[i]
			v := layer[i+1]
			if l.crossings(u, v, means) > l.crossings(v, u, means) {
				layer[i] = v
				layer[i+1] = u
				again = true
				changed = true
			}
		}
	}

	l.number(layer)
	return changed
}

// crossings returns the number of pairs of wires that cross if u is before v.
func (l *level) crossings(u, v int, means [][]float64) int {
	c := 0

	if len(means[u])*len(means[v]) > tangled {
		return 0
	}

	for i, a := range means[u] {
		for j, b := range means[v] {
			if l.of[u][i] != l.of[v][j] && a > b+1e-9 {
				c++
			}
		}
	}

	return c
}
