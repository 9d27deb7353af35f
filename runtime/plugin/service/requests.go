package service

import (
	"context"
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/retry"
)

const (
	// slowRequestTime is how long a restart lets a request run, unless timeout.stop is set. It counts from the request,
	// so an old breakpoint delays nothing.
	slowRequestTime = 25 * time.Second
	// followUpTime is the time within which a pong follows its ping, and a body follows its headers.
	followUpTime = 100 * time.Millisecond
)

// awaitsResponse reports whether the client of an incoming connection is waiting for a response. A balancer opens a
// connection for each request, so its later data belong to a WebSocket, and its checks in a lab send nothing. Other
// clients reuse connections, and only the timing distinguishes their requests from the messages of a WebSocket.
func (c connection) awaitsResponse(balanced bool, limit time.Duration) bool {
	if c.sent == 0 {
		return c.received > 0
	}
	return c.isDownloading() || (!balanced && c.sinceReceived < limit && c.sinceSent > c.sinceReceived+followUpTime)
}

// isDownloading reports whether the response is larger than the client takes at once, unlike an event or a message.
func (c connection) isDownloading() bool { return c.queued > 16<<10 }

// isGateway reports whether a routing table has an address as its default gateway (net/ipv4/fib_trie.c,
// fib_route_seq_show). Connections through a published port come from the gateway or from the agent, not from a
// balancer.
func isGateway(routes string, a netip.Addr) bool {
	return a.Is4() &&
		strings.Contains(routes, fmt.Sprintf("\t00000000\t%08X\t", binary.NativeEndian.Uint32(a.AsSlice())))
}

// awaitRequests waits until the requests that are open now at the ports of some addresses are answered. It returns true
// if it gave up on one. Later requests do not count, because without a balancer they may never cease.
func awaitRequests(ctx context.Context, addresses []netip.AddrPort, balanced bool, limit time.Duration) (gaveUp bool) {
	all, _ := queryConnections() // only sock_diag shows which requests are answered

	routes := sync.OnceValue(func() string {
		table, _ := os.ReadFile("/proc/net/route") // without it, no gateway is known
		return string(table)
	})

	open := slices.DeleteFunc(all, func(c connection) bool {
		return !slices.ContainsFunc(addresses, func(a netip.AddrPort) bool { return a.Port() == c.localPort }) ||
			!c.awaitsResponse(balanced && c.remote != addresses[0].Addr() && !isGateway(routes(), c.remote), limit)
	})

	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	var waitedAt time.Time
	ended := len(open) == 0 || retry.Until(ctx, func() bool {
		waits := false
		all, _ := queryConnections() // the same call has just succeeded
		for _, c := range all {
			switch i := slices.IndexFunc(open, func(o connection) bool { return o.id == c.id }); {
			case i < 0:
			case c.sent != open[i].sent && !c.isDownloading(): // the rest of the answer may follow
				sends := c.sinceSent < followUpTime && c.received == open[i].received
				waits = waits || (sends && time.Since(waitedAt) < quickRequestTime)
			case c.sinceReceived >= limit:
				gaveUp = true
			default:
				waits = true
				waitedAt = time.Now()
			}
		}

		return !waits
	})

	return gaveUp || !ended
}
