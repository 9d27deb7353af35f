package brokertest

import (
	"slices"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/internal/testing/wait"
)

var limitChecks = []check{
	{"limit: a queue that rejects when full nacks, takes again later (MS-70)", checkLimitReject},
	{"limit: by bytes, too (MS-70)", checkLimitBytes},
	{"limit: drop-head gives up the oldest", checkLimitDropHead},
	{"expiry: of messages, by queue", checkExpiryQueue},
	{"expiry: of one message (15.3)", checkExpiryMessage},
	{"expiry: an expiration that is no number is refused", checkInvalidExpiration},
	{"expiry: of a queue that nobody uses (MS-70)", checkExpiryUnused},
}

var quorumChecks = []check{
	{"dead letters: after five deliveries of a quorum queue (MS-70)", checkDeadLetterDeliveryLimit},
}

var letterChecks = []check{
	{"dead letters: rejected, with x-death, headers kept (MS-74)", checkDeadLetterRejected},
	{"dead letters: expired, over a limit, each with its reason", checkDeadLetterReasons},
	{"dead letters: with a routing key of their own; twice counts two", checkDeadLetterKey},
	{"dead letters: an exchange that is missing drops them", checkDeadLetterMissingExchange},
}

// checkLimitReject verifies that a full queue with the overflow mode reject-publish refuses new messages until it has
// room again.
func checkLimitReject(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, amqp.Table{"x-max-length": int32(3), "x-overflow": "reject-publish"})
	publishTexts(t, ch, q, "1", "2", "3")
	if publishConfirmed(t, ch, "", q, amqp.Publishing{Body: []byte("4")}) {
		t.Error("a full queue takes a fourth message")
	}

	if _, ok, err := ch.Get(q, true); !ok || err != nil {
		t.Fatal(ok, err)
	}

	wait.True(t, "a queue with room takes a message", func() bool {
		return publishConfirmed(t, ch, "", q, amqp.Publishing{Body: []byte("5")})
	})

	if got := drainQueue(t, ch, q); !slices.Equal(got, []string{"2", "3", "5"}) {
		t.Errorf("it holds %q", got)
	}
}

func checkLimitBytes(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, amqp.Table{"x-max-length-bytes": int64(4000), "x-overflow": "reject-publish"})
	taken := 0
	for range 10 {
		if publishConfirmed(t, ch, "", q, amqp.Publishing{Body: make([]byte, 1000)}) {
			taken++
		}
	}

	// RabbitMQ compares the total size before it accepts a message, so the last one may exceed the limit.
	if got := len(drainQueue(t, ch, q)); got != taken || got < 4 || got > 5 {
		t.Errorf("of 10 messages of 1000 bytes a queue for 4000 takes %d, holds %d", taken, got)
	}
}

func checkLimitDropHead(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, amqp.Table{"x-max-length": int32(2)})
	publishTexts(t, ch, q, "1", "2", "3", "4") // all are confirmed
	if got := drainQueue(t, ch, q); !slices.Equal(got, []string{"3", "4"}) {
		t.Errorf("it holds %q", got)
	}
}

func checkExpiryQueue(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, amqp.Table{"x-message-ttl": int32(150)})
	publishTexts(t, ch, q, "1", "2")
	wait.True(t, "both messages are gone", func() bool { return countReady(t, ch, q) == 0 })

	if got := drainQueue(t, ch, q); len(got) != 0 {
		t.Errorf("it gives %q", got)
	}
}

// checkExpiryMessage verifies that a queue drops a message after the message's own expiration time, and keeps the other
// messages.
func checkExpiryMessage(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, nil)
	publishConfirmed(t, ch, "", q, amqp.Publishing{Body: []byte("short"), Expiration: "100"})
	publishConfirmed(t, ch, "", q, amqp.Publishing{Body: []byte("long"), Expiration: "3600000"})
	publishTexts(t, ch, q, "for ever")
	wait.True(t, "one message is gone", func() bool { return countReady(t, ch, q) == 2 })

	if got := drainQueue(t, ch, q); !slices.Equal(got, []string{"long", "for ever"}) {
		t.Errorf("it gives %q", got)
	}

	// A message with a TTL of zero is delivered immediately or dropped.
	publishConfirmed(t, ch, "", q, amqp.Publishing{Body: []byte("now"), Expiration: "0"})

	if got := drainQueue(t, ch, q); len(got) != 0 {
		t.Errorf("it keeps %q", got)
	}
}

func checkInvalidExpiration(t *testing.T, b *bench) {
	conn := b.connect(t)
	for _, expiration := range []string{"soon", "-1", "1.5"} {
		ch := confirmChannel(t, conn)
		closed := ch.NotifyClose(make(chan *amqp.Error, 1))
		if err := ch.PublishWithContext(replyContext(t), "", "anything", false,
			false, amqp.Publishing{Expiration: expiration}); err != nil {
			t.Fatal(err)
		}
		expectClosed(t, "the expiration "+expiration, closed, amqp.PreconditionFailed)
	}

	expectAlive(t, conn)
}

// checkExpiryUnused verifies that a queue with x-expires is deleted if it has no consumer, even while messages are
// published to it, and stays if it has one.
func checkExpiryUnused(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	used := b.declareQueue(t, ch, amqp.Table{"x-expires": int32(300)})
	consume(t, ch, used)
	unused := b.declareQueue(t, ch, amqp.Table{"x-expires": int32(300)})
	publishTexts(t, ch, unused, "does not keep it")

	returned := ch.NotifyReturn(make(chan amqp.Return, 1000))
	wait.True(t, "the queue without a consumer goes", func() bool {
		// A request for the queue counts as use; publishing to it does not.
		c, err := ch.PublishWithDeferredConfirmWithContext(replyContext(t), "", unused, true, false, amqp.Publishing{})
		if err != nil {
			t.Fatal(err)
		}

		if _, err := c.WaitContext(replyContext(t)); err != nil {
			t.Fatal(err)
		}

		return len(returned) > 0
	})

	if b.isQueueDeleted(t, used) {
		t.Error("a queue with a consumer is gone")
	}
}

// declareWithDeadLetters declares a queue whose dead letters go to another one.
func declareWithDeadLetters(
	t *testing.T, b *bench, ch *amqp.Channel, args amqp.Table,
) (queue, exchange, letters string) {
	t.Helper()

	exchange = b.declareExchange(t, ch, "topic", nil)
	letters = b.declareQueue(t, ch, nil)
	bindQueue(t, ch, letters, "#", exchange, nil)

	all := amqp.Table{"x-dead-letter-exchange": exchange}
	for k, v := range args {
		all[k] = v
	}

	return b.declareQueue(t, ch, all), exchange, letters
}

// deathEntry returns entry i of the x-death header of a delivery.
func deathEntry(t *testing.T, d amqp.Delivery, i int) amqp.Table {
	t.Helper()

	deaths, ok := d.Headers["x-death"].([]any)
	if !ok || len(deaths) <= i {
		t.Fatalf("x-death is %#v", d.Headers["x-death"])
	}

	entry, ok := deaths[i].(amqp.Table)
	if !ok {
		t.Fatalf("x-death has %#v", deaths[i])
	}

	return entry
}

// checkDeadLetterRejected verifies that a message that is rejected without requeueing reaches the dead letter exchange
// with its properties, and with the x-death and x-first-death headers.
func checkDeadLetterRejected(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q, dlx, letters := declareWithDeadLetters(t, b, ch, nil)
	deliveries := consume(t, ch, letters)
	for _, how := range []string{"nack", "reject", "nack of several"} {
		msg := amqp.Publishing{
			Body:         []byte(how),
			MessageId:    "id-1",
			ContentType:  "application/json",
			DeliveryMode: amqp.Persistent,
			Headers:      amqp.Table{"mine": "kept"},
		}

		publishConfirmed(t, ch, "", q, msg)

		d, ok, err := ch.Get(q, false)
		if err != nil || !ok {
			t.Fatal(ok, err)
		}

		switch how {
		case "nack":
			err = d.Nack(false, false)
		case "reject":
			err = d.Reject(false)
		default:
			err = d.Nack(true, false)
		}

		if err != nil {
			t.Fatal(err)
		}

		got := nextDelivery(t, deliveries)
		if string(got.Body) != how || got.MessageId != "id-1" ||
			got.ContentType != "application/json" || got.Headers["mine"] != "kept" || got.Redelivered {
			t.Errorf("%s: the letter is %+v", how, got)
		}

		if got.Exchange != dlx || got.RoutingKey != q {
			t.Errorf("%s: it came through %q with the key %q", how, got.Exchange, got.RoutingKey)
		}

		entry := deathEntry(t, got, 0)
		keys, _ := entry["routing-keys"].([]any)
		_, timed := entry["time"].(time.Time)
		if entry["queue"] != q || entry["reason"] != "rejected" || entry["exchange"] != "" ||
			entry["count"] != int64(1) || !timed || len(keys) != 1 || keys[0] != q {
			t.Errorf("%s: x-death is %#v", how, entry)
		}

		for k, want := range map[string]string{
			"x-first-death-queue":    q,
			"x-first-death-reason":   "rejected",
			"x-first-death-exchange": "",
		} {
			if got.Headers[k] != want {
				t.Errorf("%s: %s is %v", how, k, got.Headers[k])
			}
		}
	}
}

// checkDeadLetterReasons verifies that expired messages and messages beyond the length limit become dead letters with
// the reasons expired and maxlen, and that a dead letter loses its expiration.
func checkDeadLetterReasons(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	for _, c := range []struct {
		reason string
		args   amqp.Table
	}{
		{"expired", amqp.Table{"x-message-ttl": int32(50)}},
		{"maxlen", amqp.Table{"x-max-length": int32(1)}},
	} {
		q, _, letters := declareWithDeadLetters(t, b, ch, c.args)
		publishTexts(t, ch, q, "old", "new")
		d := nextDelivery(t, consume(t, ch, letters))
		if entry := deathEntry(t, d, 0); string(d.Body) != "old" || entry["reason"] != c.reason || entry["queue"] != q {
			t.Errorf("%s: %q with %#v", c.reason, d.Body, entry)
		}
	}

	// The expiration is removed from a dead letter, because it would expire again.
	q, _, letters := declareWithDeadLetters(t, b, ch, nil)
	publishConfirmed(t, ch, "", q, amqp.Publishing{Body: []byte("short"), Expiration: "30"})

	d := nextDelivery(t, consume(t, ch, letters))
	if entry := deathEntry(t, d, 0); d.Expiration != "" ||
		entry["original-expiration"] != "30" || entry["reason"] != "expired" {
		t.Errorf("expiration %q, %#v", d.Expiration, entry)
	}
}

// checkDeadLetterKey verifies that x-dead-letter-routing-key replaces the routing key of a dead letter, and that a
// second rejection increases the count in its x-death header.
func checkDeadLetterKey(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q, _, letters := declareWithDeadLetters(t, b, ch, amqp.Table{"x-dead-letter-routing-key": "grave"})

	deliveries := consume(t, ch, letters)
	publishTexts(t, ch, q, "m")
	die := func(want int64) {
		t.Helper()

		d, ok, err := ch.Get(q, false)
		if err != nil || !ok {
			t.Fatal(ok, err)
		}

		if err := d.Nack(false, false); err != nil {
			t.Fatal(err)
		}

		got := nextDelivery(t, deliveries)
		if got.RoutingKey != "grave" || deathEntry(t, got, 0)["count"] != want ||
			len(got.Headers["x-death"].([]any)) != 1 {
			t.Errorf("the key is %q, x-death %#v", got.RoutingKey, got.Headers["x-death"])
		}

		if err := got.Ack(false); err != nil {
			t.Fatal(err)
		}

		// A message that a user publishes again keeps its history.
		publishConfirmed(t, ch, "", q, amqp.Publishing{Headers: got.Headers, Body: got.Body})
	}

	die(1)
	die(2)
}

// checkDeadLetterMissingExchange verifies that a rejected message is dropped without an error if the dead letter
// exchange does not exist.
func checkDeadLetterMissingExchange(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	q := b.declareQueue(t, ch, amqp.Table{"x-dead-letter-exchange": uniqueName(t)})
	publishTexts(t, ch, q, "lost", "kept")

	d, _, err := ch.Get(q, false)
	if err != nil {
		t.Fatal(err)
	}

	if err := d.Nack(false, false); err != nil {
		t.Fatal(err)
	}

	if got := drainQueue(t, ch, q); !slices.Equal(got, []string{"kept"}) {
		t.Errorf("it holds %q", got)
	}

	expectAlive(t, conn)
}

// checkDeadLetterDeliveryLimit verifies that a message of a quorum queue becomes a dead letter when it is requeued more
// often than x-delivery-limit allows.
func checkDeadLetterDeliveryLimit(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q, _, letters := declareWithDeadLetters(t, b, ch, amqp.Table{
		"x-queue-type":     "quorum",
		"x-delivery-limit": int32(5),
	})
	publishTexts(t, ch, q, "poison")

	deliveries := consume(t, ch, q)
	for i := range 6 { // once, then five redeliveries
		d := nextDelivery(t, deliveries)
		if d.Redelivered != (i > 0) {
			t.Errorf("delivery %d is marked %v", i, d.Redelivered)
		}

		if err := d.Nack(false, true); err != nil {
			t.Fatal(err)
		}
	}

	d := nextDelivery(t, consume(t, ch, letters))
	if entry := deathEntry(t, d, 0); entry["reason"] != "delivery_limit" {
		t.Errorf("x-death is %#v", entry)
	}
}
