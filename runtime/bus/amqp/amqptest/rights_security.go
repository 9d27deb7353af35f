package amqptest

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	amqp091 "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
	"github.com/roboconf/workbench/runtime/bus/bustest"
	"github.com/roboconf/workbench/runtime/message"
)

// openConnected opens a client with a recording listener, and waits until it is connected.
func openConnected(t *testing.T, s bus.Settings, id bus.Identity) (*amqp.Client, *bustest.Recorder) {
	t.Helper()

	listener := bustest.NewRecorder(t)
	c, err := amqp.Open(amqp.Config{Settings: s, Pace: fastBackoff, DialTimeout: 10 * time.Second}, id, listener)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { closeWithTimeout(t, c) })

	listener.Wait("the connection", func(h *bustest.Heard) bool { return h.Connected > 0 })
	return c, listener
}

// attempt is an operation that a client tries on a channel of its own.
type attempt struct {
	what string
	do   func(ch *amqp091.Channel) error
}

// forbiddenAttempts returns the operations that could read, write, bind, delete or declare the queue of another client.
// They use the objects that an agent owns.
func forbiddenAttempts(queue, own, application string, declaredWith amqp091.Table) []attempt {
	return []attempt{
		{"consume", func(ch *amqp091.Channel) error {
			_, err := ch.Consume(queue, "", false, false, false, false, nil)
			return err
		}},
		{"get", func(ch *amqp091.Channel) error {
			_, _, err := ch.Get(queue, false)
			return err
		}},
		{"purge", func(ch *amqp091.Channel) error {
			_, err := ch.QueuePurge(queue, false)
			return err
		}},
		{
			"delete",
			func(ch *amqp091.Channel) error {
				_, err := ch.QueueDelete(queue, false, false, false)
				return err
			},
		},
		{
			"delete if empty",
			func(ch *amqp091.Channel) error {
				_, err := ch.QueueDelete(queue, true, true, false)
				return err
			},
		},
		{"declare alike", func(ch *amqp091.Channel) error {
			_, err := ch.QueueDeclare(queue, true, false, false, false, declaredWith)
			return err
		}},
		{"declare otherwise", func(ch *amqp091.Channel) error {
			_, err := ch.QueueDeclare(queue, false, true, true, false, nil)
			return err
		}},
		{
			"bind it to the application",
			func(ch *amqp091.Channel) error { return ch.QueueBind(queue, "import.P", application, false, nil) },
		},
		{"unbind it", func(ch *amqp091.Channel) error { return ch.QueueUnbind(queue, "import.P", application, nil) }},
		{"publish to it by name", func(ch *amqp091.Channel) error { return publishAndWait(ch, "", queue) }},
		{"dead letters of its own into it", func(ch *amqp091.Channel) error {
			_, err := ch.QueueDeclare(own+".more", true, false, false, false, amqp091.Table{
				"x-dead-letter-exchange":    "",
				"x-dead-letter-routing-key": queue,
			})
			return err
		}},
	}
}

// publishAndWait publishes a message, and waits for the broker's answer.
func publishAndWait(ch *amqp091.Channel, exchange, key string) error {
	closed := ch.NotifyClose(make(chan *amqp091.Error, 1))

	if err := ch.Confirm(false); err != nil {
		return err
	}

	confirm, err := ch.PublishWithDeferredConfirm(exchange, key,
		false, false, amqp091.Publishing{Body: []byte("forged")})
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	select {
	case <-confirm.Done():
	case err := <-closed:
		if err != nil {
			return err
		}
	case <-ctx.Done():
		return errors.New("no answer of the broker")
	}

	select {
	case err := <-closed: // a refusal closes the channel, which also ends the wait for the confirm
		if err != nil {
			return err
		}
	default:
	}

	if !confirm.Acked() {
		return errors.New("the broker did not take it, and did not say why")
	}

	return nil
}

// expectAllRefused fails the test unless the broker refuses every attempt with ACCESS_REFUSED.
func expectAllRefused(t *testing.T, conn *amqp091.Connection, whose string, list []attempt) {
	t.Helper()

	for _, a := range list {
		ch, err := conn.Channel()
		if err != nil {
			t.Fatal(err)
		}

		err = a.do(ch)
		if said := (*amqp091.Error)(nil); !errors.As(err, &said) || said.Code != amqp091.AccessRefused {
			t.Errorf("%s, of %s: %v, want 403", a.what, whose, err)
		}

		ch.Close()
	}
}

// AgentsCannotTouchTheQueuesOfOthers tests that the credentials of an agent only give access to its own queue, and not
// to the queues of another agent, another application or the manager.
func AgentsCannotTouchTheQueuesOfOthers(t *testing.T, s *Server) {
	domain := "d." + strings.ToLower(rand.Text()[:8])
	manager, _ := openConnected(t, s.createAccount(t, bus.ManagerAccount(domain)), bus.Identity{Domain: domain})
	victims := map[string]string{
		"the manager":      message.Manager("").Queue(domain),
		"the dead letters": message.DeadQueue(domain),
	}

	var conn *amqp091.Connection
	for _, id := range []bus.Identity{
		{Domain: domain, App: "shop", Scope: "/own vm"},
		{Domain: domain, App: "shop", Scope: "/other vm"},
		{Domain: domain, App: "erp", Scope: "/own vm"},
		{Domain: domain + "2", App: "shop", Scope: "/own vm"},
	} {
		settings := s.createAccount(t, bus.AgentAccount(id.Domain, id.App, id.Scope))
		openConnected(t, settings, id)
		if conn == nil {
			conn = Dial(t, settings)
			continue
		}
		victims[fmt.Sprint(id)] = id.Own().Queue(id.Domain)
	}

	own := message.Agent("shop", "/own vm").Queue(domain)
	app := message.Importers("shop", "", false).Exchange(domain)

	args := amqp091.Table{
		"x-queue-type":             "classic",
		"x-single-active-consumer": true,
		"x-dead-letter-exchange":   message.DeadExchange(domain),
		"x-max-length-bytes":       int64(queueBytes),
		"x-overflow":               "reject-publish",
		"x-expires":                agentExpires.Milliseconds(),
	}

	for whose, queue := range victims {
		expectAllRefused(t, conn, whose, forbiddenAttempts(queue, own, app, args))
	}

	var listening []attempt
	for _, x := range []string{
		message.Manager("").Exchange(domain), message.DeadExchange(domain), message.UnroutedExchange(domain),
		message.Importers("erp", "", false).Exchange(domain),
		message.Importers("", "", true).Exchange(domain + "2"), "amq.topic",
	} {
		listening = append(listening, attempt{
			"listen to " + x, func(ch *amqp091.Channel) error { return ch.QueueBind(own, "#", x, false, nil) },
		})
	}

	// Try to receive copies of the messages for other clients, by binding any key that matches theirs.
	for _, key := range []string{
		message.Agent("shop", "/other vm").Key(), message.Agent("shop", "/own vm").Key() + ".nested",
		"machine.*", "machine.#", "#", "*.*", "#.*", "",
	} {
		listening = append(listening, attempt{
			"listen to " + key, func(ch *amqp091.Channel) error { return ch.QueueBind(own, key, app, false, nil) },
		})
		listening = append(listening, attempt{"lead away " + key, func(ch *amqp091.Channel) error {
			return ch.ExchangeBind(message.Importers("", "", true).Exchange(domain), key, app, false, nil)
		}})
	}

	for _, x := range []string{"", "amq.topic", "amq.fanout", message.Importers("erp", "", false).Exchange(domain)} {
		listening = append(listening, attempt{
			"publish to " + x, func(ch *amqp091.Channel) error { return publishAndWait(ch, x, "import.P") },
		})
	}

	listening = append(listening, attempt{"make a queue of another name", func(ch *amqp091.Channel) error {
		_, err := ch.QueueDeclare("", false, true, true, false, nil)
		return err
	}}, attempt{"make an exchange of another name", func(ch *amqp091.Channel) error {
		return ch.ExchangeDeclare(own+".x", "fanout", false, true, false, false, nil)
	}})

	expectAllRefused(t, conn, "nobody", listening)

	if st := manager.State(); st.Status != bus.Ready {
		t.Errorf("the manager is %+v", st)
	}
}

// ContractWithTheRightsOfAgents tests that agents and the manager can perform all operations of a bus with only the
// permissions of their accounts.
func ContractWithTheRightsOfAgents(t *testing.T, s *Server) {
	f := newFixture(s.Settings)
	fixture := f.fixture()
	fixture.Open = func(t *testing.T, id bus.Identity, l bus.Listener, o bustest.Options) bus.Bus {
		t.Helper()

		account := bus.ManagerAccount(id.Domain)
		if !id.Manager() {
			account = bus.AgentAccount(id.Domain, id.App, id.Scope)
		}

		account.Password = "of " + account.Name // the same identity may be opened twice

		if err := s.ensureAccount(t.Context(), account); err != nil {
			t.Fatal(err)
		}

		limited := *f
		limited.settings.User = account.Name
		limited.settings.Password = account.Password

		return limited.openClient(t, id, l, o)
	}

	bustest.Run(t, fixture)
}
