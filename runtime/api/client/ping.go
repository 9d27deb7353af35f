package client

import (
	"context"
	"io"
	"net"
	"time"

	"github.com/roboconf/workbench/runtime/api"
)

const pingInterval = 500 * time.Millisecond

// Ping returns api.ErrUnresponsive if the process at a socket does not respond within the timeout; see api.Caller. The
// ping makes the process execute nothing.
func Ping(ctx context.Context, socket string) error {
	ctx, reacted := context.WithCancel(ctx)
	defer reacted()
	return pingUntilUnresponsive(ctx, api.Timeout(ctx), func(ctx context.Context) {
		pingSocket(ctx, socket)
		reacted()
	})
}

// pingUntilUnresponsive calls ping repeatedly until ctx is canceled. It returns api.ErrUnresponsive if no ping returns
// within limit. It counts ticks instead of reading the clock, so that time during which this process is suspended does
// not count.
func pingUntilUnresponsive(ctx context.Context, limit time.Duration, ping func(context.Context)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	tick := time.NewTicker(pingInterval)
	defer tick.Stop()

	var answered chan struct{} // nil between two pings
	for silent := time.Duration(0); silent < limit; {
		select {
		case <-ctx.Done():
			return nil

		case <-answered:
			answered = nil
			silent = 0

		case <-tick.C:
			silent += pingInterval

			if answered == nil {
				done := make(chan struct{})
				answered = done
				go func() {
					defer close(done)
					ping(ctx)
				}()
			}
		}
	}

	return api.ErrUnresponsive
}

// pingSocket returns when the process at a socket reacts in any way, or when ctx is canceled. Every net/http server
// answers "OPTIONS *" by itself (see Server.DisableGeneralOptionsHandler), so this also works with older versions.
func pingSocket(ctx context.Context, socket string) {
	conn, err := (&net.Dialer{}).DialContext(ctx, "unix", socket)
	if err != nil {
		return // a process that exits closes its socket before it finishes its responses
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()

	if _, err := io.WriteString(conn, "OPTIONS * HTTP/1.1\r\nHost: roboconf\r\nConnection: close\r\n\r\n"); err == nil {
		_, _ = conn.Read(make([]byte, 512)) // an error is a reaction too
	}
}
