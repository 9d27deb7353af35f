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
type stepWriter struct {
	*orderer
	// running counts the instances of each subject that run after the current move.
	running map[rollout.Subject]int
	// awaitedSteps is the number of steps before the last barrier.
	awaitedSteps int
	// deferred has the numbers of the steps that barriers ignore for now. See deferWaits.
	deferred []int
	// defersWaits is true while the starts of the current move are deferred.
	defersWaits bool
	// defersClusterWaits is true while the current move starts a part of a cold cluster.
	defersClusterWaits bool
	// started has the paths of the instances that have started with the new files.
	started map[string]bool
	drafts  []draftPhase
	// noReturnWritten is true once a step is marked as the point of no return.
	noReturnWritten bool
}

// writeSteps adds the steps for all moves of a result, and returns their phases.
func (o *orderer) writeSteps(result search.Result) []Phase {
	w := &stepWriter{orderer: o, running: map[rollout.Subject]int{}, started: map[string]bool{}}
	for _, u := range o.units {
		o.addToCounts(w.running, u.before, 1)
	}

	w.closeClusters()

	moves := slices.Clone(result.Moves)
	for ; len(moves) > 0 && o.groups[moves[0].Group].First && !moves[0].Up; moves = moves[1:] {
		w.writeMove(moves[0])
	}

	// The model changes before the weights, which may have to wait, because a repair must not deploy a rejected
	// version.
	w.writeModelChanges()

	for _, op := range o.reweigh {
		w.writeWeighStep(op)
	}

	if o.reweigh != nil {
		w.addPhase("shift the requests to the instances that run these files")
	}

	for _, s := range o.strategies {
		canary := func(u *unit) bool {
			return u.isKept && o.countCanaries(u) > 0 &&
				o.matchesSubject(u.topInstance(), newSubject(s.gate.Type))
		}
		if slices.ContainsFunc(o.units, canary) {
			w.writeStages(s) // The rollout that this one replaces may not have passed the stages.
		}
	}

	lastColdStart := o.gatherColdStarts(moves)
	for k, move := range moves {
		w.defersWaits = o.mayNeedLater(move, moves[k+1:])
		w.defersClusterWaits = o.isColdStart(move)

		if move.Down && o.joinsCluster(move) {
			w.awaitQuorums()
		}

		w.writeMove(move)

		if k == lastColdStart || (k > lastColdStart && o.imagesBroughtBack(moves[k+1:]) == nil) {
			w.resumeWaits()
		}
	}

	w.defersClusterWaits = false

	w.restartClients()
	w.writeFinalSteps(result.Unresolved)
	return w.finishPhases()
}

// advanceBarrier returns the steps written since the last barrier, and moves the barrier behind them. A step that waits
// for them begins after all earlier steps have had their effect.
func (w *stepWriter) advanceBarrier() (after []int) {
	for ; w.awaitedSteps < len(w.steps); w.awaitedSteps++ {
		after = append(after, w.awaitedSteps+1)
	}
	return after
}

// writeBatch calls add, and makes the steps that it adds wait for all earlier steps. In a plan without phases, they do
// not wait for Files and Scripts steps.
func (w *stepWriter) writeBatch(add func()) {
	first := len(w.steps)
	add()
	if len(w.steps) == first {
		return
	}

	s := &w.steps[first]
	for s.After = nil; w.awaitedSteps < first; w.awaitedSteps++ {
		kind := w.steps[w.awaitedSteps].Kind
		onlyChangesFiles := kind == Files || kind == Scripts
		if (w.want.phased || !onlyChangesFiles) && !slices.Contains(w.deferred, w.awaitedSteps+1) {
			s.After = append(s.After, w.awaitedSteps+1)
		}
	}

	if w.defersClusterWaits {
		w.deferClusterWaits(w.steps[first:])
	} else if w.defersWaits {
		w.deferWaits(w.steps[first:])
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
func (w *stepWriter) writeModelChanges() {
	p := w.planner
	if len(w.removals) > 0 {
		var paths []string
		w.writeBatch(func() {
			for _, rem := range w.removals {
				p.undeployAndRemove(rem)
				paths = append(paths, rem.path)
			}
		})

		w.addPhase(i18n.Textf("remove %s: %s", listInstances(paths), w.removals[0].reason))
		w.drafts[len(w.drafts)-1].path = paths[0]
	}

	first := w.lastStepInPhase()

	w.writeBatch(func() {
		p.addValueSteps(nil)
		p.addGraphStep(w.bridge)
		p.addRecipeSteps()
		p.addScriptsStep()
		p.addTemplateStep()

		for _, add := range w.additions {
			p.addAndStart(add)
		}

		confirmations := len(w.steps)

		for _, r := range w.reruns {
			p.confirmConsumers(slices.Concat(r.from, r.to))
		}

		for k := confirmations; k < len(w.steps); k++ {
			w.steps[k].Gate = true
		}

		for _, s := range w.have.Statuses {
			isUnreachable := s.Machine && s.State == lifecycle.Problem && !s.SetupFailed
			stays := !w.isRemoved(s.Path) && !w.willReplace(s.Path)
			if w.want.Resume && isUnreachable && stays && !w.isUntouched(s.Path) {
				w.addStep(Step{Kind: Start, Path: s.Path, Reason: StartReason(s), Op: manager.StartAlone{Path: s.Path}})
			}
		}
	})

	if first < len(w.steps) {
		w.addPhase(summarizeSteps(w.steps[first:]))
		d := &w.drafts[len(w.drafts)-1]
		for _, s := range w.steps[first:] {
			d.path = cmp.Or(d.path, s.Path)
		}
	}
}

// writeMove writes the steps of one move, with its weights and gates.
func (w *stepWriter) writeMove(move search.Move) {
	g := w.groups[move.Group]
	earlier := maps.Clone(w.running)
	first := len(w.steps)
	units := g.units[move.From:move.To]
	stops := move.OwnStops
	starts := move.OwnStarts

	w.updateRunning(slices.Concat(move.Stops, stops), -1)
	w.updateRunning(slices.Concat(move.Starts, starts), 1)

	grown := slices.DeleteFunc(slices.Clone(w.strategies), func(s *strategy) bool {
		return w.running[newSubject(s.gate.Type)] <= earlier[newSubject(s.gate.Type)]
	})
	// An instance must have its weight before it publishes its exports.
	for _, s := range grown {
		if s.stagesWritten < len(s.stages) && s.stages[s.stagesWritten] != (rollout.Amount{N: 100, Percent: true}) {
			w.weighStage(s)
		}
	}

	w.stopMembers(move.Stops, g)

	switch whole := move.Whole && move.Down && move.Up; {
	case whole && units[0].isRestartable():
		w.restartUnits(g, units)

	case whole && units[0].replacesMachine && len(units[0].removals)+len(units[0].additions) == 0:
		w.replaceUnits(g, units, starts)

	default:
		// Undeploying a unit also stops it.
		undeployed := len(units[0].removals) > 0 && units[0].removals[0].path == units[0].topInstance().path
		needsStops := w.want.phased || !undeployed
		if g.Change != search.Remove && needsStops {
			w.stopMembers(stops, g)
		}

		if move.Down {
			w.removeUnits(g, units)
		}

		if move.Down && units[0].replacesMachine {
			e := phaseEntry{verb: verbUndeploy, member: member{group: g}, reason: units[0].reason}
			w.writePhase(e, units, func() { w.undeployMachines(units) })
		}

		startsWithAdd := move.Whole && g.Change == search.Add && len(units[0].additions) > 0
		if move.Up {
			w.addUnits(g, units, startsWithAdd)
		}
		if !startsWithAdd {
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
func (w *stepWriter) updateRunning(actions []search.Action, sign int) {
	for _, a := range actions {
		w.addToCounts(w.running, []unitInstance{w.members[a.Member].firstInstance()}, sign*(a.To-a.From))
	}
}

// stopMembers writes the Stop steps for actions, except for machines. cause is the group whose change requires them.
func (w *stepWriter) stopMembers(actions []search.Action, cause *group) {
	for _, a := range actions {
		m := w.members[a.Member]
		e := phaseEntry{verb: verbStop, member: m, reason: cause.units[0].reason}
		if m.group != cause {
			e.reason = i18n.Textf("it depends on %s", cause.units[0].topInstance().path)
		}

		if g := w.graphOf(m.firstInstance()); g.IsMachine(g.Component(m.firstInstance().decl.Component)) {
			continue
		}

		w.writeBatchPhase(e, m.group.units[a.From:a.To], func(u *unit) {
			op := manager.Request{Path: m.instanceIn(u).path, State: lifecycle.DeployedStopped}
			w.addStep(Step{Kind: Stop, Path: op.Path, Reason: e.reason, Destroy: true, Gate: true, Op: op})
		})
	}
}

// startMembers writes the Start steps for actions. If gate is true, the next step waits until the instances are
// started.
func (w *stepWriter) startMembers(actions []search.Action, gate bool) {
	for _, a := range actions {
		m := w.members[a.Member]
		e := phaseEntry{verb: verbStart, member: m}
		upgrades := func(p unitInstance) bool {
			isOutdated := w.upgraded[p.path] || w.stale[p.path]
			return m.after && !w.started[p.path] && isOutdated
		}

		switch {
		case !gate:
			e.reason = "it will wait for an import"
		case upgrades(m.instanceIn(m.group.units[a.From])):
			e.verb = verbUpgradeAndStart
		case m.group.Change == search.Add:
			e.reason = m.group.units[0].reason
		}

		if m.after {
			e.started = []unitInstance{m.firstInstance()}
		}

		w.writeBatchPhase(e, m.group.units[a.From:a.To], func(u *unit) {
			p := m.instanceIn(u)
			reason := i18n.Text("what it needs runs again")
			if m.after && !w.started[p.path] {
				reason = u.reason
				if len(u.additions) > 0 {
					reason = "new instances are started"
				}
			}

			w.addStep(Step{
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
func (w *stepWriter) restartUnits(g *group, units []*unit) {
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

	e := phaseEntry{verb: action, member: member{group: g}, reason: units[0].reason, started: units[0].after}
	w.writeBatchPhase(e, units, func(u *unit) {
		w.addStep(w.upgradeStep(*u.restart))
		for _, p := range u.after {
			w.started[p.path] = true
		}
	})
}

// removeUnits writes the steps that undeploy and then remove the instances that the units lose.
func (w *stepWriter) removeUnits(g *group, units []*unit) {
	for k, first := range units[0].removals {
		at := max(0,
			slices.IndexFunc(units[0].before, func(p unitInstance) bool { return model.Within(p.path, first.path) }))

		w.writeBatch(func() {
			for _, u := range units {
				w.addUndeploySteps(u.removals[k])
			}
		})

		e := phaseEntry{verb: verbRemove, member: member{g, false, at}, reason: first.reason}
		w.writeBatchPhase(e, units, func(u *unit) { w.addRemoveStep(u.removals[k]) })
	}
}

// addUnits writes the steps that add the new instances of the units and, if start is true, start them.
func (w *stepWriter) addUnits(g *group, units []*unit, start bool) {
	for k, first := range units[0].additions {
		at := slices.IndexFunc(units[0].after, func(p unitInstance) bool { return p.path == first.path() })
		e := phaseEntry{verb: verbAdd, member: member{g, true, at}, reason: first.reason}
		if start {
			e.started = units[0].after
		}

		w.writeBatchPhase(e, units, func(u *unit) {
			add := u.additions[k]
			op := manager.Add{Parent: add.parent, Instance: add.decl, SurgeOf: u.surgeOf}
			w.addStep(Step{Kind: Add, Path: add.path(), Reason: add.reason, Op: op})

			if start {
				w.addStartStep(add.path(), "new instances are started")
				w.steps[len(w.steps)-1].Gate = true
			}
		})
	}
}

// writeFinalSteps requests the start of the unresolved members, which will wait for an import. It then removes what
// only the rollout has needed: the temporary replicas and the bridge graph.
func (w *stepWriter) writeFinalSteps(unresolved []int) {
	for _, k := range unresolved {
		if m := w.members[k]; !m.firstInstance().waiting && !m.group.Temporary && m.group.Change != search.Rerun {
			w.startMembers([]search.Action{{Member: k, Span: search.Span{To: m.group.Size}}}, false)
		}
	}

	const reason = "the surge ends"
	for _, g := range slices.Backward(w.groups) {
		if !g.Temporary {
			continue
		}

		w.writeBatch(func() {
			for _, u := range g.units {
				op := manager.Request{Path: u.topInstance().path, State: lifecycle.NotDeployed}
				w.addStep(Step{Kind: Undeploy, Path: op.Path, Reason: reason, Op: op})
			}
		})

		w.writeBatchPhase(phaseEntry{verb: verbRemove, member: member{g, true, 0}}, g.units, func(u *unit) {
			op := manager.Remove{Path: u.topInstance().path, Deferred: true}
			w.addStep(Step{Kind: Remove, Path: op.Path, Reason: reason, Op: op})
		})
	}

	if reason := describeGraphChanges(w.bridge, w.want.App.Graph); reason != "" {
		w.addStep(Step{
			Kind:   Graph,
			Reason: reason,
			Op:     manager.SetGraph{Graph: w.want.App.Graph},
		}, w.advanceBarrier()...)
		w.addPhase(i18n.Textf("change graph: %s", reason))
	}
}

// summarizeSteps describes the steps that change the model in one line.
func summarizeSteps(steps []Step) i18n.Text {
	var texts []i18n.Text
	for len(steps) > 0 {
		s := steps[0]
		var paths []string
		for ; len(steps) > 0 && steps[0].Kind == s.Kind; steps = steps[1:] {
			paths = append(paths, steps[0].Path)
		}

		what := s.describeAction(listInstances(paths))
		switch s.Kind {
		case Scripts:
			texts = append(texts, i18n.Textf("change %s", listFiles(s.scripts)))
		case Graph:
			texts = append(texts, i18n.Textf("%s (%s)", what, s.Reason))
		default:
			texts = append(texts, what)
		}
	}

	return i18n.Join("; ", texts...)
}
