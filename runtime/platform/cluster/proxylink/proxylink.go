// Package proxylink connects the replicas of the proxy in a cluster with their manager.
//
// Each replica connects to the port of the manager, because a manager outside of the cluster cannot reach it. On that
// connection, the manager calls the replica. A replica keeps serving with its last configuration while the
// manager is away (ADR 0065).
package proxylink

import (
	"time"

	"github.com/roboconf/workbench/runtime/agentd/upstream"
	"github.com/roboconf/workbench/runtime/platform/container/front"
)

// Config is the configuration of a proxy, or a change of it. A part that is nil stays as it is. A replica may be one
// release behind its manager, so the parts may only gain fields.
type Config struct {
	Site        *front.Site           `json:"site,omitempty"`
	Routes      *upstream.Routes      `json:"routes,omitempty"`
	Maintenance *upstream.Maintenance `json:"maintenance,omitempty"`
}

// Page is a request that a manager sends through a proxy.
type Page struct {
	URL     string        `json:"url"`
	Timeout time.Duration `json:"timeout"`
}

const (
	// pollInterval is how often a manager fetches the request log of a replica, which also shows that both are alive.
	pollInterval = 500 * time.Millisecond
	// callTimeout is how long a replica may take for a call before the manager disconnects it.
	callTimeout = 5 * time.Second
	// silenceTimeout is how long a replica waits for a call before it connects again.
	silenceTimeout = 10 * time.Second
	// redialDelay is the pause between two attempts to connect.
	redialDelay = 250 * time.Millisecond
	// reconnectTime is how long the replicas may take to find a new manager.
	reconnectTime = 2 * time.Second
)
