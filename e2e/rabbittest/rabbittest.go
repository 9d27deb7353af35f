//go:build unix

// Package rabbittest provides a RabbitMQ server that the tests of one package share.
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

// shared is the state of the server that all tests of this test binary share.
var shared struct {
	mu     sync.Mutex
	inMain bool
	dir    string
	server *rabbit.Server
	err    error
}

// Main runs the tests of a package, then kills the shared server if a test has used it:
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
		// Its data are deleted anyway, so an orderly stop is not necessary.
		shared.server.Kill()
	}

	if shared.dir != "" {
		if err := os.RemoveAll(shared.dir); err != nil {
			fmt.Fprintln(os.Stderr, "remove the files of RabbitMQ:", err)
			return max(code, 1)
		}
	}

	return code
}

// Shared returns the shared server, and starts it if it is not running. Tests must use unique names, which Domain and
// User provide. If RabbitMQ is not installed, the test is skipped (see package e2e). TestMain must call Main.
func Shared(t testing.TB) *rabbit.Server {
	t.Helper()

	program := e2e.RabbitMQ.Require(t)

	shared.mu.Lock()
	defer shared.mu.Unlock()

	if !shared.inMain {
		t.Fatal("the shared RabbitMQ would not be stopped: add func TestMain(m *testing.M) { os.Exit(rabbittest.Main(m)) }")
	}

	if shared.server == nil && shared.err == nil {
		shared.server, shared.err = startShared(program)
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

// Start starts a server for one test, and kills it at the end of the test. A start takes many seconds, so prefer
// Shared.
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

// Settings returns the bus settings that connect to a server as its administrator.
func Settings(s *rabbit.Server) bus.Settings {
	e := s.Endpoint()
	return bus.Settings{Addresses: []string{e.Address}, User: e.User, Password: e.Password, TLS: e.CA != "", CA: e.CA}
}

// StartTimeout is how long tests wait for RabbitMQ to start. A start usually takes 4 s, but can take minutes on a busy
// machine.
const StartTimeout = 3 * time.Minute

// startShared starts the shared server, and sets shared.dir at the first call. The caller must hold shared.mu.
func startShared(program string) (*rabbit.Server, error) {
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
