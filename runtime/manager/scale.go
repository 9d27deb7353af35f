package manager

import (
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/reaction"
)

// crashLoop is the number of failures in a row after which an instance is broken, although it is tried without end. A
// service with the default pauses reaches it after half a minute.
const crashLoop = 8

// compileScale returns a rule that scales as one whose only command is rule.Scaling.
func compileScale(r rule.Rule) reaction.Rule {
	r.Commands = []rule.Word{{Text: rule.Scaling}}
	return reaction.Rule{Rule: r, Effect: reaction.Scales, Machines: true, Urgent: true}
}

// reconsider lets the rules that scale decide again: after a value of a quantity, or with "" after another change.
func (m *Manager) reconsider(a *app, quantity string) {
	if a == nil || len(a.auto.scripts) == 0 {
		return
	}
	rules := a.auto.files().rules
	for i := range rules {
		r := &rules[i]
		if r.Scale != nil && (quantity == r.Scale.Quantity.Text || quantity == "" && a.auto.rules.Accepted[r.Name.Text]) {
			a.auto.rules.Reconsider(r, m.now)
			m.dirty, m.rewake = true, true
		}
	}
}

// scaleOrders returns the instructions of rule.Scaling, as a command file would have them.
func (a *app) scaleOrders(z reaction.Resize) (list []order) {
	bulk := func(verb, path string) {
		list = append(list, order{kind: command.Bulk, line: len(list) + 1, text: verb + " " + path, verb: verb, path: path})
	}
	stem := strings.TrimRight(z.Original, "0123456789")
	for index, copies := 2, 0; copies < z.Copies; index++ {
		path := stem + strconv.Itoa(index)
		if _, taken := a.paths[path]; taken {
			continue
		}
		copies++
		list = append(list, order{
			kind: command.Replicate, line: len(list) + 1, text: "replicate " + z.Original + " as " + path[1:],
			path: z.Original, name: path[1:],
		})
		bulk("deploy and start all", path)
	}
	if z.Remove != "" {
		bulk("undeploy all", z.Remove)
		bulk("delete", z.Remove)
	}
	return list
}

// noteAddition tells the brakes of a rule what its run has created. The innermost instance says of which kind that is.
func (m *Manager) noteAddition(a *app, r *run, path string) {
	name, _ := reaction.Split(r.key)
	if of := a.auto.files().rule(name); of != nil && m.settings.since(formatBrakes) {
		all := a.below(a.paths[path])
		count := a.count(a.nodes[all[len(all)-1]].decl.Component, a.roots...)
		a.auto.rules.Added(of, path, count, a.auto.rules.Records[r.key].Last)
	}
}

func (w world) Progress(path string) reaction.Progress {
	i, there := w.a.paths[path]
	if !there {
		return reaction.Progress{Health: reaction.Leaving}
	}
	return w.progress(w.a.below(i))
}

// progress returns the worst health among some instances, since the last of them has it.
func (w world) progress(nodes []int32) (worst reaction.Progress) {
	for _, i := range nodes {
		if p := w.health(i); p.Health > worst.Health || p.Health == worst.Health && p.Since.After(worst.Since) {
			worst = p
		}
	}
	return worst
}

func (w world) health(i int32) reaction.Progress {
	a, n := w.a, &w.a.nodes[i]
	if a.serves(i) {
		return reaction.Progress{Since: n.since}
	}
	p := reaction.Progress{Health: reaction.Stopped, Since: n.since, Reason: i18n.Textf("%s is %s", n.path, n.state)}
	if n.failure != nil {
		p.Reason = i18n.Textf("%s: %s", n.path, n.failure)
		if output := n.failure.Output(); output != "" {
			p.Reason = shortened(i18n.Textf("%s; %s", p.Reason, output))
		}
	}
	switch {
	case n.dying:
		p.Health = reaction.Leaving
	case n.machine && n.state == lifecycle.Problem:
		p.Health, p.Reason = reaction.Silent, i18n.Textf("%s does not answer", n.path)
		if p.Since = w.m.deadSince(a, i); p.Since.IsZero() || w.m.settings.restarts { // it never counts as dead
			p.Since = w.m.now
		}
	case slices.Contains(a.auto.dead, n.path):
		p.Health, p.Reason = reaction.Lost, i18n.Textf("%s has ended", n.path)
	case n.failure != nil && n.failure.Tries >= crashLoop && !n.failure.Next.IsZero():
		p.Health = reaction.Crashing
	case n.failure != nil && !n.failure.Next.IsZero():
		p.Health = reaction.Retrying
	case n.state == lifecycle.Unresolved:
		p.Health = reaction.Unresolved
	case !n.state.Stable():
		p.Health = reaction.Starting
	case a.isPending(i): // its state may be much older than the request
		p.Health, p.Since = reaction.Starting, w.m.now
	case n.failure != nil && n.state != lifecycle.DeployedStarted:
		p.Health = reaction.Failed
	}
	return p
}

// stack returns the instances of a component below a node, with those that they run on and those that run on them.
func (a *app) stack(i int32, component string) (nodes []int32) {
	if a.nodes[i].decl.Component == component {
		return a.below(i)
	}
	for _, child := range a.nodes[i].children {
		nodes = append(nodes, a.stack(child, component)...)
	}
	if nodes != nil {
		nodes = append(nodes, i)
	}
	return nodes
}

func (w world) Pool(r *reaction.Rule) (p reaction.Pool) {
	a, component, quantity := w.a, r.Scale.Component.Text, r.Scale.Quantity.Text
	source := valueSource(a.auto.files().measuring, component, quantity)
	var values aggregate
	own := false // the members measure the quantity themselves
	for _, root := range a.roots {
		n, stack := &a.nodes[root], a.stack(root, component)
		if stack == nil {
			continue
		}
		m := reaction.Member{Progress: w.progress(stack), Path: n.path, Added: n.decl.Data[ByRule] != "" && !n.surge}
		for _, i := range a.below(root) {
			d := &a.nodes[i]
			if d.decl.Component == component {
				m.Size++
			}
			if a.serves(i) && a.sick(i, w.m.now) {
				m.Sick++
			}
			if own = own || d.decl.Component == source; d.decl.Component == source && m.Health == reaction.Serving {
				v, at := d.value(quantity, w.m.now)
				values.add(v, at)
				m.Value += v
			}
		}
		if p.Members = append(p.Members, m); p.Original == "" && m.Health != reaction.Leaving {
			p.Original, p.Size = m.Path, m.Size
		}
	}
	if !own {
		values = a.aggregate(source, quantity, w.m.now)
	}
	p.Mean, p.Measured, p.Missing, p.At = values.mean, values.count, values.missing, values.oldest
	return p
}

func (w world) Room(original string, copies int) (room int, limit i18n.Text) {
	if limits := w.m.limits; limits.Limited && limits.Machines-w.m.machinesOfRules() < copies {
		copies = max(limits.Machines-w.m.machinesOfRules(), 0)
		limit = i18n.Textf("the limit for machines of rules is %d", limits.Machines)
	}
	c := w.m.rolling(w.a).CensusForRule(w.a.auto.files().invariants, "")
	for ; room < copies; room++ {
		if err := c.Try(Replicate{Path: original}); err != nil {
			return room, i18n.FromError(err)
		}
	}
	return room, limit
}

func (w world) Keeps(path string) i18n.Text {
	if err := w.m.rolling(w.a).CensusForRule(w.a.auto.files().invariants, "").Try(Remove{Path: path}); err != nil {
		return i18n.FromError(err)
	}
	return ""
}

// scaleStatus completes the status of a rule that scales.
func (w world) scaleStatus(r *reaction.Rule, s *RuleStatus) {
	pool, z := w.a.auto.rules.Resize(r, w.m.now, w)
	s.Events, s.HoldText, s.Until = []string{}, z.Hold.Reason, z.Hold.Until
	s.Scale = &ScaleStatus{
		Component: r.Scale.Component.Text, Quantity: r.Scale.Quantity.Text, Target: r.Scale.Target,
		Min: r.Scale.Least(w.m.now), Max: r.Scale.Max, Serving: pool.Serving(), Wanted: z.Wanted,
	}
	if pool.Measured > 0 {
		s.Scale.Value = &pool.Mean
	}
}
