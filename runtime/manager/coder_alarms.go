package manager

import "github.com/roboconf/workbench/runtime/manager/codec"

// alarms codes the results of commands, the history of checks, and the alarms that are not delivered yet.
func (c *coder) alarms(x *automation) {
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

func (c *coder) point(p *Point) {
	c.Time(&p.At)
	c.Float(&p.Mean)
}
