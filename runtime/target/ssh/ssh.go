// Package ssh provides machines on existing hosts, over SSH.
//
// A host serves one machine at a time, and a lease in the home folder of the account says which one. The handler copies
// the agent to the host and starts it. Leases and the records of volumes are on the hosts, so any other process finds
// them again. A ledger keeps what must be known about hosts that do not answer.
package ssh

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/sys/daemon"
	"github.com/roboconf/workbench/runtime/target"
)

// Name is the value of the property "handler".
const Name = "embedded"

// The properties of the target.
const (
	keyHosts      = "embedded.ip"
	keyLabels     = "embedded.labels"
	keyHost       = "embedded.host"
	keyHostOf     = "embedded.host.<machine>"
	keyRoute      = "embedded.route.<host>"
	keyAddress    = "embedded.address.<host>"
	keyInstall    = "embedded.install"
	keyAgent      = "embedded.agent"
	keyAgentFor   = "embedded.agent.<processor>"
	keyArgs       = "embedded.agent.args"
	keyRecipes    = "embedded.recipes"
	keyGrace      = "embedded.grace"
	keyUser       = "scp.user"
	keyIdentity   = "scp.keyfile"
	keyKnownHosts = "scp.known.hosts.file"
	keyAnyHost    = "scp.disable.host.validation"
	keyHostKey    = "hostkey.<host>"
	keyConfigDir  = "scp.agent.configdir"
)

// PasswordKey is the property with the password of sudo.
const PasswordKey = "embedded.sudo.password"

// BrokerPort is the port on the host's loopback address at which its agent reaches the broker, see Handler.Tunnel. It
// is below 32768, because Linux uses the ports from there on for outgoing connections (ip_local_port_range).
const BrokerPort = "28567"

// Handler implements target.Handler. It only keeps connections between calls.
type Handler struct {
	*connectionPool
	// beforeStep is called before each command on a host. Tests abort the operation there (TG-120).
	beforeStep func(what string)
}

var _ target.Handler = (*Handler)(nil)

// Options give a handler what its deployment knows. The functions may be nil, and are called concurrently.
type Options struct {
	// FindAgent returns the command of the agent for a CPU architecture (a GOARCH value), if the target names no agent.
	FindAgent func(ctx context.Context, processor string) ([]string, error)
	// SSHAgent returns the socket of the user's most recent SSH agent, or "" if it is unknown.
	SSHAgent func() string
	// Planned returns the hosts that the last plan has chosen, by the scopes of machines, see Place.
	Planned func() map[string]string
	// Term is the term of the manager of the deployment Domain.
	Term   target.Term
	Domain string
	Origin target.Origin // the origin of that deployment
	Ledger string        // the file with the locations of data and the lost machines; "" for none
}

func (o Options) userSSHAgent() string {
	if o.SSHAgent == nil {
		return ""
	}
	return o.SSHAgent()
}

func (o Options) plannedHosts() map[string]string {
	if o.Planned == nil {
		return nil
	}
	return o.Planned()
}

// New returns a handler.
func New() *Handler { return NewWith(Options{}) }

// NewWith returns a handler for a deployment.
func NewWith(o Options) *Handler {
	return &Handler{beforeStep: func(string) {}, connectionPool: &connectionPool{
		Options:      o,
		conns:        map[string]*connection{},
		accounts:     map[string]string{},
		pendingScans: map[string]*scan{},
		scanLocks:    map[string]*sync.Mutex{},
		silent:       map[string]bool{},
	}}
}

// WithStep returns a handler with the same connections that calls step before each command on a host. Tests abort an
// operation there.
func (h *Handler) WithStep(step func(what string)) *Handler {
	return &Handler{connectionPool: h.connectionPool, beforeStep: step}
}

// Describe returns the name of the handler and the properties that it reads (TG-110).
func (h *Handler) Describe() target.Description {
	about, _ := targetkeys.Find(Name)
	d := target.Description{Handler: Name, Help: about.Does.String(), Properties: []target.Property{target.Waits()}}
	for _, k := range about.Keys {
		d.Properties = append(d.Properties, target.Property{
			Key:      k.Name,
			Type:     k.TypeName(),
			Default:  k.Default,
			Help:     k.Does.String(),
			Required: k.Required,
			Secret:   k.Secret,
		})
	}

	d.Properties = append(d.Properties, target.Property{
		Key:  keyPorts,
		Type: "list",
		Help: "The ports that the model publishes.",
	})

	return d
}

// settings are the parsed properties.
type settings struct {
	hosts           []host
	labels          []string
	agent           string            // for the CPU architecture of this program
	agents          map[string]string // for other architectures, by GOARCH
	args            []string
	pretend         bool
	grace           time.Duration
	user            string
	keyFile         string
	knownHostsFiles []string
	anyHost         bool
	hostKeys        map[string]string // fingerprints by host
	addresses       map[string]string // the addresses that agents announce, by host
	routes          map[string]string // by host, see Routes
	host            string            // the host that an instance names
	hostsOf         map[string]string // the hosts that the target names, by machine
	published       string            // see publishedPorts
	password        string            // the password of sudo
	folders         []string          // the folders of the machine's volumes
	foreign         bool              // the machine is an orphan of another deployment, so terms do not apply
}

// announcedAddress returns the address that the target gives to the agent of a host, or "" if it gives none.
func (s settings) announcedAddress(on host) string {
	return strings.TrimSpace(cmp.Or(s.addresses[on.ID()], s.addresses[on.Name]))
}

// readSettings parses the properties. The returned reader holds the errors.
func (h *Handler) readSettings(properties map[string]string) (settings, *target.Reader) {
	r := target.Read(h.Describe(), properties)
	s := settings{
		labels:    r.List(keyLabels),
		agent:     r.Text(keyAgent),
		agents:    r.Family(keyAgentFor),
		args:      strings.Fields(r.Text(keyArgs)),
		pretend:   r.OneOf(keyRecipes, "run", "pretend") == "pretend",
		grace:     r.Seconds(keyGrace),
		user:      r.Text(keyUser),
		keyFile:   expandHome(r.Text(keyIdentity)),
		anyHost:   r.Bool(keyAnyHost),
		hostKeys:  r.Family(keyHostKey),
		addresses: r.Family(keyAddress),
		routes:    r.Family(keyRoute),
		host:      r.Text(keyHost),
		hostsOf:   r.Family(keyHostOf),
		password:  r.Text(PasswordKey),
		published: publishedPorts(r.Text(keyPorts)),
	}

	if strings.ContainsAny(s.password, "\r\n") {
		r.Wrong(PasswordKey, "must be one line")
	}

	delete(s.agents, "args") // this key would be mistaken for an architecture

	for key, text := range targetkeys.Refusals(Name, properties) {
		r.Wrong(key, text)
	}

	s.hosts, _ = targetkeys.ParseHosts(r.Text(keyHosts)) // its error is among the refusals
	_ = r.Bool(keyInstall)                               // only true is valid

	for _, file := range r.List(keyKnownHosts) {
		s.knownHostsFiles = append(s.knownHostsFiles, expandHome(file))
	}

	for _, v := range targetkeys.VolumesOf(properties) {
		if !s.pretend {
			s.folders = append(s.folders, v.Folder)
		}
	}

	_ = r.Text(keyConfigDir) // only for the historical agent; the current agent keeps its settings next to itself
	return s, r
}

// expandHome replaces ~ at the beginning of a path with the home folder.
func expandHome(path string) string {
	if rest, found := strings.CutPrefix(path, "~/"); found {
		if dir, err := os.UserHomeDir(); err == nil {
			return filepath.Join(dir, rest)
		}
	}
	return daemon.Path(path)
}

// Check validates the properties (TG-110). It needs no network.
func (h *Handler) Check(properties map[string]string) []target.Finding {
	_, r := h.readSettings(properties)
	_, waits := target.LimitsOf(properties, target.DefaultLimits())
	return append(append(r.Findings(), waits...), r.Unknown()...)
}

// Close closes the connections. Machines keep running.
func (h *Handler) Close() { h.connectionPool.close() }
