package manager

import (
	"errors"
	"fmt"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/codec"
	"github.com/roboconf/workbench/runtime/message"
)

// operationOnRollouts codes the operations that formats 6 and 7 added.
func (c *coder) operationOnRollouts(p *Op) {
	switch op := (*p).(type) {
	case Rollout:
		codec.Number(c.Coder, &op.Release)
		c.steps(&op.Steps)
		codec.Table(c.Coder, &op.Targets, c.Text)
		c.Flags(&op.InPlace, &op.OrBack)
		if c.Format >= 7 {
			codec.Optional(c.Coder, &op.Order, c.rolloutOrder)
		}
		*p = op
	case StartAlone:
		c.Text(&op.Path)
		c.Flags(&op.Upgrade)
		*p = op
	case Weigh:
		c.weigh(&op)
		*p = op
	case Watch:
		c.Word(&op.Type)
		c.Text(&op.Stage)
		codec.Number(c.Coder, &op.For)
		c.Texts(&op.Events)
		if c.Format >= 15 {
			c.Sentence(&op.StageText)
		}
		*p = op
	case Reload:
		c.Text(&op.Path)
		*p = op
	default:
		c.operationOnRules(p)
	}
}

func (c *coder) steps(l *[]RolloutStep) {
	if c.inSteps {
		c.Fail(errors.New("a rollout contains another one"))
		return
	}
	c.inSteps = true
	codec.List(c.Coder, l, func(s *RolloutStep) {
		some := s.Op != nil
		if c.Flags(&some, &s.Gate); some {
			c.operation(&s.Op)
		}
		codec.List(c.Coder, &s.After, func(n *int) { codec.Number(c.Coder, n) })
		if c.Format >= 7 {
			c.Text(&s.NoReturn)
		}
		if c.Format >= 15 {
			c.Sentence(&s.NoReturnText)
		}
	})
	c.inSteps = false
}

func (c *coder) rollout(r *execution) {
	s := &r.status
	if codec.Number(c.Coder, &s.ID); s.ID == 0 {
		return
	}
	for _, n := range []*int{&s.Release, &s.Begun, &s.Done, &s.Steps, &s.Upgraded, &s.Upgrades, &r.next, &r.accepted} {
		codec.Number(c.Coder, n)
	}
	for _, text := range []*string{(*string)(&s.State), &s.Reason, &r.corr, &r.refusal} {
		c.Text(text)
	}
	c.Time(&s.Began)
	c.Time(&s.Ended)
	c.Time(&r.until)
	c.Flags(&s.Failed, &s.Refused, &s.Back, &r.orBack)
	c.steps(&r.steps)
	codec.Table(c.Coder, &r.targets, c.Text)
	codec.List(c.Coder, &r.open, func(o *openStep) {
		codec.Number(c.Coder, &o.number)
		codec.Number(c.Coder, &o.tries)
		c.Text(&o.path)
		c.Text(&o.failure)
		c.Texts(&o.serving)
		c.Texts(&o.mended)
		c.Texts(&o.importers)
		c.checks(&o.checks)
		c.Time(&o.earlier)
		c.Flags(&o.confirming, &o.failed, &o.forced)
		if c.Format >= 7 {
			codec.Number(c.Coder, &o.passed)
		}
	})
	if c.Format < 7 {
		return
	}
	if c.Format >= 13 {
		c.wait(&r.others)
	}
	c.Text(&s.Stage)
	c.Text(&s.NoReturn)
	c.Time(&s.Until)
	codec.List(c.Coder, &r.weights, c.weigh)
	if codec.Optional(c.Coder, &r.order, c.rolloutOrder); r.order != nil {
		c.graph(&r.former.graph)
		codec.Table(c.Coder, &r.former.recipes, c.files)
		codec.Table(c.Coder, &r.former.decls, func(p **model.Instance) {
			if c.Reading {
				*p = &model.Instance{}
			}
			c.declaration(*p)
		})
	}
}

func (c *coder) rolloutOrder(o *Order) {
	codec.List(c.Coder, &o.Invariants, func(l *rollout.Line) {
		c.Word(&l.File)
		codec.Number(c.Coder, &l.Number)
		codec.Small(c.Coder, &l.Kind, int(rollout.NeverWithout)+1)
		c.subject(&l.Subject)
		c.subject(&l.Other)
		codec.Number(c.Coder, &l.Amount.N)
	})
	c.Texts(&o.Changing)
	c.Texts(&o.Old)
	c.Flags(&o.Back)
}

func (c *coder) subject(s *rollout.Subject) {
	c.Word((*string)(&s.Age))
	c.Word(&s.Type)
}

func (c *coder) weigh(w *Weigh) {
	c.subject(&w.Subject)
	codec.Number(c.Coder, &w.Weight)
	c.Flags(&w.Reset)
}

func (c *coder) checks(l *[]check) {
	codec.List(c.Coder, l, func(k *check) {
		c.Word(&k.app)
		c.Text(&k.id)
		c.Text(&k.path)
	})
}

func (c *coder) wait(w *wait) {
	c.checks(&w.checks)
	c.Time(&w.until)
}

func (c *coder) turn(t *turn) {
	codec.Small(c.Coder, &t.phase, int(undrained)+1)
	c.wait(&t.wait)
}

func (c *coder) barrier(b *barrier.Barrier) {
	data, err := b.MarshalJSON()
	if c.Bytes(&data); c.Reading && c.Err == nil {
		err = b.UnmarshalJSON(data)
	}
	if err != nil {
		c.Fail(err)
	}
}

func (c *coder) drain(p **drain) {
	codec.Optional(c.Coder, p, func(d *drain) {
		c.Text(&d.path)
		codec.Small(c.Coder, &d.phase, int(overdue)+1)
		c.checks(&d.checks)
		c.Time(&d.until)
	})
}

func (c *coder) version(v *message.InstanceVersion) {
	text := v.String()
	if c.Word(&text); c.Reading {
		var err error
		if *v, err = message.ParseInstanceVersion(text); err != nil {
			c.Fail(err)
		}
	}
}

// soundRollout checks that the rollout and the drains of a decoded application refer to what exists.
func (a *app) soundRollout() error {
	r := &a.rollout
	if r.accepted < 0 || r.accepted > r.next || r.next > len(r.steps) {
		return errors.New("its rollout is beyond its steps")
	}
	if r.former.graph == nil && (r.order != nil || slices.ContainsFunc(a.nodes, func(n node) bool { return n.pinned }) ||
		slices.ContainsFunc(a.hosts, func(h host) bool { return h.former })) {
		return errors.New("its rollout lacks the former graph")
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
