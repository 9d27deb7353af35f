package proxylink

import (
	"cmp"
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/agentd/upstream"
	"github.com/roboconf/workbench/runtime/platform/requestlog"
)

// ErrNoReplica means that no replica of the proxy is connected to the manager.
var ErrNoReplica = i18n.Errorf("no replica of the proxy is connected to the manager")

// Hub is the manager's end of the connections to the replicas of one application's proxy.
//
// Invariants:
//   - A connected replica has the whole configuration that the hub has. One that fails to take a change is
//     disconnected, and gets everything when it connects again.
//   - A new hub has no configuration, and sends only the parts that it was given. A restart of the manager therefore
//     never ends a maintenance or drops the routes.
type Hub struct {
	logRequest func(requestlog.Entry)
	created    time.Time

	// changing is held while the configuration is sent. It is a channel, so that a caller can stop waiting.
	changing chan struct{}
	config   Config

	mu       sync.Mutex
	replicas map[*client]bool
}

// NewHub returns a hub without replicas. logRequest gets the entries of their request logs.
func NewHub(logRequest func(requestlog.Entry)) *Hub {
	return &Hub{
		logRequest: logRequest,
		created:    time.Now(),
		changing:   make(chan struct{}, 1),
		replicas:   map[*client]bool{},
	}
}

// Serve keeps the replica at the other end of a connection up to date, until it fails or ctx is canceled.
func (h *Hub) Serve(ctx context.Context, conn net.Conn) {
	replica := newClient(conn)
	defer h.disconnect(replica)

	if h.admit(ctx, replica) != nil {
		return
	}

	for retry.Sleep(ctx, pollInterval) == nil {
		entries, err := call[[]requestlog.Entry](ctx, replica, methodTakeRequests, struct{}{}, callTimeout)
		if err != nil {
			return
		}

		for _, e := range entries {
			h.logRequest(e)
		}
	}
}

// admit gives a new replica the configuration. A hub without routes takes those of the replica.
func (h *Hub) admit(ctx context.Context, replica *client) error {
	return h.whileUnchanged(ctx, func() error {
		current, err := call[Config](ctx, replica, methodConfigure, h.config, callTimeout)
		if err != nil {
			return err
		}

		h.mu.Lock()
		h.replicas[replica] = true
		h.mu.Unlock()

		if h.config.Routes == nil && current.Routes != nil {
			h.send(ctx, Config{Routes: current.Routes})
		}

		return nil
	})
}

func (h *Hub) disconnect(replica *client) {
	h.mu.Lock()
	delete(h.replicas, replica)
	h.mu.Unlock()

	replica.close()
}

func (h *Hub) connected() []*client {
	h.mu.Lock()
	defer h.mu.Unlock()

	return slices.Collect(maps.Keys(h.replicas))
}

// HasReplica reports whether a replica is connected.
func (h *Hub) HasReplica() bool { return len(h.connected()) > 0 }

// whileUnchanged calls do while nobody else changes the configuration.
func (h *Hub) whileUnchanged(ctx context.Context, do func() error) error {
	select {
	case h.changing <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-h.changing }()

	return do()
}

// awaitReplicas gives the replicas of a previous manager the time to connect to this one.
func (h *Hub) awaitReplicas(ctx context.Context) error {
	return retry.Sleep(ctx, reconnectTime-time.Since(h.created))
}

// Configure applies a change. When it returns, each connected replica has it.
func (h *Hub) Configure(ctx context.Context, change Config) error {
	if err := h.awaitReplicas(ctx); err != nil {
		return err
	}

	return h.whileUnchanged(ctx, func() error {
		h.send(ctx, change)
		return nil
	})
}

// send adds a change to the configuration, and sends it to all replicas. The caller must be in whileUnchanged.
func (h *Hub) send(ctx context.Context, change Config) {
	h.config.Site = cmp.Or(change.Site, h.config.Site)
	h.config.Routes = cmp.Or(change.Routes, h.config.Routes)
	h.config.Maintenance = cmp.Or(change.Maintenance, h.config.Maintenance)

	var calls sync.WaitGroup
	for _, replica := range h.connected() {
		calls.Go(func() {
			_, err := call[Config](context.WithoutCancel(ctx), replica, methodConfigure, change, callTimeout)
			if err != nil {
				h.disconnect(replica)
			}
		})
	}

	calls.Wait()
}

// Routes returns the routes that the replicas have, or the zero value if they have none.
func (h *Hub) Routes(ctx context.Context) (routes upstream.Routes, err error) {
	if err := h.awaitReplicas(ctx); err != nil {
		return routes, err
	}

	err = h.whileUnchanged(ctx, func() error {
		routes = *cmp.Or(h.config.Routes, &routes)
		return nil
	})

	return routes, err
}

// IsConnectedTo reports whether a replica has a connection to a server. A replica that does not answer has none.
func (h *Hub) IsConnectedTo(ctx context.Context, server netip.AddrPort) bool {
	return slices.ContainsFunc(h.connected(), func(replica *client) bool {
		isConnected, _ := call[bool](ctx, replica, methodIsConnectedTo, server, callTimeout)
		return isConnected
	})
}

// Visit requests a page through one of the replicas, and returns the status of the response.
func (h *Hub) Visit(ctx context.Context, url string) (int, error) {
	replicas := h.connected()
	if len(replicas) == 0 {
		return 0, ErrNoReplica
	}

	page := Page{URL: url, Timeout: upstream.HoldTime}
	if deadline, isLimited := ctx.Deadline(); isLimited {
		page.Timeout = time.Until(deadline)
	}

	status, err := call[int](ctx, replicas[0], methodVisit, page, page.Timeout+callTimeout)
	if err == nil && status == 0 {
		return 0, context.DeadlineExceeded
	}

	return status, err
}
