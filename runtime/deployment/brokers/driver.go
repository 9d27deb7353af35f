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

// Driver runs one kind of own broker.
type Driver interface {
	// Start starts the broker, with the data of an earlier run.
	Start(ctx context.Context, s Spec) (*Process, error)
	// Remove ends a broker that no process manages, and removes its data. It may be repeated.
	Remove(ctx context.Context, d Deployment) error
}

// Client speaks the protocol of brokers.
type Client interface {
	Opener(c Connection) bus.Opener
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
	VerifySender bool     // each agent has its own account
	Log          *slog.Logger
}

// Deployment says where the brokers of a deployment keep their data.
type Deployment struct {
	Dir    string
	Domain string
	Engine string // address of its container engine; "" if it has none
}

// Spec describes an own broker to start.
type Spec struct {
	Deployment
	Address  string      // that machines know; "" at the first start
	Here     netip.Addr  // where it listens at the first start
	Manager  bus.Account // the user of the manager
	Progress func(i18n.Text)
	Log      *slog.Logger
}

// Process is an own broker from its start to its end.
type Process struct {
	Settings bus.Settings // for the manager
	Users    bus.Accounts
	Dial     DialFunc                    // how the manager connects; nil if it connects as agents do
	Stop     func(context.Context) error // ends it and keeps its data; it may be called twice
	Leave    func(context.Context) error // disconnects and lets it run; nil if it ends with this process
	Ended    <-chan struct{}             // closed when it has ended; nil if that is not visible
}

// State is what the record of a deployment stores about its brokers.
type State struct {
	Broker  Choice `json:"broker"` // redacted
	Address string `json:"address,omitempty"`
	Next    *Next  `json:"next,omitempty"` // nil unless the deployment switches to another broker
}

// ErrNotRunning reports that an own broker is only reached through the manager.
var ErrNotRunning = i18n.Errorf("its broker is reached only while its manager runs; start it with roboconf up")

func (all Drivers) driver(c Choice) (Driver, error) {
	if d := all.Own[c]; d != nil {
		return d, nil
	}
	return nil, i18n.Errorf("use the broker %s: it has no driver", c)
}

// Remove removes the brokers of a deployment that no process manages.
func (all Drivers) Remove(ctx context.Context, d Deployment, s State) error {
	if s.Next != nil && s.Next.Broker.Own() {
		if err := all.remove(ctx, d, s.Next.Broker); err != nil {
			return err
		}
	}

	if !s.Broker.Own() {
		return nil // its credentials are removed with the folder
	}

	return all.remove(ctx, d, s.Broker)
}

// remove removes what this host has of a broker.
func (all Drivers) remove(ctx context.Context, d Deployment, c Choice) error {
	if !c.Own() {
		return d.changeSecrets(func(s *secrets) { delete(s.Brokers, c) })
	}

	driver, err := all.driver(c)
	if err != nil {
		return err
	}

	return driver.Remove(ctx, d)
}

// Letters acts on the dead letters of a deployment without a manager. It returns ErrNotRunning for an own broker.
func (all Drivers) Letters(ctx context.Context, d Deployment, c Choice, q api.LetterRequest) (api.Letters, error) {
	if c.Own() {
		return api.Letters{}, ErrNotRunning
	}

	s, err := d.readSecrets()
	if err != nil {
		return api.Letters{}, err
	}

	settings, err := s.Brokers[c].settings()
	if err != nil {
		return api.Letters{}, err
	}

	return all.DeadLetters(ctx, Connection{Settings: settings}, d.Domain, q)
}
