package manager

import (
	"errors"
	"fmt"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// operationOnRollouts codes the operations that format 6 added.
func (c *coder) operationOnRollouts(p *Op) {
	switch op := (*p).(type) {
	case Rollout:
		number(c, &op.Release)
		c.steps(&op.Steps)
		table(c, &op.Targets, c.text)
		c.flags(&op.InPlace, &op.OrBack)
		*p = op
	case Reload:
		c.text(&op.Path)
		*p = op
	default:
		c.operationOnRules(p)
	}
}

func (c *coder) steps(l *[]RolloutStep) {
	if c.inSteps {
		c.fail(errors.New("a rollout contains another one"))
		return
	}
	c.inSteps = true
	list(c, l, func(s *RolloutStep) {
		some := s.Op != nil
		if c.flags(&some, &s.Gate); some {
			c.operation(&s.Op)
		}
		list(c, &s.After, func(n *int) { number(c, n) })
	})
	c.inSteps = false
}

func (c *coder) rollout(r *execution) {
	s := &r.status
	if number(c, &s.ID); s.ID == 0 {
		return
	}
	for _, n := range []*int{&s.Release, &s.Begun, &s.Done, &s.Steps, &s.Upgraded, &s.Upgrades, &r.next, &r.accepted} {
		number(c, n)
	}
	for _, text := range []*string{(*string)(&s.State), &s.Reason, &r.corr, &r.refusal} {
		c.text(text)
	}
	c.time(&s.Began)
	c.time(&s.Ended)
	c.time(&r.until)
	c.flags(&s.Failed, &s.Refused, &s.Back, &r.orBack)
	c.steps(&r.steps)
	table(c, &r.targets, c.text)
	list(c, &r.open, func(o *openStep) {
		number(c, &o.number)
		number(c, &o.tries)
		c.text(&o.path)
		c.text(&o.failure)
		c.texts(&o.serving)
		c.texts(&o.mended)
		c.texts(&o.importers)
		c.checks(&o.checks)
		c.time(&o.earlier)
		c.flags(&o.confirming, &o.failed, &o.forced)
	})
}

func (c *coder) checks(l *[]check) {
	list(c, l, func(k *check) {
		c.word(&k.app)
		c.text(&k.id)
		c.text(&k.path)
	})
}

func (c *coder) drain(p **drain) {
	optional(c, p, func(d *drain) {
		c.text(&d.path)
		small(c, &d.phase, int(overdue)+1)
		c.checks(&d.checks)
		c.time(&d.until)
	})
}

func (c *coder) version(v *message.InstanceVersion) {
	text := v.String()
	if c.word(&text); c.reading {
		var err error
		if *v, err = message.ParseInstanceVersion(text); err != nil {
			c.fail(err)
		}
	}
}

// soundRollout checks that the rollout and the drains of a decoded application refer to what exists.
func (a *app) soundRollout() error {
	r := &a.rollout
	if r.accepted < 0 || r.accepted > r.next || r.next > len(r.steps) {
		return errors.New("its rollout is beyond its steps")
	}
	last := 0
	for _, o := range r.open {
		if o.number <= last || o.number > r.next {
			return errors.New("its rollout waits for a step that has not begun")
		}
		last = o.number
	}
	for k := range a.hosts {
		h := &a.hosts[k]
		if h.drain != nil && (h.node < 0 || len(h.waiting) == 0 && a.nodes[h.node].state != lifecycle.Undeploying) {
			return fmt.Errorf("machine number %d is drained without a reason", k)
		}
	}
	return checkSteps(r.steps)
}
