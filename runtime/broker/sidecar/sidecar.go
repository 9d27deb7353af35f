// Package sidecar runs the broker as a separate program, for agents that cannot reach the roboconf process.
//
// The program runs next to the agents, for example in its own container. Its users are managed over a Unix socket. A
// program started in the same container can relay its input and output to this socket or to the port for clients.
package sidecar

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/broker"
)

// Port is the port of the broker for clients.
const Port = 5672

// These are the values of the first argument of Run.
const (
	serveCommand = "serve"
	relayCommand = "reach"
)

// ServeArgs returns the arguments with which Run serves as the broker. dir is the folder for its data.
func ServeArgs(dir string) []string { return []string{serveCommand, dir} }

// ClientRelayArgs returns the arguments with which Run relays input and output to the broker's port for clients.
func ClientRelayArgs() []string {
	return []string{relayCommand, "tcp", fmt.Sprintf("127.0.0.1:%d", Port)}
}

// userRelayArgs returns the arguments with which Run relays input and output to the socket that manages the users.
func userRelayArgs(dir string) []string { return []string{relayCommand, "unix", usersSocketPath(dir)} }

// Run executes the arguments until the work is done or ctx ends.
func Run(ctx context.Context, args []string, in io.Reader, out io.Writer, log *slog.Logger) error {
	switch {
	case len(args) == 2 && args[0] == serveCommand:
		clients, err := net.Listen("tcp", fmt.Sprintf(":%d", Port))
		if err != nil {
			return fmt.Errorf("listen for clients: %w", err)
		}
		return runBroker(ctx, args[1], clients, log)
	case len(args) == 3 && args[0] == relayCommand:
		return relayStreams(ctx, args[1], args[2], in, out)
	}

	return fmt.Errorf("run the broker: unknown arguments %q", args)
}

func usersSocketPath(dir string) string { return filepath.Join(dir, "users.sock") }

// runBroker runs the broker with a listener for clients, and a socket for managing users.
func runBroker(ctx context.Context, dir string, clients net.Listener, log *slog.Logger) error {
	b, err := broker.Open(broker.Config{Dir: filepath.Join(dir, "broker"), Log: log})
	if err != nil {
		return errors.Join(err, clients.Close())
	}

	// left by a killed process
	if err := os.Remove(usersSocketPath(dir)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return errors.Join(fmt.Errorf("remove the old socket: %w", err), clients.Close(), b.Close())
	}

	listener, err := net.Listen("unix", usersSocketPath(dir))
	if err != nil {
		return errors.Join(fmt.Errorf("listen for user management: %w", err), clients.Close(), b.Close())
	}

	var work sync.WaitGroup
	work.Go(func() { handleRequests(ctx, &work, listener, b) })

	stop := context.AfterFunc(ctx, func() { _ = b.Close() }) // the second call below returns the error
	err = b.Serve(clients)
	stop()
	err = errors.Join(err, b.Close(), listener.Close())
	work.Wait()

	return err
}

// request asks for a change of the users. The answer is a reply.
type request struct {
	Ensure *broker.User `json:"ensure,omitempty"`
	Remove string       `json:"remove,omitempty"`
}

type reply struct {
	Error string `json:"error,omitempty"`
}

// requestTimeout limits the duration of a request.
const requestTimeout = time.Minute

// handleRequests handles requests for user management until the listener is closed.
func handleRequests(ctx context.Context, work *sync.WaitGroup, listener net.Listener, b *broker.Broker) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return // the listener is closed
		}

		work.Go(func() {
			defer conn.Close()

			ctx, cancel := context.WithTimeout(ctx, requestTimeout)
			defer cancel()
			defer context.AfterFunc(ctx, func() { _ = conn.Close() })()

			var q request
			if json.NewDecoder(conn).Decode(&q) != nil {
				return // the client has disconnected
			}

			var r reply
			if err := applyRequest(ctx, b, q); err != nil {
				r.Error = err.Error()
			}

			_ = json.NewEncoder(conn).Encode(r) // a client that has disconnected tries again
		})
	}
}

func applyRequest(ctx context.Context, b *broker.Broker, q request) error {
	if q.Ensure != nil {
		return b.Ensure(ctx, *q.Ensure)
	}
	return b.Remove(ctx, q.Remove)
}

// relayStreams relays between a connection and the streams in and out, until the other side closes the connection.
func relayStreams(ctx context.Context, network, address string, in io.Reader, out io.Writer) error {
	conn, err := (&net.Dialer{}).DialContext(ctx, network, address)
	if err != nil {
		return fmt.Errorf("reach the broker: %w", err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()

	go func() { // ends with the input or with the program
		_, _ = io.Copy(conn, in)
		_ = conn.(interface{ CloseWrite() error }).CloseWrite() // both TCP and Unix connections have this method
	}()

	_, err = io.Copy(out, conn)
	return err
}

// Users manages the users of a broker in another process.
type Users struct {
	// Dir is the folder of the broker, as seen by the broker.
	Dir string
	// Start starts a program next to the broker, which calls Run with these arguments. The connection is its input
	// and output.
	Start func(ctx context.Context, args []string) (net.Conn, error)
}

// retryDelay is the pause before a failed request is repeated.
const retryDelay = 50 * time.Millisecond

// Ensure works like Broker.Ensure. It waits for an unavailable broker as long as ctx allows.
func (u Users) Ensure(ctx context.Context, user broker.User) error {
	if err := u.sendWithRetry(ctx, request{Ensure: &user}); err != nil {
		return fmt.Errorf("create the broker user %s: %w", user.Name, err)
	}
	return nil
}

// Remove works like Broker.Remove. It waits like Ensure.
func (u Users) Remove(ctx context.Context, name string) error {
	if err := u.sendWithRetry(ctx, request{Remove: name}); err != nil {
		return fmt.Errorf("delete the broker user %s: %w", name, err)
	}
	return nil
}

// sendWithRetry sends a request until the broker answers or ctx ends, and returns the error in the reply.
func (u Users) sendWithRetry(ctx context.Context, q request) error {
	var answer reply
	var err error
	answered := retry.Poll(ctx, retryDelay, func() bool {
		answer, err = u.sendRequest(ctx, q)
		return err == nil
	})
	if !answered {
		return fmt.Errorf("the broker does not answer: %w", err)
	}

	if answer.Error != "" {
		return errors.New(answer.Error)
	}

	return nil
}

func (u Users) sendRequest(ctx context.Context, q request) (reply, error) {
	var r reply

	conn, err := u.Start(ctx, userRelayArgs(u.Dir))
	if err != nil {
		return r, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()

	if err := json.NewEncoder(conn).Encode(q); err != nil {
		return r, err
	}

	return r, json.NewDecoder(conn).Decode(&r)
}
