package agent

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
)

// In a lab, a web process that fails its check gets requests as long as it listens, because its developer wants to see
// the error page. Its instance is STARTING with a failure all the same, so no command reports a success.

// BackendPrefix is the prefix that balancers import.
const BackendPrefix = "http-backend"

// failingVariable marks a process that has not passed its check. Balancers prefer the others, so a bad version takes no
// request from a good one.
const failingVariable = BackendPrefix + ".failing"

// servesFailing reports whether balancers have the exports of an instance that is not ready.
func (a *Agent) servesFailing(i int32) bool {
	in := &a.insts[i]
	early := a.policy(i).EarlyFor
	return in.process == processUnready && in.live && slices.ContainsFunc(in.sent, func(p publication) bool {
		return p.add.Prefix == BackendPrefix && (early == "" || strings.Join(p.add.For, " ") != early)
	})
}

// offerFailing gives balancers an instance that is not ready if it listens, and takes it from them otherwise.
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

// keepFailing is stopServing for an instance that was ready and still listens. Its own exports stay as they are, so
// that no balancer reloads.
func (a *Agent) keepFailing(i int32) {
	for _, d := range a.deepestFirst(i) {
		if d != i {
			a.withdraw(d)
		}
	}
	a.needFollowUp(i)
}
