package agentd

import (
	"context"
	"sync"
)

// taskQueue is a queue of functions that one goroutine calls in order. Use newTaskQueue to create it.
type tasks struct {
	mu    sync.Mutex
	queue []func(context.Context)
	more  chan struct{} // signals a new entry in queue; capacity 1
}

func newTasks() *tasks { return &tasks{more: make(chan struct{}, 1)} }

// add appends a function to the queue. It may be called from any goroutine, and does not block.
func (t *tasks) add(f func(context.Context)) {
	t.mu.Lock()
	t.queue = append(t.queue, f)
	t.mu.Unlock()

	select {
	case t.more <- struct{}{}:
	default:
	}
}

// run calls the queued functions until the context is cancelled.
func (t *tasks) run(ctx context.Context) {
	for {
		t.mu.Lock()
		queue := t.queue
		t.queue = nil
		t.mu.Unlock()

		for _, f := range queue {
			if ctx.Err() != nil {
				return
			}
			f(ctx)
		}

		if queue != nil {
			continue
		}

		select {
		case <-ctx.Done():
			return
		case <-t.more:
		}
	}
}
