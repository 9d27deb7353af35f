package model

import (
	"errors"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// PublishedPort maps a port of the host to a port of a machine that is a container, as docker.ports declares it.
type PublishedPort struct {
	Address  netip.Addr // address of the host; the zero value if it is not given
	Host     uint16     // port of the host; 0 if the engine chooses a free one
	Machine  uint16
	Protocol string // tcp, udp or sctp
}

var errNoPublishedPort = errors.New("is not [ADDRESS:]HOST:MACHINE[/PROTOCOL]")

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
	p.Machine, errs[0] = portNumber(machine)
	p.Host, errs[1] = portNumber(host)
	if named {
		p.Address, errs[2] = netip.ParseAddr(strings.Trim(address, "[]"))
	}
	if errors.Join(errs[:]...) != nil || p.Machine == 0 || !slices.Contains([]string{"tcp", "udp", "sctp"}, p.Protocol) {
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

func portNumber(text string) (uint16, error) {
	n, err := strconv.ParseUint(text, 10, 16)
	return uint16(n), err
}
