package amqp

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/reconnect"
)

// dialer opens the connections of one client, one at a time.
type dialer struct {
	cfg       Config
	id        bus.Identity
	tls       *tls.Config            // nil for none
	refusals  int                    // consecutive logins that the broker closed without a reason
	connected bool                   // a connection was ready before
	user      atomic.Pointer[string] // see as
}

// as returns the user name that messages must contain, because the broker refuses any other; "" where a certificate
// defines it.
func (d *dialer) as() string { return *d.user.Load() }

// tlsConfig converts settings for crypto/tls.
func tlsConfig(s bus.Settings) (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: s.ServerName, InsecureSkipVerify: s.Insecure}
	if s.CA != "" {
		c.RootCAs = x509.NewCertPool()
		if !c.RootCAs.AppendCertsFromPEM([]byte(s.CA)) {
			return nil, errors.New("the certificate of the authority is not valid PEM")
		}
	}

	if s.Cert == "" && s.Key == "" {
		return c, nil
	}

	pair, err := tls.X509KeyPair([]byte(s.Cert), []byte(s.Key))
	if err != nil {
		return nil, fmt.Errorf("read the certificate and key of the client: %w", err)
	}

	c.Certificates = []tls.Certificate{pair}
	return c, nil
}

// connect opens an AMQP connection (TCP, TLS, login) within DialTimeout. Closing the returned net.Conn ends it at
// once.
func (d *dialer) connect(ctx context.Context, address string) (*amqp.Connection, net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, d.cfg.DialTimeout)
	defer cancel()

	raw, err := d.cfg.Connect(ctx, "tcp", address)
	if err != nil {
		return nil, nil, fmt.Errorf("connect to the broker: %w", err)
	}

	stop := context.AfterFunc(ctx, func() { raw.Close() })
	conn, err := d.login(ctx, raw, address)
	if !stop() && err == nil {
		err = ctx.Err()
	}

	if err != nil {
		raw.Close()
		return nil, nil, d.loginError(err, address)
	}

	d.refusals = 0
	return conn, raw, nil
}

// connectAny connects to the first address that answers.
func (d *dialer) connectAny(ctx context.Context) (conn *amqp.Connection, raw net.Conn, err error) {
	for _, address := range d.cfg.Settings.Addresses {
		conn, raw, failed := d.connect(ctx, address)
		if failed == nil {
			return conn, raw, nil
		}

		if err = errors.Join(err, failed); ctx.Err() != nil {
			break
		}
	}

	return nil, nil, err
}

func (d *dialer) login(ctx context.Context, raw net.Conn, address string) (*amqp.Connection, error) {
	if d.tls != nil {
		c := d.tls.Clone()
		if c.ServerName == "" {
			c.ServerName, _, _ = net.SplitHostPort(address) // validated by newDialer
		}

		secure := tls.Client(raw, c)
		if err := secure.HandshakeContext(ctx); err != nil {
			return nil, err
		}

		raw = &alarmed{Conn: secure}
	}

	vhost := d.cfg.Settings.VHost
	if vhost == "" {
		vhost = "/"
	}

	conn, err := amqp.Open(raw, amqp.Config{
		SASL:       d.sasl(),
		Vhost:      vhost,
		Heartbeat:  d.cfg.Heartbeat,
		Locale:     "en_US",
		FrameSize:  131072,
		Properties: amqp.Table{"product": "roboconf", "platform": "Go", "connection_name": clientName(d.id)},
	})

	if a, ok := raw.(*alarmed); ok && err != nil {
		if alarm := a.alarm.Load(); alarm != nil {
			return nil, *alarm
		}
	}

	return conn, err
}

// alarmed stores the reason for which the broker ended TLS. In TLS 1.3 the broker checks the client certificate after
// the handshake, and the AMQP library keeps only the text of an error.
type alarmed struct {
	net.Conn
	alarm atomic.Pointer[error]
}

func (a *alarmed) Read(p []byte) (int, error) {
	n, err := a.Conn.Read(p)
	if err != nil && isAlert(err) {
		a.alarm.Store(&err)
	}
	return n, err
}

// isAlert reports whether the other side ended TLS with a reason.
func isAlert(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "remote error"
}

// sasl uses the client certificate if the settings contain no user.
func (d *dialer) sasl() []amqp.Authentication {
	s := d.cfg.Settings
	if s.User == "" && s.Cert != "" {
		return []amqp.Authentication{&amqp.ExternalAuth{}}
	}
	return []amqp.Authentication{&amqp.PlainAuth{Username: s.User, Password: s.Password}}
}

// loginError explains an error to users. Errors that only a change of the settings can fix are permanent.
func (d *dialer) loginError(err error, address string) error {
	var (
		cert  *tls.CertificateVerificationError
		plain tls.RecordHeaderError
	)

	as := "user " + d.cfg.Settings.User
	if d.cfg.Settings.User == "" {
		as = "the client's certificate"
	}

	switch {
	case errors.As(err, &cert):
		return permanentError("verify the certificate of the broker at %s: %w: check the certificate authority, "+
			"the server name and the dates", address, err)
	case errors.As(err, &plain):
		return permanentError("open a TLS connection to the broker at %s: %w: is this the port for TLS?", address, err)
	case isAlert(err):
		return permanentError("open a TLS connection to the broker at %s: it refuses: %w: check the certificate of "+
			"the client", address, err)
	case errors.Is(err, amqp.ErrSASL):
		return permanentError("log in at the broker %s as %s: it offers no supported authentication method: %w",
			address, as, err)
	case errors.Is(err, amqp.ErrCredentials):
		// A broker may close the connection without a reason when it refuses a login, but also when it is being
		// stopped. So only the second time counts.
		d.refusals++
		if d.refusals < 2 {
			return fmt.Errorf("log in at the broker %s as %s: %w", address, as, err)
		}
		return permanentError("log in at the broker %s as %s: %w: check the name and the password", address, as, err)
	}

	return d.classified(fmt.Sprintf("log in at the broker %s as %s", address, as), err)
}

func permanentError(format string, args ...any) error {
	return &reconnect.PermanentError{Err: fmt.Errorf(format, args...)}
}

// classified adds what was tried, and decides whether a retry can help. Missing permissions and objects with other
// settings are permanent errors. A broker reports PRECONDITION_FAILED for several problems, so the text decides
// (RabbitMQ: rabbit_misc, rabbit_channel).
func (d *dialer) classified(what string, err error) error {
	var said *amqp.Error
	if errors.As(err, &said) && said.Server {
		switch said.Code {
		case amqp.AccessRefused, amqp.NotAllowed:
			return permanentError("%s: the broker does not allow it: %w", what, err)

		case amqp.PreconditionFailed, amqp.ContentTooLarge:
			if strings.Contains(said.Reason, "inequivalent") {
				return permanentError("%s: it exists with settings that differ from those of this version: %w: "+
					"remove it when it is empty, or use another domain", what, err)
			}

			if d.learn(said.Reason) {
				break
			}

			return &reconnect.RejectedError{Err: fmt.Errorf("%s: the broker rejects it: %w", what, err)}

		case amqp.ResourceLocked, amqp.NotImplemented:
			return permanentError("%s: %w", what, err)
		}
	}

	return fmt.Errorf("%s: %w", what, err)
}

// Classify returns the error that a client reports when the broker refuses something, and the user name that it learns
// from the refusal, if any. Package amqptest holds it against the texts of real brokers.
func Classify(what string, refusal error) (user string, err error) {
	d := &dialer{}
	d.user.Store(new(string))
	err = d.classified(what, refusal)
	return d.as(), err
}

// learn stores the user name that the broker uses for the client, if that differs from the settings. With OAuth 2 the
// token defines the name, and the client learns it only when the broker refuses a message. learn reports whether the
// text was such a refusal.
func (d *dialer) learn(reason string) bool {
	_, name, ok := strings.Cut(reason, "but authenticated user was '")
	if end := strings.LastIndexByte(name, '\''); ok && end >= 0 {
		name = name[:end]
		d.user.Store(&name)
	}
	return ok
}

// dial opens a connection. Only one goroutine calls it.
func (d *dialer) dial(ctx context.Context, address string, handler reconnect.ConnHandler) (reconnect.Conn, error) {
	l := &connection{
		d:       d,
		handler: handler,
		quit:    make(chan struct{}),
		closed:  make(chan struct{}),
		apps:    map[string]bool{},
		routes:  map[route]names{},
	}

	var err error
	l.conn, l.raw[0], err = d.connect(ctx, address)
	if err != nil {
		return nil, err
	}

	l.consuming, l.raw[1], err = d.connect(ctx, address)
	if err == nil {
		if err = l.open(); err != nil {
			err = d.classified("open channels at the broker "+address, err)
		}
	}

	if err != nil {
		l.Abort()
		l.Close(ctx)
		return nil, err
	}

	return l, nil
}

// grace returns how long a second consumer is assumed to be an old connection that the broker has not closed yet.
func (d *dialer) grace() time.Duration {
	switch {
	case d.cfg.Conflict > 0:
		return d.cfg.Conflict
	case d.connected:
		return 2*d.cfg.Heartbeat + 5*time.Second
	}
	return 3 * time.Second
}
