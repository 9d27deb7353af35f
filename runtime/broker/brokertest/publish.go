package brokertest

import (
	"bytes"
	"math"
	"reflect"
	"slices"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
)

var publishChecks = []check{
	{"publish: confirms come in order, each once (MS-72)", checkConfirms},
	{"publish: a mandatory message comes back before its confirm (MS-72)", checkMandatory},
	{"publish: an unroutable message that is not mandatory is confirmed (15.3)", checkUnroutable},
	{"publish: all properties arrive (MS-72)", checkProperties},
	{"publish: every type of a field table arrives", checkFieldTables},
	{"publish: an empty body", checkEmptyBody},
	{"publish: 8 MiB over many frames (MS-50)", checkLargeBody},
	{"publish: a body above the limit closes the channel (MS-50)", checkOversizedBody},
	{"publish: to an unknown exchange closes the channel alone", checkUnknownExchange},
	{"publish: immediate is not implemented", checkImmediate},
	{"publish: the user id is verified (15.3)", checkUserID},
	{"publish: transactions work whole, or are refused by name", checkTransactions},
	{"publish: one message to many queues, with one confirm", checkFanout},
}

// checkConfirms verifies that the broker confirms each of many persistent messages, and that all confirmed messages are
// in the queue.
func checkConfirms(t *testing.T, b *bench) {
	const n = 2000
	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, nil)

	// the library splits confirmations of several messages and delivers them in order
	got := ch.NotifyPublish(make(chan amqp.Confirmation, n))

	for i := range n {
		if err := ch.PublishWithContext(replyContext(t), "", q, false, false, amqp.Publishing{
			Body:         []byte(sprintf("%d", i)),
			DeliveryMode: amqp.Persistent,
		}); err != nil {
			t.Fatal(err)
		}
	}

	deadline := replyContext(t)
	for i := range n {
		select {
		case c := <-got:
			if !c.Ack || c.DeliveryTag != uint64(i+1) {
				t.Fatalf("confirm %d is for %d: %v", i+1, c.DeliveryTag, c.Ack)
			}
		case <-deadline.Done():
			t.Fatalf("only %d confirms came", i)
		}
	}

	if have := countReady(t, ch, q); have != n {
		t.Errorf("%d are confirmed, %d are there", n, have)
	}
}

// checkMandatory verifies that an unroutable mandatory message is returned with NO_ROUTE, and confirmed after that.
func checkMandatory(t *testing.T, b *bench) {
	r := b.connectRaw(t, tuning{})
	r.openChannel(1)
	r.sendMethod(1, 85, 10, uint8(0)) // confirm.select
	r.expectMethod(1, 85, 11)
	r.publish(1, "", uniqueName(t), 1, []byte("back"))
	returned := r.expectMethod(1, 60, 50) // basic.return
	if c := returned.uint16(); c != amqp.NoRoute {
		t.Errorf("returned with %d, want %d", c, amqp.NoRoute)
	}
	if body := r.readContent(1); string(body) != "back" {
		t.Errorf("returned with the body %q", body)
	}
	if tag := r.expectMethod(1, 60, 80).uint64(); tag != 1 { // basic.ack must follow the return
		t.Errorf("confirmed %d", tag)
	}

	// The library must report the returned message too.
	ch := b.openChannel(t)
	returns := ch.NotifyReturn(make(chan amqp.Return, 1))
	c, err := ch.PublishWithDeferredConfirmWithContext(replyContext(t), "amq.topic", "nobody", true, false, amqp.Publishing{
		MessageId: "7",
		Body:      []byte("x"),
	})
	if err != nil {
		t.Fatal(err)
	}
	select {
	case got := <-returns:
		if got.ReplyCode != amqp.NoRoute || got.MessageId != "7" ||
			got.Exchange != "amq.topic" || got.RoutingKey != "nobody" || string(got.Body) != "x" {
			t.Errorf("returned %+v", got)
		}
	case <-replyContext(t).Done():
		t.Error("nothing came back")
	}
	if ok, err := c.WaitContext(replyContext(t)); !ok || err != nil {
		t.Errorf("a returned message is confirmed as %v, %v", ok, err)
	}
}

func checkUnroutable(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	returned := ch.NotifyReturn(make(chan amqp.Return, 1))
	if !publishConfirmed(t, ch, b.declareExchange(t, ch, "topic", nil), "nobody", amqp.Publishing{}) {
		t.Error("it is refused")
	}
	if len(returned) != 0 {
		t.Error("it came back")
	}
}

// checkProperties verifies that all properties of a message reach the consumer unchanged.
func checkProperties(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, nil)

	want := amqp.Publishing{
		ContentType:     "application/json",
		ContentEncoding: "identity",
		DeliveryMode:    amqp.Persistent,
		Priority:        4,
		CorrelationId:   "corr",
		ReplyTo:         "reply",
		Expiration:      "3600000",
		MessageId:       "0197a1f0-6f3e-7c21-9a57-2f1d0c9be001",
		Timestamp:       time.Unix(1_700_000_000, 0),
		Type:            "instance.changed",
		UserId:          b.User,
		AppId:           "rbc",
		Body:            []byte("b"),
		Headers:         amqp.Table{"h": "v"},
	}

	publishConfirmed(t, ch, "", q, want)
	deliveries := consume(t, ch, q)
	d := nextDelivery(t, deliveries)
	got := amqp.Publishing{
		ContentType:     d.ContentType,
		ContentEncoding: d.ContentEncoding,
		DeliveryMode:    d.DeliveryMode,
		Priority:        d.Priority,
		CorrelationId:   d.CorrelationId,
		ReplyTo:         d.ReplyTo,
		Expiration:      d.Expiration,
		MessageId:       d.MessageId,
		Timestamp:       d.Timestamp,
		Type:            d.Type,
		UserId:          d.UserId,
		AppId:           d.AppId,
		Body:            d.Body,
		Headers:         d.Headers,
	}

	if !got.Timestamp.Equal(want.Timestamp) {
		t.Errorf("the time is %v", got.Timestamp)
	}

	got.Timestamp = want.Timestamp // the time zone may differ

	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	if d.DeliveryTag != 1 || d.Exchange != "" || d.RoutingKey != q || d.Redelivered {
		t.Errorf("delivered as %+v", d)
	}

	// A message may also have no properties at all.
	publishConfirmed(t, ch, "", q, amqp.Publishing{Body: []byte("bare")})

	if err := d.Ack(false); err != nil {
		t.Fatal(err)
	}

	bare := nextDelivery(t, deliveries)
	if string(bare.Body) != "bare" || bare.ContentType != "" || bare.Headers != nil || !bare.Timestamp.IsZero() {
		t.Errorf("a bare message has %+v", bare)
	}
}

// checkFieldTables verifies that headers of all field types, including nested tables and arrays, reach the consumer
// unchanged.
func checkFieldTables(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, nil)

	want := amqp.Table{
		"bool":             true,
		"no":               false,
		"byte":             byte(200),
		"int8":             int8(-5),
		"int16":            int16(-300),
		"int32":            int32(math.MinInt32),
		"int64":            int64(math.MaxInt64),
		"float32":          float32(1.5),
		"float64":          math.Pi,
		"decimal":          amqp.Decimal{Scale: 2, Value: 12345},
		"string":           "with \x00 and é",
		"empty":            "",
		"bytes":            []byte{0, 1, 255},
		"time":             time.Unix(1_700_000_000, 0).UTC(),
		"nil":              nil,
		"table":            amqp.Table{"deep": amqp.Table{"deeper": int32(1)}, "list": []any{"x"}},
		"array":            []any{int32(1), "two", nil, true, amqp.Table{"k": "v"}, []any{int64(3)}},
		"":                 "an empty name",
		"a name with é, .": int32(1),
	}

	publishConfirmed(t, ch, "", q, amqp.Publishing{Headers: want})
	got := nextDelivery(t, consume(t, ch, q)).Headers
	for k, v := range want {
		have, there := got[k]
		if at, ok := have.(time.Time); ok {
			have = at.UTC()
		}

		if !there || !reflect.DeepEqual(have, v) {
			t.Errorf("%q arrives as %#v (%v), sent as %#v", k, have, there, v)
		}
	}

	if len(got) != len(want) {
		t.Errorf("%d fields arrive, %d were sent", len(got), len(want))
	}
}

func checkEmptyBody(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, nil)
	publishConfirmed(t, ch, "", q, amqp.Publishing{MessageId: "1"})
	publishTexts(t, ch, q, "after it")

	deliveries := consume(t, ch, q)
	if d := nextDelivery(t, deliveries); len(d.Body) != 0 || d.MessageId != "1" {
		t.Errorf("got %q, %q", d.Body, d.MessageId)
	}

	expectDeliveries(t, deliveries, false, "after it")
}

// checkLargeBody verifies that bodies around the frame size, and a body of 8 MiB, reach the consumer unchanged.
func checkLargeBody(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, nil)
	var bodies [][]byte

	// Sizes around the frame size, whose overhead is 8 bytes, and the largest message of the agent protocol.
	for _, size := range []int{128<<10 - 9, 128<<10 - 8, 128<<10 - 7, 128 << 10, 2*(128<<10-8) + 1, 8 << 20} {
		body := make([]byte, size)
		for i := range body {
			body[i] = byte(i * 7 / 3)
		}

		bodies = append(bodies, body)

		if !publishConfirmed(t, ch, "", q, amqp.Publishing{Body: body, DeliveryMode: amqp.Persistent}) {
			t.Fatalf("%d bytes are refused", size)
		}
	}

	deliveries := consume(t, ch, q)
	for _, want := range bodies {
		if got := nextDelivery(t, deliveries).Body; !bytes.Equal(got, want) {
			t.Errorf("a body of %d bytes arrives with %d, or changed", len(want), len(got))
		}
	}
}

// checkOversizedBody verifies that a body of more than 16 MiB closes the channel with PRECONDITION_FAILED, and is not
// queued.
func checkOversizedBody(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)

	q := b.declareQueue(t, ch, nil)
	closed := ch.NotifyClose(make(chan *amqp.Error, 1))
	if err := ch.PublishWithContext(replyContext(t), "", q, false, false, amqp.Publishing{
		Body: make([]byte, 16<<20+1),
	}); err != nil && replyCode(err) != amqp.ChannelError {
		t.Fatal(err) // the channel may be closed during the call
	}

	expectClosed(t, "a channel with 16 MiB and a byte", closed, amqp.PreconditionFailed)

	if n := countReady(t, plainChannel(t, conn), q); n != 0 {
		t.Error("it is in the queue")
	}
}

// checkUnknownExchange verifies that publishing to a missing exchange closes the channel with NOT_FOUND, and that the
// message is not confirmed.
func checkUnknownExchange(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	closed := ch.NotifyClose(make(chan *amqp.Error, 1))

	confirm, err := ch.PublishWithDeferredConfirmWithContext(replyContext(t),
		uniqueName(t), "k", false, false, amqp.Publishing{Body: []byte("x")})
	if err != nil {
		t.Fatal(err)
	}

	expectClosed(t, "the channel", closed, amqp.NotFound)

	if ok, err := confirm.WaitContext(replyContext(t)); ok {
		t.Errorf("it is confirmed: %v", err)
	}

	expectAlive(t, conn)
}

func checkImmediate(t *testing.T, b *bench) {
	conn := b.connect(t)
	closed := conn.NotifyClose(make(chan *amqp.Error, 1))
	if err := plainChannel(t, conn).PublishWithContext(replyContext(t),
		"", "k", false, true, amqp.Publishing{}); err != nil {
		t.Fatal(err)
	}

	expectClosed(t, "the connection", closed, amqp.NotImplemented)
}

// checkUserID verifies that the broker accepts a message whose user ID is the user of the connection, and closes the
// channel for another user ID.
func checkUserID(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	q := b.declareQueue(t, ch, nil)
	if !publishConfirmed(t, ch, "", q, amqp.Publishing{UserId: b.User}) {
		t.Error("one's own name is refused")
	}

	closed := ch.NotifyClose(make(chan *amqp.Error, 1))

	if err := ch.PublishWithContext(replyContext(t), "", q, false,
		false, amqp.Publishing{UserId: "somebody else"}); err != nil {
		t.Fatal(err)
	}

	expectClosed(t, "a channel that lies", closed, amqp.PreconditionFailed)
	expectAlive(t, conn)
}

// checkTransactions verifies that the broker either refuses transactions with NOT_IMPLEMENTED, or commits and rolls
// them back correctly.
func checkTransactions(t *testing.T, b *bench) {
	conn := b.connect(t)
	closed := conn.NotifyClose(make(chan *amqp.Error, 1))

	ch := plainChannel(t, conn)
	if err := ch.Tx(); err != nil {
		// Agents do not need this feature, so a broker may reject it.
		expectReplyCode(t, "tx.select", err, amqp.NotImplemented)
		expectClosed(t, "the connection", closed, amqp.NotImplemented)
		t.Log("this broker refuses transactions")
		return
	}

	t.Log("this broker has transactions")
	q := b.declareQueue(t, ch, nil)
	for _, c := range []struct {
		end  func() error
		want []string
	}{{ch.TxRollback, nil}, {ch.TxCommit, []string{"m"}}} {
		if err := ch.PublishWithContext(replyContext(t), "", q, false,
			false, amqp.Publishing{Body: []byte("m")}); err != nil {
			t.Fatal(err)
		}

		if err := c.end(); err != nil {
			t.Fatal(err)
		}

		if got := drainQueue(t, b.openChannel(t), q); !slices.Equal(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}

	expectReplyCode(t, "confirms in a transaction", ch.Confirm(false), amqp.PreconditionFailed)
}

// checkFanout verifies that a fanout exchange delivers a message to each of its queues, and that the broker confirms
// the message only once.
func checkFanout(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	x := b.declareExchange(t, ch, "fanout", nil)
	var queues []string
	for range 20 {
		q := b.declareQueue(t, ch, nil)
		bindQueue(t, ch, q, "", x, nil)
		queues = append(queues, q)
	}

	confirmed := ch.NotifyPublish(make(chan amqp.Confirmation, 25))
	publishConfirmed(t, ch, x, "", amqp.Publishing{Body: []byte("to all"), DeliveryMode: amqp.Persistent})

	for _, q := range queues {
		if got := drainQueue(t, ch, q); !slices.Equal(got, []string{"to all"}) {
			t.Errorf("%s has %q", q, got)
		}
	}

	if n := len(confirmed); n != 1 {
		t.Errorf("%d confirms", n)
	}
}
