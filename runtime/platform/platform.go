// Package platform defines what a deployment needs from a kind of machines.
//
// A Platform combines two parts: a Provider makes machines, and a Connection links their agents to the broker.
// The packages process, container, ssh and cloud implement them; platformtest has a platform for tests.
package platform

import (
	"context"
	"io"
	"net/netip"
	"path/filepath"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
)

// Kind names a platform.
type Kind = api.MachineKind

// How recipes are executed.
const (
	Simulated = api.Simulated
	Run       = api.Run
)

// Platform describes a kind of machines. Only Kind and Open are required.
type Platform struct {
	Kind Kind
	// Open returns the provider for a deployment. It connects to nothing and creates nothing.
	Open func(Deployment) Provider
	// Connect starts what links agents to the broker; nil if they reach it directly.
	Connect func(ctx context.Context, p Provider, m Manager) (Connection, error)

	Handlers []string  // the values of the property "handler" with which an environment chooses this platform
	Includes []string  // handlers of other platforms, which an environment of this one may use too
	Noun     i18n.Text // what the handlers stand for in messages: "hosts"

	// Local is set if it needs no environment. Remote is set if only the targets of an environment find its machines;
	// each machine can then have its own target.
	Local, Remote bool
	// SharesHost is set if machines have the files, the rights and the terminal of the user of this host.
	SharesHost bool
	// HostsStay is set if recipes change a host that outlives the machine.
	HostsStay bool
	// Publishes is set if ports of machines can be open on this host, see target.Machine.
	Publishes bool
	// ModelTarget is set if the target in the model describes the machines, so their properties may be untrusted.
	ModelTarget bool
	// Regional is set if a changed target may not find the machines that exist, as in another region.
	Regional bool
	// EmbeddedBroker is set if agents can only be connected to the embedded broker.
	EmbeddedBroker bool
	// Containers is set if machines are containers. They can run the images of components, and are replaced when their
	// image, ports or options change.
	Containers bool
	// Restarts is set if an engine places and restarts the machines.
	Restarts bool

	Recipes string // the default, Run or Simulated; Simulated when ""
	Format  int    // the lowest format of a record with such machines, so that earlier versions refuse it

	BootTimeout    time.Duration // until the agent of a new machine sends its first message; a minute when zero
	CreateTimeout  time.Duration // limits the attempts to create a machine; two minutes when zero
	PendingTimeout time.Duration // how long machines may still appear after their manager was killed

	// Access lets a manager on another host use its targets; nil if that needs nothing.
	Access Access
	// FindEngine returns the address of the container engine for a deployment; nil if machines need no engine.
	FindEngine func(ctx context.Context, d Deployment) (address string, err error)
	// Recognize reports whether a deployment without a record has such machines, from its folder alone; may be nil.
	Recognize func(d Deployment) bool
}

// Deployment is what a platform knows of a deployment.
type Deployment struct {
	Domain  string            // the label of everything that it creates
	Dir     string            // its folder on this host
	Target  map[string]string // the properties of its environment, see target.For
	Origin  target.Origin     // with the name of its environment; zero on this host
	Engine  string            // the result of Platform.FindEngine
	Recipes string            // Run or Simulated
	Term    target.Term       // of its manager
	Secrets Secrets
	User    User

	// Programs has the agents of machines. It is zero where none are planned or created.
	Programs linuxbin.Finder
	// Reached is set if the way of the machines to their broker is settled, so that Prepare need not try it.
	Reached bool

	// SourceOf returns the folder of one of its applications. It may be nil.
	SourceOf func(app string) string
	Progress func(i18n.Text) // may be nil
	// End returns when the manager removes the machines of a target; zero for never. It may be nil.
	End func(properties map[string]string) time.Time
}

// User is the owner of deployments.
type User struct {
	ID       string // differs for each user of an engine
	Name     string // of the account
	PortsDir string // the folder with the ports that the deployments keep
	HostsDir string // the folder with what the deployments know of SSH hosts, also after their end
}

// EndOf calls End, if there is one.
func (d Deployment) EndOf(properties map[string]string) time.Time {
	if d.End == nil {
		return time.Time{}
	}
	return d.End(properties)
}

// MachinesDir returns the folder for the files that machines have on this host.
func (d Deployment) MachinesDir() string { return filepath.Join(d.Dir, "machines") }

// Key returns the key of the machine of an instance.
func (d Deployment) Key(app string, st manager.Status) target.Key {
	return target.Key{Domain: d.Domain, App: app, Scope: st.Path, Gen: st.Gen}
}

// Provider makes the machines of one deployment. Capabilities lists its optional interfaces.
type Provider interface {
	// Prepare creates what machines share, such as their network. It may be repeated.
	Prepare(ctx context.Context) (Network, error)
	// Handler returns the handler that creates, lists and destroys machines.
	Handler() target.Handler
	// Properties returns the properties for the handler. Those of m come from the model, which cannot choose where
	// machines are or which program their agent is. agent is that program with its arguments; nil to find machines.
	Properties(m manager.Machine, agent []string) map[string]string
	// Targets returns the properties of all targets, to find machines.
	Targets() []map[string]string
	// Check reports whether a target of the environment can provide machines, and says where they would be.
	Check(ctx context.Context, c Check) (where i18n.Text, needs []api.Requirement)
	// Shell runs a program on a machine that exists, and returns its exit code.
	Shell(ctx context.Context, m Machine, t Terminal, command []string) (exit int, err error)
	// Remove removes what machines shared, after their end.
	Remove(ctx context.Context) error
	// Close closes the connections. Machines keep running.
	Close()
}

// Network says how machines reach this host.
type Network struct {
	Here  netip.Addr // the address at which brokers of this host listen for them
	Apart i18n.Text  // why they reach no address of this host; "" if they do
}

// Loopback returns the network of machines whose connections arrive at the loopback address.
func Loopback() Network { return Network{Here: netip.AddrFrom4([4]byte{127, 0, 0, 1})} }

// Machine is a machine that exists, with the properties of its target.
type Machine struct {
	target.Machine
	Properties map[string]string
}

// Spec returns the machine for calls to its handler.
func (m Machine) Spec() target.Spec {
	return target.Spec{Key: m.Key, ID: m.ID, Properties: m.Properties}
}

// Terminal is the terminal or the streams of a user.
type Terminal struct {
	In       io.Reader
	Out, Err io.Writer
	// Size returns the size of the terminal in cells; nil when In, Out and Err are plain streams.
	Size func() (width, height int)
	// Resized receives a value when Size changes; nil for never.
	Resized <-chan struct{}
}
