package environment

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// engineHandler is the target handler of the machines in a one-server environment.
const engineHandler = "docker"

// OneServer reports whether all machines are containers on a single server, which also runs their manager.
func (e Environment) OneServer() bool { return target.OnOneServer(e.Target) }

// useOneServer converts e to a one-server environment: the file's target becomes the server, and containers on that
// server become the machines. On the server itself, the file already names such containers.
func (e *Environment) useOneServer(file config.Environment) error {
	handler, known := targetkeys.Find(e.Target["handler"])
	switch {
	case !known:
		return cmp.Or(e.findingsErr, i18n.Errorf("%s names no server", file.Name))
	case handler.IsCloud():
		e.Manager = Host{name: "its server", inCloud: true}
	case handler.Name != engineHandler:
		hosts, _ := targetkeys.ParseHosts(e.Target["embedded.ip"]) // e.findingsErr has the error
		if len(hosts) != 1 {
			return cmp.Or(e.findingsErr, i18n.Errorf("%s names no server", file.Name))
		}
		e.Manager = hostOf(hosts[0], e.Target)
	}

	if handler.Name != engineHandler {
		e.Server = e.Target
		e.Target = map[string]string{"handler": engineHandler}
	}

	for _, key := range []string{target.Expires, target.Expired} { // in a cloud, the server itself expires
		if value := e.Server[key]; value != "" && !handler.IsCloud() {
			e.Target[key] = value
		}
	}

	e.addServerSettings(file)

	if handler.IsCloud() {
		e.Target[target.ServerPrefix+targetkeys.ServerDigest] = digestOf(e.Server)
	}

	e.mounts = config.MountsCopy
	e.Web = webOf(file.Map, e.Manager)
	return nil
}

// addServerSettings adds the keys that one server and clusters share to the properties of the environment.
func (e Environment) addServerSettings(file config.Environment) {
	for key, value := range file.Map {
		if config.IsServerKey(key) && value != "" {
			e.Target[target.ServerPrefix+key] = value
		}
	}
}

// Digest returns a digest of the targets, which include the settings of a one-server environment.
func (e Environment) Digest() string { return digestOf(e.Target) }

func digestOf(properties map[string]string) string {
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%q", properties)))
}

// hostOf returns an SSH host with the login settings from the properties of its target.
func hostOf(h targetkeys.SSHHost, properties map[string]string) Host {
	host := Host{user: cmp.Or(h.User, properties["scp.user"]), name: h.Name, Login: Login{
		KeyFile:    properties["scp.keyfile"],
		KnownHosts: properties["scp.known.hosts.file"],
		HostKey:    cmp.Or(properties["hostkey."+h.ID()], properties["hostkey."+h.Name]),
		AnyHost:    strings.EqualFold(properties["scp.disable.host.validation"], "true"),
	}}

	if h.HasPort {
		host.port = h.Port
	}

	return host
}
