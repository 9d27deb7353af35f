package eventloop

import (
	"container/heap"
	"time"
)

// timers holds the timers of a state machine, ordered by deadline. Timers for the same moment fire in the order in
// which they were set.
type timers struct {
	heap   timerHeap
	byName map[string]*timer
	count  uint64
}

type timer struct {
	name string
	at   time.Time
	rank uint64 // order in which the timer was set
	pos  int    // index in the heap
}

// set starts or reschedules a timer. If enabled is false, it cancels the timer.
func (t *timers) set(name string, at time.Time, enabled bool) {
	entry := t.byName[name]
	t.count++
	switch {
	case entry == nil && !enabled:
		// There is no timer to cancel.
	case entry == nil:
		if t.byName == nil {
			t.byName = map[string]*timer{}
		}
		entry = &timer{name: name, at: at, rank: t.count}
		t.byName[name] = entry
		heap.Push(&t.heap, entry)
	case !enabled:
		heap.Remove(&t.heap, entry.pos)
		delete(t.byName, name)
	default:
		entry.at = at
		entry.rank = t.count
		heap.Fix(&t.heap, entry.pos)
	}
}

// nextDeadline returns the time at which the next timer fires.
func (t *timers) nextDeadline() (at time.Time, ok bool) {
	if len(t.heap) == 0 {
		return at, false
	}
	return t.heap[0].at, true
}

// popDue removes and returns a timer that is due.
func (t *timers) popDue(now time.Time) (name string, ok bool) {
	if len(t.heap) == 0 || t.heap[0].at.After(now) {
		return "", false
	}

	entry := heap.Pop(&t.heap).(*timer)
	delete(t.byName, entry.name)
	return entry.name, true
}

// timerHeap implements heap.Interface.
type timerHeap []*timer

func (h timerHeap) Len() int { return len(h) }

func (h timerHeap) Less(i, j int) bool {
	if !h[i].at.Equal(h[j].at) {
		return h[i].at.Before(h[j].at)
	}
	return h[i].rank < h[j].rank
}

func (h timerHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].pos = i
	h[j].pos = j
}

func (h *timerHeap) Push(x any) {
	entry := x.(*timer)
	entry.pos = len(*h)
	*h = append(*h, entry)
}

func (h *timerHeap) Pop() any {
	last := len(*h) - 1
	entry := (*h)[last]
	(*h)[last] = nil
	*h = (*h)[:last]
	return entry
}
