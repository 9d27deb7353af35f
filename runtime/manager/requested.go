package manager

import (
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// request is a requested state that an agent has not answered.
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
