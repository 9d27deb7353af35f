// Package swarm provides machines as services of a Docker Swarm, each with one task.
package swarm

import (
	"cmp"
	"context"
	"errors"
	"net"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/swarm"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// Name is the value of the property "handler".
const Name = "swarm"

// Handler runs machines as swarm services. Its only state is its connections to engines. It implements cluster.Engine.
type Handler struct {
	discovery   docker.Discovery
	placementMu sync.Mutex // serializes the placement of machines with volumes

	mu          sync.Mutex
	connections map[string]*connection // by endpoint
}

var _ cluster.Engine = (*Handler)(nil)

// New returns a handler. It uses discovery to find the engine for targets that set no endpoint.
func New(discovery docker.Discovery) *Handler {
	return &Handler{discovery: discovery, connections: map[string]*connection{}}
}

// Close closes all connections to engines. It implements cluster.Engine.
func (h *Handler) Close() {
	h.mu.Lock()
	defer h.mu.Unlock()

	for _, c := range h.connections {
		_ = c.engine.Close() // This only closes idle connections.
	}

	clear(h.connections)
}

// connection is a connection to the engine of one node.
type connection struct {
	engine *docker.Engine
	api    *client.Client
	node   swarm.Info
}

// connect returns the cached or a new connection to the engine at an endpoint, if check accepts its node. A new
// connection that check rejects is not cached, so the next call asks the engine again.
func (h *Handler) connect(ctx context.Context, endpoint string, check func(*connection) error) (*connection, error) {
	h.mu.Lock()
	c := h.connections[endpoint]
	h.mu.Unlock()

	if c != nil {
		return c, check(c)
	}

	e, err := docker.Connect(ctx, h.discovery, endpoint)
	if err != nil {
		return nil, err
	}

	about, err := e.Client().Info(ctx, client.InfoOptions{})
	c = (&connection{e, e.Client(), about.Info.Swarm})
	if err == nil {
		err = check(c)
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	if other := h.connections[endpoint]; err != nil || other != nil {
		_ = e.Close() // This only closes idle connections.
		return other, err
	}

	h.connections[endpoint] = c
	return c, nil
}

// checkManagerNode returns an error unless the node is a manager of the swarm with the given ID. An empty ID matches
// any swarm.
func checkManagerNode(host string, node swarm.Info, id string) error {
	switch {
	case node.LocalNodeState == swarm.LocalNodeStateInactive, node.LocalNodeState == "":
		return classifiedErrorf(target.Invalid, "the engine at %s is not part of a swarm; "+
			"run docker swarm init there, or use the engine of a manager node", host)
	case node.LocalNodeState == swarm.LocalNodeStateLocked:
		return classifiedErrorf(target.Unavailable, "the swarm at %s is locked; run docker swarm unlock there", host)
	case node.LocalNodeState == swarm.LocalNodeStateActive && !node.ControlAvailable:
		var managers []string
		for _, peer := range node.RemoteManagers {
			address, _, _ := net.SplitHostPort(peer.Addr) // The engine has checked the address.
			managers = append(managers, address)
		}
		return classifiedErrorf(target.Invalid, "the engine at %s is a worker, which cannot create services; "+
			"use the engine of a manager node: %s", host, strings.Join(managers, ", "))
	case node.Cluster == nil || node.Cluster.ID == "":
		return classifiedErrorf(target.Unavailable, "the swarm at %s is not ready: %s",
			host, cmp.Or(node.Error, string(node.LocalNodeState)))
	case id != "" && id != node.Cluster.ID:
		return classifiedErrorf(target.Invalid, "the engine at %s belongs to the swarm %s, not %s; correct %s or %s",
			host, node.Cluster.ID, id, keyEndpoint, keyID)
	}

	return nil
}

// session combines the connection to a manager node with the settings of one machine or target, for one operation.
type session struct {
	*connection
	settings
	handler *Handler
}

// callTimeout limits a call to an engine that has stopped answering.
const callTimeout = time.Minute

// withSession connects to the manager node of a target, and runs do with a timeout. It classifies any error as a
// failure of the operation op.
func (h *Handler) withSession(
	ctx context.Context, op i18n.Text, s target.Spec, do func(context.Context, session) error,
) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()

	parsed, _ := readSettings(s) // An invalid property must not prevent a removal.
	c, err := h.connect(ctx, parsed.endpoint, func(c *connection) error {
		return checkManagerNode(c.engine.Host(), c.node, parsed.swarmID)
	})
	if err == nil {
		err = do(ctx, session{c, parsed, h})
	}

	return wrapError(op, s, err)
}

// classifiedErrorf returns a target.Error of the given class. wrapError adds the operation and the machine later.
func classifiedErrorf(class target.Class, format i18n.Text, args ...any) error {
	return &target.Error{Class: class, Err: i18n.Errorf(format, args...)}
}

// concurrentChangePattern matches the errors of SwarmKit after a concurrent change. The engine reports them as invalid
// or missing.
var concurrentChangePattern = regexp.MustCompile(`is in use by|secrets? not found|network \S+ not found|update out of sequence`)

var rpcPrefix = regexp.MustCompile(`rpc error: code = \w+ desc = `)

// wrapError converts err into a target.Error with its operation, machine and class. It returns nil for nil.
func wrapError(op i18n.Text, s target.Spec, err error) error {
	if err == nil {
		return nil
	}

	e, classified := errors.AsType[*target.Error](err)
	if !classified {
		e = docker.Classify(op, s, err)
		if text := e.Err.Error(); rpcPrefix.MatchString(text) {
			e.Err = errors.New(rpcPrefix.ReplaceAllString(text, ""))
		}

		if concurrentChangePattern.MatchString(err.Error()) {
			e.Class = target.Conflict
			e.Retry = true
		}
	}

	e.Op = i18n.Key(op)
	e.Action = op
	e.Target = Name
	e.Scope = s.Key.Scope

	return e
}

// ignoreMissing returns nil for the error about an object that does not exist.
func ignoreMissing(err error) error {
	if errdefs.IsNotFound(err) {
		return nil
	}
	return err
}

func labelFilter(label string) client.Filters { return client.Filters{}.Add("label", label) }

// Place describes the swarm of a target for users, by its endpoint. It implements cluster.Engine.
func (h *Handler) Place(properties map[string]string) i18n.Text {
	parsed, _ := readSettings(target.Spec{Properties: properties}) // Check reports the errors.
	if parsed.endpoint == "" {
		return "the swarm of the current Docker context"
	}
	return i18n.Textf("the swarm at %s", parsed.endpoint)
}

// Probe checks that the swarm is reachable and usable. It reads each kind of object, because a proxy or a plugin may
// forbid some. It implements target.Handler.
func (h *Handler) Probe(ctx context.Context, properties map[string]string) error {
	const op = "probe the swarm"

	spec := target.Spec{Properties: properties}
	if _, err := readSettings(spec); err != nil {
		return wrapError(op, spec, err)
	}

	return h.withSession(ctx, op, spec, func(ctx context.Context, s session) error {
		_, err := s.loadInventory(ctx)
		if err == nil {
			_, err = s.listLeftovers(ctx)
		}
		return err
	})
}

// errorReason returns the text of an error without its operation.
func errorReason(err error) string {
	if e, ok := errors.AsType[*target.Error](err); ok {
		return e.Reason()
	}
	return err.Error()
}
