// Package vsphere provides machines of VMware vSphere, cloned from a template.
//
// The token of a machine's key is its instance UUID, which vCenter indexes. So a machine is found again wherever it was
// moved to, and under any name.
package vsphere

import (
	"cmp"
	"context"
	"net/url"
	"path"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// Name is the value of the property "handler".
const Name = "iaas-vmware"

// The properties of the target.
const (
	keyURL        = "vmware.url"
	keyUser       = "vmware.user"
	keyPassword   = "vmware.password"
	keyIgnoreCert = "vmware.ignorecert"
	keyDatacenter = "vmware.datacenter"
	keyCluster    = "vmware.cluster"
	keyTemplate   = "vmware.template"
	keyFolder     = "vmware.folder"
	keyDatastore  = "vmware.datastore"
	keyLinked     = "vmware.linkedclone"
	keyCPUs       = "vmware.cpus"
	keyMemory     = "vmware.memory"
	keyGuestUser  = "vmware.vmuser"
	keyGuestPass  = "vmware.vmpassword"
)

// Handler implements target.Handler. It only keeps sessions between calls.
type Handler struct {
	dial cloud.Dial

	mu       sync.Mutex
	sessions map[account]*session
}

var _ target.Handler = (*Handler)(nil)

// New returns a handler. A nil dial uses the real network.
func New(dial cloud.Dial) *Handler {
	return &Handler{dial: dial, sessions: map[account]*session{}}
}

// Describe returns the name of the handler and the properties that it reads (TG-110).
func (h *Handler) Describe() target.Description {
	d := cloud.Describe(Name, maxUserData)
	d.AfterPowerOff = i18n.Key("power off, and their disks stay on the datastore")
	return d
}

// settings are the parsed properties. The paths are inventory paths.
type settings struct {
	account
	datacenter, cluster, template, folder, datastore string

	linked       bool
	cpus, memory int // 0 for the values of the template

	guestUser, guestPassword string // "" for a template with cloud-init
}

// account is what a session belongs to.
type account struct {
	url, user, password string
	anyCertificate      bool
}

// readSettings parses the properties. The returned reader holds the errors.
func (h *Handler) readSettings(properties map[string]string) (settings, *target.Reader) {
	r := cloud.Read(h.Describe(), properties)
	s := settings{
		account:       account{r.Text(keyURL), r.Text(keyUser), r.Text(keyPassword), r.Bool(keyIgnoreCert)},
		datacenter:    strings.Trim(r.Text(keyDatacenter), "/"),
		template:      r.Text(keyTemplate),
		linked:        r.Bool(keyLinked),
		cpus:          r.Int(keyCPUs, 0),
		memory:        r.Int(keyMemory, 0),
		guestUser:     r.Text(keyGuestUser),
		guestPassword: r.Text(keyGuestPass),
	}

	// The folders of a data center have these names (API reference, SearchIndex.FindByInventoryPath).
	s.cluster = path.Join(s.datacenter, "host", r.Text(keyCluster))
	s.folder = path.Join(s.datacenter, "vm", r.Text(keyFolder))

	if name := r.Text(keyDatastore); name != "" {
		s.datastore = path.Join(s.datacenter, "datastore", name)
	}

	if u, err := url.Parse(s.url); err == nil && u.Host != "" {
		u.Path = cmp.Or(strings.TrimRight(u.Path, "/"), "/sdk")
		s.url = u.String()
	}

	return s, r
}

// Check validates the properties (TG-110). It needs no network.
func (h *Handler) Check(properties map[string]string) []target.Finding {
	_, r := h.readSettings(properties)
	_, waits := target.LimitsOf(properties, target.DefaultLimits())
	return append(append(r.Findings(), waits...), r.Unknown()...)
}

// Probe checks the account, and that everything that the properties name exists.
func (h *Handler) Probe(ctx context.Context, properties map[string]string) error {
	const op = "probe vSphere"
	s, r := h.readSettings(properties)
	if err := r.Err(i18n.Key(op), ""); err != nil {
		return err
	}

	return classifyError(op, target.Spec{}, h.withSession(ctx, s, func(c *client) error {
		_, err := c.resolvePlacement(ctx, s)
		return err
	}))
}

var errNested = i18n.Errorf("machines of vSphere cannot contain machines")

// machineSettings parses the properties of a machine, and refuses nested machines (TG-35).
func (h *Handler) machineSettings(op i18n.Text, m target.Spec) (settings, error) {
	s, r := h.readSettings(m.Properties)
	if err := r.Err(i18n.Key(op), m.Key.Scope); err != nil {
		return s, err
	}

	if strings.Contains(strings.Trim(m.Key.Scope, "/"), "/") {
		return s, classifyError(op, m, errNested)
	}

	return s, nil
}
