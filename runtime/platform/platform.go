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
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/target"
)

// Kind names a platform.
type Kind = api.MachineKind

// The recipe modes, which say whether recipes are simulated or really run.
const (
	Simulated = api.Simulated
	Run       = api.Run
)

// Platform describes a kind of machines. Only Kind and Open are required.
type Platform struct {
	Kind Kind
	// Open returns the provider for a deployment. It connects to nothing and creates nothing.
	Open func(Deployment) Provider
	// Connect starts the Connection that links agents to the broker. It is nil if they reach the broker directly.
	Connect func(ctx context.Context, p Provider, m Manager) (Connection, error)

	Handlers []string  // the values of the property "handler" with which an environment chooses this platform
	Includes []string  // handlers of other platforms, which an environment of this one may use too
	Noun     i18n.Text // what the handlers stand for in messages, such as "hosts"

	// Local is set if the platform needs no environment. Remote is set if its machines can only be found through the
	// targets of an environment; each machine can then have its own target.
	Local, Remote bool
	// SharesHost is set if machines have the files, the permissions and the terminal of the user of this host.
	SharesHost bool
	// HostsStay is set if recipes change a host that outlives the machine.
	HostsStay bool
	// Publishes is set if ports of machines can be open on this host, see target.Machine.
	Publishes bool
	// ModelTarget is set if the target in the model describes the machines, so their properties may be untrusted.
	ModelTarget bool
	// Regional is set if a changed target may not find the existing machines, for example in another region.
	Regional bool
	// EmbeddedBroker is set if agents can only be connected to the embedded broker.
	EmbeddedBroker bool
	// Containers is set if machines are containers. They can run the images of components, and are replaced when their
	// image, ports or options change.
	Containers bool
	// Restarts is set if an engine places and restarts the machines.
	Restarts bool
	// Heals is set if a lost machine can be created again unasked, because that is quick and costs nothing.
	Heals bool

	Recipes string // the default recipe mode, Run or Simulated; empty means Simulated
	// Format is the lowest format of a record with such machines, so that earlier versions refuse that record.
	Format int

	// BootTimeout is how long the agent of a new machine may take to send its first message. The default is a minute.
	BootTimeout time.Duration
	// CreateTimeout limits the attempts to create a machine. The default is two minutes.
	CreateTimeout time.Duration
	// PendingTimeout is how long machines may still appear after their manager was killed.
	PendingTimeout time.Duration

	// Access lets a manager on another host use the targets of this platform. It is nil if no preparation is needed.
	Access Access
	// FindEngine returns the address of the container engine for a deployment. It is nil if machines need no engine.
	FindEngine func(ctx context.Context, d Deployment) (address string, err error)
	// Recognize reports, from the folder alone, whether a deployment without a record has such machines. It may be nil.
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
	Term    target.Term       // the term of its manager
	Secrets Secrets
	User    User

	// Programs finds the agents for machines. It is zero in a process that neither plans nor creates machines.
	Programs linuxbin.Finder
	// Reached is set if it is already known how the machines reach their broker, so that Prepare need not test it.
	Reached bool

	// SourceOf returns the folder of one of its applications. It may be nil.
	SourceOf func(app string) string
	// ReadFiles returns the current files of the application, which may not be deployed yet. It may be nil.
	ReadFiles func() (*template.Template, error)
	Progress  func(i18n.Text) // may be nil
	// End returns when the manager removes the machines of a target, or the zero time for never. It may be nil.
	End func(properties map[string]string) time.Time
}

// User is the owner of deployments.
type User struct {
	ID       string // unique among the users of an engine
	Name     string // the name of the account
	PortsDir string // the folder that records the ports of the deployments
	HostsDir string // the folder that records facts about SSH hosts, and outlives deployments
}

// EndOf calls End, or returns the zero time if End is nil.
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
	// Prepare creates what machines share, such as their network. It is idempotent.
	Prepare(ctx context.Context) (Network, error)
	// Handler returns the handler that creates, lists and destroys machines.
	Handler() target.Handler
	// Properties returns the properties of a machine for the handler. The properties of m come from the model, which
	// cannot choose where machines are or which program their agent is. agent is the command of that program. It is nil
	// if the caller only wants to find machines.
	Properties(m manager.Machine, agent []string) map[string]string
	// Targets returns the properties of all targets, with which the handler can list machines.
	Targets() []map[string]string
	// Check checks whether a target of the environment can provide machines, and describes where they would be.
	Check(ctx context.Context, c Check) (where i18n.Text, needs []api.Requirement)
	// Shell runs a program on a machine that exists, and returns its exit code.
	Shell(ctx context.Context, m Machine, t Terminal, command []string) (exit int, err error)
	// Remove removes the resources that machines shared, after the machines are gone.
	Remove(ctx context.Context) error
	// Close closes the connections. Machines keep running.
	Close()
}

// Network says how machines reach this host.
type Network struct {
	Here  netip.Addr // the address at which brokers of this host listen for them
	Apart i18n.Text  // why they cannot reach this host, or "" if they can
}

// Loopback returns the network of machines whose connections arrive at the loopback address.
func Loopback() Network { return Network{Here: netip.AddrFrom4([4]byte{127, 0, 0, 1})} }

// Machine is a machine that exists, with the properties of its target.
type Machine struct {
	target.Machine
	Properties map[string]string
}

// Spec returns the specification of the machine, for calls to its handler.
func (m Machine) Spec() target.Spec {
	return target.Spec{Key: m.Key, ID: m.ID, Properties: m.Properties}
}

// Terminal is the terminal or the streams of a user.
type Terminal struct {
	In       io.Reader
	Out, Err io.Writer
	// Size returns the size of the terminal in cells. It is nil if In, Out and Err are plain streams.
	Size func() (width, height int)
	// Resized receives a value when Size changes. It may be nil.
	Resized <-chan struct{}
}
