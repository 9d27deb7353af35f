package amqptest

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	amqp091 "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
	"github.com/roboconf/workbench/runtime/bus/bustest"
	"github.com/roboconf/workbench/runtime/message"
)

// badMessage is a message that must not be handled. It becomes a dead letter with the given reason, or is ignored if
// reason is empty.
type badMessage struct {
	what, reason string
	body         string
	props        func(*amqp091.Publishing)
}

// badMessages derives every kind of invalid message from a valid one.
func badMessages(good string) []badMessage {
	change := func(old, new string) string {
		if !strings.Contains(good, old) {
			panic(fmt.Sprintf("%s is not in %s", old, good))
		}
		return strings.Replace(good, old, new, 1)
	}

	deep := func(n int) string { return strings.Repeat(`{"a":`, n) + "1" + strings.Repeat("}", n) }
	past := time.Now().Add(-time.Minute).UTC().Format(time.RFC3339)
	return []badMessage{
		{what: "one byte too large", reason: "size", body: good + strings.Repeat(" ", message.MaxBytes+1-len(good))},
		{what: "larger than anything may be", reason: "size", body: strings.Repeat("[", message.HardMaxBytes+1)},
		{what: "empty", reason: "syntax", body: ""},
		{what: "not JSON", reason: "syntax", body: "\xac\xed\x00\x05sr\x00\x11java.util.HashMap"},
		{what: "JSON, no object", reason: "syntax|schema", body: "[1,2]"},
		{what: "truncated", reason: "syntax", body: good[:len(good)-2]},
		{what: "something behind", reason: "syntax", body: good + "{}"},
		{what: "a key twice", reason: "syntax", body: change(`"v":1`, `"v":1,"\u0076":1`)},
		{what: "a key of the body twice", reason: "syntax", body: change(`"text":`, `"text":"a","text":`)},
		{what: "33 levels", reason: "syntax", body: change(`"body":{`, `"body":{"more":`+deep(31)+`,`)},
		{what: "a million levels", reason: "syntax", body: strings.Repeat("[", 1_000_000)},
		{what: "NUL in a text", reason: "syntax", body: change(`"text":"good"`, `"text":"a\u0000b"`)},
		{what: "no UTF-8", reason: "syntax", body: change(`"text":"good"`, "\"text\":\"\xff\"")},
		{what: "half a surrogate", reason: "syntax", body: change(`"text":"good"`, `"text":"\ud800"`)},
		{what: "version 2", reason: "version", body: change(`"v":1`, `"v":2`)},
		{what: "version 1e999", reason: "syntax|version|schema", body: change(`"v":1`, `"v":1e999`)},
		{what: "no body", reason: "schema", body: change(`"body":`, `"other":`)},
		{what: "an array as body", reason: "schema", body: change(`"body":{`, `"body":[],"other":{`)},
		{what: "a number as text", reason: "schema", body: change(`"text":"good"`, `"text":7`)},
		{what: "no UUID", reason: "schema", body: change(`"id":"`, `"id":"../../`)},
		{what: "a type that is none", reason: "schema|type", body: change(`"type":"ping"`, `"type":"os.Exit(1)"`)},
		{what: "from nobody", reason: "schema", body: change(`"kind":"manager"`, `"kind":"root"`)},
		{
			what:   "bad, with every property that could do harm",
			reason: "syntax",
			body:   "x",
			props: func(p *amqp091.Publishing) {
				p.MessageId = strings.Repeat("m", 255)
				p.Type = strings.Repeat("\x1b[2J", 50)
				p.CorrelationId = "\x00\xff"

				p.Headers = amqp091.Table{
					"x-death":      []any{amqp091.Table{"reason": "expired", "queue": "elsewhere", "count": int64(99)}},
					headerReason:   "forged",
					headerExchange: "amq.topic",
					"deep":         amqp091.Table{"a": amqp091.Table{"b": []any{amqp091.Table{}, []byte("x")}}},
				}
			},
		},
		{what: "an unknown type", body: change(`"type":"ping"`, `"type":"odd.type"`)},
		{what: "another domain", body: change(`"domain":"`, `"domain":"not-`)},
		{what: "expired in the envelope", body: change(`"body":`, `"expires":"`+past+`","body":`)},
	}
}

// BadMessagesOfEverySort tests that an invalid message in the queue of an agent or of the manager either becomes a dead
// letter with a reason or is ignored, on any broker. The client stays connected, and handles the next valid message.
// The dead letters can be listed, shown, replayed and purged.
func BadMessagesOfEverySort(t *testing.T, s *Server) {
	for _, to := range []string{"agent", "manager"} {
		t.Run(to, func(t *testing.T) { testBadMessagesTo(t, s, to == "agent") })
	}
}

// testBadMessagesTo runs BadMessagesOfEverySort against the queue of an agent, or of the manager if agent is false.
func testBadMessagesTo(t *testing.T, s *Server, agent bool) {
	domain := "bad-" + strings.ToLower(rand.Text()[:8])
	manager, listener := openConnected(t, s.Settings, bus.Identity{Domain: domain})
	client := manager
	id := bus.Identity{Domain: domain}
	if agent {
		id.App = "shop"
		id.Scope = "/vm #1"
		client, listener = openConnected(t, s.Settings, id)
	}

	ids := message.NewIDs(rand.Text(), 1)
	text := func(text string) string {
		e := &message.Envelope{
			ID:     ids.Next(),
			Time:   time.Now(),
			Domain: domain,
			From:   message.From{Kind: message.FromManager, Epoch: "e", Seq: 1},
			Body:   &message.Ping{Text: text, Nonce: "n"},
		}

		body, err := message.Encode(e)
		if err != nil {
			t.Fatal(err)
		}

		return string(body)
	}

	put := newPublisher(t, s, id)
	var died, heard []badMessage
	ones := badMessages(text("good"))
	for i, b := range ones {
		put(b)
		if b.reason != "" {
			died = append(died, b)
		}
		good := badMessage{what: fmt.Sprint("good ", i), body: text(fmt.Sprint("good ", i))}
		put(good)
		heard = append(heard, good)
	}

	listener.Wait("every good message", func(h *bustest.Heard) bool { return len(h.Delivered) >= len(heard) })

	for i, said := range listener.Heard().Texts() {
		if said != heard[i].what {
			t.Errorf("message %d says %q, want %q", i, said, heard[i].what)
		}
	}

	if h := listener.Heard(); h.Lost > 0 || len(h.Delivered) != len(heard) {
		t.Errorf("lost %d times, %d delivered, want %d", h.Lost, len(h.Delivered), len(heard))
	}

	if got := client.Counts(); got.Dead != len(died) || got.Unknown != 1 || got.Foreign != 1 || got.Expired != 1 {
		t.Errorf("counted %+v, want %d dead, one of each other", got, len(died))
	}

	letters, err := amqp.OpenDeadLetters(amqp.Config{Settings: s.Settings, DialTimeout: 10 * time.Second}, domain)
	if err != nil {
		t.Fatal(err)
	}

	expectDeadLetters(t, letters, died, id)

	if !agent {
		replayAndPurge(t, letters, died, id)
	}
}

// newPublisher returns a function that publishes to the queue of a client and waits for the confirmation.
func newPublisher(t *testing.T, s *Server, id bus.Identity) func(badMessage) {
	ch, err := Dial(t, s.Settings).Channel()
	if err != nil {
		t.Fatal(err)
	}

	if err := ch.Confirm(false); err != nil {
		t.Fatal(err)
	}

	return func(b badMessage) {
		t.Helper()

		p := amqp091.Publishing{DeliveryMode: amqp091.Persistent, Body: []byte(b.body)}
		if b.props != nil {
			b.props(&p)
		}

		confirm, err := ch.PublishWithDeferredConfirm(id.Own().Exchange(id.Domain), id.Own().Key(), true, false, p)
		if err != nil {
			t.Fatal(err)
		}

		if taken, err := confirm.WaitContext(t.Context()); !taken || err != nil {
			t.Fatalf("%s: the broker did not take it: %v", b.what, err)
		}
	}
}

// replayAndPurge replays invalid messages, which become dead letters again, then purges them.
func replayAndPurge(t *testing.T, letters *amqp.DeadLetters, died []badMessage, id bus.Identity) {
	if n, err := letters.Replay(t.Context()); err != nil || n != len(died) {
		t.Errorf("replayed %d of %d: %v", n, len(died), err)
	}

	wait.True(t, "all of them again", func() bool {
		list, err := letters.List(t.Context(), 100)
		return err == nil && len(list) == len(died)
	})

	expectDeadLetters(t, letters, died, id)

	if n, err := letters.Purge(t.Context()); err != nil || n != len(died) {
		t.Errorf("purged %d of %d: %v", n, len(died), err)
	}

	if list, err := letters.List(t.Context(), 100); err != nil || len(list) > 0 {
		t.Errorf("after the purge: %d letters, %v", len(list), err)
	}
}

// expectDeadLetters waits for the dead letters, and compares them with the messages that were sent, in order.
func expectDeadLetters(t *testing.T, letters *amqp.DeadLetters, died []badMessage, id bus.Identity) {
	t.Helper()

	var list []amqp.Letter
	wait.True(t, "the dead letters", func() bool {
		var err error
		list, err = letters.List(t.Context(), 100)
		return err == nil && len(list) >= len(died)
	})

	if len(list) != len(died) {
		t.Fatalf("%d letters, want %d", len(list), len(died))
	}

	for i, l := range list {
		b := died[i]
		if !slices.Contains(strings.Split(b.reason, "|"), l.Reason) || l.Detail == "" || l.Size != len(b.body) {
			t.Errorf("%s: the letter has the reason %q (%.80q), %d bytes; want %q, %d",
				b.what, l.Reason, l.Detail, l.Size, b.reason, len(b.body))
		}

		if l.Queue != id.Own().Queue(id.Domain) ||
			l.Exchange != id.Own().Exchange(id.Domain) || l.Key != id.Own().Key() {
			t.Errorf("%s: it came from %s %s, died in %s", b.what, l.Exchange, l.Key, l.Queue)
		}

		if i%6 > 0 { // each call reads all dead letters
			continue
		}

		shown, err := letters.Show(t.Context(), l.Ref)
		if err != nil || string(shown.Body) != b.body {
			t.Errorf("%s: shown with %d bytes, %v", b.what, len(shown.Body), err)
		}
	}
}

// ForgedLettersStayInTheirDomain tests that a dead letter is only replayed within its domain, whatever permissions the
// replaying client has. Agents may write dead letters, so the origin that a letter states must not grant any
// permission.
func ForgedLettersStayInTheirDomain(t *testing.T, s *Server) {
	domain := "forged-" + strings.ToLower(rand.Text()[:8])
	openConnected(t, s.Settings, bus.Identity{Domain: domain})
	_, listener := openConnected(t, s.Settings, bus.Identity{Domain: domain + "2"})
	agent := s.createAccount(t, bus.AgentAccount(domain, "shop", "/a"))
	openConnected(t, agent, bus.Identity{Domain: domain, App: "shop", Scope: "/a"})

	ch, err := Dial(t, agent).Channel()
	if err != nil {
		t.Fatal(err)
	}

	victim := message.Manager("")
	for _, exchange := range []string{victim.Exchange(domain + "2"), "", "amq.topic"} {
		if err := ch.Publish(message.DeadExchange(domain), letterKey, false, false, amqp091.Publishing{
			Body: []byte("forged " + exchange),
			Headers: amqp091.Table{
				headerReason:   "syntax",
				headerExchange: exchange,
				headerKey:      victim.Key(),
				headerQueue:    victim.Queue(domain + "2"),
			},
		}); err != nil {
			t.Fatal(err)
		}
	}

	letters, err := amqp.OpenDeadLetters(amqp.Config{Settings: s.Settings, DialTimeout: 10 * time.Second}, domain)
	if err != nil {
		t.Fatal(err)
	}

	wait.True(t, "the letters", func() bool {
		list, err := letters.List(t.Context(), 9)
		return err == nil && len(list) == 3
	})

	if n, err := letters.Replay(t.Context()); n != 0 || err == nil {
		t.Errorf("%d were played again: %v", n, err)
	}

	if list, err := letters.List(t.Context(), 9); err != nil || len(list) != 3 || len(listener.Heard().Delivered) > 0 {
		t.Errorf("%d letters stay (%v), the other domain heard %d", len(list), err, len(listener.Heard().Delivered))
	}
}
