package brokertest

import (
	"context"
	"net"
	"sync"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/runtime/broker"
)

// The embedded broker gives the same answers as RabbitMQ.
func TestEmbedded(t *testing.T) {
	e := StartEmbedded(t, broker.Config{Dir: t.TempDir(), MemoryLimit: 64 << 20})
	Run(t, Server{
		Address: e.Address, User: Admin.Name, Password: Admin.Password, Users: e,
		Restart: e.Restart,
		Block:   func(t testing.TB) func() { return fill(t, e.Address) },
		TLS: func(t testing.TB, c Certificates) Secured {
			s := StartEmbedded(t, broker.Config{TLS: c.Server(t)})
			return Secured{Address: s.Address, User: Admin.Name, Password: Admin.Password, Users: s}
		},
	})
}

// fill publishes to a queue without a consumer until the broker is out of memory; release deletes the messages.
func fill(t testing.TB, address string) (release func()) {
	t.Helper()

	var tcp net.Conn // of the last connection: a blocked connection cannot be closed in order
	dial := func() (*amqp.Connection, *amqp.Channel) {
		conn, err := amqp.DialConfig("amqp://"+address+"/", amqp.Config{
			SASL: []amqp.Authentication{&amqp.PlainAuth{Username: Admin.Name, Password: Admin.Password}},
			Dial: func(network, address string) (net.Conn, error) {
				var err error
				tcp, err = net.Dial(network, address)
				return tcp, err
			},
		})
		if err != nil {
			t.Fatal(err)
		}

		ch, err := conn.Channel()
		if err != nil {
			t.Fatal(err)
		}

		return conn, ch
	}

	full, out := dial()
	blocked := full.NotifyBlocked(make(chan amqp.Blocking, 8))

	q, err := out.QueueDeclare("full", true, false, false, false, nil)
	if err != nil {
		t.Fatal(err)
	}

	published := make(chan struct{})
	go func() {
		defer close(published)
		for range 300 { // a blocked broker stops reading, so Publish waits
			if out.Publish("", q.Name, false, false, amqp.Publishing{Body: make([]byte, 1<<20)}) != nil {
				return
			}
		}
	}()

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	select {
	case <-blocked:
	case <-ctx.Done():
		t.Fatal("300 MiB do not block the broker")
	}

	var once sync.Once
	return func() {
		once.Do(func() {
			tcp.Close()
			<-published
			conn, ch := dial()
			defer conn.Close()

			if _, err := ch.QueueDelete(q.Name, false, false, false); err != nil {
				t.Error(err)
			}
		})
	}
}
