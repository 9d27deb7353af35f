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
	drainTime     = 30 * time.Second // for the requests of a machine, which include WebSockets
	lastDrainTime = 10 * time.Second // the same while new requests wait
	stopTime      = time.Second      // until an agent has begun a stop
	// dependencyTime is how long requests wait for a Dependency. It is less than upstream.HoldTime, so that they then
	// get the answer that the backend has without it.
	dependencyTime = 45 * time.Second
	routeTimeout   = 15 * time.Second
)

// Router keeps the routes of a Site. It reads the backends under its lock, so older ones never replace newer ones.
type Router struct {
	mu        sync.Mutex
	known     bool // the site has routed
	routed    []upstream.Server
	withdrawn map[string]time.Time   // until when, by machine; the status does not show every restart
	awaited   map[string]replacement // the dependencies that requests wait for, by path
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
	r.known = false
}

// Update sends new requests to the backends that are ready.
func (r *Router) Update(ctx context.Context, site Site, backends func() []Backend) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	maps.DeleteFunc(r.withdrawn, func(_ string, until time.Time) bool { return time.Now().After(until) })
	var ready []upstream.Server
	for _, b := range backends() {
		if b.Ready && r.withdrawn[b.Machine].IsZero() && !slices.ContainsFunc(b.Dependencies, r.awaits) {
			ready = append(ready, b.Server)
		}
	}

	if r.known && slices.Equal(ready, r.routed) {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, routeTimeout)
	defer cancel()

	err := site.Route(ctx, ready)
	r.routed = ready
	r.known = err == nil

	return err
}

// Withdraw prepares the stop of an instance: its backend gets no new request, and the others end.
func (r *Router) Withdraw(ctx context.Context, site Site, backends func() []Backend, path string) error {
	all := backends()
	at := slices.IndexFunc(all, func(b Backend) bool { return b.Needs(path) })
	if at < 0 {
		return r.awaitDependency(ctx, site, backends, path)
	}

	leaving := all[at]
	limit := lastDrainTime
	if slices.ContainsFunc(all, func(b Backend) bool { return b.Ready && b.Machine != leaving.Machine }) {
		limit = drainTime
	}

	ctx, cancel := context.WithTimeout(ctx, limit+routeTimeout)
	defer cancel()

	r.exclude(leaving.Machine, limit+routeTimeout)
	defer r.exclude(leaving.Machine, stopTime)

	if err := r.Update(ctx, site, backends); err != nil {
		return err
	}

	return site.Drain(ctx, leaving.Address, limit)
}

// awaitDependency prepares the stop of a Dependency that a rollout replaces: the requests that may use it end, and new
// ones wait for its successor.
func (r *Router) awaitDependency(ctx context.Context, site Site, backends func() []Backend, path string) error {
	var callers []Backend
	for _, b := range backends() {
		for _, d := range b.Dependencies {
			if b.Ready && d.Changing && d.Ready && model.Within(d.Path, path) {
				r.await(d)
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

	deadline := time.Now().Add(lastDrainTime)
	for _, b := range callers {
		if err := site.Drain(ctx, b.Address, max(time.Until(deadline), 0)); err != nil {
			return err
		}
	}

	return nil
}

func (r *Router) await(d Dependency) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.awaited == nil {
		r.awaited = map[string]replacement{}
	}
	r.awaited[d.Path] = replacement{oldMachine: d.Machine, until: time.Now().Add(dependencyTime)}
}

// awaits reports whether requests wait for a dependency. The caller holds the lock.
func (r *Router) awaits(d Dependency) bool {
	change := r.awaited[d.Path]
	succeeded := d.Ready && (d.Machine != change.oldMachine || !d.Changing)
	return !succeeded && time.Now().Before(change.until)
}

func (r *Router) exclude(machine string, during time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.withdrawn == nil {
		r.withdrawn = map[string]time.Time{}
	}

	r.withdrawn[machine] = time.Now().Add(during)
}
