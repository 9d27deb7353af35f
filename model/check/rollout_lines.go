package check

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/model/source"
)

// rolloutChecker compares the lines of one rollout file with the model and with each other. Lines that conflict only
// for some changes are left to the planner.
type rolloutChecker struct {
	*checker
	// members maps each type that the lines name to its components.
	members map[string][]*model.Component
	census  rollout.Census
	// types is nil until first use.
	types *near.Known
	found []diag.Problem
}

// checkRollout returns the findings about the valid statements of one rollout file: unknown types, conflicts between
// lines, and invariants, strategies, amounts and watched events that do not fit the model.
func checkRollout(s *checker, all []rollout.Statement) []diag.Problem {
	c := &rolloutChecker{checker: s, members: map[string][]*model.Component{}, census: rollout.CensusOf(s.app)}
	lines := slices.DeleteFunc(slices.Clone(all), func(l rollout.Statement) bool {
		return !l.Valid || !c.resolveTypes(l)
	})
	conflicting := c.checkConflicts(lines)
	for k, l := range lines {
		switch {
		case conflicting[k] || len(s.incompleteTypes) > 0: // One mistake must give only one finding.
		case l.Kind.Invariant():
			c.checkInvariant(l)
		default:
			c.checkStrategy(l)
			c.checkAmounts(l)
		}

		if l.Event != "" {
			c.checkWatchedEvent(l, longestWatch(lines, l.Subject))
		}
	}

	return c.found
}

func (c *rolloutChecker) report(code diag.Code, at source.Place, details ...diag.Detail) *diag.Problem {
	c.found = append(c.found, problemOnWord(code, "", at, details...))
	return &c.found[len(c.found)-1]
}

// resolveTypes looks up the components of the types that a line names. It returns false if it has reported an unknown
// type.
func (c *rolloutChecker) resolveTypes(l rollout.Statement) bool {
	known := true
	for _, w := range l.With(rollout.TypeName) {
		if c.graph.Component(w.Text) != nil || c.graph.Facet(w.Text) != nil {
			c.members[w.Text] = rollout.Members(c.graph, w.Text)
			continue
		}
		known = false
		p := c.report(diag.XRolloutUnknownType, source.Place{File: l.File, Span: w.Span}, detail(diag.KindName, w.Text))
		load.Suggest(p, w.Text, c.typeNames(), p.Place)
	}

	return known
}

func (c *rolloutChecker) typeNames() *near.Known {
	if c.types == nil {
		var names []string
		for _, t := range c.graph.Components() {
			names = append(names, t.Name)
		}

		for _, t := range c.graph.Facets() {
			names = append(names, t.Name)
		}

		c.types = near.Among(names, nil)
	}

	return c.types
}

// checkConflicts reports each line that contradicts itself or an earlier line. It returns the indexes of all lines
// involved.
func (c *rolloutChecker) checkConflicts(lines []rollout.Statement) map[int]bool {
	involved := map[int]bool{}
	for k, l := range lines {
		if reason := selfContradiction(l.Line); reason.Text != "" {
			c.report(diag.XRolloutLine, l.Place()).Reason = reason
			involved[k] = true
			continue
		}

		for n, earlier := range lines[:k] {
			reason := c.contradiction(&earlier.Line, &l.Line)
			if reason.Text == "" {
				reason = c.contradiction(&l.Line, &earlier.Line)
			}

			if reason.Text != "" {
				p := c.report(diag.XRolloutConflict, l.Place(),
					detail(diag.KindValue, l.String()), detail(diag.KindConflicting, earlier.String()))
				p.Related = relatedPlace(earlier.Place(), diag.Say("the other line"))
				p.Reason = reason
				involved[k] = true
				involved[n] = true
				break
			}
		}
	}

	return involved
}

// selfContradiction returns the reason why a line cannot hold while its type runs, or the zero value if the line can
// hold.
func selfContradiction(l rollout.Line) diag.Phrase {
	t := l.Subject.Type
	switch {
	case l.Kind == rollout.NeverWith && l.Other.Type == t && !separatesOldFromNew(&l):
		return diag.Say(`an instance would exclude itself; write "never old %s with new %s" or "at most 1 %s"`, t, t, t)
	case l.Kind == rollout.NeverWithout && l.Subject == l.Other:
		return diag.Say("the first %s would have to serve before it starts", t)
	}

	return diag.Phrase{}
}

// separatesOldFromNew reports whether a line is "never old T with new T", in any order.
func separatesOldFromNew(l *rollout.Line) bool {
	a := l.Subject
	b := l.Other
	return l.Kind == rollout.NeverWith && a.Type == b.Type && a.Age != b.Age &&
		a.Age != rollout.AnyAge && b.Age != rollout.AnyAge
}

// contradiction returns the reason why two lines exclude each other, or the zero value if they do not. Callers try both
// orders.
func (c *rolloutChecker) contradiction(a, b *rollout.Line) diag.Phrase {
	t := a.Subject.Type
	u := b.Subject.Type
	orders := b.Kind != rollout.Watch && !b.Kind.Invariant()
	switch {
	case a.Kind == rollout.AtLeast && b.Kind == rollout.AtMost:
		sameUnit := a.Amount.Percent == b.Amount.Percent
		if sameUnit && a.Amount.N > b.Amount.N && (t == u || (!a.Amount.Percent && c.isSubtypeOf(t, u))) {
			return diag.Say("more instances must serve than may run")
		}
	case a.Kind == rollout.NeverWith && b.Kind == rollout.NeverWithout:
		if (a.Subject == b.Subject && a.Other == b.Other) || (a.Subject == b.Other && a.Other == b.Subject) {
			return diag.Say("%s could never run", b.Subject.String())
		}
	case separatesOldFromNew(a) && orders && b.Kind != rollout.Roll:
		if name := c.commonComponent(t, u); name != "" {
			return diag.Say("this strategy runs old and new %s side by side", name)
		}
	case orders && (a.Kind == b.Kind || (a.Kind == rollout.BlueGreen && b.Kind != rollout.Roll)):
		if name := c.commonComponent(t, u); name != "" {
			return diag.Say("both say how %s is upgraded", name)
		}
	}

	return diag.Phrase{}
}

// isSubtypeOf reports whether the type inner has components, and all of them are also of the type outer.
func (c *rolloutChecker) isSubtypeOf(inner, outer string) bool {
	outside := func(m *model.Component) bool { return !rollout.Is(c.graph, m.Name, outer) }
	return len(c.members[inner]) > 0 && !slices.ContainsFunc(c.members[inner], outside)
}

// commonComponent returns a component that is of both types, or "" if there is none.
func (c *rolloutChecker) commonComponent(t, u string) string {
	for _, m := range c.members[t] {
		if rollout.Is(c.graph, m.Name, u) {
			return m.Name
		}
	}
	return ""
}

// checkInvariant reports a line that does not hold when all instances of the files are started.
func (c *rolloutChecker) checkInvariant(l rollout.Statement) {
	if c.result.Loose || l.Subject.Age != rollout.AnyAge || l.Other.Age != rollout.AnyAge ||
		slices.ContainsFunc(c.instances, func(i instanceNode) bool { return i.component == nil }) {
		return
	}

	a := c.census.Of(l.Subject.Type)
	b := c.census.Of(l.Other.Type)
	resolved := l.Resolved(a)
	if resolved.Excess(rollout.Count{Serving: a, Running: a}, rollout.Count{Serving: b, Running: b}) == 0 {
		return
	}

	p := c.report(diag.XRolloutInstances, l.Place(), detail(diag.KindValue, l.String()))
	p.Reason = diag.Say("they declare %s %s", strconv.Itoa(a), l.Subject.Type)
	if l.Other.Type != "" {
		p.Reason = diag.Say("they declare %s %s and %s %s",
			strconv.Itoa(a), l.Subject.Type, strconv.Itoa(b), l.Other.Type)
	}

	if tooFew := l.Kind == rollout.AtLeast || l.Kind == rollout.NeverWithout; tooFew && c.addsInstancesLater() {
		p.Set = diag.SetTo(diag.Warning)
	}
}

// addsInstancesLater reports whether the application is meant to get instances that its files do not declare.
func (c *rolloutChecker) addsInstancesLater() bool {
	for _, f := range c.filesWithExt("commands", ".commands") {
		for _, l := range command.Parse(f.Name, "", f.Text).Lines() {
			if in := l.Instruction; in != nil && (in.Kind == command.Create || in.Kind == command.Replicate) {
				return true
			}
		}
	}

	scales := func(f *rule.File) bool { return f.Rule.Scale != nil }
	return len(c.app.Instances) == 0 || slices.ContainsFunc(c.readRules(), scales)
}

// checkAmounts reports numbers in a strategy that exceed the number of its instances, because they were probably meant
// as percentages.
func (c *rolloutChecker) checkAmounts(l rollout.Statement) {
	const smallestShare = 5 // A smaller number is unlikely to be meant as a percentage.
	largest := 0
	declared := c.census.Of(l.Subject.Type)
	for _, a := range append([]rollout.Amount{l.Amount}, l.Stages...) {
		if !a.Percent {
			largest = max(largest, a.N)
		}
	}

	if largest < smallestShare || largest <= declared || declared == 0 || c.addsInstancesLater() {
		return
	}

	c.report(diag.XRolloutAmount, l.PlaceOf(rollout.Number), detail(diag.KindValue, strconv.Itoa(largest)),
		detail(diag.KindExpected, strconv.Itoa(declared)), detail(diag.KindName, l.Subject.Type))
}

// checkStrategy reports a strategy whose type is not upgraded instance by instance, or lacks the weight that the
// strategy needs.
func (c *rolloutChecker) checkStrategy(l rollout.Statement) {
	members := c.members[l.Subject.Type]
	services := slices.DeleteFunc(slices.Clone(members), func(m *model.Component) bool {
		return c.graph.IsMachine(m) || c.graph.Policy(m.Name).Job
	})
	if len(members) > 0 && len(services) == 0 {
		p := c.report(diag.XRolloutStrategy, l.Place(), detail(diag.KindName, l.Subject.Type))
		p.Reason = diag.Say("a job runs once, before its importers are upgraded")
		if c.graph.IsMachine(members[0]) {
			p.Reason = diag.Say("a rollout upgrades the software on machines, not the machines")
		}
	}

	if l.Kind != rollout.Canary && l.Kind != rollout.BlueGreen {
		return
	}

	needed := l.Kind == rollout.BlueGreen || l.Stages[0].N == 0
	for _, m := range services {
		switch weighted := rollout.Weighted(c.graph, m); {
		case c.census.Exactly(m.Name) == 0 && c.census.Of(l.Subject.Type) > 0:
			// The component has no instance of its own, as when it is a base of other components.
		case !weighted && needed:
			c.report(diag.XRolloutNoWeight, l.Place(), detail(diag.KindComponent, m.Name))
			return
		case weighted && !c.isWeightImported(m):
			if p := c.report(diag.XRolloutUnusedWeight, l.Place(), detail(diag.KindComponent, m.Name)); !needed {
				p.Set = diag.SetTo(diag.Warning)
			}
			return
		}
	}
}

// isWeightImported reports whether a component or another application can get the weight of a component.
func (c *rolloutChecker) isWeightImported(m *model.Component) bool {
	return slices.ContainsFunc(c.graph.Exports(m), func(v model.Variable) bool {
		prefix, local := model.SplitName(v.Name)
		external := func(e model.Export) bool { return e.Variable == v.Name }
		return local == rollout.WeightVariable &&
			(c.graph.Imported(prefix, local) || slices.ContainsFunc(c.app.Descriptor.Exports, external))
	})
}

// checkWatchedEvent reports a watched event that no probe checks, or whose probe interval is longer than the watch.
func (c *rolloutChecker) checkWatchedEvent(l rollout.Statement, longest time.Duration) {
	intervals := map[string]time.Duration{}
	for _, m := range c.readProbes() {
		for _, s := range m.Sections {
			if s.Gauge {
				continue
			}
			intervals[s.Event.Text] = max(intervals[s.Event.Text], cmp.Or(s.Measure.Every, measure.DefaultEvery))
		}
	}

	switch every, known := intervals[l.Event]; {
	case !known:
		p := c.report(diag.XRolloutUnknownEvent, l.PlaceOf(rollout.EventName), detail(diag.KindName, l.Event))
		load.Suggest(p, l.Event, near.Among(slices.Sorted(maps.Keys(intervals)), nil), p.Place)
	case longest < every:
		enough := rollout.Duration(every)
		p := c.report(diag.XRolloutShortWatch, l.PlaceOf(rollout.Time),
			detail(diag.KindName, l.Event), detail(diag.KindValue, enough))
		if every <= rollout.MaxWatch {
			p.Fixes = replaceFix(diag.Say(`Write "%s"`, enough), p.Place, enough)
		}
	}
}

// longestWatch returns how long the gates of a type last.
func longestWatch(lines []rollout.Statement, of rollout.Subject) (longest time.Duration) {
	for _, l := range lines {
		if l.Subject == of {
			longest = max(longest, l.For)
		}
	}
	return longest
}
