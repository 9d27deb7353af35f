package front

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/agentd/upstream"
)

const (
	dialTimeout = time.Second // needed because the address of a removed container does not refuse connections
	// keepAliveTime is how long an unused connection to a machine stays open. It is short, because a stop waits until
	// the machine has no connection.
	keepAliveTime      = time.Second
	maxIdleConnections = 256
	copyBufferBytes    = 32 << 10
)

// dialFunc connects to a machine.
type dialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// dialError means that a machine has not received any byte of a request.
type dialError struct{ error }

// connections sends requests to the machines of one site.
//
// A program may close an idle connection just when a request is sent on it. So only the requests that net/http then
// repeats share connections. All others get a connection of their own.
type connections struct {
	shared, single *http.Transport
	gate           *upstream.Gate
}

func newConnections(dial dialFunc) connections {
	markErrors := func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, dialTimeout)
		defer cancel()

		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, dialError{err}
		}

		return conn, nil
	}

	return connections{
		gate:   &upstream.Gate{},
		single: &http.Transport{DialContext: markErrors, DisableCompression: true, DisableKeepAlives: true},
		shared: &http.Transport{
			DialContext:         markErrors,
			DisableCompression:  true,
			IdleConnTimeout:     keepAliveTime,
			MaxIdleConnsPerHost: maxIdleConnections,
		},
	}
}

// poolTransport sends a request to one of the machines of a service, and waits for one if necessary.
type poolTransport struct {
	connections
	pool func() upstream.Pool
}

// RoundTrip implements http.RoundTripper. It sets the host in the URL of the request.
func (t poolTransport) RoundTrip(r *http.Request) (response *http.Response, err error) {
	transport := t.single
	if isRepeatable(r) {
		transport = t.shared
	}

	unsent := t.gate.Send(r.Context(), t.pool, func(server netip.AddrPort) bool {
		r.URL.Host = server.String()
		response, err = transport.RoundTrip(r)
		_, isUnreached := errors.AsType[dialError](err)

		return !isUnreached
	})
	if unsent != nil {
		return nil, unsent
	}

	return response, err
}

func isRepeatable(r *http.Request) bool {
	isRead := r.Method == http.MethodGet || r.Method == http.MethodHead
	return isRead && r.Body == nil && r.Header.Get("Upgrade") == ""
}

// bufferPool implements httputil.BufferPool.
type bufferPool struct{ sync.Pool }

func (p *bufferPool) Get() []byte {
	if buffer, found := p.Pool.Get().(*[copyBufferBytes]byte); found {
		return buffer[:]
	}

	return make([]byte, copyBufferBytes)
}

func (p *bufferPool) Put(buffer []byte) { p.Pool.Put((*[copyBufferBytes]byte)(buffer)) }
