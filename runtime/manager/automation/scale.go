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

// crashLoop is the number of failures in a row after which an instance is broken, although it is tried without end. A
// service with the default pauses reaches it after half a minute.
const crashLoop = 8

// compileScale returns a rule that scales as one whose only command is rule.Scaling.
func compileScale(r rule.Rule) reaction.Rule {
	r.Commands = []rule.Word{{Text: rule.Scaling}}
	return reaction.Rule{Rule: r, Effect: reaction.Scales, Machines: true, Urgent: true}
}

// Reconsider lets the rules that scale decide again: after a value of a quantity, or with "" after another change.
func (x *Engine) Reconsider(quantity string) {
	if len(x.scripts) == 0 {
		return
	}

	rules := x.files().rules
	for i := range rules {
		r := &rules[i]
		if r.Scale != nil && (quantity == r.Scale.Quantity.Text || (quantity == "" && x.rules.Accepted[r.Name.Text])) {
			x.rules.Reconsider(r, x.Now)
			x.Host.Mark(Stored | Timed)
		}
	}
}

// scaleOrders returns the instructions of rule.Scaling, as a command file would have them.
func (x *Engine) scaleOrders(z reaction.Resize) (list []order) {
	bulk := func(verb, path string) {
		list = append(list, order{
			kind: command.Bulk,
			line: len(list) + 1,
			text: verb + " " + path,
			verb: verb,
			path: path,
		})
	}

	stem := strings.TrimRight(z.Original, "0123456789")
	for index, copies := 2, 0; copies < z.Copies; index++ {
		path := stem + strconv.Itoa(index)
		if _, taken := x.Tree.Find(path); taken {
			continue
		}

		copies++

		list = append(list, order{
			kind: command.Replicate,
			line: len(list) + 1,
			text: "replicate " + z.Original + " as " + path[1:],
			path: z.Original,
			name: path[1:],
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
func (x *Engine) noteAddition(r *run, path string) {
	name, _ := reaction.Split(r.key)
	if of := x.files().rule(name); of != nil && x.Has.Brakes {
		top, _ := x.Tree.Find(path)
		all := x.Tree.Below(top)
		count := x.Tree.Count(x.Tree.At(all[len(all)-1]).Component, x.Tree.Roots()...)
		x.rules.Added(of, path, count, x.rules.Records[r.key].Last)
	}
}

func (x world) Progress(path string) reaction.Progress {
	i, there := x.Tree.Find(path)
	if !there {
		return reaction.Progress{Health: reaction.Leaving}
	}
	return x.progress(x.Tree.Below(i))
}

// progress returns the worst health among some instances, since the last of them has it.
func (x world) progress(nodes []int32) (worst reaction.Progress) {
	for _, i := range nodes {
		if p := x.health(i); p.Health > worst.Health || (p.Health == worst.Health && p.Since.After(worst.Since)) {
			worst = p
		}
	}
	return worst
}

func (x world) health(i int32) reaction.Progress {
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
			p.Reason = shortened(i18n.Textf("%s; %s", p.Reason, output))
		}
	}

	switch {
	case n.Dying:
		p.Health = reaction.Leaving
	case n.Machine && n.State == lifecycle.Problem:
		p.Reason = i18n.Textf("%s does not answer", n.Path)
		p.Health = reaction.Silent
		p.Since = x.deadSince(i)
		if p.Since.IsZero() || x.Restarts { // it never counts as dead
			p.Since = x.Now
		}
	case x.Dead(n.Path):
		p.Reason = i18n.Textf("%s has ended", n.Path)
		p.Health = reaction.Lost
	case n.Failure != nil && n.Failure.Tries >= crashLoop && !n.Failure.Next.IsZero():
		p.Health = reaction.Crashing
	case n.Failure != nil && !n.Failure.Next.IsZero():
		p.Health = reaction.Retrying
	case n.State == lifecycle.Unresolved:
		p.Health = reaction.Unresolved
	case !n.State.Stable():
		p.Health = reaction.Starting
	case x.Tree.Is(i, Pending): // its state may be much older than the request
		p.Health = reaction.Starting
		p.Since = x.Now
	case n.Failure != nil && n.State != lifecycle.DeployedStarted:
		p.Health = reaction.Failed
	}

	return p
}

// stack returns the instances of a component below a node, with those that they run on and those that run on them.
func (x *Engine) stack(i int32, component string) (nodes []int32) {
	n := x.Tree.At(i)
	if n.Component == component {
		return x.Tree.Below(i)
	}

	for _, child := range n.Children {
		nodes = append(nodes, x.stack(child, component)...)
	}

	if nodes != nil {
		nodes = append(nodes, i)
	}

	return nodes
}

func (x world) Pool(r *reaction.Rule) (p reaction.Pool) {
	component := r.Scale.Component.Text

	quantity := r.Scale.Quantity.Text
	source := valueSource(x.files().measuring, component, quantity)
	var values aggregate
	own := false // the members measure the quantity themselves
	for _, root := range x.Tree.Roots() {
		n := x.Tree.At(root)

		stack := x.stack(root, component)
		if stack == nil {
			continue
		}

		m := reaction.Member{Progress: x.progress(stack), Path: n.Path, Added: x.Tree.Is(root, Added)}
		for _, i := range x.Tree.Below(root) {
			d := x.Tree.At(i)
			if d.Component == component {
				m.Size++
			}

			if x.sick(i, x.Now) && x.Tree.Is(i, Serving) {
				m.Sick++
			}

			own = own || d.Component == source

			if d.Component == source && m.Health == reaction.Serving {
				v, at := d.probed().value(quantity, x.Now)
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

	if !own {
		values = x.aggregate(source, quantity, x.Now)
	}

	p.Mean = values.mean
	p.Measured = values.count
	p.Missing = values.missing
	p.At = values.oldest

	return p
}

func (x world) Room(original string, copies int) (room int, limit i18n.Text) {
	if limits := x.Limits; limits.Limited && limits.Machines-x.Host.MachinesOfRules() < copies {
		copies = max(limits.Machines-x.Host.MachinesOfRules(), 0)
		limit = i18n.Textf("the limit for machines of rules is %d", limits.Machines)
	}
	room, invariant := x.Rollout.Room(original, copies)
	return room, cmp.Or(invariant, limit)
}

// scaleStatus completes the status of a rule that scales.
func (x world) scaleStatus(r *reaction.Rule, s *status.RuleStatus) {
	pool, z := x.rules.Resize(r, x.Now, x)
	s.Events = []string{}
	s.HoldText = z.Hold.Reason
	s.Until = z.Hold.Until

	s.Scale = &status.ScaleStatus{
		Component: r.Scale.Component.Text,
		Quantity:  r.Scale.Quantity.Text,
		Target:    r.Scale.Target,
		Min:       r.Scale.Least(x.Now),
		Max:       r.Scale.Max,
		Serving:   pool.Serving(),
		Wanted:    z.Wanted,
	}

	if pool.Measured > 0 {
		s.Scale.Value = &pool.Mean
	}
}
