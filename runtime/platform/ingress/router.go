package ingress

import (
	"context"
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
	// dependencyTimeout is how long requests wait for a Dependency. It is less than upstream.HoldTime, so that they
	// then get the answer that the backend gives without the dependency.
	dependencyTimeout = 45 * time.Second
	routeTimeout      = 15 * time.Second
)

// Router keeps the routes of a Site up to date. It reads the backends under its lock, so older backends never replace
// newer ones.
type Router struct {
	mu sync.Mutex
	// inSync is set if the site has the routes in routed.
	inSync bool
	routed []upstream.Server
	// withdrawn holds the time until which each machine is excluded, because the status does not show every restart.
	withdrawn map[string]time.Time
	// awaited holds the dependencies that requests wait for, by path.
	awaited map[string]replacement
}

// replacement is a Dependency that is being replaced.
type replacement struct {
	oldMachine string // see Dependency.Machine
	until      time.Time
}

// Forget makes the next Update write the routes.
func (r *Router) Forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.inSync = false
}

// Update sends new requests to the backends that are ready.
func (r *Router) Update(ctx context.Context, site Site, backends func() []Backend) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	maps.DeleteFunc(r.withdrawn, func(_ string, until time.Time) bool { return time.Now().After(until) })
	var ready []upstream.Server
	for _, b := range backends() {
		if b.Ready && r.withdrawn[b.Machine].IsZero() && !slices.ContainsFunc(b.Dependencies, r.isWaitingFor) {
			ready = append(ready, b.Server)
		}
	}

	if r.inSync && slices.Equal(ready, r.routed) {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, routeTimeout)
	defer cancel()

	err := site.Route(ctx, ready)
	r.routed = ready
	r.inSync = err == nil

	return err
}

// Withdraw prepares the stop of an instance. Its backend gets no new requests, and Withdraw waits for the requests in
// progress to finish.
func (r *Router) Withdraw(ctx context.Context, site Site, backends func() []Backend, path string) error {
	all := backends()
	at := slices.IndexFunc(all, func(b Backend) bool { return b.Needs(path) })
	if at < 0 {
		return r.drainForDependency(ctx, site, backends, path)
	}

	leaving := all[at]
	limit := lastDrainTimeout
	if slices.ContainsFunc(all, func(b Backend) bool { return b.Ready && b.Machine != leaving.Machine }) {
		limit = drainTimeout
	}

	ctx, cancel := context.WithTimeout(ctx, limit+routeTimeout)
	defer cancel()

	r.excludeMachine(leaving.Machine, limit+routeTimeout)
	defer r.excludeMachine(leaving.Machine, stopDelay)

	if err := r.Update(ctx, site, backends); err != nil {
		return err
	}

	return site.Drain(ctx, leaving.Address, limit)
}

// drainForDependency prepares the stop of a Dependency that a rollout replaces. It waits for the requests that may use
// the dependency to finish, and makes new requests wait for its successor.
func (r *Router) drainForDependency(ctx context.Context, site Site, backends func() []Backend, path string) error {
	var callers []Backend
	for _, b := range backends() {
		for _, d := range b.Dependencies {
			isReplaced := d.Changing && d.Ready && model.Within(d.Path, path)
			if b.Ready && isReplaced {
				r.holdRequestsFor(d)
				callers = append(callers, b)
			}
		}
	}

	if len(callers) == 0 {
		return nil
	}

	if err := r.Update(ctx, site, backends); err != nil {
		return err
	}

	deadline := time.Now().Add(lastDrainTimeout)
	for _, b := range callers {
		if err := site.Drain(ctx, b.Address, max(time.Until(deadline), 0)); err != nil {
			return err
		}
	}

	return nil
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
