//go:build e2e && unix

// Package broker_test runs on RabbitMQ the suites that make test runs on the embedded broker.
//
// Most tests share one server. Those that restart or block it are not parallel.
package broker_test

import (
	"context"
	"sync"
	"testing"

	"github.com/roboconf/workbench/e2e/rabbittest"
	"github.com/roboconf/workbench/runtime/broker/brokertest"
	"github.com/roboconf/workbench/runtime/broker/rabbit"
)

// rabbitUsers manages the accounts of a RabbitMQ server for the test suite.
type rabbitUsers struct{ server func() *rabbit.Server }

func (u rabbitUsers) Ensure(ctx context.Context, a brokertest.Account) error {
	return u.server().Accounts().Ensure(ctx, rabbit.Account(a))
}

func (u rabbitUsers) Remove(ctx context.Context, name string) error {
	return u.server().Accounts().Remove(ctx, name)
}

// block makes the shared server run out of memory until release is called.
func block(t testing.TB) (release func()) {
	server := rabbittest.Shared(t)
	limit := func(bytes int64) {
		if err := server.LimitMemory(t.Context(), bytes); err != nil {
			t.Error(err)
		}
	}

	limit(1)
	return sync.OnceFunc(func() { limit(2 << 30) })
}

// RabbitMQ is the reference: if it fails a check, the check is wrong.
func TestRabbitMQ(t *testing.T) {
	server := rabbittest.Shared(t)
	e := server.Endpoint()
	brokertest.Run(t, brokertest.Server{
		Address: e.Address, User: e.User, Password: e.Password, Quorum: true, Block: block,
		Users: rabbitUsers{func() *rabbit.Server { return server }},
		Restart: func(t testing.TB) {
			rabbittest.Restart(t)
			server = rabbittest.Shared(t)
		},
		TLS: func(t testing.TB, c brokertest.Certificates) brokertest.Secured {
			listener := &rabbit.TLS{CA: c.CA, Cert: c.Cert, Key: c.Key}
			secured := rabbittest.Start(t, rabbit.Options{Dir: t.TempDir(), TLS: listener})
			e := secured.Endpoint()
			return brokertest.Secured{
				Address: e.Address, User: e.User, Password: e.Password,
				Users: rabbitUsers{func() *rabbit.Server { return secured }},
			}
		},
	})
}
