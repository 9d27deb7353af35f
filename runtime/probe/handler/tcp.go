package handler

import (
	"context"
	"net"
	"time"

	"github.com/roboconf/workbench/runtime/probe"
)

// newTCPCheck returns a Func that measures whether a server accepts connections, or how long that takes.
func newTCPCheck(c *probe.Check, _ *Instance) Func {
	// A server that does not answer counts as not accepting connections, so this limit is shorter than the limit of the
	// check.
	dialer := net.Dialer{Timeout: c.Timeout / 2}
	if c.Name == "latency_ms" {
		dialer.Timeout = 0
	}

	return func(ctx context.Context) ([]probe.Measurement, error) {
		begun := time.Now()
		conn, err := dialer.DialContext(ctx, "tcp", c.Source)
		took := time.Since(begun)

		if ctx.Err() != nil {
			return nil, ctx.Err()
		}

		info := "connected to " + c.Source
		if err != nil {
			info = withoutLocalPort(err).Error()
		} else {
			_ = conn.Close() // nothing was sent
		}

		switch {
		case c.Name == "refuses":
			return singleResult(boolMeasurement(err != nil), info)
		case c.Name == "connects":
			return singleResult(boolMeasurement(err == nil), info)
		case err != nil:
			return nil, withoutLocalPort(err)
		}

		return singleResult(probe.Number("", float64(took.Milliseconds())), info)
	}
}
