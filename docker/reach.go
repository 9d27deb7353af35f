package docker

import (
	"regexp"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"

	"github.com/roboconf/workbench/internal/config/targetkeys"
)

// containedOptions lists the options that affect only the container itself, such as limits and names. All others may
// give the container access to files, devices, processes or networks of the engine's host. The names are the field
// names of container.HostConfig.
var containedOptions = []string{
	"autoremove", "blkioweight", "capdrop", "consolesize", "cpucount", "cpupercent",
	"cpuperiod", "cpuquota", "cpurealtimeperiod", "cpurealtimeruntime",
	"cpusetcpus", "cpusetmems", "cpushares", "dns", "dnsoptions", "dnssearch",
	"extrahosts", "groupadd", "init", "iomaximumbandwidth", "iomaximumiops",
	"kernelmemory", "kernelmemorytcp", "memory", "memoryreservation", "memoryswap",
	"memoryswappiness", "nanocpus", "oomkilldisable", "oomscoreadj",
	"pidslimit", "readonlyrootfs", "restartpolicy", "shmsize", "storageopt", "sysctls", "tmpfs", "ulimits", "umask",
}

// containedCapabilities lists the capabilities that affect only the container itself. These are the default
// capabilities of every container, and some for its network, memory and process priorities (capabilities(7)).
var containedCapabilities = []string{
	"AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD",
	"NET_BIND_SERVICE", "NET_RAW", "SETFCAP", "SETGID", "SETPCAP", "SETUID",
	"SYS_CHROOT", "NET_ADMIN", "IPC_LOCK", "SYS_NICE",
}

// noNewPrivileges matches the only security option that just removes permissions. With it, no program gets more
// permissions than its parent.
var noNewPrivileges = regexp.MustCompile(`^(?:no-new-privileges(?:[:=]true)?)?$`)

// OpensHost reports whether a property of a target gives the machine access to the engine's host, for example with a
// mounted folder, a privileged container, a device or the host's processes.
func OpensHost(key, value string) bool {
	name, ok := strings.CutPrefix(key, strings.TrimSuffix(keyRun, "<option>"))
	if !ok {
		return false
	}

	name = targetkeys.OptionName(name)
	if name == "securityopt" {
		return slices.ContainsFunc(strings.Split(value, ","), func(o string) bool {
			return !noNewPrivileges.MatchString(strings.TrimSpace(o))
		})
	}

	if name == "capadd" {
		return slices.ContainsFunc(strings.Split(value, ","), func(c string) bool {
			c = strings.TrimPrefix(strings.ToUpper(strings.TrimSpace(c)), "CAP_")
			return c != "" && !slices.Contains(containedCapabilities, c)
		})
	}

	var o container.HostConfig
	if setOption(&o, name, value) == nil {
		disablesPrivileged := name == "privileged" && !o.Privileged
		disablesPublishAll := name == "publishallports" && !o.PublishAllPorts
		if disablesPrivileged || disablesPublishAll {
			return false
		}
	}

	return !slices.Contains(containedOptions, name)
}
