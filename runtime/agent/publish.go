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
	inst := &a.instances[i]
	if inst.exportsValid {
		return
	}

	inst.exportsValid = true
	resolved := model.ResolvedExports(a.model.Graph, inst.path, inst.decl, a.machineAddress(), a.findDeclaration)
	inst.exports = withoutPositions(resolved)
	inst.groups = a.groupExports(inst, inst.exports)

	if inst.previousValues != nil {
		a.usePreviousValues(inst)
	}
}

// groupExports splits sorted variables into one group for each prefix. It adds a group for other applications, unless
// the instance is restricted to some types of this application (MOD-117).
func (a *Agent) groupExports(inst *instance, vars []model.Variable) (groups []exportGroup) {
	vars = message.WithWeight(vars, inst.weight)
	consumers := model.Consumers(a.model.Graph, inst.decl)
	for from := 0; from < len(vars); {
		p := prefixOf(vars[from].Name)
		to := from + 1
		for to < len(vars) && prefixOf(vars[to].Name) == p {
			to++
		}

		if p != "" {
			groups = append(groups, exportGroup{prefix: p, vars: vars[from:to:to], consumers: consumers})
		}

		from = to
	}

	if outside := a.externalExports(vars); outside != nil && consumers == nil {
		groups = append(groups, exportGroup{prefix: a.model.ExternalPrefix, external: true, vars: outside})
	}

	return groups
}

// withoutPositions returns a copy of the variables with only names and values. Other agents do not need the source
// positions.
func withoutPositions(vars []model.Variable) []model.Variable {
	out := make([]model.Variable, len(vars))
	for k, v := range vars {
		out[k] = model.Variable{Name: v.Name, Value: v.Value}
	}
	return out
}

// externalExports returns the variables that other applications can import, under their aliases (MS-20).
func (a *Agent) externalExports(vars []model.Variable) []model.Variable {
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
func (a *Agent) machineAddress() string {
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
func (a *Agent) publishExports(i int32, onlyPrefix string) {
	a.computeExports(i)
	inst := &a.instances[i]
	switch groups := a.currentGroups(i); {
	case inst.keepsExports:
	// Repeat the last publication. The values of the job's next run only count once that run has succeeded.
	case a.servesWhileFailing(i):
	// Repeat the last publication, which the balancers already have.
	case len(groups) == 0, !inst.published && (a.isPublishingBlocked(i) || a.willStopSoon(i)):
		return
	case !inst.published || !sameGroups(inst.publications, groups):
		a.renewPublications(inst, groups)
	}

	for _, p := range inst.publications {
		if onlyPrefix == "" || p.add.Prefix == onlyPrefix {
			a.broadcast(message.Importers(a.cfg.App, p.add.Prefix, p.external), p.add)
		}
	}
}

// currentGroups returns the groups that an instance may publish now. While the instance is starting, they are
// restricted to the components that do not wait until it is ready.
func (a *Agent) currentGroups(i int32) (groups []exportGroup) {
	inst := &a.instances[i]
	early := a.policyOf(i).EarlyFor
	if inst.state != lifecycle.Starting || early == "" {
		return inst.groups
	}

	for _, g := range inst.groups {
		if g.consumers == nil && !g.external {
			g.consumers = strings.Fields(early)
			groups = append(groups, g)
		}
	}

	return groups
}

// renewPublications replaces the publications of an instance with new ones that have the next sequence number.
func (a *Agent) renewPublications(inst *instance, groups []exportGroup) {
	a.dirty = true
	inst.published = true

	inst.pubSeq++
	inst.publications = make([]publication, len(groups))
	for k, g := range groups {
		inst.publications[k] = publication{external: g.external, add: &message.ImportAdd{
			App:    a.cfg.App,
			Prefix: g.prefix,
			Path:   inst.path,
			Vars:   g.vars,
			Gen:    a.gen,
			Seq:    inst.pubSeq,
			For:    g.consumers,
		}}
	}
}

// sameGroups reports whether the publications have exactly the content of the groups.
func sameGroups(sent []publication, groups []exportGroup) bool {
	return slices.EqualFunc(sent, groups, func(p publication, g exportGroup) bool {
		sameAudience := p.add.Prefix == g.prefix && p.external == g.external && slices.Equal(p.add.For, g.consumers)
		return sameAudience && slices.EqualFunc(p.add.Vars, g.vars, sameVariable)
	})
}

// withdrawExports withdraws the published exports of an instance (MS-21).
func (a *Agent) withdrawExports(i int32) {
	inst := &a.instances[i]
	if inst.keepsExports {
		inst.keepsExports = false
		a.unbindExportRequests(i)
	}

	if !inst.published {
		return
	}

	a.withdrawPublications(i, inst.publications)
	inst.published = false
}

// keepExports decides before a stop whether the exports of a job stay published (LC-174). If they do not, it withdraws
// any exports that were kept before.
func (a *Agent) keepExports(i int32, keep bool) {
	switch inst := &a.instances[i]; {
	case keep && inst.published && a.policyOf(i).Job:
		inst.keepsExports = true
	case inst.keepsExports:
		a.withdrawExports(i)
	}
}

// republishKeptExports publishes the kept exports of a job in a new generation, because the manager has closed the
// previous generation.
func (a *Agent) republishKeptExports(i int32) {
	inst := &a.instances[i]
	inst.pubSeq = 1
	inst.publications = slices.Clone(inst.publications)
	for k := range inst.publications {
		add := *inst.publications[k].add
		add.Gen = a.gen
		add.Seq = inst.pubSeq
		inst.publications[k].add = &add
	}

	a.publishExports(i, "")
}

// isPublishing reports whether importers can get the exports of the instance. It does not take a drain into account.
func (inst *instance) isPublishing() bool {
	publishesEarly := inst.state == lifecycle.Starting && inst.published
	return inst.state == lifecycle.DeployedStarted || inst.keepsExports || publishesEarly
}

// withdrawPublications sends a withdrawal for each of the given publications of an instance.
func (a *Agent) withdrawPublications(i int32, published []publication) {
	a.dirty = true

	inst := &a.instances[i]
	inst.pubSeq++
	for _, p := range published {
		a.broadcast(message.Importers(a.cfg.App, p.add.Prefix, p.external), &message.ImportRemove{
			App:    p.add.App,
			Prefix: p.add.Prefix,
			Path:   p.add.Path,
			Gen:    a.gen,
			Seq:    inst.pubSeq,
			Origin: message.FromAgent,
		})
	}
}

// handleImportRequest answers a request for exports (MS-22). Requests that arrive soon after an answer share the next
// answer. A single request that comes a little later does not wait, because it is usually the next step of a rollout.
//
// A new importer asks twice, when it gets its model and when it starts. One request that waits is therefore no burst
// yet, and is answered soon, so that the next importer does not find a long wait in progress.
func (a *Agent) handleImportRequest(m *message.ImportRequest) {
	const burstDivisor = 5 // a request within this fraction of Config.AnswerEvery belongs to a burst

	shortPause := a.cfg.AnswerEvery / burstDivisor
	last, recent := a.answeredAt[m.Prefix]
	elapsed := a.now.Sub(last)
	wait := a.cfg.AnswerEvery - elapsed
	isWaiting := slices.Contains(a.unanswered, m.Prefix)
	isSingle := !isWaiting && elapsed >= shortPause
	if !recent || wait <= 0 || isSingle {
		a.answerPrefix(m.Prefix)
		return
	}

	if isWaiting {
		a.emit(fsm.Wait{Timer: timerAnswer, After: wait})
		return
	}

	if len(a.unanswered) == 0 {
		a.emit(fsm.Wait{Timer: timerAnswer, After: shortPause - elapsed})
	}

	a.unanswered = append(a.unanswered, m.Prefix)
}

// answerDelayedRequests answers the requests that were held back because of Config.AnswerEvery.
func (a *Agent) answerDelayedRequests() {
	list := a.unanswered
	a.unanswered = nil

	for prefix, at := range a.answeredAt {
		if a.now.Sub(at) >= a.cfg.AnswerEvery {
			delete(a.answeredAt, prefix)
		}
	}

	for _, prefix := range list {
		a.answerPrefix(prefix)
	}
}

// answerPrefix publishes the matching exports of each started instance to all importers.
func (a *Agent) answerPrefix(prefix string) {
	for _, i := range a.order {
		inst := &a.instances[i]
		if inst.isPublishing() && a.exportsPrefix(i, prefix) {
			a.publishExports(i, prefix)
			if a.answeredAt == nil {
				a.answeredAt = map[string]time.Time{}
			}
			a.answeredAt[prefix] = a.now
		}
	}
}

func (a *Agent) exportsPrefix(i int32, prefix string) bool {
	a.computeExports(i)
	return slices.ContainsFunc(a.instances[i].groups, func(g exportGroup) bool { return g.prefix == prefix })
}

// publishStarted publishes the exports of every started instance (LC-101, LC-107).
func (a *Agent) publishStarted() {
	for _, i := range a.order {
		if a.instances[i].isPublishing() {
			a.publishExports(i, "")
		}
	}
}

// bindExportRequests subscribes to requests for the exports of an instance (MS-10).
func (a *Agent) bindExportRequests(i int32) {
	a.computeExports(i)

	inst := &a.instances[i]
	if inst.requestBindings != nil {
		return
	}

	for _, g := range inst.groups {
		inst.requestBindings = append(inst.requestBindings, message.Exporters(a.cfg.App, g.prefix, g.external))
	}

	for _, to := range inst.requestBindings {
		a.bind(to)
	}
}

func (a *Agent) unbindExportRequests(i int32) {
	inst := &a.instances[i]
	for _, to := range inst.requestBindings {
		a.unbind(to)
	}
	inst.requestBindings = nil
}

// bind adds a reference to a binding. Only the first reference creates the binding (MS-11).
func (a *Agent) bind(to message.Target) {
	a.bindCounts[to]++
	if a.bindCounts[to] == 1 {
		a.emit(fsm.Bind{To: to})
	}
}

// unbind releases a reference to a binding. Only the last reference removes the binding (MS-11).
func (a *Agent) unbind(to message.Target) {
	switch a.bindCounts[to] {
	case 0:
		// There is no reference to release.
	case 1:
		delete(a.bindCounts, to)
		if !a.cfg.EndsWithMachine { // A successor shares the queue, and may need the binding.
			a.emit(fsm.Unbind{To: to})
		}
	default:
		a.bindCounts[to]--
	}
}

// bindImports subscribes to the exports that the listed instances import.
func (a *Agent) bindImports(list []int32) {
	for _, i := range list {
		for _, p := range a.instances[i].component.prefixes {
			a.bind(message.Importers(a.cfg.App, p.name, p.external))
		}
	}
}

func (a *Agent) unbindImports(info *componentInfo) {
	for _, p := range info.prefixes {
		a.unbind(message.Importers(a.cfg.App, p.name, p.external))
	}
}

// requestImports requests the exports that the listed instances import, once for each prefix (MS-22).
func (a *Agent) requestImports(list []int32) {
	var asked []message.Target
	for _, i := range list {
		for _, p := range a.instances[i].component.prefixes {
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
