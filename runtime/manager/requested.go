package manager

import (
	"slices"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// openRequest is a request for a state that an agent has not answered yet.
type request struct {
	order uint64
	state lifecycle.State
}

// lastRequests returns the last open request for each path.
func (a *app) lastRequests() map[string]request {
	last := map[string]request{}
	take := func(order uint64, body message.Body) {
		if r, ok := body.(*message.InstanceRequest); ok && !r.DryRun && order > last[r.Path].order {
			last[r.Path] = request{order, r.Status}
		}
	}

	for _, r := range a.asked { // the result does not depend on the order
		take(r.order, r.body)
	}

	for k := range a.hosts {
		for _, w := range a.hosts[k].waiting {
			take(w.order, w.body)
		}
	}

	return last
}

// markRequested sets Status.Requested in the statuses of an application.
func (a *app) markRequested(statuses []Status) {
	last := a.lastRequests()
	for i := 0; len(last) > 0 && i < len(statuses); i++ {
		if r, open := last[statuses[i].Path]; open {
			state := r.state
			statuses[i].Requested = &state
		}
	}
}

// recordUnanswered records a sent message that needs an answer.
func (a *app) setAsked(id string, r asked) {
	a.asked[id] = r
	if a.askedByHost != nil {
		a.askedByHost[r.host] = append(a.askedOf(r.host), id)
	}
}

// unansweredIDs returns the ids of the messages that the agent of a machine has not answered yet.
func (a *app) askedOf(k int32) []string {
	if a.askedByHost == nil {
		a.askedByHost = map[int32][]string{}
		for _, id := range a.open() {
			a.askedByHost[a.asked[id].host] = append(a.askedByHost[a.asked[id].host], id)
		}
	}

	a.askedByHost[k] = slices.DeleteFunc(a.askedByHost[k], func(id string) bool {
		_, open := a.asked[id]
		return !open
	})

	return a.askedByHost[k]
}

// isPending reports whether a request about an instance is queued or not answered yet. It is the counterpart of
// pendingPaths for a single instance.
func (a *app) isPending(i int32) bool {
	concerns := func(w waiting) bool { return w.about() == a.nodes[i].path }
	above := a.machineAbove(i)
	isNestedMachine := a.nodes[i].machine && above >= 0
	if isNestedMachine && slices.ContainsFunc(a.hosts[above].waiting, concerns) {
		return true
	}

	_, open := a.requested(i)
	return open || slices.ContainsFunc(a.hostOf(i).waiting, concerns)
}
