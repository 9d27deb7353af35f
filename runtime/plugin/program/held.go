package program

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// HeldVariable is the variable of a machine with its HeldPorts.
const HeldVariable = "ROBOCONF_HELD_PORTS"

// DebugPorts are those of JMX, Delve, JDWP, debugpy and Node.js. They get no request, because some accept one client.
var DebugPorts = []uint16{1099, 2345, 5005, 5678, 5858, 9229, 9230}

// storePorts are those of databases and brokers, whose clients are no visitors.
var storePorts = []uint16{1433, 1883, 2181, 3306, 4222, 5432, 5672, 6379, 9042, 9092, 11211, 26257, 27017}

// HeldPorts has a port of the agent for each port of a program whose requests wait during a restart. The engine of a
// lab publishes that one instead.
type HeldPorts map[uint16]uint16

// HeldPortsFor chooses among the published ports of a program.
func HeldPortsFor(published []uint16) HeldPorts {
	const limit = 16 // a long range is no web server

	// That is above the default of ip_local_port_range (Linux, Documentation/networking/ip-sysctl.rst).
	held := HeldPorts{}
	own := uint16(61000)
	for _, port := range slices.Compact(slices.Sorted(slices.Values(published))) {
		if slices.Contains(DebugPorts, port) || slices.Contains(storePorts, port) || len(held) == limit {
			continue
		}

		own++
		if !slices.Contains(published, own) {
			held[port] = own
		}
	}

	return held
}

// ParseHeldPorts reads the result of String, and leaves out other items.
func ParseHeldPorts(text string) HeldPorts {
	held := HeldPorts{}
	for item := range strings.SplitSeq(text, ",") {
		var own, port uint16
		if _, err := fmt.Sscanf(item, "%d:%d", &own, &port); err == nil && own != 0 && port != 0 {
			held[port] = own
		}
	}

	return held
}

func (h HeldPorts) String() string {
	var items []string
	for _, port := range slices.Sorted(maps.Keys(h)) {
		items = append(items, fmt.Sprintf("%d:%d", h[port], port))
	}
	return strings.Join(items, ",")
}

// Target returns the port of the program for one that the engine publishes.
func (h HeldPorts) Target(published uint16) uint16 {
	for port, own := range h {
		if own == published {
			return port
		}
	}
	return published
}
