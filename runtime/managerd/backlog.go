package managerd

import (
	"sync/atomic"
	"time"
)

// backlogWindow is how long after the first connection the broker may still deliver messages that were queued before
// the manager started.
const backlogWindow = 5 * time.Second

// backlog recognises heartbeats that were queued while no manager was running. They prove nothing, because their agent
// may have exited since.
type backlog struct {
	opened time.Time // when the manager started, with the precision of message timestamps
	end    atomic.Pointer[time.Time]
}

// recordConnection records a connection to the broker. The first connection starts the backlogWindow.
func (b *backlog) recordConnection(now time.Time) {
	end := now.Add(backlogWindow)
	b.end.CompareAndSwap(nil, &end)
}

// contains reports whether a message that was sent at the given time belongs to the backlog. sent comes from the clock
// of another machine, which may be hours behind, so it is only trusted while a backlog can still arrive.
func (b *backlog) contains(sent, now time.Time) bool {
	end := b.end.Load()
	return sent.Before(b.opened) && (end == nil || now.Before(*end))
}
