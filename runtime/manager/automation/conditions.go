package automation

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/message"
)

// condition is an event of a rule that refers to all serving instances together.
type condition struct {
	rule.Condition
	text string
	// every is the longest time between two checks of the condition. It is 0 if they use the default interval.
	every time.Duration
}

// dependsOn reports whether the condition depends on the checks of a component with this event or quantity.
func (c *condition) dependsOn(component, event, quantity string) bool {
	if c.Aggregation == rule.All {
		return c.Event == event || c.Event == event+measure.Cleared
	}
	return c.Component == component && c.Quantity == quantity
}

// addCondition records an event of a rule if it is a condition, and returns the time between its checks.
func (p *parsedScripts) addCondition(event string) time.Duration {
	if known := p.findCondition(event); known != nil {
		return known.every
	}

	parsed, ok := rule.ConditionOf(event)
	if !ok {
		return 0
	}

	c := condition{Condition: parsed, text: event}
	for component, checks := range p.checks { // The order does not matter.
		for _, check := range checks {
			if c.dependsOn(component, check.Event, check.Quantity()) {
				c.every = max(c.every, check.Every)
			}
		}
	}

	p.conditions = append(p.conditions, c)
	return c.every
}

// findCondition returns the condition whose text is event, or nil if there is none.
func (p *parsedScripts) findCondition(event string) *condition {
	if k := slices.IndexFunc(p.conditions, func(c condition) bool { return c.text == event }); k >= 0 {
		return &p.conditions[k]
	}
	return nil
}

// lastingCheck returns a check of a component that raises an event for as long as a state lasts, or nil if the
// component has none. A check that deletes its file does not qualify, because it ends that state itself.
func (p *parsedScripts) lastingCheck(component, event string) *measure.Check {
	checks := p.checks[component]
	for k := range checks {
		c := &checks[k]
		raisesEvent := c.Event == event || (c.OnChange && c.Event+measure.Cleared == event)
		if raisesEvent && !c.Gauge && !c.Delete {
			return c
		}
	}

	return nil
}

// countHolding returns for how many checks of an instance an event holds. Agents of earlier releases send no reports,
// so their events hold until they are no longer repeated.
func (x *Engine) countHolding(i int32, event string, now time.Time) (checks int) {
	n := x.Tree.At(i).asStarted()
	return n.countHolding(x.parsedFiles().lastingCheck(n.Component, event), x.parsedFiles(), event, now)
}

// countHolding implements Engine.countHolding. check is the lastingCheck of the event.
func (n *Started) countHolding(check *measure.Check, files *parsedScripts, event string, now time.Time) (checks int) {
	if check == nil {
		return 0
	}

	reported := false
	for k := range n.Readings.samples {
		if s := &n.Readings.samples[k]; s.Event == check.Event && n.isCurrent(s, now) {
			reported = true
			if s.Failure == "" && s.Holds == (event == check.Event) {
				checks++
			}
		}
	}

	at, raised := n.Readings.raised[event]
	isRecent := !at.Before(n.Since) && now.Sub(at) <= max(time.Minute, 3*check.Every)
	stillHolds := check.OnChange || isRecent

	switch {
	case reported:
		return checks
	case event != check.Event: // The event is the end of a condition.
		return 1 - n.countHolding(files.lastingCheck(n.Component, check.Event), files, check.Event, now)
	case raised && stillHolds:
		return 1
	}

	return 0
}

// HandleProbeEvent handles an event that a probe has raised.
func (x *Engine) HandleProbeEvent(machine string, e *message.ProbeEvent) {
	i, found := x.Tree.Find(e.Path)
	files := x.parsedFiles()
	tracksEvents := x.Has.Brakes && len(files.rules) > 0
	if found && tracksEvents && files.lastingCheck(x.Tree.At(i).Component, e.Event) != nil {
		n := x.Tree.At(i)
		raised := map[string]time.Time{e.Event: x.Now}
		for event, at := range n.Readings.raised { // The order does not matter.
			isSuperseded := event == e.Event || (files.onChange[event] && areOpposite(event, e.Event))
			if !isSuperseded {
				raised[event] = at
			}
		}

		if _, known := n.Readings.raised[e.Event]; !known {
			x.Host.Mark(Shown) // The reason why its rules are held back may change.
		}

		n.Readings.raised = raised
		x.Host.Mark(Stored)
		x.rules.RecheckSickComponents(files.rules, world{x})

		if len(n.Readings.samples) == 0 {
			var s sample
			s.Event = strings.TrimSuffix(e.Event, measure.Cleared)
			x.checkConditions(n.Component, s)
		}
	}

	x.dispatchEvent(reaction.Occurrence{
		Event:    e.Event,
		Instance: e.Path,
		Machine:  machine,
		Info:     e.Info,
		Value:    e.Value,
		At:       x.Now,
	})
}

// updateEventsAfterSample ends the event of a check that no longer holds, and raises the conditions that depend on the
// check.
func (x *Engine) updateEventsAfterSample(i int32, s sample) {
	n := x.Tree.At(i)
	if _, raised := n.Readings.raised[s.Event]; raised && x.countHolding(i, s.Event, x.Now) == 0 {
		n.Readings.raised = maps.Clone(n.Readings.raised)
		delete(n.Readings.raised, s.Event)
		x.endEvent(s.Event, n.Path, s)
	}
	x.checkConditions(n.Component, s)
}

// endEvent tells the rules and their queued commands that an event has ended at an instance or, if instance is "",
// everywhere. lastSample is the result that ended it.
func (x *Engine) endEvent(event, instance string, lastSample sample) {
	files := x.parsedFiles()
	if len(files.rulesByEvent[event]) == 0 {
		return
	}

	if lastSample.Failure == "" && !(world{x}).Holding(event) {
		x.rules.RecordRelief(files.rulesByEvent[event])
	}

	x.rules.RecordEventEnded(files.rulesByEvent[event], instance, world{x})
	x.rules.RecheckSickComponents(files.rules, world{x})
	x.endCauses(event, instance)
	x.Host.Mark(Shown)
}

// checkConditions raises or ends the conditions that depend on a check. A condition is raised about once in the period
// of the check, however many instances report, so that rules count it as they count the events of a single probe.
func (x *Engine) checkConditions(component string, s sample) {
	for _, c := range x.parsedFiles().conditions {
		if !c.dependsOn(component, s.Event, s.Quantity) {
			continue
		}

		o, holds := x.evaluateCondition(&c, x.Now)
		last, wasRaised := x.conditionRaisedAt[c.text]
		period := cmp.Or(s.Every, c.every, measure.DefaultEvery)
		value, _ := s.number()
		isUnconfirmed := holds && (s.Failure != "" || (c.OneSuffices() && !c.Holds(value)))

		switch {
		case isUnconfirmed:
		// The condition holds, but this check does not confirm it.
		case holds && x.Now.Sub(last) >= period-period/10: // Messages are not all equally fast.
			if x.conditionRaisedAt == nil {
				x.conditionRaisedAt = map[string]time.Time{}
			}
			x.conditionRaisedAt[c.text] = x.Now
			x.dispatchEvent(o)
		case wasRaised && !holds:
			delete(x.conditionRaisedAt, c.text)
			x.endEvent(c.text, "", s)
		}
	}
}

// evaluateCondition returns the event of a condition, and reports whether the condition holds. The instance of the
// event is the instance with the greatest or least value, or otherwise the instance that has served longest.
func (x *Engine) evaluateCondition(c *condition, now time.Time) (o reaction.Occurrence, holds bool) {
	o = reaction.Occurrence{Event: c.text, At: now}
	isCandidate := func(n Started) bool { return x.parsedFiles().lastingCheck(n.Component, c.Event) != nil }
	if c.Aggregation == rule.All {
		if x.findInstanceWithout(c.Event, now) != "" {
			return o, false
		}
	} else {
		summary := x.aggregateQuantity(c.Component, c.Quantity, now)
		value := c.Select(summary.mean, summary.min, summary.max)
		isIncomplete := summary.missing > 0 && c.Below()
		if summary.count == 0 || isIncomplete || !c.Holds(value) {
			return o, false
		}

		o.Value = strconv.FormatFloat(math.Round(value*1e6)/1e6, 'f', -1, 64)
		o.Info = fmt.Sprintf("%s %s of %s is %s", c.Aggregation, c.Quantity, c.Component, o.Value)

		isCandidate = func(n Started) bool {
			v, at := n.latestValue(c.Quantity, now)
			hasValue := n.Component == c.Component && !at.IsZero()
			return hasValue && (c.Aggregation == rule.Mean || v == value)
		}
	}

	var since time.Time
	for i, n := range x.Tree.Started("") {
		isOldest := o.Instance == "" || n.Since.Before(since)
		if isOldest && x.Tree.Is(i, Serving) && isCandidate(n) {
			o.Instance = x.Tree.At(i).Path
			since = n.Since
		}
	}

	o.Machine = x.machineOf(o.Instance)
	return o, o.Instance != ""
}

// findInstanceWithout returns the path of a serving instance that checks an event, but at which the event does not
// hold. It returns "" if there is none.
func (x *Engine) findInstanceWithout(event string, now time.Time) string {
	for i, n := range x.Tree.Started("") {
		check := x.parsedFiles().lastingCheck(n.Component, event)
		if check != nil && n.countHolding(check, x.parsedFiles(), event, now) == 0 && x.Tree.Is(i, Serving) {
			return x.Tree.At(i).Path
		}
	}
	return ""
}

// Component returns the component of the instance at path, or "" if there is no such instance.
func (x world) Component(path string) string {
	if i, found := x.Tree.Find(path); found {
		return x.Tree.At(i).Component
	}
	return ""
}

// Checks returns for how many checks of an instance an event holds.
func (x world) Checks(path, event string) int {
	if i, found := x.Tree.Find(path); found {
		return x.countHolding(i, event, x.Now)
	}
	return 0
}

// Holding reports whether a condition holds, or an event of a probe holds at any instance.
func (x world) Holding(event string) bool {
	if c := x.parsedFiles().findCondition(event); c != nil {
		_, holds := x.evaluateCondition(c, x.Now)
		return holds
	}

	for _, n := range x.Tree.Started("") {
		if n.countHolding(x.parsedFiles().lastingCheck(n.Component, event), x.parsedFiles(), event, x.Now) > 0 {
			return true
		}
	}

	return false
}
