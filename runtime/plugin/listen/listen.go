// Package listen decides on which address the services of a host listen.
package listen

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

const (
	// Prefix begins the names of the variables that hold the listen address for a port. For example,
	// ROBOCONF_LISTEN_port holds the address for $port. Without such a variable, a service listens on all addresses.
	Prefix = "ROBOCONF_LISTEN_"
	// PublishedVariable names the variable with the ports that the model publishes for a host, separated by commas, or
	// "none". Other machines do not have this variable, because they have their own network or firewall.
	PublishedVariable = "ROBOCONF_PUBLISHED_PORTS"
)

// sharedAddressSpace is the range of RFC 6598, which providers and VPNs use for private networks.
var sharedAddressSpace = netip.MustParsePrefix("100.64.0.0/10")

// IsPublic reports whether a text is an IP address that the internet routes.
func IsPublic(address string) bool {
	ip, _ := netip.ParseAddr(address) // the zero value is not global
	return ip.IsGlobalUnicast() && !ip.IsPrivate() && !sharedAddressSpace.Contains(ip.Unmap())
}

// Address returns the address on which the services of a host listen, given the address that the host exports. It
// returns "", which means all addresses, for a name or for a public address that is not local, because these may belong
// to a gateway. It returns a private address even if that is not local, so that nothing is exposed while a VPN is down.
func Address(exported string, isLocal func(netip.Addr) bool) string {
	if ip, err := netip.ParseAddr(exported); err != nil || (IsPublic(exported) && !isLocal(ip)) {
		return ""
	}
	return exported
}

// Searched reports whether a file of a recipe must be searched with Names.
func Searched(file string) bool {
	first, _, _ := strings.Cut(file, "/")
	return first == "recipe.properties" || first == "scripts" || first == "templates"
}

var variablePattern = regexp.MustCompile(Prefix + `(\w+)`)

// Names returns the NAME of each ROBOCONF_LISTEN_NAME in a text. Each NAME is a variable that holds a port.
func Names(text []byte) (names []string) {
	for _, m := range variablePattern.FindAllSubmatch(text, -1) {
		names = append(names, string(m[1]))
	}
	return names
}

// Variables returns a sorted list with ROBOCONF_LISTEN_NAME=address for each of names whose port is not published.
// lookup reads the environment of the recipe. The list is empty without an address or without PublishedVariable.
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
