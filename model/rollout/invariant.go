package rollout

import (
	"slices"

	"github.com/roboconf/workbench/model"
)

// WeightVariable is the export by which importers learn the share of requests that an instance should get.
const WeightVariable = "weight"

// Weighted reports whether a component exports a weight.
func Weighted(g *model.Graph, c *model.Component) bool {
	return slices.ContainsFunc(g.Exports(c), func(v model.Variable) bool {
		_, local := model.SplitName(v.Name)
		return local == WeightVariable
	})
}

// Is reports whether a component is a type, extends it, or has it as a facet.
func Is(g *model.Graph, component, typ string) bool {
	return g.Component(component) != nil && g.Admits([]string{typ}, component)
}

// Count has the numbers of the instances of a subject.
type Count struct {
	// Serving counts the instances that are started, published and reachable, and have a weight above 0.
	Serving int
	// Running counts the instances that may be running, including those that are starting, draining or unreachable, or
	// whose stop has failed.
	Running int
}

// Excess returns the number of instances by which an invariant is violated, or 0 if it is satisfied. The amount of the
// line must not be a percentage. See Resolved.
func (l *Line) Excess(subject, other Count) int {
	switch {
	case l.Kind == AtLeast:
		return max(0, l.Amount.N-subject.Serving)
	case l.Kind == AtMost:
		return max(0, subject.Running-l.Amount.N)
	case l.Kind == NeverWith && subject.Running > 0 && other.Running > 0:
		return subject.Running + other.Running
	case l.Kind == NeverWithout && other.Serving == 0:
		return subject.Running
	}

	return 0
}

// Resolved returns an invariant with a number in place of its percentage of all instances. It rounds to the safe side.
func (l Line) Resolved(all int) Line {
	if l.Kind == AtLeast {
		l.Amount = Amount{N: l.Amount.Ceil(all)}
	} else {
		l.Amount = Amount{N: l.Amount.Floor(all)}
	}
	return l
}

// Aged reports whether a line refers to old or new instances.
func (l Line) Aged() bool { return l.Subject.Age != AnyAge || l.Other.Age != AnyAge }

// Default reports whether the line was added by the planner, and is not in any file.
func (l Line) Default() bool { return l.File == "" }
