package targetkeys

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/scalar"
)

var openStack = Handler{
	Name:       "iaas-openstack",
	Does:       "Machines of an OpenStack cloud.",
	checkRules: checkOpenStack,
	Keys: []Key{
		{Name: "openstack.cloud", Example: "cloud", Does: "A cloud of `clouds.yaml`, in place of an account."},
		{
			Name:    "openstack.keystone-url",
			Example: "https://cloud.example.org:5000/v3",
			Does:    "The address of the identity service.",
		},
		{Name: "openstack.tenant-name", Example: "project", Does: "The project."},
		{
			Name:    "openstack.project-id",
			Example: "6f70656e737461636b20342065766572",
			Does:    "The project by its id, in place of its name.",
		},
		{Name: "openstack.user", Example: "user", Does: userText},
		{Name: "openstack.password", Example: "openstack", Secret: true, Does: passwordText},
		{Name: "openstack.domain", Default: "Default", Does: "The domain of the account and the project."},
		{
			Name:    "openstack.credential-id",
			Example: "credential",
			Does:    "An application credential, in place of project, account and password.",
		},
		{
			Name:    "openstack.credential-secret",
			Example: "openstack",
			Secret:  true,
			Does:    "The secret of the application credential.",
		},
		{Name: "openstack.region-name", Example: "RegionOne", Does: "The region; without it the first one."},
		{
			Name:     "openstack.image-name",
			Example:  "debian-12",
			Required: true,
			Model:    true,
			Does:     "The image of the machines, by its name.",
		},
		{
			Name:     "openstack.flavor-name",
			Example:  "small",
			Required: true,
			Model:    true,
			Does:     "The size of the machines, by its name.",
		},
		{
			Name:    "openstack.security-group",
			Example: "default",
			Does:    "The security group. With `connect = ssh` and without it, the deployment creates its own.",
		},
		{Name: "openstack.key-pair", Example: "my-key", Does: "The key pair. With `connect = ssh` none is needed."},
		{Name: "openstack.network-id", Example: "network", Does: "The network that the machines join."},
		{
			Name:    "openstack.name-servers",
			Type:    List,
			Example: "192.0.2.53",
			Does:    "The name servers of a network that the deployment creates, separated by commas.",
		},
		{
			Name:    "openstack.floating-ip-pool",
			Example: "public",
			Does:    "The pool from which each machine gets a public address.",
		},
		{
			Name:    "openstack.floating-ip-allocate",
			Example: "true",
			Values:  boolValues,
			Does:    "Whether addresses are allocated. By default they are with `connect = ssh` only.",
		},
		{
			Name:    "openstack.server-group",
			Example: "apart",
			Does:    "An existing server group, which can keep machines on different hosts.",
		},
		{
			Name:    "openstack.boot-volume-size",
			Type:    Count,
			Example: "20",
			Does: "The size in GB of a volume that the machine starts from, in place of the disk of its host. " +
				"It is deleted with the machine.",
		},
		{
			Name:    "openstack.obj-storage",
			Example: "container",
			Type:    List,
			Does:    "Containers of objects, made where they are missing.",
		},
		{Name: "openstack.use-block-storage", Type: List, Example: "data", Model: true, Does: volumesText},
		{
			Name:    "openstack.volume-name.<volume>",
			Default: "roboconf-%APP%-%NAME%",
			Model:   true,
			Does:    "The name of the volume, by which it is found again.",
		},
		{Name: "openstack.volume-size.<volume>", Type: Size, Default: "5", Model: true, Does: sizeText},
		{Name: "openstack.volume-type.<volume>", Example: "ssd", Model: true, Does: typeText},
		{Name: "openstack.volume-mount-point.<volume>", Default: "/dev/vdb", Model: true, Does: mountText},
		{
			Name:    "openstack.delete-volume-on-termination.<volume>",
			Default: "false",
			Values:  boolValues,
			Model:   true,
			Does:    deleteVolumeText,
		},
	},
}

// checkOpenStack records the problems of an OpenStack target in c: missing keys for the login, the security group, the
// key pair or the address pool, malformed addresses, and volumes that share a name or a device.
func checkOpenStack(c *checker) {
	const cloud, address, credential = "openstack.cloud", "openstack.keystone-url", "openstack.credential-id"
	if !c.hasValue(cloud) {
		needed := []string{address, "openstack.tenant-name", "openstack.user", "openstack.password"}
		if c.hasValue("openstack.project-id") {
			needed = slices.Delete(needed, 1, 2)
		}

		if c.hasValue(credential) {
			needed = []string{address, "openstack.credential-secret"}
		}

		c.requireKeys(needed, diag.Say("it is required without %s", cloud), cloud, credential)
		c.checkHTTPURL(address, cloud)
	}

	ssh := strings.EqualFold(c.value("connect"), "ssh")
	if !ssh {
		reason := diag.Say("it is required without %s", "connect = ssh")
		c.requireKeys([]string{"openstack.security-group", "openstack.key-pair"}, reason, "connect")
	}

	const resolvers = "openstack.name-servers"
	for _, item := range Items(c.value(resolvers)) {
		if a, err := netip.ParseAddr(item); err != nil || !a.Is4() {
			c.addInvalid(resolvers, diag.Say("it must be an address such as %s", "192.0.2.53"))
		}
	}

	const allocate, pool = "openstack.floating-ip-allocate", "openstack.floating-ip-pool"
	if on, _ := scalar.Bool(c.value(allocate)); on && !ssh && !c.hasValue(pool) {
		c.addInvalid(allocate, diag.Say("it needs %s, the pool of the addresses", pool), pool)
	}

	const list, name, device = "openstack.use-block-storage", "openstack.volume-name.", "openstack.volume-mount-point."
	volumes := Items(c.value(list))
	for i, id := range volumes {
		for _, other := range volumes[:i] {
			if value := c.value(name + id); value == c.value(name+other) {
				c.addInvalid(name+id, diag.Say("it is the name of two volumes: %s", value), list, name+other)
			}

			if value := c.value(device + id); value == c.value(device+other) {
				c.addInvalid(device+id, diag.Say("it is the device of two volumes: %s", value), list, device+other)
			}
		}
	}
}
