package bus

import "github.com/roboconf/workbench/runtime/message"

// Subscriptions is the set of targets that a state machine listens to. The state machine repeats its subscriptions
// after each connection, while a Bus counts calls (MS-11). So only the first Bind of a target and its Unbind are
// passed to the bus. The zero value is empty; one goroutine owns it.
type Subscriptions struct{ bound map[message.Target]bool }

// Bind subscribes to a target, unless it is subscribed already.
func (e *Subscriptions) Bind(b Bus, to message.Target) {
	if e.bound[to] {
		return
	}

	if e.bound == nil {
		e.bound = map[message.Target]bool{}
	}

	e.bound[to] = true
	b.Bind(to)
}

// Unbind cancels the subscription to a target, if there is one.
func (e *Subscriptions) Unbind(b Bus, to message.Target) {
	if e.bound[to] {
		delete(e.bound, to)
		b.Unbind(to)
	}
}

// Ears is the old name of Subscriptions.
//
// Deprecated: use Subscriptions.
//
//go:fix inline
type Ears = Subscriptions
