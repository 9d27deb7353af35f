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
func (a *Agent) servesFailing(i int32) bool {
	in := &a.insts[i]
	early := a.policy(i).EarlyFor
	isForBalancers := func(p publication) bool {
		isEarly := early != "" && strings.Join(p.add.For, " ") == early
		return p.add.Prefix == BackendPrefix && !isEarly
	}

	return in.process == processUnready && in.live && slices.ContainsFunc(in.sent, isForBalancers)
}

// offerWhileFailing publishes an unready instance to the balancers if it listens, and withdraws it otherwise.
func (a *Agent) offerFailing(i int32, listens bool) {
	if listens == a.servesFailing(i) {
		return
	}

	if !listens {
		a.stopServing(i)
		return
	}

	a.computeExports(i)

	in := &a.insts[i]
	isBackend := func(g group) bool { return g.prefix == BackendPrefix }
	at := slices.IndexFunc(in.groups, isBackend)
	if at < 0 || a.hidden(i) || a.stopsSoon(i) {
		return
	}

	backend := in.groups[at]
	backend.vars = append(slices.Clone(backend.vars), model.Variable{Name: failingVariable, Value: model.Text("true")})
	slices.SortFunc(backend.vars, func(x, y model.Variable) int { return strings.Compare(x.Name, y.Name) })

	var early []group
	if in.live {
		early = slices.DeleteFunc(slices.Clone(a.currentGroups(i)), isBackend)
	}

	a.listen(i)
	a.renew(in, append(early, backend))
	a.publish(i, "")
}

// withdrawDescendants replaces stopServing for an instance that is no longer ready, but still listens. It withdraws
// only the exports of the descendants. The instance's own exports stay unchanged, so that no balancer reloads.
func (a *Agent) keepFailing(i int32) {
	for _, d := range a.deepestFirst(i) {
		if d != i {
			a.withdraw(d)
		}
	}
	a.needFollowUp(i)
}
