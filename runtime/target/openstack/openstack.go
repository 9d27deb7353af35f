// Package openstack provides machines on OpenStack clouds.
//
// A machine is a server of Nova. Its labels are metadata of the creation call, so any other process finds it again. It needs the
// release Train (2019) or a later one.
package openstack

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"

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

var _ target.Handler = (*Handler)(nil)

// New returns a handler. dial is nil for the network.
func New(dial cloud.Dial) *Handler {
	return &Handler{client: cloud.Client(dial), projects: map[string]*project{}}
}

// Client returns the HTTP client of the handler. Tests interrupt its requests.
func (h *Handler) Client() *http.Client { return h.client }

// Describe implements target.Handler (TG-110).
func (h *Handler) Describe() target.Description { return cloud.Describe(Name, mostUserData) }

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
	bootVolume    int // GB; 0 for the disk of the host
	containers    []string
	volumes       []volume
}

// volume is a volume that is attached to the running machine.
type volume struct {
	name, kind, device string // the name can have %APP% and %NAME%
	size               int
	deleted            bool // with the machine
}

// read parses the properties. The reader contains the errors.
func (h *Handler) read(properties map[string]string) (settings, *target.Reader) {
	r := cloud.Read(h.Describe(), properties)
	s := settings{
		account: readAccount(r), image: r.Text(keyImage), flavor: r.Text(keyFlavor), securityGroup: r.Text(keySecurityGroup), keyPair: r.Text(keyKeyPair),
		network: r.Text(keyNetwork), pool: r.Text(keyPool), allocate: r.Bool(keyAllocate), serverGroup: r.Text(keyServerGroup),
		bootVolume: r.Int(keyBootVolume, 0), containers: r.List(keyContainers), volumes: readVolumes(r),
	}
	return s, r
}

func readVolumes(r *target.Reader) []volume {
	names, sizes, kinds := r.Family(keyVolumeName), r.Family(keyVolumeSize), r.Family(keyVolumeType)
	devices, deleted := r.Family(keyVolumeDevice), r.Family(keyVolumeDelete)
	always := r.Bool(keyVolumeDelete) // the default
	var all []volume
	for _, id := range r.List(keyVolumes) {
		given := func(values map[string]string, key string) string {
			return cmp.Or(strings.TrimSpace(values[id]), r.Text(key))
		}
		reject := func(key, text string) { r.Wrong(strings.TrimSuffix(key, "<volume>")+id, text) }
		v := volume{name: given(names, keyVolumeName), kind: given(kinds, keyVolumeType), device: given(devices, keyVolumeDevice), deleted: always}
		size, err := strconv.Atoi(given(sizes, keyVolumeSize))
		if v.size = size; err != nil || size < 1 {
			reject(keyVolumeSize, fmt.Sprintf("must be an integer of at least 1, not %q", given(sizes, keyVolumeSize)))
		}
		if text := strings.TrimSpace(deleted[id]); text != "" {
			if v.deleted, err = scalar.Bool(text); err != nil {
				reject(keyVolumeDelete, fmt.Sprintf("must be true or false, not %q", text))
			}
		}
		all = append(all, v)
	}
	return all
}

// Check implements target.Handler (TG-110). It needs no network.
func (h *Handler) Check(properties map[string]string) []target.Finding {
	_, r := h.read(properties)
	_, waits := target.LimitsOf(properties, target.DefaultLimits())
	return append(append(r.Findings(), waits...), r.Unknown()...)
}

// Probe implements target.Handler: it finds everything that the properties name, and checks the quota.
func (h *Handler) Probe(ctx context.Context, properties map[string]string) error {
	const op = "look at the OpenStack project"
	s, r := h.read(properties)
	if err := r.Err(op, ""); err != nil {
		return err
	}
	p, err := h.open(ctx, s.account)
	if err == nil {
		err = p.probe(ctx, s)
	}
	return failure(op, "", err)
}
