package proxylink

import (
	"context"
	"log"
	"net"
	"net/netip"
	"net/rpc"
	"net/rpc/jsonrpc"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/platform/container/front"
	"github.com/roboconf/workbench/runtime/platform/requestlog"
)

// maxPendingEntries limits the entries of the request log that wait for the manager. Further ones are dropped.
const maxPendingEntries = 20_000

// Replica is one process of the proxy. Its exported methods are the calls of the manager, in the form that net/rpc
// requires.
type Replica struct {
	inner *front.Inner
	// configured is closed when the proxy can answer requests.
	configured     chan struct{}
	markConfigured func()

	mu      sync.Mutex
	pending []requestlog.Entry
}

func newReplica(log *log.Logger) *Replica {
	r := &Replica{configured: make(chan struct{})}
	r.markConfigured = sync.OnceFunc(func() { close(r.configured) })
	r.inner = front.NewInner(r.logRequest, log)

	return r
}

func (r *Replica) logRequest(e requestlog.Entry) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if len(r.pending) < maxPendingEntries {
		r.pending = append(r.pending, e)
	}
}

// Configure applies a change. It answers with the routes that the replica then has.
func (r *Replica) Configure(change Config, current *Config) error {
	if change.Site != nil {
		r.inner.SetSite(*change.Site)
	}
	if change.Maintenance != nil {
		r.inner.SetMaintenance(*change.Maintenance)
	}
	if change.Routes != nil {
		r.inner.SetRoutes(*change.Routes)
	}

	if r.inner.IsConfigured() {
		r.markConfigured()
	}

	current.Routes = r.inner.Routes()
	return nil
}

// IsConnectedTo answers whether the replica has a connection to a server.
func (r *Replica) IsConnectedTo(server netip.AddrPort, isConnected *bool) error {
	*isConnected = r.inner.IsConnectedTo(server)
	return nil
}

// Visit requests a page, and answers with the status of the response, or with 0 after the timeout.
func (r *Replica) Visit(page Page, status *int) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), page.Timeout)
	defer cancel()

	*status, err = r.inner.Visit(ctx, page.URL)
	if ctx.Err() != nil {
		return nil
	}

	return err
}

// TakeRequests answers with the entries of the request log since the last call.
func (r *Replica) TakeRequests(_ struct{}, entries *[]requestlog.Entry) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	// A result of null would count as an error.
	*entries = append([]requestlog.Entry{}, r.pending...)
	r.pending = nil

	return nil
}

// follow answers the calls of the manager until ctx is canceled. It connects again after each error.
func (r *Replica) follow(ctx context.Context, dial func(context.Context) (net.Conn, error), log *log.Logger) {
	server := rpc.NewServer()
	_ = server.Register(r) // Replica has methods of the right form.

	for wasReported := false; ctx.Err() == nil; _ = retry.Sleep(ctx, redialDelay) {
		dialCtx, cancel := context.WithTimeout(ctx, reconnectTime)
		conn, err := dial(dialCtx)
		cancel()

		if err != nil {
			if !wasReported {
				log.Printf("cannot reach the manager, so the configuration stays as it is: %v", err)
			}

			wasReported = true
			continue
		}

		log.Print("connected to the manager")
		wasReported = false

		// ServeCodec also waits for the calls in progress, such as a visit, which must not delay the next connection.
		watched := newWatchedConn(conn)
		go server.ServeCodec(jsonrpc.NewServerCodec(watched))

		select {
		case <-watched.failed:
		case <-ctx.Done():
		}

		_ = conn.Close() // It has already failed.
	}
}

// watchedConn is a connection that reports when a read fails, or has waited for silenceTimeout.
type watchedConn struct {
	net.Conn
	failed     chan struct{}
	markFailed func()
}

func newWatchedConn(conn net.Conn) watchedConn {
	failed := make(chan struct{})
	return watchedConn{conn, failed, sync.OnceFunc(func() { close(failed) })}
}

func (c watchedConn) Read(buffer []byte) (int, error) {
	_ = c.SetReadDeadline(time.Now().Add(silenceTimeout)) // The read notices a broken connection.

	n, err := c.Conn.Read(buffer)
	if err != nil {
		c.markFailed()
	}

	return n, err
}
