package diagram

// lane is a straight line beside the rows, on which a net bypasses all rows at once. A passage through each row looks
// better, but the number of passages grows with the product of nets and rows.
type lane struct {
	span
	number int // counted outwards from the rows, starting at 1; 0 if the net has no lane
}

// A level is crowded if its passages outnumber its boxes by more than maxExtraPassages. In a crowded level, a net gets
// a lane if it passes more than maxRowsWithoutLane rows.
const (
	maxExtraPassages   = 1000
	maxRowsWithoutLane = 1
)

// assignLanes replaces the passages of long nets by lanes, if the level is crowded. Nets share a lane if they have no
// channel in common.
func (l *level) assignLanes() {
	if l.countPassages() <= maxExtraPassages+len(l.items) {
		return
	}

	l.lanes = make([]lane, len(l.nets))

	// starting holds the nets that start in each channel, and ending the lanes that end in it.
	starting := make([][]int, len(l.rows)+1)
	ending := make([][]int, len(l.rows)+1)
	for i, s := range l.spans {
		if s.last-s.first > maxRowsWithoutLane {
			starting[s.first] = append(starting[s.first], i)
		}
	}

	var unused []int
	for k, nets := range starting {
		for _, i := range nets {
			if len(unused) == 0 {
				l.laneCount++
				unused = append(unused, l.laneCount)
			}

			n := lane{l.spans[i], unused[len(unused)-1]}
			l.lanes[i] = n
			l.spans[i] = span{}
			unused = unused[:len(unused)-1]
			ending[n.last] = append(ending[n.last], n.number)
		}

		unused = append(unused, ending[k]...)
	}
}

// laneOf returns the position of the lane of a net, across the flow; ok is false if it has none.
func (l *level) laneOf(net int) (at int, ok bool) {
	if l.lanes == nil || l.lanes[net].number == 0 {
		return 0, false
	}
	return l.width + l.lanes[net].number, true
}

// isOnLane reports whether a lane runs at a position across the flow.
func (l *level) isOnLane(at int) bool { return at > l.width && at <= l.width+l.laneCount }

// visitLaneContacts calls touch for each position at which a net of channel k connects to its lane.
func (l *level) visitLaneContacts(k int, touch func(net, x int, low bool)) {
	for i := range l.channels[k].runs {
		net := l.channels[k].runs[i].net
		at, ok := l.laneOf(net)
		if ok && k > l.lanes[net].first {
			touch(net, at, false)
		}
		if ok && k < l.lanes[net].last {
			touch(net, at, true)
		}
	}
}

// drawLanes draws each lane as one line.
func (w *wireDrawer) drawLanes() {
	for net, n := range w.level.lanes {
		if at, ok := w.level.laneOf(net); ok {
			y := w.origin.Y + w.level.marginAcross + at
			w.addLine(net, w.trackPosition(n.first, net, at, true),
				y, w.trackPosition(n.last, net, at, false), y, false)
		}
	}
}
