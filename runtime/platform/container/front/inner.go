package front

import (
	"context"
	"io"
	"log"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/runtime/agentd/upstream"
	"github.com/roboconf/workbench/runtime/platform/requestlog"
)

// IdentityPath is the path at which an Inner answers with the ID of its site, so that a manager can tell whether an
// ingress controller leads to it.
const IdentityPath = "/.well-known/roboconf-proxy"

// Inner is the proxy of one site in a cluster. It is behind an ingress controller, which has the certificates, and
// which says in its X-Forwarded-* headers who the client is (ADR 0065).
type Inner struct {
	dispatcher *dispatcher
	state      *siteState

	site        atomic.Pointer[Site]
	routes      atomic.Pointer[upstream.Routes]
	maintenance atomic.Pointer[upstream.Maintenance]

	mu   sync.Mutex
	open map[string]int // the number of connections to each machine
}

// NewInner returns a proxy that has no site yet. logRequest gets the entries of the request log, and must not block.
func NewInner(logRequest func(requestlog.Entry), log *log.Logger) *Inner {
	return newInner(new(net.Dialer).DialContext, logRequest, log)
}

func newInner(dial dialFunc, logRequest func(requestlog.Entry), log *log.Logger) *Inner {
	in := &Inner{dispatcher: newDispatcher("", nil, log), open: map[string]int{}}
	in.state = &siteState{
		routes:      func() upstream.Routes { return *in.routes.Load() },
		maintenance: func() upstream.Maintenance { return *in.maintenance.Load() },
		connections: newConnections(in.countConnections(dial)),
		logRequest:  logRequest,
	}

	return in
}

// SetSite replaces the names and the rules.
func (in *Inner) SetSite(site Site) {
	site.isBehindIngress = true
	in.site.Store(&site)
}

// SetRoutes replaces the routes.
func (in *Inner) SetRoutes(routes upstream.Routes) {
	in.routes.Store(&routes)
	in.state.connections.shared.CloseIdleConnections() // A manager may be draining a machine.
}

// Routes returns the routes, or nil before the first call of SetRoutes.
func (in *Inner) Routes() *upstream.Routes { return in.routes.Load() }

// SetMaintenance begins a maintenance, or ends it with the zero value.
func (in *Inner) SetMaintenance(m upstream.Maintenance) { in.maintenance.Store(&m) }

// IsConfigured reports whether the proxy has its site and its routes, and knows whether a maintenance is on.
func (in *Inner) IsConfigured() bool {
	return in.site.Load() != nil && in.routes.Load() != nil && in.maintenance.Load() != nil
}

// ServeHTTP answers the request of a visitor.
func (in *Inner) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !in.IsConfigured() {
		respondUnavailable(w)
		return
	}

	site, host := findSite([]Site{*in.site.Load()}, r.Host)

	switch {
	case site.ID == "":
		http.NotFound(w, r)
	case r.URL.Path == IdentityPath:
		_, _ = io.WriteString(w, site.ID) // The manager asks again.
	default:
		in.dispatcher.serveWith(w, r, site, host, in.state)
	}
}

// Visit answers a GET request for a URL as if the ingress controller had passed it on, and returns the status of the
// response. It passes a maintenance page.
func (in *Inner) Visit(ctx context.Context, url string) (int, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, err
	}

	request.RemoteAddr = "127.0.0.1:0"
	request.Header.Set("X-Forwarded-Proto", request.URL.Scheme)
	if site := in.site.Load(); site != nil {
		request.Header.Set(CheckHeader, site.ID)
	}

	// The request is canceled once it has a status, because the body may be a stream.
	recorder := &statusRecorder{header: http.Header{}, answered: cancel}
	in.ServeHTTP(recorder, request)

	if recorder.status == statusClientLeft {
		return 0, ctx.Err()
	}

	return recorder.status, nil
}

// statusRecorder is an http.ResponseWriter that only keeps the status.
type statusRecorder struct {
	header   http.Header
	status   int
	answered func()
}

func (r *statusRecorder) Header() http.Header { return r.header }

func (r *statusRecorder) WriteHeader(status int) {
	if r.status == 0 && status >= http.StatusOK {
		r.status = status
		r.answered()
	}
}

func (r *statusRecorder) Write(data []byte) (int, error) {
	r.WriteHeader(http.StatusOK)
	return len(data), nil
}

// IsConnectedTo reports whether the proxy has a connection to a server, or is opening one.
func (in *Inner) IsConnectedTo(server netip.AddrPort) bool {
	in.mu.Lock()
	defer in.mu.Unlock()

	return in.open[server.String()] > 0
}

// countConnections returns a function that dials like dial, and keeps in.open up to date.
func (in *Inner) countConnections(dial dialFunc) dialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		in.addToCount(address, 1)
		closed := sync.OnceFunc(func() { in.addToCount(address, -1) })

		conn, err := dial(ctx, network, address)
		if err != nil {
			closed()
			return nil, err
		}

		return countedConn{conn, closed}, nil
	}
}

func (in *Inner) addToCount(address string, change int) {
	in.mu.Lock()
	defer in.mu.Unlock()

	in.open[address] += change
	if in.open[address] == 0 {
		delete(in.open, address)
	}
}

// countedConn is a connection that reports when it is closed.
type countedConn struct {
	net.Conn
	closed func()
}

func (c countedConn) Close() error {
	defer c.closed()
	return c.Conn.Close()
}

// Serve answers the requests of a listener until leaving is canceled. It then keeps answering for endpointDelay,
// because an ingress controller learns late that a replica is leaving, and finally waits for the requests in progress.
func (in *Inner) Serve(leaving context.Context, listener net.Listener, endpointDelay time.Duration) error {
	server := &http.Server{
		Handler:           closeConnectionsAfter(leaving, in),
		ReadHeaderTimeout: headerTimeout,
		// There is no IdleTimeout, so the ingress controller closes its connections, and never uses one that is
		// closing.
		ErrorLog: log.New(io.Discard, "", 0),
	}

	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()

	select {
	case err := <-failed:
		return err
	case <-leaving.Done():
	}

	time.Sleep(endpointDelay)
	return server.Shutdown(context.WithoutCancel(leaving)) // The cluster limits the time.
}
