package cluster

import (
	"context"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// portDelay is how long after the start of a program a cluster may take to open its published ports.
const portDelay = 5 * time.Second

var _ platform.PortAwaiter = (*provider)(nil)

// AwaitPorts implements platform.PortAwaiter. It gives up after portDelay, because the manager may have no route to a
// port that users can reach.
func (p *provider) AwaitPorts(ctx context.Context, app api.App) {
	if len(app.Statuses) == 0 {
		return
	}

	latest := slices.MaxFunc(app.Statuses, func(a, b manager.Status) int { return a.Since.Compare(b.Since) })
	ctx, cancel := context.WithTimeout(ctx, min(portDelay, portDelay-time.Since(latest.Since)))
	defer cancel()

	for _, st := range app.Statuses {
		if ctx.Err() != nil || st.MachineID == "" || app.Requested[st.Path][target.PortsKey] == "" {
			continue
		}

		retry.Poll(ctx, portDelay/50, func() bool { return p.isPortOpen(ctx, app.Name, st) })
	}
}

// isPortOpen reports whether the first published TCP port of a machine accepts connections. It is also true if the
// machine has no such port.
func (p *provider) isPortOpen(ctx context.Context, app string, st manager.Status) bool {
	spec, err := p.specOf(app, st)
	if err != nil {
		return true
	}

	facts, err := p.engine.Facts(ctx, spec)
	if err != nil || facts.Node == "" {
		return false
	}

	at := slices.IndexFunc(facts.Endpoints, func(e cluster.Endpoint) bool { return e.Protocol == "tcp" })
	if at < 0 {
		return true
	}

	address := net.JoinHostPort(facts.Endpoints[at].Host, strconv.Itoa(facts.Endpoints[at].Port))
	conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", address)

	return err == nil && conn.Close() == nil
}
