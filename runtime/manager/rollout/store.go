package rollout

import (
	"errors"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/manager/codec"
	"github.com/roboconf/workbench/runtime/operation"
)

// Coders encode or decode the values that the store also has outside of rollouts.
type Coders struct {
	Steps    func(*[]operation.RolloutStep)
	Weigh    func(*operation.Weigh)
	Order    func(*operation.Order)
	Checks   func(*[]barrier.Check)
	Previous func(*Previous)
}

// Code encodes or decodes the state, in any format of the store.
func (s *State) Code(c *codec.Coder, with Coders) {
	st := &s.status
	codec.Number(c, &st.ID)
	if st.ID == 0 {
		return
	}

	for _, n := range []*int{
		&st.Release, &st.Begun, &st.Done, &st.Steps, &st.Upgraded, &st.Upgrades, &s.nextStep, &s.acceptedSteps,
	} {
		codec.Number(c, n)
	}

	c.Text((*string)(&st.State))
	c.Sentence(&st.ReasonText)
	c.Text(&s.correlation)
	s.codeRefusals(c)
	c.Time(&st.Began)
	c.Time(&st.Ended)
	c.Time(&s.stallTime)
	c.Flags(&st.Failed, &st.Refused, &st.Back, &s.rollBackOnFailure)
	with.Steps(&s.steps)
	codec.Table(c, &s.targets, c.Text)
	codec.List(c, &s.openSteps, func(o *openStep) { o.code(c, with) })

	if c.Format >= 13 {
		with.Checks(&s.peerWait.checks)
		c.Time(&s.peerWait.until)
	}

	if c.Format >= 7 {
		c.Sentence(&st.StageText)
		c.Sentence(&st.NoReturnText)
		c.Time(&st.Until)
		codec.List(c, &s.weights, with.Weigh)
		codec.Optional(c, &s.order, with.Order)

		if s.order != nil {
			with.Previous(&s.previous)
		}
	}

	if c.Format >= 15 {
		c.Word((*string)(&st.Cause.Kind))
		c.Text(&st.Cause.Path)
		c.Word(&st.Cause.Operation)
		c.Sentence(&st.Cause.Detail)
	}

	if c.Reading {
		*st = st.Completed()
	}
}

// codeRefusals encodes or decodes the refusals. Before format 15, they are stored as a single text.
func (s *State) codeRefusals(c *codec.Coder) {
	if c.Format >= 15 {
		codec.List(c, &s.refusals, c.Sentence)
		return
	}

	all := i18n.Join("\n", s.refusals...)
	c.Sentence(&all)
	if c.Reading && all != "" {
		s.refusals = []i18n.Text{all}
	}
}

// code encodes or decodes an open step.
func (o *openStep) code(c *codec.Coder, with Coders) {
	codec.Number(c, &o.number)
	codec.Number(c, &o.retries)
	c.Text(&o.path)
	c.Sentence(&o.failure.text)
	c.Texts(&o.serving)
	c.Texts(&o.repaired)
	c.Texts(&o.importers)
	with.Checks(&o.checks)
	c.Time(&o.previousFailureAt)
	c.Flags(&o.confirming, &o.failed, &o.forced)

	if c.Format >= 7 {
		codec.Number(c, &o.passedChecks)
	}

	if c.Format >= 15 {
		c.Flags(&o.failure.interrupted)
	} else if c.Reading {
		o.failure = olderFailure(o.failure.text)
	}
}

// Validate checks the invariants of a state that was read from the store. usesPrevious is true if an instance still has
// the previous model.
func (s *State) Validate(usesPrevious bool) error {
	if s.acceptedSteps < 0 || s.acceptedSteps > s.nextStep || s.nextStep > len(s.steps) {
		return errors.New("its rollout is beyond its steps")
	}
	needsPrevious := s.order != nil || usesPrevious
	if needsPrevious && s.previous.Graph == nil {
		return errors.New("its rollout lacks the former graph")
	}

	last := 0
	for _, o := range s.openSteps {
		if o.number <= last || o.number > s.nextStep {
			return errors.New("its rollout waits for a step that has not begun")
		}
		last = o.number
	}

	return CheckSteps(s.steps)
}
