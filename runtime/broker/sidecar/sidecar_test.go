package sidecar

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/runtime/broker"
)

// runner is where the broker runs. Programs are started in it as a container engine starts them.
type runner struct {
	dir     string
	clients net.Listener
	stop    context.CancelFunc
	ended   chan error
}

func start(t *testing.T, dir string) *runner {
	t.Helper()

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	ctx, stop := context.WithCancel(t.Context())
	p := &runner{dir: dir, clients: l, stop: stop, ended: make(chan error, 1)}
	go func() { p.ended <- runBroker(ctx, dir, l, slog.New(slog.DiscardHandler)) }()

	return p
}

func (p *runner) end(t *testing.T) {
	t.Helper()
	p.stop()
	if err := <-p.ended; err != nil {
		t.Errorf("the broker ends with %v", err)
	}
}

// program is the input and output of a program that calls Run.
func program(ctx context.Context, args []string) (net.Conn, error) {
	ours, its := net.Pipe()
	go func() {
		_ = Run(ctx, args, its, its, slog.New(slog.DiscardHandler))
		_ = its.Close()
	}()
	return ours, nil
}

// login connects through the input and output of a program.
func (p *runner) login(t *testing.T, user, password string) error {
	t.Helper()

	conn, err := amqp.DialConfig("amqp://"+user+":"+password+"@broker/", amqp.Config{
		Dial: func(string, string) (net.Conn, error) {
			return program(t.Context(), []string{relayCommand, "tcp", p.clients.Addr().String()})
		},
	})

	if err == nil {
		err = conn.Close()
	}

	return err
}

func TestUsersOfABrokerElsewhere(t *testing.T) {
	dir := t.TempDir()
	p := start(t, dir)
	users := Users{Dir: dir, Start: program}
	ann := broker.User{Name: "ann", Password: "one", Configure: ".*", Write: ".*", Read: ".*"}
	if err := users.Ensure(t.Context(), ann); err != nil {
		t.Fatal(err)
	}
	if err := p.login(t, "ann", "one"); err != nil {
		t.Errorf("ann is refused: %v", err)
	}
	if err := p.login(t, "ann", "two"); err == nil {
		t.Error("any password will do")
	}
	if err := users.Ensure(t.Context(), broker.User{Name: "bob", Read: "("}); err == nil ||
		!strings.Contains(err.Error(), "bob") {
		t.Errorf("a user that cannot be: %v", err)
	}
	p.end(t)

	p = start(t, dir) // as another version of the program would
	defer p.end(t)
	if err := users.Remove(t.Context(), "nobody"); err != nil { // it waits until the broker runs
		t.Error(err)
	}
	if err := p.login(t, "ann", "one"); err != nil {
		t.Errorf("ann is forgotten: %v", err)
	}
	if err := users.Remove(t.Context(), "ann"); err != nil {
		t.Error(err)
	}
	if err := p.login(t, "ann", "one"); err == nil {
		t.Error("ann is still there")
	}
}

func TestABrokerThatNeverAnswers(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()

	away := errors.New("the container is gone")
	users := Users{Dir: t.TempDir(), Start: func(context.Context, []string) (net.Conn, error) { return nil, away }}
	if err := users.Remove(ctx, "ann"); !errors.Is(err, away) {
		t.Errorf("%v", err)
	}
}

func TestWordsThatNobodyKnows(t *testing.T) {
	for _, args := range [][]string{nil, {"dance"}, {serveCommand}, {relayCommand, "tcp"}} {
		if err := Run(t.Context(), args, strings.NewReader(""), io.Discard, nil); err == nil {
			t.Errorf("%q is done", args)
		}
	}

	if err := Run(t.Context(), userRelayArgs(filepath.Join(t.TempDir(), "none")),
		strings.NewReader(""), io.Discard, nil); err == nil {
		t.Error("a socket that is not there is reached")
	}
}
