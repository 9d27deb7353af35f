package journal

import (
	"sync"

	"github.com/roboconf/workbench/runtime/message"
)

// outbox contains the publications that the broker has not confirmed, numbered in order of publication.
type outbox struct {
	mu      sync.Mutex
	open    []numbered // the oldest first; confirmed ones are removed from the front
	last    uint64     // the number of the newest publication
	written uint64     // the highest confirmed number in the log
}

type numbered struct {
	Pending
	number uint64
	gone   bool
}

func (o *outbox) add(p Pending) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.last++
	o.open = append(o.open, numbered{Pending: p, number: o.last})
}

// confirm removes a confirmed message. A status of an instance also removes the earlier statuses of that instance,
// because the bus may have skipped them (MS-72).
func (o *outbox) confirm(m *message.Envelope) {
	o.mu.Lock()
	defer o.mu.Unlock()

	for k := range o.open {
		if o.open[k].Msg.ID != m.ID {
			continue
		}

		o.open[k].gone = true

		if now, ok := m.Body.(*message.InstanceChanged); ok {
			o.supersede(o.open[:k], now.Path)
		}

		break
	}

	first := 0
	for first < len(o.open) && o.open[first].gone {
		o.open[first] = numbered{}
		first++
	}

	o.open = o.open[first:]
	if len(o.open) == 0 {
		o.open = nil
	}
}

// supersede marks the statuses of an instance among the given publications as confirmed.
func (o *outbox) supersede(before []numbered, path string) {
	for k := range before {
		if b, ok := before[k].Msg.Body.(*message.InstanceChanged); ok && b.Path == path {
			before[k].gone = true
		}
	}
}

// takeConfirmed returns the number up to which all publications are confirmed, and notes it as written. isNew means
// that the log must still record it.
func (o *outbox) confirmed() (through uint64, news bool) {
	o.mu.Lock()
	defer o.mu.Unlock()

	through = o.last
	if len(o.open) > 0 {
		through = o.open[0].number - 1
	}

	news = through > o.written
	o.written = through
	return through, news
}

// appendUnconfirmed appends the frames of the unconfirmed publications up to a number to b.
func (o *outbox) append(b []byte, upTo uint64) (_ []byte, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()

	for _, p := range o.open {
		if p.gone || p.number > upTo {
			continue
		}

		if b, err = p.append(b, p.number); err != nil {
			return b, err
		}
	}

	return b, nil
}
