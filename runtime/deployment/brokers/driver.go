package brokers

import (
	"context"
	"log/slog"
	"net"
	"net/netip"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/bus"
)

// Drivers are the adapters for brokers. Package drivers has the real ones.
type Drivers struct {
	Own map[Choice]Driver
	Client
}

// Driver runs one kind of managed broker.
type Driver interface {
	// Start starts the broker, with the data of any earlier run.
	Start(ctx context.Context, s Spec) (*Process, error)
	// Remove stops a broker that no process manages, and removes its data. It is idempotent.
	Remove(ctx context.Context, d Deployment) error
}

// Client speaks the protocol of brokers.
type Client interface {
	// Opener returns the function that connects a manager to a broker.
	Opener(c Connection) bus.Opener
	// DeadLetters lists, shows, replays or purges the undeliverable messages of a domain.
	DeadLetters(ctx context.Context, c Connection, domain string, q api.LetterRequest) (api.Letters, error)
	// ConvertCertificate converts the client certificate to PEM, which is what agents read.
	ConvertCertificate(s *bus.Settings, passphrase string) error
}

// DialFunc opens a connection to a broker.
type DialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// Connection says how the manager connects to a broker.
type Connection struct {
	Settings     bus.Settings
	Dial         DialFunc // nil for TCP
	VerifySender bool     // Each agent has its own account.
	Log          *slog.Logger
}

// Deployment says where the brokers of a deployment keep their data.
type Deployment struct {
	Dir    string
	Domain string
	Engine string // the address of its container engine, if it has one
}

// Spec describes a managed broker to start.
type Spec struct {
	Deployment
	Address  string      // the address that machines know, or "" at the first start
	Here     netip.Addr  // where the broker listens at the first start
	Manager  bus.Account // the user of the manager
	Progress func(i18n.Text)
	Log      *slog.Logger
}

// Process is one run of a managed broker.
type Process struct {
	Settings bus.Settings // for the manager
	Users    bus.Accounts
	// Dial connects the manager. If it is nil, the manager connects as agents do.
	Dial DialFunc
	// Stop stops the broker and keeps its data. It may be called twice.
	Stop func(context.Context) error
	// Leave disconnects and lets the broker keep running. It is nil if the broker stops with this process.
	Leave func(context.Context) error
	// Ended is closed when the broker has exited. It is nil if that cannot be observed.
	Ended <-chan struct{}
}

// State is what the record of a deployment stores about its brokers.
type State struct {
	Broker  Choice `json:"broker"` // redacted
	Address string `json:"address,omitempty"`
	Next    *Next  `json:"next,omitempty"` // nil unless the deployment switches to another broker
}

// ErrNotRunning reports that a managed broker can only be reached while its manager runs.
var ErrNotRunning = i18n.Errorf("its broker is reached only while its manager runs; start it with roboconf up")

func (all Drivers) driverFor(c Choice) (Driver, error) {
	if d := all.Own[c]; d != nil {
		return d, nil
	}
	return nil, i18n.Errorf("use the broker %s: it has no driver", c)
}

// Remove removes the brokers of a deployment that no process manages.
func (all Drivers) Remove(ctx context.Context, d Deployment, s State) error {
	if s.Next != nil && s.Next.Broker.Own() {
		if err := all.removeBroker(ctx, d, s.Next.Broker); err != nil {
			return err
		}
	}

	if !s.Broker.Own() {
		return nil // Its credentials are removed with the folder.
	}

	return all.removeBroker(ctx, d, s.Broker)
}

// removeBroker removes a managed broker with its data, or the stored credentials of an external broker.
func (all Drivers) removeBroker(ctx context.Context, d Deployment, c Choice) error {
	if !c.Own() {
		return d.changeSecrets(func(s *credentials) { delete(s.Brokers, c) })
	}

	driver, err := all.driverFor(c)
	if err != nil {
		return err
	}

	return driver.Remove(ctx, d)
}

// Letters lists, shows, replays or purges the dead letters of a deployment whose manager is not running, as q asks. It
// connects to the external broker with the stored settings, and returns ErrNotRunning for a managed broker.
func (all Drivers) Letters(ctx context.Context, d Deployment, c Choice, q api.LetterRequest) (api.Letters, error) {
	if c.Own() {
		return api.Letters{}, ErrNotRunning
	}

	s, err := d.readSecrets()
	if err != nil {
		return api.Letters{}, err
	}

	settings, err := s.Brokers[c].parseSettings()
	if err != nil {
		return api.Letters{}, err
	}

	return all.DeadLetters(ctx, Connection{Settings: settings}, d.Domain, q)
}
