package ingress

import (
	"context"
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// rejoinDelay is how long the importers of a restarted Supplier get to use it again, if the deployment continues. Their
// status does not show when a balancer has reloaded.
const rejoinDelay = 3 * time.Second

// maxWarmUp limits how long requests wait for a new balancer that is still reloading.
const maxWarmUp = 15 * time.Second

// Supplier is an instance that a backend needs through its imports, such as the program behind a balancer, or the
// database of that program. Requests wait in the proxy while a deployment restarts the only one of its kind.
type Supplier struct {
	Path string
	// Started is since when it is started, or zero if it is not.
	Started time.Time
	// HasStandIn is set if another instance of its component is started, which may be a temporary replica.
	HasStandIn bool
	// IsOutlived is set if its importer keeps running while it restarts, and may then hold closed connections.
	IsOutlived bool
}

// interruption is the restart of a Supplier.
type interruption struct {
	lastStart time.Time // see Supplier.Started
	until     time.Time
}

// suppliersOf returns the instances that callers need, directly or through other instances. Jobs are left out, and so
// are optional imports, except for the backends of a balancer.
func suppliersOf(app api.App, callers []manager.Status) []Supplier {
	if app.Graph == nil {
		return nil
	}

	var suppliers []Supplier
	for queue := slices.Clone(callers); len(queue) > 0; queue = queue[1:] {
		needed := neededBy(app, queue[0])

		for _, st := range needed {
			if slices.ContainsFunc(suppliers, func(s Supplier) bool { return s.Path == st.Path }) {
				continue
			}

			supplier := Supplier{Path: st.Path, IsOutlived: app.Graph.Policy(queue[0].Component).OutlivesImports()}
			if st.State == lifecycle.DeployedStarted {
				supplier.Started = st.Since
			}

			supplier.HasStandIn = slices.ContainsFunc(needed, func(other manager.Status) bool {
				return other.Component == st.Component && other.Path != st.Path && other.State == lifecycle.DeployedStarted
			})

			suppliers = append(suppliers, supplier)
			queue = append(queue, st)
		}
	}

	return suppliers
}

// neededBy returns the direct suppliers of an instance. It goes by the graph, because the status lacks the imports that
// are withdrawn.
func neededBy(app api.App, caller manager.Status) []manager.Status {
	g := app.Graph

	component := g.Component(caller.Component)
	if component == nil {
		return nil
	}

	needs := filter(bind.Needs(g, component), func(n bind.Need) bool {
		return !n.Optional || n.Prefix == agent.BackendPrefix
	})

	return filter(app.Statuses, func(st manager.Status) bool {
		exporter := g.Component(st.Component)
		if exporter == nil || st.Job || !g.Admits(st.For, caller.Component) {
			return false
		}

		return slices.ContainsFunc(needs, func(n bind.Need) bool { return bind.Publishes(g, exporter, n.Prefix) })
	})
}

// isBalancer reports whether a component imports the backends of a load balancer.
func isBalancer(g *model.Graph, name string) bool {
	if g == nil || g.Component(name) == nil {
		return false
	}

	return slices.ContainsFunc(bind.Needs(g, g.Component(name)), func(n bind.Need) bool {
		return n.Prefix == agent.BackendPrefix
	})
}

// isWarmingUp reports whether a backend is a balancer that may not know its backends yet. It starts without them, and
// answers 503 until it has reloaded.
func (b Backend) isWarmingUp(now time.Time) bool {
	return b.IsBalancer && slices.ContainsFunc(b.Activities, func(a Activity) bool {
		age := now.Sub(a.Started)
		return slices.Contains(b.Instances, a.Path) && (age < rejoinDelay || (a.IsChanging && age < maxWarmUp))
	})
}

// HoldFor prepares the restart of the suppliers at or below a path during a deployment. New requests that need one of
// them wait until it is back, and HoldFor waits for the requests in progress to finish.
func (r *Router) HoldFor(ctx context.Context, site Site, state func() State, path string) error {
	current := state()
	if !current.Deploying {
		return nil
	}

	var callers []Backend
	for _, b := range current.Backends {
		if lost := b.suppliersLostWith(path); b.Ready && len(lost) > 0 {
			r.noteInterruptions(lost)
			callers = append(callers, b)
		}
	}

	return r.drainCallers(ctx, site, state, callers)
}

// suppliersLostWith returns the suppliers at or below a path for which nothing stands in. It leaves out a Dependency
// that is changing, because Withdraw handles that.
func (b Backend) suppliersLostWith(path string) []Supplier {
	return filter(b.Suppliers, func(s Supplier) bool {
		isChanging := slices.ContainsFunc(b.Dependencies, func(d Dependency) bool { return d.Path == s.Path && d.Changing })
		return model.Within(s.Path, path) && !s.Started.IsZero() && !s.HasStandIn && !isChanging
	})
}

// noteInterruptions makes requests wait for suppliers, for at most dependencyTimeout.
func (r *Router) noteInterruptions(suppliers []Supplier) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.interrupted == nil {
		r.interrupted = map[string]interruption{}
	}

	for _, s := range suppliers {
		r.interrupted[s.Path] = interruption{lastStart: s.Started, until: time.Now().Add(dependencyTimeout)}
	}
}

// isInterrupted reports whether requests wait for a supplier. The caller must hold the lock.
func (r *Router) isInterrupted(s Supplier) bool {
	restart := r.interrupted[s.Path]
	isBack := s.Started.After(restart.lastStart) && time.Since(s.Started) >= rejoinDelay

	return !isBack && time.Now().Before(restart.until)
}
