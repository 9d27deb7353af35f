package routes

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// server is a part that answers the requests of front ends.
type server struct {
	*source
	*Backend
	// ports lists the ports on which it listens on a developer's computer, the most likely one first.
	ports []uint16
	// isCatchAll is set if a front end sends it all requests that are not for pages.
	isCatchAll bool
	// mentions counts the absolute addresses in front ends that lead to it.
	mentions int
}

// portForms lists the ways in which a server names its own port.
var portForms = []struct {
	hint    string
	pattern *regexp.Regexp
}{
	{"PORT", regexp.MustCompile(`\b(?:(?:APP|API|SERVER|HTTP|BACKEND|WS|SOCKET)_)?PORT\b[^\n\d]{0,40}?(\d{4,5})\b`)},
	{"port", regexp.MustCompile(`(?:\bport|Port)\b["']?\s*(?::\s*int\s*)?(?::?=|:| )\s*["']?:?(\d{4,5})\b`)},
	{"isten", regexp.MustCompile(`[lL]isten(?:AndServe)?\(\s*["']?[\w.]*?:?(\d{4,5})\b`)},
	{`":`, regexp.MustCompile(`":(\d{4,5})"`)},
}

// frameworkPorts maps the name of a framework in a summary to the port of its development server.
var frameworkPorts = map[string]uint16{
	"Django": 8000, "FastAPI": 8000, "Starlette": 8000, "Litestar": 8000, "Sanic": 8000, "Laravel": 8000, "Symfony": 8000,
	"Flask": 5000, "Quart": 5000, "Spring Boot": 8080, "Quarkus": 8080, "Rails": 3000, "NestJS": 3000, "Sinatra": 4567,
}

func (s *server) findPorts() {
	if s.Published != 0 {
		s.ports = []uint16{s.Published}
		return
	}

	add := func(port uint16) {
		if isRelayable(port) && !otherProducts[port] && !slices.Contains(s.ports, port) {
			s.ports = append(s.ports, port)
		}
	}

	for _, form := range portForms {
		for _, m := range s.search(form.hint, form.pattern) {
			add(parsePort(m.Groups[1]))
		}
	}

	for _, name := range s.Description.Summary {
		add(frameworkPorts[name])
	}

	if s.ports == nil {
		add(s.Description.Port)
	}
}

// isRelayable reports whether a load balancer accepts a port in direct_ports.
func isRelayable(port uint16) bool { return port >= 1024 && port < 60000 }

// knownPaths lists the paths that a server has if its code matches a pattern. Browsers navigate to them, or use them in
// ways that the load balancer could take for requests of pages.
var knownPaths = []struct {
	hint    string
	pattern *regexp.Regexp
	paths   string
}{
	{"api", apiPrefix, "/api"},
	{"admin.site.urls", regexp.MustCompile(`["']\^?admin/["']`), "/admin"},
	{"django.contrib.admin", nil, "/static/admin"},
	{"rest_framework", nil, "/static/rest_framework"},
	{"MEDIA_URL", regexp.MustCompile(`MEDIA_URL\s*=\s*["']/?media/`), "/media"},
	{"FastAPI(", nil, "/docs /redoc /openapi.json"},
	{"api-docs", regexp.MustCompile(`["']/api-docs`), "/api-docs"},
	{"springdoc", nil, "/swagger-ui /swagger-ui.html /v3/api-docs"},
	{"oauth2Login", nil, "/oauth2 /login/oauth2"},
	{"Rails::Application", nil, "/rails /cable"},
	{"graphql", regexp.MustCompile(`["']/graphql`), "/graphql"},
	{"ocket", socketIO, "/socket.io"},
}

var (
	// apiPrefix matches the usual prefix of an API. Its group is the version, if there is one.
	apiPrefix = regexp.MustCompile("(?:[\"'`]\\^?/api|(?:path|Prefix|Mapping)\\(\\s*[\"']api|namespace :api|path=/api)(/v\\d+)?[/\"'`\\s]")
	socketIO  = regexp.MustCompile(`["']socket\.io["']|(?:import|from) (?:flask_)?socketio|@nestjs/websockets|go-socket\.io`)
)

// knownPrefixes returns those of knownPaths that the server has.
func (s *server) knownPrefixes() (prefixes []string) {
	for _, known := range knownPaths {
		if s.contains(known.hint) && (known.pattern == nil || s.search(known.hint, known.pattern) != nil) {
			prefixes = append(prefixes, strings.Fields(known.paths)...)
		}
	}
	return prefixes
}

// apiBase returns the path below which the server has its API, such as /api/v1, or "" if it has no such path.
func (s *server) apiBase() string {
	matches := s.search("api", apiPrefix)
	for _, m := range matches {
		if m.Groups[1] != "" {
			return "/api" + m.Groups[1]
		}
	}

	if matches == nil {
		return ""
	}

	return "/api"
}

// allowedOrigin returns the Origin that the server expects from a front end on a developer's computer, or "" if its code
// names none. isFrontEnd tells the ports of development servers.
func (s *server) allowedOrigin(isFrontEnd func(port uint16) bool) string {
	// Spring may have one list for each controller, and only checks requests that have the header.
	if s.contains("org.springframework") {
		return NoOrigin
	}

	for _, m := range s.localAddresses() {
		namesFrontEnd := m.isLoopback() && m.host != "0.0.0.0" && isFrontEnd(m.port) && m.port != s.mainPort()
		if namesFrontEnd && !s.prefersPublicAddress(m.at) {
			return "http://" + m.origin()
		}
	}

	return ""
}

var originCheck = regexp.MustCompile(`ORIGIN|CORS|WHITELIST|ALLOW`)

// prefersPublicAddress reports whether the server expects the public address, although a place names another one. That
// is so if it has a variable for the public address, unless the place is a fixed list of origins.
func (s *server) prefersPublicAddress(at detect.Place) bool {
	const statementLines = 4

	lines := strings.Split(strings.ToUpper(s.texts[at.File]), "\n")
	first := max(0, at.Line-statementLines)
	if envFile.MatchString(at.File) {
		first = at.Line - 1
	}
	statement := strings.Join(lines[first:at.Line], "\n")

	variables := maps.Clone(s.Description.Address)
	maps.DeleteFunc(variables, func(_, value string) bool {
		return !strings.Contains(value, detect.PublicURL) && value != detect.PublicOrigins
	})

	for name := range variables { // the order does not affect the result
		if strings.Contains(statement, name) || !originCheck.MatchString(statement) {
			return true
		}
	}

	return false
}

// mainPort returns the port at which front ends most likely look for the server.
func (s *server) mainPort() uint16 {
	if len(s.ports) == 0 {
		return defaultServerPort
	}
	return s.ports[0]
}

// defaultServerPort is assumed for a server whose port nothing names.
const defaultServerPort = 8000
