//go:build e2e

package cli

import (
	"flag"
	"fmt"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// demand is how much a test loads the processors.
type demand int

const (
	busy    demand = iota // as many run at once as -parallel says
	heavy                 // busy with Java or traffic: only one runs at a time, and it goes first
	waiting               // mostly waits for hosts and timeouts: as many again run beside the busy ones
)

// slots limits how many tests run at once, by their demand. Managers declare an agent lost after a few seconds without
// heartbeats, so more busy tests would fail by chance.
type slots struct {
	size int

	changed         *sync.Cond
	queued, running [waiting + 1]int
}

func newSlots(size int) *slots { return &slots{size: size, changed: sync.NewCond(new(sync.Mutex))} }

// acquire waits for a slot.
func (s *slots) acquire(d demand) (release func()) {
	s.changed.L.Lock()
	defer s.changed.L.Unlock()

	for s.queued[d]++; !s.admits(d); {
		s.changed.Wait()
	}

	s.queued[d]--
	s.running[d]++
	s.changed.Broadcast() // busy tests may have waited for this heavy one to start
	return func() {
		s.changed.L.Lock()
		defer s.changed.L.Unlock()
		s.running[d]--
		s.changed.Broadcast()
	}
}

func (s *slots) admits(d demand) bool {
	if d == waiting {
		return s.running[waiting] < s.size
	}
	heavyIsNext := s.queued[heavy] > 0 && s.running[heavy] == 0
	return s.running[busy]+s.running[heavy] < s.size && heavyIsNext == (d == heavy)
}

var testSlots *slots

// TestMain hands the limit of -parallel to testSlots, because package testing has only one kind of slots.
func TestMain(m *testing.M) {
	flag.Parse()
	limit := flag.Lookup("test.parallel").Value.(flag.Getter)
	testSlots = newSlots(limit.Get().(int))
	if err := limit.Set("1000"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}

	m.Run()
}

// parallel replaces t.Parallel in this package. A test that only starts parallel subtests must not call it, because it
// would hold a slot that they need.
func parallel(t *testing.T, d demand) {
	t.Parallel()
	occupy(t, d)
}

// occupy takes a slot until the cleanup of a parallel test is done. testrun subtracts the wait from its time.
func occupy(t testing.TB, d demand) {
	began := time.Now()
	t.Cleanup(testSlots.acquire(d))
	t.Attr("queued", time.Since(began).String())
}

func TestSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlots(2)
		first := s.acquire(busy)
		second := s.acquire(busy)

		var all sync.WaitGroup
		for _, d := range []demand{busy, busy, busy, heavy, heavy, waiting, waiting, waiting} {
			all.Go(func() {
				defer s.acquire(d)()
				time.Sleep(time.Minute)
			})
		}

		synctest.Wait()
		first()
		second()
		time.Sleep(time.Second)

		for minute, want := range [][3]int{
			{busy: 1, heavy: 1, waiting: 2}, {busy: 1, heavy: 1, waiting: 1}, {busy: 1},
		} {
			s.changed.L.Lock()
			if s.running != want {
				t.Errorf("in minute %d run %v, want %v", minute, s.running, want)
			}
			s.changed.L.Unlock()
			time.Sleep(time.Minute)
		}

		all.Wait()
	})
}
