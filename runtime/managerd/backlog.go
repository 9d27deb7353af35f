package managerd

import (
	"sync/atomic"
	"time"
)

// backlogTime is how long after the first connection the broker may still deliver what waited for the manager.
const backlogTime = 5 * time.Second

// backlog recognises heartbeats that waited in the queue while no manager ran, because their agent may have ended
// since.
type backlog struct {
	opened time.Time // with the precision of the times of messages
	end    atomic.Pointer[time.Time]
}

// connected records a connection to the broker.
func (b *backlog) connected(now time.Time) {
	end := now.Add(backlogTime)
	b.end.CompareAndSwap(nil, &end)
}

// has reports whether a message belongs to the backlog. sent is from the clock of another machine, which may be hours
// behind, so it only counts while a backlog can arrive.
func (b *backlog) has(sent, now time.Time) bool {
	end := b.end.Load()
	return sent.Before(b.opened) && (end == nil || now.Before(*end))
}
