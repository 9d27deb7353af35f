package routes

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// frontEnd is a part that serves pages.
type frontEnd struct {
	*source
	*Backend
	// ports lists the ports that its development server may have.
	ports []uint16
	// settings maps the names in its env files to their lines, those for development first.
	settings map[string][]detect.Setting
	// addresses lists the absolute addresses in its pages with the server that each stands for. That is nil for an
	// address of the front end itself.
	addresses []servedAddress
}

type servedAddress struct {
	address
	server *server
}

// findAddress returns the known address that has the same host and port as a, or nil.
func (f *frontEnd) findAddress(a address) *servedAddress {
	for n, known := range f.addresses {
		if known.origin() == a.origin() {
			return &f.addresses[n]
		}
	}
	return nil
}

// developmentPorts maps a package to the port of its development server. A bundler comes after the frameworks that use it.
var developmentPorts = []struct {
	name  string
	ports []uint16
}{
	{"next", []uint16{3000}},
	{"nuxt", []uint16{3000}},
	{"react-scripts", []uint16{3000}},
	{"astro", []uint16{4321}},
	{"@angular/core", []uint16{4200}},
	{"@vue/cli-service", []uint16{8080}},
	{"gatsby", []uint16{8000}},
	{"vite", []uint16{5173, 5174, 4173}},
	{"parcel", []uint16{1234}},
	{"webpack-dev-server", []uint16{8080}},
}

var ownPort = regexp.MustCompile(`(?:\bport["']?: *|--port[ =]|next dev -p |\bPORT=)(\d{4,5})\b`)

func (f *frontEnd) findPorts() {
	if f.Published != 0 {
		f.ports = append(f.ports, f.Published)
	}

	for _, file := range slices.Concat(f.glob("package.json"), f.glob("*.config.*"), f.glob("angular.json")) {
		if m := ownPort.FindStringSubmatch(f.Project.Code(file)); m != nil && !strings.Contains(file, "next.config") {
			f.ports = append(f.ports, parsePort(m[1]))
		}
	}

	manifest := f.Project.Code(path.Join(f.folder, "package.json"))
	for _, tool := range developmentPorts {
		if strings.Contains(manifest, `"`+tool.name+`":`) {
			f.ports = append(f.ports, tool.ports...)
			return
		}
	}
}

// hasServer reports whether a server of the front end sees its requests. A Dockerfile of its own may run one.
func (f *frontEnd) hasServer() bool { return f.Description.PagesDir == "" }

// endpointFiles lists the files with which frameworks answer requests other than for pages. The group is their path.
var endpointFiles = []*regexp.Regexp{
	regexp.MustCompile(`^(?:src/)?app((?:/.+)?)/route\.[jt]sx?$`),           // Next.js
	regexp.MustCompile(`^(?:src/)?pages(/api/.+?)(?:/index)?\.[jt]sx?$`),    // Next.js, Astro
	regexp.MustCompile(`^server(/api/.+?)(?:/index)?(?:\.\w+)?\.[jt]s$`),    // Nuxt
	regexp.MustCompile(`^server/routes(/.+?)(?:/index)?(?:\.\w+)?\.[jt]s$`), // Nuxt
	regexp.MustCompile(`^src/routes((?:/.+)?)/\+server\.[jt]s$`),            // SvelteKit
	regexp.MustCompile(`^(?:app|src)/routes(/api[./].+?)\.[jt]sx?$`),        // Remix, React Router, TanStack Start
}

var (
	routeGroup   = regexp.MustCompile(`/\([^/]*\)`)
	dynamicRoute = regexp.MustCompile(`/[^/]*[\[$].*`)
	flatRoute    = regexp.MustCompile(`^/api\.`)
)

// endpoints returns the prefixes under which the front end's own server answers scripts.
func (f *frontEnd) endpoints() (prefixes []string) {
	for _, file := range f.Project.Files {
		for _, pattern := range endpointFiles {
			m := pattern.FindStringSubmatch(strings.TrimPrefix(file, f.folder+"/"))
			if m == nil {
				continue
			}

			if flatRoute.MatchString(m[1]) {
				m[1] = strings.ReplaceAll(m[1], ".", "/")
			}

			prefix := dynamicRoute.ReplaceAllString(routeGroup.ReplaceAllString(m[1], ""), "")
			if prefix != "" && plainPath.MatchString(prefix) {
				f.dependOn(file)
				prefixes = append(prefixes, prefix)
			}
		}
	}

	return prefixes
}

// hasPage reports whether the front end seems to have a page at or below a prefix, in its router or as a file.
func (f *frontEnd) hasPage(prefix string) bool {
	name := regexp.QuoteMeta(prefix[1:])
	inRouter := regexp.MustCompile(`(?:\bpath\s*[=:]\s*\{?|Route\()["']/?` + name + `["'/]`)
	asFile := regexp.MustCompile(`(^|/)(app|pages|routes)(/\([^/]*\))*/` + name + `[./]`)

	return prefix != "/api" && (f.search(prefix[1:], inRouter) != nil || slices.ContainsFunc(f.Project.Files, asFile.MatchString))
}

// serverLink matches a link or a redirect to an absolute address of the API, as for a login with another site. Its group
// is the path.
var serverLink = regexp.MustCompile(`(?:href\s*=|location\s*=|location\.(?:assign|replace)\(|window\.open\()\s*\{?\s*` +
	"[\"'`]?(?:http://(?:localhost|127\\.0\\.0\\.1):\\d+|(?:\\$\\{)?[\\w.]*(?i:api|backend|server)\\w*(?:\\}|\\s*\\+\\s*[\"']))" +
	`((?:/[\w-]+)+)`)

// serverLinks returns the paths of a server to which the front end sends the browser.
func (f *frontEnd) serverLinks() (prefixes []string) {
	for _, m := range f.search("/", serverLink) {
		isOwn := slices.ContainsFunc(f.addresses, func(a servedAddress) bool {
			return a.server == nil && strings.Contains(m.Groups[0], a.origin())
		})
		if isOwn {
			continue
		}

		prefixes = append(prefixes, m.Groups[1])
	}

	return prefixes
}
