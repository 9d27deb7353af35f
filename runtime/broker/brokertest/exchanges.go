package brokertest

import (
	"slices"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"
)

var exchangeChecks = []check{
	{"exchange: direct, fanout, topic, headers each route their way (15.1)", checkExchangeTypes},
	{"exchange: topic wildcards in all positions", checkTopicWildcards},
	{"exchange: headers match all, any", checkHeadersMatch},
	{"exchange: passive finds what is there, refuses what is not", checkExchangePassive},
	{"exchange: an equal declaration is harmless, another one is refused (15.2)", checkExchangeInequivalent},
	{"exchange: the default one reaches every queue, cannot be changed", checkExchangeDefault},
	{"exchange: names of the broker are reserved, its own are there", checkExchangeReserved},
	{"exchange: delete if unused, delete twice (15.2)", checkExchangeDelete},
	{"exchange: auto-delete goes with the last binding", checkExchangeAutoDelete},
	{"exchange: internal takes no publication", checkExchangeInternal},
	{"exchange: alternate takes what finds no queue (15.1)", checkExchangeAlternate},
	{"exchange: an unknown type closes the connection", checkExchangeUnknownType},
	{"bind: twice is once, unbind ends it, unknown ends are refused (MS-11)", checkBinding},
	{"bind: two keys that match one message deliver it once", checkBindingOverlap},
}

func checkExchangeTypes(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	q := b.declareQueue(t, ch, nil)
	for kind, want := range map[string][]string{"direct": {"a.b"}, "fanout": {"a.b", "c"}, "topic": {"a.b"}} {
		x := b.declareExchange(t, ch, kind, nil)
		bindQueue(t, ch, q, "a.b", x, nil)
		for _, key := range []string{"a.b", "c"} {
			if !publishConfirmed(t, ch, x, key, amqp.Publishing{Body: []byte(key)}) {
				t.Errorf("%s: %s is refused", kind, key)
			}
		}

		if got := drainQueue(t, ch, q); !slices.Equal(got, want) {
			t.Errorf("%s gives %q, want %q", kind, got, want)
		}
	}
}

// topicTable lists which of the patterns below match a key.
var (
	topicPatterns = []string{
		"#", "*", "a", "a.b", "a.*", "a.#", "*.b", "#.b", "a.*.c", "a.#.c",
		"*.*", "#.b.#", "*.#", "#.*", "a.#.#", "*.b.*", "#.a.#.b", "",
	}
	topicTable = map[string][]string{
		"":        {"#", ""}, // no words
		"a":       {"#", "*", "a", "a.#", "*.#", "#.*", "a.#.#"},
		"b":       {"#", "*", "#.b", "#.b.#", "*.#", "#.*"},
		"a.b":     {"#", "a.b", "a.*", "a.#", "*.b", "#.b", "*.*", "#.b.#", "*.#", "#.*", "a.#.#", "#.a.#.b"},
		"a.c":     {"#", "a.*", "a.#", "a.#.c", "*.*", "*.#", "#.*", "a.#.#"},
		"a.b.c":   {"#", "a.#", "a.*.c", "a.#.c", "#.b.#", "*.#", "#.*", "a.#.#", "*.b.*"},
		"a.x.y.c": {"#", "a.#", "a.#.c", "*.#", "#.*", "a.#.#"},
		"x.a.y.b": {"#", "#.b", "#.b.#", "*.#", "#.*", "#.a.#.b"},
		"A":       {"#", "*", "*.#", "#.*"},
		"a.":      {"#", "a.*", "a.#", "*.*", "*.#", "#.*", "a.#.#"},
	}
)

// checkTopicWildcards verifies that a topic exchange routes each key of topicTable to exactly the patterns that the
// table lists.
func checkTopicWildcards(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	x := b.declareExchange(t, ch, "topic", nil)
	queues := map[string]string{}
	for _, pattern := range topicPatterns {
		queues[pattern] = b.declareQueue(t, ch, nil)
		bindQueue(t, ch, queues[pattern], pattern, x, nil)
	}

	for key, want := range topicTable {
		if !publishConfirmed(t, ch, x, key, amqp.Publishing{Body: []byte(key)}) {
			t.Fatalf("%q is refused", key)
		}

		for _, pattern := range topicPatterns {
			if got := len(drainQueue(t, ch, queues[pattern])) == 1; got != slices.Contains(want, pattern) {
				t.Errorf("the key %q matches the pattern %q: %v", key, pattern, got)
			}
		}
	}
}

// checkHeadersMatch verifies the routing of a headers exchange for bindings whose x-match is all or any.
func checkHeadersMatch(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	x := b.declareExchange(t, ch, "headers", nil)
	all := b.declareQueue(t, ch, nil)
	anyOf := b.declareQueue(t, ch, nil)
	bindQueue(t, ch, all, "", x, amqp.Table{"x-match": "all", "a": "1", "n": int32(2)})
	bindQueue(t, ch, anyOf, "", x, amqp.Table{"x-match": "any", "a": "1", "n": int32(2)})

	for _, c := range []struct {
		headers  amqp.Table
		all, any int
	}{
		{amqp.Table{"a": "1", "n": int32(2)}, 1, 1},
		{amqp.Table{"a": "1"}, 0, 1},
		{amqp.Table{"a": "2", "n": int32(3)}, 0, 0},
		{amqp.Table{"a": "1", "n": int32(2), "more": true}, 1, 1},
		{nil, 0, 0},
	} {
		publishConfirmed(t, ch, x, "ignored", amqp.Publishing{Headers: c.headers})
		gotAll := len(drainQueue(t, ch, all))
		gotAny := len(drainQueue(t, ch, anyOf))
		if gotAll != c.all || gotAny != c.any {
			t.Errorf("%v reaches all: %d, any: %d; want %d, %d", c.headers, gotAll, gotAny, c.all, c.any)
		}
	}
}

func checkExchangePassive(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	x := b.declareExchange(t, ch, "topic", nil)
	if err := ch.ExchangeDeclarePassive(x, "topic", true, false, false, false, nil); err != nil {
		t.Error(err)
	}

	expectReplyCode(t, "a missing exchange",
		ch.ExchangeDeclarePassive(uniqueName(t), "topic", true, false, false, false, nil), amqp.NotFound)
	expectAlive(t, conn)
}

// checkExchangeInequivalent verifies that an exchange can be declared again only with the same type, durability and
// alternate exchange.
func checkExchangeInequivalent(t *testing.T, b *bench) {
	conn := b.connect(t)
	args := amqp.Table{"alternate-exchange": "somewhere"}
	x := b.declareExchange(t, confirmChannel(t, conn), "topic", args)
	for _, c := range []struct {
		what    string
		kind    string
		durable bool
		args    amqp.Table
		want    int
	}{
		{"the same", "topic", true, args, 0},
		{"another type", "direct", true, args, amqp.PreconditionFailed},
		{"not durable", "topic", false, args, amqp.PreconditionFailed},
		{"another alternate", "topic", true, amqp.Table{"alternate-exchange": "elsewhere"}, amqp.PreconditionFailed},
		{"no alternate", "topic", true, nil, amqp.PreconditionFailed},
	} {
		err := plainChannel(t, conn).ExchangeDeclare(x, c.kind, c.durable, false, false, false, c.args)
		if replyCode(err) != c.want || (c.want == 0) != (err == nil) {
			t.Errorf("%s: %v, want %d", c.what, err, c.want)
		}
	}

	expectAlive(t, conn)
}

func checkExchangeDefault(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)

	q := b.declareQueue(t, ch, nil)
	publishTexts(t, ch, q, "direct")
	if got := drainQueue(t, ch, q); !slices.Equal(got, []string{"direct"}) {
		t.Errorf("got %q", got)
	}

	expectReplyCode(t, "a binding to the default exchange", ch.QueueBind(q, "key", "", false, nil), amqp.AccessRefused)
	expectReplyCode(t, "its declaration",
		plainChannel(t, conn).ExchangeDeclare("", "direct", true, false, false, false, nil), amqp.AccessRefused)
	expectReplyCode(t, "its end", plainChannel(t, conn).ExchangeDelete("", false, false), amqp.AccessRefused)
	expectAlive(t, conn)
}

// checkExchangeReserved verifies that the standard amq.* exchanges exist, and that a client can neither create an
// exchange or a queue with that prefix nor delete amq.topic.
func checkExchangeReserved(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := plainChannel(t, conn)
	for name, kind := range map[string]string{
		"amq.direct":  "direct",
		"amq.fanout":  "fanout",
		"amq.topic":   "topic",
		"amq.headers": "headers",
		"amq.match":   "headers",
	} {
		if err := ch.ExchangeDeclarePassive(name, kind, true, false, false, false, nil); err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		if err := ch.ExchangeDeclare(name, kind, true, false, false, false, nil); err != nil {
			t.Fatalf("%s declared as it is: %v", name, err)
		}
	}

	expectReplyCode(t, "an exchange named amq.mine",
		ch.ExchangeDeclare("amq.mine", "direct", true, false, false, false, nil), amqp.AccessRefused)

	_, err := plainChannel(t, conn).QueueDeclare("amq.mine", true, false, false, false, nil)
	expectReplyCode(t, "a queue named amq.mine", err, amqp.AccessRefused)
	expectReplyCode(t, "the end of amq.topic",
		plainChannel(t, conn).ExchangeDelete("amq.topic", false, false), amqp.AccessRefused)
	expectAlive(t, conn)
}

// checkExchangeDelete verifies that a deletion with if-unused fails while an exchange has a binding, and that deleting
// a missing exchange succeeds.
func checkExchangeDelete(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	x := b.declareExchange(t, ch, "direct", nil)
	q := b.declareQueue(t, ch, nil)
	bindQueue(t, ch, q, "k", x, nil)
	expectReplyCode(t, "an exchange in use",
		plainChannel(t, conn).ExchangeDelete(x, true, false), amqp.PreconditionFailed)

	if err := ch.QueueUnbind(q, "k", x, nil); err != nil {
		t.Fatal(err)
	}

	for range 2 { // the second call finds no exchange
		if err := ch.ExchangeDelete(x, true, false); err != nil {
			t.Error(err)
		}
	}

	expectReplyCode(t, "after that",
		ch.ExchangeDeclarePassive(x, "direct", true, false, false, false, nil), amqp.NotFound)
}

// checkExchangeAutoDelete verifies that an auto-delete exchange is deleted with its last binding.
func checkExchangeAutoDelete(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)

	x := uniqueName(t)
	q := b.declareQueue(t, ch, nil)
	if err := ch.ExchangeDeclare(x, "fanout", true, true, false, false, nil); err != nil {
		t.Fatal(err)
	}

	bindQueue(t, ch, q, "", x, nil)

	if err := ch.ExchangeDeclarePassive(x, "fanout", true, true, false, false, nil); err != nil {
		t.Fatal(err)
	}

	if err := ch.QueueUnbind(q, "", x, nil); err != nil {
		t.Fatal(err)
	}

	expectReplyCode(t, "after the last binding",
		ch.ExchangeDeclarePassive(x, "fanout", true, true, false, false, nil), amqp.NotFound)
}

// checkExchangeInternal verifies that publishing to an internal exchange closes the channel with ACCESS_REFUSED.
func checkExchangeInternal(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)

	x := uniqueName(t)
	b.removeAtCleanup(t, func(ch *amqp.Channel) error { return ch.ExchangeDelete(x, false, false) })
	if err := ch.ExchangeDeclare(x, "fanout", true, false, true, false, nil); err != nil {
		t.Fatal(err)
	}

	closed := ch.NotifyClose(make(chan *amqp.Error, 1))

	if err := ch.PublishWithContext(replyContext(t), x, "", false, false, amqp.Publishing{}); err != nil {
		t.Fatal(err)
	}

	expectClosed(t, "a channel that publishes to an internal exchange", closed, amqp.AccessRefused)
	expectAlive(t, conn)
}

// checkExchangeAlternate verifies that an unroutable message goes to the alternate exchange with its original exchange
// and key, and is not returned although it is mandatory.
func checkExchangeAlternate(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	other := b.declareExchange(t, ch, "fanout", nil)
	x := b.declareExchange(t, ch, "topic", amqp.Table{"alternate-exchange": other})
	q := b.declareQueue(t, ch, nil)
	lost := b.declareQueue(t, ch, nil)

	bindQueue(t, ch, q, "known", x, nil)
	bindQueue(t, ch, lost, "", other, nil)
	returned := ch.NotifyReturn(make(chan amqp.Return, 4))

	for _, key := range []string{"known", "unknown"} {
		// The alternate exchange counts as a route for mandatory, so nothing is returned.
		c, err := ch.PublishWithDeferredConfirmWithContext(replyContext(t),
			x, key, true, false, amqp.Publishing{Body: []byte(key)})
		if err != nil {
			t.Fatal(err)
		}

		if ok, err := c.WaitContext(replyContext(t)); !ok || err != nil {
			t.Errorf("%s: %v, %v", key, ok, err)
		}
	}

	if got := drainQueue(t, ch, q); !slices.Equal(got, []string{"known"}) {
		t.Errorf("the queue has %q", got)
	}

	d, ok, err := ch.Get(lost, true)
	if err != nil || !ok || d.RoutingKey != "unknown" || d.Exchange != x {
		t.Errorf("the alternate has %v, %q from %q, %v", ok, d.RoutingKey, d.Exchange, err)
	}

	if len(returned) != 0 {
		t.Errorf("%d messages came back", len(returned))
	}
}

func checkExchangeUnknownType(t *testing.T, b *bench) {
	conn := b.connect(t)
	closed := conn.NotifyClose(make(chan *amqp.Error, 1))
	err := plainChannel(t, conn).ExchangeDeclare(uniqueName(t), "no-such-type", true, false, false, false, nil)
	expectReplyCode(t, "a declaration", err, amqp.CommandInvalid)
	expectClosed(t, "the connection", closed, amqp.CommandInvalid)
}

// checkBinding verifies that binding and unbinding are idempotent, and that binding a missing queue or exchange fails
// with NOT_FOUND.
func checkBinding(t *testing.T, b *bench) {
	conn := b.connect(t)
	ch := confirmChannel(t, conn)
	x := b.declareExchange(t, ch, "direct", nil)
	q := b.declareQueue(t, ch, nil)
	for range 2 {
		bindQueue(t, ch, q, "k", x, nil)
	}

	publishConfirmed(t, ch, x, "k", amqp.Publishing{Body: []byte("one")})

	if got := drainQueue(t, ch, q); !slices.Equal(got, []string{"one"}) {
		t.Errorf("two equal bindings deliver %q", got)
	}

	for range 2 { // the second call finds no binding
		if err := ch.QueueUnbind(q, "k", x, nil); err != nil {
			t.Fatal(err)
		}
	}

	publishConfirmed(t, ch, x, "k", amqp.Publishing{Body: []byte("two")})

	if got := drainQueue(t, ch, q); len(got) != 0 {
		t.Errorf("without a binding: %q", got)
	}

	expectReplyCode(t, "an unknown exchange",
		plainChannel(t, conn).QueueBind(q, "k", uniqueName(t), false, nil), amqp.NotFound)
	expectReplyCode(t, "an unknown queue",
		plainChannel(t, conn).QueueBind(uniqueName(t), "k", x, false, nil), amqp.NotFound)
	expectAlive(t, conn)
}

func checkBindingOverlap(t *testing.T, b *bench) {
	ch := b.openChannel(t)
	x := b.declareExchange(t, ch, "topic", nil)
	q := b.declareQueue(t, ch, nil)
	for _, key := range []string{"a.*", "*.b", "#", "a.b"} {
		bindQueue(t, ch, q, key, x, nil)
	}

	publishConfirmed(t, ch, x, "a.b", amqp.Publishing{Body: []byte("one")})

	if got := drainQueue(t, ch, q); !slices.Equal(got, []string{"one"}) {
		t.Errorf("four bindings that match deliver %q", got)
	}
}
