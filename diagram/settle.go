package diagram

import (
	"math"
	"slices"
)

// straighten moves items across the flow to straighten the wires. The items keep their order.
func (d *drawer) settle(l *level) {
	if len(d.beside[0]) < len(l.nets) {
		d.beside = [2][]touching{make([]touching, len(l.nets)), make([]touching, len(l.nets))}
	}

	s := settler{d: d, l: l, beside: d.beside}
	d.repack(l)
	for range 3 {
		for r := 1; r < len(l.rows); r++ {
			s.follow(r, 0)
		}

		for r := len(l.rows) - 2; r >= 0; r-- {
			s.follow(r, 1)
		}

		for r := range l.rows {
			s.follow(r, 2)
		}
	}

	for range 2 {
		for r := range l.rows {
			s.bend(r, 0)
			s.bend(r, 1)
		}
	}

	l.origin()
}

// repack restores the minimum distances after passages were added.
func (d *drawer) repack(l *level) {
	for _, r := range l.rows {
		for i := r.first + 1; i < r.last; i++ {
			l.items[i].at = max(l.items[i].at, l.items[i-1].at+d.distance(l, i-1))
		}
	}
}

// minDistance returns the minimum distance between the starts of item i and the next item in its row.
func (d *drawer) distance(l *level, i int) int {
	gap := d.gap.boxGap
	if l.items[i].kid < 0 || l.items[i+1].kid < 0 {
		gap = d.gap.passGap
	}
	return l.items[i].size + gap
}

// shiftToOrigin moves all items so that the first item is at 0, and sets the width. Rows without wires start at 0.
func (l *level) origin() {
	minimum := math.MaxInt
	for _, r := range l.rows {
		if !l.free(r) {
			minimum = min(minimum,
				slices.MinFunc(l.items[r.first:r.last], func(a, b item) int { return a.at - b.at }).at)
		}
	}

	for _, r := range l.rows {
		by := minimum
		if l.free(r) {
			by = l.items[r.first].at
		}

		for i := r.first; i < r.last; i++ {
			l.items[i].at -= by
			l.width = max(l.width, l.items[i].at+l.items[i].size)
		}
	}
}

// isWireFree reports whether a row has no wires and no wire passes through it.
func (l *level) free(r row) bool { return r.layer == len(l.layers) && !l.passed(r) }

// passed reports whether wires pass through a row.
func (l *level) passed(r row) bool {
	return slices.ContainsFunc(l.items[r.first:r.last], func(it item) bool { return it.kid < 0 })
}

// straightener moves the items and ports of one level to straighten its wires.
type settler struct {
	d      *drawer
	l      *level
	beside [2][]touching // indexed by the side of the row, then by the net
}

// contact describes where a net touches the channel on one side of a row.
type touching struct {
	sum    int // the sum of the positions in the adjacent row
	n, own int // the number of positions in the adjacent row and in the row itself
}

// straight reports whether the net can cross the channel without a bend.
func (t touching) straight() bool { return t.n == 1 && t.own == 1 }

func (t touching) mean() float64 { return float64(t.sum) / float64(t.n) }

// computeContacts fills s.contacts for the nets of row r.
func (s *settler) computeNeighbours(r int) {
	for t := range 2 {
		for i := s.l.rows[r].first; i < s.l.rows[r].last; i++ {
			for _, p := range s.l.items[i].ports[t] {
				s.beside[t][p.net] = touching{}
			}
		}

		other := r - 1 + 2*t
		if other >= 0 && other < len(s.l.rows) {
			for i := s.l.rows[other].first; i < s.l.rows[other].last; i++ {
				it := &s.l.items[i]
				for _, p := range it.ports[1-t] {
					s.beside[t][p.net].sum += it.at + p.off
					s.beside[t][p.net].n++
				}
			}
		}

		for i := s.l.rows[r].first; i < s.l.rows[r].last; i++ {
			for _, p := range s.l.items[i].ports[t] {
				s.beside[t][p.net].own++
			}
		}
	}
}

// alignRow moves the items of row r towards the items that they are connected with. It considers the items before the
// row (side 0), after it (side 1) or on both sides (side 2).
func (s *settler) follow(r, side int) {
	s.computeNeighbours(r)
	row := s.l.rows[r]
	for i := row.first; i < row.last; i++ {
		want, weight := s.preferredPosition(&s.l.items[i], side)
		distance := 0
		if i+1 < row.last {
			distance = s.d.distance(s.l, i)
		}
		s.d.fitter.add(want, weight, distance)
	}

	for i, at := range s.d.fitter.positions() {
		s.l.items[row.first+i].at = at
	}
}

// preferredPosition returns the preferred position of an item, and its weight.
func (s *settler) preferredPosition(it *item, side int) (want, weight float64) {
	for t := range 2 {
		if side != 2 && t != side {
			continue
		}

		for _, p := range it.ports[t] {
			there := s.beside[t][p.net]
			if there.n == 0 {
				continue
			}

			w := 1.0
			if it.kid < 0 {
				w = 3 // a bend in a long wire is more visible
			}

			if !there.straight() {
				w /= 64 // there is a bend in any case
			}

			want += w * (there.mean() - float64(p.off))
			weight += w
		}
	}

	if weight == 0 {
		return float64(it.at), 0.1
	}

	return want / weight, weight
}

// fitter finds the positions closest to the wanted ones (weighted least squares) that keep their order and minimum
// distances: an isotonic regression.
type fitter struct {
	blocks  []block
	offsets []int
	length  int // the sum of the distances
}

// block is a group of positions that are at their minimum distances. It holds the sum of their weights, the weighted
// sum of their wanted positions, and their number.
type block struct {
	w, wy float64
	n     int
}

// add adds a position, with its minimum distance to the next one.
func (f *fitter) add(want, weight float64, distance int) {
	b := block{weight, weight * (want - float64(f.length)), 1}
	for k := len(f.blocks) - 1; k >= 0 && f.blocks[k].wy*b.w > b.wy*f.blocks[k].w; k-- {
		b = block{f.blocks[k].w + b.w, f.blocks[k].wy + b.wy, f.blocks[k].n + b.n}
		f.blocks = f.blocks[:k]
	}

	f.blocks = append(f.blocks, b)
	f.offsets = append(f.offsets, f.length)
	f.length += distance
}

// takePositions returns the fitted positions and resets the fitter. The next call of add overwrites the returned slice.
func (f *fitter) positions() []int {
	out := f.offsets
	i := 0
	for _, b := range f.blocks {
		at := int(math.Floor(b.wy/b.w + 0.5))
		for range b.n {
			out[i] += at
			i++
		}
	}

	f.blocks = f.blocks[:0]
	f.offsets = f.offsets[:0]
	f.length = 0

	return out
}

// alignPorts moves the ports of the leaves in row r along their borders to straighten the wires.
func (s *settler) bend(r, side int) {
	s.computeNeighbours(r)
	row := s.l.rows[r]
	for i := row.first; i < row.last; i++ {
		it := &s.l.items[i]
		if ps := it.ports[side]; it.kid >= 0 && it.flex && len(ps) > 0 {
			s.bendItem(it, ps, side)
		}
	}
}

// alignItemPorts moves the ports on one side of an item as close as possible to their preferred offsets.
func (s *settler) bendItem(it *item, ps []port, side int) {
	wanted := func(p port) float64 { return s.towards(it, p, side) }
	slices.SortStableFunc(ps, func(a, b port) int { return compare(wanted(a), wanted(b)) })
	gap := s.d.gap.portGap
	if room := it.size - 2; (len(ps)-1)*gap+1 > room {
		gap = 1
	}

	low := 1
	high := it.size - 2
	if it.size >= 6 && s.d.flow == Down && (len(ps)-1)*gap+1 <= it.size-4 {
		// leave the cells next to the corners free
		low = 2
		high = it.size - 3
	}

	for i := range ps {
		s.d.fitter.add(min(max(wanted(ps[i]), float64(low)), float64(high)), 1, gap)
	}

	at := s.d.fitter.positions()
	for i := range at {
		at[i] = max(at[i], low+i*gap)
	}

	for i := range at {
		ps[i].off = min(at[i], high-(len(at)-1-i)*gap)
	}
}

// preferredOffset returns the preferred position of a port on its item. It is opposite the only partner of the port, or
// else near the middle.
func (s *settler) towards(it *item, p port, side int) float64 {
	middle := float64(it.size-1) / 2

	there := s.beside[side][p.net]
	if there.n == 0 {
		return middle
	}

	off := there.mean() - float64(it.at)

	if there.straight() {
		return off
	}

	const lean = 4 // a small shift, so that neighbouring ports are in the order of their targets
	return middle + min(max((off-middle)/float64(it.size+8), -1), 1)/lean
}
