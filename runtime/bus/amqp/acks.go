package amqp

import (
	"sync"

	amqp "github.com/rabbitmq/amqp091-go"
)

// acker acknowledges deliveries. It combines several acknowledgements into one frame. The functions of track never
// wait for the network.
type acker struct {
	ch   acknowledger
	wake chan struct{}

	sending sync.Mutex // one flush at a time, because acknowledged tags must increase

	mu   sync.Mutex
	out  []ack // deliveries from tag base on
	base uint64
}

// acknowledger is the consuming channel.
type acknowledger interface {
	Ack(tag uint64, multiple bool) error
}

var _ acknowledger = (*amqp.Channel)(nil)

type ack uint8

const (
	pending ack = iota // delivered
	done               // to be acknowledged
	told               // acknowledged before an older one
)

func newAcker(ch acknowledger) *acker {
	return &acker{ch: ch, wake: make(chan struct{}, 1), base: 1}
}

// track returns the function that acknowledges a delivery. Tags are consecutive from 1.
func (a *acker) track(tag uint64) func() {
	a.mu.Lock()
	defer a.mu.Unlock()

	for a.base+uint64(len(a.out)) <= tag {
		a.out = append(a.out, pending)
	}

	return func() { a.ack(tag) }
}

func (a *acker) ack(tag uint64) {
	a.mu.Lock()
	if tag >= a.base && a.out[tag-a.base] == pending {
		a.out[tag-a.base] = done
	}
	a.mu.Unlock()

	select {
	case a.wake <- struct{}{}:
	default:
	}
}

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

	upTo, alone := a.take()
	if upTo > 0 {
		_ = a.ch.Ack(upTo, true)
	}

	for _, tag := range alone {
		_ = a.ch.Ack(tag, false)
	}
}

// take returns the last tag up to which all deliveries are done (0 for none), and the tags of later ones that are
// done.
func (a *acker) take() (upTo uint64, alone []uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()

	n := 0
	for n < len(a.out) && a.out[n] != pending {
		if a.out[n] == done {
			upTo = a.base + uint64(n)
		}
		n++
	}

	a.out = a.out[n:]
	a.base += uint64(n)
	for i := range a.out {
		if a.out[i] == done {
			a.out[i] = told
			alone = append(alone, a.base+uint64(i))
		}
	}

	return upTo, alone
}
