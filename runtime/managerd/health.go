package managerd

import "context"

// syncEvent is an event that the state machine ignores. The channel is closed once all earlier events are stored and
// visible in the snapshots.
type syncEvent chan struct{}

// Sync waits until the event loop has handled all events that were posted before the call. It writes nothing.
func (m *Manager) Sync(ctx context.Context) error {
	passed := make(syncEvent)
	m.loop.Post(passed)
	select {
	case <-passed:
		return nil
	case <-m.ended:
		return m.stoppedError()
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Queued returns the number of events that wait for the event loop.
func (m *Manager) Queued() int { return m.loop.Waiting() }

// StoreSize returns the size of the database in bytes, or an error if the next manager would be unable to read it.
func (m *Manager) StoreSize() (int64, error) { return m.store.Size() }
