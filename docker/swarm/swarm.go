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

// Handler implements cluster.Engine. It stores only its connections.
type Handler struct {
	from    docker.Discovery
	pinning sync.Mutex // see create

	mu          sync.Mutex
	connections map[string]*connection // by endpoint
}

var _ cluster.Engine = (*Handler)(nil)

// New returns a handler. It finds the engine of targets without an endpoint with from.
func New(from docker.Discovery) *Handler {
	return &Handler{from: from, connections: map[string]*connection{}}
}

// Close implements cluster.Engine.
func (h *Handler) Close() {
	h.mu.Lock()
	defer h.mu.Unlock()

	for _, c := range h.connections {
		_ = c.engine.Close() // it only closes idle connections
	}

	clear(h.connections)
}

// connection is the engine of a node.
type connection struct {
	engine *docker.Engine
	api    *client.Client
	node   swarm.Info
}

// connect returns the engine at an endpoint, if check accepts its node. A refused one is asked again by the next call.
func (h *Handler) connect(ctx context.Context, endpoint string, check func(*connection) error) (*connection, error) {
	h.mu.Lock()
	c := h.connections[endpoint]
	h.mu.Unlock()

	if c != nil {
		return c, check(c)
	}

	e, err := docker.Connect(ctx, h.from, endpoint)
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
		_ = e.Close() // it only closes idle connections
		return other, err
	}

	h.connections[endpoint] = c
	return c, nil
}

// checkManager returns an error unless a node manages the swarm with an id, or any for "".
func checkManager(host string, node swarm.Info, id string) error {
	switch {
	case node.LocalNodeState == swarm.LocalNodeStateInactive, node.LocalNodeState == "":
		return refuse(target.Invalid, "the engine at %s is not part of a swarm; "+
			"run docker swarm init there, or use the engine of a manager node", host)
	case node.LocalNodeState == swarm.LocalNodeStateLocked:
		return refuse(target.Unavailable, "the swarm at %s is locked; run docker swarm unlock there", host)
	case node.LocalNodeState == swarm.LocalNodeStateActive && !node.ControlAvailable:
		var managers []string
		for _, peer := range node.RemoteManagers {
			address, _, _ := net.SplitHostPort(peer.Addr) // the engine has checked it
			managers = append(managers, address)
		}
		return refuse(target.Invalid, "the engine at %s is a worker, which cannot create services; "+
			"use the engine of a manager node: %s", host, strings.Join(managers, ", "))
	case node.Cluster == nil || node.Cluster.ID == "":
		return refuse(target.Unavailable, "the swarm at %s is not ready: %s",
			host, cmp.Or(node.Error, string(node.LocalNodeState)))
	case id != "" && id != node.Cluster.ID:
		return refuse(target.Invalid, "the engine at %s belongs to the swarm %s, not %s; correct %s or %s",
			host, node.Cluster.ID, id, keyEndpoint, keyID)
	}

	return nil
}

// session is one call to a manager node, for one machine or target.
type session struct {
	*connection
	settings
	handler *Handler
}

// callTimeout ends a call to an engine that has stopped answering.
const callTimeout = time.Minute

// call runs an operation, and classifies its error.
func (h *Handler) call(
	ctx context.Context, op i18n.Text, s target.Spec, do func(context.Context, session) error,
) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()

	with, _ := read(s) // a wrong property must not prevent a removal
	c, err := h.connect(ctx, with.endpoint, func(c *connection) error {
		return checkManager(c.engine.Host(), c.node, with.id)
	})
	if err == nil {
		err = do(ctx, session{c, with, h})
	}

	return failure(op, s, err)
}

// refuse returns an error that failure completes.
func refuse(class target.Class, format i18n.Text, args ...any) error {
	return &target.Error{Class: class, Err: i18n.Errorf(format, args...)}
}

// raced matches the errors of SwarmKit after a concurrent change. The engine reports them as invalid or missing.
var raced = regexp.MustCompile(`is in use by|secrets? not found|network \S+ not found|update out of sequence`)

var rpcPrefix = regexp.MustCompile(`rpc error: code = \w+ desc = `)

// failure returns an error with its operation and its class; nil stays nil.
func failure(op i18n.Text, s target.Spec, err error) error {
	if err == nil {
		return nil
	}

	e, classified := errors.AsType[*target.Error](err)
	if !classified {
		e = docker.Classify(op, s, err)
		if text := e.Err.Error(); rpcPrefix.MatchString(text) {
			e.Err = errors.New(rpcPrefix.ReplaceAllString(text, ""))
		}

		if raced.MatchString(err.Error()) {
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

func withLabel(label string) client.Filters { return client.Filters{}.Add("label", label) }

// Place implements cluster.Engine.
func (h *Handler) Place(properties map[string]string) i18n.Text {
	with, _ := read(target.Spec{Properties: properties}) // Check reports errors
	if with.endpoint == "" {
		return "the swarm of the current Docker context"
	}
	return i18n.Textf("the swarm at %s", with.endpoint)
}

// Probe implements target.Handler. It reads each kind of object, because a proxy or a plugin may forbid some.
func (h *Handler) Probe(ctx context.Context, properties map[string]string) error {
	const op = "probe the swarm"

	spec := target.Spec{Properties: properties}
	if _, err := read(spec); err != nil {
		return failure(op, spec, err)
	}

	return h.call(ctx, op, spec, func(ctx context.Context, s session) error {
		_, err := s.inventory(ctx)
		if err == nil {
			_, err = s.leftovers(ctx)
		}
		return err
	})
}

// reason returns the text of an error without its operation.
func reason(err error) string {
	if e, ok := errors.AsType[*target.Error](err); ok {
		return e.Reason()
	}
	return err.Error()
}
