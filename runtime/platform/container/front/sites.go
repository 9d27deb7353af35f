package front

import (
	"encoding/json"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Format is the version of Site.
const Format = 1

// The ports of the proxy.
const (
	httpPort  = 80
	httpsPort = 443
)

// Site is the configuration of one application.
type Site struct {
	Version int            `json:"version"`
	ID      string         `json:"id"`
	Owner   string         `json:"owner"` // for messages
	Hosts   []Host         `json:"hosts"`
	Trusted []netip.Prefix `json:"trusted,omitempty"`
}

// Host is a name with the source of its certificate. The zero value has the HTTP requests for all other names.
type Host struct {
	Name      string `json:"name,omitempty"`
	Directory string `json:"directory,omitempty"` // of the authority; "" for the user's own certificate
	Email     string `json:"email,omitempty"`
	Roots     string `json:"roots,omitempty"`     // a file
	Challenge string `json:"challenge,omitempty"` // a file, which exists while the authority checks the name
	Pair      Pair   `json:"pair,omitzero"`
	Former    Pair   `json:"former,omitzero"` // serves until Pair is valid
}

// Pair has the PEM files of a certificate.
type Pair struct {
	Certificate string `json:"certificate"`
	Key         string `json:"key"`
}

// Ports returns those that the site needs.
func (s Site) Ports() []uint16 {
	if slices.ContainsFunc(s.Hosts, func(h Host) bool { return h.Name != "" }) {
		return []uint16{httpPort, httpsPort}
	}
	return []uint16{httpPort}
}

// trusts reports whether a connection comes from a proxy in front.
func (s Site) trusts(remote string) bool {
	from, _ := netip.ParseAddrPort(remote) // no network contains the zero address
	return slices.ContainsFunc(s.Trusted, func(p netip.Prefix) bool { return p.Contains(from.Addr().WithZone("")) })
}

// ParseSites reads a site from each line that has JSON after #. With an error, it still returns those that it knows.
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

// find returns the site for a name that a visitor sent, or else the one without a name, or else the zero values.
func find(all []Site, name string) (other Site, _ Host) {
	if bare, _, err := net.SplitHostPort(name); err == nil {
		name = bare
	}

	name = strings.TrimSuffix(strings.ToLower(name), ".")
	for _, s := range all {
		for _, h := range s.Hosts {
			switch h.Name {
			case name:
				return s, h
			case "":
				other = s
			}
		}
	}

	return other, Host{}
}
