package api

import (
	"net"
	"slices"
	"strconv"
	"strings"
)

// EndpointAt returns the endpoint at which users reach the port inner of a machine, which is published at host:outer.
// It is a URL if inner is a typical port of web servers. Otherwise it is ADDRESS:PORT, followed by the protocol unless
// that is tcp.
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

// PublishedEndpoints converts a value of Instance.Published to endpoints.
func PublishedEndpoints(published string) (endpoints []string) {
	for _, port := range strings.Fields(published) {
		outside, inside, _ := strings.Cut(port, "->")
		inside, protocol, named := strings.Cut(inside, "/")
		if !named {
			protocol = "tcp"
		}

		host, outside, _ := net.SplitHostPort(outside) // the port numbers are checked below
		outer, _ := strconv.Atoi(outside)
		if inner, _ := strconv.Atoi(inside); inner > 0 && outer > 0 {
			endpoints = append(endpoints, EndpointAt(host, outer, inner, protocol))
		}
	}

	return endpoints
}

// MainEndpoint picks the address of an application from its endpoints: the first URL, or else the first endpoint.
func MainEndpoint(endpoints []string) string {
	if len(endpoints) == 0 {
		return ""
	}
	return endpoints[max(0, slices.IndexFunc(endpoints, func(e string) bool { return strings.Contains(e, "://") }))]
}

// SetEndpoint sets s.Endpoint to the main endpoint of the instances. If s.Endpoint is already a URL, it is kept.
func (s *Status) SetEndpoint() {
	all := strings.Fields(s.Endpoint)
	for _, i := range s.Instances {
		all = append(all, i.Endpoints...)
	}
	s.Endpoint = MainEndpoint(all)
}
