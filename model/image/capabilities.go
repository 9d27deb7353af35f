package image

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
)

// KeyCapDrop lists the capabilities that the program does not get, or is ALL.
const KeyCapDrop = "cap-drop"

// CapDropProperty is the machine property that lists the capabilities that neither the program nor its agent needs.
const CapDropProperty = "docker.cap-drop"

// Capabilities is a set of Linux capabilities, with the bits that the kernel uses.
type Capabilities uint64

// AllCapabilities is the set that the name ALL stands for.
const AllCapabilities = ^Capabilities(0)

// capabilityNames has the names of the capabilities in the order of their numbers (linux/capability.h).
var capabilityNames = strings.Fields(`CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP
	LINUX_IMMUTABLE NET_BIND_SERVICE NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO SYS_CHROOT
	SYS_PTRACE SYS_PACCT SYS_ADMIN SYS_BOOT SYS_NICE SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG MKNOD LEASE AUDIT_WRITE
	AUDIT_CONTROL SETFCAP MAC_OVERRIDE MAC_ADMIN SYSLOG WAKE_ALARM BLOCK_SUSPEND AUDIT_READ PERFMON BPF
	CHECKPOINT_RESTORE`)

// ParseCapabilities returns the set with the given names, which may have any case and the prefix CAP_. unknown is the
// first name that is not a capability.
func ParseCapabilities(names ...string) (set Capabilities, unknown string) {
	for _, written := range names {
		name := strings.TrimPrefix(strings.ToUpper(written), "CAP_")
		number := slices.Index(capabilityNames, name)

		switch {
		case name == "ALL":
			set = AllCapabilities
		case number >= 0:
			set |= 1 << number
		case unknown == "":
			unknown = written
		}
	}

	return set, unknown
}

// Names returns the sorted names of the capabilities in the set.
func (c Capabilities) Names() (names []string) {
	for number, name := range capabilityNames {
		if c&(1<<number) != 0 {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return names
}

func capabilityType(value string) (string, *properties.Invalid) {
	if _, unknown := ParseCapabilities(value); unknown != "" {
		return invalid(diag.Say("%s is not ALL or a capability, such as NET_RAW", value))
	}
	return value, nil
}

// IsolationKeys returns the keys of the recipe that only a container engine enforces completely.
func (s *Spec) IsolationKeys() []string {
	return slices.DeleteFunc([]string{KeyNetworks, KeyNetworkMode, KeyCapDrop}, func(key string) bool {
		return s.Values[key] == ""
	})
}
