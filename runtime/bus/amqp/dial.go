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
	user      atomic.Pointer[string] // see userName
}

// userName returns the user name that messages must carry, because the broker refuses any other. It is empty if a
// certificate determines the user.
func (d *dialer) userName() string { return *d.user.Load() }

// tlsConfig builds the crypto/tls configuration for the given settings.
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

// connect opens an AMQP connection, including TCP, TLS and login, within DialTimeout. Closing the returned net.Conn
// aborts the connection immediately.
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

// login performs the TLS handshake, if TLS is configured, and the AMQP login on an open TCP connection.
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

		raw = &alertRecorder{Conn: secure}
	}

	vhost := d.cfg.Settings.VHost
	if vhost == "" {
		vhost = "/"
	}

	conn, err := amqp.Open(raw, amqp.Config{
		SASL:       d.saslMechanisms(),
		Vhost:      vhost,
		Heartbeat:  d.cfg.Heartbeat,
		Locale:     "en_US",
		FrameSize:  131072,
		Properties: amqp.Table{"product": "roboconf", "platform": "Go", "connection_name": clientName(d.id)},
	})

	if a, ok := raw.(*alertRecorder); ok && err != nil {
		if alarm := a.alert.Load(); alarm != nil {
			return nil, *alarm
		}
	}

	return conn, err
}

// alertRecorder is a connection that records the TLS alert with which the broker closed it. In TLS 1.3 the broker
// checks the client certificate after the handshake, and the AMQP library keeps only the text of an error.
type alertRecorder struct {
	net.Conn
	alert atomic.Pointer[error]
}

// Read reads from the connection, and records the error if it is a TLS alert.
func (a *alertRecorder) Read(p []byte) (int, error) {
	n, err := a.Conn.Read(p)
	if err != nil && isAlert(err) {
		a.alert.Store(&err)
	}
	return n, err
}

// isAlert reports whether err is a TLS alert from the other side.
func isAlert(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "remote error"
}

// saslMechanisms returns the authentication mechanisms to offer. It chooses the client certificate if the settings
// contain no user.
func (d *dialer) saslMechanisms() []amqp.Authentication {
	s := d.cfg.Settings
	if s.User == "" && s.Cert != "" {
		return []amqp.Authentication{&amqp.ExternalAuth{}}
	}
	return []amqp.Authentication{&amqp.PlainAuth{Username: s.User, Password: s.Password}}
}

// loginError returns an error that explains a failed login to users. It is permanent if only a change of the settings
// can fix it.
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
		// stopped. So this only counts as a refusal the second time in a row.
		d.refusals++
		if d.refusals < 2 {
			return fmt.Errorf("log in at the broker %s as %s: %w", address, as, err)
		}
		return permanentError("log in at the broker %s as %s: %w: check the name and the password", address, as, err)
	}

	return d.classifyError(fmt.Sprintf("log in at the broker %s as %s", address, as), err)
}

func permanentError(format string, args ...any) error {
	return &reconnect.PermanentError{Err: fmt.Errorf(format, args...)}
}

// classifyError wraps err with the operation that was tried, and marks it according to whether a retry can help.
// Missing permissions and objects with different settings are permanent errors. A broker reports PRECONDITION_FAILED
// for several problems, so the error text decides (RabbitMQ: rabbit_misc, rabbit_channel).
func (d *dialer) classifyError(what string, err error) error {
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

			if d.learnUserName(said.Reason) {
				break
			}

			return &reconnect.RejectedError{Err: fmt.Errorf("%s: the broker rejects it: %w", what, err)}

		case amqp.ResourceLocked, amqp.NotImplemented:
			return permanentError("%s: %w", what, err)
		}
	}

	return fmt.Errorf("%s: %w", what, err)
}

// Classify returns the user name that a client learns from a refusal by the broker, if any, and the error that the
// client reports for it. Package amqptest uses it to test the classification against the error texts of real brokers.
func Classify(what string, refusal error) (user string, err error) {
	d := &dialer{}
	d.user.Store(new(string))
	err = d.classifyError(what, refusal)
	return d.userName(), err
}

// learnUserName extracts the client's actual user name from the text of a refusal, and stores it. With OAuth 2 the
// token determines the name, and the client only learns it when the broker refuses a message. learnUserName returns
// true if the text was such a refusal.
func (d *dialer) learnUserName(reason string) bool {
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
		dialer:            d,
		handler:           handler,
		quit:              make(chan struct{}),
		closed:            make(chan struct{}),
		declaredExchanges: map[string]bool{},
		routes:            map[route]exchangeAndKey{},
	}

	var err error
	l.conn, l.raw[0], err = d.connect(ctx, address)
	if err != nil {
		return nil, err
	}

	l.consuming, l.raw[1], err = d.connect(ctx, address)
	if err == nil {
		if err = l.openChannels(); err != nil {
			err = d.classifyError("open channels at the broker "+address, err)
		}
	}

	if err != nil {
		l.Abort()
		l.Close(ctx)
		return nil, err
	}

	return l, nil
}

// conflictGracePeriod returns how long a second consumer is assumed to be a previous connection that the broker has not
// closed yet.
func (d *dialer) conflictGracePeriod() time.Duration {
	switch {
	case d.cfg.Conflict > 0:
		return d.cfg.Conflict
	case d.connected:
		return 2*d.cfg.Heartbeat + 5*time.Second
	}
	return 3 * time.Second
}
