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
type instanceClass struct {
	component string
	age       spec.Age
}

// countedInstance is what the invariants know about an instance. Its counts are 0 or 1.
type countedInstance struct {
	instanceClass
	spec.Count
}

var (
	servingCount  = spec.Count{Serving: 1, Running: 1}
	startingCount = spec.Count{Running: 1}
)

// Census counts the instances of an application, and tries operations on these counts to see whether they break an
// invariant.
type Census struct {
	run   *Run
	lines []spec.Line
	// instances is indexed by slot.
	instances []countedInstance
	// counts has, for each line, the counts of its Subject and of its Other.
	counts  [][2]spec.Count
	classes map[instanceClass]*classCount
	// knownClasses has the keys of classes, in the order of their insertion.
	knownClasses []instanceClass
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
		run:       r,
		lines:     lines,
		instances: make([]countedInstance, r.Slots()),
		counts:    make([][2]spec.Count, len(lines)),
		classes:   map[instanceClass]*classCount{},
		excess:    make([]int, len(lines)),
	}

	r.Count(func(i int32, age spec.Age, serves, runs bool) {
		var count spec.Count
		if serves {
			count = servingCount
		} else if runs {
			count = startingCount
		}
		c.setInstance(i, age, count)
	})

	c.checkWorsened()
	return c
}

// addToCounts adds an instance to the counts if sign is 1, or subtracts it if sign is -1.
func (c *Census) addToCounts(instance countedInstance, sign int) {
	if instance.Count == (spec.Count{}) {
		return
	}

	classCounts := c.classes[instance.instanceClass]
	if classCounts == nil {
		classCounts = &classCount{}
		c.classes[instance.instanceClass] = classCounts
		c.knownClasses = append(c.knownClasses, instance.instanceClass)

		for k, l := range c.lines {
			for side, subject := range []spec.Subject{l.Subject, l.Other} {
				hasAge := subject.Age == spec.AnyAge || subject.Age == instance.age
				if hasAge && spec.Is(c.run.Graph(), instance.component, subject.Type) {
					classCounts.subjects = append(classCounts.subjects, &c.counts[k][side])
				}
			}
		}
	}

	classCounts.serving += sign * instance.Serving

	for _, count := range classCounts.subjects {
		count.Serving += sign * instance.Serving
		count.Running += sign * instance.Running
	}
}

// setInstance replaces the age and the count of the instance in slot i.
func (c *Census) setInstance(i int32, age spec.Age, count spec.Count) {
	if missing := int(c.run.Slots()) - len(c.instances); missing > 0 {
		c.instances = append(c.instances, make([]countedInstance, missing)...)
	}

	c.addToCounts(c.instances[i], -1)
	c.instances[i] = countedInstance{instanceClass{c.run.At(i).Component, age}, count}
	c.addToCounts(c.instances[i], 1)
}

// checkWorsened returns an error for the first invariant that is broken by more than at the previous call. The current
// counts become the base for the next call.
func (c *Census) checkWorsened() (err error) {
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
func (c *Census) countStopped(list []int32) {
	var lost []string
	for _, i := range list {
		if int(i) >= len(c.instances) {
			continue
		}

		before := c.instances[i]
		c.setInstance(i, before.age, spec.Count{})
		if before.Serving > 0 && c.classes[before.instanceClass].serving == 0 {
			lost = append(lost, bind.Prefixes(c.componentOf(before.instanceClass))...)
		}
	}

	lost = slices.DeleteFunc(lost, func(prefix string) bool {
		return slices.ContainsFunc(c.knownClasses, func(k instanceClass) bool {
			return c.classes[k].serving > 0 && slices.Contains(bind.Prefixes(c.componentOf(k)), prefix)
		})
	})

	needsLost := func(n bind.Need) bool { return !n.Optional && slices.Contains(lost, n.Prefix) }
	for _, k := range c.knownClasses {
		if len(lost) == 0 || c.classes[k].serving == 0 {
			continue
		}

		g, component := c.componentOf(k)
		policy := g.Policy(k.component)
		keepsRunning := policy.Job || policy.OutlivesImports() || g.IsMachine(component)
		if keepsRunning || !slices.ContainsFunc(bind.Needs(g, component), needsLost) {
			continue
		}

		for i := range c.instances {
			if c.instances[i].instanceClass == k && c.instances[i].Serving > 0 {
				c.countStopped(c.run.Subtree(c.run.At(int32(i)).Path, false))
			}
		}
	}
}

// componentOf returns the component that the instances of a class run, and the graph that defines it.
func (c *Census) componentOf(k instanceClass) (*model.Graph, *model.Component) {
	g := c.run.Graph()
	if previous := c.run.previous.Graph; k.age == spec.Old && previous.Component(k.component) != nil {
		g = previous
	}
	return g, g.Component(k.component)
}

// countStarted checks the invariants for the state in which the instances in list serve. Afterwards it counts the
// instances that did not serve before as starting.
func (c *Census) countStarted(list []int32, upgrade bool) error {
	var fresh []int32
	for _, i := range list {
		n := c.run.At(i)
		age := c.run.Age(n.Component, n.Pinned)
		if upgrade && age == spec.Old {
			age = spec.New
		}

		if int(i) >= len(c.instances) || c.instances[i].Serving == 0 {
			fresh = append(fresh, i)
		}

		c.setInstance(i, age, servingCount)
	}

	err := c.checkWorsened()

	for _, i := range fresh {
		c.setInstance(i, c.instances[i].age, startingCount)
	}

	_ = c.checkWorsened() // This only sets the base for the next operation.
	return err
}

// tryOperation counts an operation as begun, and returns an error if it makes an invariant worse. After an error the
// census is of no further use.
func (c *Census) tryOperation(op operation.Op) error {
	r := c.run
	switch op := op.(type) {
	case operation.Restart:
		if i, ok := r.Find(op.Path); ok && !r.KeepsExports(i) {
			c.countStopped(r.instancesUpgradedBy(op))
		}

		if err := c.checkWorsened(); err != nil {
			return err
		}

		return c.countStarted(r.instancesUpgradedBy(op), true)

	case operation.Reload:
		return c.countStarted(r.instancesUpgradedBy(op), true)

	case operation.StartAlone:
		if i, ok := r.Find(op.Path); ok {
			return c.countStarted([]int32{i}, op.Upgrade)
		}

	case operation.DeployAndStart:
		return c.countStarted(r.Subtree(op.Path, false), false)

	case operation.Request:
		if op.State == lifecycle.DeployedStarted {
			return c.tryOperation(operation.StartAlone{Path: op.Path})
		}
		c.countStopped(r.Subtree(op.Path, op.State == lifecycle.DeployedStopped))

	case operation.StopAll:
		c.countStopped(r.Subtree(op.Path, true))

	case operation.UndeployAll:
		c.countStopped(r.Subtree(op.Path, op.Software))

	case operation.Weigh:
		for _, i := range r.selectInstances(op.Subject) {
			removesWeight := op.Weight == 0 && !op.Reset
			if removesWeight && int(i) < len(c.instances) && c.instances[i].Serving > 0 {
				c.setInstance(i, c.instances[i].age, startingCount)
			}
		}
	}

	return c.checkWorsened()
}

// checkUnreachableNeeded refuses to take an unreachable instance out of service while too few instances serve. Doing so
// would change no count now, but the instance may still be serving, and would stop as soon as its agent is back.
func (c *Census) checkUnreachableNeeded(op operation.Op) error {
	r := c.run
	list := r.instancesUpgradedBy(op)
	if w, ok := op.(operation.Weigh); ok && w.Weight == 0 && !w.Reset {
		list = r.selectInstances(w.Subject)
	} else if request, ok := op.(operation.Request); ok && request.State == lifecycle.DeployedStopped {
		list = r.Subtree(request.Path, true)
	}

	for _, i := range list {
		n := r.At(i)
		if !n.isStarted() || n.Reachable {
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
func (c *Census) checkDefaultLines(op operation.Op) error {
	var list []int32
	if _, restarts := op.(operation.Restart); restarts {
		list = c.run.instancesUpgradedBy(op)
	} else if request, ok := op.(operation.Request); ok && request.State == lifecycle.NotDeployed {
		list = c.run.Subtree(request.Path, true)
	}

	removedFromService := map[string]int{}
	for _, i := range list {
		if int(i) < len(c.instances) {
			removedFromService[c.instances[i].component] += c.instances[i].Serving
		}
	}

	for _, l := range c.lines {
		component := l.Subject.Type
		if !l.Default() || removedFromService[component] == 0 {
			continue
		}

		if err := c.checkEnoughLeft(l, list); err != nil {
			return err
		}
	}

	return nil
}

// checkEnoughLeft checks a default line for the time during which the instances in without do not serve. The last
// serving instance waits for any other instance of its component. The rest only wait for instances that are starting.
func (c *Census) checkEnoughLeft(l spec.Line, without []int32) error {
	left := 0
	missingPath := ""
	startingPath := ""
	for k, s := range c.instances {
		switch n := c.run.At(int32(k)); {
		case s.component != l.Subject.Type || slices.Contains(without, int32(k)):
			// The instance does not count for the line.
		case s.Serving > 0 && (l.Amount.N > 1 || c.run.HasAnswered(int32(k))):
			left++
		case s.Running > 0 && n.Reachable:
			startingPath = n.Path
		default:
			missingPath = n.Path
		}
	}

	if left == 0 {
		startingPath = cmp.Or(startingPath, missingPath)
	}

	if left < l.Amount.N && startingPath != "" {
		return i18n.Errorf("%s has to serve first", startingPath)
	}

	return nil
}
