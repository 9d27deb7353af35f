package journal

import (
	"sync"

	"github.com/roboconf/workbench/runtime/message"
)

// outbox contains the publications that the broker has not confirmed, numbered in order of publication.
type outbox struct {
	mu          sync.Mutex
	unconfirmed []outboxEntry // the oldest first; confirmed ones are removed from the front
	lastNumber  uint64        // the number of the newest publication
	written     uint64        // the highest confirmed number in the log
}

type outboxEntry struct {
	Pending
	number    uint64
	confirmed bool
}

func (o *outbox) add(p Pending) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.lastNumber++
	o.unconfirmed = append(o.unconfirmed, outboxEntry{Pending: p, number: o.lastNumber})
}

// confirm removes a confirmed message. A status of an instance also removes the earlier statuses of that instance,
// because the bus may have skipped them (MS-72).
func (o *outbox) confirm(m *message.Envelope) {
	o.mu.Lock()
	defer o.mu.Unlock()

	for k := range o.unconfirmed {
		if o.unconfirmed[k].Msg.ID != m.ID {
			continue
		}

		o.unconfirmed[k].confirmed = true

		if now, ok := m.Body.(*message.InstanceChanged); ok {
			o.supersede(o.unconfirmed[:k], now.Path)
		}

		break
	}

	first := 0
	for first < len(o.unconfirmed) && o.unconfirmed[first].confirmed {
		o.unconfirmed[first] = outboxEntry{}
		first++
	}

	o.unconfirmed = o.unconfirmed[first:]
	if len(o.unconfirmed) == 0 {
		o.unconfirmed = nil
	}
}

// supersede marks the statuses of an instance among the given publications as confirmed.
func (o *outbox) supersede(before []outboxEntry, path string) {
	for k := range before {
		if b, ok := before[k].Msg.Body.(*message.InstanceChanged); ok && b.Path == path {
			before[k].confirmed = true
		}
	}
}

// takeConfirmed returns the number up to which all publications are confirmed, and notes it as written. isNew means
// that the log must still record it.
func (o *outbox) takeConfirmed() (through uint64, isNew bool) {
	o.mu.Lock()
	defer o.mu.Unlock()

	through = o.lastNumber
	if len(o.unconfirmed) > 0 {
		through = o.unconfirmed[0].number - 1
	}

	isNew = through > o.written
	o.written = through
	return through, isNew
}

// appendUnconfirmed appends the frames of the unconfirmed publications up to a number to b.
func (o *outbox) appendUnconfirmed(b []byte, upTo uint64) (_ []byte, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()

	for _, p := range o.unconfirmed {
		if p.confirmed || p.number > upTo {
			continue
		}

		if b, err = p.appendTo(b, p.number); err != nil {
			return b, err
		}
	}

	return b, nil
}
