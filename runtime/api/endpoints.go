package api

import (
	"net"
	"regexp"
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
	case inner >= 8000 && inner <= 9000, slices.Contains([]int{80, 3000, 4173, 4200, 5000, 5173, 9090}, inner):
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

// loopbackURL matches the start of a URL whose host is 127.0.0.1.
var loopbackURL = regexp.MustCompile(`^(https?://)127\.0\.0\.1\b`)

// AddPublished adds the endpoints for a value of Instance.Published.
func (o *Outlook) AddPublished(published string) {
	for _, endpoint := range PublishedEndpoints(published) {
		if o.NeedsLocalhost {
			endpoint = loopbackURL.ReplaceAllString(endpoint, "${1}localhost")
		}

		o.Endpoints = append(o.Endpoints, endpoint)
	}
}

// MainEndpoint picks the address of an application from its endpoints: the first URL, or else the first endpoint.
func MainEndpoint(endpoints []string) string {
	if len(endpoints) == 0 {
		return ""
	}
	return endpoints[max(0, slices.IndexFunc(endpoints, isURL))]
}

func isURL(endpoint string) bool { return strings.Contains(endpoint, "://") }

// entrances lists the usual names of the machines that visitors open first: proxies, and then front ends.
var entrances = strings.Fields("balancer nginx caddy traefik proxy frontend front client ui")

// frontEndName matches the path of a machine with a name such as shop-frontend or reactapp.
var frontEndName = regexp.MustCompile(`frontend|\b(react|vue|angular|svelte)(js)?[-_]?(app|client|ui)?$`)

// SetEndpoint sets s.Endpoint to the main endpoint of the instances, and prefers the URL of a machine that is named
// like an entrance. If s.Endpoint is already a URL, it is kept.
func (s *Status) SetEndpoint() {
	all := strings.Fields(s.Endpoint)
	for _, name := range entrances {
		for _, i := range s.Instances {
			if url := MainEndpoint(i.Endpoints); i.Path == "/"+name && isURL(url) {
				all = append(all, url)
			}
		}
	}

	hasAPI := slices.ContainsFunc(s.Instances, func(i Instance) bool { return i.Path == "/api" || i.Path == "/backend" })
	for _, i := range s.Instances {
		isFrontEnd := frontEndName.MatchString(i.Path) || (hasAPI && i.Path == "/web")
		if url := MainEndpoint(i.Endpoints); isFrontEnd && isURL(url) {
			all = append(all, url)
		}
	}

	for _, i := range s.Instances {
		all = append(all, i.Endpoints...)
	}

	s.Endpoint = MainEndpoint(all)
}
