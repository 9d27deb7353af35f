package diagram

import (
	"math"
	"slices"
)

// straighten moves items across the flow to straighten the wires. The items keep their order.
func (lo *layouter) straighten(l *level) {
	if len(lo.contacts[0]) < len(l.nets) {
		lo.contacts = [2][]contact{make([]contact, len(l.nets)), make([]contact, len(l.nets))}
	}

	s := straightener{layouter: lo, level: l, contacts: lo.contacts}
	lo.restoreMinDistances(l)
	for range 3 {
		for r := 1; r < len(l.rows); r++ {
			s.alignRow(r, 0)
		}

		for r := len(l.rows) - 2; r >= 0; r-- {
			s.alignRow(r, 1)
		}

		for r := range l.rows {
			s.alignRow(r, 2)
		}
	}

	for range 2 {
		for r := range l.rows {
			s.alignPorts(r, 0)
			s.alignPorts(r, 1)
		}
	}

	l.shiftToOrigin()
}

// restoreMinDistances restores the minimum distances after passages were added.
func (lo *layouter) restoreMinDistances(l *level) {
	for _, r := range l.rows {
		for i := r.first + 1; i < r.last; i++ {
			l.items[i].pos = max(l.items[i].pos, l.items[i-1].pos+lo.minDistance(l, i-1))
		}
	}
}

// minDistance returns the minimum distance between the starts of item i and the next item in its row.
func (lo *layouter) minDistance(l *level, i int) int {
	gap := lo.gap.boxGap
	if l.items[i].child < 0 || l.items[i+1].child < 0 {
		gap = lo.gap.passGap
	}
	return l.items[i].size + gap
}

// shiftToOrigin moves all items so that the first item is at 0, and sets the width. Rows without wires start at 0.
func (l *level) shiftToOrigin() {
	minimum := math.MaxInt
	for _, r := range l.rows {
		if !l.isWireFree(r) {
			minimum = min(minimum,
				slices.MinFunc(l.items[r.first:r.last], func(a, b item) int { return a.pos - b.pos }).pos)
		}
	}

	for _, r := range l.rows {
		by := minimum
		if l.isWireFree(r) {
			by = l.items[r.first].pos
		}

		for i := r.first; i < r.last; i++ {
			l.items[i].pos -= by
			l.width = max(l.width, l.items[i].pos+l.items[i].size)
		}
	}
}

// isWireFree reports whether a row has no wires and no wire passes through it.
func (l *level) isWireFree(r row) bool { return r.layer == len(l.layers) && !l.hasPassages(r) }

// hasPassages reports whether wires pass through a row.
func (l *level) hasPassages(r row) bool {
	return slices.ContainsFunc(l.items[r.first:r.last], func(it item) bool { return it.child < 0 })
}

// straightener moves the items and ports of one level to straighten its wires.
type straightener struct {
	layouter *layouter
	level    *level
	contacts [2][]contact // indexed by the side of the row, then by the net
}

// contact describes where a net touches the channel on one side of a row.
type contact struct {
	sum                     int // the sum of the positions in the adjacent row
	adjacentCount, ownCount int // the number of positions in the adjacent row and in the row itself
}

// isStraight reports whether the net can cross the channel without a bend.
func (c contact) isStraight() bool { return c.adjacentCount == 1 && c.ownCount == 1 }

func (c contact) mean() float64 { return float64(c.sum) / float64(c.adjacentCount) }

// computeContacts fills s.contacts for the nets of row r.
func (s *straightener) computeContacts(r int) {
	for t := range 2 {
		for i := s.level.rows[r].first; i < s.level.rows[r].last; i++ {
			for _, p := range s.level.items[i].ports[t] {
				s.contacts[t][p.net] = contact{}
			}
		}

		other := r - 1 + 2*t
		if other >= 0 && other < len(s.level.rows) {
			for i := s.level.rows[other].first; i < s.level.rows[other].last; i++ {
				it := &s.level.items[i]
				for _, p := range it.ports[1-t] {
					s.contacts[t][p.net].sum += it.pos + p.offset
					s.contacts[t][p.net].adjacentCount++
				}
			}
		}

		for i := s.level.rows[r].first; i < s.level.rows[r].last; i++ {
			for _, p := range s.level.items[i].ports[t] {
				s.contacts[t][p.net].ownCount++
			}
		}
	}
}

// alignRow moves the items of row r towards the items that they are connected with. It considers the items before the
// row (side 0), after it (side 1) or on both sides (side 2).
func (s *straightener) alignRow(r, side int) {
	s.computeContacts(r)
	row := s.level.rows[r]
	for i := row.first; i < row.last; i++ {
		want, weight := s.preferredPosition(&s.level.items[i], side)
		distance := 0
		if i+1 < row.last {
			distance = s.layouter.minDistance(s.level, i)
		}
		s.layouter.fitter.add(want, weight, distance)
	}

	for i, at := range s.layouter.fitter.takePositions() {
		s.level.items[row.first+i].pos = at
	}
}

// preferredPosition returns the preferred position of an item, and its weight.
func (s *straightener) preferredPosition(it *item, side int) (want, weight float64) {
	for t := range 2 {
		if side != 2 && t != side {
			continue
		}

		for _, p := range it.ports[t] {
			there := s.contacts[t][p.net]
			if there.adjacentCount == 0 {
				continue
			}

			w := 1.0
			if it.child < 0 {
				w = 3 // a bend in a long wire is more visible
			}

			if !there.isStraight() {
				w /= 64 // there is a bend in any case
			}

			want += w * (there.mean() - float64(p.offset))
			weight += w
		}
	}

	if weight == 0 {
		return float64(it.pos), 0.1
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
	weight, weightedSum float64
	count               int
}

// add adds a position, with its minimum distance to the next one.
func (f *fitter) add(want, weight float64, distance int) {
	b := block{weight, weight * (want - float64(f.length)), 1}
	for k := len(f.blocks) - 1; k >= 0 && f.blocks[k].weightedSum*b.weight > b.weightedSum*f.blocks[k].weight; k-- {
		b = block{f.blocks[k].weight + b.weight, f.blocks[k].weightedSum + b.weightedSum, f.blocks[k].count + b.count}
		f.blocks = f.blocks[:k]
	}

	f.blocks = append(f.blocks, b)
	f.offsets = append(f.offsets, f.length)
	f.length += distance
}

// takePositions returns the fitted positions and resets the fitter. The next call of add overwrites the returned slice.
func (f *fitter) takePositions() []int {
	out := f.offsets
	i := 0
	for _, b := range f.blocks {
		at := int(math.Floor(b.weightedSum/b.weight + 0.5))
		for range b.count {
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
func (s *straightener) alignPorts(r, side int) {
	s.computeContacts(r)
	row := s.level.rows[r]
	for i := row.first; i < row.last; i++ {
		it := &s.level.items[i]
		if ps := it.ports[side]; it.child >= 0 && it.hasMovablePorts && len(ps) > 0 {
			s.alignItemPorts(it, ps, side)
		}
	}
}

// alignItemPorts moves the ports on one side of an item as close as possible to their preferred offsets.
func (s *straightener) alignItemPorts(it *item, ps []port, side int) {
	wanted := func(p port) float64 { return s.preferredOffset(it, p, side) }
	slices.SortStableFunc(ps, func(a, b port) int { return compareFloats(wanted(a), wanted(b)) })
	gap := s.layouter.gap.portGap
	if room := it.size - 2; (len(ps)-1)*gap+1 > room {
		gap = 1
	}

	low := 1
	high := it.size - 2
	if it.size >= 6 && s.layouter.flow == Down && (len(ps)-1)*gap+1 <= it.size-4 {
		// leave the cells next to the corners free
		low = 2
		high = it.size - 3
	}

	for i := range ps {
		s.layouter.fitter.add(min(max(wanted(ps[i]), float64(low)), float64(high)), 1, gap)
	}

	at := s.layouter.fitter.takePositions()
	for i := range at {
		at[i] = max(at[i], low+i*gap)
	}

	for i := range at {
		ps[i].offset = min(at[i], high-(len(at)-1-i)*gap)
	}
}

// preferredOffset returns the preferred position of a port on its item. It is opposite the only partner of the port, or
// else near the middle.
func (s *straightener) preferredOffset(it *item, p port, side int) float64 {
	middle := float64(it.size-1) / 2

	there := s.contacts[side][p.net]
	if there.adjacentCount == 0 {
		return middle
	}

	off := there.mean() - float64(it.pos)

	if there.isStraight() {
		return off
	}

	const lean = 4 // a small shift, so that neighbouring ports are in the order of their targets
	return middle + min(max((off-middle)/float64(it.size+8), -1), 1)/lean
}
