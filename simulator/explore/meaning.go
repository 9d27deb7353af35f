package explore

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/probe"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
)

// side is the low or the high end of the range of a quantity. Its values are -1, 0 and 1, so that the product of two
// sides is positive if they agree.
type side int

const (
	lowSide side = iota - 1
	noSide
	highSide
)

func sideOf(operator string) side {
	switch {
	case strings.HasPrefix(operator, ">"):
		return highSide
	case strings.HasPrefix(operator, "<"):
		return lowSide
	}
	return noSide
}

// The files do not say what a value means, so the meaning is guessed from the names that users gave to the value and
// its events.
var (
	reserveName = regexp.MustCompile(`(?i)free|idle|avail|spare|left|remain|unused|headroom|credit`)
	loadName    = regexp.MustCompile(`(?i)session|user|client|request|rps|qps|conn|cpu|load|queue|backlog|job|task|` +
		`message|waiting|pending|latency|busy|memory|depth`)
	supplyName = regexp.MustCompile(`(?i)consumer|worker|server|replica|node|healthy|ready`)
	ownName    = regexp.MustCompile(`(?i)^(sessions|users|clients|requests|connections|cpu|load)$`)
	relayName  = regexp.MustCompile(`(?i)proxy|balanc|lb|gate|router|front|edge|nginx|apache|queue|broker|mq|kafka|pool`)
	errorName  = regexp.MustCompile(`(?i)error|fail|5xx`)
	busyEvent  = regexp.MustCompile(`(?i)^(busy|overload(ed)?|crowded|slow|hot)$`)
	idleEvent  = regexp.MustCompile(`(?i)^(idle|quiet|calm)$`)
)

// overloadSide guesses at which side of a quantity more instances are needed.
func (q *quantity) overloadSide() side {
	switch name := q.name + " " + q.systemResource(); {
	case reserveName.MatchString(name):
		return lowSide
	case loadName.MatchString(name) && !supplyName.MatchString(name):
		return highSide
	}

	for _, c := range q.checks {
		if busyEvent.MatchString(c.Event) {
			return sideOf(c.Operator)
		} else if idleEvent.MatchString(c.Event) {
			return -sideOf(c.Operator)
		}
	}

	return noSide
}

// systemResource returns what the "system" handler measures for this quantity, such as cpu. It returns "" for other
// handlers.
func (q *quantity) systemResource() string {
	if c := q.checks[0]; c.Handler == "system" {
		name, _, _ := strings.Cut(c.Source, " ")
		return name
	}
	return ""
}

func (q *quantity) isPercentage() bool {
	return q.systemResource() != "" && q.systemResource() != "load"
}

// hasMixedSources reports whether checks of different sources share the name of the quantity, so that no story can tell
// them apart.
func (q *quantity) hasMixedSources() bool {
	return slices.ContainsFunc(q.checks, func(c probe.Check) bool { return c.Source != q.checks[0].Source })
}

// isAliasOf reports whether two quantities are names for the same value.
func (q *quantity) isAliasOf(o *quantity) bool {
	a := q.checks[0]
	b := o.checks[0]
	return q == o ||
		(q.component == o.component && a.Source == b.Source && (a.Name == b.Name || q.systemResource() != ""))
}

// healthyValue returns the value that the quantity has at a healthy instance, if that follows from its handler or its
// name.
func (q *quantity) healthyValue() (value float64, known bool) {
	switch c := q.checks[0]; c.Handler + " " + c.Name {
	case "rest status": // a check may name another code as the right one
		for _, c := range q.checks {
			if code, _ := c.Threshold(); c.Operator == "!=" && code < 500 {
				return code, true
			}
		}
		return 200, true
	case "tcp connects", "process alive", "docker " + measure.Running:
		return 1, true
	case "tcp refuses", "process dead":
		return 0, true
	}

	return 0, errorName.MatchString(q.name) && !reserveName.MatchString(q.name)
}

// trigger is a condition on a quantity that raises an event.
type trigger struct {
	*quantity
	check probe.Check
}

func (t trigger) side() side { return sideOf(t.check.Operator) }

// isRaisedBy reports whether a load meets the condition of the trigger.
func (t trigger) isRaisedBy(l scenario.Load) bool {
	watch := probe.Watch{Check: t.check}
	m := probe.Number("", l.Value)
	if l.Text != "" {
		m = probe.Text("", l.Text)
	}

	watch.Step(simulator.Epoch, m)
	return !watch.Since.IsZero()
}

func (q *quantity) probeFile() string { return "probes/" + q.component + ".measures" }

// triggersOf returns the triggers that can raise an event.
func (s *subject) triggersOf(event string) (list []trigger) {
	condition, _ := rule.ConditionOf(event)
	for _, q := range s.quantities {
		if condition.Component == q.component && condition.Quantity == q.name {
			var c measure.Check
			c.Comparison = measure.Comparison{Operator: condition.Operator, Value: formatNumber(condition.Threshold)}
			list = append(list, trigger{q, probe.New(c, 0)})
		}

		for _, c := range q.checks {
			if !c.Gauge && (c.Event == event || c.Event == condition.Event) {
				list = append(list, trigger{q, c})
			}
		}
	}

	return list
}

// ruleCause holds the triggers of a rule's events, and the loads that make the rule run.
type ruleCause struct {
	triggers      []trigger
	loads         []scenario.Load // one for each quantity
	contradictory bool            // no possible value fulfils all triggers of a quantity
}

func (c ruleCause) episode() episode { return joinEpisodes(loadStory(c.loads...).episodes...) }

// causeOf returns the loads that raise the events of a rule. ok is false if no story can set them.
func (s *subject) causeOf(r ruleInfo) (c ruleCause, ok bool) {
	for _, e := range r.Events {
		list := s.triggersOf(e.Text)
		if len(list) == 0 {
			return c, false
		}

		for _, t := range list { // if an event has several checks, any one is enough
			if t == list[slices.IndexFunc(list, func(o trigger) bool { return o.quantity == t.quantity })] {
				c.triggers = append(c.triggers, t)
			}
		}

		if r.Any {
			break
		}
	}

	for _, t := range c.triggers {
		other := func(o trigger) bool { return o.quantity != t.quantity }
		l, found := loadForTriggers(slices.DeleteFunc(slices.Clone(c.triggers), other))
		if t.hasMixedSources() || !fitsInScenario(l) {
			return c, false
		}
		c.loads = appendUnique(c.loads, l)
		c.contradictory = c.contradictory || !found
	}

	return c, len(c.loads) > 0
}

// loadForTriggers returns a load that meets all the given triggers, which belong to one quantity. If there is none, it
// returns the best load for the first trigger, and false.
func loadForTriggers(all []trigger) (l scenario.Load, found bool) {
	q := all[0].quantity
	var candidates []scenario.Load
	if len(q.thresholds()) > 0 {
		for _, value := range q.distinctLevels(1) {
			candidates = append(candidates, q.load(value))
		}
	}

	for _, t := range slices.Backward(all) {
		threshold, _ := t.check.Threshold()
		l = q.raisingLoad(t.check)
		if t.side() != noSide {
			l.Text = ""
		}
		candidates = append(candidates, q.load(threshold+float64(t.side())*threshold/100), l)
	}

	for _, l = range candidates {
		if q.isPercentage() {
			l.Value = min(l.Value, 100)
		}

		l.Value = roundToDigits(l.Value, 6)

		if !slices.ContainsFunc(all, func(t trigger) bool { return !t.isRaisedBy(l) }) {
			return l, true
		}
	}

	return l, false
}
