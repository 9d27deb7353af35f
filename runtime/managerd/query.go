package managerd

import (
	"context"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager"
)

// Query returns the value that read gets from the state machine. It is meant for rare questions that the snapshots do
// not answer. The event loop calls read between two steps, so read must neither block nor change anything.
func Query[V any](ctx context.Context, m *Manager, read func(*manager.Manager) V) (none V, _ error) {
	answer := make(chan V, 1)
	m.loop.Post(queryEvent(func(state *manager.Manager) { answer <- read(state) }))
	select {
	case value := <-answer:
		return value, nil
	case <-m.ended:
		return none, m.stoppedError()
	case <-ctx.Done():
		return none, i18n.Errorf("ask the manager: %w", ctx.Err())
	}
}

// queryEvent is the event that Query posts to the event loop.
type queryEvent func(*manager.Manager)

// queryableMachine wraps the state machine so that it also accepts queries, which are not steps.
type queryableMachine struct{ *manager.Manager }

// Step runs a query without any effect, and passes every other event to the state machine.
func (q queryableMachine) Step(now time.Time, ev fsm.Event) []fsm.Effect {
	if read, ok := ev.(queryEvent); ok {
		read(q.Manager)
		return nil
	}
	return q.Manager.Step(now, ev)
}
