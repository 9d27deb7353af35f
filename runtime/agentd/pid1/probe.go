package pid1

import (
	"net"
	"time"
)

// ProbeVariable names a variable that holds an address. If it is set, the program only tries to connect to that
// address, so that a container without other programs can test its network. An earlier agent ignores the variable.
const ProbeVariable = "ROBOCONF_PROBE_ADDRESS"

// Unreachable is the output of a probe that got no connection.
const Unreachable = "probe=unreachable"

// probeTimeout leaves time for a lost packet: Linux sends it again after a second.
const probeTimeout = 2500 * time.Millisecond

// Probe connects to an address, and returns the text to print, which is Unreachable if that fails.
func Probe(address string) string {
	c, err := net.DialTimeout("tcp", address, probeTimeout)
	if err != nil {
		return Unreachable
	}

	_ = c.Close() // nothing was sent
	return "probe=connected"
}
