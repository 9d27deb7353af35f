package eventloop

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/fsm"
)

// Loop runs a state machine. Use New to create it.
type Loop struct {
	machine   fsm.StateMachine
	handler   EffectHandler
	start     func(now time.Time) []fsm.Effect
	now       func() time.Time
	batchSize int

	mu     sync.Mutex
	posted []fsm.Event   // events that have not been handled yet, oldest first
	ready  chan struct{} // signals a new event; capacity 1

	// Only the goroutine of Run uses the following fields.
	taken        []fsm.Event // events moved out of posted; taken[next:] have not been handled yet
	next         int
	timers       timers
	steps        []Step
	effectCounts []int        // number of effects of each step
	effects      []fsm.Effect // effects of all steps of the batch, in order
}

// New creates a loop. Call Run to start it.
func New(m fsm.StateMachine, h EffectHandler, o Options) *Loop {
	l := &Loop{machine: m, handler: h, start: o.Start, now: o.Now, batchSize: o.Batch, ready: make(chan struct{}, 1)}
	if l.now == nil {
		l.now = time.Now
	}
	if l.batchSize <= 0 {
		l.batchSize = 256
	}

	return l
}

// Post adds an event. It may be called from any goroutine, including the effect handler's, and before Run. It never
// blocks and never loses an event. Events posted by one goroutine keep their order.
func (l *Loop) Post(ev fsm.Event) {
	l.mu.Lock()
	l.posted = append(l.posted, ev)
	l.mu.Unlock()

	select {
	case l.ready <- struct{}{}:
	default:
	}
}

// Waiting returns the number of posted events that the loop has not taken yet.
func (l *Loop) Waiting() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.posted)
}

// Run runs the state machine until ctx is cancelled, then completes the current batch and returns nil. It only returns
// an error if Record fails. Run must only be called once.
func (l *Loop) Run(ctx context.Context) error {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()

	if l.start != nil {
		l.resetBatch()
		l.addStep(Step{At: l.now()}, l.start(l.now()))
		if err := l.commitBatch(ctx); err != nil {
			return err
		}
	}

	for ctx.Err() == nil {
		l.resetBatch()
		l.fillBatch()

		if len(l.steps) > 0 {
			if err := l.commitBatch(ctx); err != nil {
				return err
			}
			continue
		}

		timer.Stop()

		if at, ok := l.timers.nextDeadline(); ok {
			timer.Reset(at.Sub(l.now()))
		}

		select {
		case <-ctx.Done():
		case <-l.ready:
		case <-timer.C:
		}
	}

	return nil
}

// resetBatch clears the previous batch, so that its content can be freed.
func (l *Loop) resetBatch() {
	clear(l.steps)
	clear(l.effects)
	l.steps = l.steps[:0]
	l.effectCounts = l.effectCounts[:0]
	l.effects = l.effects[:0]
}

// fillBatch applies due timers and posted events to the state machine, until the batch is full or none is left.
func (l *Loop) fillBatch() {
	for len(l.steps) < l.batchSize {
		now := l.now()
		ev, ok := l.nextTimerEvent(now)
		if !ok {
			ev, ok = l.nextPostedEvent()
		}

		if !ok {
			return
		}

		l.addStep(Step{At: now, Event: ev}, l.machine.Step(now, ev))
	}
}

// nextTimerEvent removes a timer that is due, and returns its event.
func (l *Loop) nextTimerEvent(now time.Time) (fsm.Event, bool) {
	name, ok := l.timers.popDue(now)
	if !ok {
		return nil, false
	}
	return fsm.Woken{Timer: name}, true
}

// nextPostedEvent removes and returns the oldest posted event.
func (l *Loop) nextPostedEvent() (fsm.Event, bool) {
	if l.next == len(l.taken) {
		clear(l.taken)

		l.mu.Lock()
		l.taken, l.posted = l.posted, l.taken[:0]
		l.mu.Unlock()

		l.next = 0

		if len(l.taken) == 0 {
			return nil, false
		}
	}

	l.next++
	return l.taken[l.next-1], true
}

// addStep adds a step and its effects to the batch. It sets timers immediately, because they have no effect outside the
// loop.
func (l *Loop) addStep(s Step, effects []fsm.Effect) {
	before := len(l.effects)

	for _, e := range effects {
		switch e := e.(type) {
		case fsm.Save:
			s.Saves = true
		case fsm.Wait:
			l.timers.set(e.Timer, s.At.Add(e.After), e.After >= 0)
		default:
			l.effects = append(l.effects, e)
		}
	}

	l.steps = append(l.steps, s)
	l.effectCounts = append(l.effectCounts, len(l.effects)-before)
}

// commitBatch records the batch, then executes its effects.
func (l *Loop) commitBatch(ctx context.Context) error {
	from := 0
	// The effects are only sliced now, because an append could have moved the array.
	for k, n := range l.effectCounts {
		l.steps[k].Effects = slices.Clip(l.effects[from : from+n])
		from += n
	}

	if err := l.handler.Record(l.steps); err != nil {
		return fmt.Errorf("record %d steps: %w", len(l.steps), err)
	}

	for _, e := range l.effects {
		l.handler.Do(ctx, e)
	}

	return nil
}
