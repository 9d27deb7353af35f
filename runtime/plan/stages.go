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

// strategy has the stages and the gate of one type.
type strategy struct {
	gate     manager.Watch
	stages   []rollout.Amount
	counts   []int // how many new instances each stage needs
	copies   int   // instances on surge machines
	weighted bool

	passed  int     // number of the stages that are written
	weights weights // after the steps that are written
}

// weights are those of each old and each new instance. The zero value stands for their own.
type weights struct{ old, new int }

// fullWeight is the weight of the instances that get more requests than the others.
const fullWeight = message.MaxWeight

// weightsFor returns the weights that give the new instances a percentage of the requests.
func weightsFor(percent, olds, news int) weights {
	old := float64((100 - percent) * news)
	now := float64(percent * olds)

	if olds == 0 || news == 0 {
		return weights{}
	}

	scale := func(w float64) int {
		if w == 0 {
			return 0
		}
		return max(1, int(math.Round(fullWeight*w/max(old, now))))
	}

	return weights{scale(old), scale(now)}
}

// findStrategies fills o.strategies and the stages of the problem, and adds the units of surges.
func (o *orderer) findStrategies() {
	byType := map[string]*strategy{}
	for _, l := range o.lines {
		if l.Kind.Invariant() || l.Kind == rollout.Roll {
			continue
		}

		s := byType[l.Subject.Type]
		if s == nil {
			s = &strategy{gate: manager.Watch{Type: l.Subject.Type}, weighted: o.weighted(l.Subject)}
			byType[l.Subject.Type] = s
			o.strategies = append(o.strategies, s)
		}

		if isSurge(l) {
			s.copies += o.addSurge(l)
		}

		switch {
		case o.want.Back:
		case l.Kind == rollout.Watch:
			s.gate.For = max(s.gate.For, l.For)
			if l.Event != "" {
				s.gate.Events = append(s.gate.Events, l.Event)
			}
		case o.before[oldOf(l.Subject.Type)] == 0:
		case l.Kind == rollout.Canary:
			s.stages = l.Stages
		case l.Kind == rollout.BlueGreen:
			s.stages = []rollout.Amount{{Percent: true}, {N: 100, Percent: true}}
		}
	}

	for _, s := range o.strategies {
		o.countStages(s)
	}
}

// countStages sets how many new instances each stage needs. If some already serve with their own weight, stages are
// shares of the others, because a small weight for all new ones would overload the few old ones.
func (o *orderer) countStages(s *strategy) {
	subject := newOf(s.gate.Type)
	unchanged := 0
	for _, u := range o.units {
		if u.keeps && o.matches(u.top(), subject) && o.status[u.top().path].Weight == nil {
			s.weighted = false
			unchanged = unchanged + 1 - o.canaries(u)
		} else if o.change(u) == search.Rerun { // a job is no canary
			unchanged += o.countIn(u.after, subject)
		}
	}

	all := o.after[subject] - unchanged
	for _, stage := range s.stages {
		n := min(all, stage.Ceil(all))
		if stage.Percent && stage.N < 100 {
			n = min(n, all+s.copies-1) // an old instance gets the other requests
		}

		if stage.Percent && s.weighted {
			n = max(n, s.copies+min(all-1, o.abandoned(s.gate.Type)))
		}

		n = unchanged + max(1, n)
		s.counts = append(s.counts, n)
		o.problem.Stages = append(o.problem.Stages, search.Stage{Subject: subject, Count: n})
	}
}

// abandoned counts the canaries of a replaced rollout that are upgraded again. That comes before the first gate,
// because they would get the weight of the old instances.
func (o *orderer) abandoned(typ string) (n int) {
	for _, u := range o.units {
		for _, p := range u.before {
			if s := o.status[p.path]; len(u.after) > 0 &&
				o.matches(p, oldOf(typ)) && s.Age == rollout.New && s.Weight != nil {
				n++
			}
		}
	}

	return n
}

// weighted reports whether all old and new instances of a type export a weight.
func (o *orderer) weighted(s rollout.Subject) bool {
	lacks := func(p part) bool {
		g := o.graphOf(p)
		return o.matches(p, s) && !rollout.Weighted(g, g.Component(p.decl.Component))
	}
	return !slices.ContainsFunc(o.units, func(u *unit) bool {
		return slices.ContainsFunc(u.before, lacks) || slices.ContainsFunc(u.after, lacks)
	})
}

// takeOverWeights decides about the weights that an unfinished rollout has left. Instances that stay get the full one.
// On the way back they then take all requests at once, if they are enough.
func (o *orderer) takeOverWeights() {
	weighed := map[string]bool{}
	staying := map[string]int{}
	for _, u := range o.units {
		for _, p := range u.before {
			if o.status[p.path].Weight != nil {
				weighed[p.decl.Component] = true
			}
			if !p.old && o.serves(p.path) {
				staying[p.decl.Component]++
			}
		}
	}

	silenced := map[string]bool{}
	for _, c := range slices.Sorted(maps.Keys(weighed)) {
		if staying[c] == 0 || (!o.want.Back && o.hasStages(c)) {
			continue
		}

		o.reweigh = append(o.reweigh, manager.Weigh{Subject: newOf(c), Weight: fullWeight})

		silenced[c] = o.want.Back && !slices.ContainsFunc(o.problem.Lines, func(l rollout.Line) bool {
			return (l.Kind == rollout.AtLeast && l.Amount.N > staying[c] &&
				slices.Contains(o.typesOf(c), l.Subject.Type)) ||
				(l.Kind == rollout.NeverWithout && l.Other.Age == rollout.Old &&
					slices.Contains(o.typesOf(c), l.Other.Type))
		})

		if silenced[c] {
			o.reweigh = append(o.reweigh, manager.Weigh{Subject: oldOf(c)})
		}
	}

	for _, u := range o.units {
		for k, p := range u.before {
			if w := o.status[p.path].Weight; p.old && (silenced[p.decl.Component] || (w != nil && *w == 0)) {
				u.before[k].idle = true
			}
		}
	}
}

// hasStages reports whether the plan has stages for a component, which set its weights.
func (o *orderer) hasStages(component string) bool {
	return slices.ContainsFunc(o.lines, func(l rollout.Line) bool {
		return (l.Kind == rollout.Canary || l.Kind == rollout.BlueGreen) && o.before[oldOf(l.Subject.Type)] > 0 &&
			slices.Contains(o.typesOf(component), l.Subject.Type)
	})
}

// weighStage writes the steps that give a type the weights of its next stage.
func (w *writer) weighStage(s *strategy) {
	var next weights
	if stage := s.stages[s.passed]; s.weighted && stage.Percent {
		next = weightsFor(stage.N, w.running[oldOf(s.gate.Type)], w.running[newOf(s.gate.Type)])
	}
	w.setWeights(s, next)
}

// setWeights writes the steps that change weights. Their order avoids that all have the weight 0, and that new
// instances outweigh old ones whose own weight is small.
func (w *writer) setWeights(s *strategy, next weights) {
	own := next == weights{}
	was := s.weights
	both := own != (was == weights{})
	var ops []manager.Weigh
	if both || next.new != was.new {
		ops = append(ops, manager.Weigh{Subject: newOf(s.gate.Type), Weight: next.new, Reset: own})
	}
	if (both || next.old != was.old) && !(own && was.old == 0) { // requests do not return to the old version
		ops = append(ops, manager.Weigh{Subject: oldOf(s.gate.Type), Weight: next.old, Reset: own})
	}
	if next.old > was.old {
		slices.Reverse(ops)
	}

	for _, op := range ops {
		w.weigh(op)
	}

	s.weights = next
}

func (w *writer) weigh(op manager.Weigh) {
	detail := i18n.Textf("of %s to %d", op.Subject, op.Weight)
	if op.Reset {
		detail = i18n.Textf("of %s to its own", op.Subject)
	}
	w.step(Step{Kind: Weigh, Detail: detail, Reason: "its share of the requests changes", Op: op}, w.barrier()...)
}

// writeStages writes the stages that the running instances have reached. It reports whether there were any.
func (w *writer) writeStages(s *strategy) (some bool) {
	olds := w.running[oldOf(s.gate.Type)]
	news := w.running[newOf(s.gate.Type)]
	for ; s.passed < len(s.stages) && news >= s.counts[s.passed]; some = true {
		switch stage := s.stages[s.passed]; {
		case olds == 0 && stage != (rollout.Amount{N: 100, Percent: true}):
			w.warn("at the stage %s, new %s gets all requests, because no old one serves then", stage, s.gate.Type)
		case stage.Percent && !s.weighted && 100*news > 2*stage.N*(olds+news):
			w.warn("the stage %s has %d of %d %s; a smaller share needs a type whose instances all change and export weight",
				stage, news, olds+news, s.gate.Type)
		}

		for olds == 0 && s.passed+1 < len(s.stages) && news >= s.counts[s.passed+1] { // their gates would be equal
			s.passed++
		}

		w.weighStage(s)
		share := i18n.Textf("new %s on %d of %d instances", s.gate.Type, news, olds+news)
		if s.weights != (weights{}) {
			part := float64(s.weights.new * news)
			share = i18n.Textf("new %s at %.0f%%", s.gate.Type, 100*part/(part+float64(s.weights.old*olds)))
		}

		s.passed++
		stage := i18n.Textf("%s, stage %d of %d", share, s.passed, len(s.stages))
		w.watch(s, stage)

		if s.passed == len(s.stages) {
			w.setWeights(s, weights{})
		}

		w.addPhase(i18n.Textf("%s: %s", stage, s.condition()))
	}

	return some
}

// writeGates writes the gates after a batch that has started new instances of a type.
func (w *writer) writeGates(s *strategy) {
	if !w.writeStages(s) && s.gate.For > 0 {
		typ := s.gate.Type
		w.watch(s, i18n.Textf("new %s on %d of %d instances",
			typ, w.running[newOf(typ)], w.running[rollout.Subject{Type: typ}]))
		w.remark(s.condition())
	}
}

func (w *writer) watch(s *strategy, stage i18n.Text) {
	op := s.gate
	op.Stage = stage.String()
	op.StageText = stage
	w.step(Step{Kind: Watch, Detail: stage, Reason: s.condition(), Op: op}, w.barrier()...)
}

// condition says what the gate waits for.
func (s *strategy) condition() i18n.Text {
	if s.gate.For == 0 {
		return "wait for promote"
	}
	if len(s.gate.Events) == 0 {
		return i18n.Textf("watch %s", rollout.Duration(s.gate.For))
	}

	return i18n.Textf("watch %s for %s", rollout.Duration(s.gate.For), strings.Join(s.gate.Events, ", "))
}
