package targetkeys

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/scalar"
)

var ec2 = Handler{
	Name:       "iaas-ec2",
	Does:       "Machines of Amazon EC2.",
	checkRules: checkEC2,
	Keys: []Key{
		{Name: "ec2.region", Example: "eu-west-1", Does: "The region, if the address of the service does not name it."},
		{
			Name:     "ec2.ami",
			Example:  "ami-0123456789abcdef0",
			Required: true,
			Model:    true,
			Does:     "The image of the machines.",
		},
		{
			Name:     "ec2.instance.type",
			Example:  "t3.small",
			Required: true,
			Model:    true,
			Does:     "The size of the machines.",
		},
		{Name: "ec2.access.key", Example: "ec2-access", Secret: true, Does: "The identity of the account."},
		{Name: "ec2.secret.key", Example: "ec2-secret", Secret: true, Does: "The secret of the account."},
		{
			Name:    "ec2.profile",
			Example: "default",
			Does:    "A profile of the provider's own configuration, in place of keys.",
		},
		{
			Name:    "ec2.endpoint",
			Example: "ec2.eu-west-1.amazonaws.com",
			Does:    "The address of the region's service. Without it, the one that the `aws` command uses.",
		},
		{Name: "ec2.ssh.key", Example: "my-key", Does: "The name of the key pair."},
		{Name: "ec2.security.group", Example: "default", Does: "The name of the security group."},
		{
			Name:    "ec2.security.group.id",
			Type:    Words,
			Example: "sg-0123",
			Does:    "The ids of security groups, separated by commas, in place of a name.",
		},
		{Name: "ec2.subnet", Example: "subnet-0123", Does: "The subnet."},
		{
			Name:    "ec2.availability-zone",
			Legacy:  "ec2.availability.zone",
			Example: "eu-west-1a",
			Model:   true,
			Does:    "The zone.",
		},
		{Name: "ec2.instance.profile", Example: "profile", Does: "The profile that the machines have."},
		{
			Name:    "ec2.elastic.ip",
			Example: "198.51.100.1",
			Model:   true,
			Does:    "A public address; usually given to one instance as `data.ec2.elastic.ip`.",
		},
		{
			Name:    "ec2.spot",
			Default: "false",
			Example: "true",
			Values:  []string{"false", "true", "only"},
			Does: "Whether machines use spare capacity, which is cheaper and can end at any time. " +
				"With `true` they are created on demand where there is none.",
		},
		{
			Name:    "ec2.launch.template",
			Example: "web:3",
			Does:    "A launch template for all other settings of the machines: its name or id, then `:` and a version.",
		},
		{
			Name:    "ec2.metadata.tokens",
			Default: "required",
			Values:  []string{"required", "optional"},
			Does:    "Whether programs on the machines need a session token for the metadata service.",
		},
		{
			Name:    "ec2.system-disk-size",
			Type:    Size,
			Example: "20",
			Model:   true,
			Does:    "The size of the system disk, in GB. Without it, that of the image.",
		},
		{Name: "ec2.use-block-storage", Type: Words, Example: "data", Model: true, Does: volumesText},
		{
			Name:    "ec2.ebs-snapshot-id.<volume>",
			Default: "roboconf-%APP%-%NAME%",
			Model:   true,
			Does:    "The volume: its id, its name, or a snapshot to start from.",
		},
		{Name: "ec2.ebs-size.<volume>", Type: Size, Default: "2", Model: true, Does: sizeText},
		{
			Name:    "ec2.ebs-type.<volume>",
			Example: "gp3",
			Default: "standard",
			Values:  []string{"standard", "gp2", "gp3", "io1", "io2", "st1", "sc1"},
			Model:   true,
			Does:    typeText,
		},
		{Name: "ec2.ebs-mount-point.<volume>", Default: "/dev/sdf", Model: true, Does: mountText},
		{
			Name:    "ec2.ebs-delete-on-termination.<volume>",
			Default: "false",
			Values:  boolValues,
			Model:   true,
			Does:    deleteVolumeText,
		},
	},
}

var (
	ec2RegionPattern     = regexp.MustCompile(`\b[a-z]{2,4}(-[a-z]+)+-\d+\b`)
	ec2VolumeNamePattern = regexp.MustCompile(`^[A-Za-z0-9_-]{1,32}$`)
)

// EC2Region returns the region in a value of ec2.endpoint, or "" if it names none.
func EC2Region(endpoint string) string {
	if strings.HasSuffix("//"+strings.TrimSuffix(endpoint, "/"), "//ec2.amazonaws.com") {
		return "us-east-1" // as Amazon's list of endpoints says
	}
	return ec2RegionPattern.FindString(endpoint)
}

// EBSLimits returns the minimum and maximum size of a volume type, in GB (API reference of EC2, CreateVolume, Size).
func EBSLimits(kind string) (minimum, maximum int) {
	switch kind {
	case "standard":
		return 1, 1024
	case "gp2":
		return 1, 16384
	case "io1":
		return 4, 16384
	case "io2":
		return 4, 65536
	case "st1", "sc1":
		return 125, 16384
	}

	return 1, 65536
}

// checkEC2 records the problems of an EC2 target in c: a missing region, missing credentials, invalid volume names, and
// volumes that conflict in their device or their source.
func checkEC2(c *checker) {
	const endpoint, profile, list = "ec2.endpoint", "ec2.profile", "ec2.use-block-storage"
	if c.hasValue(endpoint) && EC2Region(c.value(endpoint)) == "" {
		reason := diag.Say("it is required, because the address of the service does not name the region")
		c.requireKeys([]string{"ec2.region"}, reason, endpoint)
	}

	if !c.hasValue(endpoint) {
		c.requireKeys([]string{"ec2.region"},
			diag.Say("it is required, unless %s names the region", endpoint), endpoint)
	}

	if !c.hasValue(profile) {
		reason := diag.Say("it is required, unless %s names a profile", profile)
		c.requireKeys([]string{"ec2.access.key", "ec2.secret.key"}, reason, profile)
	}

	const device, source, ends = "ec2.ebs-mount-point.", "ec2.ebs-snapshot-id.", "ec2.ebs-delete-on-termination."
	volumes := Items(c.value(list))
	for i, name := range volumes {
		if !ec2VolumeNamePattern.MatchString(name) {
			c.addInvalid(list, diag.Say("it must contain names of at most 32 letters, digits, - and _, not %s",
				strconv.Quote(name)))
		}

		// The type check reports an invalid value.
		deleted, _ := scalar.Bool(c.value(ends + name))
		for _, other := range volumes[:i] {
			if at := c.value(device + name); at == c.value(device+other) {
				c.addInvalid(device+name, diag.Say("it is %s, which the volume %s has", at, other), list, device+other)
			}

			if from := c.value(source + name); from == c.value(source+other) &&
				!deleted && !strings.HasPrefix(from, "snap-") {
				c.addInvalid(source+name, diag.Say("it must differ from the one of the volume %s", other),
					list, source+other, ends+name)
			}
		}
	}
}
