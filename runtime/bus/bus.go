// Package bus defines the interface with which clients use the message broker.
//
// Messages are values of package message, which also defines their targets. The implementations are bus/amqp, for
// RabbitMQ and the embedded broker, and bus/bustest/local, which works inside one process. Both pass the tests of
// bus/bustest.
package bus

import (
	"context"
	"errors"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/message"
)

// Identity identifies a client. It determines the queue that the client owns.
type Identity struct {
	Domain string // "default" when empty
	App    string // the application of an agent; "" for the manager
	Scope  string // path of an agent's scoped instance; "" for the manager
}

// Manager reports whether the client is the manager.
func (i Identity) Manager() bool { return i.Scope == "" }

// Own returns the target whose queue the client consumes.
func (i Identity) Own() message.Target {
	if i.Manager() {
		return message.Manager("")
	}
	return message.Agent(i.App, i.Scope)
}

// Bus is the connection of one client to the broker. It accepts messages even without a connection; a supervisor
// connects and reconnects (MS-76). All methods may be called from any goroutine. None waits for the Listener.
type Bus interface {
	// Publish adds a message to the outbox. Messages are sent in order of the calls, and repeated until the broker
	// confirms them (MS-72). Publish never waits for the broker. It returns ErrFull if the outbox is full, or a
	// *message.Error if the message is invalid.
	Publish(to message.Target, msg *message.Envelope) error
	// Bind subscribes the client's queue to a target, now and after each reconnection. Calls are counted, so the
	// subscription lasts until Unbind has been called equally often (MS-11). Subscriptions and messages keep the order
	// of the calls (MS-24).
	Bind(to message.Target)
	// Unbind undoes one call of Bind. A surplus call has no effect.
	Unbind(to message.Target)
	// DeleteAgent deletes the queue of an agent whose machine is gone, DeleteApplication the exchange of an
	// application. Both succeed if it does not exist. They wait for the broker as long as ctx allows.
	DeleteAgent(ctx context.Context, app, scope string) error
	DeleteApplication(ctx context.Context, app string) error
	// State returns the state of the connection with the last problem.
	State() State
	// Close sends the messages in the outbox for as long as ctx allows, and then closes the connection. The Listener is
	// not called after Close has returned.
	Close(ctx context.Context) error
}

// Opener opens a client for an identity. It returns immediately, and the listener is notified once the client is
// connected. An error means that the settings are invalid.
type Opener func(Identity, Listener) (Bus, error)

// Listener receives the events of a bus. One goroutine of the bus calls all methods, one after another. They may
// block for a short time, for example on a full queue, but must not wait for the broker.
type Listener interface {
	// Connected is called when the queue and its subscriptions exist and the waiting messages are being sent.
	Connected()
	// Lost is called when the connection is lost. The supervisor keeps trying to reconnect.
	Lost(reason error)
	// Delivered is called for each message of the queue, in order.
	Delivered(Delivery)
	// Confirmed is called when the broker has confirmed a message. It is also called when a message is no longer
	// needed: a later instance.changed of the same instance replaced it and was confirmed (MS-72), it expired in the
	// outbox, or the broker rejected it permanently, which Failed reports first.
	Confirmed(msg *message.Envelope)
	// Returned is called when a direct message found no queue (MS-72). A message of the manager is removed from the
	// outbox; one of an agent stays there and is repeated later.
	Returned(to message.Target, msg *message.Envelope)
	// Blocked is called with a reason when the broker stops accepting messages, and with "" when it accepts them
	// again.
	Blocked(reason string)
	// Failed is called for errors that a retry will not fix soon, such as wrong credentials or an object that exists
	// with other settings; the supervisor then retries every 60 s. It is also called for a message that is larger
	// than the broker allows.
	Failed(error)
}

// Delivery is a message of the queue that is not acknowledged yet.
type Delivery struct {
	Msg *message.Envelope
	Raw []byte // encoded message, for a journal; must not be changed
	// Again is set if the broker has delivered the message before, so the receiver may already have handled it.
	Again bool
	// Ack acknowledges the message once the receiver has stored it. It may be called once, from any goroutine.
	Ack func()
}

// Status is the status of a connection.
type Status uint8

// The statuses (MS-76).
const (
	Idle Status = iota
	Connecting
	Configuring
	Ready
	Backoff
	Failing
	Closed
)

var statusNames = [...]i18n.Text{
	"[[broker]]idle", "[[broker]]connecting", "[[broker]]configuring", "[[broker]]ready",
	"[[broker]]waiting to try again", "[[broker]]failing", "[[broker]]closed",
}

// String returns the name of the status in English.
func (s Status) String() string { return s.Label().String() }

// Label returns the translatable name of the status.
func (s Status) Label() i18n.Text { return statusNames[s] }

// State describes a connection for users.
type State struct {
	Status  Status
	Reason  string // last problem; "" when there is none
	Address string // the broker's address, without secrets
	Outbox  int    // messages that are not confirmed
	Bytes   int    // their size
	Blocked string // why the broker accepts no messages; "" when it does
}

// Errors of a bus.
var (
	ErrFull   = errors.New("the outbox is full")
	ErrClosed = errors.New("the bus is closed")
	// ErrConflict is passed to Listener.Failed if another client with the same identity is receiving the messages. This
	// client then waits to take over.
	ErrConflict = errors.New("another client has the same identity")
)
