package managerd

import (
	"context"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager"
)

// Query returns what a function reads from the state machine, for rare questions that snapshots do not answer. The
// event loop calls it between two steps, so it must neither wait nor change anything.
func Query[V any](ctx context.Context, m *Manager, read func(*manager.Manager) V) (none V, _ error) {
	answer := make(chan V, 1)
	m.loop.Post(query(func(state *manager.Manager) { answer <- read(state) }))
	select {
	case value := <-answer:
		return value, nil
	case <-m.ended:
		return none, m.over()
	case <-ctx.Done():
		return none, i18n.Errorf("ask the manager: %w", ctx.Err())
	}
}

// query is the event of Query.
type query func(*manager.Manager)

// queryable is the state machine with queries, which are no steps.
type queryable struct{ *manager.Manager }

func (q queryable) Step(now time.Time, ev fsm.Event) []fsm.Effect {
	if read, ok := ev.(query); ok {
		read(q.Manager)
		return nil
	}
	return q.Manager.Step(now, ev)
}
