package plan

import (
	"cmp"
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan/search"
)

// stepWriter turns the moves of a search into steps. Steps begin in their order, so only the first step of a batch has
// to wait.
type writer struct {
	*orderer
	// running counts the instances of each subject that run after the current move.
	running map[rollout.Subject]int
	// awaitedSteps is the number of steps before the last barrier.
	awaited int
	// started has the paths of the instances that have started with the new files.
	started map[string]bool
	drafts  []draft
	// noReturnWritten is true once a step is marked as the point of no return.
	noReturn bool
}

// writeSteps adds the steps for all moves of a result, and returns their phases.
func (o *orderer) write(result search.Result) []Phase {
	w := &writer{orderer: o, running: map[rollout.Subject]int{}, started: map[string]bool{}}
	for _, u := range o.units {
		o.tally(w.running, u.before, 1)
	}

	moves := result.Moves
	for ; len(moves) > 0 && o.groups[moves[0].Group].First && !moves[0].Up; moves = moves[1:] {
		w.move(moves[0])
	}

	// The model changes before the weights, which may have to wait, because a repair must not deploy a rejected
	// version.
	w.changeModel()

	for _, op := range o.reweigh {
		w.weigh(op)
	}

	if o.reweigh != nil {
		w.addPhase("shift the requests to the instances that run these files")
	}

	for _, s := range o.strategies {
		canary := func(u *unit) bool { return u.keeps && o.canaries(u) > 0 && o.matches(u.top(), newOf(s.gate.Type)) }
		if slices.ContainsFunc(o.units, canary) {
			w.writeStages(s) // The rollout that this one replaces may not have passed the stages.
		}
	}

	for _, move := range moves {
		w.move(move)
	}

	w.restartClients()
	w.finish(result.Unresolved)
	return w.phases()
}

// advanceBarrier returns the steps written since the last barrier, and moves the barrier behind them. A step that waits
// for them begins after all earlier steps have had their effect.
func (w *writer) barrier() (after []int) {
	for ; w.awaited < len(w.steps); w.awaited++ {
		after = append(after, w.awaited+1)
	}
	return after
}

// writeBatch calls add, and makes the steps that it adds wait for all earlier steps. In a plan without phases, they do
// not wait for Files and Scripts steps.
func (w *writer) batch(add func()) {
	first := len(w.steps)
	add()
	if len(w.steps) == first {
		return
	}

	s := &w.steps[first]
	for s.After = nil; w.awaited < first; w.awaited++ {
		kind := w.steps[w.awaited].Kind
		onlyChangesFiles := kind == Files || kind == Scripts
		if w.want.phased || !onlyChangesFiles {
			s.After = append(s.After, w.awaited+1)
		}
	}

	// A plan without phases is shown step by step, so each step says what it waits for.
	for k := first + 1; k < len(w.steps) && !w.want.phased; k++ {
		if next := &w.steps[k]; next.Kind == Start && w.steps[k-1].Kind == Add {
			next.After = []int{k}
		} else if next.After == nil {
			next.After = s.After
		}
	}
}

// writeModelChanges writes the steps that change the model without stopping or starting a unit.
func (w *writer) changeModel() {
	m := w.planner
	if len(w.gone) > 0 {
		var paths []string
		w.batch(func() {
			for _, g := range w.gone {
				m.remove(g)
				paths = append(paths, g.path)
			}
		})

		w.addPhase(i18n.Textf("remove %s: %s", someInstances(paths), w.gone[0].reason))
		w.drafts[len(w.drafts)-1].path = paths[0]
	}

	first := w.described()

	w.batch(func() {
		m.setValues(nil)
		m.graph(w.bridge)
		m.recipes()
		m.scripts()
		m.upgrade()

		for _, n := range w.new {
			m.add(n)
		}

		confirmations := len(w.steps)

		for _, r := range w.reruns {
			m.confirmConsumers(slices.Concat(r.from, r.to))
		}

		for k := confirmations; k < len(w.steps); k++ {
			w.steps[k].Gate = true
		}

		for _, s := range w.have.Statuses {
			silent := s.Machine && s.State == lifecycle.Problem && !s.SetupFailed
			stays := !w.isRemoved(s.Path) && !w.replaces(s.Path)
			if w.want.Resume && silent && stays {
				w.step(Step{Kind: Start, Path: s.Path, Reason: Unstarted(s), Op: manager.StartAlone{Path: s.Path}})
			}
		}
	})

	if first < len(w.steps) {
		w.addPhase(summary(w.steps[first:]))
		d := &w.drafts[len(w.drafts)-1]
		for _, s := range w.steps[first:] {
			d.path = cmp.Or(d.path, s.Path)
		}
	}
}

// writeMove writes the steps of one move, with its weights and gates.
func (w *writer) move(move search.Move) {
	g := w.groups[move.Group]
	earlier := maps.Clone(w.running)
	first := len(w.steps)
	units := g.units[move.From:move.To]
	stops := move.OwnStops
	starts := move.OwnStarts

	w.count(slices.Concat(move.Stops, stops), -1)
	w.count(slices.Concat(move.Starts, starts), 1)

	grown := slices.DeleteFunc(slices.Clone(w.strategies), func(s *strategy) bool {
		return w.running[newOf(s.gate.Type)] <= earlier[newOf(s.gate.Type)]
	})
	// An instance must have its weight before it publishes its exports.
	for _, s := range grown {
		if s.passed < len(s.stages) && s.stages[s.passed] != (rollout.Amount{N: 100, Percent: true}) {
			w.weighStage(s)
		}
	}

	w.stopMembers(move.Stops, g)

	switch whole := move.Whole && move.Down && move.Up; {
	case whole && units[0].restartable():
		w.restartUnits(g, units)

	case whole && units[0].replaces && len(units[0].gone)+len(units[0].added) == 0:
		w.replaceUnits(g, units, starts)

	default:
		// Undeploying a unit also stops it.
		undeployed := len(units[0].gone) > 0 && units[0].gone[0].path == units[0].top().path
		needsStops := w.want.phased || !undeployed
		if g.Change != search.Remove && needsStops {
			w.stopMembers(stops, g)
		}

		if move.Down {
			w.removeUnits(g, units)
		}

		if move.Down && units[0].replaces {
			e := entry{verb: verbUndeploy, of: member{group: g}, reason: units[0].reason}
			w.phase(e, units, func() { w.undeployMachines(units) })
		}

		added := move.Whole && g.Change == search.Add && len(units[0].added) > 0
		if move.Up {
			w.addUnits(g, units, added)
		}
		if !added {
			w.startMembers(starts, true)
		}
	}

	w.startMembers(move.Starts, true)

	for k := first; g.unawaited && k < len(w.steps); k++ {
		w.steps[k].Gate = false
	}

	for _, s := range grown {
		w.writeGates(s)
	}
}

// updateRunning adds the instances of actions to w.running if sign is 1, or subtracts them if it is -1.
func (w *writer) count(actions []search.Action, sign int) {
	for _, a := range actions {
		w.tally(w.running, []part{w.members[a.Member].example()}, sign*(a.To-a.From))
	}
}

// stopMembers writes the Stop steps for actions, except for machines. cause is the group whose change requires them.
func (w *writer) stopMembers(actions []search.Action, cause *group) {
	for _, a := range actions {
		m := w.members[a.Member]
		e := entry{verb: verbStop, of: m, reason: cause.units[0].reason}
		if m.group != cause {
			e.reason = i18n.Textf("it depends on %s", cause.units[0].top().path)
		}

		if g := w.graphOf(m.example()); g.IsMachine(g.Component(m.example().decl.Component)) {
			continue
		}

		w.each(e, m.group.units[a.From:a.To], func(u *unit) {
			op := manager.Request{Path: m.in(u).path, State: lifecycle.DeployedStopped}
			w.step(Step{Kind: Stop, Path: op.Path, Reason: e.reason, Destroy: true, Gate: true, Op: op})
		})
	}
}

// startMembers writes the Start steps for actions. If gate is true, the next step waits until the instances are
// started.
func (w *writer) startMembers(actions []search.Action, gate bool) {
	for _, a := range actions {
		m := w.members[a.Member]
		e := entry{verb: verbStart, of: m}
		upgrades := func(p part) bool {
			isOutdated := w.upgraded[p.path] || w.stale[p.path]
			return m.after && !w.started[p.path] && isOutdated
		}

		switch {
		case !gate:
			e.reason = "it will wait for an import"
		case upgrades(m.in(m.group.units[a.From])):
			e.verb = verbUpgradeAndStart
		case m.group.Change == search.Add:
			e.reason = m.group.units[0].reason
		}

		if m.after {
			e.started = []part{m.example()}
		}

		w.each(e, m.group.units[a.From:a.To], func(u *unit) {
			p := m.in(u)
			reason := i18n.Text("what it needs runs again")
			if m.after && !w.started[p.path] {
				reason = u.reason
				if len(u.added) > 0 {
					reason = "new instances are started"
				}
			}

			w.step(Step{
				Kind:   Start,
				Path:   p.path,
				Reason: cmp.Or(e.reason, reason),
				Gate:   gate,
				Op:     manager.StartAlone{Path: p.path, Upgrade: upgrades(p)},
			})

			w.started[p.path] = m.after
		})
	}
}

// restartUnits writes one Restart or Reload step for each unit.
func (w *writer) restartUnits(g *group, units []*unit) {
	var action verb
	switch g.Change {
	case search.Replace:
		action = verbUpgrade
	case search.Reload:
		action = verbReload
	case search.Rerun:
		action = verbRun
		if w.want.Back { // In a rollback, the job only gets its previous files.
			action = verbUpgrade
		}
	}

	e := entry{verb: action, of: member{group: g}, reason: units[0].reason, started: units[0].after}
	w.each(e, units, func(u *unit) {
		w.step(w.upgradeStep(*u.restart))
		for _, p := range u.after {
			w.started[p.path] = true
		}
	})
}

// removeUnits writes the steps that undeploy and then remove the instances that the units lose.
func (w *writer) removeUnits(g *group, units []*unit) {
	for k, first := range units[0].gone {
		at := max(0, slices.IndexFunc(units[0].before, func(p part) bool { return model.Within(p.path, first.path) }))

		w.batch(func() {
			for _, u := range units {
				w.undeploy(u.gone[k])
			}
		})

		e := entry{verb: verbRemove, of: member{g, false, at}, reason: first.reason}
		w.each(e, units, func(u *unit) { w.drop(u.gone[k]) })
	}
}

// addUnits writes the steps that add the new instances of the units and, if start is true, start them.
func (w *writer) addUnits(g *group, units []*unit, start bool) {
	for k, first := range units[0].added {
		at := slices.IndexFunc(units[0].after, func(p part) bool { return p.path == first.path() })
		e := entry{verb: verbAdd, of: member{g, true, at}, reason: first.reason}
		if start {
			e.started = units[0].after
		}

		w.each(e, units, func(u *unit) {
			n := u.added[k]
			op := manager.Add{Parent: n.parent, Instance: n.decl, SurgeOf: u.surgeOf}
			w.step(Step{Kind: Add, Path: n.path(), Reason: n.reason, Op: op})

			if start {
				w.start(n.path(), "new instances are started")
				w.steps[len(w.steps)-1].Gate = true
			}
		})
	}
}

// writeFinalSteps requests the start of the unresolved members, which will wait for an import. It then removes what
// only the rollout has needed: the temporary replicas and the bridge graph.
func (w *writer) finish(unresolved []int) {
	for _, k := range unresolved {
		if m := w.members[k]; !m.example().waiting && !m.group.Temporary && m.group.Change != search.Rerun {
			w.startMembers([]search.Action{{Member: k, Span: search.Span{To: m.group.Size}}}, false)
		}
	}

	const reason = "the surge ends"
	for _, g := range slices.Backward(w.groups) {
		if !g.Temporary {
			continue
		}

		w.batch(func() {
			for _, u := range g.units {
				op := manager.Request{Path: u.top().path, State: lifecycle.NotDeployed}
				w.step(Step{Kind: Undeploy, Path: op.Path, Reason: reason, Op: op})
			}
		})

		w.each(entry{verb: verbRemove, of: member{g, true, 0}}, g.units, func(u *unit) {
			op := manager.Remove{Path: u.top().path, Deferred: true}
			w.step(Step{Kind: Remove, Path: op.Path, Reason: reason, Op: op})
		})
	}

	if reason := changes(w.bridge, w.want.App.Graph); reason != "" {
		w.step(Step{Kind: Graph, Reason: reason, Op: manager.SetGraph{Graph: w.want.App.Graph}}, w.barrier()...)
		w.addPhase(i18n.Textf("change graph: %s", reason))
	}
}

// summarizeSteps describes the steps that change the model in one line.
func summary(steps []Step) i18n.Text {
	var texts []i18n.Text
	for len(steps) > 0 {
		s := steps[0]
		var paths []string
		for ; len(steps) > 0 && steps[0].Kind == s.Kind; steps = steps[1:] {
			paths = append(paths, steps[0].Path)
		}

		what := s.what(someInstances(paths))
		switch s.Kind {
		case Scripts:
			texts = append(texts, i18n.Textf("change %s", someFiles(s.scripts)))
		case Graph:
			texts = append(texts, i18n.Textf("%s (%s)", what, s.Reason))
		default:
			texts = append(texts, what)
		}
	}

	return i18n.Join("; ", texts...)
}
