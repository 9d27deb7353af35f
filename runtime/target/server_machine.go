package target

import (
	"cmp"
	"maps"
	"strconv"
	"strings"
)

// ServerVolume is the name of the data volume of a one-server environment in a cloud. Its size is ServerVolumeGB,
// unless the target sets a size for a volume of that name.
const (
	ServerVolume   = "data"
	ServerVolumeGB = 30
)

// ServerMachine returns the properties of the machine of a one-server environment. If handler is a VolumeAttacher, they
// include the data volume.
func ServerMachine(handler any, server map[string]string) map[string]string {
	p := maps.Clone(For(server, "", ""))
	p[ConnectKey] = ConnectSSH
	if attacher, ok := handler.(VolumeAttacher); ok {
		gb, _ := strconv.Atoi(p[VolumeSizePrefix+ServerVolume]) // 0 without the key
		attacher.AddVolume(p, ServerVolume, cmp.Or(gb, ServerVolumeGB))
	}

	return p
}

// serverDomainPrefix starts the domain of a one-server machine. The domain of a deployment never has an underscore.
const serverDomainPrefix = "server_"

// ServerKey returns the key of the machine of a one-server environment. The key is the same on all hosts.
func ServerKey(app, environment string) Key {
	const length = 30
	return Key{
		Domain: serverDomainPrefix + Key{App: app, Scope: environment}.Name(length),
		App:    app,
		Scope:  "/one-server",
	}
}

// OfServer reports whether a key belongs to the machine of a one-server environment, or to its volume, firewall or
// network. No manager owns these resources.
func (k Key) OfServer() bool { return strings.HasPrefix(k.Domain, serverDomainPrefix) }

// TopicMemory is never asked. Its answer is the memory in MiB that a machine needs, if the usual size may be too small.
const TopicMemory Topic = "memory"

// Memory returns the minimum memory of the proposed size, in MiB.
func (a Answers) Memory() int {
	const usual = 2048
	needed, _ := strconv.Atoi(a[TopicMemory]) // 0 without an answer
	return max(usual, needed)
}
