// Package ec2 provides machines of Amazon EC2.
//
// An instance is created with the labels of its machine, so any other process can find it again. Its volumes have these
// labels too.
package ec2

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// Name is the value of the property "handler".
const Name = "iaas-ec2"

// The properties of the target.
const (
	keyEndpoint            = "ec2.endpoint"
	keyRegion              = "ec2.region"
	keyAccess              = "ec2.access.key"
	keySecret              = "ec2.secret.key"
	keyProfile             = "ec2.profile"
	keyImage               = "ec2.ami"
	keySize                = "ec2.instance.type"
	keyPair                = "ec2.ssh.key"
	keyGroup               = "ec2.security.group"
	keyGroupID             = "ec2.security.group.id"
	keySubnet              = "ec2.subnet"
	keyZone                = "ec2.availability-zone"
	keyRole                = "ec2.instance.profile"
	keyElastic             = "ec2.elastic.ip"
	keyTokens              = "ec2.metadata.tokens"
	keySpot                = "ec2.spot"
	keyTemplate            = "ec2.launch.template"
	keySystemDisk          = "ec2.system-disk-size"
	keyVolumes             = "ec2.use-block-storage"
	keyVolume              = "ec2.ebs-snapshot-id.<volume>"
	keyVolumeSize          = "ec2.ebs-size.<volume>"
	keyVolumeType          = "ec2.ebs-type.<volume>"
	keyDevice              = "ec2.ebs-mount-point.<volume>"
	keyDeleteOnTermination = "ec2.ebs-delete-on-termination.<volume>"
)

// userDataLimit is in bytes, before they are encoded (API reference, RunInstances, UserData).
const userDataLimit = 16384

// Handler implements target.Handler. It only keeps connections and accounts between calls.
type Handler struct {
	http *http.Client
	// consistencyDelay is how long a new instance may be invisible (developer guide, "Eventual consistency").
	consistencyDelay time.Duration

	mu       sync.Mutex
	accounts map[string]aws.Config // by profile and region
}

var (
	_ target.Handler       = (*Handler)(nil)
	_ target.Priced        = (*Handler)(nil)
	_ target.QuotaReporter = (*Handler)(nil)
	_ target.Cleaner       = (*Handler)(nil)
	_ target.Comparer      = (*Handler)(nil)

	_ target.VolumeKeeper   = (*Handler)(nil)
	_ target.VolumeAttacher = (*Handler)(nil)
	_ target.Relabeler      = (*Handler)(nil)
	_ target.Reviewer       = (*Handler)(nil)
	_ target.Proposer       = (*Handler)(nil)
	_ target.ConsoleReader  = (*Handler)(nil)
	_ target.PartsReader    = (*Handler)(nil)
	_ target.PriceFetcher   = (*Handler)(nil)
)

// New returns a handler. A nil dial uses the real network.
func New(dial cloud.Dial) *Handler {
	return &Handler{http: cloud.Client(dial), consistencyDelay: 5 * time.Second, accounts: map[string]aws.Config{}}
}

// WithSettle sets how long a new instance may be invisible, and returns h. Tests shorten that time for a fake of the
// service.
func (h *Handler) WithSettle(settle time.Duration) *Handler {
	h.consistencyDelay = settle
	return h
}

// Client returns the HTTP client of the handler. Tests interrupt its requests.
func (h *Handler) Client() *http.Client { return h.http }

// Describe returns the name of the handler and the properties that it reads (TG-110).
func (h *Handler) Describe() target.Description {
	d := cloud.Describe(Name, userDataLimit)
	d.AfterPowerOff = i18n.Key("terminate; kept volumes still cost")
	return d
}

// settings are the parsed properties.
type settings struct {
	endpoint, region               string
	accessKey, secretKey, profile  string
	image, size, keyPair, template string
	groups, groupIDs               []string
	subnet, zone, role, elasticIP  string
	metadataTokens, spot           string
	volumes                        []volume
	systemDisk                     int // in GB; 0 for the size of the image
	overSSH, announcePublic        bool
}

// volume is a logical volume of the properties.
type volume struct {
	name                string // its name in the properties
	source              string // an id, a snapshot, or a pattern for the name
	kind                string
	device              string
	size                int // in GB; 0 for the size of its snapshot
	deleteOnTermination bool
}

// readSettings parses the properties. The returned reader holds the errors.
func (h *Handler) readSettings(properties map[string]string) (settings, *target.Reader) {
	r := cloud.Read(h.Describe(), properties)
	s := settings{
		endpoint:       withScheme(r.Text(keyEndpoint)),
		region:         r.Text(keyRegion),
		accessKey:      r.Text(keyAccess),
		secretKey:      r.Text(keySecret),
		profile:        r.Text(keyProfile),
		image:          r.Text(keyImage),
		size:           r.Text(keySize),
		keyPair:        r.Text(keyPair),
		template:       r.Text(keyTemplate),
		groupIDs:       r.List(keyGroupID),
		subnet:         r.Text(keySubnet),
		zone:           r.Text(keyZone),
		role:           r.Text(keyRole),
		elasticIP:      r.Text(keyElastic),
		metadataTokens: r.OneOf(keyTokens, "required", "optional"),
		spot:           r.OneOf(keySpot, "false", "true", "only"),
		overSSH:        target.OverSSH(properties),
		announcePublic: target.AnnouncesPublic(properties),
	}

	if name := r.Text(keyGroup); name != "" && s.groupIDs == nil {
		s.groups = []string{name}
	}

	if r.Text(keySystemDisk) != "" {
		s.systemDisk = r.Int(keySystemDisk, 1)
	}
	if s.region == "" {
		s.region = targetkeys.EC2Region(s.endpoint)
	}

	s.volumes = readVolumes(r)
	return s, r
}

func withScheme(endpoint string) string {
	if endpoint != "" && !strings.Contains(endpoint, "://") {
		endpoint = "https://" + endpoint
	}
	return strings.TrimSuffix(endpoint, "/")
}

// keyFor returns the key of a family for one volume.
func keyFor(family, volume string) string { return strings.TrimSuffix(family, "<volume>") + volume }

func isSnapshot(source string) bool { return strings.HasPrefix(source, "snap-") }

// readVolumes returns the volumes that the properties list, and records invalid values in r. A volume without an
// explicit size gets at least the minimum of its type, or the size 0 if it is created from a snapshot.
func readVolumes(r *target.Reader) []volume {
	var all []volume
	sources := r.Family(keyVolume)
	sizes := r.Family(keyVolumeSize)
	kinds := r.Family(keyVolumeType)
	devices := r.Family(keyDevice)
	ends := r.Family(keyDeleteOnTermination)

	given := func(values map[string]string, key, name string) string {
		if value := strings.TrimSpace(values[name]); value != "" {
			return value
		}
		return r.Text(key) // the default
	}

	for name, text := range ends {
		if _, err := scalar.Bool(text); err != nil && strings.TrimSpace(text) != "" {
			r.Wrong(keyFor(keyDeleteOnTermination, name), "must be true or false")
		}
	}

	for _, name := range r.List(keyVolumes) {
		v := volume{
			name:   name,
			source: given(sources, keyVolume, name),
			kind:   given(kinds, keyVolumeType, name),
			device: given(devices, keyDevice, name),
		}

		var err error
		v.size, err = strconv.Atoi(given(sizes, keyVolumeSize, name))
		if err != nil || v.size <= 0 {
			r.Wrong(keyFor(keyVolumeSize, name), "must be a number of GB")
		}

		if minimum, _ := targetkeys.EBSLimits(v.kind); strings.TrimSpace(sizes[name]) == "" {
			v.size = max(v.size, minimum)
			if isSnapshot(v.source) {
				v.size = 0
			}
		}

		// an invalid value is reported above
		v.deleteOnTermination, _ = scalar.Bool(given(ends, keyDeleteOnTermination, name))
		all = append(all, v)
	}

	return all
}

// Check validates the properties (TG-110). It needs no network.
func (h *Handler) Check(properties map[string]string) []target.Finding {
	_, r := h.readSettings(properties)
	_, waits := target.LimitsOf(properties, target.DefaultLimits())
	return slices.Concat(r.Findings(), waits, r.Unknown())
}
