package session

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/plugin/service"
)

const (
	socketName    = "socket"
	answerTimeout = 30 * time.Second
)

// Lookup returns the context in which the programs of an instance run.
type Lookup func(ctx context.Context, path string) (service.ExecContext, error)

// lookupResponse is what an agent tells a helper. Env and Problem are bytes, because JSON would alter strings that are
// not UTF-8.
type lookupResponse struct {
	execwire.ExportInfo
	Instance service.ExecContext
	Env      [][]byte
	Problem  []byte
	Hostname string // of the machine
}

// newLookupResponse returns the response for the result of a Lookup.
func newLookupResponse(instance service.ExecContext, err error) lookupResponse {
	a := lookupResponse{Instance: instance, Problem: []byte(i18n.FromError(err).Pack())}
	a.HasPools = len(instance.Pools) > 0
	a.Hostname, _ = os.Hostname() // Without it, a one-off command keeps the variable HOSTNAME of the service.
	for _, v := range instance.Env {
		a.Env = append(a.Env, []byte(v))
	}

	return a
}

// execContext returns the context that the response describes.
func (a lookupResponse) execContext() service.ExecContext {
	instance := a.Instance
	for _, v := range a.Env {
		instance.Env = append(instance.Env, string(v))
	}

	return instance
}

// Listen opens the socket at which helpers query the agent that uses agentDir, and creates a link to this program. Only
// the account of the agent can reach them. stop removes both.
func Listen(agentDir string, lookup Lookup) (stop func(), err error) {
	link := filepath.Join(agentDir, execwire.Link)
	dir := filepath.Dir(link)
	self, err := os.Executable()
	if err := errors.Join(err, os.RemoveAll(dir), os.Mkdir(dir, 0o700), os.Symlink(self, link)); err != nil {
		return nil, err
	}

	listener, err := openSocket(dir, net.Listen)
	if err != nil {
		return nil, err
	}

	listener.(*net.UnixListener).SetUnlinkOnClose(false) // its path may have been a temporary one

	ctx, cancel := context.WithCancel(context.Background())
	var all sync.WaitGroup
	all.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			accepted := conn
			all.Go(func() { serveLookup(ctx, accepted, lookup) })
		}
	})

	return func() {
		cancel()
		// After an error, the next agent removes what is left.
		_ = listener.Close()
		_ = os.RemoveAll(dir)
		all.Wait()
	}, nil
}

// serveLookup reads the path of an instance from a helper, and replies with its context.
func serveLookup(ctx context.Context, conn net.Conn, lookup Lookup) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()

	var path string
	if json.NewDecoder(io.LimitReader(conn, 64<<10)).Decode(&path) != nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, answerTimeout/2)
	defer cancel()

	_ = json.NewEncoder(conn).Encode(newLookupResponse(lookup(ctx, path))) // the helper may be gone
}

// queryAgent asks the agent whose socket is in a folder for the context of an instance.
func queryAgent(dir, path string) (service.ExecContext, error) {
	var a lookupResponse
	conn, err := openSocket(dir, net.Dial)
	if err == nil {
		defer conn.Close()
		_ = conn.SetDeadline(time.Now().Add(answerTimeout)) // every socket has deadlines
		err = errors.Join(json.NewEncoder(conn).Encode(path), json.NewDecoder(conn).Decode(&a))
	}

	if err != nil {
		return a.Instance, i18n.Errorf("ask the agent of its machine: %w", err)
	}
	if len(a.Problem) > 0 {
		return a.Instance, i18n.Errorf("%s", i18n.Unpack(string(a.Problem)))
	}

	return a.execContext(), nil
}

// openSocket calls open, which listens or dials, with the address of the socket in dir. It reaches a deep folder
// through a link, because an address has at most 104 bytes on macOS (unix(4)).
func openSocket[T any](dir string, open func(network, address string) (T, error)) (opened T, err error) {
	if len(dir)+len(socketName) > 100 {
		short, err := os.MkdirTemp("/tmp", "roboconf-") // TMPDIR may be deep too
		if err != nil {
			return opened, err
		}
		defer os.RemoveAll(short)

		if err := os.Symlink(dir, filepath.Join(short, "to")); err != nil {
			return opened, err
		}

		dir = filepath.Join(short, "to")
	}

	return open("unix", filepath.Join(dir, socketName))
}
