package reconnect

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/message"
)

// wire is a connection whose broker is the test.
type wire struct {
	listener ConnHandler
	mu       sync.Mutex
	sent     []Publication
	gone     chan struct{}
	once     sync.Once
}

func newWire(handler ConnHandler) *wire { return &wire{listener: handler, gone: make(chan struct{})} }

func (*wire) Configure(context.Context, []message.Target, func(error)) error { return nil }
func (*wire) Serve()                                                         {}
func (*wire) Bind([]message.Target) error                                    { return nil }
func (*wire) Unbind(message.Target) error                                    { return nil }
func (*wire) DeleteAgent(context.Context, string, string) error              { return nil }
func (*wire) DeleteApplication(context.Context, string) error                { return nil }
func (w *wire) Close(context.Context)                                        { w.Abort() }
func (w *wire) Abort()                                                       { w.once.Do(func() { close(w.gone) }) }

func (w *wire) Publish(p Publication) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.sent = append(w.sent, p)
	return nil
}

func (w *wire) count() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.sent)
}

// countingListener is a listener that counts its calls.
type countingListener struct {
	mu                                                     sync.Mutex
	connected, lost, delivered, confirmed, blocked, failed int
	reason                                                 string
}

func (e *countingListener) add(n *int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	*n++
}
func (e *countingListener) Connected() { e.add(&e.connected) }
func (e *countingListener) Lost(error) { e.add(&e.lost) }
func (e *countingListener) Delivered(d bus.Delivery) {
	e.add(&e.delivered)
	d.Ack()
}
func (e *countingListener) Confirmed(*message.Envelope)                { e.add(&e.confirmed) }
func (e *countingListener) Returned(message.Target, *message.Envelope) {}
func (e *countingListener) Blocked(reason string) {
	e.add(&e.blocked)
	e.reason = reason
}
func (e *countingListener) Failed(error) { e.add(&e.failed) }

func ping() *message.Envelope {
	return &message.Envelope{
		ID: "0197a1f0-6f3e-7c21-9a57-2f1d0c9be001", Time: time.Now(), Domain: "default",
		From: message.From{Kind: message.FromManager, Epoch: "e", Seq: 1}, Body: &message.Ping{Text: "x", Nonce: "n"},
	}
}

// While the broker is away for an hour, the client makes two attempts a minute; then it connects without help
// (MS-76).
func TestAnHourWithoutABrokerMS76(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		attempts := 0
		var w *wire
		l := &countingListener{}
		start := time.Now()
		c, err := Open(Config{Addresses: []string{"a"}}, bus.Identity{}, l,
			func(_ context.Context, _ string, handler ConnHandler) (Conn, error) {
				attempts++

				if time.Since(start) < time.Hour {
					return nil, errors.New("nobody answers")
				}

				w = newWire(handler)
				return w, nil
			})
		if err != nil {
			t.Fatal(err)
		}

		if err := c.Publish(message.Manager(""), ping()); err != nil {
			t.Fatal(err)
		}

		time.Sleep(time.Hour + time.Minute)
		synctest.Wait()
		if attempts < 100 || attempts > 160 {
			t.Errorf("%d attempts in an hour", attempts)
		}

		if l.connected != 1 || w.count() != 1 {
			t.Errorf("connected %d times, sent %d messages", l.connected, w.count())
		}

		w.listener.Confirmed(1, true)
		if err := c.Close(t.Context()); err != nil || l.confirmed != 1 {
			t.Errorf("close: %v, %d confirms", err, l.confirmed)
		}
	})
}

// While the broker accepts no messages, the outbox grows and the client reports it. Afterwards sending continues
// (MS-76).
func TestBlockedBrokerMS76(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var w *wire
		l := &countingListener{}
		c, err := Open(Config{Addresses: []string{"a"}}, bus.Identity{}, l,
			func(_ context.Context, _ string, handler ConnHandler) (Conn, error) {
				w = newWire(handler)
				return w, nil
			})
		if err != nil {
			t.Fatal(err)
		}

		synctest.Wait()
		w.listener.Blocked("low on memory")
		for range 3 {
			if err := c.Publish(message.Manager(""), ping()); err != nil {
				t.Fatal(err)
			}
		}

		synctest.Wait()
		if s := c.State(); s.Blocked != "low on memory" || s.Outbox != 3 || w.count() != 0 || l.reason != s.Blocked {
			t.Errorf("blocked: %+v, %d sent", s, w.count())
		}

		w.listener.Blocked("")
		synctest.Wait()
		if s := c.State(); s.Blocked != "" || w.count() != 3 || l.blocked != 2 {
			t.Errorf("after it: %+v, %d sent", s, w.count())
		}

		for tag := range uint64(3) {
			w.listener.Confirmed(tag+1, true)
		}

		if err := c.Close(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// A message with a negative confirm is kept and sent again after a pause. Other messages are not delayed (MS-72).
func TestRefusedMessagesAreKeptMS72(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var w *wire
		c, err := Open(Config{Addresses: []string{"a"}}, bus.Identity{}, &countingListener{},
			func(_ context.Context, _ string, handler ConnHandler) (Conn, error) {
				w = newWire(handler)
				return w, nil
			})
		if err != nil {
			t.Fatal(err)
		}

		for _, to := range []message.Target{message.Manager(""), message.Agent("a", "/b")} {
			if err := c.Publish(to, ping()); err != nil {
				t.Fatal(err)
			}
		}

		synctest.Wait()
		w.listener.Confirmed(1, false)
		w.listener.Confirmed(2, true)
		synctest.Wait()
		if n := c.State().Outbox; n != 1 || w.count() != 2 {
			t.Errorf("%d wait, %d were sent", n, w.count())
		}

		time.Sleep(1100 * time.Millisecond)
		if w.count() != 3 {
			t.Errorf("%d were sent after the pause, want 3", w.count())
		}

		w.listener.Confirmed(3, true)
		if err := c.Close(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// Each incoming message is delivered, ignored, or sent to the dead letters: exactly one of these, without a panic
// (MS-74).
func FuzzIncoming(f *testing.F) {
	good, err := message.Encode(ping())
	if err != nil {
		f.Fatal(err)
	}

	f.Add(good, "id", "ping", "x", "y")
	f.Add(good[:len(good)/2], "", "", "", "")
	f.Add([]byte("\xff"), "\xff", "\x00", "", "k")
	f.Add([]byte(`{"v":1,"id":"0197a1f0-6f3e-7c21-9a57-2f1d0c9be001","type":"odd.type"}`), "", "", "", "")

	connected := make(chan struct{}, 1)
	var w *wire
	l := &countingListener{}
	c, err := Open(Config{Addresses: []string{"a"}}, bus.Identity{}, l,
		func(_ context.Context, _ string, handler ConnHandler) (Conn, error) {
			w = newWire(handler)
			connected <- struct{}{}
			return w, nil
		})
	if err != nil {
		f.Fatal(err)
	}

	<-connected
	f.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = c.Close(ctx)
	})

	f.Fuzz(func(t *testing.T, body []byte, id, kind, exchange, key string) {
		before := c.Counts()

		l.mu.Lock()
		delivered := l.delivered
		l.mu.Unlock()

		acks := make(chan bool, 2)
		w.listener.Delivered(Incoming{
			Body:     body,
			ID:       id,
			Type:     kind,
			Exchange: exchange,
			Key:      key,
			Ack:      func() { acks <- true },
		})

		after := c.Counts()
		_, err := message.Decode(body)
		switch {
		case after.Dead > before.Dead:
			if err == nil || errors.Is(err, message.ErrUnknownType) || len(acks) > 0 {
				t.Errorf("buried, though it reads with %v; %d acknowledgements", err, len(acks))
			}
		case after != before:
			if len(acks) != 1 {
				t.Errorf("ignored with %d acknowledgements", len(acks))
			}
		default:
			<-acks // the listener acknowledges the delivery
			l.mu.Lock()
			defer l.mu.Unlock()
			if err != nil || l.delivered != delivered+1 {
				t.Errorf("handed over, though it reads with %v", err)
			}
		}
	})
}
