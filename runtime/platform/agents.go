package platform

import (
	"context"
	"net"
	"net/netip"
	"os"
	"strings"

	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/runtime/target"
)

// CheckAgent returns an error if no agent is available for a CPU architecture. processor is empty if the architecture
// is not known. CheckAgent may build the agent.
func (d Deployment) CheckAgent(ctx context.Context, processor string) (err error) {
	switch {
	case d.Programs.Own == nil:
	case processor == "":
		err = d.Programs.FindUsual(ctx, linuxbin.Agent, linuxbin.Workbench)
	default:
		_, err = d.Programs.Agent(ctx, processor)
	}

	return err
}

// SplitAgent splits the command of an agent into its program and its space-separated arguments, as properties store
// them. agent may be nil.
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

// PublicAddress returns the public address of a machine, or "" if there is none. It also considers the id, because the
// id of a host is the address by which the user knows it.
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
