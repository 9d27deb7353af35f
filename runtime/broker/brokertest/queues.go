package brokertest

import (
	"slices"
	"strings"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/internal/testing/wait"
)

var queueChecks = []check{
	{"queue: passive tells messages, consumers; refuses what is not there", checkQueuePassive},
	{"queue: an equal declaration is harmless, another one is refused (15.2)", checkQueueInequivalent},
	{"queue: exclusive is its connection's alone, goes with it", checkQueueExclusive},
	{"queue: auto-delete goes with the last consumer", checkQueueAutoDelete},
	{"queue: the server finds a name, an empty one means the last", checkQueueServerNamed},
	{"queue: names of 255 bytes, with blanks, dots, wildcards (15.1)", checkQueueNames},
	{"queue: delete if unused, if empty; tells how many; twice (15.2)", checkQueueDelete},
	{"queue: purge tells how many, leaves what is out", checkQueuePurge},
	{"queue: arguments of a wrong type are refused", checkQueueArguments},
	{"queue: of type classic, by name (MS-70)", checkQueueClassic},
	{"get: tells what is left, an empty queue says so", checkBasicGet},
}

// checkQueuePassive verifies that a passive declaration reports the numbers of ready messages and of consumers, and
// fails with NOT_FOUND for a missing queue.
func checkQueuePassive(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	q := b.declareQueue(t, ch, nil)
	publishTexts(t, ch, q, "1", "2", "3")

	got, err := ch.QueueDeclarePassive(q, true, false, false, false, nil)
	if err != nil || got.Name != q || got.Messages != 3 || got.Consumers != 0 {
		t.Errorf("got %+v, %v", got, err)
	}

	deliveries := consume(t, ch, q)
	expectDeliveries(t, deliveries, false, "1", "2", "3")

	got, err = ch.QueueDeclarePassive(q, true, false, false, false, nil)
	if err != nil || got.Messages != 0 || got.Consumers != 1 {
		t.Errorf("with a consumer that holds all: %+v, %v", got, err)
	}

	_, err = ch.QueueDeclarePassive(uniqueName(t), true, false, false, false, nil)
	expectReplyCode(t, "a missing queue", err, amqp.NotFound)
	expectAlive(t, conn)
}

// checkQueueInequivalent verifies that a queue can be declared again only with the same flags and arguments. The width
// of an integer argument may differ.
func checkQueueInequivalent(t *testing.T, b *bench) {
	conn := b.connect(t)

	args := amqp.Table{
		"x-max-length-bytes":       int64(64 << 20),
		"x-overflow":               "reject-publish",
		"x-single-active-consumer": true,
		"x-dead-letter-exchange":   "d",
	}

	q := b.declareQueue(t, confirmChannel(t, conn), args)

	with := func(key string, value any) amqp.Table {
		other := amqp.Table{}
		for k, v := range args {
			other[k] = v
		}

		other[key] = value
		if value == nil {
			delete(other, key)
		}

		return other
	}

	for _, c := range []struct {
		what                string
		durable, autoDelete bool
		args                amqp.Table
		want                int
	}{
		{"the same", true, false, args, 0},
		{"the same number in another width", true, false, with("x-max-length-bytes", int32(64<<20)), 0},
		{"not durable", false, false, args, amqp.PreconditionFailed},
		{"auto-delete", true, true, args, amqp.PreconditionFailed},
		{"no arguments", true, false, nil, amqp.PreconditionFailed},
		{"another limit", true, false, with("x-max-length-bytes", int64(1)), amqp.PreconditionFailed},
		{"another overflow", true, false, with("x-overflow", "drop-head"), amqp.PreconditionFailed},
		{"more consumers", true, false, with("x-single-active-consumer", nil), amqp.PreconditionFailed},
		{"another dead letter exchange", true, false, with("x-dead-letter-exchange", "e"), amqp.PreconditionFailed},
		{"one argument more", true, false, with("x-expires", int32(3600000)), amqp.PreconditionFailed},
	} {
		_, err := plainChannel(t, conn).QueueDeclare(q, c.durable, c.autoDelete, false, false, c.args)
		if replyCode(err) != c.want || (c.want == 0) != (err == nil) {
			t.Errorf("%s: %v, want %d", c.what, err, c.want)
		}
	}

	expectAlive(t, conn)
}

// checkQueueExclusive verifies that other connections cannot use an exclusive queue, and that the queue is deleted when
// its connection closes.
func checkQueueExclusive(t *testing.T, b *bench) {
	owner := b.connect(t)
	ch := confirmChannel(t, owner)
	q := uniqueName(t)
	if _, err := ch.QueueDeclare(q, false, false, true, false, nil); err != nil {
		t.Fatal(err)
	}

	publishTexts(t, ch, q, "mine")
	other := b.connect(t)
	_, err := plainChannel(t, other).QueueDeclarePassive(q, false, false, true, false, nil)
	expectReplyCode(t, "another connection asks", err, amqp.ResourceLocked)
	_, err = plainChannel(t, other).Consume(q, "", true, false, false, false, nil)
	expectReplyCode(t, "another connection consumes", err, amqp.ResourceLocked)

	_, err = plainChannel(t, other).QueueDelete(q, false, false, false)
	expectReplyCode(t, "another connection deletes", err, amqp.ResourceLocked)
	if _, err := plainChannel(t, owner).QueueDeclarePassive(q, false, false, true, false, nil); err != nil {
		t.Errorf("another channel of the owner: %v", err)
	}

	if err := owner.Close(); err != nil {
		t.Fatal(err)
	}

	wait.True(t, "the queue goes with its connection", func() bool { return b.isQueueDeleted(t, q) })
}

// checkQueueAutoDelete verifies that an auto-delete queue stays until it has had a consumer, and is deleted with its
// last consumer.
func checkQueueAutoDelete(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	q := uniqueName(t)
	if _, err := ch.QueueDeclare(q, true, true, false, false, nil); err != nil {
		t.Fatal(err)
	}

	if b.isQueueDeleted(t, q) {
		t.Error("it does not wait for a first consumer")
	}

	first := plainChannel(t, conn)
	second := plainChannel(t, conn)
	for i, ch := range []*amqp.Channel{first, second} {
		if _, err := ch.Consume(q, sprintf("c%d", i), false, false, false, false, nil); err != nil {
			t.Fatal(err)
		}
	}

	if err := first.Cancel("c0", false); err != nil {
		t.Fatal(err)
	}

	if b.isQueueDeleted(t, q) {
		t.Error("it does not wait for the last consumer")
	}

	if err := second.Close(); err != nil {
		t.Fatal(err)
	}

	wait.True(t, "the queue goes with its last consumer", func() bool { return b.isQueueDeleted(t, q) })
}

// checkQueueServerNamed verifies that the broker generates unique names for queues that are declared without one, and
// that an empty name then refers to the last queue that the channel has declared.
func checkQueueServerNamed(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	x := b.declareExchange(t, ch, "fanout", nil)
	names := map[string]bool{}
	for range 3 {
		q, err := ch.QueueDeclare("", false, true, true, false, nil)
		if err != nil || !strings.HasPrefix(q.Name, "amq.gen-") || names[q.Name] {
			t.Fatalf("the server's name is %q, %v", q.Name, err)
		}
		names[q.Name] = true
	}
	last := consumeAck(t, ch, "") // an empty name means the last declared queue
	bindQueue(t, ch, "", "", x, nil)
	publishConfirmed(t, ch, x, "", amqp.Publishing{Body: []byte("to the last")})
	expectDeliveries(t, last, false, "to the last")

	conn := b.connect(t)
	_, err := plainChannel(t, conn).QueuePurge("", false)
	if err == nil {
		t.Error("an empty name before any declaration is taken")
	}
}

func consumeAck(t *testing.T, ch *amqp.Channel, queue string) <-chan amqp.Delivery {
	t.Helper()
	deliveries, err := ch.Consume(queue, "", true, false, false, false, nil)
	if err != nil {
		t.Fatal(err)
	}
	return deliveries
}

// checkQueueNames verifies that queue names work with 255 bytes, spaces, wildcards and characters outside of ASCII.
func checkQueueNames(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	head := uniqueName(t)
	for _, name := range []string{
		head + strings.Repeat("x", 255-len(head)), head + " a b", head + ".*.#", head + "%2F/é",
	} {
		b.removeAtCleanup(t, func(ch *amqp.Channel) error {
			_, err := ch.QueueDelete(name, false, false, false)
			return err
		})

		q, err := ch.QueueDeclare(name, true, false, false, false, nil)
		if err != nil || q.Name != name {
			t.Fatalf("declared %q: %q, %v", name, q.Name, err)
		}

		publishTexts(t, ch, name, name)

		if got := drainQueue(t, ch, name); !slices.Equal(got, []string{name}) {
			t.Errorf("got %q", got)
		}
	}
}

// checkQueueDelete verifies the conditions if-empty and if-unused, that a deletion reports the number of messages, and
// that deleting a missing queue succeeds.
func checkQueueDelete(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	q := b.declareQueue(t, ch, nil)
	publishTexts(t, ch, q, "1", "2")
	_, err := plainChannel(t, conn).QueueDelete(q, false, true, false)
	expectReplyCode(t, "delete if empty", err, amqp.PreconditionFailed)

	consumer := plainChannel(t, conn)
	if err := consumer.Qos(1, 0, false); err != nil {
		t.Fatal(err)
	}

	expectDeliveries(t, consume(t, consumer, q), false, "1")
	_, err = plainChannel(t, conn).QueueDelete(q, true, false, false)
	expectReplyCode(t, "delete if unused", err, amqp.PreconditionFailed)
	if err := consumer.Close(); err != nil { // its message is requeued
		t.Fatal(err)
	}

	wait.True(t, "both messages are there again", func() bool { return countReady(t, ch, q) == 2 })

	if n, err := ch.QueueDelete(q, true, false, false); n != 2 || err != nil {
		t.Errorf("deleted with %d messages, %v", n, err)
	}

	if n, err := ch.QueueDelete(q, false, false, false); n != 0 || err != nil {
		t.Errorf("deleted twice: %d, %v", n, err)
	}
}

// checkQueuePurge verifies that a purge removes and counts the ready messages, but leaves the unacknowledged ones.
func checkQueuePurge(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, nil)
	publishTexts(t, ch, q, "1", "2", "3")

	d, ok, err := ch.Get(q, false)
	if err != nil || !ok {
		t.Fatal(ok, err)
	}

	if n, err := ch.QueuePurge(q, false); n != 2 || err != nil {
		t.Errorf("purged %d, %v; want 2: one is out", n, err)
	}

	if err := d.Nack(false, true); err != nil {
		t.Fatal(err)
	}

	wait.True(t, "what was out is back", func() bool { return countReady(t, ch, q) == 1 })

	if got := drainQueue(t, ch, q); !slices.Equal(got, []string{"1"}) {
		t.Errorf("left: %q", got)
	}
}

// checkQueueArguments verifies that declaring a queue with an invalid argument fails with PRECONDITION_FAILED.
func checkQueueArguments(t *testing.T, b *bench) {
	conn := b.connect(t)
	for _, args := range []amqp.Table{
		{"x-message-ttl": "soon"},
		{"x-message-ttl": int32(-1)},
		{"x-expires": int32(0)},
		{"x-max-length": int32(-1)},
		{"x-max-length-bytes": "many"},
		{"x-overflow": "explode"},
		{"x-dead-letter-exchange": int32(1)},
		{"x-dead-letter-routing-key": "without an exchange"},
		{"x-single-active-consumer": "yes"},
		{"x-queue-type": "no-such-type"},
	} {
		q := uniqueName(t)
		_, err := plainChannel(t, conn).QueueDeclare(q, true, false, false, false, args)
		if err == nil {
			b.removeAtCleanup(t, func(ch *amqp.Channel) error {
				_, err := ch.QueueDelete(q, false, false, false)
				return err
			})
		}
		expectReplyCode(t, sprintf("a queue with %v", args), err, amqp.PreconditionFailed)
	}

	expectAlive(t, conn)
}

func checkQueueClassic(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, amqp.Table{"x-queue-type": "classic"})
	publishTexts(t, ch, q, "1")
	if got := drainQueue(t, ch, q); !slices.Equal(got, []string{"1"}) {
		t.Errorf("got %q", got)
	}
}

// checkBasicGet verifies that basic.get returns the messages in order with the number of remaining ones, returns
// nothing for an empty queue, and fails for a missing queue.
func checkBasicGet(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	q := b.declareQueue(t, ch, nil)
	if _, ok, err := ch.Get(q, false); ok || err != nil {
		t.Errorf("an empty queue gives %v, %v", ok, err)
	}

	publishTexts(t, ch, q, "1", "2", "3")

	for i, want := range []string{"1", "2", "3"} {
		d, ok, err := ch.Get(q, false)
		if err != nil || !ok || string(d.Body) != want || int(d.MessageCount) != 2-i ||
			d.Redelivered || d.RoutingKey != q || d.Exchange != "" {
			t.Errorf("got %q, %d left, %v, %v", d.Body, d.MessageCount, ok, err)
		}

		if err := d.Ack(false); err != nil {
			t.Fatal(err)
		}
	}

	_, _, err := ch.Get(uniqueName(t), false)
	expectReplyCode(t, "a missing queue", err, amqp.NotFound)
	expectAlive(t, conn)
}
