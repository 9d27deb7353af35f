package targetkeys

import "slices"

// OneServer is the key of an environment whose machines are containers on one server.
const OneServer = "one-server"

// ServerDigest makes the target of a server in a cloud a part of plans, although its manager does not get that.
const ServerDigest = "server.digest"

// Server are the keys of such an environment. All others of them need OneServer.
var Server = slices.Concat([]Key{{
	Name:    OneServer,
	Default: "false",
	Example: "true",
	Values:  yesNo,
	Does:    "`true`: the target provides one server, which runs the manager, and all machines as containers.",
}, {
	Name:    ServerDigest,
	Example: "3f9a61c0",
	Does:    "It stands for the target of a server in a cloud. `push` sets it for the manager there.",
}}, serverProxy, serverBackup)
