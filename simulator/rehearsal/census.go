package rehearsal

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/property"
)

// instanceAges tells old instances from new instances by what became of them in a run without faults. It asks neither
// the planner nor the guard of the manager, because its purpose is to check them.
type instanceAges struct {
	// changing has the components whose instances are either old or new.
	changing map[string]bool
	// oldVersions has, by path, the version that an old instance has to leave.
	oldVersions map[string]int32
	// images has the components whose instances are new once they were undeployed.
	images map[string]bool
}

// observedAges returns the ages for a finished execution. after has the statuses at its end.
func observedAges(x *execution, after []manager.Status) instanceAges {
	a := instanceAges{changing: map[string]bool{}, oldVersions: map[string]int32{}}
	first := map[string]property.Presence{}

	hadInstance := map[string]bool{}
	hasInstance := map[string]bool{}
	for _, p := range x.initial {
		hadInstance[p.Component] = true
		first[p.Path] = p
	}

	for _, m := range x.moments {
		for _, p := range m.changes {
			initial := first[p.Path]
			leftVersion := p.Gone || p.Version > initial.Version
			if initial.Version > 0 && leftVersion {
				a.oldVersions[p.Path] = initial.Version
				a.changing[initial.Component] = a.changing[initial.Component] || !p.Gone
			}
		}
	}

	for _, st := range after {
		hasInstance[st.Component] = true
		if isOutdated(st) {
			a.oldVersions[st.Path] = first[st.Path].Version
		}
		a.changing[st.Component] = a.changing[st.Component] || isOutdated(st) || !hadInstance[st.Component]
	}

	for _, p := range x.initial {
		a.changing[p.Component] = a.changing[p.Component] || !hasInstance[p.Component]
	}

	// A type with an age in an invariant changes, even if all its old instances are replaced by other instances.
	for _, l := range x.plan.Invariants {
		for _, s := range []rollout.Subject{l.Subject, l.Other} {
			a.changing[s.Type] = a.changing[s.Type] || s.Age != rollout.AnyAge
		}
	}

	return a
}

// plannedAges returns the ages that the plan gives. They are used for a deployment that runs several releases, because
// all instances of a simulated world begin with the same release.
func plannedAges(x *execution) instanceAges {
	a := instanceAges{changing: map[string]bool{}, oldVersions: map[string]int32{}}
	order := x.plan.Rollout().Order

	versions := map[string]int32{}
	for _, p := range x.initial {
		versions[p.Path] = p.Version
	}

	for _, path := range order.Old {
		a.oldVersions[path] = versions[path]
	}

	for _, component := range order.Changing {
		a.changing[component] = true
	}

	return a
}

// withImages returns the ages with the planned ages of images added, for display. A new image comes with a new machine,
// so the version of its instance does not reveal it.
func (a instanceAges) withImages(g *model.Graph, x *execution) instanceAges {
	if x.plan.Rollout().Order == nil {
		return a
	}

	a = instanceAges{maps.Clone(a.changing), maps.Clone(a.oldVersions), map[string]bool{}}
	planned := plannedAges(x)
	for _, p := range x.initial {
		if version, isOld := planned.oldVersions[p.Path]; isOld && g.Policy(p.Component).Image {
			a.changing[p.Component] = true
			a.images[p.Component] = true
			a.oldVersions[p.Path] = version
		}
	}

	return a
}

func isOutdated(st manager.Status) bool { return st.Upgrade != 0 || st.Outdated != "" }

// census counts the instances of each subject. The cost of a change is proportional to the number of types of its
// component.
type census struct {
	instanceAges
	graphs []*model.Graph
	// namedTypes are the types that the invariants name.
	namedTypes []string
	// types has, for each component, its own name and the named types that it belongs to.
	types map[string][]string
	// current has the last known presence of each instance, by path.
	current map[string]property.Presence
	// removed has the paths whose instance was removed, so that another instance at such a path is new.
	removed map[string]bool
	counts  map[rollout.Subject]rollout.Count
}

// newCensus returns the census at the start of an execution.
func newCensus(s Scene, x *execution, a instanceAges) *census {
	c := &census{
		instanceAges: a,
		graphs:       []*model.Graph{s.New.Graph},
		types:        map[string][]string{},
		removed:      map[string]bool{},
		current:      map[string]property.Presence{},
		counts:       map[rollout.Subject]rollout.Count{},
	}

	if s.Old != nil {
		c.graphs = append(c.graphs, s.Old.Graph)
	}

	for _, l := range x.plan.Invariants {
		c.namedTypes = append(c.namedTypes, l.Subject.Type, l.Other.Type)
	}

	for _, p := range x.initial {
		c.update(p)
	}

	return c
}

// typesOf returns the name of a component and the named types that it belongs to.
func (c *census) typesOf(component string) []string {
	types := c.types[component]
	if types != nil {
		return types
	}

	types = []string{component}
	for _, typ := range c.namedTypes {
		hasType := func(g *model.Graph) bool { return rollout.Is(g, component, typ) }
		if typ != "" && !slices.Contains(types, typ) && slices.ContainsFunc(c.graphs, hasType) {
			types = append(types, typ)
		}
	}

	c.types[component] = types
	return types
}

// update counts the new presence of an instance, and returns its previous presence.
func (c *census) update(p property.Presence) (previous property.Presence) {
	previous = c.current[p.Path]
	c.current[p.Path] = p
	c.addToCounts(previous, -1)
	c.addToCounts(p, 1)

	imageUndeployed := p.Machine == "" && c.images[p.Component]
	if p.Gone || imageUndeployed {
		c.removed[p.Path] = true
	}

	return previous
}

// addToCounts adds n to the counts of all subjects that a running instance belongs to.
func (c *census) addToCounts(p property.Presence, n int) {
	if !p.Running {
		return
	}

	runningAge := c.ageOf(p, p.Version)
	servingAge := c.ageOf(p, p.Served)
	for _, typ := range c.typesOf(p.Component) {
		for _, age := range [...]rollout.Age{rollout.AnyAge, rollout.Old, rollout.New} {
			subject := rollout.Subject{Age: age, Type: typ}
			count := c.counts[subject]
			if age == rollout.AnyAge || age == runningAge {
				count.Running += n
			}

			servesWithAge := age == rollout.AnyAge || age == servingAge
			if p.Serving && servesWithAge {
				count.Serving += n
			}

			c.counts[subject] = count
		}
	}
}

// ageOf returns the age of an instance that has a version.
func (c *census) ageOf(p property.Presence, version int32) rollout.Age {
	switch old, isOld := c.oldVersions[p.Path]; {
	case !c.changing[p.Component]:
		return rollout.AnyAge
	case isOld && version <= old && !c.removed[p.Path]:
		return rollout.Old
	}
	return rollout.New
}

// excess returns by how much the current counts break an invariant.
func (c *census) excess(l *rollout.Line) int { return l.Excess(c.counts[l.Subject], c.counts[l.Other]) }

// isCountedBy reports whether an invariant counts the instances of a component.
func (c *census) isCountedBy(l *rollout.Line, component string) bool {
	types := c.typesOf(component)
	return slices.Contains(types, l.Subject.Type) || slices.Contains(types, l.Other.Type)
}
