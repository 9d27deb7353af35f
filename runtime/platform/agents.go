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

// CheckAgent returns why there is no agent for a processor, which is "" if it is not known. It may build the agent.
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
