package brokertest

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"
)

var accessChecks = []check{
	{"access: a wrong password, an unknown user, no default account (15.6)", checkWrongPassword},
	{"access: credentials that cannot be are refused", checkWrongCredentials},
	{"access: an unknown virtual host is refused", checkUnknownVirtualHost},
	{"access: configure, write, read are refused each by itself (15.6)", checkPermissions},
	{"access: an agent reaches nothing of another agent (15.6)", checkTwoAgents},
	{"access: a user that is removed is gone, with its connections", checkRemovedUser},
	{"access: a new password, new permissions hold for the next connection", checkChangedUser},
}

// createUser creates an account for the duration of a test.
func (b *bench) createUser(t *testing.T, configure, write, read string) Account {
	t.Helper()

	u := Account{Name: uniqueName(t), Password: uniqueName(t), Configure: configure, Write: write, Read: read}
	if err := b.Users.Ensure(replyContext(t), u); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := b.Users.Remove(cleanupContext(t), u.Name); err != nil {
			t.Error(err)
		}
	})

	return u
}

func (b *bench) connectAs(t *testing.T, u Account) *amqp.Connection {
	t.Helper()

	conn, err := b.dialAs(u.Name, u.Password)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })

	return conn
}

func checkWrongPassword(t *testing.T, b *bench) {
	for _, c := range [][2]string{
		{b.User, "wrong"},
		{b.User, ""},
		{"nobody-" + uniqueName(t), "x"},
		{"guest", "guest"},
		{"", ""},
	} {
		t.Run(c[0]+" "+c[1], func(t *testing.T) {
			t.Parallel() // a broker may delay clients with wrong credentials
			if _, err := b.dialAs(c[0], c[1]); !errors.Is(err, amqp.ErrCredentials) {
				t.Errorf("%q with the password %q: %v", c[0], c[1], err)
			}
		})
	}
}

// checkWrongCredentials verifies that the broker refuses malformed PLAIN responses, unknown mechanisms, and EXTERNAL
// and ANONYMOUS logins without valid credentials.
func checkWrongCredentials(t *testing.T, b *bench) {
	for _, c := range []struct{ mechanism, response string }{
		{"PLAIN", ""},
		{"PLAIN", "no zero bytes"},
		{"PLAIN", "\x00" + b.User},
		{"NONSENSE", "x"},
		{"EXTERNAL", ""},
		{"ANONYMOUS", "x"},
	} {
		t.Run(c.mechanism+" "+c.response, func(t *testing.T) {
			t.Parallel()

			r := b.dialRaw(t)
			r.startHandshake(c.mechanism, c.response)
			for {
				f, err := r.readFrame()
				if err != nil || f.isMethod(10, 50) {
					return // closing the connection without a reason is accepted too
				}
				if f.isMethod(10, 30) {
					t.Fatalf("%s %q is let in", c.mechanism, c.response)
				}
			}
		})
	}
}

func checkUnknownVirtualHost(t *testing.T, b *bench) {
	_, err := amqp.DialConfig("amqp://"+b.Address, amqp.Config{
		SASL:  []amqp.Authentication{&amqp.PlainAuth{Username: b.User, Password: b.Password}},
		Vhost: "no-such-host",
	})

	// The library reports a closed connection at this stage with its own error.
	if replyCode(err) != amqp.NotAllowed && !errors.Is(err, amqp.ErrVhost) {
		t.Errorf("got %v", err)
	}
}

// checkPermissions tests each operation without one of the permissions that it needs.
func checkPermissions(t *testing.T, b *bench) {
	admin := b.openChannel(t)
	x := b.declareExchange(t, admin, "topic", nil)
	q := b.declareQueue(t, admin, nil)
	own := uniqueName(t)
	rich := uniqueName(t)
	forget := func(ch *amqp.Channel) error {
		for _, name := range []string{own, rich} {
			if _, err := ch.QueueDelete(name, false, false, false); err != nil {
				return err
			}
			if err := ch.ExchangeDelete(name, false, false); err != nil {
				return err
			}
		}
		return nil
	}
	b.removeAtCleanup(t, forget)
	publishTexts(t, admin, q, "secret")

	// Expressions must match the whole name, even without anchors.
	names := strings.ReplaceAll(strings.Join([]string{x, q, own, rich}, "|"), ".", `\.`)
	operations := operationsOn(x, q, own, rich)
	for _, granted := range []string{"", "c", "w", "r", "cw", "cr", "rw", "crw"} {
		grant := func(letter string) string {
			if strings.Contains(granted, letter) {
				return names
			}
			return ""
		}
		conn := b.connectAs(t, b.createUser(t, grant("c"), grant("w"), grant("r")))
		for _, what := range slices.Sorted(maps.Keys(operations)) {
			op := operations[what]
			err := op.do(plainChannel(t, conn))
			allowed := true
			for _, letter := range op.need {
				allowed = allowed && strings.ContainsRune(granted, letter)
			}
			// The permission is checked before anything else.
			if denied := replyCode(err) == amqp.AccessRefused; denied == allowed {
				t.Errorf("with %q, %s: %v", granted, what, err)
			}
		}
		expectAlive(t, conn)
		if err := forget(admin); err != nil {
			t.Fatal(err)
		}
	}
}

// operation is an operation of a client with the permissions that it needs. need has the initials of configure, read
// and write, or "-" for a permission that no account has.
type operation struct {
	do   func(*amqp.Channel) error
	need string
}

// operationsOn returns operations on an existing exchange and queue, and on two names that the account may declare.
func operationsOn(x, q, own, rich string) map[string]operation {
	return map[string]operation{
		"declare a queue": {func(ch *amqp.Channel) error {
			_, err := ch.QueueDeclare(own, true, false, false, false, nil)
			return err
		}, "c"},
		"declare a queue with dead letters": {func(ch *amqp.Channel) error {
			_, err := ch.QueueDeclare(rich, true, false, false, false, amqp.Table{"x-dead-letter-exchange": x})
			return err
		}, "crw"},
		"declare an exchange": {
			func(ch *amqp.Channel) error { return ch.ExchangeDeclare(own, "topic", true, false, false, false, nil) },
			"c",
		},
		"with an alternate": {func(ch *amqp.Channel) error {
			return ch.ExchangeDeclare(rich, "topic", true, false, false, false, amqp.Table{"alternate-exchange": x})
		}, "crw"},
		"delete a queue": {
			func(ch *amqp.Channel) error {
				_, err := ch.QueueDelete(own, false, false, false)
				return err
			}, "c",
		},
		"delete an exchange": {
			func(ch *amqp.Channel) error { return ch.ExchangeDelete(own, false, false) }, "c",
		},
		"bind": {
			func(ch *amqp.Channel) error { return ch.QueueBind(q, "k", x, false, nil) }, "rw",
		},
		"unbind": {func(ch *amqp.Channel) error { return ch.QueueUnbind(q, "k", x, nil) }, "rw"},
		"consume": {
			func(ch *amqp.Channel) error {
				_, err := ch.Consume(q, "", false, false, false, false, nil)
				return err
			},
			"r",
		},
		"get": {func(ch *amqp.Channel) error {
			_, _, err := ch.Get(q, false)
			return err
		}, "r"},
		"purge": {
			func(ch *amqp.Channel) error {
				_, err := ch.QueuePurge(q, false)
				return err
			}, "r",
		},
		"publish":                {func(ch *amqp.Channel) error { return publishSynchronously(ch, x) }, "w"},
		"publish to the default": {func(ch *amqp.Channel) error { return publishSynchronously(ch, "") }, "-"},
		"publish to one of its own": {
			func(ch *amqp.Channel) error { return publishSynchronously(ch, "amq.topic") }, "-",
		},
	}
}

// publishSynchronously publishes a message, and waits for its confirmation or for the reason why the channel is closed.
// It sends no request after the message: the library may write one after its own close-ok, which ends the connection
// (amqp091-go, Channel.sendOpen).
func publishSynchronously(ch *amqp.Channel, exchange string) error {
	closed := ch.NotifyClose(make(chan *amqp.Error, 1))

	if err := ch.Confirm(false); err != nil {
		return err
	}

	confirmation, err := ch.PublishWithDeferredConfirm(exchange, "k", false, false, amqp.Publishing{})
	if err != nil || confirmation.Wait() {
		return err
	}

	if !ch.IsClosed() {
		return errors.New("the broker refuses the message")
	}

	return <-closed
}

// checkTwoAgents tests the permissions of bus.AgentAccount with two agents of one application.
func checkTwoAgents(t *testing.T, b *bench) {
	domain := uniqueName(t)
	admin := b.openChannel(t)
	app := b.declareExchange(t, admin, "topic", nil)
	quoted := func(name string) string { return strings.ReplaceAll(name, ".", `\.`) }
	agent := func(scope string) (Account, string) {
		queue := domain + ".q.agent.shop." + scope
		b.removeAtCleanup(t, func(ch *amqp.Channel) error {
			_, err := ch.QueueDelete(queue, false, false, false)
			return err
		})
		return b.createUser(t, "^"+quoted(queue)+"$", "^("+quoted(queue)+"|"+quoted(app)+")$",
			"^("+quoted(queue)+"|"+quoted(app)+")$"), queue
	}

	one, ownQueue := agent("vm-1")
	two, otherQueue := agent("vm-10") // its name begins with the name of the first agent
	for _, a := range []struct {
		Account
		queue string
	}{{one, ownQueue}, {two, otherQueue}} {
		ch := confirmChannel(t, b.connectAs(t, a.Account))
		if _, err := ch.QueueDeclare(a.queue, true, false, false, false, nil); err != nil {
			t.Fatal(err)
		}

		bindQueue(t, ch, a.queue, "machine."+a.queue, app, nil)

		if !publishConfirmed(t, ch, app, "machine."+a.queue, amqp.Publishing{Body: []byte("for " + a.queue)}) {
			t.Error("refused")
		}

		expectDeliveries(t, consume(t, ch, a.queue), false, "for "+a.queue)
	}

	conn := b.connectAs(t, one)
	for what, do := range map[string]func(*amqp.Channel) error{
		"read": func(ch *amqp.Channel) error {
			_, _, err := ch.Get(otherQueue, true)
			return err
		},
		"consume": func(ch *amqp.Channel) error {
			_, err := ch.Consume(otherQueue, "", true, false, false, false, nil)
			return err
		},
		"purge": func(ch *amqp.Channel) error {
			_, err := ch.QueuePurge(otherQueue, false)
			return err
		},
		"delete": func(ch *amqp.Channel) error {
			_, err := ch.QueueDelete(otherQueue, false, false, false)
			return err
		},
		"declare": func(ch *amqp.Channel) error {
			_, err := ch.QueueDeclare(otherQueue, true, false, false, false, nil)
			return err
		},
		"bind":  func(ch *amqp.Channel) error { return ch.QueueBind(otherQueue, "k", app, false, nil) },
		"write": func(ch *amqp.Channel) error { return publishSynchronously(ch, "") },
	} {
		expectReplyCode(t, "one agent may "+what+" on another's queue", do(plainChannel(t, conn)), amqp.AccessRefused)
	}
}

func checkRemovedUser(t *testing.T, b *bench) {
	u := b.createUser(t, ".*", ".*", ".*")
	conn := b.connectAs(t, u)
	closed := conn.NotifyClose(make(chan *amqp.Error, 1))

	for range 2 {
		if err := b.Users.Remove(replyContext(t), u.Name); err != nil {
			t.Fatal(err)
		}
	}

	expectClosed(t, "its connection", closed, amqp.ConnectionForced)

	if _, err := b.dialAs(u.Name, u.Password); !errors.Is(err, amqp.ErrCredentials) {
		t.Errorf("it comes back: %v", err)
	}
}

// checkChangedUser verifies that new permissions and a new password of a user apply to new connections, and that the
// previous password is refused.
func checkChangedUser(t *testing.T, b *bench) {
	u := b.createUser(t, "", "", "")
	refuse := func(want int) {
		t.Helper()
		_, err := plainChannel(t, b.connectAs(t, u)).QueueDeclare(u.Name, false, true, true, false, nil)
		if replyCode(err) != want {
			t.Errorf("got %v, want %d", err, want)
		}
	}

	refuse(amqp.AccessRefused)
	old := u.Password
	u.Configure = "^" + strings.ReplaceAll(u.Name, ".", `\.`) + "$"
	u.Password = "new " + old

	if err := b.Users.Ensure(replyContext(t), u); err != nil {
		t.Fatal(err)
	}

	refuse(0)

	if _, err := b.dialAs(u.Name, old); !errors.Is(err, amqp.ErrCredentials) {
		t.Errorf("the old password: %v", err)
	}
}
