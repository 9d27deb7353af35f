package routes

import (
	"cmp"
	"regexp"
	"slices"

	"github.com/roboconf/workbench/editor/detect"
)

// readFrontEnd finds all the ways in which a front end reaches the servers.
func (r *router) readFrontEnd(f *frontEnd) {
	if f.Pages == Rendered {
		for _, prefix := range f.endpoints() {
			r.addPath(f.Backend, Path{Prefix: prefix})
		}
	}

	rules := f.readRules()
	for _, rule := range rules {
		r.applyRule(f, rule)
	}

	for _, m := range f.localAddresses() {
		if !hasRuleIn(rules, m.at.File) || f.Pages == Rendered {
			r.addLocalAddress(f, m)
		}
	}

	if f.Published == 0 {
		r.completeVariables(f)
	}

	r.readRemoteAddresses(f)
	r.checkCookies(f)
}

// serverAt returns the server that an address stands for, or nil. The only server also gets the addresses that match
// none of its known ports.
func (r *router) serverAt(a address) *server {
	var best *server
	for _, s := range r.servers {
		if a.host == s.Service {
			return s
		}

		if at := slices.Index(s.ports, a.port); at >= 0 && (best == nil || at < slices.Index(best.ports, a.port)) {
			best = s
		}
	}

	if best == nil && len(r.servers) == 1 {
		return r.main
	}

	return best
}

// serverOn returns the first server whose most likely port is the given one, or nil.
func (r *router) serverOn(port uint16) *server {
	for _, s := range r.servers {
		if s.mainPort() == port {
			return s
		}
	}
	return nil
}

// applyRule gives the paths of a proxy rule to its server.
func (r *router) applyRule(f *frontEnd, rule rule) {
	a := parseAddress(rule.target)
	if rule.leadsToOtherProduct() {
		if f.Pages == Static {
			f.Project.Warn(rule.at, "%s is not passed on to %s, which is no part of this project; call it from a server",
				rule.pattern, a.origin())
		}
		return
	}

	s := r.serverAt(a)
	if s == nil && (a.port == 0 || a.isRemote()) {
		s = r.main
	}
	if s == nil {
		f.warnOfUnknownPort(mention{a, rule.at})
		return
	}

	f.addCall(s)
	if a.isLoopback() {
		r.addRelay(f.Backend, a.port, s)
	} else if f.hasServer() && containerName.MatchString(a.host) {
		s.addAlias(a)
	}

	if !r.addRulePaths(f, rule, s) && f.Pages == Static { // other front ends apply their rules themselves
		f.Project.Warn(rule.at, "the rule for %s is not understood; in roboconf/graph/main.graph, add its prefix to "+
			"the export paths of %s, as /PREFIX or /PREFIX=/REPLACEMENT", rule.pattern, s.Service)
	}
}

// leadsToOtherProduct reports whether the target of a rule is a tool or a site that is not built from the project.
func (r rule) leadsToOtherProduct() bool {
	a := parseAddress(r.target)
	mayBeOwnServer := hostingDomain.MatchString(a.host) || slices.Contains(prefixesOf(r.pattern), "/api")

	return otherProducts[a.port] || (a.isRemote() && !mayBeOwnServer)
}

// addRulePaths gives a server the prefixes of a rule, and reports whether prefixes can express all of the rule.
func (r *router) addRulePaths(f *frontEnd, rule rule, s *server) bool {
	target := parseAddress(rule.target)
	prefixes := prefixesOf(rule.pattern)
	isUnderstood := prefixes != nil

	for _, prefix := range prefixes {
		path, ok := rule.pathFor(prefix)
		if !ok {
			isUnderstood = false
			continue
		}

		if path.Prefix == "/" {
			s.isCatchAll = true
			continue
		}

		if isNew := r.addPath(s.Backend, path); isNew && target.isRemote() {
			f.Project.Note(rule.at, "%s goes to %s instead of %s", path.Prefix, s.Service, target.host)
		}
	}

	return isUnderstood
}

// containerName matches a host name without a domain.
var containerName = regexp.MustCompile(`^[\w-]+$`)

func (s *server) addAlias(a address) {
	s.Port = cmp.Or(s.Port, a.port)
	if a.host != s.Service {
		s.Aliases = appendNew(s.Aliases, a.host)
	}
}

func (f *frontEnd) warnOfUnknownPort(m mention) {
	f.Project.Warn(m.at, "no server of this project is known to listen on port %d; write PORT=%d into the file "+
		".env.example of the one that does", m.port, m.port)
}

// addLocalAddress records an address of a developer's computer in the pages of a front end. Its port selects the server.
func (r *router) addLocalAddress(f *frontEnd, m mention) {
	if r.serverOn(m.port) == nil && r.isFrontEndPort(m.port) {
		if slices.Contains(f.ports, m.port) { // the address of another front end stays
			r.addAddress(f, m, nil)
		}
		return
	}

	if s := r.serverAt(m.address); s != nil {
		r.addAddress(f, m, s)
	} else {
		f.warnOfUnknownPort(m)
	}
}

// replaceableHost matches the hosts that a load balancer accepts in origins.
var replaceableHost = regexp.MustCompile(`^[A-Za-z0-9.-]+$`)

// addAddress records that an address in the pages of a front end stands for a server, or for the front end itself if s
// is nil. An address keeps its first meaning.
func (r *router) addAddress(f *frontEnd, m mention, s *server) {
	if known := f.findAddress(m.address); known != nil {
		s = known.server
	} else if replaceableHost.MatchString(m.host) {
		f.addresses = append(f.addresses, servedAddress{m.address, s})
		f.dependOn(m.at.File)
	}

	if s == nil {
		return
	}

	s.mentions++
	f.addCall(s)

	if m.isLoopback() && m.host != "0.0.0.0" {
		r.addRelay(f.Backend, m.port, s)
	}
}

func (r *router) isFrontEndPort(port uint16) bool {
	return slices.ContainsFunc(r.frontEnds, func(f *frontEnd) bool { return slices.Contains(f.ports, port) })
}

func (b *Backend) addCall(s *server) { b.Calls = appendNew(b.Calls, s.Service) }

// addRelay lets a part reach a server at a port of its own localhost, unless that port leads to another server.
func (r *router) addRelay(from *Backend, port uint16, to *server) {
	hasPort := func(s *server) bool { return s != to && slices.Contains(s.DirectPorts, port) }
	if !isRelayable(port) || slices.ContainsFunc(r.servers, hasPort) {
		return
	}

	from.Relays = appendNew(from.Relays, port)
	to.DirectPorts = appendNew(to.DirectPorts, port)
}

// readCalls finds the servers that a server or a worker calls on localhost.
func (r *router) readCalls(code *source, b *Backend) {
	self := slices.IndexFunc(r.servers, func(s *server) bool { return s.Backend == b })
	for _, m := range code.localAddresses() {
		isOwnPort := self >= 0 && r.servers[self].mainPort() == m.port
		if s := r.serverOn(m.port); s != nil && m.isLoopback() && !isOwnPort {
			code.dependOn(m.at.File)
			b.addCall(s)
			r.addRelay(b, m.port, s)
		}
	}
}

// LocalCall is a port of localhost that the pages of a front end call.
type LocalCall struct {
	Port uint16
	// At has no file if the address is in Part.Variables.
	At detect.Place
}

// LocalCalls returns the ports of localhost that a front end calls from browsers, and not through a proxy of its own.
func LocalCalls(p *Part) (calls []LocalCall) {
	f := &frontEnd{source: readSource(p)}
	f.readSettings()
	rules := f.readRules()

	for _, m := range f.localAddresses() {
		if m.isLoopback() && !hasRuleIn(rules, m.at.File) && !f.isReplacedByVariable(m.at) {
			f.dependOn(m.at.File)
			calls = append(calls, LocalCall{m.port, m.at})
		}
	}

	return calls
}

// Reads reports whether the code of a front end reads a variable.
func Reads(p *Part, variable string) bool { return readSource(p).contains("env." + variable) }

func hasRuleIn(rules []rule, file string) bool {
	return slices.ContainsFunc(rules, func(r rule) bool { return r.at.File == file })
}

var variableName = regexp.MustCompile(`\b[A-Z][A-Z0-9_]+`)

// isReplacedByVariable reports whether a line only has the default of a variable in Part.Variables.
func (f *frontEnd) isReplacedByVariable(at detect.Place) bool {
	return slices.ContainsFunc(variableName.FindAllString(f.Project.LineAt(at), -1), func(name string) bool {
		_, isSet := f.Variables[name]
		return isSet
	})
}
