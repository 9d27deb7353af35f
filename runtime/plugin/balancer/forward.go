package balancer

import (
	"context"
	"errors"
	"net"
	"net/http"
	"slices"
	"time"
)

const (
	// idleTimeout is how long a connection to a member is kept for the next request. It is shorter than the limits of
	// usual servers, such as 2 s in Gunicorn, because a request is lost if the server closes its connection just then.
	idleTimeout = time.Second
	// maxIdleConns limits the connections that are kept for each member.
	maxIdleConns = 256
	// stallTime is how long a request may go without a response before its member is probed.
	stallTime = time.Second
)

// newTransport returns a transport for the requests to one member.
func (p *pool) newTransport() *http.Transport {
	return &http.Transport{
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			return p.connect(ctx, address)
		},
		DisableCompression:  true,
		IdleConnTimeout:     idleTimeout,
		MaxIdleConnsPerHost: maxIdleConns,
	}
}

// forward sends a request to the next member. It tries another member if the first has received nothing, or if the
// request is one that changes nothing.
func (p *pool) forward(request *http.Request, body *requestBody) (*http.Response, error) {
	var failed []*member // They have received the request.
	for deadline := p.holdDeadline(); ; {
		chosen, err := p.await(request.Context(), deadline, failed)
		if err != nil {
			return nil, err
		}

		response, err := p.send(request, chosen)
		if err == nil || request.Context().Err() != nil {
			return response, err
		}

		_, isUnsent := errors.AsType[connectError](err)
		if isUnsent {
			p.leaveOut(chosen.member, err)
		} else {
			failed = append(failed, chosen.member)
		}

		// A request that makes a program crash must not be sent to all replicas.
		mayRepeat := isUnsent || (isSafe(request) && len(failed) == 1 && p.hasOtherMember(chosen.member))
		if !mayRepeat || body.wasRead.Load() {
			return nil, err
		}
	}
}

// isSafe reports whether a request changes nothing by the definition of its method (RFC 9110, 9.2.1).
func isSafe(request *http.Request) bool {
	switch request.Method {
	case http.MethodGet, http.MethodHead, http.MethodOptions:
		return true
	}

	return false
}

// hasOtherMember reports whether the pool has a member besides m that is not left out.
func (p *pool) hasOtherMember(m *member) bool {
	p.mu.Lock()
	defer p.mu.Unlock()

	return slices.ContainsFunc(p.members, func(other *member) bool {
		return other != m && other.turn.health != unreachable
	})
}

// send sends a request to one member.
func (p *pool) send(request *http.Request, to lease) (*http.Response, error) {
	ctx := request.Context()
	if p.config.HasPrimary {
		var cancel context.CancelFunc
		ctx, cancel = context.WithCancel(ctx)
		stop := context.AfterFunc(to.sessions, cancel)
		context.AfterFunc(ctx, func() { stop() })
	}

	url := *request.URL
	url.Scheme, url.Host = "http", to.address

	out := request.WithContext(ctx)
	out.URL = &url
	if out.Host == p.config.Listen.String() {
		out.Host = to.address // This is the name that a caller without a load balancer uses.
	}

	stall := time.AfterFunc(stallTime, func() { p.suspect(to.member) })
	response, err := to.requests.RoundTrip(out)
	if stall.Stop() && ctx.Err() != nil {
		p.suspect(to.member) // The caller has a shorter time limit than stallTime.
	}

	return response, err
}
