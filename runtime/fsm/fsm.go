// Package fsm defines the interface of deterministic state machines.
//
// The agent and the manager are such state machines. Step takes one event with its time, and returns the effects that
// the caller must execute in order, as plain data. It does not read a clock, use random numbers, start a goroutine or
// access a file. This lets the simulator, the tests and real machines run the same code.
package fsm

import (
	"time"

	"github.com/roboconf/workbench/runtime/message"
)

// Event is something that happened. Each state machine adds its own types.
type Event interface{}

// Effect is a request to the caller of Step. Each state machine adds its own types.
type Effect interface{}

// StateMachine is implemented by the agent and the manager. The slice that Step returns is valid until the next Step,
// so callers that keep it must copy it. The effects in it are immutable.
type StateMachine interface {
	Step(now time.Time, ev Event) []Effect
}

// Connected is an event: the bus is connected. The state machine repeats its bindings with Bind.
type Connected struct{}

// Lost is an event: the connection of the bus was lost. The bus keeps published messages and sends them later, in
// order (MS-72).
type Lost struct{ Reason string }

// Blocked is an event: the broker has stopped accepting messages. An empty Reason means that it accepts them again.
type Blocked struct{ Reason string }

// Delivered is an event: a message arrived.
type Delivered struct{ Msg *message.Envelope }

// Woken is an event: the delay of a Wait has elapsed.
type Woken struct{ Timer string }

// Publish is an effect: send a message. Messages are sent in the order of these effects.
type Publish struct {
	To  message.Target
	Msg *message.Envelope
}

// Bind is an effect: subscribe to a target.
type Bind struct{ To message.Target }

// Unbind is an effect: unsubscribe from a target.
type Unbind struct{ To message.Target }

// Wait is an effect: deliver Woken{Timer} after a delay. It replaces a running timer of the same name. A negative delay
// cancels the timer.
type Wait struct {
	Timer string
	After time.Duration
}

// Save is an effect: make the state durable before the following effects are executed.
type Save struct{}

// Returned is an event: no queue exists for a direct message (MS-72).
type Returned struct {
	To  message.Target
	Msg *message.Envelope
}
