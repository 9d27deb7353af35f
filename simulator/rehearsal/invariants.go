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

// blameFunc reports whether the rollout is responsible for a change of an instance. begun is the number of steps that
// have begun.
type blameFunc func(was, is property.Presence, begun int) bool

// blameAlways is the blameFunc for a run without faults.
func blameAlways(_, _ property.Presence, _ int) bool { return true }

// findViolations returns, for each invariant, the first event by which the rollout made it worse, and worse than at the
// start.
func findViolations(c *census, x *execution, blamed blameFunc) (list []api.Violation) {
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
			if previous := c.update(p); previous != p && blamed(previous, p, m.begun) {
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

			at := slices.IndexFunc(causes, func(p property.Presence) bool { return c.isCountedBy(l, p.Component) })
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

// shownNumber returns the number under which users see a step, which is the number of its phase if the plan has phases.
func shownNumber(p plan.Plan, step int) int {
	if len(p.Phases) == 0 {
		return step
	}
	at, _ := slices.BinarySearchFunc(p.Phases, step, func(p plan.Phase, n int) int { return cmp.Compare(p.Last, n) })
	return min(at+1, len(p.Phases))
}

// isViolated reports whether the rehearsal has a violation of the cited invariant.
func isViolated(r *api.Rehearsal, cited string) bool {
	return slices.ContainsFunc(r.Violations, func(v api.Violation) bool { return v.Invariant.String() == cited })
}

// describeHeldInvariants describes the invariants that held at the start, and that no step has broken.
func describeHeldInvariants(r *api.Rehearsal, lines []rollout.Line) (texts []i18n.Text) {
	for _, l := range lines {
		switch {
		case isViolated(r, l.Cite()) || slices.Contains(r.BrokenBefore, i18n.Raw(l.Cite())):
			// The invariant did not hold.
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

// servingSeries returns the number of serving instances over time, for the types that change, have a minimum, or stop
// serving altogether.
func servingSeries(c *census, x *execution) (list []api.Series) {
	all := map[string][]api.Sample{}
	shown := maps.Clone(c.changing)
	for _, l := range x.plan.Invariants {
		shown[l.Subject.Type] = shown[l.Subject.Type] || l.Kind == rollout.AtLeast
	}

	addSample := func(typ string, at api.Span) {
		count := func(age rollout.Age) int { return c.counts[rollout.Subject{Age: age, Type: typ}].Serving }
		current := api.Sample{At: at, Serving: count(rollout.AnyAge), Old: count(rollout.Old), New: count(rollout.New)}

		if all[typ] == nil && at > 0 {
			all[typ] = []api.Sample{{}}
		}

		if n := len(all[typ]); n > 0 {
			last := all[typ][n-1]
			last.At = at
			if last == current {
				return
			}
			shown[typ] = shown[typ] || current.Serving == 0
		}

		all[typ] = append(all[typ], current)
	}

	for _, m := range slices.Concat([]moment{{changes: x.initial}}, x.moments) {
		for _, p := range m.changes {
			c.update(p)
		}

		for _, p := range m.changes {
			for _, typ := range c.typesOf(p.Component) {
				addSample(typ, api.Span(m.at))
			}
		}
	}

	for _, typ := range slices.Sorted(maps.Keys(all)) {
		if !shown[typ] {
			continue
		}

		if slices.Contains(c.namedTypes, typ) || !isImageMachineOrJob(c.graphs[0], typ) {
			list = append(list, api.Series{Type: typ, Samples: all[typ]})
		}
	}

	return list
}

// isImageMachineOrJob reports whether a type is the machine or the job of an image. Each new image replaces these,
// which is not an outage.
func isImageMachineOrJob(g *model.Graph, typ string) bool {
	isImage := func(c *model.Component) bool { return g.Policy(c.Name).Image }
	c := g.Component(typ)
	if c == nil {
		return false
	}

	isImageJob := isImage(c) && g.Policy(typ).Job
	isImageMachine := g.IsMachine(c) && slices.ContainsFunc(g.Children(c), isImage)
	return isImageJob || isImageMachine
}

// Refusal returns why a plan must not be applied, or nil if it may be. The reason is either the conflict of the plan,
// with the fixes whose simulation succeeds, or an invariant that the plan breaks without any fault.
func Refusal(s Scene) *api.Conflict {
	if c := s.Plan.Conflict; c != nil {
		refusal := &api.Conflict{Headline: c.Headline(), Reasons: c.Reasons}
		for _, fix := range c.Cures {
			s.Plan = fix.Plan
			if r := simulate(s); r.Violations == nil && !r.Abandoned && r.Unfinished == "" {
				refusal.Cures = append(refusal.Cures, api.Cure{Kind: cureKindOf(fix), Text: fix.Text, Gaps: r.Gaps()})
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

// cureKindOf returns the kind of a fix in the API.
func cureKindOf(fix plan.Cure) api.CureKind {
	switch {
	case fix.Back:
		return api.CureBackAtOnce
	case fix.AtOnce:
		return api.CurePushAtOnce
	}
	return api.CureEdit
}
