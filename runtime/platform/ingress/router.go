package ingress

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agentd/upstream"
)

const (
	// drainTimeout is how long the requests of a machine may take to finish, including WebSockets.
	drainTimeout = 30 * time.Second
	// lastDrainTimeout replaces drainTimeout while new requests have to wait.
	lastDrainTimeout = 10 * time.Second
	// stopDelay is how long a drained machine stays excluded, until its agent has begun the stop.
	stopDelay = time.Second
	// dependencyTimeout is how long requests wait for a Dependency or a Supplier. It is less than upstream.HoldTime, so
	// that they then get the answer that the backend gives without the dependency.
	dependencyTimeout = 45 * time.Second
	routeTimeout      = 15 * time.Second
)

// Router keeps the routes of a Site up to date. It reads the backends under its lock, so older backends never replace
// newer ones.
type Router struct {
	mu sync.Mutex
	// inSync is set if the site has the routes in routed.
	inSync bool
	routed upstream.Routes
	// absentSince holds the time since which a service has no ready backend, and expects none.
	absentSince map[string]time.Time
	// withdrawn holds the time until which each machine is excluded, because the status does not show every restart.
	withdrawn map[string]time.Time
	// awaited holds the dependencies that requests wait for, by path.
	awaited map[string]replacement
	// interrupted holds the suppliers that requests wait for, by path.
	interrupted map[string]interruption
	// departed holds the instances that a cluster has begun to move, by path. moves holds until when the requests for
	// a service may wait for such instances.
	departed map[string]interruption
	moves    map[string]time.Time
}

// replacement is a Dependency that is being replaced.
type replacement struct {
	oldMachine string // see Dependency.Machine
	until      time.Time
}

// Forget makes the next Update compare the routes with those of the site.
func (r *Router) Forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.inSync = false
}

// Update sends new requests to the backends that are ready. The requests for a service without one wait if a backend is
// about to serve, and fail otherwise.
func (r *Router) Update(ctx context.Context, site Site, state func() State) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, routeTimeout)
	defer cancel()

	if !r.inSync {
		current, err := site.Routes(ctx)
		if err != nil {
			return err
		}

		if _, inCluster := site.(ClusterSite); inCluster && r.routed.Version == 0 {
			r.resumeMoves(current)
		}

		r.routed = current
		r.inSync = true
	}

	next := r.nextRoutes(state(), time.Now())
	if next.Equal(r.routed) {
		return nil
	}

	err := site.Route(ctx, next)
	r.routed = next
	r.inSync = err == nil

	return err
}

// nextRoutes returns the routes for a state. The caller must hold the lock.
func (r *Router) nextRoutes(state State, now time.Time) upstream.Routes {
	maps.DeleteFunc(r.withdrawn, func(_ string, until time.Time) bool { return now.After(until) })
	if !state.Deploying {
		clear(r.interrupted)
	}

	backends := byService(state.Backends)
	r.endMoves(backends, now)

	services := slices.AppendSeq([]string{upstream.Web}, maps.Keys(backends))
	services = slices.AppendSeq(services, maps.Keys(r.routed.Services))

	next := r.routed
	absentSince := map[string]time.Time{}
	isStopping := func(b Backend) bool { return b.Outlook == Stopping }

	for _, service := range services {
		own := backends[service]
		ready := r.readyServers(own, now)
		previous, hasPool := r.routed.Of(service)

		switch {
		case hasPool && !r.moves[service].IsZero():
			next = next.With(service, previous.Held(now))
		case ready != nil:
			next = next.With(service, upstream.Pool{Servers: ready})
		case !hasPool:
			// Its routes do not apply yet.
		case state.isExpected(own):
			next = next.With(service, previous.Held(now))
		default:
			absentSince[service] = cmp.Or(r.absentSince[service], now)

			pool := previous.Held(now)
			staysAbsent := now.Sub(absentSince[service]) >= downDelay && !state.MayBeStale
			if previous.Down || slices.ContainsFunc(own, isStopping) || staysAbsent {
				pool = upstream.Pool{Down: true}
			}

			next = next.With(service, pool)
		}
	}

	r.absentSince = absentSince

	return next
}

// readyServers returns the servers of the backends that take new requests. The caller must hold the lock.
func (r *Router) readyServers(backends []Backend, now time.Time) (ready []upstream.Server) {
	// A lost machine may still serve, so it is the last resort.
	hasOther := slices.ContainsFunc(backends, func(b Backend) bool { return b.Ready && !b.IsLost })

	for _, b := range backends {
		if r.hasDeparted(b) || b.isWarmingUp(now) || (b.IsLost && hasOther) {
			continue
		}

		waits := slices.ContainsFunc(b.Dependencies, r.isWaitingFor) || slices.ContainsFunc(b.Suppliers, r.isInterrupted)
		if b.Ready && r.withdrawn[b.Machine].IsZero() && !waits {
			ready = append(ready, b.Server)
		}
	}

	return ready
}

// Withdraw prepares the stop of an instance. Its backends get no new requests, and Withdraw waits for the requests in
// progress to finish.
func (r *Router) Withdraw(ctx context.Context, site Site, state func() State, path string) error {
	// A service with a route may also be the dependency of another one.
	dependencyErr := r.drainForDependency(ctx, site, state, path)

	all := state().Backends
	leaving := filter(all, func(b Backend) bool { return b.Needs(path) })
	if len(leaving) == 0 {
		return dependencyErr
	}

	machine := leaving[0].Machine
	isLast := func(own Backend) bool {
		return !slices.ContainsFunc(all, func(b Backend) bool {
			return b.Ready && b.Service == own.Service && b.Machine != machine
		})
	}

	limit := drainTimeout
	if slices.ContainsFunc(leaving, isLast) {
		limit = lastDrainTimeout
	}

	ctx, cancel := context.WithTimeout(ctx, limit+routeTimeout)
	defer cancel()

	r.excludeMachine(machine, limit+routeTimeout)
	defer r.excludeMachine(machine, stopDelay)

	if err := r.Update(ctx, site, state); err != nil {
		return err
	}

	return errors.Join(dependencyErr, drain(ctx, site, leaving, limit))
}

// drain waits until no backend has a request in progress, but no longer than limit.
func drain(ctx context.Context, site Site, backends []Backend, limit time.Duration) error {
	deadline := time.Now().Add(limit)
	for _, b := range backends {
		if err := site.Drain(ctx, b.Address, max(time.Until(deadline), 0)); err != nil {
			return err
		}
	}

	return nil
}

// drainForDependency prepares the stop of a Dependency that a rollout replaces. It waits for the requests that may use
// the dependency to finish, and makes new requests wait for its successor.
func (r *Router) drainForDependency(ctx context.Context, site Site, state func() State, path string) error {
	_, inCluster := site.(ClusterSite)

	var callers []Backend
	for _, b := range state().Backends {
		for _, d := range b.Dependencies {
			isReplaced := d.Changing && d.Ready && model.Within(d.Path, path)
			hasStandIn := inCluster && d.HasReplica
			if b.Ready && isReplaced && !hasStandIn {
				r.holdRequestsFor(d)
				callers = append(callers, b)
			}
		}
	}

	return r.drainCallers(ctx, site, state, callers)
}

// drainCallers makes new requests for the callers wait, and lets their requests in progress finish.
func (r *Router) drainCallers(ctx context.Context, site Site, state func() State, callers []Backend) error {
	if len(callers) == 0 {
		return nil
	}

	if err := r.Update(ctx, site, state); err != nil {
		return err
	}

	return drain(ctx, site, callers, lastDrainTimeout)
}

// holdRequestsFor makes requests wait for the successor of a dependency, for at most dependencyTimeout.
func (r *Router) holdRequestsFor(d Dependency) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.awaited == nil {
		r.awaited = map[string]replacement{}
	}
	r.awaited[d.Path] = replacement{oldMachine: d.Machine, until: time.Now().Add(dependencyTimeout)}
}

// isWaitingFor reports whether requests wait for a dependency. The caller must hold the lock.
func (r *Router) isWaitingFor(d Dependency) bool {
	change := r.awaited[d.Path]
	succeeded := d.Ready && (d.Machine != change.oldMachine || !d.Changing)
	return !succeeded && time.Now().Before(change.until)
}

// excludeMachine keeps new requests away from a machine for the given duration.
func (r *Router) excludeMachine(machine string, duration time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.withdrawn == nil {
		r.withdrawn = map[string]time.Time{}
	}

	r.withdrawn[machine] = time.Now().Add(duration)
}
