// Package brokertest tests whether an AMQP 0-9-1 broker has the features that Roboconf needs.
//
// RabbitMQ is the reference, so all checks expect its behaviour. Most checks use amqp091-go. Where that library
// prevents invalid requests, they send their own frames.
package brokertest

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
)

// Server is a broker under test, with the operations that the tests need.
type Server struct {
	Address        string // host:port, without TLS
	User, Password string // the credentials of an administrator
	// Restart stops the broker in an orderly way and starts it again at the same address. It is called after all
	// other checks.
	Restart func(testing.TB)
	// Users manages the accounts.
	Users Users
	// TLS returns the same broker, or another one with the same settings, with TLS. It is called once.
	TLS func(testing.TB, Certificates) Secured
	// Block makes the broker run out of memory until release is called. It is called after all checks that publish.
	Block func(testing.TB) (release func())
	// Quorum says that the broker supports quorum queues.
	Quorum bool
}

// Users manages the accounts of a broker.
type Users interface {
	Ensure(ctx context.Context, a Account) error
	Remove(ctx context.Context, name string) error
}

// Account is an account with its permissions: regular expressions that must match whole names of queues and
// exchanges.
type Account struct {
	Name, Password         string
	Configure, Write, Read string
	// Keys limits the routing keys that the account may bind on the topic exchange Topic. It is a regular expression
	// for whole keys. Without Topic there is no limit.
	Topic, Keys string
}

// Secured is a broker with TLS.
type Secured struct {
	Address        string
	User, Password string
	Users          Users
}

// replyTimeout is how long a check waits for an immediate reaction. It is long because test machines may be busy.
const replyTimeout = 30 * time.Second

// check tests one feature of a broker.
type check struct {
	name string // with the number of the requirement, if it has one
	run  func(*testing.T, *bench)
}

// Run runs every check as its own test. The checks of quorum queues exist only for a server that has them.
func Run(t *testing.T, s Server) {
	t.Helper()

	b := &bench{Server: s}

	all := [][]check{
		exchangeChecks, queueChecks, limitChecks, letterChecks, publishChecks, consumeChecks,
		orderChecks, connectionChecks, frameChecks, accessChecks, killChecks,
	}

	if s.Quorum {
		all = append(all, quorumChecks)
	}

	t.Run("protocol", func(t *testing.T) {
		for _, group := range all {
			for _, c := range group {
				t.Run(c.name, func(t *testing.T) {
					t.Parallel()
					c.run(t, b)
				})
			}
		}

		t.Run("tls", func(t *testing.T) {
			t.Parallel()
			runTLS(t, b)
		})
	})

	for _, c := range lastChecks { // they affect all other clients
		t.Run(c.name, func(t *testing.T) { c.run(t, b) })
	}
}

// bench provides the helper functions of the checks.
type bench struct{ Server }

// replyContext returns a context with the deadline for immediate reactions.
func replyContext(t testing.TB) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), replyTimeout)
	t.Cleanup(cancel)
	return ctx
}

// uniqueName returns a unique name, because several test runs may use one broker.
func uniqueName(t testing.TB) string {
	t.Helper()
	return "bt." + strings.ToLower(rand.Text()[:14])
}

// dialAs connects to the broker.
func (b *bench) dialAs(user, password string) (*amqp.Connection, error) {
	return amqp.DialConfig("amqp://"+b.Address+"/", amqp.Config{
		SASL:       []amqp.Authentication{&amqp.PlainAuth{Username: user, Password: password}},
		Heartbeat:  10 * time.Second,
		Dial:       amqp.DefaultDial(replyTimeout),
		Properties: amqp.Table{"connection_name": "brokertest"},
	})
}

// connect opens a connection for the duration of a test.
func (b *bench) connect(t testing.TB) *amqp.Connection {
	t.Helper()

	conn, err := b.dialAs(b.User, b.Password)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })

	return conn
}

// openChannel opens a channel in confirm mode on a new connection.
func (b *bench) openChannel(t testing.TB) *amqp.Channel {
	t.Helper()
	return confirmChannel(t, b.connect(t))
}

// confirmChannel opens a channel in confirm mode.
func confirmChannel(t testing.TB, conn *amqp.Connection) *amqp.Channel {
	t.Helper()
	ch := plainChannel(t, conn)
	if err := ch.Confirm(false); err != nil {
		t.Fatal(err)
	}
	return ch
}

func plainChannel(t testing.TB, conn *amqp.Connection) *amqp.Channel {
	t.Helper()
	ch, err := conn.Channel()
	if err != nil {
		t.Fatal(err)
	}
	return ch
}

// declareQueue declares a durable queue for the duration of a test.
func (b *bench) declareQueue(t testing.TB, ch *amqp.Channel, args amqp.Table) string {
	t.Helper()

	name := uniqueName(t)
	b.removeAtCleanup(t, func(ch *amqp.Channel) error {
		_, err := ch.QueueDelete(name, false, false, false)
		return err
	})

	if _, err := ch.QueueDeclare(name, true, false, false, false, args); err != nil {
		t.Fatalf("declare a queue with %v: %v", args, err)
	}

	return name
}

// declareExchange declares a durable exchange for the duration of a test.
func (b *bench) declareExchange(t testing.TB, ch *amqp.Channel, kind string, args amqp.Table) string {
	t.Helper()

	name := uniqueName(t)
	b.removeAtCleanup(t, func(ch *amqp.Channel) error { return ch.ExchangeDelete(name, false, false) })
	if err := ch.ExchangeDeclare(name, kind, true, false, false, false, args); err != nil {
		t.Fatalf("declare a %s exchange with %v: %v", kind, args, err)
	}

	return name
}

// removeAtCleanup deletes an object at the end of a test. It uses its own connection, because the connection of the
// test may be closed.
func (b *bench) removeAtCleanup(t testing.TB, remove func(*amqp.Channel) error) {
	t.Cleanup(func() {
		conn, err := b.dialAs(b.User, b.Password)
		if err != nil {
			t.Errorf("clean up: %v", err)
			return
		}
		defer conn.Close()

		ch, err := conn.Channel()
		if err == nil {
			err = remove(ch)
		}
		if err != nil && replyCode(err) != amqp.NotFound {
			t.Errorf("clean up: %v", err)
		}
	})
}

// bindQueue binds a queue to an exchange.
func bindQueue(t testing.TB, ch *amqp.Channel, queue, key, exchange string, args amqp.Table) {
	t.Helper()
	if err := ch.QueueBind(queue, key, exchange, false, args); err != nil {
		t.Fatal(err)
	}
}

// publishConfirmed publishes a message, and returns true if the broker has confirmed it.
func publishConfirmed(t testing.TB, ch *amqp.Channel, exchange, key string, msg amqp.Publishing) (taken bool) {
	t.Helper()

	confirm, err := ch.PublishWithDeferredConfirmWithContext(replyContext(t), exchange, key, false, false, msg)
	if err != nil {
		t.Fatal(err)
	}

	taken, err = confirm.WaitContext(replyContext(t))
	if err != nil {
		t.Fatalf("no confirm came: %v", err)
	}

	return taken
}

// publishTexts publishes texts to a queue and waits for each confirmation.
func publishTexts(t testing.TB, ch *amqp.Channel, queue string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !publishConfirmed(t, ch, "", queue, amqp.Publishing{Body: []byte(text), DeliveryMode: amqp.Persistent}) {
			t.Fatalf("the broker refuses %q", text)
		}
	}
}

// consume starts a consumer whose deliveries must be acknowledged.
func consume(t testing.TB, ch *amqp.Channel, queue string) <-chan amqp.Delivery {
	t.Helper()
	deliveries, err := ch.ConsumeWithContext(t.Context(), queue, "", false, false, false, false, nil)
	if err != nil {
		t.Fatal(err)
	}
	return deliveries
}

// nextDelivery returns the next delivery.
func nextDelivery(t testing.TB, deliveries <-chan amqp.Delivery) amqp.Delivery {
	t.Helper()

	late := time.NewTimer(replyTimeout)
	defer late.Stop()

	select {
	case d, ok := <-deliveries:
		if !ok {
			t.Fatal("the consumer was ended instead of given a message")
		}
		return d
	case <-late.C:
		t.Fatal("no delivery came")
	}

	panic("unreachable")
}

// expectDeliveries receives deliveries and compares their bodies, without acknowledging them.
func expectDeliveries(
	t testing.TB, deliveries <-chan amqp.Delivery, redelivered bool, texts ...string,
) []amqp.Delivery {
	t.Helper()

	var got []amqp.Delivery
	for _, want := range texts {
		d := nextDelivery(t, deliveries)
		if string(d.Body) != want || d.Redelivered != redelivered {
			t.Errorf("got %q (redelivered %v), want %q (%v)", d.Body, d.Redelivered, want, redelivered)
		}
		got = append(got, d)
	}

	return got
}

// drainQueue returns the bodies of all waiting messages in a queue and acknowledges them.
func drainQueue(t testing.TB, ch *amqp.Channel, queue string) []string {
	t.Helper()

	var texts []string
	for {
		d, ok, err := ch.Get(queue, true)
		if err != nil {
			t.Fatal(err)
		}
		if !ok {
			return texts
		}
		texts = append(texts, string(d.Body))
	}
}

// countReady returns how many messages wait in a queue.
func countReady(t testing.TB, ch *amqp.Channel, queue string) int {
	t.Helper()
	q, err := ch.QueueDeclarePassive(queue, true, false, false, false, nil)
	if err != nil {
		t.Fatal(err)
	}
	return q.Messages
}

// replyCode returns the reply code in an error, or 0 if there is none.
func replyCode(err error) int {
	var refused *amqp.Error
	if errors.As(err, &refused) {
		return refused.Code
	}
	return 0
}

// expectReplyCode checks the reply code of an error.
func expectReplyCode(t testing.TB, what string, err error, want int) {
	t.Helper()
	if err == nil || replyCode(err) != want {
		t.Errorf("%s: %v, want the error %d", what, err, want)
	}
}

// expectClosed waits until the broker has closed a connection or a channel, and checks the reply code.
func expectClosed(t testing.TB, what string, closed <-chan *amqp.Error, want int) {
	t.Helper()

	select {
	case err, ok := <-closed:
		if !ok || err == nil || err.Code != want {
			t.Errorf("%s is closed with %v, want %d", what, err, want)
		}
	case <-replyContext(t).Done():
		t.Errorf("%s is not closed", what)
	}
}

// expectAlive checks that a connection still works.
func expectAlive(t testing.TB, conn *amqp.Connection) {
	t.Helper()

	ch, err := conn.Channel()
	if err != nil {
		t.Errorf("the connection is gone: %v", err)
		return
	}

	if err := ch.Close(); err != nil {
		t.Error(err)
	}
}

// isQueueDeleted reports whether a queue does not exist any more.
func (b *bench) isQueueDeleted(t testing.TB, queue string) bool {
	t.Helper()
	ch := plainChannel(t, b.connect(t))
	_, err := ch.QueueDeclarePassive(queue, true, false, false, false, nil)
	return replyCode(err) == amqp.NotFound
}

// clientTLS returns the TLS settings of a client.
func clientTLS(roots []byte, name string) (*tls.Config, error) {
	pool, err := certPool(roots)
	if err != nil {
		return nil, err
	}
	return &tls.Config{RootCAs: pool, ServerName: name, MinVersion: tls.VersionTLS12}, nil
}

func sprintf(format string, args ...any) string { return fmt.Sprintf(format, args...) }

// cleanupContext returns a context for cleanup functions, because the context of the test has ended by then.
func cleanupContext(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), replyTimeout)
	t.Cleanup(cancel)
	return ctx
}
