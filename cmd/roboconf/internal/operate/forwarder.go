package operate

import (
	"context"
	"io"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// restartTimeout is how long a connection waits for a port that is closed.
const restartTimeout = 20 * time.Second

// forwarder relays connections to the instance that a name stands for, each through its own session. It keeps using the
// same replica as long as that exists, because a debugger must reach the same process again.
type forwarder struct {
	name        string
	anyInstance bool // the user has named the ports, so a machine with several instances is accepted
	status      func(context.Context) (api.Status, error)
	openSession func(context.Context, execwire.Request) (*execwire.Session, error)
	report      func(i18n.Text)

	mu        sync.Mutex
	path      string
	label     string // the name of the replica at path
	isFailing bool   // a failure was reported, and no connection has worked since
}

// describeInstance chooses the instance, and returns its label, port and URL.
func (f *forwarder) describeInstance(ctx context.Context) (label string, info execwire.Info, err error) {
	if err := f.chooseInstance(ctx); err != nil {
		return "", info, err
	}

	session, err := f.openSession(ctx, execwire.Request{Mode: execwire.Describe, Path: f.path})
	if err != nil {
		return "", info, err
	}

	session.Close()
	return f.label, session.Info, nil
}

// chooseInstance sets f.path to the best instance for the name. It keeps the current instance as long as that is
// deployed and reachable.
func (f *forwarder) chooseInstance(ctx context.Context) error {
	st, err := f.status(ctx)
	if err != nil {
		return err
	}

	found, err := names.Instances(st, f.name)
	if err != nil {
		return err
	}

	if err := names.CheckReplicas(st, f.name, found); err != nil {
		machine := names.MachineOf(st, found[0])
		elsewhere := func(i api.Instance) bool { return names.MachineOf(st, i).Path != machine.Path }
		if !f.anyInstance || slices.ContainsFunc(found, elsewhere) {
			return err
		}
		found = []api.Instance{machine}
	}

	f.mu.Lock()
	defer f.mu.Unlock()

	stays := func(i api.Instance) bool {
		return i.Path == f.path && i.Unreachable == nil && i.State != lifecycle.NotDeployed
	}
	next := found[max(0, slices.IndexFunc(found, stays))].Path
	if f.path != "" && next != f.path {
		f.report(i18n.Textf("New connections go to %s.", names.Label(st, next)))
	}

	f.path = next
	f.label = names.Label(st, next)

	return nil
}

// serve relays the connections of a listener, until ctx is cancelled or the listener fails.
func (f *forwarder) serve(ctx context.Context, l net.Listener, port uint16) error {
	var all sync.WaitGroup
	defer all.Wait()

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	context.AfterFunc(ctx, func() { _ = l.Close() })

	for {
		conn, err := l.Accept()
		if err != nil {
			return err
		}

		all.Go(func() {
			defer conn.Close()
			defer context.AfterFunc(ctx, func() { _ = conn.Close() })()

			session, err := f.connect(ctx, port)
			if err == nil {
				_, err = session.Run(conn, conn, io.Discard)
			}

			if tcp, ok := conn.(*net.TCPConn); ok && err != nil {
				// send a reset, so that the client does not mistake a partial answer for a complete one
				_ = tcp.SetLinger(0)
			}
		})
	}
}

// connect opens a session to a port. It retries for restartTimeout, because the instance may be restarting or being
// replaced.
func (f *forwarder) connect(ctx context.Context, port uint16) (*execwire.Session, error) {
	deadline := time.Now().Add(restartTimeout)
	backoff := retry.NewBackoff(50*time.Millisecond, time.Second)
	for {
		session, err := f.tryConnect(ctx, port)
		if err == nil || time.Now().After(deadline) {
			return session, err
		}

		if err := backoff.Sleep(ctx); err != nil {
			return nil, err
		}

		_ = f.chooseInstance(ctx) // during a replacement, the name may match no instance
	}
}

// tryConnect makes one attempt to open a session to a port. It tells the user when connections begin to fail, and when
// they work again.
func (f *forwarder) tryConnect(ctx context.Context, port uint16) (*execwire.Session, error) {
	f.mu.Lock()
	q := execwire.Request{Mode: execwire.Connect, Path: f.path, Args: []string{strconv.Itoa(int(port))}}
	f.mu.Unlock()

	session, err := f.openSession(ctx, q)

	f.mu.Lock()
	defer f.mu.Unlock()

	switch {
	case ctx.Err() != nil:
	case err != nil && !f.isFailing:
		f.report(i18n.Textf("%s; connections wait up to %v", err, restartTimeout))
	case err == nil && f.isFailing:
		f.report(i18n.Textf("%s accepts connections again", f.label))
	}

	f.isFailing = err != nil
	return session, err
}
