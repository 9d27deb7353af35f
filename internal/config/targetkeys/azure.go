package targetkeys

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/scalar"
)

var azure = Handler{
	Name:       "iaas-azure",
	Does:       "Machines of Microsoft Azure, by its Resource Manager.",
	checkRules: checkAzure,
	Keys: []Key{
		{
			Name:     "azure.subscription.id",
			Example:  "00000000-0000-0000-0000-000000000000",
			Required: true,
			Does:     "The subscription.",
		},
		{Name: "azure.location", Example: "westeurope", Required: true, Does: "The location of the machines."},
		{
			Name:     "azure.vm.size",
			Example:  "Standard_B1s",
			Required: true,
			Model:    true,
			Does:     "The size of the machines.",
		},
		{
			Name:     "azure.vm.template",
			Example:  "debian:debian-12:12:latest",
			Required: true,
			Model:    true,
			Does:     "The image: its id, or `publisher:offer:sku:version`.",
		},
		{Name: "azure.tenant.id", Example: "tenant", Does: "The directory of the account."},
		{Name: "azure.client.id", Example: "client", Does: userText},
		{Name: "azure.client.secret", Example: "azure", Secret: true, Does: passwordText},
		{
			Name:    "azure.credentials",
			Example: "cli",
			Values:  []string{"cli", "managed"},
			Does:    "Where the account comes from, in place of a secret.",
		},
		{
			Name:    "azure.resource.group",
			Example: "rbc-app",
			Default: "rbc-<app>",
			Does:    "The group that holds all that is made.",
		},
		{
			Name:    "azure.network",
			Example: "network",
			Does: "The network: its name in the group, or its id. " +
				"Without it, each environment gets its own in each location.",
		},
		{Name: "azure.subnet", Default: "default", Does: "The subnet."},
		{
			Name:    "azure.security.group",
			Example: "group",
			Does: "The security group: its name in the group, or its id. " +
				"Without it, each machine gets its own with `connect = ssh`; " +
				"otherwise nothing outside reaches the machines.",
		},
		{
			Name:    "azure.public.ip",
			Example: "true",
			Values:  boolValues,
			Does: "Whether the machines get a public address. " +
				"They always do without `azure.network`, and by default with `connect = ssh`.",
		},
		{Name: "azure.admin.user", Default: "roboconf", Does: "The account on the machines."},
		{
			Name:    "azure.ssh.public.key",
			Type:    Prose,
			Example: "ssh-ed25519 …",
			Does:    "The public key of that account. Without it, only a manager with `connect = ssh` can log in.",
		},
		{
			Name:    "azure.os-disk-size",
			Type:    Size,
			Example: "64",
			Model:   true,
			Does:    "The size of the disk of the system, in GB. Without it, that of the image.",
		},
		{Name: "azure.use-block-storage", Type: Words, Example: "data", Model: true, Does: volumesText},
		{
			Name:    "azure.volume-name.<volume>",
			Example: "roboconf-%APP%-%NAME%",
			Model:   true,
			Does:    "The name of a disk of your own in the group, in place of a new one.",
		},
		{Name: "azure.volume-size.<volume>", Type: Size, Default: "4", Model: true, Does: sizeText},
		{
			Name:    "azure.volume-type.<volume>",
			Default: "StandardSSD_LRS",
			Values: []string{
				"StandardSSD_LRS", "Standard_LRS", "Premium_LRS",
				"StandardSSD_ZRS", "Premium_ZRS", "PremiumV2_LRS", "UltraSSD_LRS",
			},
			Model: true,
			Does:  typeText,
		},
		{
			Name:    "azure.delete-volume-on-termination.<volume>",
			Default: "false",
			Values:  boolValues,
			Does:    deleteVolumeText,
		},
	},
}

// azureClassicKeys pairs each key of the classic API with the keys that replace it.
var azureClassicKeys = [][2]string{
	{"azure.key.store.file", "azure.tenant.id, azure.client.id, azure.client.secret"},
	{"azure.key.store.password", "azure.client.secret"},
	{"azure.create.cloud.service.template", "azure.resource.group"},
	{"azure.create.deployment.template", "azure.vm.template, azure.vm.size"},
}

// azureReservedUsers lists the account names that Azure refuses (OSProfile.AdminUsername of armcompute).
const azureReservedUsers = `1 123 a actuser adm admin admin1 admin2 administrator aspnet backup console david guest john
	owner root server sql support support_388945a0 sys test test1 test2 test3 user user1 user2 user3 user4 user5`

// checkAzure records the problems of an Azure target in c: missing credentials, a network without outbound access, a
// reserved user name, a malformed image, a system disk that is too large, keys of the classic API, and invalid volumes.
func checkAzure(c *checker) {
	const credentials, network, public = "azure.credentials", "azure.network", "azure.public.ip"
	if !c.hasValue(credentials) {
		reason := diag.Say("it is required, unless %s says where the account comes from", credentials)
		c.requireKeys([]string{"azure.tenant.id", "azure.client.id", "azure.client.secret"}, reason, credentials)
	}

	// A subnet made by a recent version of the API reaches nothing outside by itself (Azure, "Default outbound
	// access"), so an agent would not reach its broker.
	if on, err := scalar.Bool(c.value(public)); err == nil && !on && !c.hasValue(network) {
		reason := diag.Say("it can only be false with %s: a network made for the application has no other way out",
			network)
		c.addInvalid(public, reason, network)
	}

	const user, image = "azure.admin.user", "azure.vm.template"
	if name := c.value(user); slices.Contains(strings.Fields(azureReservedUsers), strings.ToLower(name)) {
		c.addInvalid(user, diag.Say("it must not be %s, which Azure reserves", strconv.Quote(name)))
	}

	if text := c.value(image); text != "" && !strings.HasPrefix(text, "/") && AzureImage(text) == nil {
		c.addInvalid(image, diag.Say("it must be the id of an image, or publisher:offer:sku:version, not %s",
			strconv.Quote(text)))
	}

	const system = "azure.os-disk-size"
	if n, _ := strconv.Atoi(c.value(system)); n > 4095 { // Azure, "Managed disks overview"
		c.addInvalid(system, diag.Say("it must be at most 4095, the limit of Azure for a system disk"))
	}

	for _, classic := range azureClassicKeys {
		if _, there := c.properties[classic[0]]; there {
			c.addInvalid(classic[0],
				diag.Say("it was for the classic API, which Azure has withdrawn; use %s", classic[1]))
		}
	}

	checkAzureVolumes(c)
}

// AzureImage splits publisher:offer:sku:version into its parts. It returns nil for any other text.
func AzureImage(text string) []string {
	if parts := strings.Split(text, ":"); len(parts) == 4 && !slices.Contains(parts, "") {
		return parts
	}
	return nil
}

// checkAzureVolumes checks the keys of volumes, including the keys of volumes that are not in use.
func checkAzureVolumes(c *checker) {
	for _, key := range c.keysWithPrefix("azure.volume-size.") {
		text := strings.TrimSpace(c.properties[key])
		if n, err := strconv.Atoi(text); err != nil || n < 1 || n > 32767 { // Azure, "Managed disk types"
			c.addInvalid(key, diag.Say("it must be a number of GB from 1 to 32767, not %s", strconv.Quote(text)))
		}
	}

	for _, key := range c.keysWithPrefix("azure.delete-volume-on-termination.") {
		_, err := parseBool(c.properties[key])
		c.addParseError(key, err)
	}

	const list, name = "azure.use-block-storage", "azure.volume-name."
	volumes := Items(c.value(list))
	for i, id := range volumes {
		for _, other := range volumes[:i] {
			if own := c.properties[name+id]; id == other || (own != "" && own == c.properties[name+other]) {
				c.addInvalid(list, diag.Say("it has two volumes with the name %s", strconv.Quote(cmp.Or(own, id))),
					name+id, name+other)
			}
		}
	}
}
