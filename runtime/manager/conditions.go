package manager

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
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/reaction"
)

// condition is an event of a rule that is about all serving instances.
type condition struct {
	rule.Condition
	text  string
	every time.Duration // the longest time between two of its checks; 0 if they have the default
}

// uses reports whether a condition depends on the checks of a component with this event or quantity.
func (c *condition) uses(component, event, quantity string) bool {
	if c.Aggregation == rule.All {
		return c.Event == event || c.Event == event+measure.Cleared
	}
	return c.Component == component && c.Quantity == quantity
}

// addCondition records an event of a rule if it is a condition, and returns the time between its checks.
func (p *scripts) addCondition(event string) time.Duration {
	if known := p.condition(event); known != nil {
		return known.every
	}
	parsed, ok := rule.ConditionOf(event)
	if !ok {
		return 0
	}
	c := condition{Condition: parsed, text: event}
	for component, checks := range p.checks { // the order does not matter
		for _, check := range checks {
			if c.uses(component, check.Event, check.Quantity()) {
				c.every = max(c.every, check.Every)
			}
		}
	}
	p.conditions = append(p.conditions, c)
	return c.every
}

func (p *scripts) condition(event string) *condition {
	if k := slices.IndexFunc(p.conditions, func(c condition) bool { return c.text == event }); k >= 0 {
		return &p.conditions[k]
	}
	return nil
}

// lastingCheck returns a check of a component that raises an event for as long as a state lasts; nil if it has none.
// A check that deletes its file is not one, because it ends that state itself.
func (p *scripts) lastingCheck(component, event string) *measure.Check {
	checks := p.checks[component]
	for k := range checks {
		if c := &checks[k]; !c.Gauge && !c.Delete && (c.Event == event || c.OnChange && c.Event+measure.Cleared == event) {
			return c
		}
	}
	return nil
}

// holding returns for how many checks of an instance an event holds. Agents of earlier releases send no reports, so
// their events hold until they are not repeated.
func (a *app) holding(i int32, event string, now time.Time) (checks int) {
	n, files := &a.nodes[i], a.auto.files()
	if n.state != lifecycle.DeployedStarted {
		return 0
	}
	check := files.lastingCheck(n.decl.Component, event)
	if check == nil {
		return 0
	}
	reported := false
	for k := range n.samples {
		if s := &n.samples[k]; s.Event == check.Event && n.current(s, now) {
			if reported = true; s.Failure == "" && s.Holds == (event == check.Event) {
				checks++
			}
		}
	}
	at, raised := n.raised[event]
	switch {
	case reported:
		return checks
	case event != check.Event: // the end of a condition
		return 1 - a.holding(i, check.Event, now)
	case raised && (check.OnChange || !at.Before(n.since) && now.Sub(at) <= max(time.Minute, 3*check.Every)):
		return 1
	}
	return 0
}

// probed takes the event of a probe.
func (m *Manager) probed(a *app, e Probed) {
	i, there := a.paths[e.Path]
	files := a.auto.files()
	if there && m.settings.since(formatBrakes) && len(files.rules) > 0 &&
		files.lastingCheck(a.nodes[i].decl.Component, e.Event) != nil {
		n := &a.nodes[i]
		raised := map[string]time.Time{e.Event: m.now}
		for event, at := range n.raised { // the order does not matter
			if event != e.Event && !(files.onChange[event] && opposite(event, e.Event)) {
				raised[event] = at
			}
		}
		if _, known := n.raised[e.Event]; !known {
			m.touch(a) // what holds its rules may change
		}
		n.raised, m.dirty = raised, true
		a.auto.rules.Recover(files.rules, world{m, a})
		if len(n.samples) == 0 {
			var s sample
			s.Event = strings.TrimSuffix(e.Event, measure.Cleared)
			m.checkConditions(a, n.decl.Component, s)
		}
	}
	m.occur(a, reaction.Occurrence{
		Event: e.Event, Instance: e.Path, Machine: e.Machine, Info: e.Info, Value: e.Value, At: m.now,
	})
}

// followSample ends the event of a check that does not hold any more, and raises the conditions that depend on it.
func (m *Manager) followSample(a *app, i int32, s sample) {
	n := &a.nodes[i]
	if _, raised := n.raised[s.Event]; raised && a.holding(i, s.Event, m.now) == 0 {
		n.raised = maps.Clone(n.raised)
		delete(n.raised, s.Event)
		m.endEvent(a, s.Event, n.path, s)
	}
	m.checkConditions(a, n.decl.Component, s)
}

// endEvent tells rules and their queued commands that an event has ended at an instance, or with "" at all.
func (m *Manager) endEvent(a *app, event, instance string, by sample) {
	files := a.auto.files()
	if len(files.waiting[event]) == 0 {
		return
	}
	if by.Failure == "" && !(world{m, a}).Holding(event) {
		a.auto.rules.Relieved(files.waiting[event])
	}
	a.auto.rules.Ended(files.waiting[event], instance, world{m, a})
	a.auto.rules.Recover(files.rules, world{m, a})
	a.auto.endCauses(event, instance)
	m.touch(a)
}

// checkConditions raises or ends the conditions that depend on a check. They are raised about once in its period,
// however many instances report, so that rules count them as they count the events of one probe.
func (m *Manager) checkConditions(a *app, component string, s sample) {
	for _, c := range a.auto.files().conditions {
		if !c.uses(component, s.Event, s.Quantity) {
			continue
		}
		o, holds := a.evaluate(&c, m.now)
		last, held := a.auto.holding[c.text]
		period := cmp.Or(s.Every, c.every, measure.DefaultEvery)
		switch own, _ := s.number(); {
		case holds && (s.Failure != "" || c.OneSuffices() && !c.Holds(own)): // this check does not confirm it
		case holds && m.now.Sub(last) >= period-period/10: // messages are not equally fast
			if a.auto.holding == nil {
				a.auto.holding = map[string]time.Time{}
			}
			a.auto.holding[c.text] = m.now
			m.occur(a, o)
		case held && !holds:
			delete(a.auto.holding, c.text)
			m.endEvent(a, c.text, "", s)
		}
	}
}

// evaluate returns the event of a condition, and whether it holds. Its instance is the one with the greatest or least
// value, otherwise the one that has served longest.
func (a *app) evaluate(c *condition, now time.Time) (o reaction.Occurrence, holds bool) {
	o = reaction.Occurrence{Event: c.text, At: now}
	counts := func(n *node) bool { return a.auto.files().lastingCheck(n.decl.Component, c.Event) != nil }
	if c.Aggregation == rule.All {
		if a.without(c.Event, now) != "" {
			return o, false
		}
	} else {
		g := a.aggregate(c.Component, c.Quantity, now)
		value := c.Select(g.mean, g.min, g.max)
		if g.count == 0 || g.missing > 0 && c.Below() || !c.Holds(value) {
			return o, false
		}
		o.Value = strconv.FormatFloat(math.Round(value*1e6)/1e6, 'f', -1, 64)
		o.Info = fmt.Sprintf("%s %s of %s is %s", c.Aggregation, c.Quantity, c.Component, o.Value)
		counts = func(n *node) bool {
			v, at := n.value(c.Quantity, now)
			return n.decl.Component == c.Component && !at.IsZero() && (c.Aggregation == rule.Mean || v == value)
		}
	}
	var since time.Time
	for i := range a.nodes {
		if n := &a.nodes[i]; a.serves(int32(i)) && (o.Instance == "" || n.since.Before(since)) && counts(n) {
			o.Instance, since = n.path, n.since
		}
	}
	o.Machine = a.machineOf(o.Instance)
	return o, o.Instance != ""
}

// without returns a serving instance that checks an event and at which it does not hold; "" if there is none.
func (a *app) without(event string, now time.Time) string {
	for i := range int32(len(a.nodes)) {
		if n := &a.nodes[i]; a.serves(i) && a.auto.files().lastingCheck(n.decl.Component, event) != nil &&
			a.holding(i, event, now) == 0 {
			return n.path
		}
	}
	return ""
}

func (w world) Component(path string) string {
	if i, there := w.a.paths[path]; there {
		return w.a.nodes[i].decl.Component
	}
	return ""
}

func (w world) Checks(path, event string) int {
	if i, there := w.a.paths[path]; there {
		return w.a.holding(i, event, w.m.now)
	}
	return 0
}

func (w world) Holding(event string) bool {
	if c := w.a.auto.files().condition(event); c != nil {
		_, holds := w.a.evaluate(c, w.m.now)
		return holds
	}
	for i := range int32(len(w.a.nodes)) {
		if w.a.holding(i, event, w.m.now) > 0 {
			return true
		}
	}
	return false
}
