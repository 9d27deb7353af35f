package agent

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// computeExports computes the exports of an instance, once for each model (LC-62).
func (a *Agent) computeExports(i int32) {
	in := &a.insts[i]
	if in.known {
		return
	}

	in.known = true
	in.vars = bare(model.ResolvedExports(a.model.Graph, in.path, in.decl, a.address(), a.find))
	in.groups = a.groupsOf(in, in.vars)

	if in.previous != nil {
		a.usePreviousValues(in)
	}
}

// groupExports splits sorted variables into one group for each prefix. It adds a group for other applications, unless
// the instance is restricted to some types of this application (MOD-117).
func (a *Agent) groupsOf(in *instance, vars []model.Variable) (groups []group) {
	vars = message.WithWeight(vars, in.weight)
	consumers := model.Consumers(a.model.Graph, in.decl)
	for from := 0; from < len(vars); {
		p := prefixOf(vars[from].Name)
		to := from + 1
		for to < len(vars) && prefixOf(vars[to].Name) == p {
			to++
		}

		if p != "" {
			groups = append(groups, group{prefix: p, vars: vars[from:to:to], consumers: consumers})
		}

		from = to
	}

	if outside := a.outside(vars); outside != nil && consumers == nil {
		groups = append(groups, group{prefix: a.model.ExternalPrefix, external: true, vars: outside})
	}

	return groups
}

// withoutPositions returns a copy of the variables with only names and values. Other agents do not need the source
// positions.
func bare(vars []model.Variable) []model.Variable {
	out := make([]model.Variable, len(vars))
	for k, v := range vars {
		out[k] = model.Variable{Name: v.Name, Value: v.Value}
	}
	return out
}

// outside returns the variables that other applications can import, under their aliases (MS-20).
func (a *Agent) outside(vars []model.Variable) []model.Variable {
	var out []model.Variable
	for _, e := range a.model.ExternalExports {
		for _, v := range vars {
			if v.Name == e.Variable {
				out = append(out, model.Variable{Name: a.model.ExternalPrefix + "." + e.Alias, Value: v.Value})
			}
		}
	}

	slices.SortFunc(out, func(x, y model.Variable) int { return strings.Compare(x.Name, y.Name) })
	return out
}

// machineAddress returns the address of the machine, or else the address of the nearest ancestor machine that has one.
func (a *Agent) address() string {
	if a.cfg.Address != "" {
		return a.cfg.Address
	}

	for k := len(a.model.Ancestors) - 1; k >= 0; k-- {
		if above := a.model.Ancestors[k].Address; above != "" {
			return above
		}
	}

	return ""
}

// publishExports sends the exports of an instance (MS-20). If onlyPrefix is not empty, it sends only the exports under
// that prefix. Unchanged exports keep their sequence number (MS-60).
func (a *Agent) publish(i int32, only string) {
	a.computeExports(i)
	in := &a.insts[i]
	switch groups := a.currentGroups(i); {
	case in.keepsExports:
	// Repeat the last publication. The values of the job's next run only count once that run has succeeded.
	case a.servesFailing(i):
	// Repeat the last publication, which the balancers already have.
	case len(groups) == 0, !in.live && (a.hidden(i) || a.stopsSoon(i)):
		return
	case !in.live || !sameGroups(in.sent, groups):
		a.renew(in, groups)
	}

	for _, p := range in.sent {
		if only == "" || p.add.Prefix == only {
			a.broadcast(message.Importers(a.cfg.App, p.add.Prefix, p.external), p.add)
		}
	}
}

// currentGroups returns the groups that an instance may publish now. While the instance is starting, they are
// restricted to the components that do not wait until it is ready.
func (a *Agent) currentGroups(i int32) (groups []group) {
	in := &a.insts[i]
	early := a.policy(i).EarlyFor
	if in.state != lifecycle.Starting || early == "" {
		return in.groups
	}

	for _, g := range in.groups {
		if g.consumers == nil && !g.external {
			g.consumers = strings.Fields(early)
			groups = append(groups, g)
		}
	}

	return groups
}

// renewPublications replaces the publications of an instance with new ones that have the next sequence number.
func (a *Agent) renew(in *instance, groups []group) {
	a.dirty = true
	in.live = true

	in.pubSeq++
	in.sent = make([]publication, len(groups))
	for k, g := range groups {
		in.sent[k] = publication{external: g.external, add: &message.ImportAdd{
			App:    a.cfg.App,
			Prefix: g.prefix,
			Path:   in.path,
			Vars:   g.vars,
			Gen:    a.gen,
			Seq:    in.pubSeq,
			For:    g.consumers,
		}}
	}
}

// sameGroups reports whether the publications have exactly the content of the groups.
func sameGroups(sent []publication, groups []group) bool {
	return slices.EqualFunc(sent, groups, func(p publication, g group) bool {
		sameAudience := p.add.Prefix == g.prefix && p.external == g.external && slices.Equal(p.add.For, g.consumers)
		return sameAudience && slices.EqualFunc(p.add.Vars, g.vars, sameVariable)
	})
}

// withdraw withdraws the published exports of an instance (MS-21).
func (a *Agent) withdraw(i int32) {
	in := &a.insts[i]
	if in.keepsExports {
		in.keepsExports = false
		a.unlisten(i)
	}

	if !in.live {
		return
	}

	a.withdrawAll(i, in.sent)
	in.live = false
}

// keepExports decides before a stop whether the exports of a job stay published (LC-174). If they do not, it withdraws
// any exports that were kept before.
func (a *Agent) keepExports(i int32, keep bool) {
	switch in := &a.insts[i]; {
	case keep && in.live && a.policy(i).Job:
		in.keepsExports = true
	case in.keepsExports:
		a.withdraw(i)
	}
}

// republishKeptExports publishes the kept exports of a job in a new generation, because the manager has closed the
// previous generation.
func (a *Agent) renewKept(i int32) {
	in := &a.insts[i]
	in.pubSeq = 1
	in.sent = slices.Clone(in.sent)
	for k := range in.sent {
		add := *in.sent[k].add
		add.Gen = a.gen
		add.Seq = in.pubSeq
		in.sent[k].add = &add
	}

	a.publish(i, "")
}

// isPublishing reports whether importers can get the exports of the instance. It does not take a drain into account.
func (in *instance) publishes() bool {
	publishesEarly := in.state == lifecycle.Starting && in.live
	return in.state == lifecycle.DeployedStarted || in.keepsExports || publishesEarly
}

// withdrawPublications sends a withdrawal for each of the given publications of an instance.
func (a *Agent) withdrawAll(i int32, published []publication) {
	a.dirty = true

	in := &a.insts[i]
	in.pubSeq++
	for _, p := range published {
		a.broadcast(message.Importers(a.cfg.App, p.add.Prefix, p.external), &message.ImportRemove{
			App:    p.add.App,
			Prefix: p.add.Prefix,
			Path:   p.add.Path,
			Gen:    a.gen,
			Seq:    in.pubSeq,
			Origin: message.FromAgent,
		})
	}
}

// handleImportRequest answers a request for exports (MS-22). Requests that arrive soon after an answer share the next
// answer.
func (a *Agent) answer(m *message.ImportRequest) {
	last, recent := a.answered[m.Prefix]
	wait := a.cfg.AnswerEvery - a.now.Sub(last)
	if !recent || wait <= 0 {
		a.answerNow(m.Prefix)
		return
	}

	if slices.Contains(a.unanswered, m.Prefix) {
		return
	}

	if len(a.unanswered) == 0 {
		a.do(fsm.Wait{Timer: timerAnswer, After: wait})
	}

	a.unanswered = append(a.unanswered, m.Prefix)
}

// answerDelayedRequests answers the requests that were held back because of Config.AnswerEvery.
func (a *Agent) answerAll() {
	list := a.unanswered
	a.unanswered = nil

	for prefix, at := range a.answered {
		if a.now.Sub(at) >= a.cfg.AnswerEvery {
			delete(a.answered, prefix)
		}
	}

	for _, prefix := range list {
		a.answerNow(prefix)
	}
}

// answerNow publishes the matching exports of each started instance to all importers.
func (a *Agent) answerNow(prefix string) {
	for _, i := range a.order {
		in := &a.insts[i]
		if in.publishes() && a.exports(i, prefix) {
			a.publish(i, prefix)
			if a.answered == nil {
				a.answered = map[string]time.Time{}
			}
			a.answered[prefix] = a.now
		}
	}
}

func (a *Agent) exports(i int32, prefix string) bool {
	a.computeExports(i)
	return slices.ContainsFunc(a.insts[i].groups, func(g group) bool { return g.prefix == prefix })
}

// publishStarted publishes the exports of every started instance (LC-101, LC-107).
func (a *Agent) publishStarted() {
	for _, i := range a.order {
		if a.insts[i].publishes() {
			a.publish(i, "")
		}
	}
}

// listen subscribes to requests for the exports of an instance (MS-10).
func (a *Agent) listen(i int32) {
	a.computeExports(i)

	in := &a.insts[i]
	if in.requestBindings != nil {
		return
	}

	for _, g := range in.groups {
		in.requestBindings = append(in.requestBindings, message.Exporters(a.cfg.App, g.prefix, g.external))
	}

	for _, to := range in.requestBindings {
		a.bind(to)
	}
}

func (a *Agent) unlisten(i int32) {
	in := &a.insts[i]
	for _, to := range in.requestBindings {
		a.unbind(to)
	}
	in.requestBindings = nil
}

// bind adds a reference to a binding. Only the first reference creates the binding (MS-11).
func (a *Agent) bind(to message.Target) {
	a.binds[to]++
	if a.binds[to] == 1 {
		a.do(fsm.Bind{To: to})
	}
}

// unbind releases a reference to a binding. Only the last reference removes the binding (MS-11).
func (a *Agent) unbind(to message.Target) {
	switch a.binds[to] {
	case 0:
		// There is no reference to release.
	case 1:
		delete(a.binds, to)
		if !a.cfg.EndsWithMachine { // A successor shares the queue, and may need the binding.
			a.do(fsm.Unbind{To: to})
		}
	default:
		a.binds[to]--
	}
}

// bindImports subscribes to the exports that the listed instances import.
func (a *Agent) bindImports(list []int32) {
	for _, i := range list {
		for _, p := range a.insts[i].kind.prefixes {
			a.bind(message.Importers(a.cfg.App, p.name, p.external))
		}
	}
}

func (a *Agent) unbindImports(k *kind) {
	for _, p := range k.prefixes {
		a.unbind(message.Importers(a.cfg.App, p.name, p.external))
	}
}

// requestImports requests the exports that the listed instances import, once for each prefix (MS-22).
func (a *Agent) requestAll(list []int32) {
	var asked []message.Target
	for _, i := range list {
		for _, p := range a.insts[i].kind.prefixes {
			to := message.Exporters(a.cfg.App, p.name, p.external)
			if slices.Contains(asked, to) {
				continue
			}
			asked = append(asked, to)
			a.broadcast(to, &message.ImportRequest{App: a.cfg.App, Prefix: p.name})
		}
	}
}

func sortedTargets(set map[message.Target]int) []message.Target {
	list := make([]message.Target, 0, len(set))
	for to := range set {
		list = append(list, to)
	}

	slices.SortFunc(list, message.Target.Compare)
	return list
}
