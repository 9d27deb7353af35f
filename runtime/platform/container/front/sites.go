package front

import (
	"encoding/json"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/webrules"
	"github.com/roboconf/workbench/internal/i18n"
)

// Format is the current version of the format of Site.
const Format = 1

// These are the ports of the proxy.
const (
	HTTPPort  = 80
	HTTPSPort = 443
)

// Site is the configuration of one application.
type Site struct {
	Version int            `json:"version"`
	ID      string         `json:"id"`
	Owner   string         `json:"owner"` // for messages
	Hosts   []Host         `json:"hosts"`
	Trusted []netip.Prefix `json:"trusted,omitempty"`

	// These fields did not raise Format, because the older managers of other applications must still read the site.
	Rules         []webrules.Rule `json:"rules,omitempty"`
	NoWeb         bool            `json:"noWeb,omitempty"` // the requests to which no rule applies get 404
	NoCompression bool            `json:"noCompression,omitempty"`
	NoRequestLog  bool            `json:"noRequestLog,omitempty"`

	// isBehindIngress is set if every connection comes from an ingress controller, which is trusted.
	isBehindIngress bool
}

// Host is a name together with the source of its certificate. The zero value receives the HTTP requests for all other
// names.
type Host struct {
	Name string `json:"name,omitempty"`
	// Directory is the ACME directory of the authority. It is empty for the user's own certificate.
	Directory string `json:"directory,omitempty"`
	Email     string `json:"email,omitempty"`
	// Roots is the path of a file with trusted root certificates.
	Roots string `json:"roots,omitempty"`
	Pair  Pair   `json:"pair,omitzero"`
	// Former is served until Pair is valid.
	Former Pair `json:"former,omitzero"`
}

// Pair holds the paths of the PEM files of a certificate and its key.
type Pair struct {
	Certificate string `json:"certificate"`
	Key         string `json:"key"`
}

// Ports returns the ports that the site needs.
func (s Site) Ports() []uint16 {
	if slices.ContainsFunc(s.Hosts, func(h Host) bool { return h.Name != "" }) {
		return []uint16{HTTPPort, HTTPSPort}
	}
	return []uint16{HTTPPort}
}

// ParseSites reads a site from each line that has JSON after #. Even with an error, it returns the sites that it
// understands.
func ParseSites(lines string) (all []Site, err error) {
	for line := range strings.Lines(lines) {
		var s Site
		valid := json.Unmarshal([]byte(strings.TrimPrefix(line, "#")), &s) == nil
		if s.Version > Format {
			err = i18n.Errorf("a newer version of roboconf has set up the proxy of this server; use that one")
		} else if valid {
			all = append(all, s)
		}
	}

	return all, err
}

// normalizeName returns a name that a visitor has sent in the form of Host.Name.
func normalizeName(name string) string {
	if strings.Contains(name, ":") {
		if bare, _, err := net.SplitHostPort(name); err == nil {
			name = bare
		}
	}

	return strings.TrimSuffix(strings.ToLower(name), ".")
}

// findSite returns the site and the host for a name that a visitor sent. If there is none, it returns those of a
// wildcard, or else the site that has a host without a name, or else the zero values.
func findSite(sites []Site, name string) (fallback Site, fallbackHost Host) {
	name = normalizeName(name)
	for _, s := range sites {
		for _, h := range s.Hosts {
			switch {
			case h.Name == name:
				return s, h
			case webrules.NameMatches(h.Name, name), h.Name == "" && fallbackHost.Name == "":
				fallback, fallbackHost = s, h
			}
		}
	}

	return fallback, fallbackHost
}
