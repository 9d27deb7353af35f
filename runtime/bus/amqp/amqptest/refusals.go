package amqptest

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	amqp091 "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
	"github.com/roboconf/workbench/runtime/bus/bustest"
	"github.com/roboconf/workbench/runtime/bus/reconnect"
	"github.com/roboconf/workbench/runtime/message"
)

// connectionFailure opens a client that cannot connect, and returns the error that it reports.
func connectionFailure(t *testing.T, cfg amqp.Config, id bus.Identity) string {
	t.Helper()

	cfg.Pace = fastBackoff

	listener := bustest.NewRecorder(t)
	c, err := amqp.Open(cfg, id, listener)
	if err != nil {
		t.Fatal(err)
	}
	defer closeClient(t, c)

	listener.Wait("the failure", func(h *bustest.Heard) bool { return len(h.Failed) > 0 })

	if h := listener.Heard(); h.Connected > 0 {
		t.Error("the client was connected")
	}

	return listener.Heard().Failed[0].Error()
}

func closeClient(t *testing.T, c bus.Bus) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	if err := c.Close(ctx); err != nil {
		t.Error(err)
	}
}

func mustEnsureAccount(t *testing.T, p *Server, a bus.Account) {
	t.Helper()
	if err := p.ensureAccount(t.Context(), a); err != nil {
		t.Fatal(err)
	}
}

func expectContains(t *testing.T, text string, words ...string) {
	t.Helper()
	for _, word := range words {
		if !strings.Contains(text, word) {
			t.Errorf("%q does not say %q", text, word)
		}
	}
}

// RefusedLogins tests that a client reports the cause, and retries slowly, if the password is wrong, the user is
// unknown, or the virtual host does not exist.
func RefusedLogins(t *testing.T, p *Server) {
	agent := bus.Identity{Domain: newDomain(), App: "shop", Scope: "/a"}
	invalid := p.Settings
	invalid.Password = "hidden"

	text := connectionFailure(t, amqp.Config{Settings: invalid}, agent)
	expectContains(t, text, "log in at the broker "+invalid.Addresses[0],
		"user "+invalid.User, "check the name and the password")
	if strings.Contains(text, "hidden") {
		t.Errorf("%q tells the password", text)
	}

	elsewhere := p.Settings
	elsewhere.VHost = "nowhere"
	expectContains(t, connectionFailure(t, amqp.Config{Settings: elsewhere}, agent), "log in", elsewhere.Addresses[0])
}

// RefusedObjects tests that the error names the object, and that nothing is deleted, if an agent lacks permissions or
// an object exists with different settings.
func RefusedObjects(t *testing.T, p *Server) {
	domain := newDomain()
	agent := bus.Identity{Domain: domain, App: "shop", Scope: "/a"}
	queue := message.Agent("shop", "/a").Queue(domain)
	mustEnsureAccount(t, p, bus.Account{
		Name:      domain,
		Password:  "p",
		Configure: "^none$",
		Write:     "^none$",
		Read:      "^none$",
	})
	weak := p.Settings
	weak.User = domain
	weak.Password = "p"
	expectContains(t, connectionFailure(t, amqp.Config{Settings: weak}, agent),
		"declare exchange rbc."+domain, "does not allow")

	ch, err := Dial(t, p.Settings).Channel()
	if err == nil {
		_, err = ch.QueueDeclare(queue, true, false, false, false, amqp091.Table{"x-max-length": int64(5)})
	}
	if err != nil {
		t.Fatal(err)
	}
	expectContains(t, connectionFailure(t, amqp.Config{Settings: p.Settings}, agent), "declare queue "+queue,
		"exists with settings that differ", "PRECONDITION_FAILED")
	if _, err := ch.QueueDeclarePassive(queue, true, false, false, false, nil); err != nil {
		t.Errorf("the queue of somebody else is gone: %v", err)
	}
}

// WordsOfRefusedMessages tests that the client can tell a refused message from an object with different settings, using
// the error texts of both brokers.
func WordsOfRefusedMessages(t *testing.T, p *Server) {
	refused := func(what string, m amqp091.Publishing) (user string, err error) {
		ch, err := Dial(t, p.Settings).Channel()
		if err != nil {
			t.Fatal(err)
		}

		closed := ch.NotifyClose(make(chan *amqp091.Error, 1))

		if err := ch.Publish("", "nobody", false, false, m); err != nil {
			t.Fatal(err)
		}

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		select {
		case err := <-closed:
			return amqp.Classify(what, err)
		case <-ctx.Done():
			t.Fatalf("%s: the broker takes it", what)
			return "", nil
		}
	}

	if _, err := refused("too large", amqp091.Publishing{
		Body: make([]byte, 17<<20),
	}); !errors.As(err, new(*reconnect.RejectedError)) {
		t.Errorf("%v", err)
	}

	user, err := refused("another name", amqp091.Publishing{UserId: "somebody"})
	if errors.As(err, new(*reconnect.RejectedError)) ||
		errors.As(err, new(*reconnect.PermanentError)) || user != p.Settings.User {
		t.Errorf("it takes %q for its name: %v", user, err)
	}
}

// NameOfTheTokenIsLearned tests that the client learns its user name and sends it with its messages. With OAuth 2, the
// token determines that name rather than the settings.
func NameOfTheTokenIsLearned(t *testing.T, p *Server) {
	id := bus.Identity{Domain: newDomain(), App: "shop", Scope: "/a"}

	cfg := amqp.Config{Settings: p.Settings, Pace: fastBackoff, DialTimeout: 10 * time.Second, VerifySender: true}
	cfg.Settings.User = strings.Repeat("x", len(p.Settings.User))
	cfg.Connect = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := (&net.Dialer{}).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return tokenLogin{conn, cfg.Settings.User, p.Settings.User}, nil
	}

	listener := bustest.NewRecorder(t)
	c, err := amqp.Open(cfg, id, listener)
	if err != nil {
		t.Fatal(err)
	}
	defer closeClient(t, c)

	ids := message.NewIDs(rand.Text(), 1)
	msg := &message.Envelope{
		ID:     ids.Next(),
		Time:   time.Now(),
		Domain: id.Domain,
		From:   message.From{Kind: message.FromAgent, App: "shop", Scope: "/a", Epoch: "e", Seq: 1},
		Body:   &message.Ping{Text: "x", Nonce: "n"},
	}

	if err := c.Publish(id.Own(), msg); err != nil {
		t.Fatal(err)
	}

	listener.Wait("the message", func(h *bustest.Heard) bool { return len(h.Delivered) == 1 && len(h.Confirmed) == 1 })

	if h := listener.Heard(); len(h.Failed) > 0 || h.Lost != 1 {
		t.Errorf("lost %d times, told %v", h.Lost, h.Failed)
	}
}

// tokenLogin is a connection that logs in as another user than the one in the settings, as a token does. Both names
// have the same length, so that the size of the frame stays correct.
type tokenLogin struct {
	net.Conn
	configured, actual string
}

// Write sends data with the configured user name replaced by the actual one.
func (c tokenLogin) Write(data []byte) (int, error) {
	return c.Conn.Write(bytes.ReplaceAll(data, []byte("\x00"+c.configured+"\x00"), []byte("\x00"+c.actual+"\x00")))
}

// TooLargeForTheBroker tests that a message that is larger than the broker allows is dropped with the reason. Messages
// behind it arrive. Messages that were lost with the connection are sent again. The broker must allow 200,000 bytes.
func TooLargeForTheBroker(t *testing.T, s *Server) {
	id := bus.Identity{App: "shop", Scope: "/a"}
	listener := bustest.NewRecorder(t)
	c, err := amqp.Open(amqp.Config{Settings: s.Settings, Pace: fastBackoff}, id, listener)
	if err != nil {
		t.Fatal(err)
	}
	defer closeClient(t, c)

	ids := message.NewIDs(rand.Text(), 1)
	var want, sent []string
	for i, size := range []int{1, 2, 300_000, 3, 4, 500_000, 5} {
		text := strings.Repeat(strconv.Itoa(i), size)
		msg := &message.Envelope{
			ID:     ids.Next(),
			Time:   time.Now(),
			Domain: "default",
			From:   message.From{Kind: message.FromAgent, App: "shop", Scope: "/a", Epoch: "e", Seq: uint64(i + 1)},
			Body:   &message.Ping{Text: text, Nonce: "n"},
		}

		if err := c.Publish(id.Own(), msg); err != nil {
			t.Fatal(err)
		}

		sent = append(sent, msg.ID)

		if size < 10 {
			want = append(want, text)
		}
	}

	listener.Wait("the others", func(h *bustest.Heard) bool {
		return len(h.Texts()) == len(want) &&
			len(h.Confirmed) == len(sent)
	})

	h := listener.Heard()
	if got := h.Texts(); !slices.Equal(got, want) || len(h.Failed) != 2 {
		t.Errorf("%q arrived, want %q; told %v", got, want, h.Failed)
	}

	for _, err := range h.Failed {
		expectContains(t, err.Error(), "dropped a message of the type ping",
			"is larger than configured max size 200000")
	}
}
