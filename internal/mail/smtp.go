package mail

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
)

// Encryption says how the connection to a server is encrypted.
type Encryption uint8

// The ways to encrypt a connection.
const (
	StartTLS Encryption = iota // after the first words; servers without it are refused
	TLS                        // from the start, usual on port 465
	Plain                      // not at all, passwords included
)

// SMTP is a transport that passes messages to a server.
type SMTP struct {
	Host, Port string
	Encryption Encryption
	// AnyCertificate accepts each certificate of the server, such as one that it signed itself.
	AnyCertificate bool
	// User and Password are the credentials; none are sent if User is empty.
	User, Password string
	Timeout        time.Duration // for the whole delivery; 30 s when zero
}

// Send passes a message to the server. Without an error, the server has accepted it for all recipients.
func (s SMTP) Send(ctx context.Context, m Message) error {
	written, err := m.write()
	if err != nil {
		return err
	}
	limit := cmp.Or(s.Timeout, 30*time.Second)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	address := net.JoinHostPort(s.Host, s.Port)
	if err = s.deliver(ctx, address, written); errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = fmt.Errorf("it does not answer within %s", limit)
	}
	if err != nil {
		return fmt.Errorf("send a message by %s: %w", address, err)
	}
	return nil
}

func (s SMTP) deliver(ctx context.Context, address string, m envelope) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })() // the client has time limits of minutes
	c, err := s.greet(conn)
	if err != nil {
		_ = conn.Close()
		return err
	}
	defer func() { _ = c.Close() }()
	if s.User != "" {
		if err := s.authenticate(c); err != nil {
			return err
		}
	}
	if err := c.SendMail(m.from, m.to, bytes.NewReader(m.text)); err != nil {
		return err
	}
	_ = c.Quit() // the server has the message
	return nil
}

// greet starts the conversation, encrypted if it must be.
func (s SMTP) greet(conn net.Conn) (*smtp.Client, error) {
	config := &tls.Config{ServerName: s.Host, InsecureSkipVerify: s.AnyCertificate}
	switch s.Encryption {
	case StartTLS:
		return smtp.NewClientStartTLS(conn, config)
	case TLS:
		conn = tls.Client(conn, config)
	}
	return smtp.NewClient(conn), nil
}

// authenticate sends the credentials. LOGIN is for servers that know nothing better.
func (s SMTP) authenticate(c *smtp.Client) error {
	var mechanism sasl.Client
	switch {
	case c.SupportsAuth(sasl.Plain):
		mechanism = sasl.NewPlainClient("", s.User, s.Password)
	case c.SupportsAuth(sasl.Login):
		mechanism = sasl.NewLoginClient(s.User, s.Password)
	default:
		return errors.New("it accepts no password on this connection")
	}
	if err := c.Auth(mechanism); err != nil {
		return fmt.Errorf("log in as %s: %w", s.User, err)
	}
	return nil
}
