package broker

import (
	"github.com/roboconf/workbench/runtime/broker/wire"
)

// maxInitialBody limits the memory that is allocated for a body before its data arrives, because the announced size may
// be false.
const maxInitialBody = 64 << 10

// beginPublish handles basic.publish, after which the content of the message follows. It waits while publishers are
// blocked.
func (ch *channel) beginPublish(m *wire.BasicPublish) error {
	if m.Immediate {
		return wire.Errorf(wire.NotImplemented, "immediate=true")
	}

	ch.conn.waitUntilUnblocked()
	ch.publish = *m
	ch.method = &ch.publish
	ch.hasHeader = false

	return nil
}

// handleContentFrame handles a content header or a part of a body. ch is nil when the channel does not exist.
func (ch *channel) handleContentFrame(c *conn, f wire.Frame) error {
	if ch == nil {
		return wire.Errorf(wire.ChannelError, "content on channel %d, which is not open", f.Channel)
	}
	if ch.closing {
		return nil
	}

	var err error
	switch {
	case ch.method == nil:
		return wire.Errorf(wire.UnexpectedFrame, "expected a method, got content")
	case f.Type == wire.FrameHeader && !ch.hasHeader:
		err = ch.handleContentHeader(f.Payload)
	case f.Type == wire.FrameBody && ch.hasHeader:
		err = ch.appendBody(f.Payload)
	default:
		return wire.Errorf(wire.UnexpectedFrame, "a frame of type %d out of order in content", f.Type)
	}

	if err == nil && ch.hasHeader && uint64(len(ch.body)) == ch.bodySize {
		m := ch.method
		ch.method = nil
		err = ch.publishMessage(m)
	}

	return ch.closeOnError((&wire.BasicPublish{}).ID(), err)
}

// handleContentHeader stores the properties and the body size of the message that is being published, and allocates
// room for its body. It fails for a class other than basic, and for a body larger than Config.MaxBody.
func (ch *channel) handleContentHeader(payload []byte) error {
	class, size, props, err := wire.SplitHeader(payload)
	if err != nil {
		return err
	}

	if class != wire.ClassBasic {
		return wire.Errorf(wire.UnexpectedFrame, "expected content header for class 60, got one for class %d instead",
			class)
	}

	if limit := ch.conn.broker.cfg.MaxBody; size > uint64(limit) {
		return wire.Errorf(wire.PreconditionFailed, "message size %d is larger than configured max size %d",
			size, limit)
	}

	// A small message needs only one allocation.
	room := make([]byte, len(props)+int(min(size, maxInitialBody)))
	copy(room, props)
	ch.hasHeader = true
	ch.bodySize = size
	ch.props = room[:len(props):len(props)]
	ch.body = room[len(props):len(props)]

	return nil
}

func (ch *channel) appendBody(payload []byte) error {
	if uint64(len(ch.body)+len(payload)) > ch.bodySize {
		return wire.Errorf(wire.UnexpectedFrame, "a body is longer than the %d bytes that were announced", ch.bodySize)
	}
	ch.body = append(ch.body, payload...)
	return nil
}

// publishMessage routes a message that has been received completely, then waits if the disk is too far behind.
func (ch *channel) publishMessage(m *wire.BasicPublish) error {
	c := ch.conn
	b := ch.conn.broker
	msg, err := newMessage(m.Exchange, m.RoutingKey, ch.props, ch.body)
	ch.props = nil
	ch.body = nil

	if err != nil {
		return err
	}

	b.update(func(now int64) { err = ch.routeMessage(msg, m.Mandatory, now) })

	if b.disk != nil {
		c.awaitDisk()
	}

	return err
}

// routeMessage checks the permissions, adds a message to its queues, and registers its confirmation. The caller must
// hold the broker's lock.
func (ch *channel) routeMessage(msg *message, mandatory bool, now int64) error {
	c := ch.conn
	b := ch.conn.broker
	x := b.router.Exchange(msg.exchange)

	if err := c.checkPermission(permWrite, "exchange", msg.exchange); err != nil {
		return err
	}

	if x == nil {
		return wire.Errorf(wire.NotFound, "no exchange '%s' in vhost '/'", msg.exchange)
	}
	if x.Settings.Internal {
		return wire.Errorf(wire.AccessRefused, "cannot publish to internal exchange '%s' in vhost '/'", x.Name)
	}

	if err := c.checkUserID(msg.props); err != nil {
		return err
	}

	msg.exchange = x.Name // share the memory of the name
	c.targets = c.targets[:0]
	for _, name := range b.router.Route(x, msg.key, msg.headers) {
		if q := b.queues[name]; q != nil {
			c.targets = append(c.targets, q)
		}
	}

	if len(c.targets) == 0 && mandatory {
		c.out.push(item{kind: itemReturn, channel: ch.number, msg: msg})
	}

	refused, batch := b.enqueue(msg, c.targets, now)
	clear(c.targets)

	if ch.confirmMode {
		ch.addPendingConfirm(batch, refused)
	}

	return nil
}

// checkUserID returns an error if the property user-id is set and is not the name of the publishing user.
func (c *conn) checkUserID(props []byte) error {
	d, err := wire.Scan(props)
	if err != nil || (d.HasUserID && string(d.UserID) != c.userName) {
		return wire.Errorf(wire.PreconditionFailed, "user_id property set to '%s' but authenticated user was '%s'",
			d.UserID, c.userName)
	}
	return nil
}

func (ch *channel) handleConfirmSelect(m *wire.ConfirmSelect) error {
	ch.conn.broker.update(func(int64) { ch.confirmMode = true })
	if !m.NoWait {
		ch.conn.send(ch.number, &wire.ConfirmSelectOk{})
	}
	return nil
}

// addPendingConfirm records a message that must be confirmed. The caller must hold the broker's lock.
func (ch *channel) addPendingConfirm(batch uint64, refused bool) {
	b := ch.conn.broker
	ch.published++
	if last := len(ch.pendingConfirms) - 1; last >= 0 &&
		ch.pendingConfirms[last].refused == refused && ch.pendingConfirms[last].batch >= batch {
		ch.pendingConfirms[last].upTo = ch.published
	} else {
		ch.pendingConfirms = append(ch.pendingConfirms, pendingConfirm{ch.published, batch, refused})
	}

	if batch != 0 {
		b.disk.confirmLater(batch, ch)
	}

	// The confirmation is sent when there is nothing more to read, so that it can cover many messages.
	if !ch.inConfirmList {
		ch.inConfirmList = true
		ch.conn.channelsToConfirm = append(ch.conn.channelsToConfirm, ch)
	}
}

// sendConfirms sends the confirmations of stored messages, in order. The caller must hold the broker's lock.
func (ch *channel) sendConfirms() {
	n := 0
	for n < len(ch.pendingConfirms) &&
		(ch.pendingConfirms[n].batch == 0 || ch.conn.broker.disk.log.Safe(ch.pendingConfirms[n].batch)) {
		n++
	}

	for i := 0; i < n; i++ {
		o := ch.pendingConfirms[i]
		if i+1 < n && ch.pendingConfirms[i+1].refused == o.refused {
			continue
		}

		it := item{kind: itemAck, channel: ch.number, tag: o.upTo, flag: true}
		if o.refused {
			it.kind = itemNack
		}

		ch.conn.out.push(it)
	}

	ch.pendingConfirms = ch.pendingConfirms[:copy(ch.pendingConfirms, ch.pendingConfirms[n:])]
}
