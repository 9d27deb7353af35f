package simulator

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/simulator/property"
	"github.com/roboconf/workbench/simulator/visitor"
)

// visitState keeps a visitor informed of what the processes of a world do.
type visitState struct {
	visitor.Visitor
	changed []*instance        // instances that changed since the last check
	routes  map[string][]route // by the path of the caller
	skipped map[string]bool    // paths of the instances that are not called, including removed ones
	// isPaused means that the changes are only collected; see PauseVisit.
	isPaused bool
	// clusterCallers are the instances that call the primary of each cluster.
	clusterCallers map[*cluster][]*instance
}

// route is a service that a process calls, or has called. A balancer has one for each host name.
type route struct {
	prefix, host string
	weighted     bool
	visitor.Call
}

// Visit returns a new visitor, which sends its requests after each event from now on. It replaces any previous visitor.
func (w *World) Visit() *visitor.Visitor {
	v := &visitState{routes: map[string][]route{}, skipped: map[string]bool{}}
	v.clusterCallers = map[*cluster][]*instance{}
	all := w.System().Instances
	w.updateClusters()

	entries := w.entryPoints()
	w.truth.visit = nil
	if entries == nil {
		return &v.Visitor
	}

	w.truth.visit = v

	for _, i := range all {
		v.changed = append(v.changed, w.lookupInstance(i.Path))
		v.routes[i.Path] = w.emptyRoutes(w.lookupInstance(i.Path))
	}

	w.showChanges()
	w.enter(entries)
	v.Check(w.now)

	return &v.Visitor
}

// PauseVisit keeps the visitor from sending requests until Revisit.
func (w *World) PauseVisit() {
	if v := w.truth.visit; v != nil {
		v.isPaused = true
	}
}

// Revisit makes the present visitor forget what it has noticed, and go on. Unlike Visit, it only costs as much as has
// changed, but it keeps the entries and the instructions of the visitor. The visitor looks again at the instance at
// path, which the caller may have described to it.
func (w *World) Revisit(path string) {
	v := w.truth.visit
	if v == nil {
		return
	}

	v.isPaused = false
	w.truth.markSubtree(path)
	w.updateVisitor()
	v.Restart(w.now)
}

// entryPoints returns the entry points at which a visitor's requests arrive.
func (w *World) entryPoints() []string {
	return services.Entries(w.application())
}

// enter adds entries to the visitor. Clients of a cluster with a primary follow that primary.
func (w *World) enter(entries []string) {
	v := w.truth.visit
	v.Enter(entries)

	for _, path := range entries {
		if member := w.memberAt(path); member != nil && member.cluster.HasPrimary() {
			v.FollowComponent(path)
		}
	}
}

// updateVisitor lets the clusters react to the latest changes. It then shows these to the visitor, if there is one, and
// lets it send its requests.
func (w *World) updateVisitor() {
	w.updateClusters()

	v := w.truth.visit
	if v != nil && w.truth.stale {
		w.refreshInstances()
	}

	if v == nil || v.isPaused || len(v.changed) == 0 {
		return
	}

	w.showChanges()

	if v.LockedOut() {
		w.enter(w.entryPoints())
	}

	v.Check(w.now)
}

// showChanges passes the processes of the changed instances to the visitor.
func (w *World) showChanges() {
	v := w.truth.visit
	removed := false
	for _, i := range v.changed {
		if w.lookupInstance(i.Path) == i {
			v.skipped[i.Path] = !services.Callable(w.graph, i.Declared)
		} else {
			removed = true
		}
	}

	for _, i := range v.changed {
		i.isNotified = false
		v.Set(w.describeProcess(i))
	}

	v.changed = v.changed[:0]

	if !removed {
		return
	}

	for _, i := range w.truth.order { // A route may disappear with its last endpoint.
		if slices.ContainsFunc(v.routes[i.Path], func(r route) bool { return r.To == nil }) {
			v.Set(w.describeProcess(w.lookupInstance(i.Path)))
		}
	}
}

// describeProcess returns what the program of an instance is doing now.
func (w *World) describeProcess(i *instance) visitor.Process {
	v := w.truth.visit
	p := visitor.Process{Component: i.Declared.Component, Gone: w.lookupInstance(i.Path) != i, Because: i.stoppedFor}
	p.Path = i.Path
	p.Exports = i.StartedWith

	p.Up = !p.Gone && !v.skipped[i.Path] && w.isListening(i) && !w.isHeldBack(i)
	if !p.Up {
		return p
	}

	if i.Parent != nil && !v.skipped[i.Parent.Path] {
		p.Calls = append(p.Calls, visitor.Call{To: []visitor.Endpoint{{Path: i.Parent.Path}}})
	}

	var routes []route
	for _, list := range i.applied {
		if services.Follows(w.graph, p.Component, list.Prefix) {
			routes = append(routes, w.routesOf(i, list)...)
		}
	}

	v.routes[i.Path] = routes

	for _, r := range routes {
		isNeeded := r.To != nil || w.failsWithoutEndpoint(i, r)
		if isNeeded && !w.isClusterTraffic(i, r) {
			p.Calls = append(p.Calls, w.withoutStandbys(i, r.Call))
		}
	}

	return p
}

// isListening reports whether the program of an instance accepts requests. Its exports need not be published for that.
func (w *World) isListening(i *instance) bool {
	c := w.agentOf(&i.Instance)
	if c == nil || c.machine.power != powerOn || c.paused {
		return false
	}

	if s := c.machine.findService(i.Path); i.Service {
		return s != nil && s.state == agent.ServiceReady && i.State != lifecycle.Stopping
	}

	return i.State == lifecycle.DeployedStarted && i.ranOn == c.machine
}

// routesOf returns the routes of an instance for the imports of one prefix.
func (w *World) routesOf(i *instance, list agent.Imports) (routes []route) {
	v := w.truth.visit
	for _, r := range v.routes[i.Path] {
		moved := func(from agent.Import) bool { return from.Path == r.Last && hostOf(from) != r.host }
		r.To = nil
		if r.prefix == list.Prefix && !slices.ContainsFunc(list.From, moved) {
			routes = append(routes, r)
		}
	}

	for _, from := range list.From {
		if v.skipped[from.Path] {
			// A stand-in has taken over.
			routes = slices.DeleteFunc(routes, func(r route) bool { return r.To == nil })
			continue
		}

		host := hostOf(from)
		weight := variableValue(from.Vars, rollout.WeightVariable)

		at := slices.IndexFunc(routes, func(r route) bool { return r.host == host })
		if at < 0 {
			at = len(routes)
			routes = append(routes, route{prefix: list.Prefix, host: host})
		}

		r := &routes[at]
		r.Last = from.Path
		r.weighted = weight != ""
		r.Retried = i.isBalanced(from)

		if weight != "0" {
			r.To = append(r.To, w.endpointOf(from))
		}
	}

	return routes
}

// emptyRoutes returns the routes of an instance whose endpoints were already down when the visitor was created.
func (w *World) emptyRoutes(i *instance) (routes []route) {
	for _, list := range i.applied {
		if len(list.From) > 0 {
			continue
		}

		at := slices.IndexFunc(w.truth.order, func(from *property.Instance) bool {
			return from.State != lifecycle.DeployedStarted && services.Callable(w.graph, from.Declared) &&
				services.Exports(w.graph, from.Declared.Component, list.Prefix)
		})

		if at >= 0 {
			routes = append(routes, route{prefix: list.Prefix, Call: visitor.Call{Last: w.truth.order[at].Path}})
		}
	}

	return routes
}

// failsWithoutEndpoint reports whether requests fail when a route has no endpoint. Among optional imports, only the
// backends of a balancer count. They are recognised by their weights, or because the balancer has no mandatory imports.
func (w *World) failsWithoutEndpoint(i *instance, r route) bool {
	mandatory := property.Missing(w.graph, i.Declared.Component, func(string) bool { return false })
	isRequired := r.weighted || slices.Contains(mandatory, r.prefix)
	if r.host == "" && isRequired {
		return true
	}

	isBackend := r.host != "" || mandatory == nil
	return w.lookupInstance(r.Last) != nil && isBackend
}

// endpointOf returns the endpoint that an import leads to. It omits the IP address of an image, because the successor
// of a real container keeps its address, unlike a simulated machine.
func (w *World) endpointOf(from agent.Import) visitor.Endpoint {
	at := visitor.Address{
		Prefix: from.Prefix,
		IP:     variableValue(from.Vars, "ip"),
		Port:   variableValue(from.Vars, "port"),
	}
	if i := w.lookupInstance(from.Path); i != nil && w.graph.Policy(i.Declared.Component).Image {
		at.IP = ""
	}
	return visitor.Endpoint{Path: from.Path, Address: at}
}

// hostOf returns the host name for which a balancer of the catalogue selects a backend.
func hostOf(from agent.Import) string {
	if from.Prefix != "http-backend" {
		return ""
	}
	return variableValue(from.Vars, "host")
}

// variableValue returns the value of the variable with the given local name, or "" if there is none.
func variableValue(vars []model.Variable, name string) string {
	for _, v := range vars {
		if _, local := model.SplitName(v.Name); local == name {
			return v.Value.Text
		}
	}
	return ""
}

// recordStopCause records which instance caused this instance to stop, based on a change of its state. The cause is
// kept, because it still explains why callers miss the instance shortly after its next start.
func (i *instance) recordStopCause(b *message.InstanceChanged) {
	if i.State != lifecycle.DeployedStarted {
		return
	}

	i.stoppedFor = ""
	if b.Why.Kind == message.WhyImportLost || b.Why.Kind == message.WhyAncestor {
		i.stoppedFor = b.Why.Path
	}
}
