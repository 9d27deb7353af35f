package rollout

import (
	"cmp"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	spec "github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/operation"
)

// A plan keeps its invariants as long as nothing fails. The manager therefore also checks each step of a rollout and
// each operation of a rule against the real states, so that none of them makes worse what a fault has broken.

// instanceClass identifies the instances of a component that have the same age.
type class struct {
	component string
	age       spec.Age
}

// countedInstance is what the invariants know about an instance. Its counts are 0 or 1.
type counted struct {
	class
	spec.Count
}

var (
	serving  = spec.Count{Serving: 1, Running: 1}
	starting = spec.Count{Running: 1}
)

// Census counts the instances of an application, and tries operations on these counts to see whether they break an
// invariant.
type Census struct {
	r     *Run
	lines []spec.Line
	// instances is indexed by slot.
	nodes []counted
	// counts has, for each line, the counts of its Subject and of its Other.
	counts  [][2]spec.Count
	classes map[class]*classCount
	// knownClasses has the keys of classes, in the order of their insertion.
	known []class
	// excess says by how much each line was broken at the last check.
	excess []int
}

// classCount has the number of serving instances of a class, and the counts of the subjects that the class belongs to.
type classCount struct {
	serving  int
	subjects []*spec.Count
}

// newCensus counts the current instances for the given lines.
func newCensus(r *Run, lines []spec.Line) *Census {
	c := &Census{
		r:       r,
		lines:   lines,
		nodes:   make([]counted, r.Slots()),
		counts:  make([][2]spec.Count, len(lines)),
		classes: map[class]*classCount{},
		excess:  make([]int, len(lines)),
	}

	r.Count(func(i int32, age spec.Age, serves, runs bool) {
		var count spec.Count
		if serves {
			count = serving
		} else if runs {
			count = starting
		}
		c.set(i, age, count)
	})

	c.worse()
	return c
}

// addToCounts adds an instance to the counts if sign is 1, or subtracts it if sign is -1.
func (c *Census) add(s counted, sign int) {
	if s.Count == (spec.Count{}) {
		return
	}

	of := c.classes[s.class]
	if of == nil {
		of = &classCount{}
		c.classes[s.class] = of
		c.known = append(c.known, s.class)

		for k, l := range c.lines {
			for side, subject := range []spec.Subject{l.Subject, l.Other} {
				hasAge := subject.Age == spec.AnyAge || subject.Age == s.age
				if hasAge && spec.Is(c.r.Graph(), s.component, subject.Type) {
					of.subjects = append(of.subjects, &c.counts[k][side])
				}
			}
		}
	}

	of.serving += sign * s.Serving

	for _, count := range of.subjects {
		count.Serving += sign * s.Serving
		count.Running += sign * s.Running
	}
}

// setInstance replaces the age and the count of the instance in slot i.
func (c *Census) set(i int32, age spec.Age, count spec.Count) {
	if missing := int(c.r.Slots()) - len(c.nodes); missing > 0 {
		c.nodes = append(c.nodes, make([]counted, missing)...)
	}

	c.add(c.nodes[i], -1)
	c.nodes[i] = counted{class{c.r.At(i).Component, age}, count}
	c.add(c.nodes[i], 1)
}

// checkWorsened returns an error for the first invariant that is broken by more than at the previous call. The current
// counts become the base for the next call.
func (c *Census) worse() (err error) {
	for k := range c.lines {
		l := &c.lines[k]
		count := c.counts[k][0]
		n := l.Excess(count, c.counts[k][1])
		switch {
		case n <= c.excess[k] || err != nil || l.Default():
			// The line is no worse, an error is known already, or checkDefaultLines is in charge of the line.
		case l.Kind == spec.AtLeast:
			err = i18n.Errorf("it would break %s, with %d left", l.Cite(), count.Serving)
		default:
			err = i18n.Errorf("it would break %s", l.Cite())
		}

		c.excess[k] = n
	}

	return err
}

// countStopped counts instances as stopped, together with the instances that thereby lose their last exporter.
func (c *Census) stop(list []int32) {
	var lost []string
	for _, i := range list {
		if int(i) >= len(c.nodes) {
			continue
		}

		was := c.nodes[i]
		c.set(i, was.age, spec.Count{})
		if was.Serving > 0 && c.classes[was.class].serving == 0 {
			lost = append(lost, bind.Prefixes(c.definition(was.class))...)
		}
	}

	lost = slices.DeleteFunc(lost, func(prefix string) bool {
		return slices.ContainsFunc(c.known, func(k class) bool {
			return c.classes[k].serving > 0 && slices.Contains(bind.Prefixes(c.definition(k)), prefix)
		})
	})

	needsLost := func(n bind.Need) bool { return !n.Optional && slices.Contains(lost, n.Prefix) }
	for _, k := range c.known {
		if len(lost) == 0 || c.classes[k].serving == 0 {
			continue
		}

		g, component := c.definition(k)
		policy := g.Policy(k.component)
		keepsRunning := policy.Job || policy.OutlivesImports() || g.IsMachine(component)
		if keepsRunning || !slices.ContainsFunc(bind.Needs(g, component), needsLost) {
			continue
		}

		for i := range c.nodes {
			if c.nodes[i].class == k && c.nodes[i].Serving > 0 {
				c.stop(c.r.Subtree(c.r.At(int32(i)).Path, false))
			}
		}
	}
}

// componentOf returns the component that the instances of a class run, and the graph that defines it.
func (c *Census) definition(k class) (*model.Graph, *model.Component) {
	g := c.r.Graph()
	if previous := c.r.previous.Graph; k.age == spec.Old && previous.Component(k.component) != nil {
		g = previous
	}
	return g, g.Component(k.component)
}

// countStarted checks the invariants for the state in which the instances in list serve. Afterwards it counts the
// instances that did not serve before as starting.
func (c *Census) start(list []int32, upgrade bool) error {
	var fresh []int32
	for _, i := range list {
		n := c.r.At(i)
		age := c.r.Age(n.Component, n.Pinned)
		if upgrade && age == spec.Old {
			age = spec.New
		}

		if int(i) >= len(c.nodes) || c.nodes[i].Serving == 0 {
			fresh = append(fresh, i)
		}

		c.set(i, age, serving)
	}

	err := c.worse()

	for _, i := range fresh {
		c.set(i, c.nodes[i].age, starting)
	}

	_ = c.worse() // This only sets the base for the next operation.
	return err
}

// tryOperation counts an operation as begun, and returns an error if it makes an invariant worse. After an error the
// census is of no further use.
func (c *Census) try(op operation.Op) error {
	r := c.r
	switch op := op.(type) {
	case operation.Restart:
		if i, ok := r.Find(op.Path); ok && !r.KeepsExports(i) {
			c.stop(r.turnOf(op))
		}

		if err := c.worse(); err != nil {
			return err
		}

		return c.start(r.turnOf(op), true)

	case operation.Reload:
		return c.start(r.turnOf(op), true)

	case operation.StartAlone:
		if i, ok := r.Find(op.Path); ok {
			return c.start([]int32{i}, op.Upgrade)
		}

	case operation.DeployAndStart:
		return c.start(r.Subtree(op.Path, false), false)

	case operation.Request:
		if op.State == lifecycle.DeployedStarted {
			return c.try(operation.StartAlone{Path: op.Path})
		}
		c.stop(r.Subtree(op.Path, op.State == lifecycle.DeployedStopped))

	case operation.StopAll:
		c.stop(r.Subtree(op.Path, true))

	case operation.UndeployAll:
		c.stop(r.Subtree(op.Path, op.Software))

	case operation.Weigh:
		for _, i := range r.selected(op.Subject) {
			removesWeight := op.Weight == 0 && !op.Reset
			if removesWeight && int(i) < len(c.nodes) && c.nodes[i].Serving > 0 {
				c.set(i, c.nodes[i].age, starting)
			}
		}
	}

	return c.worse()
}

// checkUnreachableNeeded refuses to take an unreachable instance out of service while too few instances serve. Doing so
// would change no count now, but the instance may still be serving, and would stop as soon as its agent is back.
func (c *Census) needsSilent(op operation.Op) error {
	r := c.r
	list := r.turnOf(op)
	if w, ok := op.(operation.Weigh); ok && w.Weight == 0 && !w.Reset {
		list = r.selected(w.Subject)
	} else if request, ok := op.(operation.Request); ok && request.State == lifecycle.DeployedStopped {
		list = r.Subtree(request.Path, true)
	}

	for _, i := range list {
		n := r.At(i)
		if !n.started() || n.Reachable {
			continue
		}

		for k, l := range c.lines {
			tooFewServe := l.Kind == spec.AtLeast && !l.Default() && c.excess[k] > 0
			if tooFewServe && spec.Is(r.Graph(), n.Component, l.Subject.Type) {
				return i18n.Errorf("%s is unreachable, and %s needs it", n.Path, l.Cite())
			}
		}
	}

	return nil
}

// checkDefaultLines refuses to restart or undeploy instances while too few other instances of their component serve. A
// plain stop is not checked, because it is an outage that the plan has shown.
func (c *Census) keepsDefaults(op operation.Op) error {
	var list []int32
	if _, restarts := op.(operation.Restart); restarts {
		list = c.r.turnOf(op)
	} else if request, ok := op.(operation.Request); ok && request.State == lifecycle.NotDeployed {
		list = c.r.Subtree(request.Path, true)
	}

	taken := map[string]int{}
	for _, i := range list {
		if int(i) < len(c.nodes) {
			taken[c.nodes[i].component] += c.nodes[i].Serving
		}
	}

	for _, l := range c.lines {
		component := l.Subject.Type
		if !l.Default() || taken[component] == 0 {
			continue
		}

		if err := c.leavesEnough(l, list); err != nil {
			return err
		}
	}

	return nil
}

// checkEnoughLeft checks a default line for the time during which the instances in without do not serve. The last
// serving instance waits for any other instance of its component. The rest only wait for instances that are starting.
func (c *Census) leavesEnough(l spec.Line, without []int32) error {
	left := 0
	missing := ""
	coming := ""
	for k, s := range c.nodes {
		switch n := c.r.At(int32(k)); {
		case s.component != l.Subject.Type || slices.Contains(without, int32(k)):
			// The instance does not count for the line.
		case s.Serving > 0 && (l.Amount.N > 1 || c.r.HasAnswered(int32(k))):
			left++
		case s.Running > 0 && n.Reachable:
			coming = n.Path
		default:
			missing = n.Path
		}
	}

	if left == 0 {
		coming = cmp.Or(coming, missing)
	}

	if left < l.Amount.N && coming != "" {
		return i18n.Errorf("%s has to serve first", coming)
	}

	return nil
}
