package plan

import (
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plan/search"
)

// strategy holds the stages and the gate of one type, and how far they are written.
type strategy struct {
	gate   manager.Watch
	stages []rollout.Amount
	// counts has the number of new instances that each stage needs.
	counts []int
	// surgeInstances is the number of instances on surge machines.
	surgeInstances int
	// weighted is true if the stages can share the requests by weights.
	weighted bool

	// stagesWritten is the number of stages whose steps are written.
	stagesWritten int
	// weights are the weights that apply after the steps written so far.
	weights weights
}

// weights holds the weight of each old and of each new instance. The zero value means that the instances have their own
// weights.
type weights struct{ old, new int }

// fullWeight is the weight of the instances that get more requests than the others.
const fullWeight = message.MaxWeight

// weightsFor returns the weights that give the new instances a percentage of the requests.
func weightsFor(percent, oldCount, newCount int) weights {
	oldShare := float64((100 - percent) * newCount)
	newShare := float64(percent * oldCount)

	if oldCount == 0 || newCount == 0 {
		return weights{}
	}

	scale := func(w float64) int {
		if w == 0 {
			return 0
		}
		return max(1, int(math.Round(fullWeight*w/max(oldShare, newShare))))
	}

	return weights{scale(oldShare), scale(newShare)}
}

// findStrategies fills o.strategies and the stages of the search problem, and adds the units for surges.
func (o *orderer) findStrategies() {
	byType := map[string]*strategy{}
	for _, l := range o.lines {
		if l.Kind.Invariant() || l.Kind == rollout.Roll {
			continue
		}

		s := byType[l.Subject.Type]
		if s == nil {
			s = &strategy{gate: manager.Watch{Type: l.Subject.Type}, weighted: o.allExportWeight(l.Subject)}
			byType[l.Subject.Type] = s
			o.strategies = append(o.strategies, s)
		}

		if isSurge(l) {
			s.surgeInstances += o.addSurge(l)
		}

		switch {
		case o.want.Back:
			// A rollback has no gates and no stages.
		case l.Kind == rollout.Watch:
			s.gate.For = max(s.gate.For, l.For)
			if l.Event != "" {
				s.gate.Events = append(s.gate.Events, l.Event)
			}
		case o.countBefore[oldSubject(l.Subject.Type)] == 0:
			// Stages need old instances.
		case l.Kind == rollout.Canary:
			s.stages = l.Stages
		case l.Kind == rollout.BlueGreen:
			s.stages = []rollout.Amount{{Percent: true}, {N: 100, Percent: true}}
		}
	}

	for _, s := range o.strategies {
		o.countStageInstances(s)
	}
}

// countStageInstances sets how many new instances each stage needs. If some new instances already serve with their own
// weight, the stages are shares of the other instances, because a small weight for all new instances would overload the
// few old ones.
func (o *orderer) countStageInstances(s *strategy) {
	subject := newSubject(s.gate.Type)
	unchanged := 0
	for _, u := range o.units {
		if u.isKept && o.matchesSubject(u.topInstance(), subject) && o.status[u.topInstance().path].Weight == nil {
			s.weighted = false
			unchanged = unchanged + 1 - o.countCanaries(u)
		} else if o.changeOf(u) == search.Rerun { // A job is not a canary.
			unchanged += o.countMatching(u.after, subject)
		}
	}

	total := o.countAfter[subject] - unchanged
	for _, stage := range s.stages {
		n := min(total, stage.Ceil(total))
		if stage.Percent && stage.N < 100 {
			n = min(n, total+s.surgeInstances-1) // An old instance gets the other requests.
		}

		if stage.Percent && s.weighted {
			n = max(n, s.surgeInstances+min(total-1, o.countAbandonedCanaries(s.gate.Type)))
		}

		n = unchanged + max(1, n)
		s.counts = append(s.counts, n)
		o.problem.Stages = append(o.problem.Stages, search.Stage{Subject: subject, Count: n})
	}
}

// countAbandonedCanaries counts the canaries of a replaced rollout that are upgraded again. They are upgraded before
// the first gate, because they would otherwise get the weight of the old instances.
func (o *orderer) countAbandonedCanaries(typ string) (n int) {
	for _, u := range o.units {
		for _, p := range u.before {
			s := o.status[p.path]
			isUpgraded := len(u.after) > 0 && o.matchesSubject(p, oldSubject(typ))
			if isUpgraded && s.Age == rollout.New && s.Weight != nil {
				n++
			}
		}
	}

	return n
}

// allExportWeight reports whether all old and new instances of a type export a weight.
func (o *orderer) allExportWeight(s rollout.Subject) bool {
	lacks := func(p unitInstance) bool {
		g := o.graphOf(p)
		return o.matchesSubject(p, s) && !rollout.Weighted(g, g.Component(p.decl.Component))
	}
	return !slices.ContainsFunc(o.units, func(u *unit) bool {
		return slices.ContainsFunc(u.before, lacks) || slices.ContainsFunc(u.after, lacks)
	})
}

// takeOverWeights decides what happens to the weights that an unfinished rollout has left. Instances that stay get the
// full weight. In a rollback they then take all requests immediately, if there are enough of them.
func (o *orderer) takeOverWeights() {
	weighed := map[string]bool{}
	staying := map[string]int{}
	for _, u := range o.units {
		for _, p := range u.before {
			if o.status[p.path].Weight != nil {
				weighed[p.decl.Component] = true
			}
			if !p.old && o.isServing(p.path) {
				staying[p.decl.Component]++
			}
		}
	}

	silenced := map[string]bool{}
	for _, c := range slices.Sorted(maps.Keys(weighed)) {
		stagesSetWeights := !o.want.Back && o.hasStages(c)
		if staying[c] == 0 || stagesSetWeights {
			continue
		}

		o.reweigh = append(o.reweigh, manager.Weigh{Subject: newSubject(c), Weight: fullWeight})

		needsOldInstances := func(l rollout.Line) bool {
			switch l.Kind {
			case rollout.AtLeast:
				return l.Amount.N > staying[c] && slices.Contains(o.typesOf(c), l.Subject.Type)
			case rollout.NeverWithout:
				return l.Other.Age == rollout.Old && slices.Contains(o.typesOf(c), l.Other.Type)
			}
			return false
		}
		silenced[c] = o.want.Back && !slices.ContainsFunc(o.problem.Lines, needsOldInstances)

		if silenced[c] {
			o.reweigh = append(o.reweigh, manager.Weigh{Subject: oldSubject(c)})
		}
	}

	for _, u := range o.units {
		for k, p := range u.before {
			weight := o.status[p.path].Weight
			getsNoRequests := silenced[p.decl.Component] || (weight != nil && *weight == 0)
			if p.old && getsNoRequests {
				u.before[k].idle = true
			}
		}
	}
}

// hasStages reports whether the plan has stages for a component. The stages then set its weights.
func (o *orderer) hasStages(component string) bool {
	return slices.ContainsFunc(o.lines, func(l rollout.Line) bool {
		isStaged := l.Kind == rollout.Canary || l.Kind == rollout.BlueGreen
		return isStaged && o.countBefore[oldSubject(l.Subject.Type)] > 0 &&
			slices.Contains(o.typesOf(component), l.Subject.Type)
	})
}

// weighStage writes the steps that give a type the weights of its next stage.
func (w *stepWriter) weighStage(s *strategy) {
	var next weights
	if stage := s.stages[s.stagesWritten]; s.weighted && stage.Percent {
		next = weightsFor(stage.N, w.running[oldSubject(s.gate.Type)], w.running[newSubject(s.gate.Type)])
	}
	w.setWeights(s, next)
}

// setWeights writes the steps that change the weights of a type to next. The steps are ordered so that the instances
// never all have the weight 0, and so that new instances never outweigh old instances whose own weight is small.
func (w *stepWriter) setWeights(s *strategy, next weights) {
	resetsWeights := next == weights{}
	current := s.weights
	setsBoth := resetsWeights != (current == weights{})

	var ops []manager.Weigh
	if setsBoth || next.new != current.new {
		ops = append(ops, manager.Weigh{Subject: newSubject(s.gate.Type), Weight: next.new, Reset: resetsWeights})
	}
	oldChanges := setsBoth || next.old != current.old
	returnsToOld := resetsWeights && current.old == 0 // Requests must not return to the old version.
	if oldChanges && !returnsToOld {
		ops = append(ops, manager.Weigh{Subject: oldSubject(s.gate.Type), Weight: next.old, Reset: resetsWeights})
	}

	if next.old > current.old {
		slices.Reverse(ops)
	}

	for _, op := range ops {
		w.writeWeighStep(op)
	}

	s.weights = next
}

// writeWeighStep writes a Weigh step that waits for all earlier steps.
func (w *stepWriter) writeWeighStep(op manager.Weigh) {
	detail := i18n.Textf("of %s to %d", op.Subject, op.Weight)
	if op.Reset {
		detail = i18n.Textf("of %s to its own", op.Subject)
	}
	w.addStep(Step{
		Kind:   Weigh,
		Detail: detail,
		Reason: "its share of the requests changes",
		Op:     op,
	}, w.advanceBarrier()...)
}

// writeStages writes the stages that the running instances have reached. It reports whether there were any.
func (w *stepWriter) writeStages(s *strategy) (wroteStage bool) {
	oldCount := w.running[oldSubject(s.gate.Type)]
	newCount := w.running[newSubject(s.gate.Type)]
	for ; s.stagesWritten < len(s.stages) && newCount >= s.counts[s.stagesWritten]; wroteStage = true {
		switch stage := s.stages[s.stagesWritten]; {
		case oldCount == 0 && stage != (rollout.Amount{N: 100, Percent: true}):
			w.warn("at the stage %s, new %s gets all requests, because no old one serves then", stage, s.gate.Type)
		case stage.Percent && !s.weighted && 100*newCount > 2*stage.N*(oldCount+newCount):
			w.warn("the stage %s has %d of %d %s; a smaller share needs a type whose instances all change and export weight",
				stage, newCount, oldCount+newCount, s.gate.Type)
		}

		// Without old instances, the gates of the stages that are reached would be equal, so only the last is written.
		for oldCount == 0 && s.stagesWritten+1 < len(s.stages) && newCount >= s.counts[s.stagesWritten+1] {
			s.stagesWritten++
		}

		w.weighStage(s)
		share := i18n.Textf("new %s on %d of %d instances", s.gate.Type, newCount, oldCount+newCount)
		if s.weights != (weights{}) {
			newWeight := float64(s.weights.new * newCount)
			share = i18n.Textf("new %s at %.0f%%",
				s.gate.Type, 100*newWeight/(newWeight+float64(s.weights.old*oldCount)))
		}

		s.stagesWritten++
		stage := i18n.Textf("%s, stage %d of %d", share, s.stagesWritten, len(s.stages))
		w.writeWatchStep(s, stage)

		if s.stagesWritten == len(s.stages) {
			w.setWeights(s, weights{})
		}

		w.addPhase(i18n.Textf("%s: %s", stage, s.describeGate()))
	}

	return wroteStage
}

// writeGates writes the gates after a batch that has started new instances of a type.
func (w *stepWriter) writeGates(s *strategy) {
	if !w.writeStages(s) && s.gate.For > 0 {
		typ := s.gate.Type
		w.writeWatchStep(s, i18n.Textf("new %s on %d of %d instances",
			typ, w.running[newSubject(typ)], w.running[rollout.Subject{Type: typ}]))
		w.addGateToPhase(s.describeGate())
	}
}

// writeWatchStep writes a step that waits at the gate of a strategy, after all earlier steps.
func (w *stepWriter) writeWatchStep(s *strategy, stage i18n.Text) {
	op := s.gate
	op.Stage = stage.String()
	op.StageText = stage
	w.addStep(Step{Kind: Watch, Detail: stage, Reason: s.describeGate(), Op: op}, w.advanceBarrier()...)
}

// describeGate says what the gate waits for.
func (s *strategy) describeGate() i18n.Text {
	if s.gate.For == 0 {
		return "wait for promote"
	}
	if len(s.gate.Events) == 0 {
		return i18n.Textf("watch %s", rollout.Duration(s.gate.For))
	}

	return i18n.Textf("watch %s for %s", rollout.Duration(s.gate.For), strings.Join(s.gate.Events, ", "))
}
