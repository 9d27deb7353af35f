// Package bustest tests whether an implementation of bus.Bus fulfils the contract.
//
// Run tests what the comments of package bus promise, as far as a bus can show it without agents and managers. Every
// implementation must pass.
package bustest

import (
	"crypto/rand"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/message"
)

// Options configures a client under test. Zero values are the defaults of the implementation.
type Options struct {
	Outbox   int           // messages
	Retry    time.Duration // pause before a message that found no queue is repeated
	Conflict time.Duration // time until a second consumer is reported
}

// Fixture is a broker with clients under test. All clients of a fixture share the broker; each test uses its own
// domains.
type Fixture struct {
	// Open opens a client. The test closes it.
	Open func(t *testing.T, id bus.Identity, l bus.Listener, o Options) bus.Bus
	// Cut breaks the connections of an identity, like a network failure of its machine. The clients may reconnect
	// immediately.
	Cut func(t *testing.T, id bus.Identity)
	// Away makes the broker unreachable for all clients until back is called.
	Away func(t *testing.T) (back func())
	// Restart restarts the broker with its stored data. It is nil if the broker cannot be restarted.
	Restart func(t *testing.T)
	// Full makes the broker short of memory, so that it accepts no messages until release is called. It is nil if
	// that is not possible.
	Full func(t *testing.T) (release func())
	// Publish publishes raw bytes to a target of the domain.
	Publish func(t *testing.T, domain string, to message.Target, body []byte)
	// Dead returns the reasons of the dead letters of a domain, in order.
	Dead func(t *testing.T, domain string) []string
}

// Run runs all tests of the contract that the fixture supports.
func Run(t *testing.T, f Fixture) {
	type check struct {
		name string
		test func(*testing.T, *testEnv)
	}

	checks := []check{
		{"direct messages (19.1)", testDirectMessages},
		{"broadcasts reach those that bound (19.1)", testBroadcast},
		{"external prefixes cross applications (19.1)", testExternalPrefixes},
		{"domains are isolated (MS-7)", testDomainsAreIsolated},
		{"names of any form stay apart (19.1)", testSpecialNames},
		{"first in, first out for each sender (9)", testOrderPerSender},
		{"a binding holds for what is published after it (MS-24)", testBindThenPublish},
		{"bindings are counted (MS-11)", testBindingsAreCounted},
		{"bindings come back with the connection (MS-76)", testBindingsSurviveReconnect},
		{"not acknowledged is delivered again (MS-74)", testUnacknowledgedIsRedelivered},
		{"acknowledged is not (MS-74)", testAcknowledgedIsNotRedelivered},
		{"acknowledged in any order (MS-74)", testAcknowledgeInAnyOrder},
		{"clients first, broker later (19.6)", testBrokerStartsLater},
		{"lost connections lose nothing (19.2)", testLostConnection},
		{"what was sent while the manager was down waits (19.3)", testManagerDown},
		{"three times is three deliveries of one id (19.5)", testRepeatedMessage},
		{"what cannot be read becomes a dead letter (19.8)", testBadMessages},
		{"what is unknown, foreign, expired is ignored (19.8)", testIgnoredMessages},
		{"the manager gets back what finds no agent (MS-72)", testReturnToManager},
		{"an agent keeps what finds no manager (MS-72)", testAgentKeepsReturnedMessages},
		{"a full outbox is an error (MS-72)", testFullOutbox},
		{"only the last state waits (MS-72)", testStatesAreCoalesced},
		{"closing sends what is left", testCloseFlushesOutbox},
		{"closing ends with its context", testCloseHonoursContext},
		{"a slow consumer holds nobody up (MS-80)", testSlowConsumer},
		{"two clients with one identity (19.9)", testIdentityConflict},
		{"removed queues, exchanges (15.2)", testDeletions},
		{"what cannot be sent is refused at once (MS-50)", testInvalidMessagesAreRefused},
	}

	if f.Restart != nil {
		checks = append(checks, check{"a restarted broker loses nothing (19.2)", testBrokerRestart})
	}
	if f.Full != nil {
		checks = append(checks, check{"a broker without memory hands out what it has (15.5)", testBrokerOutOfMemory})
	}

	for _, c := range checks {
		t.Run(c.name, func(t *testing.T) { c.test(t, &testEnv{t: t, f: f, domain: newDomain()}) })
	}
}

// Restarts runs only the test that restarts the broker.
func Restarts(t *testing.T, f Fixture) {
	testBrokerRestart(t, &testEnv{t: t, f: f, domain: newDomain()})
}

// Short runs only the test with a broker that is short of memory.
func Short(t *testing.T, f Fixture) {
	testBrokerOutOfMemory(t, &testEnv{t: t, f: f, domain: newDomain()})
}

// newDomain returns a unique domain name with characters that have a special meaning elsewhere.
func newDomain() string { return "d." + strings.ToLower(rand.Text()[:10]) + " #" }

// testEnv is the environment of one test: a broker and a domain.
type testEnv struct {
	t      *testing.T
	f      Fixture
	domain string
}

// client is a bus with its recorded events.
type client struct {
	bus.Bus
	*Recorder
	w    *testEnv
	id   bus.Identity
	from message.From
}

// waitTimeout is the maximum time that a test waits. Normally much less is needed, but the machine may be busy.
const waitTimeout = time.Minute

// openClient opens the client of an agent, or of the manager if scope is empty, without waiting for the connection. The
// functions in set configure its Recorder.
func (w *testEnv) openClient(app, scope string, o Options, set ...func(*Recorder)) *client {
	w.t.Helper()

	listener := NewRecorder(w.t)
	for _, s := range set {
		s(listener)
	}

	c := &client{Recorder: listener, w: w, id: bus.Identity{Domain: w.domain, App: app, Scope: scope}}
	c.from = message.From{Kind: message.FromManager, Epoch: rand.Text()}
	if scope != "" {
		c.from = message.From{Kind: message.FromAgent, App: app, Scope: scope, Epoch: rand.Text()}
	}

	c.Bus = w.f.Open(w.t, c.id, listener, o)
	w.t.Cleanup(func() { c.close() })

	return c
}

func (w *testEnv) connectManager(set ...func(*Recorder)) *client {
	w.t.Helper()
	return w.openClient("", "", Options{}, set...).awaitConnected()
}

func (w *testEnv) connectAgent(app, scope string, set ...func(*Recorder)) *client {
	w.t.Helper()
	return w.openClient(app, scope, Options{}, set...).awaitConnected()
}

func (c *client) awaitConnected() *client {
	c.w.t.Helper()
	c.Wait("the connection", func(e *Heard) bool { return e.Connected > 0 })
	return c
}

// close closes a client. It may be called twice.
func (c *client) close() {
	ctx, cancel := contextWithTimeout(waitTimeout / 2)
	defer cancel()
	if err := c.Close(ctx); err != nil {
		c.w.t.Errorf("close %v: %v", c.id, err)
	}
}

// newMessage returns a message from this client with the next sequence number.
func (c *client) newMessage(body message.Body) *message.Envelope {
	c.from.Seq++
	ids := message.NewIDs(c.from.Epoch, c.from.Seq*8)
	return &message.Envelope{
		ID:     ids.Next(),
		Type:   body.Type(),
		Time:   time.Now(),
		Domain: c.w.domain,
		From:   c.from,
		Body:   body,
	}
}

func (c *client) publish(to message.Target, body message.Body) *message.Envelope {
	c.w.t.Helper()
	msg := c.newMessage(body)
	if err := c.Publish(to, msg); err != nil {
		c.w.t.Fatalf("publish: %v", err)
	}
	return msg
}

// sendText sends a text, which the receiver can check with expectTexts.
func (c *client) sendText(to message.Target, text string) {
	c.w.t.Helper()
	c.publish(to, &message.Ping{Text: text, Nonce: "n"})
}

// expectTexts waits until exactly these texts have been delivered, in this order.
func (c *client) expectTexts(texts ...string) {
	c.w.t.Helper()
	c.Wait("the texts "+strings.Join(texts, ", "), func(e *Heard) bool { return len(e.Texts()) >= len(texts) })
	if got := c.Heard().Texts(); strings.Join(got, "|") != strings.Join(texts, "|") {
		c.w.t.Errorf("%v heard %q, want %q", c.id, got, texts)
	}
}
