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

// A plan keeps its invariants if nothing fails. The manager also holds each step of a rollout and each operation of a
// rule against the real states, so that none makes worse what a fault has broken.

// class stands for the instances of a component that have one age.
type class struct {
	component string
	age       spec.Age
}

// counted is what invariants know of an instance. Its counts are 0 or 1.
type counted struct {
	class
	spec.Count
}

var (
	serving  = spec.Count{Serving: 1, Running: 1}
	starting = spec.Count{Running: 1}
)

// Census counts the instances of an application, and tries operations on these numbers.
type Census struct {
	r       *Run
	lines   []spec.Line
	nodes   []counted       // by slot
	counts  [][2]spec.Count // by line: of its subjects
	classes map[class]*classCount
	known   []class // the keys of classes
	excess  []int   // by line, at the last check
}

type classCount struct {
	serving  int
	subjects []*spec.Count
}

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

// add counts an instance, or with the sign -1 no longer.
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
				if (subject.Age == spec.AnyAge || subject.Age == s.age) &&
					spec.Is(c.r.Graph(), s.component, subject.Type) {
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

func (c *Census) set(i int32, age spec.Age, count spec.Count) {
	if missing := int(c.r.Slots()) - len(c.nodes); missing > 0 {
		c.nodes = append(c.nodes, make([]counted, missing)...)
	}

	c.add(c.nodes[i], -1)
	c.nodes[i] = counted{class{c.r.At(i).Component, age}, count}
	c.add(c.nodes[i], 1)
}

// worse returns an error for the first invariant that is broken by more than at the last call.
func (c *Census) worse() (err error) {
	for k := range c.lines {
		l := &c.lines[k]
		count := c.counts[k][0]
		n := l.Excess(count, c.counts[k][1])
		switch {
		case n <= c.excess[k] || err != nil || l.Default():
		case l.Kind == spec.AtLeast:
			err = i18n.Errorf("it would break %s, with %d left", l.Cite(), count.Serving)
		default:
			err = i18n.Errorf("it would break %s", l.Cite())
		}

		c.excess[k] = n
	}

	return err
}

// stop counts instances as stopped, with those that lose their last exporter.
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
		if p := g.Policy(k.component); p.Job || p.OutlivesImports() || g.IsMachine(component) ||
			!slices.ContainsFunc(bind.Needs(g, component), needsLost) {
			continue
		}

		for i := range c.nodes {
			if c.nodes[i].class == k && c.nodes[i].Serving > 0 {
				c.stop(c.r.Subtree(c.r.At(int32(i)).Path, false))
			}
		}
	}
}

// definition returns the component that the instances of a class run, with its graph.
func (c *Census) definition(k class) (*model.Graph, *model.Component) {
	g := c.r.Graph()
	if previous := c.r.previous.Graph; k.age == spec.Old && previous.Component(k.component) != nil {
		g = previous
	}
	return g, g.Component(k.component)
}

// start checks the state in which some instances serve, then counts those that did not as starting.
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

	_ = c.worse() // it is the base for the next operation
	return err
}

// try counts an operation as begun. After an error the census is of no further use.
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
			if op.Weight == 0 && !op.Reset && int(i) < len(c.nodes) && c.nodes[i].Serving > 0 {
				c.set(i, c.nodes[i].age, starting)
			}
		}
	}

	return c.worse()
}

// needsSilent refuses to take an unreachable instance out of service while too few serve. That changes no count now,
// but it may still serve, and would stop as soon as its agent is back.
func (c *Census) needsSilent(op operation.Op) error {
	r := c.r
	list := r.turnOf(op)
	if w, ok := op.(operation.Weigh); ok && w.Weight == 0 && !w.Reset {
		list = r.selected(w.Subject)
	} else if request, ok := op.(operation.Request); ok && request.State == lifecycle.DeployedStopped {
		list = r.Subtree(request.Path, true)
	}

	for _, i := range list {
		for k, l := range c.lines {
			if n := r.At(i); l.Kind == spec.AtLeast && c.excess[k] > 0 && n.started() &&
				!l.Default() && !n.Reachable && spec.Is(r.Graph(), n.Component, l.Subject.Type) {
				return i18n.Errorf("%s is unreachable, and %s needs it", n.Path, l.Cite())
			}
		}
	}

	return nil
}

// keepsDefaults refuses to restart or undeploy instances while too few others of their component serve. A plain stop is
// not checked, because it is an outage that the plan has shown.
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

// leavesEnough checks a default line for the time without some instances. The last serving instance waits for any other
// one; the rest only for those that are on their way.
func (c *Census) leavesEnough(l spec.Line, without []int32) error {
	left := 0
	missing := ""
	coming := ""
	for k, s := range c.nodes {
		switch n := c.r.At(int32(k)); {
		case s.component != l.Subject.Type || slices.Contains(without, int32(k)):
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
