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

// The properties of an environment consist of its own properties and the properties of its default target. An element
// may have a different target. An element is either "@VM", for the machines of a component, or "/back", for one
// machine. The properties of its target are in the same map, with the element and a space before each key.

// These are the properties of an environment itself.
const (
	ManagerAddress = "manager.address" // HOST:PORT at which cloud machines reach the manager
	Budget         = "budget"          // the maximum monthly cost of its machines
	Expired        = "expired"         // what the manager does with expired machines: ExpiredRemove, or nothing
)

// ManagerPort is the usual port in ManagerAddress.
const ManagerPort = "28568"

// ExpiredRemove is the value of Expired with which a manager removes machines that have expired.
const ExpiredRemove = "remove"

// Expires is the property of a target that says how long its machines are needed, see Lifetime.
const Expires = "expires"

// These properties of a target say how other machines reach its machines.
const (
	AddressKey = "address" // the address that agents announce: AddressPublic, or else the private one
	NetworkKey = "network" // a name; targets with the same name are connected, for example by a VPN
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

// Network describes the network of the machines of a target.
type Network struct {
	Name   string // for users; machines with the same Name reach each other
	Public bool   // its machines announce public addresses
	Closed bool   // other networks certainly cannot reach its private addresses
	Inner  bool   // its machines cannot have public addresses
	Far    bool   // its machines certainly cannot reach private addresses elsewhere
}

// IsPrivate reports whether an address has no meaning outside of its network.
func IsPrivate(a netip.Addr) bool { return a.IsPrivate() || a.IsLoopback() || a.IsLinkLocalUnicast() }

// NetworkOf returns the network of the machines of a target. What the user wrote in the properties takes precedence
// over what the handler knows.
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

// Lifetime parses the value of Expires, which is a duration such as 90m, 8h or 14d.
func Lifetime(text string) (time.Duration, error) {
	d, err := scalar.Duration(text)
	if err != nil || d < time.Minute {
		return 0, i18n.Errorf("%q is no time of at least a minute, such as 90m, 8h or 14d", text)
	}
	return d, nil
}

// Put adds the properties of an element's target to the properties of an environment. The element "" stands for the
// default target.
func Put(environment map[string]string, element string, properties map[string]string) {
	for key, value := range properties {
		environment[Join(element, key)] = value
	}
}

// Join returns the key under which an environment stores a property of an element's target.
func Join(element, key string) string {
	if element == "" {
		return key
	}
	return element + " " + key
}

// For returns the properties of the target that one machine of an environment has.
func For(environment map[string]string, path, component string) map[string]string {
	return propertiesOfElement(environment, ElementOf(environment, path, component))
}

// ElementOf returns the element that defines the target of a machine, or "" for the default target.
func ElementOf(environment map[string]string, path, component string) string {
	for _, element := range []string{path, "@" + component} {
		if slices.Contains(Elements(environment), element) {
			return element
		}
	}
	return ""
}

// Elements returns the sorted elements that have a target. The first one is "", which stands for the default target.
func Elements(environment map[string]string) []string {
	list := []string{""} // it is sorted first
	for key := range environment {
		if element, _ := splitKey(key); element != "" {
			list = append(list, element)
		}
	}

	slices.Sort(list)
	return slices.Compact(list)
}

// Each yields the elements of an environment with the properties of their targets, starting with the default target.
func Each(environment map[string]string) iter.Seq2[string, map[string]string] {
	return func(yield func(string, map[string]string) bool) {
		for _, element := range Elements(environment) {
			if !yield(element, propertiesOfElement(environment, element)) {
				return
			}
		}
	}
}

// splitKey splits a key of an environment into the element and the key within that element's target. The name of a
// machine may contain spaces.
func splitKey(key string) (element, targetKey string) {
	if at := strings.LastIndexByte(key, ' '); at > 0 && (key[0] == '/' || key[0] == '@') {
		return key[:at], key[at+1:]
	}
	return "", key
}

// propertiesOfElement returns a new map with the properties of an element's target.
func propertiesOfElement(environment map[string]string, element string) map[string]string {
	p := map[string]string{}
	for key, value := range environment {
		if at, own := splitKey(key); at == element && !isEnvironmentKey(key) {
			p[own] = value
		}
	}
	return p
}
