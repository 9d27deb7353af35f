package platform

import (
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/runtime/target"
)

// AgentProgram is the name of the agent's own program, beside that of the workbench. It is a quarter of its size.
const AgentProgram = "roboconf-agent"

// AgentFile returns where the user keeps the agent for another processor than that of this host. It need not exist.
func (d Deployment) AgentFile(processor string) string {
	return filepath.Join(filepath.Dir(filepath.Dir(d.Dir)), "agents", AgentProgram+"-linux-"+processor)
}

// SplitAgent returns the program of agents and its arguments, as properties have them. agent may be nil.
func SplitAgent(agent []string) (program, args string) {
	if len(agent) == 0 {
		return "", ""
	}
	return agent[0], strings.Join(agent[1:], " ")
}

// IsFile reports whether a regular file exists.
func IsFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// PublicAddress returns the public address of a machine; "" if there is none. The id of a host is the address by
// which the user knows it.
func PublicAddress(m target.Machine) string {
	known := m.ID
	if host, _, err := net.SplitHostPort(m.ID); err == nil {
		known = host
	}
	for _, text := range []string{m.Address, known} {
		if at, err := netip.ParseAddr(text); err == nil && !target.IsPrivate(at) {
			return text
		}
	}
	return ""
}
