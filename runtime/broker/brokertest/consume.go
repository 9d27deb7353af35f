package brokertest

import (
	"slices"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/internal/testing/wait"
)

var consumeChecks = []check{
	{"consume: prefetch is per consumer (MS-74)", checkPrefetch},
	{"consume: acknowledging several, all", checkAckMultiple},
	{"consume: an unknown delivery tag closes the channel", checkAckUnknown},
	{"consume: without acknowledgement nothing comes back", checkAutoAck},
	{"consume: cancel ends deliveries, leaves what is out", checkCancelConsumer},
	{"consume: a consumer is told when its queue goes (15.5)", checkCancelNotice},
	{"consume: an exclusive consumer stays alone", checkExclusiveConsumer},
	{"consume: a consumer's name is its own on a channel", checkConsumerTag},
	{"consume: several share evenly", checkRoundRobin},
	{"consume: one active at a time, hand-over in order (MS-70)", checkSingleActive},
	{"consume: an unknown queue is refused", checkConsumeUnknown},
}

var orderChecks = []check{
	{"order: closing a channel gives back what is out, marked, in order (MS-60)", checkRedeliverClose},
	{"order: a lost connection does, too (MS-60)", checkRedeliverLost},
	{"order: requeued messages go back to their places, marked", checkRequeueOrder},
	{"order: reject with requeue", checkRejectRequeue},
	{"order: recover gives everything again", checkRecover},
	{"order: of one publisher, through exchanges, over 5000 messages (MS-72)", checkFIFOOrder},
}

// checkPrefetch verifies that the prefetch limit applies to each consumer of a channel separately, and that an
// acknowledgement releases one more message.
func checkPrefetch(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	q := b.declareQueue(t, ch, nil)
	for i := range 10 {
		publishTexts(t, ch, q, sprintf("%d", i))
	}

	limited := plainChannel(t, conn)
	if err := limited.Qos(3, 0, false); err != nil {
		t.Fatal(err)
	}

	first := consume(t, limited, q)
	second := consume(t, limited, q)
	wait.True(t, "two consumers with three each leave four", func() bool { return countReady(t, ch, q) == 4 })

	var held []amqp.Delivery
	for range 3 {
		held = append(held, nextDelivery(t, first), nextDelivery(t, second))
	}

	if n := countReady(t, ch, q); n != 4 {
		t.Errorf("%d wait", n)
	}

	if err := held[0].Ack(false); err != nil {
		t.Fatal(err)
	}

	nextDelivery(t, first)
	wait.True(t, "an acknowledgement lets one more out", func() bool { return countReady(t, ch, q) == 3 })
}

// checkAckMultiple verifies that one acknowledgement can cover all deliveries up to a tag, or all deliveries with the
// tag 0, and that the others are redelivered.
func checkAckMultiple(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	q := b.declareQueue(t, ch, nil)
	publishTexts(t, ch, q, "1", "2", "3", "4", "5")

	consumer := plainChannel(t, conn)
	got := expectDeliveries(t, consume(t, consumer, q), false, "1", "2", "3", "4", "5")
	if err := got[1].Ack(true); err != nil { // 1, 2
		t.Fatal(err)
	}

	if err := got[3].Ack(false); err != nil { // 4
		t.Fatal(err)
	}

	if err := consumer.Close(); err != nil {
		t.Fatal(err)
	}

	wait.True(t, "two are back", func() bool { return countReady(t, ch, q) == 2 })
	consumer = plainChannel(t, conn)
	expectDeliveries(t, consume(t, consumer, q), true, "3", "5")
	if err := consumer.Ack(0, true); err != nil { // all
		t.Fatal(err)
	}

	if err := consumer.Close(); err != nil {
		t.Fatal(err)
	}

	if got := drainQueue(t, ch, q); len(got) != 0 {
		t.Errorf("left: %q", got)
	}
}

// checkAckUnknown verifies that acknowledging or rejecting an unknown delivery tag, or acknowledging twice, closes the
// channel but not the connection.
func checkAckUnknown(t *testing.T, b *bench) {
	conn := b.connect(t)
	setup := confirmChannel(t, conn)
	q := b.declareQueue(t, setup, nil)
	for what, reject := range map[string]func(*amqp.Channel) error{
		"ack 99":           func(ch *amqp.Channel) error { return ch.Ack(99, false) },
		"ack 99, multiple": func(ch *amqp.Channel) error { return ch.Ack(99, true) },
		"nack 99":          func(ch *amqp.Channel) error { return ch.Nack(99, false, true) },
		"reject 99":        func(ch *amqp.Channel) error { return ch.Reject(99, true) },
		"ack twice": func(ch *amqp.Channel) error {
			publishTexts(t, setup, q, "m")

			d, ok, err := ch.Get(q, false)
			if err != nil || !ok {
				t.Fatal(ok, err)
			}

			if err := d.Ack(false); err != nil {
				t.Fatal(err)
			}

			return d.Ack(false)
		},
	} {
		ch := plainChannel(t, conn)
		closed := ch.NotifyClose(make(chan *amqp.Error, 1))
		if err := reject(ch); err != nil {
			t.Fatal(err)
		}
		expectClosed(t, what, closed, amqp.PreconditionFailed)
	}

	expectAlive(t, conn)
}

// checkAutoAck verifies that a consumer with automatic acknowledgements ignores the prefetch limit, and that its
// messages are not requeued.
func checkAutoAck(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	q := b.declareQueue(t, ch, nil)
	publishTexts(t, ch, q, "1", "2")

	consumer := plainChannel(t, conn)
	if err := consumer.Qos(1, 0, false); err != nil { // must have no effect here
		t.Fatal(err)
	}

	expectDeliveries(t, consumeAck(t, consumer, q), false, "1", "2")

	if err := consumer.Close(); err != nil {
		t.Fatal(err)
	}

	if got := drainQueue(t, ch, q); len(got) != 0 {
		t.Errorf("came back: %q", got)
	}
}

// checkCancelConsumer verifies that a canceled consumer gets no more messages, but can still acknowledge the messages
// that it holds.
func checkCancelConsumer(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)

	q := b.declareQueue(t, ch, nil)
	consumer := plainChannel(t, conn)
	deliveries, err := consumer.Consume(q, "me", false, false, false, false, nil)
	if err != nil {
		t.Fatal(err)
	}

	publishTexts(t, ch, q, "out")
	held := expectDeliveries(t, deliveries, false, "out")

	for range 2 { // the second call finds no consumer
		if err := consumer.Cancel("me", false); err != nil {
			t.Fatal(err)
		}
	}

	publishTexts(t, ch, q, "later")

	if n := countReady(t, ch, q); n != 1 {
		t.Errorf("%d wait; the cancelled consumer gets messages, or has given some back", n)
	}

	if d, ok := <-deliveries; ok {
		t.Errorf("a cancelled consumer gets %q", d.Body)
	}

	if err := held[0].Ack(false); err != nil { // still allowed
		t.Fatal(err)
	}

	if err := consumer.Close(); err != nil {
		t.Fatal(err)
	}

	if got := drainQueue(t, ch, q); !slices.Equal(got, []string{"later"}) {
		t.Errorf("left: %q", got)
	}
}

// checkCancelNotice verifies that the broker cancels a consumer and notifies its client when the queue is deleted.
func checkCancelNotice(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	q := b.declareQueue(t, ch, nil)
	consumer := plainChannel(t, conn)
	told := consumer.NotifyCancel(make(chan string, 1))

	deliveries, err := consumer.Consume(q, "me", false, false, false, false, nil)
	if err != nil {
		t.Fatal(err)
	}

	if _, err := ch.QueueDelete(q, false, false, false); err != nil {
		t.Fatal(err)
	}

	select {
	case tag := <-told:
		if tag != "me" {
			t.Errorf("%q is cancelled", tag)
		}
	case <-replyContext(t).Done():
		t.Error("nobody tells the consumer")
	}

	select {
	case _, open := <-deliveries:
		if open {
			t.Error("it got a message")
		}
	case <-replyContext(t).Done():
		t.Error("the library does not end the consumer")
	}

	expectAlive(t, conn)
}

// checkExclusiveConsumer verifies that an exclusive consumer and another consumer cannot share a queue, whichever comes
// first.
func checkExclusiveConsumer(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	q := b.declareQueue(t, ch, nil)
	alone := plainChannel(t, conn)
	if _, err := alone.Consume(q, "", false, true, false, false, nil); err != nil {
		t.Fatal(err)
	}

	_, err := plainChannel(t, conn).Consume(q, "", false, false, false, false, nil)
	expectReplyCode(t, "a second consumer", err, amqp.AccessRefused)
	if err := alone.Close(); err != nil {
		t.Fatal(err)
	}

	shared := plainChannel(t, conn)
	wait.True(t, "the queue is free again", func() bool {
		if shared.IsClosed() {
			shared = plainChannel(t, conn)
		}
		_, err := shared.Consume(q, "", false, false, false, false, nil)
		return err == nil
	})

	_, err = plainChannel(t, conn).Consume(q, "", false, true, false, false, nil)
	expectReplyCode(t, "an exclusive consumer beside another", err, amqp.AccessRefused)
}

func checkConsumerTag(t *testing.T, b *bench) {
	conn := b.connect(t)
	closed := conn.NotifyClose(make(chan *amqp.Error, 1))

	q := b.declareQueue(t, confirmChannel(t, conn), nil)
	one := plainChannel(t, conn)
	two := plainChannel(t, conn)
	for _, ch := range []*amqp.Channel{one, two} { // consumer tags are unique only within a channel
		if _, err := ch.Consume(q, "me", false, false, false, false, nil); err != nil {
			t.Fatal(err)
		}
	}

	_, err := one.Consume(q, "me", false, false, false, false, nil)
	expectReplyCode(t, "a name twice", err, amqp.NotAllowed)
	expectClosed(t, "the connection", closed, amqp.NotAllowed)
}

// checkRoundRobin verifies that the consumers of a queue get equal shares of its messages.
func checkRoundRobin(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	q := b.declareQueue(t, ch, nil)
	consumers := []<-chan amqp.Delivery{
		consume(t, plainChannel(t, conn), q),
		consume(t, plainChannel(t, conn), q),
		consume(t, plainChannel(t, conn), q),
	}

	for i := range 9 {
		publishTexts(t, ch, q, sprintf("%d", i))
	}

	for i, c := range consumers {
		for range 3 {
			nextDelivery(t, c)
		}

		if len(c) != 0 {
			t.Errorf("consumer %d gets more than its share", i)
		}
	}
}

// checkSingleActive verifies that a queue with x-single-active-consumer delivers only to its first consumer, passes the
// unacknowledged messages to the next consumer when the first disconnects, and refuses an exclusive consumer.
func checkSingleActive(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	q := b.declareQueue(t, ch, amqp.Table{"x-single-active-consumer": true})
	first := b.connect(t)
	second := plainChannel(t, conn)
	one := consume(t, plainChannel(t, first), q)
	two := consume(t, second, q)

	publishTexts(t, ch, q, "1", "2", "3")
	got := expectDeliveries(t, one, false, "1", "2", "3")

	if len(two) != 0 {
		t.Error("the second gets messages beside the first")
	}

	if err := got[0].Ack(false); err != nil {
		t.Fatal(err)
	}

	if err := first.Close(); err != nil {
		t.Fatal(err)
	}

	expectDeliveries(t, two, true, "2", "3")
	publishTexts(t, ch, q, "4")
	expectDeliveries(t, two, false, "4")

	// It conflicts with an exclusive consumer.
	_, err := plainChannel(t, conn).Consume(q, "", false, true, false, false, nil)
	expectReplyCode(t, "an exclusive consumer", err, amqp.AccessRefused)
}

func checkConsumeUnknown(t *testing.T, b *bench) {
	conn := b.connect(t)
	_, err := plainChannel(t, conn).Consume(uniqueName(t), "", false, false, false, false, nil)
	expectReplyCode(t, "a missing queue", err, amqp.NotFound)
	expectAlive(t, conn)
}

// checkRedeliverClose verifies that the unacknowledged messages of a closed channel are delivered again, marked as
// redelivered, before the other messages.
func checkRedeliverClose(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	q := b.declareQueue(t, ch, nil)
	publishTexts(t, ch, q, "1", "2", "3")

	consumer := plainChannel(t, conn)
	if err := consumer.Qos(2, 0, false); err != nil {
		t.Fatal(err)
	}

	expectDeliveries(t, consume(t, consumer, q), false, "1", "2")

	if err := consumer.Close(); err != nil {
		t.Fatal(err)
	}

	deliveries := consume(t, plainChannel(t, conn), q)
	expectDeliveries(t, deliveries, true, "1", "2")
	expectDeliveries(t, deliveries, false, "3")
}

// checkRedeliverLost verifies that unacknowledged messages are delivered again after a connection breaks without an
// orderly close.
func checkRedeliverLost(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, nil)
	publishTexts(t, ch, q, "1", "2", "3")

	r := b.connectRaw(t, tuning{})
	r.openChannel(1)
	r.sendMethod(1, 60, 20, uint16(0), q, "", uint8(0), noTable) // basic.consume
	r.expectMethod(1, 60, 21)

	for range 3 {
		r.expectMethod(1, 60, 60)
		r.readContent(1)
	}

	r.conn.Close() // without an orderly close
	expectDeliveries(t, consume(t, ch, q), true, "1", "2", "3")
}

// checkRequeueOrder verifies that requeued messages return to their original positions, whatever the order in which
// they were rejected.
func checkRequeueOrder(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, nil)
	publishTexts(t, ch, q, "1", "2", "3", "4", "5")

	var got []amqp.Delivery
	for range 4 {
		d, ok, err := ch.Get(q, false)
		if err != nil || !ok {
			t.Fatal(ok, err)
		}
		got = append(got, d)
	}

	for _, i := range []int{2, 0, 3} { // 2 stays unacknowledged
		if err := got[i].Nack(false, true); err != nil {
			t.Fatal(err)
		}
	}

	wait.True(t, "four wait", func() bool { return countReady(t, ch, q) == 4 })

	for _, want := range []struct {
		text  string
		again bool
	}{{"1", true}, {"3", true}, {"4", true}, {"5", false}} {
		d, ok, err := ch.Get(q, true)
		if err != nil || !ok || string(d.Body) != want.text || d.Redelivered != want.again {
			t.Errorf("got %q, %v, %v, %v; want %q, %v", d.Body, d.Redelivered, ok, err, want.text, want.again)
		}
	}
}

func checkRejectRequeue(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, nil)
	publishTexts(t, ch, q, "1", "2")

	deliveries := consume(t, ch, q)
	got := expectDeliveries(t, deliveries, false, "1", "2")
	if err := got[0].Reject(true); err != nil {
		t.Fatal(err)
	}

	expectDeliveries(t, deliveries, true, "1")
}

// checkRecover verifies that basic.recover delivers the unacknowledged messages again, in order.
func checkRecover(t *testing.T, b *bench) {
	r := b.connectRaw(t, tuning{})
	r.openChannel(1)

	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, nil)
	publishTexts(t, ch, q, "1", "2")
	r.sendMethod(1, 60, 20, uint16(0), q, "", uint8(0), noTable)
	r.expectMethod(1, 60, 21)

	read := func(again uint8, want string) {
		t.Helper()

		m := r.expectMethod(1, 60, 60)
		m.shortstr()
		m.uint64()

		if flag := m.uint8(); flag != again {
			t.Errorf("redelivered: %d", flag)
		}

		if body := r.readContent(1); string(body) != want {
			t.Errorf("got %q, want %q", body, want)
		}
	}

	read(0, "1")
	read(0, "2")
	r.sendMethod(1, 60, 110, uint8(1)) // basic.recover, requeue

	// The deliveries may arrive before the answer.
	var texts []string
	for answered := false; !answered || len(texts) < 2; {
		f := r.nextFrame()
		switch {
		case f.isMethod(60, 111):
			answered = true
		case f.isMethod(60, 60):
			texts = append(texts, string(r.readContent(1)))
		default:
			t.Fatalf("unexpected frame %v", f)
		}
	}

	if !slices.Equal(texts, []string{"1", "2"}) {
		t.Errorf("again: %q", texts)
	}
}

// checkFIFOOrder verifies that a consumer gets the messages of a concurrent publisher in the order of publication,
// although their routing keys differ.
func checkFIFOOrder(t *testing.T, b *bench) {
	const n = 5000
	ch := b.openChannel(t)
	x := b.declareExchange(t, ch, "topic", nil)
	q := b.declareQueue(t, ch, nil)
	bindQueue(t, ch, q, "k.#", x, nil)

	consumer := plainChannel(t, b.connect(t))
	if err := consumer.Qos(32, 0, false); err != nil {
		t.Fatal(err)
	}

	deliveries := consume(t, consumer, q)

	sent := make(chan error, 1)
	ctx := replyContext(t)
	go func() {
		for i := range n {
			if err := ch.PublishWithContext(ctx, x, sprintf("k.%d", i%7), false,
				false, amqp.Publishing{Body: []byte(sprintf("%d", i))}); err != nil {
				sent <- err
				return
			}
		}

		sent <- nil
	}()

	for i := range n {
		d := nextDelivery(t, deliveries)
		if string(d.Body) != sprintf("%d", i) {
			t.Fatalf("message %d is %s", i, d.Body)
		}

		if err := d.Ack(false); err != nil {
			t.Fatal(err)
		}
	}

	if err := <-sent; err != nil {
		t.Fatal(err)
	}
}
