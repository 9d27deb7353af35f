package amqptest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/sys/freeport"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
	"github.com/roboconf/workbench/runtime/bus/bustest"
	"github.com/roboconf/workbench/runtime/message"
)

// DeadLetters tests that dead letters can be listed, shown, replayed and purged.
func DeadLetters(t *testing.T, p *Server) {
	domain := newDomain()
	f := newFixture(p.Settings)
	letters, err := amqp.OpenDeadLetters(f.config(), domain)
	if err != nil {
		t.Fatal(err)
	}

	if list, err := letters.List(t.Context(), 10); err != nil || len(list) > 0 {
		t.Errorf("before there is a queue: %v, %v", list, err)
	}

	mEars := bustest.NewRecorder(t)
	listener := bustest.NewRecorder(t)
	m := f.openClient(t, bus.Identity{Domain: domain}, mEars, bustest.Options{})
	defer closeClient(t, m)

	agent := bus.Identity{Domain: domain, App: "shop", Scope: "/a"}
	a := f.openClient(t, agent, listener, bustest.Options{})

	for _, e := range []*bustest.Recorder{mEars, listener} {
		e.Wait("the connection", func(h *bustest.Heard) bool { return h.Connected > 0 })
	}

	for _, body := range []string{"one", "two", "three"} {
		f.publish(t, domain, agent.Own(), []byte(body))
	}

	var list []amqp.Letter
	wait.True(t, "three letters", func() bool {
		list, err = letters.List(t.Context(), 10)
		if err != nil {
			t.Fatal(err)
		}
		return len(list) == 3
	})

	for i, l := range list {
		shown, err := letters.Show(t.Context(), l.Ref)
		if err != nil || string(shown.Body) != []string{"one", "two", "three"}[i] ||
			l.Body != nil || l.Size != len(shown.Body) {
			t.Errorf("letter %d: %+v, %v", i, shown, err)
		}

		if l.Reason != "syntax" || l.Detail == "" || l.Queue != agent.Own().Queue(domain) ||
			l.Key != agent.Own().Key() || time.Since(l.At) > time.Hour {
			t.Errorf("letter %d says %+v", i, l)
		}
	}

	if list, err := letters.List(t.Context(), 2); err != nil || len(list) != 2 {
		t.Errorf("the two oldest: %v, %v", list, err)
	}

	if _, err := letters.Show(t.Context(), "nobody"); !errors.Is(err, amqp.ErrNoLetter) {
		t.Errorf("show a letter that is not there: %v", err)
	}

	if n, err := letters.Purge(t.Context(), list[0].Ref); n != 1 || err != nil {
		t.Errorf("purge one: %d, %v", n, err)
	}

	checkReplay(t, letters, a, m, list[1:])

	if n, err := letters.Purge(t.Context()); err != nil || n != 2 {
		t.Errorf("purge all: %d, %v", n, err)
	}

	if _, err := letters.Purge(t.Context(), "nobody"); !errors.Is(err, amqp.ErrNoLetter) {
		t.Errorf("purge a letter that is not there: %v", err)
	}
}

// checkReplay replays a dead letter, and checks that it becomes a dead letter again because it is still invalid. A
// letter whose queue is gone must stay in place.
func checkReplay(t *testing.T, letters *amqp.DeadLetters, a, m bus.Bus, list []amqp.Letter) {
	t.Helper()

	if n, err := letters.Replay(t.Context(), list[0].Ref); n != 1 || err != nil {
		t.Errorf("replay one: %d, %v", n, err)
	}

	wait.True(t, "the letter that comes back", func() bool {
		now, err := letters.List(t.Context(), 10)
		if err != nil {
			t.Fatal(err)
		}
		return len(now) == 2 && now[0].Ref == list[1].Ref
	})

	closeClient(t, a)

	if err := m.DeleteAgent(t.Context(), "shop", "/a"); err != nil {
		t.Fatal(err)
	}

	if n, err := letters.Replay(t.Context()); n != 0 || err == nil {
		t.Errorf("replay to a queue that is gone: %d, %v", n, err)
	}
}

// ReplayOfLettersWhoseQueueIsGone tests that dead letters whose queue is gone do not stop the replay of the others. It
// also tests that the first of several hosts may be down.
func ReplayOfLettersWhoseQueueIsGone(t *testing.T, p *Server) {
	domain := newDomain()
	f := newFixture(p.Settings)
	open := func(id bus.Identity) bus.Bus {
		listener := bustest.NewRecorder(t)
		c := f.openClient(t, id, listener, bustest.Options{})
		listener.Wait("the connection", func(h *bustest.Heard) bool { return h.Connected > 0 })
		return c
	}

	m := open(bus.Identity{Domain: domain})
	defer closeClient(t, m)

	gone := bus.Identity{
		Domain: domain,
		App:    "shop",
		Scope:  "/gone",
	}

	there := bus.Identity{Domain: domain, App: "shop", Scope: "/there"}
	leaves := open(gone)
	defer closeClient(t, open(there))

	cfg := f.config()
	cfg.Settings.Addresses = append([]string{closedAddress(t)}, cfg.Settings.Addresses...)

	letters, err := amqp.OpenDeadLetters(cfg, domain)
	if err != nil {
		t.Fatal(err)
	}

	dead := func(n int) {
		wait.True(t, fmt.Sprint(n, " letters"), func() bool {
			list, err := letters.List(t.Context(), 100)
			if err != nil {
				t.Fatal(err)
			}
			return len(list) == n
		})
	}

	const lost = 8
	for n := range lost {
		f.publish(t, domain, gone.Own(), fmt.Append(nil, n))
	}

	dead(lost)
	f.publish(t, domain, there.Own(), []byte("last"))
	dead(lost + 1)
	closeClient(t, leaves)

	if err := m.DeleteAgent(t.Context(), gone.App, gone.Scope); err != nil {
		t.Fatal(err)
	}

	if n, err := letters.Replay(t.Context()); n != 1 || err == nil ||
		!strings.Contains(err.Error(), "no queue receives") {
		t.Errorf("%d were replayed: %v", n, err)
	}

	dead(lost + 1) // the last one is still invalid
}

// ExpiredMessagesAreDeadLetters tests that messages which the broker drops also become dead letters.
func ExpiredMessagesAreDeadLetters(t *testing.T, p *Server) {
	domain := newDomain()
	f := newFixture(p.Settings)
	listener := bustest.NewRecorder(t)
	mEars := bustest.NewRecorder(t)
	agent := bus.Identity{Domain: domain, App: "shop", Scope: "/a"}
	a := f.openClient(t, agent, listener, bustest.Options{})

	listener.Wait("the connection", func(h *bustest.Heard) bool { return h.Connected > 0 })
	closeClient(t, a)
	m := f.openClient(t, bus.Identity{Domain: domain}, mEars, bustest.Options{})
	defer closeClient(t, m)

	mEars.Wait("the connection", func(h *bustest.Heard) bool { return h.Connected > 0 })

	l := awaitExpiredLetters(t, f, domain, func(n int, life time.Duration) {
		now := time.Now()
		if err := m.Publish(agent.Own(), &message.Envelope{
			ID:      fmt.Sprintf("0197a1f0-6f3e-7c21-9a57-2f1d0c9be0%02d", n),
			Time:    now,
			Expires: now.Add(life),
			Domain:  domain,
			From:    message.From{Kind: message.FromManager, Epoch: "e", Seq: uint64(n)},
			Body:    &message.Ping{Nonce: "n"},
		}); err != nil {
			t.Fatal(err)
		}
	})[0]

	if l.Reason != "expired" || l.Type != "ping" ||
		l.Queue != agent.Own().Queue(domain) || l.Exchange != agent.Own().Exchange(domain) {
		t.Errorf("the letter says %+v", l)
	}
}

// awaitExpiredLetters sends a message with a short time to live, and returns the resulting dead letters. On a busy
// machine the message may expire before it is sent. It is then sent again with a longer time to live.
func awaitExpiredLetters(
	t *testing.T, f *brokerFixture, domain string, report func(n int, life time.Duration),
) (list []amqp.Letter) {
	t.Helper()

	letters, err := amqp.OpenDeadLetters(f.config(), domain)
	if err != nil {
		t.Fatal(err)
	}

	n := 0
	life := 100 * time.Millisecond
	next := time.Now()
	wait.True(t, "a letter", func() bool {
		if !time.Now().Before(next) {
			n++
			life = 2 * life
			next = time.Now().Add(4 * life)
			report(n, life)
		}

		if list, err = letters.List(t.Context(), 10); err != nil {
			t.Fatal(err)
		}

		return len(list) > 0
	})

	return list
}

// ExpiredHeartbeatsAreNoLetters tests that after a long absence of the manager, its expired messages are dead letters,
// but the heartbeats are not.
func ExpiredHeartbeatsAreNoLetters(t *testing.T, p *Server) {
	domain := newDomain()
	f := newFixture(p.Settings)
	listener := bustest.NewRecorder(t)
	mEars := bustest.NewRecorder(t)
	m := f.openClient(t, bus.Identity{Domain: domain}, mEars, bustest.Options{})
	m.Bind(message.Manager("shop"))
	mEars.Wait("the connection", func(h *bustest.Heard) bool { return h.Connected > 0 })

	a := f.openClient(t, bus.Identity{Domain: domain, App: "shop", Scope: "/a"}, listener, bustest.Options{})
	defer closeClient(t, a)

	report := func(n int, life time.Duration, body message.Body) {
		now := time.Now()
		if err := a.Publish(message.Manager("shop"), &message.Envelope{
			ID:      fmt.Sprintf("0197a1f0-6f3e-7c21-9a57-2f1d0c9be0%02d", n),
			Time:    now,
			Expires: now.Add(life),
			Domain:  domain,
			From:    message.From{Kind: message.FromAgent, App: "shop", Scope: "/a", Epoch: "e", Seq: uint64(n)},
			Body:    body,
		}); err != nil {
			t.Fatal(err)
		}
	}

	report(10, time.Minute, &message.AgentHeartbeat{Address: "127.0.0.1"})
	mEars.Wait("a heartbeat", func(h *bustest.Heard) bool { return len(h.Delivered) == 1 })
	closeClient(t, m)

	for n := range 5 {
		report(20+n, 200*time.Millisecond, &message.AgentHeartbeat{Address: "127.0.0.1"})
	}

	// This message expires last.
	list := awaitExpiredLetters(t, f, domain, func(n int, life time.Duration) {
		report(30+n, life, &message.Pong{Nonce: "n"})
	})
	if slices.ContainsFunc(list, func(l amqp.Letter) bool { return l.Type != "pong" }) {
		t.Errorf("letters: %+v", list)
	}
}

// closedAddress returns an address of this machine at which nothing listens.
func closedAddress(t *testing.T) string {
	t.Helper()

	l, err := freeport.Listen("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	return l.Addr().String()
}
