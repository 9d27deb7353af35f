// Package routes finds out how the parts of a project call each other.
//
// It reads the proxy settings of front ends, their variables, and the addresses in their code. A load balancer can then
// serve all parts at one address.
//
// The project keeps its addresses. The load balancer replaces them in the scripts that it sends to browsers, and relays
// lead to it from the localhost of each container.
package routes

import (
	"slices"

	"github.com/roboconf/workbench/editor/detect"
)

// Part is a program of the project.
type Part struct {
	detect.Part
	// Service is the name of its main service.
	Service string
	// Project gets the findings, and Description the defaults of variables.
	Project     *detect.Project
	Description *detect.Description

	// Published is the host port that a Compose file gives the part, or 0 if no such file describes it. Variables holds
	// the variables and build arguments from that file. Such a part gets no defaults.
	Published uint16
	Variables map[string]string
}

// Pages says how a front end makes its pages.
type Pages string

// The values of Pages, as a load balancer reads them.
const (
	Static   Pages = "static"
	Rendered Pages = "rendered"
)

// NoOrigin is the value of Backend.AllowedOrigin that removes the header.
const NoOrigin = "none"

// Backend holds the routes of a part. The package nginx describes the variables that its fields stand for.
type Backend struct {
	// Hosts lists the host names of the part. It is empty for all names, and "*" stands for those of no other part.
	Hosts []string
	// Paths is empty for a server that browsers do not reach. The main server has the prefix "/".
	Paths []Path
	// Pages is "" unless the part is a front end.
	Pages Pages
	// Origins lists the addresses that are replaced in the pages of a front end, as HOST:PORT or HOST:PORT=PREFIX.
	Origins []string
	// AllowedOrigin is the Origin that a server gets from the scripts of the front end, or "" to keep the browser's.
	AllowedOrigin string
	// DirectPorts lists the ports of the load balancer that lead only to this server.
	DirectPorts []uint16

	// Relays lists the ports of the part's localhost that lead to the same ports of the load balancer.
	Relays []uint16
	// Calls lists the services that the part sends requests to.
	Calls []string
	// Aliases lists further host names under which other parts call the server, and Port is the port that they use.
	Aliases []string
	Port    uint16
}

// router holds the state of Find.
type router struct {
	frontEnds []*frontEnd
	servers   []*server
	// main is the server that gets the requests which no path claims, or nil if there is no server.
	main *server
}

// Find returns the routes of each part, in the order of the parts.
func Find(parts []*Part) []*Backend {
	r := &router{}
	backends := make([]*Backend, len(parts))
	sources := make([]*source, len(parts))
	for n, p := range parts {
		backends[n] = &Backend{}
		sources[n] = readSource(p)
		r.addPart(sources[n], backends[n])
	}

	r.assignHosts()
	if len(r.servers) == 0 {
		return backends
	}

	r.chooseMain()
	for _, f := range r.frontEnds {
		r.readFrontEnd(f)
	}

	for n, s := range sources {
		if s.Description.Role() != detect.FrontEnd {
			r.readCalls(s, backends[n])
		}
	}

	r.chooseMain() // again, now that it is known which servers the front ends use
	r.connectToMain()
	r.addKnownPaths()
	r.publishServers()

	return backends
}

func (r *router) addPart(code *source, b *Backend) {
	switch code.Description.Role() {
	case detect.Server:
		s := &server{source: code, Backend: b}
		s.findPorts()
		r.servers = append(r.servers, s)

	case detect.FrontEnd:
		f := &frontEnd{source: code, Backend: b}
		f.findPorts()
		f.readSettings()
		r.frontEnds = append(r.frontEnds, f)

		b.Pages = Static
		if f.hasServer() {
			b.Pages = Rendered
		}

	case detect.Background:
	}
}

// addPath gives a prefix to a part, and reports whether it was free.
func (r *router) addPath(b *Backend, p Path) bool {
	hasPrefix := func(other Path) bool { return other.Prefix == p.Prefix }
	isTaken := slices.ContainsFunc(r.servers, func(s *server) bool { return slices.ContainsFunc(s.Paths, hasPrefix) }) ||
		slices.ContainsFunc(r.frontEnds, func(f *frontEnd) bool { return slices.ContainsFunc(f.Paths, hasPrefix) })
	if !isTaken {
		b.Paths = append(b.Paths, p)
	}

	return !isTaken
}

func appendNew[T comparable](list []T, item T) []T {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}
