package targetkeys

import (
	"strconv"

	"github.com/roboconf/workbench/model/diag"
)

var vSphere = Handler{
	Name:       "iaas-vmware",
	Does:       "Machines of VMware vSphere, cloned from a template.",
	checkRules: checkVSphere,
	Keys: []Key{
		{
			Name:     "vmware.url",
			Example:  "https://vcenter.example.org/sdk",
			Required: true,
			Does:     "The address of the service.",
		},
		{Name: "vmware.user", Example: "user", Required: true, Does: userText},
		{Name: "vmware.password", Example: "vmware", Required: true, Secret: true, Does: passwordText},
		{
			Name:    "vmware.ignorecert",
			Default: "false",
			Values:  boolValues,
			Does:    "Accepts any certificate without checking it.",
		},
		{
			Name:     "vmware.datacenter",
			Example:  "default",
			Required: true,
			Does:     "The data center, with its folders: `FOLDER/NAME`.",
		},
		{
			Name:     "vmware.cluster",
			Example:  "cluster",
			Required: true,
			Does:     "What runs the machines: a cluster, a host, or a pool of one: `CLUSTER/Resources/POOL`.",
		},
		{
			Name:     "vmware.template",
			Example:  "debian-12",
			Required: true,
			Model:    true,
			Does:     "What is cloned: a template or a machine with cloud-init and the guest tools, whose network has DHCP.",
		},
		{
			Name:    "vmware.vmuser",
			Example: "root",
			Does: "The account inside the machines, for a template with the agent and without cloud-init: " +
				"the guest tools copy the user data, in the format `properties`.",
		},
		{Name: "vmware.vmpassword", Example: "vmware-guest", Secret: true, Does: passwordText},
		{
			Name:    "vmware.linkedclone",
			Default: "false",
			Values:  boolValues,
			Does:    "Shares the disks of the template's last snapshot instead of copying them.",
		},
		{
			Name:    "vmware.folder",
			Example: "roboconf",
			Does:    "The folder of machines that receives the clones; without it the top one.",
		},
		{
			Name:    "vmware.datastore",
			Example: "ssd",
			Does:    "Where the disks are; without it where those of the template are.",
		},
		{
			Name:    "vmware.cpus",
			Type:    Count,
			Example: "2",
			Model:   true,
			Does:    "The number of processors; without it that of the template.",
		},
		{
			Name:    "vmware.memory",
			Type:    Count,
			Example: "4096",
			Model:   true,
			Does:    "The memory in MB; without it that of the template.",
		},
	},
}

func checkVSphere(c *checker) {
	const memory = "vmware.memory"
	c.checkHTTPURL("vmware.url")
	if n, _ := strconv.Atoi(c.value(memory)); n > 0 && n%4 != 0 { // API reference, VirtualMachineConfigSpec.memoryMB
		c.addInvalid(memory, diag.Say("it must be a multiple of 4"))
	}
}
