package trainer

import (
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/course/class"
)

// Interfaces returns the IPv4 addresses of the connected interfaces of this host. It sends no network traffic.
func Interfaces() (list []class.Interface) {
	all, _ := net.Interfaces()                  // class.ChooseAddress reports an empty list
	routes, _ := os.ReadFile("/proc/net/route") // only on Linux; a line begins with interface and destination
	for _, i := range all {
		addresses, _ := i.Addrs() // this only fails if the interface has just disappeared
		for _, a := range addresses {
			if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().Is4() && i.Flags&net.FlagRunning != 0 {
				list = append(list, class.Interface{
					Name:    i.Name,
					Address: p.Addr(),
					Default: strings.Contains(string(routes), "\n"+i.Name+"\t00000000\t"),
					Virtual: i.Flags&net.FlagPointToPoint != 0 || bridgesContainers(i.Name),
				})
			}
		}
	}

	return list
}

// bridgesContainers reports whether an interface, regardless of its name, is a Linux bridge to which only containers
// are attached.
func bridgesContainers(name string) bool {
	ports, err := os.ReadDir(filepath.Join("/sys/class/net", name, "brif"))
	return err == nil && !slices.ContainsFunc(ports, func(p os.DirEntry) bool {
		return !strings.HasPrefix(p.Name(), "veth")
	})
}
