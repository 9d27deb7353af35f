package ingress

import (
	"context"
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agentd/upstream"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// A cluster moves machines without a plan, as when a node is drained. Requests go to the other replicas meanwhile. If
// there is none, they wait until the machine is back and its importers have got its new address.

// Activity says what an instance is doing, as far as requests that wait for it are concerned.
type Activity struct {
	Path, Component string
	// Started is since when it is started, or zero if it is not.
	Started time.Time
	// IsChanging is set while it is on its way to being started or restarted, or its state is not known.
	IsChanging bool
}

func activityOf(st manager.Status) Activity {
	a := Activity{Path: st.Path, Component: st.Component}
	if st.State == lifecycle.DeployedStarted {
		a.Started = st.Since
	}

	outlook := outlookOf(st)
	isOnItsWay := outlook == Starting || outlook == Waiting || st.HasTurn || st.Draining != nil
	a.IsChanging = isOnItsWay || st.Unknown || st.Unreachable != nil

	return a
}

// Leave prepares the stop of a machine that its cluster moves. It waits for the requests in progress that need it.
func (r *Router) Leave(ctx context.Context, site Site, state func() State, machine string) error {
	affected := r.noteDeparture(state().Backends, machine, time.Now())
	return r.drainCallers(ctx, site, state, affected)
}

// noteDeparture records that the instances of a machine are about to stop. It returns the backends that get no more
// requests because of that.
func (r *Router) noteDeparture(backends []Backend, machine string, now time.Time) (affected []Backend) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.departed == nil {
		r.departed = map[string]interruption{}
	}

	until := now.Add(upstream.HoldTime)
	for _, b := range backends {
		for _, a := range b.Activities {
			if model.Within(a.Path, machine) && !a.Started.IsZero() {
				r.departed[a.Path] = interruption{lastStart: a.Started, until: until}
			}
		}
	}

	for service, own := range byService(backends) {
		lacksSupplier := slices.ContainsFunc(own, r.lacksSupplier)
		hasLeft := func(b Backend) bool { return !b.Ready || r.hasDeparted(b) }

		if lacksSupplier || !slices.ContainsFunc(own, func(b Backend) bool { return !hasLeft(b) }) {
			r.beginMove(service, until)
			affected = append(affected, own...)
			continue
		}

		affected = append(affected, filter(own, r.hasDeparted)...)
	}

	return affected
}

// beginMove makes the requests for a service wait. The caller must hold the lock.
func (r *Router) beginMove(service string, until time.Time) {
	if r.moves == nil {
		r.moves = map[string]time.Time{}
	}

	if until.After(r.moves[service]) {
		r.moves[service] = until
	}
}

// resumeMoves continues the moves of a previous manager, which the routes show. The caller must hold the lock.
func (r *Router) resumeMoves(routes upstream.Routes) {
	r.beginMove(upstream.Web, routes.HoldUntil)

	for service, pool := range routes.Services {
		r.beginMove(service, pool.HoldUntil)
	}
}

// isAway reports whether an instance has departed, and has not been started since. The caller must hold the lock.
func (r *Router) isAway(a Activity) bool {
	departure, hasDeparted := r.departed[a.Path]
	return hasDeparted && !a.Started.After(departure.lastStart)
}

// hasDeparted reports whether the program of a backend is away. The caller must hold the lock.
func (r *Router) hasDeparted(b Backend) bool {
	return slices.ContainsFunc(b.Activities, func(a Activity) bool {
		return slices.Contains(b.Instances, a.Path) && r.isAway(a)
	})
}

// lacksSupplier reports whether a backend needs an instance that is away, and for which nothing stands in. The caller
// must hold the lock.
func (r *Router) lacksSupplier(b Backend) bool {
	return slices.ContainsFunc(b.Activities, func(a Activity) bool {
		standsIn := func(other Activity) bool {
			return other.Component == a.Component && !other.Started.IsZero() && !other.IsChanging && !r.isAway(other)
		}

		return r.isAway(a) && !slices.Contains(b.Instances, a.Path) && !slices.ContainsFunc(b.Activities, standsIn)
	})
}

// endMoves forgets the departures and the moves that are over. The caller must hold the lock.
func (r *Router) endMoves(backends map[string][]Backend, now time.Time) {
	for path, departure := range r.departed {
		if now.After(departure.until) {
			delete(r.departed, path)
		}
	}

	for service, until := range r.moves {
		if now.After(until) || r.hasSettled(backends[service], now) {
			delete(r.moves, service)
		}
	}
}

// hasSettled reports whether some backends and all that they need have been calm for rejoinDelay. The replicas of an
// importer restart in turn for a new address, so a single one that is back is not enough. The caller must hold the
// lock.
func (r *Router) hasSettled(backends []Backend, now time.Time) bool {
	isUnsettled := func(a Activity) bool { return a.IsChanging || r.isAway(a) || now.Sub(a.Started) < rejoinDelay }

	return len(backends) > 0 && !slices.ContainsFunc(backends, func(b Backend) bool {
		return slices.ContainsFunc(b.Activities, isUnsettled)
	})
}
