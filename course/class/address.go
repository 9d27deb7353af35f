package class

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Interface is a network interface of the trainer's host, with one of its IPv4 addresses.
type Interface struct {
	Name    string
	Address netip.Addr
	Default bool // it has the default route
	Virtual bool // it is a tunnel, or a bridge without a port to a real network
}

func (i Interface) String() string { return i.Name + " " + i.Address.String() }

// virtualPrefixes lists the name prefixes of the interfaces that container engines, hypervisors and VPNs create.
const virtualPrefixes = "docker br- veth podman cni flannel cali virbr lxc lxd incus vboxnet vmnet bridge " +
	"tun tap utun wg tailscale zt"

// Candidates returns the interfaces on which students may be able to reach the trainer. The most likely one comes
// first.
func Candidates(all []Interface) []Interface {
	list := slices.DeleteFunc(slices.Clone(all), func(i Interface) bool {
		begins := func(prefix string) bool { return strings.HasPrefix(i.Name, prefix) }
		return i.Virtual || slices.ContainsFunc(strings.Fields(virtualPrefixes), begins)
	})
	slices.SortStableFunc(list, func(a, b Interface) int { return a.rank() - b.rank() })
	return list
}

// rank returns the sort key of a candidate; lower is better. Private networks come first, because a class should not be
// exposed to the internet unnecessarily.
func (i Interface) rank() int {
	a := i.Address
	return slices.Index([]bool{
		a.IsPrivate() && i.Default, a.IsPrivate(), i.Default, a.IsGlobalUnicast(), !a.IsLoopback(), true,
	}, true)
}

// ChooseAddress returns the address to listen on. If wanted is set, it must be an address or an interface name of this
// host. Otherwise ChooseAddress returns the previous address if the host still has it, or else the first candidate.
func ChooseAddress(all []Interface, wanted string, previous netip.Addr) (netip.Addr, error) {
	for _, i := range all {
		if wanted == i.Name || wanted == i.Address.String() || (wanted == "" && i.Address == previous) {
			return i.Address, nil
		}
	}

	switch candidates := Candidates(all); {
	case wanted != "":
		return netip.Addr{}, i18n.Errorf("%q is no interface or IPv4 address of this host; choose one of: %s",
			wanted, ListInterfaces(candidates))
	case len(candidates) == 0:
		return netip.Addr{}, i18n.Errorf("this host has no IPv4 address; connect it to the network of the room")
	default:
		return candidates[0].Address, nil
	}
}

// ListInterfaces formats the names and addresses of interfaces as one line.
func ListInterfaces(list []Interface) string {
	var names []string
	for _, i := range list {
		names = append(names, i.String())
	}
	return strings.Join(names, ", ")
}
