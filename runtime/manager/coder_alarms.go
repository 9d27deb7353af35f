package manager

// alarms codes the results of commands, the history of checks, and the alarms that are not delivered yet.
func (c *coder) alarms(x *automation) {
	if c.format < 8 {
		return
	}
	table(c, &x.results, func(r *results) {
		for _, s := range []*string{&r.last.Command, (*string)(&r.last.Ending), &r.last.Reason, &r.failed, &r.alarm} {
			c.text(s)
		}
		c.time(&r.last.At)
		c.time(&r.alarmed)
	})
	table(c, &x.trends, func(t *trend) {
		list(c, &t.past, c.point)
		c.point(&t.open)
		number(c, &t.count)
		c.time(&t.alarmed)
	})
	for k := range x.outboxes {
		o := &x.outboxes[k]
		c.texts(&o.waiting)
		number(c, &o.dropped)
		c.text(&o.id)
		c.texts(&o.message)
		number(c, &o.attempts)
		c.flags(&o.sending)
		c.time(&o.last)
		number(c, &o.pause)
		c.text(&o.failure)
	}
}

func (c *coder) point(p *Point) {
	c.time(&p.At)
	c.float(&p.Mean)
}
