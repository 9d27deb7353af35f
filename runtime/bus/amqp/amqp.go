// Package amqp implements a bus over AMQP 0-9-1.
//
// It works with RabbitMQ and with the embedded broker. Each client declares the exchanges and queues that it needs.
// It never deletes an existing one because of different settings. Everything that outlives a connection is in package
// reconnect.
package amqp

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/reconnect"
	"github.com/roboconf/workbench/runtime/message"
)

// Config configures the clients of one broker. All fields except Settings have defaults.
type Config struct {
	Settings bus.Settings
	// MaxBytes limits the size of an encoded message; 1 MiB by default, at most 8 MiB (MS-50).
	MaxBytes int
	// Outbox limits the number of waiting messages, OutboxBytes their size; 10,000 and 64 MiB by default (MS-72).
	Outbox, OutboxBytes int
	// Prefetch limits the number of unacknowledged deliveries; by default 32, and 256 for the manager (MS-74).
	Prefetch int
	// Heartbeat is the heartbeat interval of the protocol (10 s). DialTimeout limits the time to connect (5 s)
	// (MS-76).
	Heartbeat, DialTimeout time.Duration
	// Retry is the pause before an agent repeats a message that found no queue; 10 s by default (MS-72).
	Retry time.Duration
	// Conflict is how long another consumer of the queue is assumed to be a previous connection of this client that the
	// broker has not closed yet. The default is 25 s for a client that was connected before, and 3 s for a new one.
	Conflict time.Duration
	// VerifySender rejects messages whose sender does not match the broker account that published them (MS-72). They
	// become dead letters. An agent with its own AgentAccount always verifies, because then all agents have their own
	// accounts.
	VerifySender bool
	// Pace sets the pauses between connection attempts.
	Pace reconnect.Backoff
	// Connect opens a TCP connection; by default with a net.Dialer.
	Connect func(ctx context.Context, network, address string) (net.Conn, error)
	// Chance returns random numbers in [0, 1); by default from the global source.
	Chance func() float64
	Log    *slog.Logger // nil disables logging
}

// maxTunnelBackoff is the longest pause between two attempts to connect through a tunnel. It is short because these
// attempts never leave the machine while the manager is away, and a user is waiting for the first attempt after the
// manager returns.
const maxTunnelBackoff = 2 * time.Second

// Client is a bus.Bus over AMQP.
type Client = reconnect.Client

// Open starts a client. It returns immediately, whether or not the broker is reachable. An error means that the
// settings are invalid.
func Open(cfg Config, id bus.Identity, l bus.Listener) (*Client, error) {
	d, err := newDialer(cfg, id)
	if err != nil {
		return nil, fmt.Errorf("open the bus of %s: %w", clientName(id), err)
	}

	if cfg.Pace.Longest == 0 && slices.Equal(cfg.Settings.Addresses, []string{bus.TunnelAddress}) {
		cfg.Pace.Longest = maxTunnelBackoff
	}

	warning := ""
	if cfg.Settings.TLS && cfg.Settings.Insecure {
		warning = "the certificate of the broker is not verified (insecure): an attacker on the network can read and change messages"
		d.cfg.Log.Warn(warning)
	}

	return reconnect.Open(reconnect.Config{
		Addresses:   cfg.Settings.Addresses,
		Codec:       message.Codec{MaxBytes: cfg.MaxBytes},
		Outbox:      cfg.Outbox,
		OutboxBytes: cfg.OutboxBytes,
		Retry:       cfg.Retry,
		Backoff:     cfg.Pace,
		Warning:     warning,
		Trusts:      d.senderVerifier(),
		Chance:      cfg.Chance,
		Log:         d.cfg.Log,
	}, d.id, l, d.dial)
}

// Opener returns a bus.Opener that calls Open with cfg.
func Opener(cfg Config) bus.Opener {
	return func(id bus.Identity, l bus.Listener) (bus.Bus, error) {
		c, err := Open(cfg, id, l)
		if err != nil {
			return nil, err
		}
		return c, nil
	}
}

// newDialer validates the addresses in cfg, fills in the defaults and prepares the TLS configuration. It does not
// connect to the broker.
func newDialer(cfg Config, id bus.Identity) (*dialer, error) {
	if id.Domain == "" {
		id.Domain = "default"
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}

	if len(cfg.Settings.Addresses) == 0 {
		return nil, errors.New("the address of the broker is missing")
	}

	for _, address := range cfg.Settings.Addresses {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return nil, fmt.Errorf("address of the broker: %w: write host:port", err)
		}
	}

	if cfg.Prefetch <= 0 {
		cfg.Prefetch = 32
		if id.Manager() {
			cfg.Prefetch = 256
		}
	}

	cfg.Heartbeat = orDefault(cfg.Heartbeat, 10*time.Second)
	cfg.DialTimeout = orDefault(cfg.DialTimeout, 5*time.Second)

	if cfg.Connect == nil {
		cfg.Connect = (&net.Dialer{}).DialContext
	}

	d := &dialer{cfg: cfg, id: id}
	d.user.Store(&cfg.Settings.User)

	var err error
	if cfg.Settings.TLS {
		d.tls, err = tlsConfig(cfg.Settings)
	}

	return d, err
}

// orDefault returns given if it is positive, and fallback otherwise.
func orDefault(given, fallback time.Duration) time.Duration {
	if given <= 0 {
		return fallback
	}
	return given
}

// clientName returns the name that the broker shows in its list of connections (MS-76).
func clientName(id bus.Identity) string {
	if id.Manager() {
		return "rbc-manager " + id.Domain
	}
	return "rbc-agent " + id.App + ":" + id.Scope
}
