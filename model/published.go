package model

import (
	"cmp"
	"errors"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// PublishedPort maps a port of the host to a port of a machine that is a container, as docker.ports declares it.
type PublishedPort struct {
	// Address is the address of the host, or the zero value if it is not given.
	Address netip.Addr
	// Host is the port of the host, or 0 if the engine chooses a free port.
	Host uint16
	// HostLast, if not 0, makes the engine choose a free port from Host to HostLast.
	HostLast uint16
	Machine  uint16
	Protocol string // tcp, udp or sctp
}

var errNoPublishedPort = i18n.Errorf("is not [ADDRESS:]HOST:MACHINE[/PROTOCOL]")

// ParsePublishedPort parses [ADDRESS:]HOST:MACHINE[/PROTOCOL]. A number alone is a port of the machine; the engine
// then chooses a free port of the host.
func ParsePublishedPort(text string) (PublishedPort, error) {
	text, protocol, given := strings.Cut(text, "/")
	p := PublishedPort{Protocol: strings.ToLower(protocol)}
	if !given {
		p.Protocol = "tcp"
	}

	before, machine, several := cutLast(text, ':')
	if !several {
		before = "0"
	}

	address, host, named := cutLast(before, ':')
	if !named {
		host = before
	}

	var errs [3]error
	p.Machine, errs[0] = parsePort(machine)
	if first, last, ok := ParsePortRange(host); !ok {
		errs[1] = errNoPublishedPort
	} else if p.Host = first; last > first {
		p.HostLast = last
	}

	if named {
		p.Address, errs[2] = netip.ParseAddr(strings.Trim(address, "[]"))
	}

	if errors.Join(errs[:]...) != nil || p.Machine == 0 ||
		!slices.Contains([]string{"tcp", "udp", "sctp"}, p.Protocol) {
		return PublishedPort{}, errNoPublishedPort
	}

	return p, nil
}

// cutLast cuts a text at the last occurrence of a separator. after is the whole text if there is none.
func cutLast(text string, sign byte) (before, after string, found bool) {
	i := strings.LastIndexByte(text, sign)
	if i < 0 {
		return "", text, false
	}
	return text[:i], text[i+1:], true
}

// ParsePortRange parses a port, or FIRST-LAST.
func ParsePortRange(text string) (first, last uint16, ok bool) {
	from, to, isRange := strings.Cut(text, "-")
	first, err := parsePort(from)
	if !isRange {
		return first, first, err == nil
	}

	last, errLast := parsePort(to)
	return first, last, err == nil && errLast == nil && first > 0 && first <= last
}

func parsePort(text string) (uint16, error) {
	n, err := strconv.ParseUint(text, 10, 16)
	return uint16(n), err
}

// OpenPorts returns the ports of a list that other hosts may reach, because they are not published on a loopback
// address. Each port of the machine appears once, in ascending order.
func OpenPorts(list string) (open []PublishedPort, err error) {
	for item := range strings.SplitSeq(list, ",") {
		item = strings.TrimSpace(item)
		if item == "" {
			continue
		}

		p, err := ParsePublishedPort(item)
		if err != nil {
			return nil, i18n.Errorf("has %q, which %w", item, err)
		}

		if !p.Address.IsLoopback() {
			open = append(open, PublishedPort{Machine: p.Machine, Protocol: p.Protocol})
		}
	}

	slices.SortFunc(open, func(a, b PublishedPort) int {
		return cmp.Or(cmp.Compare(a.Machine, b.Machine), strings.Compare(a.Protocol, b.Protocol))
	})

	return slices.Compact(open), nil
}
