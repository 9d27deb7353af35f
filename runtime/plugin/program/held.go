package program

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// HeldVariable names the variable of a machine that holds its HeldPorts.
const HeldVariable = "ROBOCONF_HELD_PORTS"

// DebugPorts are the ports of JMX, Delve, JDWP, debugpy and Node.js. No request is sent to them, because some accept
// only one client.
var DebugPorts = []uint16{1099, 2345, 5005, 5678, 5858, 9229, 9230}

// datastorePorts are the ports of databases and brokers, whose clients are not HTTP clients.
var datastorePorts = []uint16{1433, 1883, 2181, 3306, 4222, 5432, 5672, 6379, 9042, 9092, 11211, 26257, 27017}

// HeldPorts maps each port of a program whose requests wait during a restart to a port of the agent. The engine of a
// lab publishes the port of the agent instead of the port of the program.
type HeldPorts map[uint16]uint16

// HeldPortsFor assigns a port of the agent to each published port of a program, except to the ports of debuggers and
// datastores. It assigns at most 16 ports.
func HeldPortsFor(published []uint16) HeldPorts {
	const limit = 16 // a long range is no web server

	// The ports of the agent are above the default of ip_local_port_range (Linux,
	// Documentation/networking/ip-sysctl.rst).
	held := HeldPorts{}
	agentPort := uint16(61000)
	for _, port := range slices.Compact(slices.Sorted(slices.Values(published))) {
		if slices.Contains(DebugPorts, port) || slices.Contains(datastorePorts, port) || len(held) == limit {
			continue
		}

		agentPort++
		if !slices.Contains(published, agentPort) {
			held[port] = agentPort
		}
	}

	return held
}

// ParseHeldPorts parses the result of String. It ignores invalid items.
func ParseHeldPorts(text string) HeldPorts {
	held := HeldPorts{}
	for item := range strings.SplitSeq(text, ",") {
		var agentPort, port uint16
		if _, err := fmt.Sscanf(item, "%d:%d", &agentPort, &port); err == nil && agentPort != 0 && port != 0 {
			held[port] = agentPort
		}
	}

	return held
}

// String returns the ports as a list of AGENT:PROGRAM pairs, separated by commas.
func (h HeldPorts) String() string {
	var items []string
	for _, port := range slices.Sorted(maps.Keys(h)) {
		items = append(items, fmt.Sprintf("%d:%d", h[port], port))
	}
	return strings.Join(items, ",")
}

// Target returns the port of the program to which a port that the engine publishes leads.
func (h HeldPorts) Target(published uint16) uint16 {
	for port, agentPort := range h {
		if agentPort == published {
			return port
		}
	}
	return published
}
