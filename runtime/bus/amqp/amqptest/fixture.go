package amqptest

import (
	"context"
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	amqp091 "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
	"github.com/roboconf/workbench/runtime/bus/bustest"
	"github.com/roboconf/workbench/runtime/bus/reconnect"
	"github.com/roboconf/workbench/runtime/message"
)

// fastBackoff shortens the pauses between connection attempts, so that tests are fast.
var fastBackoff = reconnect.Backoff{
	First:   20 * time.Millisecond,
	Longest: 100 * time.Millisecond,
	Failing: 100 * time.Millisecond,
}

// Fixture returns a fixture with which bustest can test the AMQP bus on the broker that s describes.
func Fixture(s bus.Settings) bustest.Fixture { return newFixture(s).fixture() }

// brokerFixture opens clients of a broker whose connections the test can cut.
type brokerFixture struct {
	settings bus.Settings
	network  *fakeNetwork
}

func newFixture(s bus.Settings) *brokerFixture {
	return &brokerFixture{settings: s, network: &fakeNetwork{open: map[bus.Identity]map[net.Conn]bool{}}}
}

func (f *brokerFixture) fixture() bustest.Fixture {
	return bustest.Fixture{
		Open: f.openClient,
		Cut:  func(_ *testing.T, id bus.Identity) { f.network.disconnect(id) },
		Away: func(*testing.T) func() {
			f.network.setDown(true)
			return func() { f.network.setDown(false) }
		},
		Publish: f.publish,
		Dead:    f.deadLetterReasons,
	}
}

func (f *brokerFixture) config() amqp.Config {
	return amqp.Config{Settings: f.settings, Pace: fastBackoff, DialTimeout: 10 * time.Second}
}

func (f *brokerFixture) openClient(t *testing.T, id bus.Identity, l bus.Listener, o bustest.Options) bus.Bus {
	t.Helper()

	cfg := f.config()
	cfg.Outbox = o.Outbox
	cfg.Retry = o.Retry
	cfg.Conflict = o.Conflict
	cfg.Connect = f.network.dialer(id)

	c, err := amqp.Open(cfg, id, l)
	if err != nil {
		t.Fatal(err)
	}

	return c
}

// publish sends a raw body to a target over a connection of its own, and waits for the broker's confirmation. It fails
// the test if the broker refuses the message.
func (f *brokerFixture) publish(t *testing.T, domain string, to message.Target, body []byte) {
	t.Helper()

	conn := Dial(t, f.settings)
	defer conn.Close()

	ch, err := conn.Channel()
	if err == nil {
		err = ch.Confirm(false)
	}

	if err != nil {
		t.Fatal(err)
	}

	confirm, err := ch.PublishWithDeferredConfirm(to.Exchange(domain),
		to.Key(), true, false, amqp091.Publishing{Body: body})
	if err != nil {
		t.Fatal(err)
	}

	if taken, err := confirm.WaitContext(t.Context()); !taken || err != nil {
		t.Fatalf("the broker did not take the message: %v", err)
	}
}

// deadLetterReasons connects to the broker, and returns the reasons of up to 1000 dead letters of a domain.
func (f *brokerFixture) deadLetterReasons(t *testing.T, domain string) []string {
	t.Helper()

	letters, err := amqp.OpenDeadLetters(f.config(), domain)
	if err != nil {
		t.Fatal(err)
	}

	list, err := letters.List(t.Context(), 1000)
	if err != nil {
		t.Fatal(err)
	}

	var reasons []string
	for _, l := range list {
		reasons = append(reasons, l.Reason)
	}

	return reasons
}

// fakeNetwork sits between the clients and a broker, and lets a test cut their connections.
type fakeNetwork struct {
	mu   sync.Mutex
	down bool
	open map[bus.Identity]map[net.Conn]bool
}

// dialer returns a dial function that opens real connections and records them under id, so that the test can cut them.
// The function fails while the network is down.
func (g *fakeNetwork) dialer(id bus.Identity) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		g.mu.Lock()
		defer g.mu.Unlock()

		if g.down {
			return nil, errors.New("the network is away")
		}

		conn, err := (&net.Dialer{}).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}

		if g.open[id] == nil {
			g.open[id] = map[net.Conn]bool{}
		}

		g.open[id][conn] = true
		return conn, nil
	}
}

// disconnect closes all connections of one client.
func (g *fakeNetwork) disconnect(id bus.Identity) {
	g.mu.Lock()
	defer g.mu.Unlock()

	for conn := range g.open[id] {
		conn.Close()
	}

	delete(g.open, id)
}

// setDown makes the broker unreachable and closes all connections, or makes the broker reachable again.
func (g *fakeNetwork) setDown(down bool) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.down = down

	if !down {
		return
	}

	for _, conns := range g.open {
		for conn := range conns {
			conn.Close()
		}
	}

	clear(g.open)
}
