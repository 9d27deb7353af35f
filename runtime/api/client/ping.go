package client

import (
	"context"
	"io"
	"net"
	"time"

	"github.com/roboconf/workbench/runtime/api"
)

const pingEvery = 500 * time.Millisecond

// Ping returns api.ErrUnresponsive if the program at a socket does not react within the timeout, see api.Caller. The
// program executes nothing.
func Ping(ctx context.Context, socket string) error {
	ctx, reacted := context.WithCancel(ctx)
	defer reacted()
	return watch(ctx, api.Timeout(ctx), func(ctx context.Context) {
		ping(ctx, socket)
		reacted()
	})
}

// watch calls ping repeatedly until ctx ends. It returns api.ErrUnresponsive if none returns for the time of limit. It
// counts ticks instead of reading the clock, so that the time during which this process is suspended does not count.
func watch(ctx context.Context, limit time.Duration, ping func(context.Context)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	tick := time.NewTicker(pingEvery)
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
			silent += pingEvery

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

// ping returns when the program at a socket reacts in any way, or ctx ends. Every server of net/http answers
// "OPTIONS *" by itself, see Server.DisableGeneralOptionsHandler, so this works with earlier versions too.
func ping(ctx context.Context, socket string) {
	conn, err := (&net.Dialer{}).DialContext(ctx, "unix", socket)
	if err != nil {
		return // a program that ends closes its socket before its responses
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()

	if _, err := io.WriteString(conn, "OPTIONS * HTTP/1.1\r\nHost: roboconf\r\nConnection: close\r\n\r\n"); err == nil {
		_, _ = conn.Read(make([]byte, 512)) // an error is a reaction too
	}
}
