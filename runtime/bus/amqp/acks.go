package amqp

import (
	"sync"

	amqp "github.com/rabbitmq/amqp091-go"
)

// acker acknowledges deliveries in the background, and combines several acknowledgements into one frame. The functions
// that track returns never wait for the network.
type acker struct {
	ch   acknowledger
	wake chan struct{}

	sending sync.Mutex // one flush at a time, because acknowledged tags must increase

	mu     sync.Mutex
	states []ackState // the states of the deliveries, starting at the tag base
	base   uint64
}

// acknowledger is the part of the consuming channel that acker uses.
type acknowledger interface {
	Ack(tag uint64, multiple bool) error
}

var _ acknowledger = (*amqp.Channel)(nil)

type ackState uint8

const (
	ackPending ackState = iota // delivered, but not handled yet
	ackHandled                 // handled, and waiting to be acknowledged
	ackSent                    // already acknowledged, ahead of an older delivery
)

func newAcker(ch acknowledger) *acker {
	return &acker{ch: ch, wake: make(chan struct{}, 1), base: 1}
}

// track returns the function that acknowledges a delivery. Tags are consecutive from 1.
func (a *acker) track(tag uint64) func() {
	a.mu.Lock()
	defer a.mu.Unlock()

	for a.base+uint64(len(a.states)) <= tag {
		a.states = append(a.states, ackPending)
	}

	return func() { a.ack(tag) }
}

// ack marks a delivery as handled, and wakes the goroutine that sends the acknowledgements.
func (a *acker) ack(tag uint64) {
	a.mu.Lock()
	if tag >= a.base && a.states[tag-a.base] == ackPending {
		a.states[tag-a.base] = ackHandled
	}
	a.mu.Unlock()

	select {
	case a.wake <- struct{}{}:
	default:
	}
}

// run sends the acknowledgements whenever it is woken, until quit is closed.
func (a *acker) run(quit <-chan struct{}) {
	for {
		select {
		case <-a.wake:
			a.flush()
		case <-quit:
			return
		}
	}
}

// flush sends the acknowledgements. It ignores errors, because they close the channel, which is handled elsewhere,
// and the broker delivers the messages again.
func (a *acker) flush() {
	a.sending.Lock()
	defer a.sending.Unlock()

	upTo, alone := a.takeHandled()
	if upTo > 0 {
		_ = a.ch.Ack(upTo, true)
	}

	for _, tag := range alone {
		_ = a.ch.Ack(tag, false)
	}
}

// takeHandled removes the handled deliveries from the pending list. It returns the highest tag up to which all
// deliveries are handled, or 0 if there is none, and the later tags that must be acknowledged individually.
func (a *acker) takeHandled() (upTo uint64, individual []uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()

	n := 0
	for n < len(a.states) && a.states[n] != ackPending {
		if a.states[n] == ackHandled {
			upTo = a.base + uint64(n)
		}
		n++
	}

	a.states = a.states[n:]
	a.base += uint64(n)
	for i := range a.states {
		if a.states[i] == ackHandled {
			a.states[i] = ackSent
			individual = append(individual, a.base+uint64(i))
		}
	}

	return upTo, individual
}
