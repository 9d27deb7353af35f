package eventloop

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/fsm"
)

// say is an event and echo an effect of the state machine in these tests.
type (
	say  string
	echo string
)

// parrot returns an echo of each event, and reacts to some words.
type parrot struct{ heard []string }

func (p *parrot) Step(now time.Time, ev fsm.Event) []fsm.Effect {
	switch ev := ev.(type) {
	case fsm.Woken:
		p.heard = append(p.heard, "woken "+ev.Timer)
		return []fsm.Effect{echo("woken " + ev.Timer)}
	case fsm.Wait:
		return []fsm.Effect{ev}
	case say:
		p.heard = append(p.heard, string(ev))
		return []fsm.Effect{fsm.Save{}, echo(ev)}
	}

	return nil
}

// diary is an effect handler that records its calls.
type diary struct {
	mu    sync.Mutex
	lines []string
	fail  error
	did   func(fsm.Effect)
}

func (d *diary) Record(steps []Step) error {
	d.mu.Lock()
	defer d.mu.Unlock()

	n := 0
	for _, s := range steps {
		if s.Saves {
			n++
		}
	}

	d.lines = append(d.lines, fmt.Sprintf("record %d save %d", len(steps), n))
	return d.fail
}

func (d *diary) Do(_ context.Context, e fsm.Effect) {
	d.mu.Lock()
	d.lines = append(d.lines, fmt.Sprint("do ", e))
	d.mu.Unlock()

	if d.did != nil {
		d.did(e)
	}
}

func (d *diary) said() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.lines)
}

// start runs a loop in a synctest bubble and waits for its end.
func start(t *testing.T, h EffectHandler, o Options) *Loop {
	l := New(&parrot{}, h, o)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- l.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})

	return l
}

func expect(t *testing.T, d *diary, want ...string) {
	t.Helper()
	synctest.Wait()
	if got := d.said(); !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

// MS-74, LC-104: events that wait together are recorded together, before any effect is executed.
func TestRecordBeforeEffects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &diary{}
		l := New(&parrot{}, d, Options{Batch: 2})
		l.Post(say("a"))
		l.Post(say("b"))
		l.Post(say("c"))

		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- l.Run(ctx) }()
		expect(t, d, "record 2 save 2", "do a", "do b", "record 1 save 1", "do c")
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

// The loop ends when a step cannot be recorded.
func TestRecordFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		full := errors.New("disk full")
		d := &diary{fail: full}

		l := New(&parrot{}, d, Options{})
		l.Post(say("a"))
		if err := l.Run(t.Context()); !errors.Is(err, full) {
			t.Errorf("Run says %v", err)
		}

		expect(t, d, "record 1 save 1")
	})
}

// The initial effects come before every event, even one posted earlier.
func TestStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &diary{}
		l := New(&parrot{}, d, Options{Start: func(time.Time) []fsm.Effect {
			return []fsm.Effect{echo("first"), fsm.Wait{Timer: "x", After: time.Minute}}
		}})
		l.Post(say("a"))

		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		if err := l.Run(ctx); err != nil {
			t.Fatal(err)
		}

		expect(t, d, "record 1 save 0", "do first", "record 1 save 1", "do a", "record 1 save 0", "do woken x")
	})
}

// A timer replaces a running one of the same name. A negative delay cancels it. A zero delay fires immediately.
func TestWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &diary{}
		l := start(t, d, Options{})
		begun := time.Now()
		var when []time.Duration
		d.did = func(fsm.Effect) { when = append(when, time.Since(begun)) }

		for _, w := range []fsm.Wait{
			{Timer: "late", After: time.Hour},
			{Timer: "moved", After: time.Minute},
			{Timer: "never", After: time.Second},
		} {
			l.Post(w)
		}

		synctest.Wait()
		l.Post(fsm.Wait{Timer: "moved", After: 2 * time.Second})
		l.Post(fsm.Wait{Timer: "never", After: -1})
		l.Post(fsm.Wait{Timer: "now"})
		time.Sleep(2 * time.Hour) // simulated time of the bubble
		synctest.Wait()

		var said []string
		for _, line := range d.said() {
			if line[:3] == "do " {
				said = append(said, line[3:])
			}
		}

		if want := []string{"woken now", "woken moved", "woken late"}; !slices.Equal(said, want) {
			t.Errorf("got %q, want %q", said, want)
		}

		if want := []time.Duration{0, 2 * time.Second, time.Hour}; !slices.Equal(when, want) {
			t.Errorf("woken after %v, want %v", when, want)
		}
	})
}

// Events posted from any goroutine, also by the effect handler, are handled once, in the order of each goroutine.
func TestPostFromEverywhere(t *testing.T) {
	const writers, each = 8, 500
	d := &diary{}

	p := &parrot{}
	l := New(p, d, Options{})
	ctx, cancel := context.WithCancel(t.Context())
	seen := 0
	d.did = func(e fsm.Effect) {
		if e, ok := e.(echo); ok && e[0] != '+' {
			l.Post(say("+" + string(e)))
		}

		seen++
		if seen == 2*writers*each {
			cancel()
		}
	}

	var all sync.WaitGroup
	for w := range writers {
		all.Go(func() {
			for n := range each {
				l.Post(say(fmt.Sprintf("%d %04d", w, n)))
			}
		})
	}

	if err := l.Run(ctx); err != nil {
		t.Fatal(err)
	}

	all.Wait()
	if left := l.Waiting(); left != 0 {
		t.Errorf("%d events were not taken", left)
	}

	last := map[string]string{}
	for _, s := range p.heard {
		who := s[:len(s)-5]
		if s <= last[who] {
			t.Fatalf("%s comes after %s", s, last[who])
		}
		last[who] = s
	}

	if len(p.heard) != 2*writers*each {
		t.Errorf("heard %d events, want %d", len(p.heard), 2*writers*each)
	}
}

// silent is a state machine with constant effects, silence is a handler that ignores them.
type (
	silent  struct{ n int }
	silence struct{}
)

func (s *silent) Step(time.Time, fsm.Event) []fsm.Effect {
	s.n++
	return request[:]
}

var request = [...]fsm.Effect{fsm.Save{}, echo("x")}

func (silence) Record([]Step) error            { return nil }
func (silence) Do(context.Context, fsm.Effect) {}

func BenchmarkEvents(b *testing.B) {
	m := &silent{}
	ctx, cancel := context.WithCancel(b.Context())
	l := New(m, stopAfter{n: b.N, cancel: cancel, count: new(int)}, Options{})

	ev := fsm.Event(say("x"))
	b.ReportAllocs()
	go func() {
		for range b.N {
			l.Post(ev)
		}
	}()

	if err := l.Run(ctx); err != nil {
		b.Fatal(err)
	}

	b.ReportMetric(float64(m.n)/b.Elapsed().Seconds(), "events/s")
}

type stopAfter struct {
	silence
	n      int
	count  *int
	cancel context.CancelFunc
}

func (s stopAfter) Do(context.Context, fsm.Effect) {
	*s.count++
	if *s.count == s.n {
		s.cancel()
	}
}

func BenchmarkTimers(b *testing.B) {
	var t timers
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	names := make([]string, 1000)
	for i := range names {
		names[i] = fmt.Sprint("agent ", i)
		t.set(names[i], now.Add(time.Duration(i)*time.Millisecond), true)
	}

	b.ReportAllocs()
	for b.Loop() {
		at, _ := t.nextDeadline()
		name, _ := t.popDue(at)
		t.set(name, at.Add(time.Second), true)
	}
}
