package whatif

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
)

// Change is one change that the user can make.
type Change struct {
	Steps []scenario.Step
	// Added is set for a new instance, Loosened for an import that becomes optional. Both change the files of the
	// application.
	Added    *Added
	Loosened *Loosened
	Why      explain.Reason // the obstacle that the change removes
}

// Added is a new instance.
type Added struct{ Parent, Component, Name string }

// Loosened is an import that becomes optional.
type Loosened struct{ Component, Prefix string }

// String returns the change as lines of a scenario.
func (c Change) String() string { return c.Words().String() }

// Words describes the change.
func (c Change) Words() i18n.Text {
	if c.Added != nil {
		return i18n.Textf("add %s/%s as %s", c.Added.Parent, c.Added.Name, c.Added.Component)
	}
	if c.Loosened != nil {
		return i18n.Textf("make the import of %s by %s optional", c.Loosened.Prefix, c.Loosened.Component)
	}

	var all []i18n.Text
	for _, s := range c.Steps {
		all = append(all, scenario.Describe(s))
	}

	return i18n.Join(", ", all...)
}

// Fix is a list of changes after which an instance starts, found by simulation.
type Fix struct {
	Changes []Change      // in order
	After   time.Duration // time from the first change until it is started
	Tried   int           // number of simulations of the search
}

// String lists the changes in order.
func (c Fix) String() string {
	var all []string
	for _, one := range c.Changes {
		all = append(all, one.String())
	}
	return strings.Join(all, ", then ")
}

// These are the limits of the search: the number of consecutive changes, and the number of simulations.
const (
	maxChanges     = 3
	maxSimulations = 60
)

// Shortest returns the shortest list of changes after which the instance at path starts. It searches breadth-first
// through the advice of package explain, each time in a new world from fresh. enough stops the search early when it
// returns true, and may be nil. The result is false if the instance is already started, or if nothing was found.
func Shortest(fresh func() World, graph *model.Graph, path string, enough func() bool) (Fix, bool) {
	queue := [][]Change{nil}
	for n := 1; len(queue) > 0 && n <= maxSimulations && (enough == nil || !enough()); n++ {
		done := queue[0]
		queue = queue[1:]

		w := fresh()
		at := w.Now()
		if !applyChanges(w, done) {
			continue
		}

		statuses := w.Statuses()
		answer := explain.Why(graph, statuses, path)
		started := answer.State == lifecycle.DeployedStarted
		if started && len(done) > 0 {
			return Fix{
				Changes: done,
				After:   historiesSince(w, 0)[path].lastReached(lifecycle.DeployedStarted) - at,
				Tried:   n,
			}, true
		}

		if started || len(done) == maxChanges {
			continue
		}

		for _, a := range answer.Advice {
			for _, c := range changesFor(graph, statuses, a, path) {
				c.Why = reasonFor(answer.Reasons, a)
				if !slices.ContainsFunc(done, func(d Change) bool { return d.String() == c.String() }) {
					queue = append(queue, append(slices.Clone(done), c))
				}
			}
		}
	}

	return Fix{}, false
}

// applyChanges applies changes in order and lets the world settle. It returns false if a change was refused.
func applyChanges(w World, list []Change) bool {
	from := w.Trace().Len()

	for _, c := range list {
		if err := Do(w, c.Steps); err != nil {
			return false
		}
	}

	w.Settle(w.Now() + Longest)
	return refusalSince(w.Trace(), from) == ""
}

// reasonFor returns the reason that a piece of advice addresses, which is the first reason about the same instance or
// import.
func reasonFor(reasons []explain.Reason, a explain.Advice) explain.Reason {
	for _, r := range reasons {
		switch {
		case a.Verb == explain.Add && r.Code == explain.NobodyGives && r.Prefix == a.Prefix,
			a.Verb == explain.Loosen && r.Code == explain.Deadlock,
			a.Path != "" && (r.Path == a.Path || r.Other == a.Path):
			return r
		}

		if deeper := reasonFor(r.Behind, a); deeper.Code != "" {
			return deeper
		}
	}

	return explain.Reason{}
}

// changesFor returns the ways of following a piece of advice that can be simulated. Changes that need a decision by the
// user, such as a new export, are left out.
func changesFor(graph *model.Graph, statuses []manager.Status, a explain.Advice, path string) []Change {
	switch a.Verb {
	case explain.Start, explain.LookInto:
		list := []Change{changeFromOps(manager.Request{Path: a.Path, State: lifecycle.DeployedStarted})}
		if strings.HasPrefix(path, a.Path+"/") { // it was stopped with its parent, and does not start with it
			list = append(list, changeFromOps(manager.DeployAndStart{Path: a.Path}))
		}
		return list

	case explain.Deploy:
		return []Change{changeFromOps(manager.DeployAndStart{Path: a.Path})}

	case explain.Revive: // the machine is off, or no agent can be reached
		return []Change{changeFromFault(fault.Heal{Machine: a.Path}), changeFromFault(fault.Heal{})}

	case explain.Loosen:
		c := changeFromOps(manager.SetGraph{Graph: withOptionalImport(graph, a.Component, a.Prefix)})
		c.Loosened = &Loosened{a.Component, a.Prefix}
		return []Change{c}

	case explain.Add:
		var list []Change
		for _, parent := range candidateParents(graph, statuses, a.Component) {
			name := freeName(statuses, parent, strings.ToLower(a.Component))
			c := changeFromOps(manager.Add{
				Parent:   parent,
				Instance: &model.Instance{Name: name, Component: a.Component},
			}, manager.DeployAndStart{Path: parent + "/" + name})
			c.Added = &Added{parent, a.Component, name}
			list = append(list, c)
		}

		return list
	}

	return nil
}

func changeFromOps(ops ...manager.Op) Change {
	c := Change{}
	for _, op := range ops {
		c.Steps = append(c.Steps, scenario.Do{Op: op})
	}
	return c
}

func changeFromFault(f fault.Fault) Change {
	return Change{Steps: []scenario.Step{scenario.Break{Fault: f}}}
}

// withOptionalImport returns a graph in which the imports with the given prefix are optional for a component and for
// the components that it extends.
func withOptionalImport(g *model.Graph, component, prefix string) *model.Graph {
	supers := g.Supers(g.Component(component))
	components := slices.Clone(g.Components())
	for i, c := range components {
		if !slices.Contains(supers, c) {
			continue
		}

		other := *c
		other.Imports = slices.Clone(c.Imports)
		for k := range other.Imports {
			other.Imports[k].Optional = other.Imports[k].Optional || other.Imports[k].Prefix == prefix
		}

		components[i] = &other
	}

	return model.NewGraph(components, g.Facets()).WithPolicies(g.Policies())
}

// candidateParents returns up to three possible parents for an instance of a component. Started parents come first,
// ordered by the number of instances on them.
func candidateParents(graph *model.Graph, statuses []manager.Status, component string) []string {
	const limit = 3

	type place struct {
		path string
		full int // number of instances on it
	}

	var started, others []place
	if c := graph.Component(component); c != nil && graph.IsMachine(c) {
		started = append(started, place{})
	}

	for i, s := range statuses {
		c := graph.Component(s.Component)
		if c == nil || !slices.ContainsFunc(graph.Children(c),
			func(child *model.Component) bool { return child.Name == component }) {
			continue
		}

		at := place{path: s.Path}
		for _, below := range statuses[i+1:] { // each parent is followed by everything on it
			if !strings.HasPrefix(below.Path, s.Path+"/") {
				break
			}
			at.full++
		}

		if s.State == lifecycle.DeployedStarted {
			started = append(started, at)
		} else {
			others = append(others, at)
		}
	}

	slices.SortStableFunc(started, func(a, b place) int { return a.full - b.full })
	var paths []string
	for _, at := range append(started, others...) {
		paths = append(paths, at.path)
	}

	return paths[:min(len(paths), limit)]
}

// freeName returns name, or a variant of it, such that no instance below parent has it.
func freeName(statuses []manager.Status, parent, name string) string {
	return model.FreeName(name, func(name string) bool {
		return slices.ContainsFunc(statuses, func(s manager.Status) bool { return s.Path == parent+"/"+name })
	})
}
