package agentd

import (
	"context"
	"sync"
)

// taskQueue is a queue of functions that one goroutine calls in order. Use newTaskQueue to create it.
type taskQueue struct {
	mu    sync.Mutex
	queue []func(context.Context)
	wake  chan struct{} // signals a new entry in queue; capacity 1
}

func newTaskQueue() *taskQueue { return &taskQueue{wake: make(chan struct{}, 1)} }

// add appends a function to the queue. It may be called from any goroutine, and does not block.
func (q *taskQueue) add(f func(context.Context)) {
	q.mu.Lock()
	q.queue = append(q.queue, f)
	q.mu.Unlock()

	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// run calls the queued functions until the context is cancelled.
func (q *taskQueue) run(ctx context.Context) {
	for {
		q.mu.Lock()
		queue := q.queue
		q.queue = nil
		q.mu.Unlock()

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
		case <-q.wake:
		}
	}
}
