// Package eventloop runs a state machine in real time.
//
// One goroutine owns the state machine. It applies posted events, records the steps, then executes the effects.
package eventloop

import (
	"context"
	"time"

	"github.com/roboconf/workbench/runtime/fsm"
)

// Step is the result of one event. A Step is only valid during Record, but its Event and the individual Effects may be
// kept.
type Step struct {
	At    time.Time
	Event fsm.Event // nil for the effects of Options.Start
	// Saves means that the state must be durable before the effects are executed (fsm.Save).
	Saves bool
	// Effects are the effects of the step without Save and Wait, which the loop executes itself.
	Effects []fsm.Effect
}

// EffectHandler executes the effects of a state machine. The loop makes one call at a time, from its own goroutine.
type EffectHandler interface {
	// Record makes steps durable, in order, before any of their effects is executed. Events that are waiting at the
	// same time are recorded together, with one fsync. An error stops the loop, because a state machine that cannot
	// save its state must not act.
	Record(steps []Step) error
	// Do executes an effect, or passes it to a goroutine that executes it. It must return quickly. Results are posted
	// as events.
	Do(ctx context.Context, e fsm.Effect)
}

// Options configure a loop.
type Options struct {
	// Batch is the maximum number of events that are recorded together. The default is 256.
	Batch int
	// Now returns the current time. The default is time.Now.
	Now func() time.Time
	// Start returns the initial effects, which are executed before any event. It may be nil.
	Start func(now time.Time) []fsm.Effect
}
