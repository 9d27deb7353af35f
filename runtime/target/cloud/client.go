// Package cloud contains the code that the handlers of clouds share.
package cloud

import (
	"context"
	"net"
	"net/http"
	"time"
)

// Dial opens a connection, like net.Dialer.DialContext.
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

// Client returns the HTTP client for the SDK of a cloud. Proxies come from the environment. A nil dial uses the real
// network. Tests pass a dial that refuses every address outside their own host.
func Client(dial Dial) *http.Client {
	if dial == nil {
		dial = (&net.Dialer{Timeout: 10 * time.Second}).DialContext
	}

	return &http.Client{Transport: &http.Transport{
		Proxy:                 http.ProxyFromEnvironment,
		DialContext:           dial,
		ForceAttemptHTTP2:     true,
		TLSHandshakeTimeout:   10 * time.Second,
		ResponseHeaderTimeout: time.Minute,
		IdleConnTimeout:       90 * time.Second,
		MaxIdleConnsPerHost:   8,
	}}
}
