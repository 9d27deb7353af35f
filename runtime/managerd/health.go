package managerd

import "context"

// barrier is an event that the state machine ignores. It is closed when the events before it are stored and shown.
type barrier chan struct{}

// Sync waits until the event loop has handled all that was posted to it. It writes nothing.
func (m *Manager) Sync(ctx context.Context) error {
	passed := make(barrier)
	m.loop.Post(passed)
	select {
	case <-passed:
		return nil
	case <-m.ended:
		return m.over()
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Queued returns how many events wait for the event loop.
func (m *Manager) Queued() int { return m.loop.Waiting() }

// StoreSize returns the size of the database in bytes, or why the next manager could not read it.
func (m *Manager) StoreSize() (int64, error) { return m.store.Size() }
