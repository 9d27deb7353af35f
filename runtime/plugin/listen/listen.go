// Package listen decides on which address the services of a host listen.
package listen

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

const (
	// Prefix begins the variables with the address for a port: ROBOCONF_LISTEN_port has that for $port. Without such a
	// variable, a service listens on all addresses.
	Prefix = "ROBOCONF_LISTEN_"
	// PublishedVariable has the ports that the model publishes for a host, separated by commas, or "none". Other
	// machines have a network or a firewall of their own, and no such value.
	PublishedVariable = "ROBOCONF_PUBLISHED_PORTS"
)

// shared are the addresses of RFC 6598, which providers and VPNs use for private networks.
var shared = netip.MustParsePrefix("100.64.0.0/10")

// IsPublic reports whether a text is an IP address that the internet routes.
func IsPublic(address string) bool {
	ip, _ := netip.ParseAddr(address) // the zero value is not global
	return ip.IsGlobalUnicast() && !ip.IsPrivate() && !shared.Contains(ip.Unmap())
}

// Address returns where the services of a host listen, for the address that it exports; "" for all addresses. A name,
// or a public address that is not local, may be that of a gateway. A private one counts even if it is not local, so
// that nothing is opened while a VPN is down.
func Address(exported string, local func(netip.Addr) bool) string {
	if ip, err := netip.ParseAddr(exported); err != nil || (IsPublic(exported) && !local(ip)) {
		return ""
	}
	return exported
}

// Searched reports whether Names applies to a file of a recipe.
func Searched(file string) bool {
	first, _, _ := strings.Cut(file, "/")
	return first == "recipe.properties" || first == "scripts" || first == "templates"
}

var mention = regexp.MustCompile(Prefix + `(\w+)`)

// Names returns the variables with the ports whose address a text asks for.
func Names(text []byte) (names []string) {
	for _, m := range mention.FindAllSubmatch(text, -1) {
		names = append(names, string(m[1]))
	}
	return names
}

// Variables returns NAME=address for each of some Names whose port is not published, sorted. lookup reads the
// environment of the recipe.
func Variables(address string, names []string, lookup func(string) (string, bool)) (list []string) {
	published, _ := lookup(PublishedVariable)
	if address == "" || published == "" {
		return nil
	}

	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if port, ok := lookup(name); ok && !slices.Contains(strings.Split(published, ","), port) {
			list = append(list, Prefix+name+"="+address)
		}
	}

	return list
}
