package broker

import (
	"container/heap"
	"time"
)

// alarms schedules the expiry checks of queues. A queue may be in the list several times; only its earliest alarm
// counts.
type alarms struct {
	list    alarmHeap
	changed chan struct{} // signals that the earliest alarm has changed; capacity 1
}

type alarm struct {
	at    int64
	queue *mailbox
}

type alarmHeap []alarm

func (h alarmHeap) Len() int           { return len(h) }
func (h alarmHeap) Less(i, j int) bool { return h[i].at < h[j].at }
func (h alarmHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }

// Push appends an alarm for package heap.
func (h *alarmHeap) Push(v any) { *h = append(*h, v.(alarm)) }

// Pop removes and returns the last alarm for package heap.
func (h *alarmHeap) Pop() any {
	last := len(*h) - 1
	v := (*h)[last]
	(*h)[last] = alarm{}
	*h = (*h)[:last]
	return v
}

// setAlarm schedules the next check of a queue for the time when its oldest message expires, or when the queue itself
// expires.
func (b *Broker) setAlarm(q *mailbox) {
	if q.deleted {
		return
	}

	at := q.ready.Deadline()
	if q.decl.expires >= 0 && len(q.ready.Consumers()) == 0 {
		if end := q.lastUsed + q.decl.expires; at == 0 || end < at {
			at = end
		}
	}

	if at == 0 || (q.alarm != 0 && q.alarm <= at) {
		return
	}

	q.alarm = at
	heap.Push(&b.alarms.list, alarm{at, q})

	if b.alarms.list[0].at == at {
		select {
		case b.alarms.changed <- struct{}{}:
		default:
		}
	}
}

// runAlarms checks queues when their alarms are due, until the broker is closed.
func (b *Broker) runAlarms() {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()

	for {
		select {
		case <-b.closing:
			return
		case <-b.alarms.changed:
		case <-timer.C:
		}

		next := time.Hour
		b.update(func(now int64) {
			b.handleDueAlarms(now)
		})

		b.mu.Lock()
		if list := b.alarms.list; len(list) > 0 {
			next = min(next, time.Duration(list[0].at-time.Now().UnixNano()))
		}
		b.mu.Unlock()

		timer.Reset(max(next, 0))
	}
}

// handleDueAlarms removes the alarms that are due. It deletes the queues that have been unused for too long, and checks
// the others for expired messages.
func (b *Broker) handleDueAlarms(now int64) {
	for len(b.alarms.list) > 0 && b.alarms.list[0].at <= now {
		a := heap.Pop(&b.alarms.list).(alarm)
		q := a.queue
		if q.deleted || q.alarm != a.at {
			continue
		}

		q.alarm = 0

		if q.decl.expires >= 0 && len(q.ready.Consumers()) == 0 && q.lastUsed+q.decl.expires <= now {
			b.deleteQueue(q)
			continue
		}

		b.markDirty(q)
	}
}
