//go:build unix

// Package rabbittest provides a RabbitMQ that the tests of one package share.
package rabbittest

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/runtime/broker/rabbit"
	"github.com/roboconf/workbench/runtime/bus"
)

// shared is the server of this test program.
var shared struct {
	mu     sync.Mutex
	inMain bool
	dir    string
	server *rabbit.Server
	err    error
}

// Main runs the tests of a package, then ends the shared server if a test used it:
//
//	func TestMain(m *testing.M) { os.Exit(rabbittest.Main(m)) }
func Main(m *testing.M) int {
	shared.mu.Lock()
	shared.inMain = true
	shared.mu.Unlock()

	code := m.Run()

	shared.mu.Lock()
	defer shared.mu.Unlock()

	if shared.server != nil {
		shared.server.Kill() // its data are deleted anyway, so an orderly stop is not necessary
	}

	if shared.dir != "" {
		if err := os.RemoveAll(shared.dir); err != nil {
			fmt.Fprintln(os.Stderr, "remove the files of RabbitMQ:", err)
			return max(code, 1)
		}
	}

	return code
}

// Shared returns the shared server, which it starts if it does not run. Tests must use unique names; Domain and User
// help with that. Without RabbitMQ the test is skipped (package e2e). TestMain must call Main.
func Shared(t testing.TB) *rabbit.Server {
	t.Helper()

	program := e2e.RabbitMQ.Require(t)

	shared.mu.Lock()
	defer shared.mu.Unlock()

	if !shared.inMain {
		t.Fatal("the shared RabbitMQ would not be stopped: add func TestMain(m *testing.M) { os.Exit(rabbittest.Main(m)) }")
	}

	if shared.server == nil && shared.err == nil {
		shared.server, shared.err = start(program)
	}

	if shared.err != nil {
		t.Fatal(shared.err)
	}

	dir := shared.dir
	t.Cleanup(func() { testenv.KeepLogs(t, dir) })

	return shared.server
}

// Kill kills the shared server. The next call of Shared starts it again, with the same address, credentials and data.
// The test must not be parallel.
func Kill() {
	shared.mu.Lock()
	defer shared.mu.Unlock()
	if shared.server != nil {
		shared.server.Kill()
		shared.server = nil
	}
}

// Restart stops the shared server in an orderly way and starts it again. The test must not be parallel.
func Restart(t testing.TB) {
	t.Helper()

	ctx, cancel := context.WithTimeout(t.Context(), StartTimeout)
	defer cancel()

	err := Shared(t).Stop(ctx)
	Kill()
	if err != nil {
		t.Fatal(err)
	}

	Shared(t)
}

// Start starts a server for one test, which kills it at its end. A start costs many seconds: prefer Shared.
func Start(t testing.TB, opt rabbit.Options) *rabbit.Server {
	t.Helper()

	opt.Program = e2e.RabbitMQ.Require(t)
	ctx, cancel := context.WithTimeout(t.Context(), StartTimeout)
	defer cancel()

	s, err := rabbit.Start(ctx, opt)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		s.Kill()
		testenv.KeepLogs(t, opt.Dir)
	})

	return s
}

// Settings returns the settings of a bus for the administrator of a server.
func Settings(s *rabbit.Server) bus.Settings {
	e := s.Endpoint()
	return bus.Settings{Addresses: []string{e.Address}, User: e.User, Password: e.Password, TLS: e.CA != "", CA: e.CA}
}

// StartTimeout is how long tests wait for RabbitMQ to start: it takes 4 s, and minutes on a busy machine.
const StartTimeout = 3 * time.Minute

func start(program string) (*rabbit.Server, error) {
	if shared.dir == "" {
		dir, err := os.MkdirTemp("", "rabbittest")
		if err != nil {
			return nil, err
		}
		shared.dir = dir
	}

	ctx, cancel := context.WithTimeout(context.Background(), StartTimeout)
	defer cancel()

	return rabbit.Start(ctx, rabbit.Options{Dir: shared.dir, Program: program})
}

// Domain returns a unique name for a domain or a queue.
func Domain(t testing.TB) string {
	t.Helper()
	return "t" + strings.ToLower(rand.Text()[:12])
}

// User creates a user of the shared server for one test, with the given permissions.
func User(t testing.TB, configure, write, read string) rabbit.Account {
	t.Helper()

	accounts := Shared(t).Accounts()

	u := rabbit.Account{
		Name:      "user-" + Domain(t),
		Password:  rand.Text(),
		Configure: configure,
		Write:     write,
		Read:      read,
	}

	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	if err := accounts.Ensure(ctx, u); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		if err := accounts.Remove(ctx, u.Name); err != nil {
			t.Error(err)
		}
	})

	return u
}
