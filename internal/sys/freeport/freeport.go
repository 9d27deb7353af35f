// Package freeport listens on a port that will probably still be free for a later process.
package freeport

import (
	"math/rand/v2"
	"net"
	"strconv"
)

// Linux takes the ports of outgoing connections, and of listeners that ask for any, from 32768 on
// (ip_local_port_range).
const minPort, span = 20_000, 12_000

// Listen listens on a free TCP port of a host that the system gives to no other program by itself.
func Listen(host string) (l net.Listener, err error) {
	const tries = 50
	for range tries {
		if l, err = net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(minPort+rand.N(span)))); err == nil {
			break
		}
	}
	return l, err
}
