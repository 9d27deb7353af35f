package azure

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"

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
	keyVolumes       = "azure.use-block-storage"
	keyVolumeName    = "azure.volume-name.<volume>"
	keyVolumeSize    = "azure.volume-size.<volume>"
	keyVolumeType    = "azure.volume-type.<volume>"
	keyVolumeDelete  = "azure.delete-volume-on-termination.<volume>"
)

// replaced are the keys of the classic API, which is withdrawn, with what takes their place.
var replaced = map[string]string{
	"azure.key.store.file":                keyTenant + ", " + keyClient + " and " + keySecret,
	"azure.key.store.password":            keySecret,
	"azure.create.cloud.service.template": keyGroup,
	"azure.create.deployment.template":    keyImage + " and " + keySize,
}

// login is an account that asks for tokens.
type login struct {
	from                   string // "cli" or "managed"; "" for a secret
	tenant, client, secret string
}

// settings are the parsed properties.
type settings struct {
	login          login
	subscription   string
	location, size string
	image          *armcompute.ImageReference
	group          string // "" for the one of the application
	vnet           string // name or id; "" for one in the group
	subnet         string
	securityGroup  string // name or id
	public         bool
	user, sshKey   string
	volumes        []volume
}

// volume is a disk for data.
type volume struct {
	key     string // its name in the properties
	name    string // a pattern of the user, see cloud.VolumeName; "" for a name that is derived
	gb      int32
	kind    string
	deleted bool // with the machine
}

// read parses the properties. The reader contains the errors.
func (h *Handler) read(properties map[string]string) (settings, *target.Reader) {
	r := target.Read(h.Describe(), properties)
	s := settings{
		login:        login{from: r.Text(keyCredentials), tenant: r.Text(keyTenant), client: r.Text(keyClient), secret: r.Text(keySecret)},
		subscription: r.Text(keySubscription), location: r.Text(keyLocation), size: r.Text(keySize), group: r.Text(keyGroup),
		vnet: r.Text(keyNetwork), subnet: r.Text(keySubnet), securityGroup: r.Text(keySecurityGroup),
		user: r.Text(keyUser), sshKey: r.Text(keySSH), public: r.Bool(keyPublic),
	}
	if s.group == defaultGroup {
		s.group = ""
	}
	if s.login.from != "" {
		s.login.from = r.OneOf(keyCredentials, "cli", "managed")
	} else {
		for _, k := range []struct{ key, value string }{{keyTenant, s.login.tenant}, {keyClient, s.login.client}, {keySecret, s.login.secret}} {
			if k.value == "" {
				r.Wrong(k.key, "is required, unless "+keyCredentials+" says where the account comes from")
			}
		}
	}
	if s.vnet == "" && !s.public {
		// A subnet made by a recent version of the API reaches nothing outside by itself (Azure, "Default outbound access"): an agent
		// would not reach its broker.
		if r.Text(keyPublic) != "" {
			r.Wrong(keyPublic, "can only be false with "+keyNetwork+": a network made for the application has no other way out")
		}
		s.public = true
	}
	if strings.EqualFold(s.user, "root") || strings.EqualFold(s.user, "admin") {
		r.Wrong(keyUser, fmt.Sprintf("must not be %q, which Azure reserves", s.user))
	}
	if text := r.Text(keyImage); text != "" {
		var err error
		if s.image, err = imageOf(text); err != nil {
			r.Wrong(keyImage, err.Error())
		}
	}
	s.volumes = volumesOf(r)
	for _, f := range r.Unknown() {
		if now := replaced[f.Key]; now != "" {
			r.Wrong(f.Key, "was for the classic API, which Azure has withdrawn; use "+now)
		}
	}
	return s, r
}

// imageOf parses an id, or publisher:offer:sku:version.
func imageOf(text string) (*armcompute.ImageReference, error) {
	if strings.HasPrefix(text, "/") {
		return &armcompute.ImageReference{ID: &text}, nil
	}
	p := strings.Split(text, ":")
	if len(p) != 4 || slices.Contains(p, "") {
		return nil, fmt.Errorf("must be the id of an image, or publisher:offer:sku:version, not %q", text)
	}
	return &armcompute.ImageReference{Publisher: &p[0], Offer: &p[1], SKU: &p[2], Version: &p[3]}, nil
}

// volumesOf reads the disks for data. The values are checked for those too that are not in use.
func volumesOf(r *target.Reader) []volume {
	names, sizes, kinds, deleted := r.Family(keyVolumeName), r.Family(keyVolumeSize), r.Family(keyVolumeType), r.Family(keyVolumeDelete)
	gb := map[string]int{}
	for _, v := range slices.Sorted(maps.Keys(sizes)) {
		n, err := strconv.Atoi(strings.TrimSpace(sizes[v]))
		if err != nil || n < 1 || n > 32767 { // Azure, "Managed disk types": the largest disk
			r.Wrong(strings.TrimSuffix(keyVolumeSize, "<volume>")+v, fmt.Sprintf("must be a number of GB from 1 to 32767, not %q", sizes[v]))
		}
		gb[v] = n
	}
	ends := map[string]bool{}
	for _, v := range slices.Sorted(maps.Keys(deleted)) {
		yes, err := scalar.Bool(deleted[v])
		if err != nil {
			r.Wrong(strings.TrimSuffix(keyVolumeDelete, "<volume>")+v, fmt.Sprintf("must be true or false, not %q", deleted[v]))
		}
		ends[v] = yes
	}
	var list []volume
	for _, v := range r.List(keyVolumes) {
		one := volume{key: v, name: names[v], gb: int32(cmp.Or(gb[v], defaultGB)), kind: cmp.Or(kinds[v], defaultKind), deleted: ends[v]}
		if slices.ContainsFunc(list, func(other volume) bool { return other.key == v || other.name != "" && other.name == one.name }) {
			r.Wrong(keyVolumes, fmt.Sprintf("has two volumes with the name %q", cmp.Or(one.name, v)))
		}
		list = append(list, one)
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

// texts converts labels to tags.
func texts(labels map[string]string) map[string]*string {
	tags := make(map[string]*string, len(labels))
	for key, value := range labels {
		tags[key] = to.Ptr(value)
	}
	return tags
}
