package manager

import (
	"errors"
	"fmt"
	"slices"

	"github.com/roboconf/workbench/model"
	spec "github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/codec"
	"github.com/roboconf/workbench/runtime/manager/rollout"
	"github.com/roboconf/workbench/runtime/message"
)

// codeRolloutOp encodes or decodes the fields of the operations that formats 6 and 7 added.
func (c *coder) codeRolloutOp(p *Op) {
	switch op := (*p).(type) {
	case Rollout:
		codec.Number(c.Coder, &op.Release)
		c.codeSteps(&op.Steps)
		codec.Table(c.Coder, &op.Targets, c.Text)
		c.Flags(&op.InPlace, &op.OrBack)

		if c.Format >= 7 {
			codec.Optional(c.Coder, &op.Order, c.codeRolloutOrder)
		}

		*p = op

	case StartAlone:
		c.Text(&op.Path)
		c.Flags(&op.Upgrade)
		*p = op

	case Weigh:
		c.codeWeigh(&op)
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
		c.codeAutomationOp(p)
	}
}

// codeSteps encodes or decodes the steps of a rollout with their operations. It records an error in the coder if a step
// contains another rollout.
func (c *coder) codeSteps(l *[]RolloutStep) {
	if c.inSteps {
		c.Fail(errors.New("a rollout contains another one"))
		return
	}

	c.inSteps = true

	codec.List(c.Coder, l, func(s *RolloutStep) {
		hasOp := s.Op != nil
		c.Flags(&hasOp, &s.Gate, &s.MayFail)
		if hasOp {
			c.codeOperation(&s.Op)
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

func (c *coder) codeRollout(s *rollout.State) {
	s.Code(c.Coder, rollout.Coders{
		Steps:    c.codeSteps,
		Weigh:    c.codeWeigh,
		Order:    c.codeRolloutOrder,
		Checks:   c.codeChecks,
		Previous: c.codePrevious,
	})
}

func (c *coder) codePrevious(f *rollout.Previous) {
	c.codeGraph(&f.Graph)
	codec.Table(c.Coder, &f.Recipes, c.codeFiles)

	codec.Table(c.Coder, &f.Decls, func(p **model.Instance) {
		if c.Reading {
			*p = &model.Instance{}
		}
		c.codeDeclaration(*p)
	})
}

func (c *coder) codeRolloutOrder(o *Order) {
	codec.List(c.Coder, &o.Invariants, func(l *spec.Line) {
		c.Word(&l.File)
		codec.Number(c.Coder, &l.Number)
		codec.Small(c.Coder, &l.Kind, int(spec.NeverWithout)+1)
		c.codeSubject(&l.Subject)
		c.codeSubject(&l.Other)
		codec.Number(c.Coder, &l.Amount.N)
	})

	c.Texts(&o.Changing)
	c.Texts(&o.Old)
	c.Flags(&o.Back)
}

func (c *coder) codeSubject(s *spec.Subject) {
	c.Word((*string)(&s.Age))
	c.Word(&s.Type)
}

func (c *coder) codeWeigh(w *Weigh) {
	c.codeSubject(&w.Subject)
	codec.Number(c.Coder, &w.Weight)
	c.Flags(&w.Reset)
}

func (c *coder) codeChecks(l *[]check) {
	codec.List(c.Coder, l, func(k *check) {
		c.Word(&k.App)
		c.Text(&k.ID)
		c.Text(&k.Path)
	})
}

func (c *coder) codeWait(w *importerWait) {
	c.codeChecks(&w.checks)
	c.Time(&w.deadline)
}

func (c *coder) codeTurn(t *turn) {
	codec.Small(c.Coder, &t.phase, int(turnUndrained)+1)
	c.codeWait(&t.importerWait)
}

func (c *coder) codeBarrier(b *barrier.Barrier) {
	data, err := b.MarshalJSON()
	c.Bytes(&data)

	if c.Reading && c.Err == nil {
		err = b.UnmarshalJSON(data)
	}
	if err != nil {
		c.Fail(err)
	}
}

func (c *coder) codeDrain(p **drain) {
	codec.Optional(c.Coder, p, func(d *drain) {
		c.Text(&d.path)
		codec.Small(c.Coder, &d.phase, int(drainOverdue)+1)
		c.codeChecks(&d.checks)
		c.Time(&d.deadline)
	})
}

func (c *coder) codeVersion(v *message.InstanceVersion) {
	text := v.String()
	c.Word(&text)

	if c.Reading {
		var err error
		*v, err = message.ParseInstanceVersion(text)
		if err != nil {
			c.Fail(err)
		}
	}
}

// validateRollout checks that the rollout and the drains of a decoded application refer only to things that exist.
func (a *app) validateRollout() error {
	for k := range a.hosts {
		h := &a.hosts[k]
		if h.drain == nil {
			continue
		}

		hasReason := h.node >= 0 && (len(h.queue) > 0 || a.nodes[h.node].state == lifecycle.Undeploying)
		if !hasReason {
			return fmt.Errorf("machine number %d is drained without a reason", k)
		}
	}

	usesPrevious := slices.ContainsFunc(a.nodes, func(n node) bool { return n.pinned }) ||
		slices.ContainsFunc(a.hosts, func(h host) bool { return h.hasPreviousModel })

	return a.rollout.Validate(usesPrevious)
}
