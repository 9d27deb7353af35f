package automation

import (
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager/codec"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/manager/schedule"
	"github.com/roboconf/workbench/runtime/status"
)

// coder encodes or decodes the parts of a State.
type coder struct{ *codec.Coder }

// CodeScripts encodes or decodes a list of scripts.
func CodeScripts(c *codec.Coder, l *[]model.Script) {
	codec.List(c, l, func(s *model.Script) {
		c.Text(&s.Name)
		c.Text(&s.Text)
	})
}

// Code encodes or decodes the readings.
func (r *Readings) Code(c *codec.Coder) {
	codec.List(c, &r.samples, coder{c}.sample)
	codec.Table(c, &r.raised, c.Time)
}

// Code encodes or decodes the state.
func (x *State) Code(with *codec.Coder) {
	c := coder{with}
	CodeScripts(c.Coder, &x.scripts)
	c.Flags(&x.rules.Frozen, &x.rules.Outage)
	codec.Table(c.Coder, &x.rules.Accepted, func(on *bool) { c.Flags(on) })
	c.Time(&x.rules.Needed)
	codec.Table(c.Coder, &x.rules.Records, c.record)
	codec.List(c.Coder, &x.runs, c.run)
	c.Texts(&x.dead)
	c.Time(&x.looked)

	codec.Table(c.Coder, &x.jobs.Records, func(r *schedule.Record) {
		c.Text(&r.Times)
		c.Time(&r.Until)
	})

	codec.Table(c.Coder, &x.ran, c.Time)
	c.alarms(x)

	if c.Format >= 4 {
		c.Flags(&x.rules.Push.Running)
		c.Time(&x.rules.Push.Until)
	}

	if c.Format >= 8 {
		codec.Table(c.Coder, &x.rules.Growth, c.growth)
		codec.Table(c.Coder, &x.rules.Scaling, c.scaling)
		c.Time(&x.rules.Commanded)
		c.Texts(&x.rules.Sick)
		c.Texts(&x.suspended)
		codec.Table(c.Coder, &x.held, c.Time)
		c.Text(&x.repair.path)
		c.Time(&x.repair.begun)
	}
}

func (c coder) record(r *reaction.Record) {
	for _, t := range []*time.Time{&r.Last, &r.Latest, &r.Since} {
		c.Time(t)
	}

	c.Word(&r.Event)
	codec.Number(c.Coder, &r.InRow)
	codec.List(c.Coder, &r.Unused, c.occurrence)
	codec.List(c.Coder, &r.Recent, c.Time)
	c.Texts(&r.Touched)
	codec.Number(c.Coder, &r.Repairs)
	c.Sentence(&r.Asks)

	if c.Format >= 4 {
		codec.List(c.Coder, &r.Replaced, c.Time)
	}
	if c.Format >= 8 {
		c.occurrence(&r.Trigger)
	}
}

func (c coder) growth(g *reaction.Growth) {
	for _, additions := range []*[]reaction.Addition{&g.Pending, &g.Young} {
		codec.List(c.Coder, additions, func(a *reaction.Addition) {
			c.Text(&a.Path)
			c.Time(&a.At)
		})
	}

	c.Time(&g.Started)
	c.Time(&g.Failed)
	c.Time(&g.Latest)
	c.Sentence(&g.Stopped)

	for _, n := range []*int{&g.Failures, &g.Runs, &g.Count, &g.Grown} {
		codec.Number(c.Coder, n)
	}

	for _, f := range []*float64{&g.First, &g.Before, &g.Change} {
		c.Float(f)
	}
}

func (c coder) scaling(s *reaction.Scaling) {
	c.Time(&s.Next)

	codec.List(c.Coder, &s.Needs, func(n *reaction.Need) {
		c.Time(&n.At)
		c.Float(&n.Instances)
	})

	c.Time(&s.High)
	codec.Number(c.Coder, &s.Observed)
	c.Sentence(&s.Alarm)
}

func (c coder) sample(s *sample) {
	for _, text := range []*string{&s.Path, &s.Event, &s.Quantity, &s.Value, &s.Failure} {
		c.Text(text)
	}

	codec.Number(c.Coder, &s.Check)
	codec.Number(c.Coder, &s.Every)
	c.Flags(&s.Holds)

	for _, t := range []*time.Time{&s.at, &s.said, &s.failing} {
		c.Time(t)
	}

	if c.Reading {
		s.parse()
	}
}

func (c coder) occurrence(o *reaction.Occurrence) {
	for _, s := range []*string{&o.Event, &o.Instance, &o.Machine, &o.Info, &o.Value} {
		c.Text(s)
	}

	c.Time(&o.At)

	if c.Format >= 5 {
		c.Flags(&o.ByHand, &o.Dead)
	}
}

func (c coder) run(r *run) {
	for _, s := range []*string{&r.id, &r.command, &r.by, &r.key, &r.asked, &r.job} {
		c.Text(s)
	}

	codec.Small(c.Coder, &r.origin, int(status.FromCommand)+1)
	codec.Table(c.Coder, &r.given, c.Text)
	c.Flags(&r.replace, &r.below, &r.urgent, &r.follows, &r.committed)

	if c.Format >= 5 {
		c.Time(&r.fired)
		codec.List(c.Coder, &r.causes, c.occurrence)
		codec.Number(c.Coder, &r.size)
	} else if r.key != "" { // The event of a probe counts when it is reported again.
		r.causes = []reaction.Occurrence{{Event: r.given["EVENT_NAME"], Instance: r.given["EVENT_INSTANCE"]}}
	}

	c.Time(&r.begun)
	codec.List(c.Coder, &r.orders, c.order)
	codec.Number(c.Coder, &r.next)
	codec.Optional(c.Coder, &r.carried, c.Sentence)
	c.Time(&r.until)
	c.Texts(&r.touched)
	codec.Number(c.Coder, &r.depth)

	codec.List(c.Coder, &r.lines, func(o *status.Outcome) {
		codec.Number(c.Coder, &o.Line)
		c.Text(&o.Text)
		c.Flags(&o.Skipped)
		c.Sentence(&o.Error)
	})

	if r.depth > maxDepth {
		return // Damaged data could be nested without end.
	}

	codec.List(c.Coder, &r.inner, c.run)
}

func (c coder) order(o *order) {
	c.Word((*string)(&o.kind))
	codec.Number(c.Coder, &o.line)
	c.Flags(&o.skipped)

	for _, s := range []*string{
		&o.text, &o.verb, &o.path, &o.under, &o.target, &o.status,
		&o.component, &o.name, &o.file, &o.content, &o.command,
	} {
		c.Text(s)
	}

	c.Texts(&o.to)
	codec.Table(c.Coder, &o.given, c.Text)
	codec.Number(c.Coder, &o.lasts)
	c.Texts(&o.exists)
}

// codeAlarms encodes or decodes the results of commands, the history of checks, and the alarms that are not delivered
// yet.
func (c coder) alarms(x *State) {
	if c.Format < 8 {
		return
	}

	codec.Table(c.Coder, &x.results, func(r *results) {
		c.Text(&r.last.Command)
		c.Text((*string)(&r.last.Ending))
		c.Sentence(&r.last.ReasonText)

		if c.Reading {
			r.last.Reason = r.last.ReasonText.String()
		}

		c.Text(&r.failed)
		c.Sentence(&r.alarm)
		c.Time(&r.last.At)
		c.Time(&r.alarmed)
	})

	codec.Table(c.Coder, &x.trends, func(t *trend) {
		codec.List(c.Coder, &t.past, c.point)
		c.point(&t.open)
		codec.Number(c.Coder, &t.count)
		c.Time(&t.alarmed)
	})

	for k := range x.outboxes {
		o := &x.outboxes[k]
		c.Texts(&o.waiting)
		codec.Number(c.Coder, &o.dropped)
		c.Text(&o.id)
		c.Texts(&o.message)
		codec.Number(c.Coder, &o.attempts)
		c.Flags(&o.sending)
		c.Time(&o.last)
		codec.Number(c.Coder, &o.pause)
		c.Sentence(&o.failure)
	}
}

func (c coder) point(p *status.Point) {
	c.Time(&p.At)
	c.Float(&p.Mean)
}
