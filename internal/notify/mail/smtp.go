package mail

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"github.com/roboconf/workbench/internal/retry"
)

// Encryption says how the connection to a server is encrypted.
type Encryption uint8

// These are the ways to encrypt a connection.
const (
	StartTLS Encryption = iota // after the greeting; servers without it are refused
	TLS                        // from the start, usual on port 465
	Plain                      // no encryption, not even for passwords
)

// SMTP is a transport that passes messages to a server.
type SMTP struct {
	Host, Port string
	Encryption Encryption
	// AnyCertificate accepts any certificate of the server, such as a self-signed one.
	AnyCertificate bool
	// User and Password are the credentials; none are sent if User is empty.
	User, Password string
	// LocalName is the name with which this host greets the server. If it is empty, the full host name or the address
	// is used.
	LocalName string
	Timeout   time.Duration // for the whole delivery; 30 s when zero

	// retryDelay is the wait before the second attempt, and doubles after that. Zero means 2 s.
	retryDelay time.Duration
}

const maxAttempts = 4

// ErrPartial is wrapped in the error for a message that only some recipients got.
var ErrPartial = errors.New("the other recipients got it")

// delivery is the state of sending one message. Its envelope lists only the recipients that are still to be tried.
type delivery struct {
	envelope
	accepted int
	refusals []string // the permanent failures
}

// Send passes a message to the server. A nil error means that the server has accepted it for all recipients. A refused
// recipient does not stop the delivery to the others, and temporary failures are retried.
func (s SMTP) Send(ctx context.Context, m Message) error {
	written, err := m.encode()
	if err != nil {
		return err
	}

	address := net.JoinHostPort(s.Host, s.Port)
	d := &delivery{envelope: written}
	if err := s.deliverWithRetries(ctx, address, d); err != nil {
		d.refusals = append(d.refusals, err.Error())
	}

	if len(d.refusals) == 0 {
		return nil
	}

	reasons := strings.Join(strings.Fields(strings.ReplaceAll(strings.Join(d.refusals, "; "), "\n", "; ")), " ")

	if d.accepted > 0 {
		return fmt.Errorf("send a message by %s: %s; %w", address, reasons, ErrPartial)
	}

	return fmt.Errorf("send a message by %s: %s", address, reasons)
}

// deliverWithRetries makes attempts until one succeeds or fails permanently, or the attempts or the time run out.
func (s SMTP) deliverWithRetries(ctx context.Context, address string, d *delivery) error {
	limit := cmp.Or(s.Timeout, 30*time.Second)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	for attempt := 1; ; attempt++ {
		err := s.attemptDelivery(ctx, address, d)
		switch {
		case err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded):
			return fmt.Errorf("it does not answer within %s", limit)
		case !isTemporary(err):
			return err
		case attempt == maxAttempts:
			return fmt.Errorf("%w (%d attempts)", err, attempt)
		}

		if retry.Sleep(ctx, cmp.Or(s.retryDelay, 2*time.Second)<<(attempt-1)) != nil {
			return err
		}
	}
}

// isTemporary reports whether the server has replied with 4xx, or has closed the connection as it does after 421.
func isTemporary(err error) bool {
	reply, ok := errors.AsType[*smtp.SMTPError](err)
	return (ok && reply.Temporary()) || errors.Is(err, io.EOF)
}

// attemptDelivery connects to the server once, logs in if necessary, and transfers the message.
func (s SMTP) attemptDelivery(ctx context.Context, address string, d *delivery) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	// The client's own timeouts are minutes long.
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()

	c, err := s.greet(conn)
	if err != nil {
		return err
	}
	// The result is already known when QUIT is sent.
	defer func() { _ = c.Quit() }()

	if s.User != "" {
		if err := s.authenticate(c); err != nil {
			return err
		}
	}

	return d.transfer(c)
}

// transfer sends the message to the recipients that the server accepts now. It removes them from d.to, as well as the
// recipients that the server refuses permanently.
func (d *delivery) transfer(c *smtp.Client) error {
	wide := strings.ContainsFunc(d.from+strings.Join(d.to, ""), func(r rune) bool { return r > unicode.MaxASCII })
	if err := c.Mail(d.from, &smtp.MailOptions{UTF8: wide}); err != nil {
		return fmt.Errorf("the sender %s: %w", d.from, err)
	}

	var accepted []string
	var deferred error
	d.to = slices.DeleteFunc(d.to, func(to string) (refused bool) {
		err := c.Rcpt(to, nil)
		switch reply, ok := errors.AsType[*smtp.SMTPError](err); {
		case err == nil:
			accepted = append(accepted, to)
		case ok && !reply.Temporary():
			d.refusals = append(d.refusals, fmt.Sprintf("the recipient %s: %v", to, err))
			refused = true
		default:
			deferred = errors.Join(deferred, fmt.Errorf("the recipient %s: %w", to, err))
		}

		return refused
	})

	if len(accepted) == 0 {
		return deferred
	}

	w, err := c.Data()
	if err == nil {
		_, err = w.Write(d.text)
		err = cmp.Or(err, w.Close())
	}

	if err == nil {
		d.accepted += len(accepted)
		d.to = slices.DeleteFunc(d.to, func(to string) bool { return slices.Contains(accepted, to) })
	}

	return errors.Join(err, deferred)
}

// authenticate sends the credentials. It uses LOGIN only if the server does not support PLAIN.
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
