// Package openstack provides machines on OpenStack clouds.
//
// A machine is a server of Nova. Its labels are metadata in the creation call, so any other process finds it again. The
// handler needs the release Train (2019) or later. A "pool" is an external network that provides floating addresses.
package openstack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// Name is the value of the property "handler".
const Name = "iaas-openstack"

// The properties of the target.
const (
	keyCloud            = "openstack.cloud"
	keyURL              = "openstack.keystone-url"
	keyProject          = "openstack.tenant-name"
	keyProjectID        = "openstack.project-id"
	keyUser             = "openstack.user"
	keyPassword         = "openstack.password"
	keyDomain           = "openstack.domain"
	keyCredential       = "openstack.credential-id"
	keyCredentialSecret = "openstack.credential-secret"
	keyRegion           = "openstack.region-name"
	keyImage            = "openstack.image-name"
	keyFlavor           = "openstack.flavor-name"
	keySecurityGroup    = "openstack.security-group"
	keyKeyPair          = "openstack.key-pair"
	keyNetwork          = "openstack.network-id"
	keyNameServers      = "openstack.name-servers"
	keyPool             = "openstack.floating-ip-pool"
	keyAllocate         = "openstack.floating-ip-allocate"
	keyServerGroup      = "openstack.server-group"
	keyBootVolume       = "openstack.boot-volume-size"
	keyContainers       = "openstack.obj-storage"
	keyVolumes          = "openstack.use-block-storage"
	keyVolumeName       = "openstack.volume-name.<volume>"
	keyVolumeSize       = "openstack.volume-size.<volume>"
	keyVolumeType       = "openstack.volume-type.<volume>"
	keyVolumeDevice     = "openstack.volume-mount-point.<volume>"
	keyVolumeDelete     = "openstack.delete-volume-on-termination.<volume>"
)

// Handler implements target.Handler. It only keeps connections and tokens between calls.
type Handler struct {
	client *http.Client

	mu       sync.Mutex
	projects map[string]*project // by account
}

var (
	_ target.Handler        = (*Handler)(nil)
	_ target.Proposer       = (*Handler)(nil)
	_ target.Reviewer       = (*Handler)(nil)
	_ target.ConsoleReader  = (*Handler)(nil)
	_ target.VolumeAttacher = (*Handler)(nil)
)

// New returns a handler. A nil dial uses the real network.
func New(dial cloud.Dial) *Handler {
	return &Handler{client: cloud.Client(dial), projects: map[string]*project{}}
}

// Client returns the HTTP client of the handler. Tests interrupt its requests.
func (h *Handler) Client() *http.Client { return h.client }

// Describe returns the name of the handler and the properties that it reads (TG-110).
func (h *Handler) Describe() target.Description {
	d := cloud.Describe(Name, maxUserData)
	d.AfterPowerOff = i18n.Key("power off; most providers still charge for them and their disks and addresses")
	return d
}

// settings are the parsed properties.
type settings struct {
	account       account
	image, flavor string
	securityGroup string
	keyPair       string
	network       string // an id
	pool          string // an external network
	allocate      bool
	serverGroup   string
	bootVolume    int // size in GB; 0 to use the disk of the host
	containers    []string
	volumes       []volume
	nameServers   []string

	overSSH        bool // the manager connects to the machines
	announcePublic bool // the machines announce their public addresses
	firewall       cloud.Firewall
}

// ownsGroups reports whether the deployment creates the security groups.
func (s settings) ownsGroups() bool { return s.overSSH && s.securityGroup == "" }

// volume is a volume that is attached to the running machine.
type volume struct {
	id                 string // its name in the property keys
	name, kind, device string // the name can have %APP% and %NAME%
	size               int
	deleteWithMachine  bool
}

// readSettings parses the properties. The returned reader holds the errors.
func (h *Handler) readSettings(properties map[string]string) (settings, *target.Reader) {
	r := cloud.Read(h.Describe(), properties)
	s := settings{
		account:        readAccount(r),
		image:          r.Text(keyImage),
		flavor:         r.Text(keyFlavor),
		securityGroup:  r.Text(keySecurityGroup),
		keyPair:        r.Text(keyKeyPair),
		network:        r.Text(keyNetwork),
		pool:           r.Text(keyPool),
		allocate:       r.Bool(keyAllocate),
		serverGroup:    r.Text(keyServerGroup),
		bootVolume:     r.Int(keyBootVolume, 0),
		containers:     r.List(keyContainers),
		volumes:        readVolumes(r),
		nameServers:    r.List(keyNameServers),
		overSSH:        target.OverSSH(properties),
		announcePublic: target.AnnouncesPublic(properties),
	}

	s.allocate = s.allocate || (s.overSSH && r.Text(keyAllocate) == "")

	var err error
	s.firewall, err = cloud.FirewallOf(properties)
	if invalid, ok := errors.AsType[*cloud.PropertyError](err); ok && s.overSSH {
		r.Wrong(invalid.Key, invalid.Err.Error())
	}

	return s, r
}

// keyOf returns the key of a family for one volume.
func keyOf(family, volume string) string { return strings.TrimSuffix(family, "<volume>") + volume }

// readVolumes returns the volumes that the properties list, with defaults for missing keys, and records invalid values
// in r.
func readVolumes(r *target.Reader) []volume {
	names := r.Family(keyVolumeName)
	sizes := r.Family(keyVolumeSize)
	kinds := r.Family(keyVolumeType)

	devices := r.Family(keyVolumeDevice)
	deleted := r.Family(keyVolumeDelete)
	always := r.Bool(keyVolumeDelete) // the default
	var all []volume
	for _, id := range r.List(keyVolumes) {
		given := func(values map[string]string, key string) string {
			return cmp.Or(strings.TrimSpace(values[id]), r.Text(key))
		}
		reject := func(key, text string) { r.Wrong(keyOf(key, id), text) }
		v := volume{
			id:                id,
			name:              given(names, keyVolumeName),
			kind:              given(kinds, keyVolumeType),
			device:            given(devices, keyVolumeDevice),
			deleteWithMachine: always,
		}

		size, err := strconv.Atoi(given(sizes, keyVolumeSize))
		v.size = size
		if err != nil || size < 1 {
			reject(keyVolumeSize, fmt.Sprintf("must be an integer of at least 1, not %q", given(sizes, keyVolumeSize)))
		}

		if text := strings.TrimSpace(deleted[id]); text != "" {
			v.deleteWithMachine, err = scalar.Bool(text)
			if err != nil {
				reject(keyVolumeDelete, fmt.Sprintf("must be true or false, not %q", text))
			}
		}

		all = append(all, v)
	}

	return all
}

// Check validates the properties (TG-110). It needs no network.
func (h *Handler) Check(properties map[string]string) []target.Finding {
	_, r := h.readSettings(properties)
	_, waits := target.LimitsOf(properties, target.DefaultLimits())
	return append(append(r.Findings(), waits...), r.Unknown()...)
}

// withProject checks the properties, logs in, and calls scan, which reads from the project. Throttled requests are
// repeated.
func (h *Handler) withProject(
	ctx context.Context,
	op i18n.Text,
	properties map[string]string,
	scan func(context.Context, *project, settings) error,
) error {
	s, r := h.readSettings(properties)
	if err := r.Err(i18n.Key(op), ""); err != nil {
		return err
	}

	ctx = withRetries(ctx)
	p, err := h.openProject(ctx, s.account)
	if err == nil {
		err = scan(ctx, p, s)
	}

	return classifyError(op, "", err)
}
