package ssh

import (
	"net/netip"
	"slices"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// host is one host of the pool.
type host = targetkeys.SSHHost

// Network describes the network of the hosts. It is public if all hosts are known by a name or a public address.
func (h *Handler) Network(properties map[string]string) target.Network {
	s, _ := h.readSettings(properties) // Check reports errors
	return target.Network{Name: i18n.Key("your hosts"), Public: !slices.ContainsFunc(s.hosts, func(h host) bool {
		at, err := netip.ParseAddr(h.Name)
		return err == nil && target.IsPrivate(at)
	})}
}
