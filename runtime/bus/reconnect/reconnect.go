// Package reconnect keeps one client connected to a broker.
//
// It contains all parts of a client that do not depend on the protocol: the supervisor (MS-76), the outbox (MS-72), the
// validation of received messages (MS-74) and the goroutine that calls the listener. A Conn implements the protocol.
// The packages bus/amqp and bus/bustest/local each have one.
package reconnect

import (
	"context"
	"log/slog"
	"time"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/message"
)

// Dial opens a connection to the broker at an address. The handler receives its events until it is closed. A
// PermanentError means that a retry will not help soon.
type Dial func(ctx context.Context, address string, listener ConnHandler) (Conn, error)

// Conn is one open connection to a broker. Only Abort and the Ack functions may be called while another method runs.
type Conn interface {
	// Configure declares the queue and the bindings of the client, and starts to consume. It returns once this client
	// receives the messages. While another client is consuming the same queue, it waits and reports that through
	// passive.
	Configure(ctx context.Context, bound []message.Target, passive func(error)) error
	// Serve starts the delivery of messages to the handler. It returns immediately.
	Serve()
	// Publish sends a message without waiting for its confirmation. The n-th call has the tag n.
	Publish(p Publication) error
	// Bind and Unbind wait for the broker, so that they are effective for messages published afterwards (MS-24).
	Bind(to []message.Target) error
	Unbind(to message.Target) error
	// DeleteAgent deletes a queue, DeleteApplication an exchange. Both succeed if it does not exist.
	DeleteAgent(ctx context.Context, app, scope string) error
	DeleteApplication(ctx context.Context, app string) error
	// Close closes the connection in an orderly way as long as ctx allows, then waits for its goroutines.
	Close(ctx context.Context)
	// Abort closes the connection immediately. All running methods return.
	Abort()
}

// ConnHandler receives the events of a connection, from any of its goroutines. No method waits for the broker or for
// a listener.
type ConnHandler interface {
	// Confirmed is called when the broker has accepted or refused the message with the given tag. Tags arrive in order.
	Confirmed(tag uint64, taken bool)
	// Returned is called when a direct message found no queue, before its confirmation.
	Returned(id string)
	// Delivered is called for each message of the client's queue, in order.
	Delivered(in Incoming)
	// Blocked is called with a reason when the broker stops accepting messages, and with "" when it accepts them
	// again.
	Blocked(reason string)
	// Lost is called when the connection cannot be used any more. Only the first call counts.
	Lost(err error)
}

// Publication is a message to publish.
type Publication struct {
	To   message.Target
	Msg  *message.Envelope
	Body []byte
	// Expires is how long the broker may keep it; zero for no limit.
	Expires time.Duration
	// Dead, if not nil, is published as a dead letter. To and Msg are then empty.
	Dead *DeadLetter
}

// Incoming is a received message.
type Incoming struct {
	Body          []byte
	Again         bool   // delivered before
	Exchange, Key string // where it was published, for a dead letter
	ID, Type      string // from its properties; used only as labels, because the sender can set any value
	User          string // account that published it, guaranteed by the broker; "" when unknown
	Ack           func() // acknowledges it; may be called once, at any time, from any goroutine
}

// DeadLetter is a message that could not be read, with the reason.
type DeadLetter struct {
	In             Incoming
	Reason, Detail string
}

// PermanentError is an error that a retry will not fix soon: wrong credentials, an object with other settings, an
// untrusted certificate. The supervisor reports it immediately, then retries every 60 s (MS-76).
type PermanentError struct{ Err error }

func (h *PermanentError) Error() string { return h.Err.Error() }

// Unwrap returns the cause.
func (h *PermanentError) Unwrap() error { return h.Err }

// RejectedError means that the broker has closed the connection because it rejects a published message, for example one
// that is too large. The error does not say which message it was.
type RejectedError struct{ Err error }

func (r *RejectedError) Error() string { return r.Err.Error() }

// Unwrap returns the cause.
func (r *RejectedError) Unwrap() error { return r.Err }

// Config configures a client. Zero values are the defaults.
type Config struct {
	// Addresses of the broker, tried in random order.
	Addresses []string
	// Codec limits the size of messages (MS-50).
	Codec message.Codec
	// Outbox limits the number of waiting messages, OutboxBytes their size; 10,000 and 64 MiB by default (MS-72).
	Outbox, OutboxBytes int
	// Retry is the pause before an agent repeats a message that found no queue; 10 s by default (MS-72).
	Retry time.Duration
	// Backoff sets the pauses between connection attempts.
	Backoff Backoff
	// Warning is shown in State while there is no other problem; "" for none.
	Warning string
	// Trusts reports whether a broker account may send messages for a sender; nil accepts all. Other messages become
	// dead letters with the reason "sender".
	Trusts func(from message.From, user string) bool
	// Chance returns random numbers in [0, 1); by default from the global source.
	Chance func() float64
	Log    *slog.Logger // nil disables logging
}

// Backoff defines the pauses between connection attempts (MS-76).
type Backoff struct {
	First, Longest time.Duration // the pause begins with 0.5 s and doubles up to 30 s, ±20 %
	Steady         time.Duration // the pause starts at First again after a connection of this duration; 60 s
	Failing        time.Duration // pause after a permanent error; 60 s
}

func (c Config) withDefaults() Config {
	c.Outbox = orDefault(c.Outbox, 10_000)
	c.OutboxBytes = orDefault(c.OutboxBytes, 64<<20)
	c.Retry = orDefault(c.Retry, 10*time.Second)
	c.Backoff.First = orDefault(c.Backoff.First, 500*time.Millisecond)
	c.Backoff.Longest = orDefault(c.Backoff.Longest, 30*time.Second)
	c.Backoff.Steady = orDefault(c.Backoff.Steady, time.Minute)
	c.Backoff.Failing = orDefault(c.Backoff.Failing, time.Minute)

	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}

	return c
}

// orDefault returns given if it is positive, and fallback otherwise.
func orDefault[T int | time.Duration](given, fallback T) T {
	if given <= 0 {
		return fallback
	}
	return given
}

var _ bus.Bus = (*Client)(nil)
