package proxylink

import (
	"context"
	"fmt"
	"log"
	"net"
	"net/netip"
	"sync"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/platform/container/front"
	"github.com/roboconf/workbench/runtime/platform/requestlog"
)

// maxPendingEntries limits the entries of the request log that wait for the manager. Further ones are dropped.
const maxPendingEntries = 20_000

// Replica is one process of the proxy.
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

// handle runs a call of the manager.
func (r *Replica) handle(q request) (any, error) {
	switch q.Method {
	case methodConfigure:
		return withArgument(q, r.configure)
	case methodIsConnectedTo:
		return withArgument(q, r.isConnectedTo)
	case methodVisit:
		return withArgument(q, r.visit)
	case methodTakeRequests:
		return r.takeRequests(), nil
	}

	return nil, fmt.Errorf("this version of the proxy has no method %s", q.Method)
}

// configure applies a change, and returns the routes that the replica then has.
func (r *Replica) configure(change Config) (Config, error) {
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

	return Config{Routes: r.inner.Routes()}, nil
}

func (r *Replica) isConnectedTo(server netip.AddrPort) (bool, error) {
	return r.inner.IsConnectedTo(server), nil
}

// visit requests a page, and returns the status of the response, or 0 after the timeout.
func (r *Replica) visit(page Page) (int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), page.Timeout)
	defer cancel()

	status, err := r.inner.Visit(ctx, page.URL)
	if ctx.Err() != nil {
		return status, nil
	}

	return status, err
}

// takeRequests returns the entries of the request log since the last call.
func (r *Replica) takeRequests() []requestlog.Entry {
	r.mu.Lock()
	defer r.mu.Unlock()

	entries := r.pending
	r.pending = nil

	return entries
}

// follow answers the calls of the manager until ctx is canceled. It connects again after each error.
func (r *Replica) follow(ctx context.Context, dial func(context.Context) (net.Conn, error), log *log.Logger) {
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

		stopWatching := context.AfterFunc(ctx, func() { _ = conn.Close() })
		serve(conn, r.handle)
		stopWatching()

		_ = conn.Close() // It has already failed.
	}
}
