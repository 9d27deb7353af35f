package reconnect

import (
	"errors"
	"fmt"
	"time"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/message"
)

var errDeadRefused = errors.New("the broker refuses dead letters: their queue is full or not writable")

var errSender = errors.New("sender") // the reason for a message with a wrong sender

// maxUnknownTypes limits how many unknown message types are remembered, because their names come from other clients.
const maxUnknownTypes = 1000

// Delivered decodes and validates a received message. It then passes the message to the listener, ignores it, or sends
// it to the dead letters.
func (s *session) Delivered(in Incoming) {
	msg, err := s.c.cfg.Codec.Decode(in.Body)
	switch {
	case errors.Is(err, message.ErrUnknownType):
		s.c.countUnknownType(err)
		in.Ack()

	case err != nil:
		s.sendToDeadLetters(in, err)

	case msg.Domain != s.c.id.Domain:
		s.c.increment(&s.c.counts.Foreign)
		in.Ack()

	case msg.Expired(time.Now()):
		s.c.increment(&s.c.counts.Expired)
		in.Ack()

	case s.c.cfg.Trusts != nil && !s.c.cfg.Trusts(msg.From, in.User):
		s.sendToDeadLetters(in, &message.Error{
			Reason: errSender,
			Type:   msg.Type,
			Detail: fmt.Sprintf("its sender is %s %s %s, but the broker account %q published it",
				msg.From.Kind, msg.From.App, msg.From.Scope, in.User),
		})

	default:
		s.c.notifier.enqueue(event{
			kind:     deliveredEvent,
			delivery: bus.Delivery{Msg: msg, Raw: in.Body, Again: in.Again, Ack: in.Ack},
		})
	}
}

func (c *Client) increment(n *int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	*n++
}

// countUnknownType counts a message of an unknown type, and logs the first one of each type.
func (c *Client) countUnknownType(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.counts.Unknown++

	var refused *message.Error
	if !errors.As(err, &refused) || c.loggedUnknownTypes[refused.Type] || len(c.loggedUnknownTypes) >= maxUnknownTypes {
		return
	}

	c.loggedUnknownTypes[refused.Type] = true
	c.cfg.Log.Warn("messages of an unknown type are ignored", "type", refused.Type)
}

// sendToDeadLetters sends an unreadable message to the dead letters. The message is acknowledged when the broker has
// confirmed the copy.
func (s *session) sendToDeadLetters(in Incoming, err error) {
	dead := &DeadLetter{In: in, Reason: "syntax", Detail: err.Error()}
	if refused := (*message.Error)(nil); errors.As(err, &refused) {
		dead.Reason = fmt.Sprint(refused.Reason)
		dead.Detail = refused.Detail
	}

	s.c.mu.Lock()
	defer s.c.mu.Unlock()

	if s.isClosed() {
		return
	}

	s.c.counts.Dead++
	s.c.cfg.Log.Warn("a message is sent to the dead letters", "id", in.ID, "reason", dead.Reason, "detail", dead.Detail)
	s.c.outbox.push(&entry{kind: deadLetter, body: in.Body, dead: dead})
	s.wakePump()
}
