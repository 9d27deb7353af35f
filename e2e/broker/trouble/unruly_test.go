//go:build e2e && unix

package trouble_test

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// unruly returns a connection to a broker that delivers every message three times. The first deliveries of one sender
// are in order. The order between senders, and the time of the repetitions, are random.
func unruly(seed uint64) func(bus.Settings) bus.Opener {
	return func(s bus.Settings) bus.Opener {
		return func(id bus.Identity, l bus.Listener) (bus.Bus, error) {
			ctx, stop := context.WithCancel(context.Background())
			u := &muddle{Listener: l, luck: rand.New(rand.NewPCG(seed, 0)), wake: make(chan struct{}, 1), stop: stop}
			b, err := plain(s)(id, u)
			if err != nil {
				stop()
				return nil, err
			}

			u.Bus = b
			u.work.Go(func() { u.run(ctx) })
			return u, nil
		}
	}
}

// muddle changes the order of deliveries between a bus and its listener.
type muddle struct {
	bus.Bus
	bus.Listener
	luck *rand.Rand
	wake chan struct{} // with a buffer of one
	stop context.CancelFunc
	work sync.WaitGroup

	telling sync.Mutex // one call of the listener at a time

	mu    sync.Mutex
	first []bus.Delivery // in order of arrival
	again []bus.Delivery // deliveries that are to be repeated
}

// Close implements bus.Bus.
func (u *muddle) Close(ctx context.Context) error {
	u.stop()
	u.work.Wait()
	return u.Bus.Close(ctx)
}

// Connected and Lost, like all calls of a listener, do not run concurrently with others.
func (u *muddle) Connected() {
	u.telling.Lock()
	defer u.telling.Unlock()
	u.Listener.Connected()
}

func (u *muddle) Lost(reason error) {
	u.telling.Lock()
	defer u.telling.Unlock()
	u.Listener.Lost(reason)
}

func (u *muddle) Delivered(d bus.Delivery) {
	u.mu.Lock()
	u.first = append(u.first, d)
	u.mu.Unlock()

	select {
	case u.wake <- struct{}{}:
	default:
	}
}

// run delivers the messages until ctx ends. It waits a little for several messages, so that their order can change.
func (u *muddle) run(ctx context.Context) {
	const pause = 5 * time.Millisecond
	gather := time.NewTimer(pause)
	defer gather.Stop()

	for {
		select {
		case <-u.wake:
		case <-ctx.Done():
			return
		}

		gather.Reset(pause)

		select {
		case <-gather.C:
		case <-ctx.Done():
			return
		}

		for d, some := u.next(); some && ctx.Err() == nil; d, some = u.next() {
			u.telling.Lock()
			u.Listener.Delivered(d)
			u.telling.Unlock()
		}
	}
}

// next chooses a random sender, or a message that was delivered before.
func (u *muddle) next() (d bus.Delivery, some bool) {
	u.mu.Lock()
	defer u.mu.Unlock()

	n := len(u.first) + len(u.again)
	if n == 0 {
		return d, false
	}

	k := u.luck.IntN(n)
	if k >= len(u.first) {
		k -= len(u.first)
		d = u.again[k]
		u.again = append(u.again[:k], u.again[k+1:]...)
		return d, true
	}

	from := u.first[k].Msg.From
	for k = 0; u.first[k].Msg.From.Scope != from.Scope || u.first[k].Msg.From.Kind != from.Kind; {
		k++ // the oldest message of that sender
	}

	d = u.first[k]
	u.first = append(u.first[:k], u.first[k+1:]...)
	for range 2 {
		u.again = append(u.again, bus.Delivery{Msg: copied(d.Msg), Raw: d.Raw, Again: true, Ack: func() {}})
	}

	return d, true
}

// copied returns another message with the same id, because listeners distinguish deliveries by the pointer to the
// message.
func copied(m *message.Envelope) *message.Envelope {
	own := *m
	return &own
}

// Every message is delivered three times, with the senders in any order, while shops start, stop, and start again.
func TestEverythingComesThreeTimes(t *testing.T) {
	onBoth(t, func(t *testing.T, s *server) {
		w := newWorld(t, s.settings, unruly(seed.First(t)), 4, 10)
		w.do(manager.DeployAndStart{})
		w.reach(lifecycle.DeployedStarted, "/")
		w.agree(40)

		asked := map[string]int{}
		for _, state := range []lifecycle.State{lifecycle.DeployedStopped, lifecycle.DeployedStarted} {
			for _, shop := range []string{"/vm0/shop0", "/vm1/shop1", "/vm2/shop2"} {
				w.do(manager.Request{Path: shop, State: state})
				w.reach(state, shop)
				asked["start "+shop] = 2
				for _, street := range []string{"/street0/street", "/street1/street"} {
					asked["update "+street+" about "+shop+" "+lifecycle.DeployedStarted.String()] = 2
				}
			}
			w.agree(map[lifecycle.State]int{lifecycle.DeployedStopped: 37, lifecycle.DeployedStarted: 40}[state])
		}

		w.once(asked)
	})
}
