package routes

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

var (
	mainServerName    = regexp.MustCompile(`^(api|backend|server|web)$|gateway`)
	secondaryFrontEnd = regexp.MustCompile(`admin|dashboard|docs|landing|marketing|storybook|office`)
)

// chooseMain selects the server that gets the requests which no path claims.
func (r *router) chooseMain() {
	r.main = slices.MaxFunc(r.servers, func(a, b *server) int { return cmp.Compare(a.rank(), b.rank()) })
}

// rank returns a number that is higher for a server that is more likely to be the main one.
func (s *server) rank() int {
	if s.isCatchAll {
		return math.MaxInt
	}

	rank := 2 * s.mentions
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
	mayBeMain := func(f *frontEnd) bool { return !secondaryFrontEnd.MatchString(f.Service) }
	main := max(0, slices.IndexFunc(r.frontEnds, mayBeMain))

	hosts := []string{"*"}
	for n, f := range r.frontEnds {
		if n != main {
			f.Hosts = []string{f.Service + ".localhost"}
			hosts = append(hosts, f.Hosts...)
			f.Project.Note(detect.Place{File: f.folder}, "this front end answers at %s, on the same port; for a server, "+
				"add its domain wherever roboconf/graph/main.graph has that name", f.Hosts[0])
		}
	}

	if len(hosts) == 1 {
		return
	}

	for _, s := range r.servers {
		s.Hosts = hosts
	}
}

// connectToMain lets each front end reach the main server at its usual port, even if no file names that address. A .env
// that git ignores may have it.
func (r *router) connectToMain() {
	usual := address{host: "localhost", port: r.main.mainPort()}
	for _, f := range r.frontEnds {
		f.addCall(r.main)

		if r.main.ports != nil && !slices.Contains(f.ports, usual.port) && f.findAddress(usual) == nil {
			f.addresses = append(f.addresses, servedAddress{usual, r.main})
			r.addRelay(f.Backend, usual.port, r.main)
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
		case s.mentions > 0:
			prefixes[s] = r.addOwnPrefix(s)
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

// addOwnPrefix gives paths to a further server that pages call by its address. It returns the prefix that stands for that
// address, which is "" for socket.io, because its clients would take a prefix for a namespace.
func (r *router) addOwnPrefix(s *server) string {
	if s.search("ocket", socketIO) != nil {
		socketPath := Path{Prefix: "/socket.io"}
		r.addPath(s.Backend, socketPath)

		if slices.Contains(s.Paths, socketPath) {
			return ""
		}
	}

	prefix := "/_" + s.Service
	r.addPath(s.Backend, Path{prefix, "/"})

	return prefix
}

// mayBeFrontEndPort also accepts the usual ports of other development servers, because projects change their tools.
func (r *router) mayBeFrontEndPort(port uint16) bool {
	isUsual := slices.Contains([]uint16{3000, 3001, 4200, 5173, 8080}, port)
	return r.isFrontEndPort(port) || (isUsual && r.serverOn(port) == nil)
}
