package eventloop

import (
	"container/heap"
	"time"
)

// timers holds the timers of a state machine, ordered by deadline. Timers for the same moment fire in the order in
// which they were set.
type timers struct {
	heap  timerHeap
	names map[string]*timer
	count uint64
}

type timer struct {
	name string
	at   time.Time
	rank uint64 // order in which the timer was set
	pos  int    // index in the heap
}

// set starts or reschedules a timer. If enabled is false, it cancels the timer.
func (t *timers) set(name string, at time.Time, on bool) {
	one := t.names[name]
	t.count++
	switch {
	case one == nil && !on:
		// There is no timer to cancel.
	case one == nil:
		if t.names == nil {
			t.names = map[string]*timer{}
		}
		one = &timer{name: name, at: at, rank: t.count}
		t.names[name] = one
		heap.Push(&t.heap, one)
	case !on:
		heap.Remove(&t.heap, one.pos)
		delete(t.names, name)
	default:
		one.at = at
		one.rank = t.count
		heap.Fix(&t.heap, one.pos)
	}
}

// nextDeadline returns the time at which the next timer fires.
func (t *timers) first() (at time.Time, some bool) {
	if len(t.heap) == 0 {
		return at, false
	}
	return t.heap[0].at, true
}

// due removes and returns a timer that is due.
func (t *timers) due(now time.Time) (name string, some bool) {
	if len(t.heap) == 0 || t.heap[0].at.After(now) {
		return "", false
	}

	one := heap.Pop(&t.heap).(*timer)
	delete(t.names, one.name)
	return one.name, true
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
	one := x.(*timer)
	one.pos = len(*h)
	*h = append(*h, one)
}

func (h *timerHeap) Pop() any {
	last := len(*h) - 1
	one := (*h)[last]
	(*h)[last] = nil
	*h = (*h)[:last]
	return one
}
