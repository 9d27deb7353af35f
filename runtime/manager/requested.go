package manager

import (
	"slices"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// openRequest is a request for a state that an agent has not answered yet.
type openRequest struct {
	order uint64
	state lifecycle.State
}

// lastRequests returns the last open request for each path.
func (a *app) lastRequests() map[string]openRequest {
	last := map[string]openRequest{}
	consider := func(order uint64, body message.Body) {
		if r, ok := body.(*message.InstanceRequest); ok && !r.DryRun && order > last[r.Path].order {
			last[r.Path] = openRequest{order, r.Status}
		}
	}

	for _, r := range a.unanswered { // the result does not depend on the order
		consider(r.order, r.body)
	}

	for k := range a.hosts {
		for _, entry := range a.hosts[k].queue {
			consider(entry.order, entry.body)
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
func (a *app) recordUnanswered(id string, r sentRequest) {
	a.unanswered[id] = r
	if a.unansweredByHost != nil {
		a.unansweredByHost[r.host] = append(a.unansweredIDs(r.host), id)
	}
}

// unansweredIDs returns the ids of the messages that the agent of a machine has not answered yet.
func (a *app) unansweredIDs(hostIdx int32) []string {
	if a.unansweredByHost == nil {
		a.unansweredByHost = map[int32][]string{}
		for _, id := range a.allUnansweredIDs() {
			a.unansweredByHost[a.unanswered[id].host] = append(a.unansweredByHost[a.unanswered[id].host], id)
		}
	}

	a.unansweredByHost[hostIdx] = slices.DeleteFunc(a.unansweredByHost[hostIdx], func(id string) bool {
		_, open := a.unanswered[id]
		return !open
	})

	return a.unansweredByHost[hostIdx]
}

// isPending reports whether a request about an instance is queued or not answered yet. It is the counterpart of
// pendingPaths for a single instance.
func (a *app) isPending(i int32) bool {
	concerns := func(entry queueEntry) bool { return entry.instancePath() == a.nodes[i].path }
	above := a.machineAbove(i)
	isNestedMachine := a.nodes[i].isMachine && above >= 0
	if isNestedMachine && slices.ContainsFunc(a.hosts[above].queue, concerns) {
		return true
	}

	_, open := a.requestedState(i)
	return open || slices.ContainsFunc(a.hostOf(i).queue, concerns)
}
