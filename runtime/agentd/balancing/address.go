package balancing

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/roboconf/workbench/runtime/plugin/balancer"
	"github.com/roboconf/workbench/runtime/replicas"
)

// The load balancer uses ports above those that Linux gives to outgoing connections (ip_local_port_range). It cannot use
// the port of the service in general: the importer often listens on the same port of all addresses, which Linux refuses
// while one address has that port open.
const (
	firstPort = 61000
	portCount = 4000
)

// attempts is the number of addresses that are tried in each range.
const attempts = 8

// usualPorts are those of PostgreSQL, MySQL, Redis, MongoDB, Memcached, AMQP and MQTT. Some of their clients only take
// the name of a host.
var usualPorts = []uint16{5432, 3306, 6379, 27017, 11211, 5672, 1883}

// candidates returns the addresses for a pool in the order of preference. They depend on the seed, so that the agents of
// one host prefer different ones. reserved are the ports of the machine's own programs.
func candidates(seed string, first replicas.Replica, reserved []uint16) []netip.AddrPort {
	keepsPort := first.PrimaryCheck != "" || slices.Contains(usualPorts, first.Port)

	var samePort, otherPort, localhost []netip.AddrPort
	for n := range attempts {
		sum := sha256.Sum256(fmt.Appendf(nil, "%d %s", n, seed))
		host := balancer.Network.Addr().As4()
		host[2], host[3] = sum[0], 1+sum[1]%254
		port := firstPort + binary.BigEndian.Uint16(sum[2:])%portCount

		if keepsPort {
			samePort = append(samePort, netip.AddrPortFrom(netip.AddrFrom4(host), first.Port))
		}

		otherPort = append(otherPort, netip.AddrPortFrom(netip.AddrFrom4(host), port))
		localhost = append(localhost, netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), port)) // for macOS
	}

	isReserved := func(address netip.AddrPort) bool { return slices.Contains(reserved, address.Port()) }

	return slices.DeleteFunc(slices.Concat(samePort, otherPort, localhost), isReserved)
}

// isFree reports whether this process can listen on an address.
func isFree(address netip.AddrPort) bool {
	listener, err := net.Listen("tcp", address.String())
	if err != nil {
		return false
	}

	return listener.Close() == nil
}
