package amqptest

import (
	"crypto/rand"
	"strings"
	"testing"
	"time"

	amqp091 "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
	"github.com/roboconf/workbench/runtime/bus/bustest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// NobodySpeaksForOthers tests that an agent cannot impersonate another client. An agent may publish to the exchange of
// its application, and therefore to the routing key of another agent. If its message names the manager, another agent
// or nobody as the sender, neither agents nor the manager handle it, on any broker.
func NobodySpeaksForOthers(t *testing.T, s *Server) {
	domain := "sender-" + strings.ToLower(rand.Text()[:8])
	managers := s.createAccount(t, bus.ManagerAccount(domain))

	mEars := bustest.NewRecorder(t)
	listener := bustest.NewRecorder(t)
	manager, err := amqp.Open(amqp.Config{
		Settings:     managers,
		Pace:         fastBackoff,
		VerifySender: true,
	}, bus.Identity{Domain: domain}, mEars)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { closeWithTimeout(t, manager) })

	manager.Bind(message.Manager("shop"))
	id := bus.Identity{Domain: domain, App: "shop", Scope: "/victim"}
	victim, err := amqp.Open(amqp.Config{
		Settings: s.createAccount(t, bus.AgentAccount(domain, "shop", "/victim")),
		Pace:     fastBackoff,
	}, id, listener)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { closeWithTimeout(t, victim) })

	write := newEncoder(t, domain)
	fake := message.From{Kind: message.FromManager}
	listener.Wait("the connection", func(h *bustest.Heard) bool { return h.Connected > 0 })

	// The manager publishes after its binding (MS-24): when this message arrives, the manager receives messages,
	// too.
	if err := manager.Publish(id.Own(),
		mustDecode(t, write(fake, &message.Ping{Text: "begin", Nonce: "n"}))); err != nil {
		t.Fatal(err)
	}

	listener.Wait("the beginning", func(h *bustest.Heard) bool { return len(h.Texts()) == 1 })
	other := message.From{Kind: message.FromAgent, App: "shop", Scope: "/victim"}
	forged := sendAsOthers(t, s, id, fake, other)

	for e, before := range map[*bustest.Recorder]int{mEars: 0, listener: 1} {
		e.Wait("what is true", func(h *bustest.Heard) bool { return len(h.Texts()) > before })
		if h := e.Heard(); len(h.Delivered) != before+1 || h.Texts()[before] != "its own" {
			t.Errorf("%d messages were handed over, %q", len(h.Delivered), h.Texts())
		}
	}

	expectForgedLetters(t, managers, domain, forged+1)

	if err := victim.Publish(message.Manager("shop"),
		mustDecode(t, write(other, &message.Ping{Text: "from the victim", Nonce: "n"}))); err != nil {
		t.Fatal(err)
	}

	mEars.Wait("what the victim itself says", func(h *bustest.Heard) bool { return len(h.Texts()) == 2 })

	if err := manager.Publish(id.Own(),
		mustDecode(t, write(fake, &message.Ping{Text: "from the manager", Nonce: "n"}))); err != nil {
		t.Fatal(err)
	}

	listener.Wait("what the manager itself says", func(h *bustest.Heard) bool { return len(h.Texts()) == 3 })
}

func mustDecode(t *testing.T, text []byte) *message.Envelope {
	t.Helper()
	m, err := message.Decode(text)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// newEncoder returns a function that encodes messages of a domain with new ids.
func newEncoder(t *testing.T, domain string) func(message.From, message.Body) []byte {
	ids := message.NewIDs(rand.Text(), 1)
	return func(from message.From, body message.Body) []byte {
		from.Epoch = "e"
		from.Seq = 1

		text, err := message.Encode(&message.Envelope{
			ID:     ids.Next(),
			Type:   body.Type(),
			Time:   time.Now(),
			Domain: domain,
			From:   from,
			Body:   body,
		})
		if err != nil {
			t.Fatal(err)
		}

		return text
	}
}

// sendAsOthers makes an agent send messages in the name of other clients, one message without a user, and some genuine
// messages. It returns the number of forged messages.
func sendAsOthers(t *testing.T, s *Server, id bus.Identity, others ...message.From) (forged int) {
	domain, write := id.Domain, newEncoder(t, id.Domain)
	attacker := s.createAccount(t, bus.AgentAccount(domain, "shop", "/attacker"))
	ch, err := Dial(t, attacker).Channel()
	if err != nil {
		t.Fatal(err)
	}

	self := message.From{Kind: message.FromAgent, App: "shop", Scope: "/attacker"}

	put := func(to message.Target, from message.From, user string, body message.Body) {
		if err := ch.Publish(to.Exchange(domain), to.Key(), false, false, amqp091.Publishing{
			Body:   write(from, body),
			UserId: user,
		}); err != nil {
			t.Fatal(err)
		}
	}

	for _, user := range []string{"", attacker.User} { // the broker itself refuses any other user
		for _, from := range others {
			put(id.Own(), from, user, &message.InstanceRequest{Path: "/victim/db", Status: lifecycle.NotDeployed})
			put(message.Manager("shop"), from, user, &message.AgentGoodbye{Reason: message.Shutdown})
			forged += 2
		}
	}

	put(id.Own(), self, "", &message.Ping{Text: "of nobody", Nonce: "n"})
	put(id.Own(), self, attacker.User, &message.Ping{Text: "its own", Nonce: "n"})
	put(message.Manager("shop"), self, attacker.User, &message.Ping{Text: "its own", Nonce: "n"})

	return forged
}

// expectForgedLetters checks that n messages have become dead letters because of their senders.
func expectForgedLetters(t *testing.T, managers bus.Settings, domain string, n int) {
	letters, err := amqp.OpenDeadLetters(amqp.Config{Settings: managers, DialTimeout: 10 * time.Second}, domain)
	if err != nil {
		t.Fatal(err)
	}

	var list []amqp.Letter
	wait.True(t, "the letters", func() bool {
		list, err = letters.List(t.Context(), 20)
		return err == nil && len(list) == n
	})

	for _, l := range list {
		if l.Reason != "sender" || !strings.Contains(l.Detail, "published") {
			t.Errorf("a letter says %q, %q", l.Reason, l.Detail)
		}
	}
}
