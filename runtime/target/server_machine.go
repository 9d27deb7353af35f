package target

import (
	"cmp"
	"maps"
	"strconv"
	"strings"
)

// ServerVolume is the name of the data volume of one server in a cloud. It has ServerVolumeGB, unless its target has a
// size for a volume of that name.
const (
	ServerVolume   = "data"
	ServerVolumeGB = 30
)

// ServerMachine returns the properties of the machine that is the one server of a target. handler may be a
// VolumeAttacher.
func ServerMachine(handler any, server map[string]string) map[string]string {
	p := maps.Clone(For(server, "", ""))
	p[ConnectKey] = ConnectSSH
	if attacher, ok := handler.(VolumeAttacher); ok {
		gb, _ := strconv.Atoi(p[VolumeSizePrefix+ServerVolume]) // 0 without the key
		attacher.AddVolume(p, ServerVolume, cmp.Or(gb, ServerVolumeGB))
	}

	return p
}

// serverDomain begins the domain of one server. That of a deployment has no underscore.
const serverDomain = "server_"

// ServerKey returns the key of the one server of an application in an environment. It is the same on all hosts.
func ServerKey(app, environment string) Key {
	const length = 30
	return Key{Domain: serverDomain + Key{App: app, Scope: environment}.Name(length), App: app, Scope: "/one-server"}
}

// OfServer reports whether a key is that of one server, or of its volume, its firewall or its network. No manager owns
// these.
func (k Key) OfServer() bool { return strings.HasPrefix(k.Domain, serverDomain) }

// TopicMemory is not asked. It has the MiB that a machine needs, if the usual size may be too small.
const TopicMemory Topic = "memory"

// Memory returns the least memory of the size that is proposed, in MiB.
func (a Answers) Memory() int {
	const usual = 2048
	needed, _ := strconv.Atoi(a[TopicMemory]) // 0 without an answer
	return max(usual, needed)
}
