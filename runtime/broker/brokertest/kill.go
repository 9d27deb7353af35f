package brokertest

import (
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/internal/testing/wait"
)

var killChecks = []check{
	{
		"killed connection: the client library reports the same while publishing, consuming (MS-76)",
		checkKilledConnection,
	},
	{
		"killed connection: what was confirmed is there, what was out comes again (MS-72)",
		checkKilledConnectionKeepsMessages,
	},
}

// cuttingProxy is a TCP proxy that can break its connections.
type cuttingProxy struct {
	listener net.Listener
	to       string
	work     sync.WaitGroup
	muted    atomic.Bool // the answers of the broker are discarded

	mu    sync.Mutex
	conns []*net.TCPConn
}

// newCuttingProxy starts a TCP proxy on a free loopback port that forwards to the address to. The proxy and its
// connections are closed at the end of the test.
func newCuttingProxy(t testing.TB, to string) *cuttingProxy {
	t.Helper()

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	c := &cuttingProxy{listener: l, to: to}
	c.work.Go(c.serve)
	t.Cleanup(func() {
		l.Close()
		c.cut()
		c.work.Wait()
	})

	return c
}

// serve accepts clients until the listener is closed. It connects each client to the broker, and forwards the data in
// both directions in the background.
func (c *cuttingProxy) serve() {
	for {
		in, err := c.listener.Accept()
		if err != nil {
			return
		}

		out, err := net.Dial("tcp", c.to)
		if err != nil {
			in.Close()
			continue
		}

		client := in.(*net.TCPConn)
		broker := out.(*net.TCPConn)

		c.mu.Lock()
		c.conns = append(c.conns, client, broker)
		c.mu.Unlock()

		c.forward(client, broker, broker)
		c.forward(broker, client, answerWriter{proxy: c, client: client})
	}
}

// forward copies from a connection to out in the background. When either side closes, it closes both connections.
func (c *cuttingProxy) forward(from, to net.Conn, out io.Writer) {
	c.work.Go(func() {
		io.Copy(out, from)
		from.Close()
		to.Close()
	})
}

// answerWriter passes what the broker sends on to the client, unless the proxy is muted.
type answerWriter struct {
	proxy  *cuttingProxy
	client net.Conn
}

func (a answerWriter) Write(data []byte) (int, error) {
	if a.proxy.muted.Load() {
		return len(data), nil
	}

	return a.client.Write(data)
}

// mute discards the answers of the broker until the next cut.
func (c *cuttingProxy) mute() { c.muted.Store(true) }

// cut resets every connection. Neither side gets a close frame.
func (c *cuttingProxy) cut() {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, conn := range c.conns {
		conn.SetLinger(0)
		conn.Close()
	}

	c.conns = nil
	c.muted.Store(false)
}

// outcome is what a client learns when its connection ends.
type outcome struct {
	connection, channel int  // codes
	server              bool // whether the broker is reported to have closed the connection
	deliveries          bool // whether the stream of deliveries ended
	confirms            bool // whether the stream of confirms ended
	unconfirmed         string
	publish, ack, open  string
}

// wantOutcome is what amqp091-go reports with RabbitMQ. The code that reconnects relies on it.
var wantOutcome = outcome{
	connection:  amqp.FrameError,
	channel:     amqp.FrameError,
	deliveries:  true,
	confirms:    true,
	unconfirmed: "not acknowledged",
	publish:     "closed",
	ack:         "closed",
	open:        "closed",
}

// checkKilledConnection cuts a connection during publishing, and verifies that the client library reports the loss as
// wantOutcome describes.
func checkKilledConnection(t *testing.T, b *bench) {
	setup := b.openChannel(t)
	q := b.declareQueue(t, setup, nil)
	full := b.declareQueue(t, setup, nil)
	publishTexts(t, setup, full, "1", "2", "3")
	proxy := newCuttingProxy(t, b.Address)
	through := &bench{Server: b.Server}
	through.Address = proxy.listener.Addr().String()
	conn, err := through.dialAs(b.User, b.Password)
	if err != nil {
		t.Fatal(err)
	}
	publisher := confirmChannel(t, conn)
	consumer := plainChannel(t, conn)
	gone := conn.NotifyClose(make(chan *amqp.Error, 1))
	chGone := publisher.NotifyClose(make(chan *amqp.Error, 1))
	confirms := publisher.NotifyPublish(make(chan amqp.Confirmation, 1<<16))
	deliveries, err := consumer.Consume(full, "", false, false, false, false, nil)
	if err != nil {
		t.Fatal(err)
	}
	held := nextDelivery(t, deliveries)
	last := publishUntilCut(t, publisher, q, proxy)

	var got outcome
	for closed, code := range map[<-chan *amqp.Error]*int{gone: &got.connection, chGone: &got.channel} {
		select {
		case err := <-closed:
			if err != nil {
				*code = err.Code
				got.server = got.server || err.Server
			}
		case <-replyContext(t).Done():
			t.Fatal("nobody tells that the connection is gone")
		}
	}
	got.deliveries, got.confirms = drainUntilClosed(t, deliveries), drainUntilClosed(t, confirms)
	if ok, err := last.WaitContext(replyContext(t)); !ok && err == nil {
		got.unconfirmed = "not acknowledged"
	} else {
		got.unconfirmed = sprintf("%v, %v", ok, err)
	}
	word := func(err error) string {
		if errors.Is(err, amqp.ErrClosed) {
			return "closed"
		}
		return sprintf("%v", err)
	}
	got.publish = word(publisher.PublishWithContext(replyContext(t), "", q, false, false, amqp.Publishing{}))
	got.ack = word(held.Ack(false))
	_, err = conn.Channel()
	got.open = word(err)
	if got != wantOutcome {
		t.Errorf("the library reports\n%+v\nwant\n%+v", got, wantOutcome)
	}
}

// publishUntilCut publishes without waiting while the connection is cut. It returns the last message that the library
// accepted. Its confirmation never arrives, because the proxy is muted before that message is sent.
func publishUntilCut(t *testing.T, ch *amqp.Channel, queue string, proxy *cuttingProxy) *amqp.DeferredConfirmation {
	t.Helper()
	const cutAfter = 500

	var last *amqp.DeferredConfirmation
	deadline := time.Now().Add(replyTimeout)
	for i := 0; time.Now().Before(deadline); i++ {
		if i == cutAfter {
			proxy.mute()
		}

		c, err := ch.PublishWithDeferredConfirmWithContext(t.Context(), "", queue, false, false, amqp.Publishing{
			Body:         []byte(sprintf("%d", i)),
			DeliveryMode: amqp.Persistent,
		})
		if err != nil {
			return last
		}
		last = c
		if i == cutAfter {
			proxy.cut()
		}
	}
	t.Fatal("publishing goes on over a connection that was cut")
	return nil
}

// drainUntilClosed receives from a Go channel until it is closed. It returns false if that does not happen in time.
func drainUntilClosed[T any](t *testing.T, stream <-chan T) bool {
	t.Helper()

	late := replyContext(t).Done()
	for {
		select {
		case _, open := <-stream:
			if !open {
				return true
			}
		case <-late:
			return false
		}
	}
}

// checkKilledConnectionKeepsMessages verifies that a cut connection loses neither the messages that were confirmed to
// its publisher nor the messages that its consumer had not acknowledged.
func checkKilledConnectionKeepsMessages(t *testing.T, b *bench) {
	setup := b.openChannel(t)
	q := b.declareQueue(t, setup, nil)
	proxy := newCuttingProxy(t, b.Address)
	through := &bench{Server: b.Server}
	through.Address = proxy.listener.Addr().String()
	conn, err := through.dialAs(b.User, b.Password)
	if err != nil {
		t.Fatal(err)
	}
	publisher := confirmChannel(t, conn)
	confirms := publisher.NotifyPublish(make(chan amqp.Confirmation, 1<<16))
	publishUntilCut(t, publisher, q, proxy)
	confirmed := 0
	for c := range confirms {
		if c.Ack {
			confirmed++
		}
	}
	// Unconfirmed messages may have arrived too, but in order and without a gap.
	have := 0
	wait.True(t, "what was confirmed is there", func() bool {
		have = countReady(t, setup, q)
		return have >= confirmed
	})
	texts := drainQueue(t, setup, q)
	for i, got := range texts {
		if got != sprintf("%d", i) {
			t.Fatalf("message %d is %s", i, got)
		}
	}
	if len(texts) < confirmed {
		t.Errorf("%d confirmed, %d there", confirmed, len(texts))
	}

	// Unacknowledged messages of a consumer must survive too. They get a new queue, because the broker may still be
	// adding unconfirmed messages to the first one.
	q = b.declareQueue(t, setup, nil)
	publishTexts(t, setup, q, "a", "b")
	conn, err = through.dialAs(b.User, b.Password)
	if err != nil {
		t.Fatal(err)
	}
	expectDeliveries(t, consume(t, plainChannel(t, conn), q), false, "a", "b")
	proxy.cut()
	again := consume(t, setup, q)
	got := expectDeliveries(t, again, true, "a", "b")
	if slices.ContainsFunc(got, func(d amqp.Delivery) bool { return d.Ack(false) != nil }) {
		t.Error("they cannot be acknowledged")
	}
}
