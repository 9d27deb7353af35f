package automation

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/status"
)

// crashLoopTries is the number of consecutive failures after which an instance counts as broken, although it is retried
// endlessly. A service with the default pauses reaches it after half a minute.
const crashLoopTries = 8

// compileScale compiles a rule that scales into a rule whose only command is rule.Scaling.
func compileScale(r rule.Rule) reaction.Rule {
	r.Commands = []rule.Word{{Text: rule.Scaling}}
	return reaction.Rule{Rule: r, Effect: reaction.Scales, Machines: true, Urgent: true}
}

// Reconsider lets the rules that scale decide again after a new value of a quantity or, if quantity is "", after
// another change.
func (x *Engine) Reconsider(quantity string) {
	if len(x.scripts) == 0 {
		return
	}

	rules := x.parsedFiles().rules
	for i := range rules {
		r := &rules[i]
		if r.Scale == nil {
			continue
		}

		afterOtherChange := quantity == "" && x.rules.Accepted[r.Name.Text]
		if quantity == r.Scale.Quantity.Text || afterOtherChange {
			x.rules.Reconsider(r, x.Now)
			x.Host.Mark(Stored | Timed)
		}
	}
}

// scaleInstructions returns the instructions of rule.Scaling, as a command file would have them.
func (x *Engine) scaleInstructions(resize reaction.Resize) (list []instruction) {
	addBulk := func(verb, path string) {
		list = append(list, instruction{
			kind: command.Bulk,
			line: len(list) + 1,
			text: verb + " " + path,
			verb: verb,
			path: path,
		})
	}

	stem := strings.TrimRight(resize.Original, "0123456789")
	for index, copies := 2, 0; copies < resize.Copies; index++ {
		path := stem + strconv.Itoa(index)
		if _, taken := x.Tree.Find(path); taken {
			continue
		}

		copies++

		list = append(list, instruction{
			kind: command.Replicate,
			line: len(list) + 1,
			text: "replicate " + resize.Original + " as " + path[1:],
			path: resize.Original,
			name: path[1:],
		})

		addBulk("deploy and start all", path)
	}

	if resize.Remove != "" {
		addBulk("undeploy all", resize.Remove)
		addBulk("delete", resize.Remove)
	}

	return list
}

// noteAddition tells the limits of a rule that its run has created the instance at path. The component of the innermost
// instance determines what is counted.
func (x *Engine) noteAddition(r *commandRun, path string) {
	name, _ := reaction.SplitKey(r.ruleKey)
	if owner := x.parsedFiles().findRule(name); owner != nil && x.Has.Brakes {
		top, _ := x.Tree.Find(path)
		all := x.Tree.Below(top)
		count := x.Tree.Count(x.Tree.At(all[len(all)-1]).Component, x.Tree.Roots()...)
		x.rules.RecordAddition(owner, path, count, x.rules.Records[r.ruleKey].Last)
	}
}

// Progress returns how far the instance at path and the instances below it have come.
func (x world) Progress(path string) reaction.Progress {
	i, found := x.Tree.Find(path)
	if !found {
		return reaction.Progress{Health: reaction.Leaving}
	}
	return x.worstProgress(x.Tree.Below(i))
}

// worstProgress returns the worst health among some instances, with the latest time at which one of them got that
// health.
func (x world) worstProgress(nodes []int32) (worst reaction.Progress) {
	for _, i := range nodes {
		p := x.healthOf(i)
		isLaterTie := p.Health == worst.Health && p.Since.After(worst.Since)
		if p.Health > worst.Health || isLaterTie {
			worst = p
		}
	}
	return worst
}

// healthOf returns the health of an instance, since when it has that health, and the reason.
func (x world) healthOf(i int32) reaction.Progress {
	n := x.Tree.At(i)

	if x.Tree.Is(i, Serving) {
		return reaction.Progress{Since: n.Since}
	}

	p := reaction.Progress{
		Health: reaction.Stopped,
		Since:  n.Since,
		Reason: i18n.Textf("[[state]]%s is %s", n.Path, n.State),
	}

	if n.Failure != nil {
		p.Reason = i18n.Textf("%s: %s", n.Path, n.Failure)
		if output := n.Failure.Output(); output != "" {
			p.Reason = shortenText(i18n.Textf("%s; %s", p.Reason, output))
		}
	}

	switch {
	case n.Dying:
		p.Health = reaction.Leaving
	case n.Machine && n.State == lifecycle.Problem:
		p.Reason = i18n.Textf("%s does not answer", n.Path)
		p.Health = reaction.Silent
		p.Since = x.deadSince(i)
		if p.Since.IsZero() || x.Restarts { // The machine never counts as dead.
			p.Since = x.Now
		}
	case x.Dead(n.Path):
		p.Reason = i18n.Textf("%s has ended", n.Path)
		p.Health = reaction.Lost
	case n.Failure != nil && n.Failure.Tries >= crashLoopTries && !n.Failure.Next.IsZero():
		p.Health = reaction.Crashing
	case n.Failure != nil && !n.Failure.Next.IsZero():
		p.Health = reaction.Retrying
	case n.State == lifecycle.Unresolved:
		p.Health = reaction.Unresolved
	case !n.State.Stable():
		p.Health = reaction.Starting
	case x.Tree.Is(i, Pending): // Its state may be much older than the request.
		p.Health = reaction.Starting
		p.Since = x.Now
	case n.Failure != nil && n.State != lifecycle.DeployedStarted:
		p.Health = reaction.Failed
	}

	return p
}

// stackOf returns the instances of a component in the subtree of i, together with the instances that they run on and
// the instances that run on them.
func (x *Engine) stackOf(i int32, component string) (nodes []int32) {
	n := x.Tree.At(i)
	if n.Component == component {
		return x.Tree.Below(i)
	}

	for _, child := range n.Children {
		nodes = append(nodes, x.stackOf(child, component)...)
	}

	if nodes != nil {
		nodes = append(nodes, i)
	}

	return nodes
}

// Pool returns the machines of a rule that scales, and the values that they have measured.
func (x world) Pool(r *reaction.Rule) (p reaction.Pool) {
	component := r.Scale.Component.Text
	quantity := r.Scale.Quantity.Text
	source := valueSource(x.parsedFiles().measuring, component, quantity)

	var values aggregate
	membersMeasure := false // It is true if the members measure the quantity themselves.
	for _, root := range x.Tree.Roots() {
		n := x.Tree.At(root)

		stack := x.stackOf(root, component)
		if stack == nil {
			continue
		}

		m := reaction.Member{Progress: x.worstProgress(stack), Path: n.Path, Added: x.Tree.Is(root, Added)}
		for _, i := range x.Tree.Below(root) {
			d := x.Tree.At(i)
			if d.Component == component {
				m.Size++
			}

			if x.needsRepair(i, x.Now) && x.Tree.Is(i, Serving) {
				m.Sick++
			}

			membersMeasure = membersMeasure || d.Component == source

			if d.Component == source && m.Health == reaction.Serving {
				v, at := d.asStarted().latestValue(quantity, x.Now)
				values.add(v, at)
				m.Value += v
			}
		}

		p.Members = append(p.Members, m)

		if p.Original == "" && m.Health != reaction.Leaving {
			p.Original = m.Path
			p.Size = m.Size
		}
	}

	if !membersMeasure {
		values = x.aggregateQuantity(source, quantity, x.Now)
	}

	p.Mean = values.mean
	p.Measured = values.count
	p.Missing = values.missing
	p.At = values.oldest

	return p
}

// Room returns how many of the requested replicas of a machine are allowed, and the limit or invariant that allows no
// more.
func (x world) Room(original string, copies int) (room int, limit i18n.Text) {
	if limits := x.Limits; limits.Limited && limits.Machines-x.Host.MachinesOfRules() < copies {
		copies = max(limits.Machines-x.Host.MachinesOfRules(), 0)
		limit = i18n.Textf("the limit for machines of rules is %d", limits.Machines)
	}

	room, invariant := x.Rollout.Room(original, copies)
	return room, cmp.Or(invariant, limit)
}

// addScaleStatus completes the status of a rule that scales.
func (x world) addScaleStatus(r *reaction.Rule, s *status.RuleStatus) {
	pool, resize := x.rules.Resize(r, x.Now, x)
	s.Events = []string{}
	s.HoldText = resize.Hold.Reason
	s.Until = resize.Hold.Until

	s.Scale = &status.ScaleStatus{
		Component: r.Scale.Component.Text,
		Quantity:  r.Scale.Quantity.Text,
		Target:    r.Scale.Target,
		Min:       r.Scale.Least(x.Now),
		Max:       r.Scale.Max,
		Serving:   pool.Serving(),
		Wanted:    resize.Wanted,
	}

	if pool.Measured > 0 {
		s.Scale.Value = &pool.Mean
	}
}
