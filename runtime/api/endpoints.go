package api

import (
	"net"
	"slices"
	"strconv"
	"strings"
)

// EndpointAt returns how users reach the port inner of a machine at host:outer: a URL if web servers usually have that
// port, otherwise ADDRESS:PORT, followed by the protocol unless it is tcp.
func EndpointAt(host string, outer, inner int, protocol string) string {
	address := net.JoinHostPort(host, strconv.Itoa(outer))
	switch {
	case protocol != "tcp":
		return address + "/" + protocol
	case inner == 443, inner == 8443:
		return "https://" + strings.TrimSuffix(address, ":443") + "/"
	case inner == 8009, inner == 8883: // AJP and MQTT
		return address
	case inner >= 8000 && inner <= 9000, slices.Contains([]int{80, 3000, 5000, 9090}, inner):
		return "http://" + strings.TrimSuffix(address, ":80") + "/"
	}

	return address
}

// PublishedEndpoints returns the endpoints of Instance.Published.
func PublishedEndpoints(published string) (endpoints []string) {
	for _, port := range strings.Fields(published) {
		outside, inside, _ := strings.Cut(port, "->")
		inside, protocol, named := strings.Cut(inside, "/")
		if !named {
			protocol = "tcp"
		}

		host, outside, _ := net.SplitHostPort(outside) // the numbers are checked
		outer, _ := strconv.Atoi(outside)
		if inner, _ := strconv.Atoi(inside); inner > 0 && outer > 0 {
			endpoints = append(endpoints, EndpointAt(host, outer, inner, protocol))
		}
	}

	return endpoints
}

// MainEndpoint returns the address of an application among its endpoints: the first URL, otherwise the first one.
func MainEndpoint(endpoints []string) string {
	if len(endpoints) == 0 {
		return ""
	}
	return endpoints[max(0, slices.IndexFunc(endpoints, func(e string) bool { return strings.Contains(e, "://") }))]
}

// SetEndpoint sets Endpoint from those of the instances. A URL that it has already stays.
func (s *Status) SetEndpoint() {
	all := strings.Fields(s.Endpoint)
	for _, i := range s.Instances {
		all = append(all, i.Endpoints...)
	}
	s.Endpoint = MainEndpoint(all)
}
