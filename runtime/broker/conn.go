package broker

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/runtime/broker/wire"
)

// These limits are proposed to clients or apply to them.
const (
	frameMax          = 128 << 10
	channelMax        = 2047
	initialFrameMax   = 16 << 10 // the frame size until it is negotiated
	handshakeTimeout  = 10 * time.Second
	closeTimeout      = 2 * time.Second // for the client's answer to a close
	maxJournalBacklog = 32 << 20        // bytes waiting for the disk above which publishers must wait
)

// conn is the connection of a client. Its reading goroutine owns it, except the fields under the broker's lock.
type conn struct {
	broker  *Broker
	nc      net.Conn
	log     *slog.Logger
	frames  *wire.Reader
	decoder wire.Decoder
	out     *outbox
	ctx     context.Context // ends with the connection
	cancel  context.CancelFunc

	maxFrame          int
	maxChannel        uint16
	heartbeat         time.Duration
	deadlineAt        time.Time
	capabilities      struct{ blocked, cancel, refusals bool } // features of the client
	closing           atomic.Bool                              // the server has sent a close and waits for the answer
	channelsToConfirm []*channel                               // channels with confirmations to send
	hasPublished      bool                                     // the reading goroutine's copy of isPublisher

	permissionCache map[permissionKey]bool // cache of permissions
	// cachedUsersVersion is the Broker.usersVersion for which permissionCache is valid.
	cachedUsersVersion uint64
	targets            []*mailbox

	// These fields are guarded by the broker's lock.
	userName          string
	user              *account
	channels          map[uint16]*channel
	exclusiveQueues   map[*mailbox]struct{}
	paused            bool // the client reads too slowly, so deliveries are paused
	isPublisher       bool
	blockedNoticeSent bool
	released          bool
}

type permissionKey struct {
	p    permission
	name string
}

func newConn(b *Broker, nc net.Conn) *conn {
	c := &conn{
		broker:          b,
		nc:              nc,
		log:             b.log.With("from", nc.RemoteAddr().String()),
		out:             newOutbox(),
		channels:        map[uint16]*channel{},
		exclusiveQueues: map[*mailbox]struct{}{},
		permissionCache: map[permissionKey]bool{},
		maxFrame:        frameMax,
		maxChannel:      channelMax,
	}

	c.ctx, c.cancel = context.WithCancel(context.Background())
	return c
}

// serve handles a connection until it ends.
func (c *conn) serve() {
	defer c.unregister()

	if err := c.handshake(); err != nil {
		if !errors.Is(err, io.EOF) {
			c.log.Info("a client was rejected", "err", err)
		}
		return
	}

	var writing sync.WaitGroup
	w := &writer{
		out:               c.out,
		nc:                c.nc,
		maxFrame:          c.maxFrame,
		resumeDeliveries:  c.resumeDeliveries,
		heartbeatInterval: c.heartbeat / 2,
	}
	writing.Go(func() {
		if err := w.run(); err != nil {
			c.log.Debug("cannot send to a client", "err", err)
		}
		c.cancel()
		_ = c.nc.Close() // ends the reading goroutine too
	})

	err := c.readFrames()
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, net.ErrClosed) && !c.closing.Load() {
		c.log.Info("a connection is lost", "user", c.userName, "err", err)
	}

	c.releaseResources()
	c.out.close()

	// The last messages are still sent if the client reads them soon.
	last := time.AfterFunc(closeTimeout, func() { _ = c.nc.Close() })
	writing.Wait()
	last.Stop()
}

// unregister closes the socket and removes the connection from the broker.
func (c *conn) unregister() {
	c.cancel()
	_ = c.nc.Close() // it may be closed already

	c.broker.mu.Lock()
	c.released = true
	delete(c.broker.conns, c)
	c.broker.mu.Unlock()
}

// Read reads from the socket for the frame reader, and renews the heartbeat deadline. It is called when all received
// frames are processed, so it first sends the pending confirmations.
func (c *conn) Read(p []byte) (int, error) {
	if len(c.channelsToConfirm) > 0 {
		c.broker.mu.Lock()
		c.sendAllConfirms()
		c.broker.mu.Unlock()
	}

	if c.heartbeat > 0 && !c.closing.Load() {
		// A client that sends nothing for two heartbeats is gone. The deadline is not updated with each call, to save
		// time.
		if now := time.Now(); c.deadlineAt.Sub(now) < 2*c.heartbeat {
			c.deadlineAt = now.Add(2*c.heartbeat + c.heartbeat/2)
			if err := c.nc.SetReadDeadline(c.deadlineAt); err != nil {
				return 0, err
			}

			if c.closing.Load() { // forceClose may have been called in the meantime
				c.setCloseDeadline()
			}
		}
	}

	return c.nc.Read(p)
}

// sendAllConfirms sends the confirmations that are ready on all channels. The caller must hold the broker's lock.
func (c *conn) sendAllConfirms() {
	for _, ch := range c.channelsToConfirm {
		ch.inConfirmList = false
		ch.sendConfirms()
	}
	c.channelsToConfirm = c.channelsToConfirm[:0]
}

// readFrames reads frames until the connection ends.
func (c *conn) readFrames() error {
	for {
		if err := c.waitForOutboxRoom(); err != nil {
			return err
		}

		f, err := c.frames.Next()
		if err == nil {
			err = c.handleFrame(f)
		}

		var violation *wire.Error
		switch {
		case err == nil:
		case errors.Is(err, errClosing):
			return nil
		case c.closing.Load():
			return err
		case errors.As(err, &violation):
			c.closeWithError(violation)
		default:
			return err
		}
	}
}

// errClosing ends a connection without an error.
var errClosing = errors.New("farewell")

// waitForOutboxRoom waits while the outbox is full, because the client does not read the answers to its requests.
func (c *conn) waitForOutboxRoom() error {
	for c.out.isFull() {
		select {
		case <-c.out.room:
		case <-c.ctx.Done():
			return net.ErrClosed
		}
	}

	return nil
}

// handleFrame handles a frame. An *wire.Error that is not Hard is reported on its channel instead of being returned.
func (c *conn) handleFrame(f wire.Frame) error {
	if f.Type == wire.FrameHeartbeat {
		if f.Channel != 0 || len(f.Payload) > 0 {
			return wire.Errorf(wire.FrameError, "a heartbeat with content, or on a channel")
		}
		return nil
	}

	if f.Type < wire.FrameMethod || f.Type > wire.FrameBody {
		return wire.Errorf(wire.FrameError, "a frame of the unknown type %d", f.Type)
	}
	if c.closing.Load() {
		return c.handleWhileClosing(f)
	}
	if f.Channel == 0 {
		return c.handleConnectionFrame(f)
	}

	return c.handleChannelFrame(f)
}

// handleWhileClosing handles a frame after the server has closed the connection. It returns errClosing for the client's
// close-ok or close, and ignores everything else.
func (c *conn) handleWhileClosing(f wire.Frame) error {
	if f.Type != wire.FrameMethod || f.Channel != 0 {
		return nil
	}

	m, err := c.decoder.Method(f.Payload)
	if err != nil {
		return nil
	}

	switch m.(type) {
	case *wire.ConnectionCloseOk:
		return errClosing
	case *wire.ConnectionClose:
		c.send(0, &wire.ConnectionCloseOk{})
		return errClosing
	}

	return nil
}

// handleConnectionFrame handles a frame on channel 0, whose methods concern the whole connection.
func (c *conn) handleConnectionFrame(f wire.Frame) error {
	if f.Type != wire.FrameMethod {
		return wire.Errorf(wire.UnexpectedFrame, "content on channel 0")
	}

	m, err := c.decoder.Method(f.Payload)
	if err != nil {
		return err
	}

	switch m := m.(type) {
	case *wire.ConnectionClose:
		c.releaseResources()
		c.send(0, &wire.ConnectionCloseOk{})
		return errClosing
	case *wire.ConnectionCloseOk:
		return errClosing
	case *wire.ConnectionUpdateSecret:
		violation := wire.Errorf(wire.NotImplemented, "credentials that are renewed")
		violation.Method = m.ID()
		return violation
	}

	violation := wire.Errorf(wire.CommandInvalid, "method %d of class %d does not belong here",
		m.ID().Number(), m.ID().Class())
	if m.ID().Class() != 10 {
		violation = wire.Errorf(wire.ChannelError, "method %d of class %d on channel 0",
			m.ID().Number(), m.ID().Class())
	}

	violation.Method = m.ID()
	return violation
}

// send adds a method to the outbox. Encoding cannot fail because of long names, since all names came from the
// protocol.
func (c *conn) send(channel uint16, m wire.Method) {
	frame, err := wire.AppendMethod(nil, channel, m)
	if err != nil {
		c.log.Error("an answer cannot be sent", "method", fmt.Sprintf("%T", m), "err", err)
		return
	}
	c.out.push(item{kind: itemFrame, frame: frame})
}

// truncateShortstr truncates a text to the 255 bytes that the protocol allows for a short string.
func truncateShortstr(text string) string { return text[:min(len(text), 255)] }

// closeWithError releases the resources of the client, and sends it an error that closes the connection.
func (c *conn) closeWithError(e *wire.Error) {
	c.log.Info("a connection is refused", "user", c.userName, "err", e)
	c.releaseResources()
	c.sendClose(e)
}

// sendClose sends connection.close, unless it was already sent, and sets the deadline for the client's answer.
func (c *conn) sendClose(e *wire.Error) {
	if c.closing.Swap(true) {
		return
	}

	c.send(0, &wire.ConnectionClose{
		ReplyCode: e.Code,
		ReplyText: truncateShortstr(e.Text),
		ClassID:   e.Method.Class(),
		MethodID:  e.Method.Number(),
	})

	c.setCloseDeadline()
}

func (c *conn) setCloseDeadline() {
	_ = c.nc.SetReadDeadline(time.Now().Add(closeTimeout)) // an error means that the connection is closed already
}

// forceClose closes the connection from another goroutine, with or without the broker's lock.
func (c *conn) forceClose(reason string) {
	c.sendClose(wire.Errorf(wire.ConnectionForced, "%s", reason))
	c.cancel()
}

// releaseResources requeues the client's unacknowledged messages, removes its consumers and deletes its exclusive
// queues.
func (c *conn) releaseResources() {
	c.broker.update(func(now int64) {
		if c.released {
			return
		}

		c.released = true
		c.channelsToConfirm = nil

		for _, ch := range c.channels {
			ch.removeConsumers()
		}

		for _, ch := range c.channels {
			ch.release(now)
		}

		for q := range c.exclusiveQueues {
			c.broker.deleteQueue(q)
		}

		clear(c.channels)
	})
}

// resumeDeliveries resumes the deliveries to a client that was reading too slowly. The writer calls it.
func (c *conn) resumeDeliveries() {
	c.broker.update(func(int64) {
		c.paused = false
		for _, ch := range c.channels {
			ch.markConsumerQueues()
		}
	})
}

// notifyBlocked tells a publisher that it is blocked for a reason, or no longer blocked if reason is "". The caller
// must hold the broker's lock.
func (c *conn) notifyBlocked(reason string) {
	switch {
	case !c.capabilities.blocked || c.released ||
		(reason != "" && !c.isPublisher) || c.blockedNoticeSent == (reason != ""):
		return
	case reason != "":
		c.send(0, &wire.ConnectionBlocked{Reason: truncateShortstr(reason)})
	default:
		c.send(0, &wire.ConnectionUnblocked{})
	}

	c.blockedNoticeSent = reason != ""
}

// waitUntilUnblocked marks the client as a publisher, and waits while the broker accepts no messages. Clients that only
// consume are not blocked, because their acknowledgements free memory.
func (c *conn) waitUntilUnblocked() {
	if c.hasPublished && !c.broker.isBlocked.Load() {
		return
	}

	c.hasPublished = true

	c.broker.mu.Lock()
	if !c.isPublisher {
		c.isPublisher = true
		c.notifyBlocked(c.broker.blockReason)
	}

	for c.broker.blockReason != "" && !c.closing.Load() {
		c.notifyBlocked(c.broker.blockReason)
		c.sendAllConfirms()
		unblocked := c.broker.unblocked
		c.broker.mu.Unlock()

		select {
		case <-unblocked:
		case <-c.ctx.Done():
		}

		c.broker.mu.Lock()
		c.deadlineAt = time.Time{} // the client may have sent something meanwhile

		if c.ctx.Err() != nil {
			break
		}
	}

	c.broker.mu.Unlock()
}

// awaitDisk waits while too much data waits for the disk.
func (c *conn) awaitDisk() {
	for behind, flushed := c.broker.disk.log.Pending(); behind > maxJournalBacklog &&
		c.ctx.Err() == nil; behind, flushed = c.broker.disk.log.Pending() {
		select {
		case <-flushed:
		case <-c.ctx.Done():
		}
	}
}

// checkPermission returns an error if the user lacks a permission for a queue or an exchange. The caller must hold the
// broker's lock.
func (c *conn) checkPermission(p permission, objectKind, name string) error {
	if c.cachedUsersVersion != c.broker.usersVersion || len(c.permissionCache) > 4096 {
		c.cachedUsersVersion = c.broker.usersVersion
		c.user = c.broker.users[c.userName]
		clear(c.permissionCache)
	}

	key := permissionKey{p, name}
	ok, seen := c.permissionCache[key]
	if !seen {
		ok = c.user != nil && c.user.allows(p, name)
		c.permissionCache[key] = ok
	}

	if !ok {
		return wire.Errorf(wire.AccessRefused, "%s access to %s '%s' in vhost '/' refused for user '%s'",
			permissionNames[p], objectKind, name, c.userName)
	}

	return nil
}

// certificateName returns the common name of the verified client certificate, or "".
func (c *conn) certificateName() string {
	t, ok := c.nc.(*tls.Conn)
	if !ok {
		return ""
	}

	state := t.ConnectionState()
	if len(state.VerifiedChains) == 0 {
		return ""
	}

	return state.PeerCertificates[0].Subject.CommonName
}
