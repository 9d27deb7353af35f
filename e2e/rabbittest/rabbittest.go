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

	"github.com/roboconf/workbench/internal/testenv"
	"github.com/roboconf/workbench/runtime/broker/rabbit"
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

// Shared returns the shared server, which the first call starts. Tests must use unique names; Domain and User help
// with that. Without RabbitMQ the test is skipped (internal/testenv). TestMain must call Main.
func Shared(t testing.TB) *rabbit.Server {
	t.Helper()
	program := testenv.RabbitMQ(t)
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
	return shared.server
}

// Patience is how long tests wait for RabbitMQ to start: it takes 4 s, and minutes on a busy machine.
const Patience = 3 * time.Minute

func start(program string) (*rabbit.Server, error) {
	dir, err := os.MkdirTemp("", "rabbittest")
	if err != nil {
		return nil, err
	}
	shared.dir = dir
	ctx, cancel := context.WithTimeout(context.Background(), Patience)
	defer cancel()
	return rabbit.Start(ctx, rabbit.Options{Dir: dir, Program: program})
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
	u := rabbit.Account{Name: "user-" + Domain(t), Password: rand.Text(), Configure: configure, Write: write, Read: read}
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
