package environment

import (
	"github.com/roboconf/workbench/internal/config/sshurl"
	"github.com/roboconf/workbench/internal/i18n"
)

// Host is where a manager runs.
type Host struct {
	user, name, port string
	pod              bool
}

// IsPod reports whether the manager runs in the cluster of its machines. It has no SSH server then.
func (h Host) IsPod() bool { return h.pod }

// ParseHost reads an address such as ssh://ops@10.0.0.5:2222.
func ParseHost(address string) (Host, error) {
	user, name, port, err := sshurl.Parse(address)
	return Host{user: user, name: name, port: port}, err
}

// Name returns the name or address of the host.
func (h Host) Name() string { return h.name }

// String returns the host for users: ops@10.0.0.5.
func (h Host) String() string {
	if h.user == "" {
		return h.name
	}
	return h.user + "@" + h.name
}

// Port returns the port of its SSH server; "" for the usual one.
func (h Host) Port() string { return h.port }

// Words names the host for users.
func (h Host) Words() i18n.Text {
	if h.pod {
		return "a pod of the cluster"
	}
	return i18n.Raw(h.String())
}
