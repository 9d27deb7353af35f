package agent

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
)

// In a lab, a web process that fails its health check still gets requests as long as it listens, because the developer
// wants to see the error page. Its instance is nevertheless STARTING with a failure, so no command reports a success.

// BackendPrefix is the prefix that balancers import.
const BackendPrefix = "http-backend"

// failingVariable marks a process that has not passed its health check. Balancers prefer other processes, so a bad
// version takes no requests away from a good one.
const failingVariable = BackendPrefix + ".failing"

// servesWhileFailing reports whether an instance is not ready, but its exports are published to the balancers.
func (a *Agent) servesWhileFailing(i int32) bool {
	inst := &a.instances[i]
	early := a.policyOf(i).EarlyFor
	isForBalancers := func(p publication) bool {
		isEarly := early != "" && strings.Join(p.add.For, " ") == early
		return p.add.Prefix == BackendPrefix && !isEarly
	}

	return inst.process == processUnready && inst.published && slices.ContainsFunc(inst.publications, isForBalancers)
}

// offerWhileFailing publishes an unready instance to the balancers if it listens, and withdraws it otherwise.
func (a *Agent) offerWhileFailing(i int32, listens bool) {
	if listens == a.servesWhileFailing(i) {
		return
	}

	if !listens {
		a.stopServing(i)
		return
	}

	a.computeExports(i)

	inst := &a.instances[i]
	isBackend := func(g exportGroup) bool { return g.prefix == BackendPrefix }
	at := slices.IndexFunc(inst.groups, isBackend)
	if at < 0 || a.isPublishingBlocked(i) || a.willStopSoon(i) {
		return
	}

	backend := inst.groups[at]
	backend.vars = append(slices.Clone(backend.vars), model.Variable{Name: failingVariable, Value: model.Text("true")})
	slices.SortFunc(backend.vars, func(x, y model.Variable) int { return strings.Compare(x.Name, y.Name) })

	var early []exportGroup
	if inst.published {
		early = slices.DeleteFunc(slices.Clone(a.currentGroups(i)), isBackend)
	}

	a.bindExportRequests(i)
	a.renewPublications(inst, append(early, backend))
	a.publishExports(i, "")
}

// withdrawDescendants replaces stopServing for an instance that is no longer ready, but still listens. It withdraws
// only the exports of the descendants. The instance's own exports stay unchanged, so that no balancer reloads.
func (a *Agent) withdrawDescendants(i int32) {
	for _, d := range a.subtreeDeepestFirst(i) {
		if d != i {
			a.withdrawExports(d)
		}
	}
	a.scheduleFollowUp(i)
}
