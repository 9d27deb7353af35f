package broker

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/broker/wire"
)

// loginDelay delays the answer to wrong credentials. Only the client that sent them waits.
const loginDelay = time.Second

// handshake negotiates the connection until the virtual host is open. It writes directly to the socket, because the
// writer does not run yet.
func (c *conn) handshake() error {
	if err := c.nc.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return err
	}

	if err := c.startTLS(); err != nil {
		return err
	}

	c.frames = wire.NewReader(c, initialFrameMax)
	hello, err := c.frames.Bytes(len(wire.ProtocolHeader))
	if err != nil {
		return err
	}

	if string(hello) != wire.ProtocolHeader {
		_, err := c.nc.Write([]byte(wire.ProtocolHeader))
		return errors.Join(fmt.Errorf("the protocol header %q is not that of AMQP 0-9-1", hello), err)
	}

	for _, step := range []func() error{c.authenticate, c.negotiateLimits, c.openVirtualHost} {
		if err := step(); err != nil {
			return c.rejectHandshake(err)
		}
	}

	if err := c.nc.SetDeadline(time.Time{}); err != nil {
		return err
	}

	c.deadlineAt = time.Time{} // heartbeats are checked from here on

	if c.closing.Load() { // closed in the meantime
		c.setCloseDeadline()
	}

	c.frames.Max = c.maxFrame
	c.log.Info("a client is connected", "user", c.userName)
	return nil
}

// startTLS starts TLS if it is configured.
func (c *conn) startTLS() error {
	if c.broker.cfg.TLS == nil {
		return nil
	}

	t := tls.Server(c.nc, c.broker.cfg.TLS)
	ctx, cancel := context.WithTimeout(c.ctx, handshakeTimeout)
	defer cancel()
	if err := t.HandshakeContext(ctx); err != nil {
		return fmt.Errorf("TLS handshake: %w", err)
	}

	c.broker.mu.Lock()
	c.nc = t
	c.broker.mu.Unlock()

	return nil
}

// rejectHandshake sends a protocol error to the client and waits briefly for its answer. It returns err.
func (c *conn) rejectHandshake(err error) error {
	var e *wire.Error
	if !errors.As(err, &e) {
		return err
	}

	c.closing.Store(true)

	if c.writeNow(&wire.ConnectionClose{
		ReplyCode: e.Code,
		ReplyText: truncateShortstr(e.Text),
		ClassID:   e.Method.Class(),
		MethodID:  e.Method.Number(),
	}) != nil {
		return err
	}

	c.setCloseDeadline()

	for {
		f, readErr := c.frames.Next()
		if readErr != nil || c.handleWhileClosing(f) != nil {
			return err
		}
	}
}

// writeNow writes a method immediately.
func (c *conn) writeNow(m wire.Method) error {
	frame, err := wire.AppendMethod(nil, 0, m)
	if err != nil {
		return err
	}

	_, err = c.nc.Write(frame)
	return err
}

// expectMethod reads the next method, which must have the type M. The client may also close the connection.
func expectMethod[M wire.Method](c *conn) (M, error) {
	var want M
	for {
		f, err := c.frames.Next()
		if err != nil {
			return want, err
		}
		if f.Type == wire.FrameHeartbeat {
			continue
		}

		if f.Type != wire.FrameMethod || f.Channel != 0 {
			return want, wire.Errorf(wire.UnexpectedFrame, "a frame of type %d on channel %d during the negotiation",
				f.Type, f.Channel)
		}

		m, err := c.decoder.Method(f.Payload)
		if err != nil {
			return want, err
		}

		if got, ok := m.(M); ok {
			return got, nil
		}

		if _, ok := m.(*wire.ConnectionClose); ok {
			return want, errors.Join(errors.New("it closed the connection during the negotiation"),
				c.writeNow(&wire.ConnectionCloseOk{}))
		}

		return want, wire.Errorf(wire.CommandInvalid, "method %d of class %d during the negotiation",
			m.ID().Number(), m.ID().Class())
	}
}

// serverCapabilities lists the features of the server with their AMQP names.
var serverCapabilities = wire.Table{
	{Name: "publisher_confirms", Value: true},
	{Name: "exchange_exchange_bindings", Value: true},
	{Name: "basic.nack", Value: true},
	{Name: "consumer_cancel_notify", Value: true},
	{Name: "connection.blocked", Value: true},
	{Name: "consumer_priorities", Value: true},
	{Name: "authentication_failure_close", Value: true},
	{Name: "per_consumer_qos", Value: true},
}

// authenticate sends connection.start, and checks the credentials in the client's answer.
func (c *conn) authenticate() error {
	mechanisms := "PLAIN"
	if t := c.broker.cfg.TLS; t != nil && t.ClientCAs != nil {
		mechanisms = "PLAIN EXTERNAL"
	}

	err := c.writeNow(&wire.ConnectionStart{
		VersionMajor: 0,
		VersionMinor: 9,
		Mechanisms:   []byte(mechanisms),
		Locales:      []byte("en_US"),
		ServerProperties: wire.Table{
			{Name: "product", Value: "Roboconf Workbench"},
			{Name: "version", Value: "1.0"},
			{Name: "platform", Value: runtime.Version()},
			{Name: "capabilities", Value: serverCapabilities},
		},
	})
	if err != nil {
		return err
	}

	m, err := expectMethod[*wire.ConnectionStartOk](c)
	if err != nil {
		return err
	}

	c.storeClientProperties(m.ClientProperties)

	name, user, err := c.verifyCredentials(m)
	if err != nil {
		return err
	}
	if user == nil {
		return c.refuseLogin(name, m)
	}

	c.broker.mu.Lock()
	c.userName = name
	c.user = user
	c.cachedUsersVersion = c.broker.usersVersion - 1
	c.broker.mu.Unlock()

	return nil
}

// storeClientProperties stores the features and the name of the client.
func (c *conn) storeClientProperties(properties wire.Table) {
	v, _ := properties.Find("capabilities")
	can, _ := v.(wire.Table)
	able := func(name string) bool {
		v, _ := can.Find(name)
		return v == true
	}

	c.capabilities.blocked = able("connection.blocked")
	c.capabilities.cancel = able("consumer_cancel_notify")
	c.capabilities.refusals = able("authentication_failure_close")

	if name, _ := properties.Find("connection_name"); name != nil {
		if text, ok := name.(string); ok {
			c.log = c.log.With("name", truncateShortstr(text))
		}
	}
}

// verifyCredentials returns the user whose identity the client proves, or nil if the credentials are wrong.
func (c *conn) verifyCredentials(m *wire.ConnectionStartOk) (name string, user *account, err error) {
	switch m.Mechanism {
	case "PLAIN":
		parts := bytes.SplitN(m.Response, []byte{0}, 3)
		if len(parts) != 3 {
			return "", nil, wire.Errorf(wire.SyntaxError, "a response of PLAIN has a user, a password")
		}
		name = string(parts[1])
		return name, c.broker.verifyPassword(name, string(parts[2])), nil
	case "EXTERNAL":
		name = c.certificateName()
		if name == "" {
			return "", nil, nil
		}
		return name, c.broker.findUser(name), nil
	}

	return "", nil, wire.Errorf(wire.CommandInvalid, "unknown authentication mechanism '%s'", m.Mechanism)
}

// refuseLogin rejects wrong credentials after a delay.
func (c *conn) refuseLogin(name string, m *wire.ConnectionStartOk) error {
	c.log.Warn("a login is refused", "user", truncateShortstr(name), "mechanism", m.Mechanism)
	_ = retry.Sleep(c.ctx, loginDelay)

	if !c.capabilities.refusals {
		return errors.New("wrong credentials")
	}

	violation := wire.Errorf(wire.AccessRefused,
		"Login was refused using authentication mechanism %s. For details see the broker logfile.", m.Mechanism)
	violation.Method = m.ID()

	return violation
}

// negotiateLimits agrees with the client on the number of channels, the frame size and the heartbeat.
func (c *conn) negotiateLimits() error {
	beat := max(c.broker.cfg.Heartbeat, 0)
	seconds := uint16(min((beat+time.Second-1)/time.Second, 65535))
	if err := c.writeNow(&wire.ConnectionTune{
		ChannelMax: channelMax,
		FrameMax:   frameMax,
		Heartbeat:  seconds,
	}); err != nil {
		return err
	}

	m, err := expectMethod[*wire.ConnectionTuneOk](c)
	if err != nil {
		return err
	}

	switch {
	case m.FrameMax == 0 || m.FrameMax > frameMax:
		return wire.Errorf(wire.NotAllowed, "negotiated frame_max = %d is higher than the maximum allowed value (%d)",
			m.FrameMax, frameMax)
	case m.FrameMax < wire.MinFrame:
		return wire.Errorf(wire.NotAllowed, "negotiated frame_max = %d is lower than the minimum allowed value (%d)",
			m.FrameMax, wire.MinFrame)
	case m.ChannelMax == 0 || m.ChannelMax > channelMax:
		return wire.Errorf(wire.NotAllowed, "negotiated channel_max = %d is higher than the maximum allowed value (%d)",
			m.ChannelMax, channelMax)
	}

	c.maxFrame = int(m.FrameMax)
	c.maxChannel = m.ChannelMax
	c.heartbeat = time.Duration(m.Heartbeat) * time.Second

	return nil
}

func (c *conn) openVirtualHost() error {
	m, err := expectMethod[*wire.ConnectionOpen](c)
	if err != nil {
		return err
	}

	if m.VirtualHost != "/" {
		violation := wire.Errorf(wire.NotAllowed, "vhost %s not found", m.VirtualHost)
		violation.Method = m.ID()
		return violation
	}

	return c.writeNow(&wire.ConnectionOpenOk{})
}
