package manager

import (
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/manager/schedule"
)

func (c *coder) scripts(l *[]model.Script) {
	list(c, l, func(s *model.Script) {
		c.text(&s.Name)
		c.text(&s.Text)
	})
}

// automation codes the scripts, rules and commands of an application.
func (c *coder) automation(x *automation) {
	c.scripts(&x.scripts)
	c.flags(&x.rules.Frozen, &x.rules.Outage)
	table(c, &x.rules.Accepted, func(on *bool) { c.flags(on) })
	c.time(&x.rules.Needed)
	table(c, &x.rules.Records, c.record)
	list(c, &x.runs, c.run)
	c.texts(&x.dead)
	c.time(&x.looked)
	table(c, &x.jobs.Records, func(r *schedule.Record) {
		c.text(&r.Times)
		c.time(&r.Until)
	})
	table(c, &x.ran, c.time)
	c.alarms(x)
	if c.format >= 4 {
		c.flags(&x.rules.Push.Running)
		c.time(&x.rules.Push.Until)
	}
	if c.format >= 8 {
		table(c, &x.rules.Growth, c.growth)
		table(c, &x.rules.Scaling, c.scaling)
		c.time(&x.rules.Commanded)
		c.texts(&x.rules.Sick)
		c.texts(&x.suspended)
		table(c, &x.holding, c.time)
		c.text(&x.repair.path)
		c.time(&x.repair.begun)
	}
}

func (c *coder) record(r *reaction.Record) {
	for _, t := range []*time.Time{&r.Last, &r.Latest, &r.Since} {
		c.time(t)
	}
	c.word(&r.Event)
	number(c, &r.InRow)
	list(c, &r.Unused, c.occurrence)
	list(c, &r.Recent, c.time)
	c.texts(&r.Touched)
	number(c, &r.Repairs)
	c.text(&r.Asks)
	if c.format >= 4 {
		list(c, &r.Replaced, c.time)
	}
	if c.format >= 8 {
		c.occurrence(&r.Trigger)
	}
}

func (c *coder) growth(g *reaction.Growth) {
	for _, additions := range []*[]reaction.Addition{&g.Pending, &g.Young} {
		list(c, additions, func(a *reaction.Addition) {
			c.text(&a.Path)
			c.time(&a.At)
		})
	}
	c.time(&g.Started)
	c.time(&g.Failed)
	c.time(&g.Latest)
	c.text(&g.Stopped)
	for _, n := range []*int{&g.Failures, &g.Runs, &g.Count, &g.Grown} {
		number(c, n)
	}
	for _, f := range []*float64{&g.First, &g.Before, &g.Change} {
		c.float(f)
	}
}

func (c *coder) scaling(s *reaction.Scaling) {
	c.time(&s.Next)
	list(c, &s.Needs, func(n *reaction.Need) {
		c.time(&n.At)
		c.float(&n.Instances)
	})
	c.time(&s.High)
	number(c, &s.Observed)
	c.text(&s.Alarm)
}

func (c *coder) sample(s *sample) {
	for _, text := range []*string{&s.Path, &s.Event, &s.Quantity, &s.Value, &s.Failure} {
		c.text(text)
	}
	number(c, &s.Check)
	number(c, &s.Every)
	c.flags(&s.Holds)
	for _, t := range []*time.Time{&s.at, &s.said, &s.failing} {
		c.time(t)
	}
}

func (c *coder) occurrence(o *reaction.Occurrence) {
	for _, s := range []*string{&o.Event, &o.Instance, &o.Machine, &o.Info, &o.Value} {
		c.text(s)
	}
	c.time(&o.At)
	if c.format >= 5 {
		c.flags(&o.ByHand, &o.Dead)
	}
}

func (c *coder) run(r *run) {
	for _, s := range []*string{&r.id, &r.command, &r.by, &r.key, &r.asked, &r.job} {
		c.text(s)
	}
	small(c, &r.origin, len(originNames))
	table(c, &r.given, c.text)
	c.flags(&r.replace, &r.below, &r.urgent, &r.follows, &r.committed)
	if c.format >= 5 {
		c.time(&r.fired)
		list(c, &r.causes, c.occurrence)
		number(c, &r.size)
	} else if r.key != "" { // the event of a probe counts when it is reported again
		r.causes = []reaction.Occurrence{{Event: r.given["EVENT_NAME"], Instance: r.given["EVENT_INSTANCE"]}}
	}
	c.time(&r.begun)
	list(c, &r.orders, c.order)
	number(c, &r.next)
	optional(c, &r.carried, c.text)
	c.time(&r.until)
	c.texts(&r.touched)
	number(c, &r.depth)
	list(c, &r.lines, func(o *Outcome) {
		number(c, &o.Line)
		c.text(&o.Text)
		c.flags(&o.Skipped)
		c.text(&o.Error)
	})
	if r.depth > maxDepth {
		return // damaged data could be nested without end
	}
	list(c, &r.inner, c.run)
}

func (c *coder) order(o *order) {
	c.word((*string)(&o.kind))
	number(c, &o.line)
	c.flags(&o.skipped)
	for _, s := range []*string{
		&o.text, &o.verb, &o.path, &o.under, &o.target, &o.status, &o.component, &o.name, &o.file, &o.content, &o.command,
	} {
		c.text(s)
	}
	c.texts(&o.to)
	table(c, &o.given, c.text)
	number(c, &o.lasts)
	c.texts(&o.exists)
}

func (c *coder) limits(l *SetLimits) {
	c.flags(&l.Limited, &l.Lenient)
	number(c, &l.Machines)
}

// operationOnRules codes the operations on commands and rules.
func (c *coder) operationOnRules(p *Op) {
	switch op := (*p).(type) {
	case SetScripts:
		c.scripts(&op.Scripts)
		*p = op
	case RunCommand:
		c.text(&op.Command)
		c.text(&op.By)
		table(c, &op.Given, c.text)
		*p = op
	case SetRule:
		c.text(&op.Name)
		small(c, &op.Do, len(controlNames))
		*p = op
	case SetJob:
		c.text(&op.Name)
		c.flags(&op.Suspend)
		*p = op
	case Raise:
		c.text(&op.Event)
		c.text(&op.Path)
		c.text(&op.Value)
		*p = op
	case SetLimits:
		c.limits(&op)
		*p = op
	}
}
