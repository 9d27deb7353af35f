package brokertest

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"testing"

	"github.com/roboconf/workbench/internal/sys/freeport"
	"github.com/roboconf/workbench/runtime/broker"
)

// Admin is the user of an embedded broker that has all permissions.
var Admin = broker.User{Name: "administrator", Password: "secret", Configure: ".*", Write: ".*", Read: ".*"}

// Embedded is the embedded broker of one test. It implements [Users].
type Embedded struct {
	Address string // host:port

	cfg    broker.Config
	broker *broker.Broker
	served chan error
}

// StartEmbedded runs the embedded broker with the user [Admin] until the test ends.
func StartEmbedded(t testing.TB, cfg broker.Config) *Embedded {
	t.Helper()

	cfg.Users = []broker.User{Admin}

	l, err := freeport.Listen("127.0.0.1") // the port must stay free during a restart
	if err != nil {
		t.Fatal(err)
	}

	e := &Embedded{cfg: cfg, Address: l.Addr().String()}
	e.serve(t, l)
	t.Cleanup(func() { e.stop(t) })

	return e
}

// Restart stops the broker and starts it again with the same address and folder.
func (e *Embedded) Restart(t testing.TB) {
	t.Helper()

	e.stop(t)

	l, err := net.Listen("tcp", e.Address)
	if err != nil {
		t.Fatal(err)
	}

	e.serve(t, l)
}

func (e *Embedded) serve(t testing.TB, l net.Listener) {
	t.Helper()

	b, err := broker.Open(e.cfg)
	if err != nil {
		t.Fatal(errors.Join(err, l.Close()))
	}

	served := make(chan error, 1)
	e.broker = b
	e.served = served
	go func() { served <- b.Serve(l) }()
}

func (e *Embedded) stop(t testing.TB) {
	t.Helper()

	if e.broker == nil { // a restart has failed
		return
	}

	if err := errors.Join(e.broker.Close(), <-e.served); err != nil {
		t.Error(err)
	}

	e.broker = nil
}

// Ensure creates or changes an account.
func (e *Embedded) Ensure(ctx context.Context, a Account) error {
	return e.broker.Ensure(ctx, broker.User(a))
}

// Remove deletes an account.
func (e *Embedded) Remove(ctx context.Context, name string) error { return e.broker.Remove(ctx, name) }

// Server returns the TLS settings of an embedded broker with these certificates.
func (c Certificates) Server(t testing.TB) *tls.Config {
	t.Helper()

	cert, err := tls.X509KeyPair([]byte(c.Cert), []byte(c.Key))
	if err != nil {
		t.Fatal(err)
	}

	clients, err := certPool([]byte(c.CA))
	if err != nil {
		t.Fatal(err)
	}

	return &tls.Config{
		Certificates: []tls.Certificate{cert},
		ClientCAs:    clients,
		ClientAuth:   tls.VerifyClientCertIfGiven,
		MinVersion:   tls.VersionTLS12,
	}
}
