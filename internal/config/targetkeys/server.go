package targetkeys

import "slices"

// OneServer is the key of an environment whose machines are containers on one server.
const OneServer = "one-server"

// ServerDigest is the key with a digest of the target of a cloud server. It makes that target part of plans, although
// the manager on the server does not receive the target.
const ServerDigest = "server.digest"

// Server lists the keys of a one-server environment. The other keys in it require OneServer or a cluster, except that
// WebCheck also works on a container engine.
var Server = slices.Concat([]Key{{
	Name:    OneServer,
	Default: "false",
	Example: "true",
	Values:  boolValues,
	Does:    "`true`: the target provides one server, which runs the manager, and all machines as containers.",
}, {
	Name:    ServerDigest,
	Example: "3f9a61c0",
	Does:    "It stands for the target of a server in a cloud. `deploy` sets it for the manager there.",
}}, serverProxyKeys, serverBackupKeys)
