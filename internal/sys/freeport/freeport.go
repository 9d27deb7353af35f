// Package freeport listens on a port that will probably still be free for a later process.
package freeport

import (
	"math/rand/v2"
	"net"
	"strconv"
)

// The range stays below 32768, because Linux assigns the ports from there on to outgoing connections, and to listeners
// that ask for any port (ip_local_port_range).
const minPort, portCount = 20_000, 12_000

// Listen listens on a random free TCP port of a host. The port is in a range that the system never assigns
// automatically.
func Listen(host string) (l net.Listener, err error) {
	const tries = 50
	for range tries {
		if l, err = net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(minPort+rand.N(portCount)))); err == nil {
			break
		}
	}
	return l, err
}
