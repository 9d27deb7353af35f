// Package routes finds out how the parts of a project call each other, so that a load balancer can serve them all at one
// address. It reads the proxy settings of front ends, their variables, and the addresses in their code.
//
// The project keeps its addresses. The load balancer replaces them in the scripts that it sends to browsers, and relays
// lead to it from the localhost of each container.
package routes

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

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

	r.main = slices.MaxFunc(r.servers, func(a, b *server) int { return cmp.Compare(r.rank(a), r.rank(b)) })
	for _, f := range r.frontEnds {
		r.readFrontEnd(f)
	}

	for n, s := range sources {
		if s.Description.Role() != detect.FrontEnd {
			r.readCalls(s, backends[n])
		}
	}

	r.chooseMain()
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

var (
	mainServerName    = regexp.MustCompile(`^(api|backend|server|web)$|gateway`)
	secondaryFrontEnd = regexp.MustCompile(`admin|dashboard|docs|landing|marketing|storybook|office`)
)

// rank returns a number that is higher for a server that is more likely to be the main one.
func (r *router) rank(s *server) int {
	rank := 2 * s.mentions
	if s.isCatchAll {
		rank += 1 << 20
	}
	if len(s.Paths) > 0 {
		rank += 2
	}
	if mainServerName.MatchString(s.Service) {
		rank++
	}

	return rank
}

// assignHosts gives each front end but the main one a host name of its own, at which it also has all servers.
func (r *router) assignHosts() {
	main := max(0, slices.IndexFunc(r.frontEnds, func(f *frontEnd) bool { return !secondaryFrontEnd.MatchString(f.Service) }))

	hosts := []string{"*"}
	for n, f := range r.frontEnds {
		if n != main {
			f.Hosts = []string{f.Service + ".localhost"}
			hosts = append(hosts, f.Hosts...)
			f.Project.Note(detect.Place{File: f.folder}, "this front end answers at %s, on the same port; for a server, "+
				"add its domain wherever roboconf/graph/main.graph has that name", f.Hosts[0])
		}
	}

	for _, s := range r.servers {
		if len(hosts) > 1 {
			s.Hosts = hosts
		}
	}
}

// readFrontEnd finds all the ways in which a front end reaches the servers.
func (r *router) readFrontEnd(f *frontEnd) {
	if f.Pages == Rendered {
		for _, prefix := range f.endpoints() {
			r.addPath(f.Backend, Path{Prefix: prefix})
		}
	}

	var settingsFiles []string
	for _, rule := range f.readRules() {
		settingsFiles = append(settingsFiles, rule.at.File)
		r.applyRule(f, rule)
	}

	for _, m := range f.localAddresses() {
		if !slices.Contains(settingsFiles, m.at.File) || f.Pages == Rendered {
			r.addAddress(f, m, nil)
		}
	}

	r.completeVariables(f)
	r.readRemoteAddresses(f)
}

// serverAt returns the server that an address stands for, or nil. The only server also gets the addresses that match
// none of its known ports.
func (r *router) serverAt(a address) *server {
	var best *server
	for _, s := range r.servers {
		at := slices.Index(s.ports, a.port)
		if a.host == s.Service {
			return s
		} else if at >= 0 && (best == nil || at < slices.Index(best.ports, a.port)) {
			best = s
		}
	}

	if best == nil && len(r.servers) == 1 {
		return r.main
	}

	return best
}

// applyRule gives the paths of a proxy rule to its server.
func (r *router) applyRule(f *frontEnd, rule rule) {
	a := parseAddress(rule.target)
	s := r.serverAt(a)
	prefixes := prefixesOf(rule.pattern)

	switch {
	case otherProducts[a.port] || (a.isRemote() && !hostingDomain.MatchString(a.host) && !slices.Contains(prefixes, "/api")):
		if f.Pages == Static {
			f.Project.Warn(rule.at, "%s is not passed on to %s, which is no part of this project; call it from a server",
				rule.pattern, a.origin())
		}
		return
	case s == nil && (a.port == 0 || a.isRemote()):
		s = r.main
	case s == nil:
		r.warnOfUnknownPort(f, mention{a, rule.at})
		return
	}

	f.addCall(s)
	if a.isLoopback() && isRelayable(a.port) {
		r.addRelay(f.Backend, a.port, s)
	} else if f.hasServer() && a.host != "" && !strings.ContainsAny(a.host, ".[") && !a.isLoopback() {
		s.addAlias(a)
	}

	isUnderstood := prefixes != nil
	for _, prefix := range prefixes {
		switch path, ok := rule.pathFor(prefix); {
		case !ok:
			isUnderstood = false
		case path.Prefix == "/":
			s.isCatchAll = true
		case r.addPath(s.Backend, path) && a.isRemote():
			f.Project.Note(rule.at, "%s goes to %s instead of %s", path.Prefix, s.Service, a.host)
		}
	}

	if !isUnderstood && f.Pages == Static { // other front ends apply their rules themselves
		f.Project.Warn(rule.at, "the rule for %s is not understood; in roboconf/graph/main.graph, add its prefix to "+
			"the export paths of %s, as /PREFIX or /PREFIX=/REPLACEMENT", rule.pattern, s.Service)
	}
}

func (s *server) addAlias(a address) {
	s.Port = cmp.Or(s.Port, a.port)
	if a.host != s.Service && plainPath.MatchString("/"+a.host) {
		s.Aliases = appendNew(s.Aliases, a.host)
	}
}

func (r *router) warnOfUnknownPort(f *frontEnd, m mention) {
	f.Project.Warn(m.at, "no server of this project is known to listen on port %d; write PORT=%d into the file "+
		".env.example of the one that does", m.port, m.port)
}

// addAddress records an absolute address in the pages of a front end. If s is nil, the port selects the server.
func (r *router) addAddress(f *frontEnd, m mention, s *server) {
	isServerPort := slices.ContainsFunc(r.servers, func(s *server) bool { return s.mainPort() == m.port })
	isOwn := s == nil && !isServerPort && r.isFrontEndPort(m.port)
	if s == nil && !isOwn {
		s = r.serverAt(m.address)
	}

	known := slices.IndexFunc(f.addresses, func(a servedAddress) bool { return a.origin() == m.origin() })
	switch {
	case known >= 0:
		s = f.addresses[known].server
	case isOwn && !slices.Contains(f.ports, m.port): // another front end
		return
	case s == nil && !isOwn:
		r.warnOfUnknownPort(f, m)
		return
	default:
		f.addresses = append(f.addresses, servedAddress{m.address, s})
		f.dependOn(m.at.File)
	}

	if s != nil {
		s.mentions++
		f.addCall(s)
	}

	if s != nil && m.isLoopback() && isRelayable(m.port) && m.host != "0.0.0.0" {
		r.addRelay(f.Backend, m.port, s)
	}
}

func (r *router) isFrontEndPort(port uint16) bool {
	return slices.ContainsFunc(r.frontEnds, func(f *frontEnd) bool { return slices.Contains(f.ports, port) })
}

func (b *Backend) addCall(s *server) { b.Calls = appendNew(b.Calls, s.Service) }

// addRelay lets a part reach a server at a port of its own localhost, unless that port leads to another server.
func (r *router) addRelay(from *Backend, port uint16, to *server) {
	isTaken := slices.ContainsFunc(r.servers, func(s *server) bool { return s != to && slices.Contains(s.DirectPorts, port) })
	if !isTaken {
		from.Relays = appendNew(from.Relays, port)
		to.DirectPorts = appendNew(to.DirectPorts, port)
	}
}

// readCalls finds the servers that a server or a worker calls on localhost.
func (r *router) readCalls(code *source, b *Backend) {
	self := slices.IndexFunc(r.servers, func(s *server) bool { return s.Backend == b })
	for _, m := range code.localAddresses() {
		if !m.isLoopback() || (self >= 0 && r.servers[self].mainPort() == m.port) {
			continue
		}

		if at := slices.IndexFunc(r.servers, func(s *server) bool { return s.mainPort() == m.port }); at >= 0 {
			code.dependOn(m.at.File)
			b.addCall(r.servers[at])
			r.addRelay(b, m.port, r.servers[at])
		}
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

// chooseMain selects the main server again, now that it is known which servers the front ends use.
func (r *router) chooseMain() {
	r.main = slices.MaxFunc(r.servers, func(a, b *server) int { return cmp.Compare(r.rank(a), r.rank(b)) })

	for _, f := range r.frontEnds {
		f.addCall(r.main)

		// A .env that git ignores may have the address too.
		if port := r.main.mainPort(); r.main.ports != nil && !slices.Contains(f.ports, port) {
			mentions := r.main.mentions
			r.addAddress(f, mention{address{host: "localhost", port: port}, detect.Place{File: "package.json"}}, r.main)
			r.main.mentions = mentions
		}
	}
}

// addKnownPaths gives the main server the paths that its code shows, and those that the pages link to.
func (r *router) addKnownPaths() {
	if len(r.frontEnds) == 0 {
		return
	}

	prefixes := r.main.knownPrefixes()
	for _, f := range r.frontEnds {
		prefixes = append(prefixes, f.serverLinks()...)
	}

	for _, prefix := range prefixes {
		isCovered := slices.ContainsFunc(r.main.Paths, func(p Path) bool { return strings.HasPrefix(prefix, p.Prefix+"/") })
		hasPage := slices.ContainsFunc(r.frontEnds, func(f *frontEnd) bool { return f.hasPage(prefix) })
		if !isCovered && !hasPage {
			r.addPath(r.main.Backend, Path{Prefix: prefix})
		}
	}
}

// publishServers completes the paths of the servers, and the origins that lead to them.
func (r *router) publishServers() {
	prefixes := map[*server]string{}
	for _, s := range r.servers {
		switch {
		case s == r.main:
			s.Paths = slices.Insert(s.Paths, 0, Path{Prefix: "/"})
		case s.mentions > 0 && s.search("ocket", socketIO) != nil && r.addPath(s.Backend, Path{Prefix: "/socket.io"}):
			// Its clients would take a prefix for a namespace.
		case s.mentions > 0:
			prefixes[s] = "/_" + s.Service
			r.addPath(s.Backend, Path{prefixes[s], "/"})
		case len(s.Paths) == 0:
			s.Project.Note(detect.Place{File: s.folder}, "only the other parts reach this server; to publish it, write "+
				"paths = \"/%s=/\" in roboconf/graph/main.graph", s.Service)
		}

		if len(s.Paths) > 0 && len(r.frontEnds) > 0 {
			s.AllowedOrigin = s.allowedOrigin(r.mayBeFrontEndPort)
		}
	}

	for _, f := range r.frontEnds {
		for _, a := range f.addresses {
			f.Origins = append(f.Origins, strings.TrimSuffix(a.origin()+"="+prefixes[a.server], "="))
		}
	}
}

// mayBeFrontEndPort also accepts the usual ports of other development servers, because projects change their tools.
func (r *router) mayBeFrontEndPort(port uint16) bool {
	isServerPort := slices.ContainsFunc(r.servers, func(s *server) bool { return s.mainPort() == port })
	return r.isFrontEndPort(port) || (!isServerPort && slices.Contains([]uint16{3000, 3001, 4200, 5173, 8080}, port))
}

func appendNew[T comparable](list []T, item T) []T {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}
