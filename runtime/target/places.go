package target

import (
	"iter"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/scalar"
)

// The properties of an environment are those of its target, and its own. Some elements may have another target: "@VM"
// for the machines of a component, "/back" for one machine. Its properties are in the same map, with the element and a
// space before each key.

// The properties of an environment itself.
const (
	ManagerAddress = "manager.address" // HOST:PORT by which machines of a cloud reach the manager
	Budget         = "budget"          // the most that its machines may cost in a month
	Expired        = "expired"         // what its manager does with machines that have expired: ExpiredRemove, or nothing
)

// ManagerPort is the usual port in ManagerAddress.
const ManagerPort = "28568"

// ExpiredRemove is the value of Expired with which a manager removes machines that have expired.
const ExpiredRemove = "remove"

// Expires is the property of a target that says how long its machines are needed, see Lifetime.
const Expires = "expires"

// The properties of a target that say how others reach its machines.
const (
	AddressKey = "address" // which one agents announce: AddressPublic, or the private one
	NetworkKey = "network" // a name: targets with the same one are connected, for example by a VPN
	// AddressPublic is the value of AddressKey for machines that are reached by their public address.
	AddressPublic = "public"
)

// The properties of a target that say how machines of a cloud boot (TG-165).
const (
	UserDataFormat = "userdata.format"
	UserDataExtra  = "userdata.extra"
	AgentInstall   = "agent.install"
)

// Networked is implemented by handlers that know the network of their machines.
type Networked interface {
	// Network returns the network of machines with these properties. It needs no connection.
	Network(properties map[string]string) Network
}

// Network is where the machines of a target are.
type Network struct {
	Name   string // for users: machines in the same one reach each other
	Public bool   // its machines announce public addresses
	Closed bool   // others certainly do not reach the private addresses in it
	Inner  bool   // its machines cannot have public addresses
	Far    bool   // its machines certainly do not reach private addresses elsewhere
}

// IsPrivate reports whether an address has no meaning outside of its network.
func IsPrivate(a netip.Addr) bool { return a.IsPrivate() || a.IsLoopback() || a.IsLinkLocalUnicast() }

// NetworkOf returns the network of machines, as the user or their handler knows it.
func NetworkOf(h Handler, properties map[string]string) Network {
	n := Network{Name: properties["handler"]}
	if networked, ok := h.(Networked); ok {
		n = networked.Network(properties)
	}

	if own := properties[NetworkKey]; own != "" {
		n.Name = own
		n.Closed = false
		n.Far = false
	}

	n.Public = n.Public || (properties[AddressKey] == AddressPublic && !n.Inner)
	return n
}

// Lifetime reads the value of Expires: a duration such as 90m, 8h or 14d.
func Lifetime(text string) (time.Duration, error) {
	d, err := scalar.Duration(text)
	if err != nil || d < time.Minute {
		return 0, i18n.Errorf("%q is no time of at least a minute, such as 90m, 8h or 14d", text)
	}
	return d, nil
}

// Put adds the properties of the target of an element to those of an environment; "" is for all others.
func Put(environment map[string]string, element string, properties map[string]string) {
	for key, value := range properties {
		environment[Join(element, key)] = value
	}
}

// Join returns the key of an environment for a key of the target of an element.
func Join(element, key string) string {
	if element == "" {
		return key
	}
	return element + " " + key
}

// For returns the properties for one machine of an environment.
func For(environment map[string]string, path, component string) map[string]string {
	return of(environment, ElementOf(environment, path, component))
}

// ElementOf returns the element whose target a machine has.
func ElementOf(environment map[string]string, path, component string) string {
	for _, element := range []string{path, "@" + component} {
		if slices.Contains(Elements(environment), element) {
			return element
		}
	}
	return ""
}

// Elements returns those that have a target, sorted; the first one is "", for all others.
func Elements(environment map[string]string) []string {
	list := []string{""} // it is sorted first
	for key := range environment {
		if element, _ := split(key); element != "" {
			list = append(list, element)
		}
	}

	slices.Sort(list)
	return slices.Compact(list)
}

// Each yields the elements of an environment with the properties of their targets, the one for all others first.
func Each(environment map[string]string) iter.Seq2[string, map[string]string] {
	return func(yield func(string, map[string]string) bool) {
		for _, element := range Elements(environment) {
			if !yield(element, of(environment, element)) {
				return
			}
		}
	}
}

// split returns the element of a key, and the key in the target of that. The name of a machine may have spaces.
func split(key string) (element, own string) {
	if at := strings.LastIndexByte(key, ' '); at > 0 && (key[0] == '/' || key[0] == '@') {
		return key[:at], key[at+1:]
	}
	return "", key
}

func of(environment map[string]string, element string) map[string]string {
	p := map[string]string{}
	for key, value := range environment {
		if at, own := split(key); at == element && !ofEnvironment(key) {
			p[own] = value
		}
	}
	return p
}
