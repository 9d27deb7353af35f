package diagram

import (
	"math"
	"slices"
	"sort"
)

// channel is the space between two rows, in which wires turn.
type channel struct {
	size   int // the size along the flow
	tracks int
	runs   []run // one run for each net, followed by the detours
	byNet  []int // indexes of the runs without the detours, sorted by net
}

// run is the part of a net in one channel: a line across the flow, with connections to the rows before and after.
type run struct {
	net int
	// the positions across the flow at which it connects to the rows before and after
	upperContacts, lowerContacts []int
	lo, hi                       int
	track                        int // -1 if the run is straight and needs no line across the flow
	detourOf                     int // for a detour, the index+1 of the run that it continues; otherwise 0
}

// placeExits sets the positions at which nets leave the box. They are relative to the items until sizeContainer adds
// the margin.
func (lo *layouter) placeExits(v int, l *level) {
	l.exits = make([]int, len(l.nets))
	for i := range l.exits {
		l.exits[i] = -1
	}

	for _, side := range []Side{startSide, endSide} {
		var out []int
		for i := range l.nets {
			if n := &l.nets[i]; n.reachesBorder() && n.side == side {
				out = append(out, i)
			}
		}

		if len(out) == 0 {
			continue
		}

		at := lo.preferredExits(v, l, side)
		slices.SortStableFunc(out, func(a, b int) int { return compareFloats(at[a], at[b]) })
		for _, i := range out {
			if len(l.nets[i].members) == 0 {
				lo.fitter.add(at[i], 0.01, lo.gap.portGap)
			} else {
				lo.fitter.add(at[i], 1, 1)
			}
		}

		for k, x := range lo.fitter.takePositions() {
			l.exits[out[k]] = max(x, k)
		}
	}
}

// preferredExits returns the mean position at which each net meets the first or the last row, depending on side. A net
// whose only member is the box itself gets a position after the title.
func (lo *layouter) preferredExits(v int, l *level, side Side) []float64 {
	middle := float64(l.width-1) / 2
	r := l.rows[0]
	if side == endSide {
		r = l.rows[len(l.rows)-1]
	} else if lo.flow == Down {
		title := lo.labels[v].lines[0].width() + 3
		middle = max(middle, float64(title-l.marginAcross))
	}

	at := make([]float64, len(l.nets))
	count := make([]int, len(l.nets))
	for _, it := range l.items[r.first:r.last] {
		for _, p := range it.ports[side/2] {
			at[p.net] += float64(it.pos + p.offset)
			count[p.net]++
		}
	}

	for i := range at {
		at[i] /= float64(max(count[i], 1))
		if x, ok := l.laneOf(i); ok {
			at[i] = float64(x)
		} else if len(l.nets[i].members) == 0 {
			at[i] = middle
		}
	}

	return at
}

// routeChannels assigns each net a track in each channel.
func (lo *layouter) routeChannels(l *level) {
	l.channels = make([]channel, len(l.rows)+1)
	at := make([]int, len(l.nets)) // index+1 of the run of each net in the channel
	for k := range l.channels {
		c := &l.channels[k]
		touch := func(net, x int, low bool) {
			if at[net] == 0 {
				c.runs = append(c.runs, run{net: net, lo: x, hi: x})
				at[net] = len(c.runs)
			}

			r := &c.runs[at[net]-1]
			r.lo = min(r.lo, x)
			r.hi = max(r.hi, x)

			if low {
				r.lowerContacts = append(r.lowerContacts, x)
			} else {
				r.upperContacts = append(r.upperContacts, x)
			}
		}

		l.visitContacts(k, touch)
		l.visitLaneContacts(k, touch)

		c.byNet = make([]int, len(c.runs))
		for i := range c.runs {
			c.byNet[i] = i
			at[c.runs[i].net] = 0
		}

		slices.SortFunc(c.byNet, func(a, b int) int { return c.runs[a].net - c.runs[b].net })
		c.assignTracks(l.isOnLane)
		c.size = lo.channelSize(c, k == 0 || k == len(l.rows))
	}
}

// visitContacts calls touch for each position at which a net touches channel k. low is true for positions in the row
// after the channel.
func (l *level) visitContacts(k int, touch func(net, x int, low bool)) {
	for t := range 2 {
		r := k - 1 + t
		if r < 0 || r >= len(l.rows) {
			continue
		}

		for _, it := range l.items[l.rows[r].first:l.rows[r].last] {
			for _, p := range it.ports[1-t] {
				touch(p.net, it.pos+p.offset, t == 1)
			}
		}
	}

	if k > 0 && k < len(l.rows) {
		return
	}

	for i := range l.nets {
		n := &l.nets[i]
		if n.reachesBorder() && len(n.members) > 0 &&
			((n.side == startSide && k == 0) || (n.side == endSide && k == len(l.rows))) {
			touch(i, l.exits[i], n.side == endSide)
		}
	}
}

// channelSize returns the size of a channel along the flow. atBorder is true for the first and the last channel.
func (lo *layouter) channelSize(c *channel, atBorder bool) int {
	switch {
	case c.tracks > 0:
		return lo.gap.trackPitch*(c.tracks-1) + 1 + 2*lo.gap.trackMargin
	case atBorder:
		return lo.gap.borderGap
	case len(c.runs) > 0:
		return lo.gap.wiredRowGap
	}

	return lo.gap.unwiredRowGap
}

// assignTracks orders the runs so that few lines cross and none overlap, and assigns them to tracks.
// Detours avoid the reserved positions.
func (c *channel) assignTracks(reserved func(int) bool) {
	var bent []int
	for i := range c.runs {
		c.runs[i].track = -1
		if c.runs[i].lo != c.runs[i].hi {
			bent = append(bent, i)
		}
	}

	if len(bent) == 0 {
		return
	}

	c.orderRuns(bent)
	c.packTracks(bent)

	if more := c.addDetours(bent, reserved); len(more) > 0 {
		c.packTracks(append(bent, more...))
	}
}

// packTracks puts each run in the first track after the tracks of the earlier runs that it overlaps. bent holds the
// indexes of the runs that need a track.
func (c *channel) packTracks(bent []int) {
	type step struct{ from, tracks int } // how many tracks are used from a position to the next step
	skyline := []step{{from: math.MinInt}}
	after := func(x int) int { return sort.Search(len(skyline), func(i int) bool { return skyline[i].from > x }) }
	for _, i := range bent {
		r := &c.runs[i]
		r.track = 0

		first := after(r.lo - 1)
		last := after(r.hi + 1)
		for _, s := range skyline[first-1 : last] {
			r.track = max(r.track, s.tracks)
		}

		skyline = slices.Replace(skyline, first, last, step{r.lo, r.track + 1}, step{r.hi + 1, skyline[last-1].tracks})
		c.tracks = max(c.tracks, r.track+1)
	}
}

// addDetours resolves the overlaps that no order of tracks avoids, and returns the indexes of the added runs. A run
// that would continue on top of another run at the same position continues beside it, and returns in a later track.
func (c *channel) addDetours(bent []int, reserved func(int) bool) (more []int) {
	if len(bent) < 2 {
		return nil
	}

	from := map[int][]int{} // indexes of the runs that come from the row before, by position
	var taken positionSet
	for i := range c.runs {
		for _, x := range c.runs[i].upperContacts {
			from[x] = append(from[x], i)
			taken.add(x)
		}

		for _, x := range c.runs[i].lowerContacts {
			taken.add(x)
		}
	}

	for _, i := range bent {
		for k, x := range c.runs[i].lowerContacts {
			if !slices.ContainsFunc(from[x], func(j int) bool { return j != i && c.runs[j].track >= c.runs[i].track }) {
				continue
			}

			beside := nearestFree(func(x int) bool { return taken.has(x) || reserved(x) }, x)
			taken.add(beside)

			r := &c.runs[i]
			r.lowerContacts[k] = beside
			r.lo = min(r.lo, beside)
			r.hi = max(r.hi, beside)
			more = append(more, len(c.runs))

			c.runs = append(c.runs, run{
				net:           r.net,
				upperContacts: []int{beside},
				lowerContacts: []int{x},
				lo:            min(x, beside),
				hi:            max(x, beside),
				detourOf:      i + 1,
			})
		}
	}

	return more
}

// positionSet is a set of positions across the flow, with one bit for each.
type positionSet []uint64

func (p positionSet) has(x int) bool { return x/64 < len(p) && p[x/64]&(1<<(x%64)) != 0 }

func (p *positionSet) add(x int) {
	*p = append(*p, make(positionSet, max(x/64+1-len(*p), 0))...)
	(*p)[x/64] |= 1 << (x % 64)
}

// nearestFree returns the position closest to x, other than x itself, that is not taken.
func nearestFree(taken func(int) bool, x int) int {
	for n := 1; ; n++ {
		if !taken(x + n) {
			return x + n
		}
		if x-n >= 0 && !taken(x-n) {
			return x - n
		}
	}
}

// maxComparedRuns is the number of runs above which runs are ordered by their direction only, not by comparing pairs.
const maxComparedRuns = 96

// orderRuns sorts the runs greedily. It repeatedly takes the run that is cheapest to put before the remaining runs.
func (c *channel) orderRuns(bent []int) {
	if len(bent) > maxComparedRuns {
		keys := make([]keyedValue, len(bent))
		for k, i := range bent {
			keys[k] = keyedValue{mean(c.runs[i].lowerContacts) - mean(c.runs[i].upperContacts), k, i}
		}
		sortInto(bent, keys)
		return
	}

	n := len(bent)
	score := make([]int, n)

	cost := make([]int, n*n)
	for i := range n {
		for j := range n {
			if i != j {
				cost[i*n+j] = costOfOrder(&c.runs[bent[i]], &c.runs[bent[j]])
			}
		}
	}

	for i := range n {
		for j := range n {
			score[i] += cost[i*n+j] - cost[j*n+i]
		}
	}

	out := make([]int, 0, n)
	done := make([]bool, n)
	for range n {
		best := -1
		for i := range n {
			if !done[i] && (best < 0 || score[i] < score[best]) {
				best = i
			}
		}

		done[best] = true
		out = append(out, bent[best])

		for i := range n {
			score[i] -= cost[i*n+best] - cost[best*n+i]
		}
	}

	copy(bent, out)
}

// overlapCost is the cost of two overlapping lines. It is higher than the cost of any number of crossings.
const overlapCost = 1000

// costOfOrder returns the cost of the crossings and overlaps that result from putting a before b.
func costOfOrder(a, b *run) int {
	if a.lo > b.hi || b.lo > a.hi {
		return 0
	}

	n := 0
	for _, x := range b.upperContacts {
		if x >= a.lo && x <= a.hi {
			n++
		}
	}

	for _, x := range a.lowerContacts {
		if x >= b.lo && x <= b.hi {
			n++
		}
		if slices.Contains(b.upperContacts, x) {
			n += overlapCost
		}
	}

	return n
}

func mean(list []int) float64 {
	if len(list) == 0 {
		return 0
	}

	sum := 0
	for _, x := range list {
		sum += x
	}

	return float64(sum) / float64(len(list))
}
