// Package amqptest tests the AMQP bus on a broker.
//
// The tests of package amqp run it against the embedded broker. The tests in e2e/broker run it against RabbitMQ, which
// is the reference.
package amqptest

import (
	"context"
	"crypto/rand"
	"strings"
	"testing"
	"time"

	amqp091 "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/runtime/broker/brokertest"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
)

// Server is a broker on which a test may create users.
type Server struct {
	Settings bus.Settings // the administrator's settings
	Users    brokertest.Users
}

// Embedded returns an embedded broker as a Server.
func Embedded(e *brokertest.Embedded) *Server {
	admin := brokertest.Admin
	return &Server{bus.Settings{Addresses: []string{e.Address}, User: admin.Name, Password: admin.Password}, e}
}

// Names and limits that clients of every version use on a broker.
const (
	queueBytes   = 64 << 20
	agentExpires = 7 * 24 * time.Hour

	letterKey      = "letter"
	headerReason   = "x-rbc-reason"
	headerExchange = "x-rbc-exchange"
	headerKey      = "x-rbc-key"
	headerQueue    = "x-rbc-queue"
)

// newDomain returns a unique domain, because tests may share a broker.
func newDomain() string { return "t" + strings.ToLower(rand.Text()[:12]) }

func (s *Server) ensureAccount(ctx context.Context, a bus.Account) error {
	return s.Users.Ensure(ctx, brokertest.Account(a))
}

// createAccount creates a user with a generated password, and returns the settings of a client that logs in as this
// user.
func (s *Server) createAccount(t *testing.T, a bus.Account) bus.Settings {
	t.Helper()

	a.Password = rand.Text()

	if err := s.ensureAccount(t.Context(), a); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		if err := s.Users.Remove(ctx, a.Name); err != nil {
			t.Error(err)
		}
	})

	own := s.Settings
	own.User = a.Name
	own.Password = a.Password

	return own
}

// Dial connects directly with the AMQP client library, without the bus.
func Dial(t *testing.T, s bus.Settings) *amqp091.Connection {
	t.Helper()

	conn, err := amqp091.DialConfig("amqp://"+s.Addresses[0]+"/", amqp091.Config{
		SASL:      []amqp091.Authentication{&amqp091.PlainAuth{Username: s.User, Password: s.Password}},
		Heartbeat: 10 * time.Second,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })

	return conn
}

func closeWithTimeout(t *testing.T, c *amqp.Client) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if err := c.Close(ctx); err != nil {
		t.Errorf("close: %v", err)
	}
}
