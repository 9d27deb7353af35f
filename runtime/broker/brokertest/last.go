package brokertest

import (
	"slices"
	"strconv"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/internal/testing/wait"
)

// lastChecks affect every client of a broker.
var lastChecks = []check{
	{"blocked: publishers are told, wait, are told again (15.5)", checkBlockedPublishers},
	{"restart: what is durable survives, in order; what is not does not (MS-70)", checkRestart},
}

// checkBlockedPublishers blocks the broker, and verifies that it notifies the publisher and withholds confirmations
// while it still serves consumers. After the release, all messages must be confirmed and delivered.
func checkBlockedPublishers(t *testing.T, b *bench) {
	conn := b.connect(t)
	told := conn.NotifyBlocked(make(chan amqp.Blocking, 4))
	ch := confirmChannel(t, conn)
	q := b.declareQueue(t, ch, nil)
	publishTexts(t, ch, q, "before")

	release := b.Block(t)
	defer release()

	var sent []string
	var confirms []*amqp.DeferredConfirmation
	publish := func() {
		t.Helper()

		body := strconv.Itoa(len(sent))
		c, err := ch.PublishWithDeferredConfirmWithContext(replyContext(t),
			"", q, false, false, amqp.Publishing{Body: []byte(body)})
		if err != nil {
			t.Fatal(err)
		}

		sent = append(sent, body)
		confirms = append(confirms, c)
	}

	// RabbitMQ blocks a connection at the first message that arrives after the alarm has reached that connection. It
	// accepts the messages before.
	wait.True(t, "the broker says that it is blocked", func() bool {
		publish()

		select {
		case got := <-told:
			if !got.Active || got.Reason == "" {
				t.Fatalf("the broker says %+v", got)
			}
			return true
		default:
			return false
		}
	})

	publish()

	// Consumers are not blocked, because their acknowledgements free memory.
	reader := plainChannel(t, b.connect(t))
	deliveries := consume(t, reader, q)
	expectDeliveries(t, deliveries, false, "before")

	select {
	case <-confirms[len(confirms)-1].Done():
		t.Error("a blocked broker confirms")
	default:
	}

	release()

	select {
	case got := <-told:
		if got.Active {
			t.Fatalf("the broker says %+v", got)
		}
	case <-replyContext(t).Done():
		t.Fatal("the broker does not say that it accepts messages again")
	}

	for _, c := range confirms {
		if ok, err := c.WaitContext(replyContext(t)); !ok || err != nil {
			t.Errorf("afterwards: %v, %v", ok, err)
		}
	}

	expectDeliveries(t, deliveries, false, sent...)
}

// checkRestart restarts the broker, and verifies that durable queues, their arguments, their bindings and their
// messages survive in order, while an exchange that is not durable disappears.
func checkRestart(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	x, q, dlx, letters := b.declareAgentObjects(t, ch)
	passing := uniqueName(t)
	if err := ch.ExchangeDeclare(passing, "topic", false, false, false, false, nil); err != nil {
		t.Fatal(err)
	}
	sendOfEachKind(t, ch, x)
	d, ok, err := ch.Get(q, false)
	if err != nil || !ok || string(d.Body) != "held" {
		t.Fatal(ok, err)
	}
	var account Account
	if b.Users != nil {
		account = Account{Name: uniqueName(t), Password: uniqueName(t), Configure: ".*", Write: ".*", Read: ".*"}
		if err := b.Users.Ensure(replyContext(t), account); err != nil {
			t.Fatal(err)
		}
	}
	closed := conn.NotifyClose(make(chan *amqp.Error, 1))
	b.Restart(t)
	expectClosed(t, "a connection to a broker that stops", closed, amqp.ConnectionForced)

	conn = b.connect(t)
	ch = confirmChannel(t, conn)
	held, ok, err := ch.Get(q, true)
	if err != nil || !ok || string(held.Body) != "held" || !held.Redelivered ||
		held.Headers["n"] != int32(1) || held.MessageId != "held" {
		t.Errorf("what was out is %q, redelivered %v, %v, %v", held.Body, held.Redelivered, ok, err)
	}
	if got := drainQueue(t, ch, q); !slices.Equal(got, []string{"1", "2", "3"}) {
		t.Errorf("the queue holds %q", got)
	}
	wait.True(t, "what expired is a dead letter", func() bool {
		return slices.Contains(drainQueue(t, ch, letters), "expires")
	})
	publishTexts(t, ch, q, "new")
	if _, err := ch.QueueDeclare(q, true, false, false, false, agentQueueArguments(dlx)); err != nil {
		t.Errorf("the arguments of the queue are others: %v", err)
	}
	publishConfirmed(t, confirmChannel(t, conn), x, "k.2", amqp.Publishing{Body: []byte("bound")})
	if got := drainQueue(t, confirmChannel(t, conn), q); !slices.Equal(got, []string{"new", "bound"}) {
		t.Errorf("got %q", got)
	}
	err = plainChannel(t, conn).ExchangeDeclarePassive(passing, "topic", false, false, false, false, nil)
	expectReplyCode(t, "an exchange that is not durable", err, amqp.NotFound)
	if b.Users != nil {
		if err := b.Users.Remove(replyContext(t), account.Name); err != nil {
			t.Error(err)
		}
	}
}

// sendOfEachKind publishes messages that must survive a restart, and others that must not.
func sendOfEachKind(t *testing.T, ch *amqp.Channel, x string) {
	t.Helper()

	for _, body := range []string{"held", "1", "passing", "2", "expires", "3"} {
		msg := amqp.Publishing{
			Body:         []byte(body),
			DeliveryMode: amqp.Persistent,
			Headers:      amqp.Table{"n": int32(1)},
			MessageId:    body,
		}

		switch body {
		case "passing":
			msg.DeliveryMode = amqp.Transient
		case "expires":
			msg.Expiration = "1"
		}

		publishConfirmed(t, ch, x, "k.1", msg)
	}
}

func agentQueueArguments(dlx string) amqp.Table {
	return amqp.Table{
		"x-dead-letter-exchange":   dlx,
		"x-single-active-consumer": true,
		"x-max-length-bytes":       int64(64 << 20),
		"x-overflow":               "reject-publish",
	}
}

// declareAgentObjects declares the same objects as the agents, namely an exchange that is bound to a queue with dead
// letters.
func (b *bench) declareAgentObjects(t *testing.T, ch *amqp.Channel) (x, q, dlx, letters string) {
	t.Helper()

	dlx = b.declareExchange(t, ch, "topic", nil)
	letters = b.declareQueue(t, ch, nil)
	bindQueue(t, ch, letters, "#", dlx, nil)
	x = b.declareExchange(t, ch, "topic", nil)
	q = b.declareQueue(t, ch, agentQueueArguments(dlx))
	bindQueue(t, ch, q, "k.*", x, nil)

	return x, q, dlx, letters
}
