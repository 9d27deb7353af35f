package service

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/plugin"
)

// These durations control draining. An importer may still send requests after its update has ended. For example,
// "systemctl reload nginx" returns before nginx has read its files, and its old workers continue for another 100 ms
// (ngx_process_cycle.c).
const (
	// quietTime is how long no new connection must arrive.
	quietTime = 300 * time.Millisecond
	// unusedQuietTime replaces quietTime for a port that shows no connection from the last minute.
	unusedQuietTime = 50 * time.Millisecond
	// drainTimeout limits the whole drain, because clients may keep idle connections, or may not be importers.
	drainTimeout = 5 * time.Second
	drainPause   = 10 * time.Millisecond
	// overflowQuietTime replaces quietTime after a listen queue has overflowed. A connection that found the queue full
	// is invisible until its SYN is sent again, after 1 s and then after 2 s (RFC 6298).
	overflowQuietTime = 2200 * time.Millisecond
)

// Drain waits until the exported port has no open connection and has had no new one for a moment, or until drainTimeout
// is over. It also notices short connections, because they remain visible in the state TIME_WAIT.
func (s *Supervisor) Drain(ctx context.Context, c *plugin.Call) {
	port := exportedPort(&c.View)
	if port == 0 {
		return
	}

	machine, _ := netip.ParseAddr(s.options.Address) // only a loopback address matters
	known := map[string]bool{}
	began := time.Now()
	used := false
	overflows := s.overflows.Load()
	defer func() { s.overflows.Store(listenOverflows()) }()

	for active := began; ; {
		all, ok := listSockets(int(port), false)
		open := 0
		listens := false
		for _, k := range all {
			switch {
			case k.state == listening:
				listens = true
				continue
			case machine.IsLoopback() && k.local != machine:
				continue // another machine on this host has the same port
			case k.state == established || k.state == synReceived || k.state == closeWait:
				open++
			}

			if !known[k.remote] {
				known[k.remote] = true
				active = time.Now()
				used = true
			}
		}

		quiet := time.Since(active)
		calm := quiet >= quietTime || (ok && !used && quiet >= unusedQuietTime)
		if open == 0 && ((ok && !listens) || quiet >= overflowQuietTime || (calm && listenOverflows() == overflows)) {
			return
		}

		if time.Since(began) >= drainTimeout {
			c.Print(fmt.Sprintf("port %d is still in use after %v; open connections: %d", port, drainTimeout, open))
			return
		}

		if retry.Sleep(ctx, drainPause) != nil {
			return
		}
	}
}
