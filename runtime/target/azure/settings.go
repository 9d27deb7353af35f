package azure

import (
	"cmp"
	"errors"
	"strconv"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// The properties of the target.
const (
	keySubscription  = "azure.subscription.id"
	keyLocation      = "azure.location"
	keySize          = "azure.vm.size"
	keyImage         = "azure.vm.template"
	keyTenant        = "azure.tenant.id"
	keyClient        = "azure.client.id"
	keySecret        = "azure.client.secret"
	keyCredentials   = "azure.credentials"
	keyGroup         = "azure.resource.group"
	keyNetwork       = "azure.network"
	keySubnet        = "azure.subnet"
	keySecurityGroup = "azure.security.group"
	keyPublic        = "azure.public.ip"
	keyUser          = "azure.admin.user"
	keySSH           = "azure.ssh.public.key"
	keySystemSize    = "azure.os-disk-size"
	keyVolumes       = "azure.use-block-storage"
	keyVolumeName    = "azure.volume-name.<volume>"
	keyVolumeSize    = "azure.volume-size.<volume>"
	keyVolumeType    = "azure.volume-type.<volume>"
	keyVolumeDelete  = "azure.delete-volume-on-termination.<volume>"
)

// login is an account that asks for tokens.
type login struct {
	source                 string // "cli" or "managed"; "" for a secret
	tenant, client, secret string
}

// settings are the parsed properties.
type settings struct {
	login          login
	subscription   string
	location, size string
	image          *armcompute.ImageReference
	group          string // "" for the default group of the application
	vnet           string // name or id; "" for one in the group
	subnet         string
	securityGroup  string // name or id
	public         bool
	user, sshKey   string
	systemGB       int // 0 for the size of the image
	volumes        []volume
	firewall       cloud.Firewall
}

// volume is a data disk.
type volume struct {
	key               string // its name in the properties
	name              string // the user's pattern, see cloud.VolumeName; "" for a derived name
	gb                int32
	kind              string
	deleteWithMachine bool
}

// readSettings parses the properties. The returned reader holds the errors.
func (h *Handler) readSettings(properties map[string]string) (settings, *target.Reader) {
	r := cloud.Read(h.Describe(), properties)
	s := settings{
		login: login{
			source: r.Text(keyCredentials),
			tenant: r.Text(keyTenant),
			client: r.Text(keyClient),
			secret: r.Text(keySecret),
		},
		subscription:  r.Text(keySubscription),
		location:      r.Text(keyLocation),
		size:          r.Text(keySize),
		group:         r.Text(keyGroup),
		vnet:          r.Text(keyNetwork),
		subnet:        r.Text(keySubnet),
		securityGroup: r.Text(keySecurityGroup),
		user:          r.Text(keyUser),
		sshKey:        r.Text(keySSH),
		public:        r.Bool(keyPublic),
	}

	if s.group == defaultGroup {
		s.group = ""
	}
	if s.login.source != "" {
		s.login.source = r.OneOf(keyCredentials, "cli", "managed")
	}
	if r.Text(keySystemSize) != "" {
		s.systemGB = r.Int(keySystemSize, 1)
	}

	var err error
	s.firewall, err = cloud.FirewallOf(properties)
	if invalid, ok := errors.AsType[*cloud.PropertyError](err); ok {
		r.Wrong(invalid.Key, invalid.Err.Error())
	}

	// A public address is the default, because a network created for the deployment has no other way out, and the
	// manager is outside unless the user says otherwise.
	s.public = s.public || s.vnet == "" || (s.firewall.SSH && r.Text(keyPublic) == "")
	s.image = parseImage(r.Text(keyImage))
	s.volumes = readVolumes(r)

	return s, r
}

// parseImage parses an id, or publisher:offer:sku:version. It returns nil for any other text.
func parseImage(text string) *armcompute.ImageReference {
	if strings.HasPrefix(text, "/") {
		return &armcompute.ImageReference{ID: &text}
	}

	if p := targetkeys.AzureImage(text); p != nil {
		return &armcompute.ImageReference{Publisher: &p[0], Offer: &p[1], SKU: &p[2], Version: &p[3]}
	}

	return nil
}

// readVolumes parses the data disks. The reader has already reported invalid values.
func readVolumes(r *target.Reader) (list []volume) {
	names := r.Family(keyVolumeName)
	sizes := r.Family(keyVolumeSize)
	kinds := r.Family(keyVolumeType)
	ends := r.Family(keyVolumeDelete)
	for _, v := range r.List(keyVolumes) {
		gb, _ := strconv.Atoi(strings.TrimSpace(sizes[v]))
		deleted, _ := scalar.Bool(ends[v])
		list = append(list, volume{
			key:               v,
			name:              names[v],
			gb:                int32(cmp.Or(gb, defaultGB)),
			kind:              cmp.Or(kinds[v], defaultKind),
			deleteWithMachine: deleted,
		})
	}

	return list
}

const (
	defaultGroup = "rbc-<app>"
	defaultGB    = 4 // the smallest size with a price of its own
	defaultKind  = string(armcompute.DiskStorageAccountTypesStandardSSDLRS)
)

// groupOf returns the resource group of an application.
func (s settings) groupOf(k target.Key) string {
	name := cmp.Or(s.group, cloud.VolumeName("rbc-%APP%", k))
	return name[:min(len(name), 90)] // the limit of Azure
}

// toTags converts labels to Azure tags.
func toTags(labels map[string]string) map[string]*string {
	tags := make(map[string]*string, len(labels))
	for key, value := range labels {
		tags[key] = to.Ptr(value)
	}
	return tags
}
