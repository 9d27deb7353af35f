package rehearsal

import (
	"cmp"
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator/property"
)

// blame reports whether the rollout is responsible for a change of an instance, when some steps have begun.
type blame func(was, is property.Presence, begun int) bool

func always(_, _ property.Presence, _ int) bool { return true }

// violations returns for each invariant the first event by which the rollout made it worse, and worse than at the
// start.
func violations(c *census, x *execution, blamed blame) (list []api.Violation) {
	lines := x.plan.Invariants
	allowed := make([]int, len(lines))
	found := make([]bool, len(lines))
	for k := range lines {
		allowed[k] = c.excess(&lines[k])
	}

	excess := slices.Clone(allowed)
	for _, m := range x.moments {
		var causes []property.Presence
		for _, p := range m.changes {
			if was := c.update(p); was != p && blamed(was, p, m.begun) {
				causes = append(causes, p)
			}
		}

		for k := range lines {
			l := &lines[k]
			before := excess[k]
			excess[k] = c.excess(l)
			if found[k] || excess[k] <= max(before, allowed[k]) {
				continue
			}

			at := slices.IndexFunc(causes, func(p property.Presence) bool { return c.concerns(l, p.Component) })
			found[k] = at >= 0
			if found[k] {
				v := api.Violation{
					Invariant: i18n.Raw(l.Cite()),
					Number:    shownNumber(x.plan, m.begun),
					Path:      causes[at].Path,
				}
				list = append(list, v)
			}
		}
	}

	return list
}

// shownNumber returns the number under which users see a step: that of its phase, if there are phases.
func shownNumber(p plan.Plan, step int) int {
	if len(p.Phases) == 0 {
		return step
	}
	at, _ := slices.BinarySearchFunc(p.Phases, step, func(p plan.Phase, n int) int { return cmp.Compare(p.Last, n) })
	return min(at+1, len(p.Phases))
}

func isViolated(r *api.Rehearsal, cited string) bool {
	return slices.ContainsFunc(r.Violations, func(v api.Violation) bool { return v.Invariant.String() == cited })
}

// holding describes the invariants that held at the start, and that no step has broken.
func holding(r *api.Rehearsal, lines []rollout.Line) (texts []i18n.Text) {
	for _, l := range lines {
		switch {
		case isViolated(r, l.Cite()) || slices.Contains(r.BrokenBefore, i18n.Raw(l.Cite())):
		case l.Kind == rollout.AtLeast:
			texts = append(texts, i18n.Textf("never fewer than %s %s", l.Amount, l.Subject))
		case l.Kind == rollout.AtMost:
			texts = append(texts, i18n.Textf("never more than %s %s", l.Amount, l.Subject))
		case l.Kind == rollout.NeverWith:
			texts = append(texts, i18n.Textf("never %s with %s", l.Subject, l.Other))
		default:
			texts = append(texts, i18n.Textf("never %s without %s", l.Subject, l.Other))
		}
	}

	return texts
}

// serving returns the series of the types that change, have a minimum, or stop to serve altogether.
func serving(c *census, x *execution) (list []api.Series) {
	all := map[string][]api.Sample{}
	shown := maps.Clone(c.changing)
	for _, l := range x.plan.Invariants {
		shown[l.Subject.Type] = shown[l.Subject.Type] || l.Kind == rollout.AtLeast
	}

	sample := func(typ string, at api.Span) {
		count := func(age rollout.Age) int { return c.counts[rollout.Subject{Age: age, Type: typ}].Serving }
		now := api.Sample{At: at, Serving: count(rollout.AnyAge), Old: count(rollout.Old), New: count(rollout.New)}

		if all[typ] == nil && at > 0 {
			all[typ] = []api.Sample{{}}
		}

		if n := len(all[typ]); n > 0 {
			last := all[typ][n-1]
			last.At = at
			if last == now {
				return
			}
			shown[typ] = shown[typ] || now.Serving == 0
		}

		all[typ] = append(all[typ], now)
	}

	for _, m := range slices.Concat([]moment{{changes: x.initial}}, x.moments) {
		for _, p := range m.changes {
			c.update(p)
		}

		for _, p := range m.changes {
			for _, typ := range c.typesOf(p.Component) {
				sample(typ, api.Span(m.at))
			}
		}
	}

	for _, typ := range slices.Sorted(maps.Keys(all)) {
		if shown[typ] && (slices.Contains(c.named, typ) || !servesNobody(c.graphs[0], typ)) {
			list = append(list, api.Series{Type: typ, Samples: all[typ]})
		}
	}

	return list
}

// servesNobody reports whether a type is the machine or the job of an image. Each new image replaces those, which is no
// outage.
func servesNobody(g *model.Graph, typ string) bool {
	isImage := func(c *model.Component) bool { return g.Policy(c.Name).Image }
	c := g.Component(typ)
	return c != nil &&
		((isImage(c) && g.Policy(typ).Job) || (g.IsMachine(c) && slices.ContainsFunc(g.Children(c), isImage)))
}

// Refusal returns why a plan must not be applied; nil if it may. That is its conflict, with the cures whose simulation
// succeeds, or an invariant that it breaks without any fault.
func Refusal(s Scene) *api.Conflict {
	if c := s.Plan.Conflict; c != nil {
		refusal := &api.Conflict{Headline: c.Headline(), Reasons: c.Reasons}
		for _, fix := range c.Fixes {
			s.Plan = fix.Plan
			if r := simulate(s); r.Violations == nil && !r.Abandoned && r.Unfinished == "" {
				refusal.Cures = append(refusal.Cures, api.Cure{Kind: kindOf(fix), Text: fix.Text, Gaps: r.Gaps()})
			}
		}
		return refusal
	}

	if len(s.Plan.Invariants) == 0 {
		return nil
	}

	var refusal *api.Conflict
	for _, v := range simulate(s).Violations {
		refusal = cmp.Or(refusal, &api.Conflict{Headline: i18n.Textf("the simulated rollout breaks %s", v.Invariant)})
		refusal.Reasons = append(refusal.Reasons, present.Violation(v))
	}

	return refusal
}

func kindOf(c plan.Fix) api.CureKind {
	switch {
	case c.Back:
		return api.CureBackAtOnce
	case c.AtOnce:
		return api.CurePushAtOnce
	}
	return api.CureEdit
}
