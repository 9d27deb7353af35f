package simulator

import (
	"slices"
	"testing"
	"time"
)

// Events are ordered by time, then by the order in which they were scheduled.
func TestQueueOrder(t *testing.T) {
	for seed := range uint64(50) {
		r := newRNG(seed, "test", "queue")
		var q eventQueue
		var want []event
		for len(want) < 300 {
			e := event{at: time.Duration(r.intN(40)), arg: uint64(len(want)), idle: r.happens(0.3)}
			q.push(e)
			e.seq = uint64(len(want))
			want = append(want, e)
		}

		slices.SortStableFunc(want, func(a, b event) int { return int(a.at - b.at) })
		for i, w := range want {
			if got, ok := q.pop(); !ok || got != w {
				t.Fatalf("seed %d: event %d is %+v, want %+v", seed, i, got, w)
			}
		}

		if _, ok := q.pop(); ok || q.busy != 0 {
			t.Fatalf("seed %d: an empty queue gives an event, or counts %d", seed, q.busy)
		}
	}
}

// The leaves of this heap are in descending order. A search for the earliest child that runs on into the children of
// other nodes lifts the event at 6 below a later one.
func TestQueueComparesOnlySiblings(t *testing.T) {
	times := []time.Duration{
		0, 1, 2, 3, 4,
		50, 51, 52, 53, 5, 60, 61, 62, 63, 64, 65, 66, 67, 68, 69, 70,
		100, 99, 98, 97, 96, 95, 94, 93, 92, 91, 90, 89, 88, 87, 86, 85, 6, 200,
	}

	var q eventQueue
	for _, at := range times {
		q.push(event{at: at})
	}

	var got []time.Duration
	for e, ok := q.pop(); ok; e, ok = q.pop() {
		got = append(got, e.at)
	}

	if want := slices.Sorted(slices.Values(times)); !slices.Equal(got, want) {
		t.Errorf("got %d, want %d", got, want)
	}
}

func TestLuckIsOnesOwn(t *testing.T) {
	first := newRNG(7, "link", "/vm")
	again := newRNG(7, "link", "/vm")
	if first != again || first == newRNG(8, "link", "/vm") || first == newRNG(7, "link", "/vm2") {
		t.Error("luck must depend on the seed and on the entity, on nothing else")
	}
}

func TestLuckStaysInBounds(t *testing.T) {
	r := newRNG(1, "test", "bounds")
	hits := 0
	for range 10_000 {
		if d := r.durationBetween(2*time.Millisecond, 5*time.Millisecond); d < 2*time.Millisecond ||
			d > 5*time.Millisecond || d%timeResolution != 0 {
			t.Fatalf("%v is not between 2 and 5 ms", d)
		}

		if r.happens(0.25) {
			hits++
		}
	}

	if hits < 2300 || hits > 2700 {
		t.Errorf("a rate of 25%% hits %d times of 10000", hits)
	}
	if r.happens(0) || !r.happens(1) || r.intN(1) != 0 || r.durationBetween(time.Second, time.Second) != time.Second {
		t.Error("certain luck is not certain")
	}
}

func BenchmarkQueue(b *testing.B) {
	var q eventQueue
	r := newRNG(1, "bench", "queue")
	for range 100_000 {
		q.push(event{at: r.durationBetween(0, time.Minute)})
	}

	for b.Loop() {
		e, _ := q.pop()
		e.at += r.durationBetween(0, time.Minute)
		q.push(e)
	}
}
