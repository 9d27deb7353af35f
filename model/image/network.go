package image

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
)

// The keys that connect a container to networks.
const (
	// KeyNetworks lists the networks of the container. Without it, the container is in DefaultNetwork.
	KeyNetworks = "networks"
	// KeyNetwork is followed by the name of a network in KeyNetworks. Its items are parsed by ParseNetwork.
	KeyNetwork = "network."
	// KeyNetworkMode replaces KeyNetworks. Its value is parsed by ParseNetworkMode.
	KeyNetworkMode = "network-mode"
)

// These are the machine properties that hold the values of the keys above.
const (
	NetworksProperty    = "docker.networks"
	NetworkPrefix       = "docker.network-settings."
	NetworkModeProperty = "docker.network-mode"
	// NamespaceProperty identifies the settings of a container whose network namespace other containers share. All of
	// them have the same value, so that a plan replaces them together.
	NamespaceProperty = "docker.namespace"
)

const (
	// DefaultNetwork is the network of a container that lists none. Unless it has settings, it is DeploymentNetwork.
	DefaultNetwork = "default"
	// DeploymentNetwork is the network that a deployment always has.
	DeploymentNetwork = "roboconf.deployment"
)

// NetworkDefinition describes a network, as an entry of the top-level networks of a Compose file does.
type NetworkDefinition struct {
	// EngineName is the exact name in the engine. It is "" for a network that is named after the deployment.
	EngineName string
	// External means that the network EngineName must exist, and is never created.
	External bool
	// Internal means that the network has no route to the outside.
	Internal bool
	IPv6     bool
	Driver   string
	Options  map[string]string
	Subnets  []Subnet
}

// Subnet is a range of addresses of a network. Gateway and Range may be zero.
type Subnet struct {
	Prefix  netip.Prefix
	Gateway netip.Addr
	Range   netip.Prefix // the addresses that the engine may assign
}

// IsPlain reports whether the definition leaves everything to the engine.
func (d NetworkDefinition) IsPlain() bool {
	return d.EngineName == "" && !d.Internal && !d.IPv6 && !d.HasDriver() && len(d.Subnets) == 0
}

// HasDriver reports whether the definition names a driver or options for one.
func (d NetworkDefinition) HasDriver() bool { return d.Driver != "" || len(d.Options) > 0 }

// Network is a network that a container joins.
type Network struct {
	Name string
	NetworkDefinition
	// Aliases are the names that the container has in this network only.
	Aliases []string
	// Addresses are the fixed addresses of the container.
	Addresses []netip.Addr
}

// IsDeploymentNetwork reports whether n is the network that the deployment always has.
func (n Network) IsDeploymentNetwork() bool {
	return (n.Name == DefaultNetwork || n.Name == DeploymentNetwork) && n.IsPlain()
}

// Identity returns a text that is equal for the networks that are the same one in an engine.
func (n Network) Identity() string {
	if n.IsDeploymentNetwork() {
		return ""
	}
	return cmp.Or(n.EngineName, fmt.Sprint("/", n.Name, n.Items()))
}

// PrimaryFirst returns the networks without duplicates, beginning with the one in which a container has the address
// that it exports. That is the network of the deployment, or else the first one that is not internal.
func PrimaryFirst(networks []Network) (sorted []Network) {
	rank := func(n Network) int {
		switch {
		case n.IsDeploymentNetwork():
			return 0
		case !n.Internal:
			return 1
		}
		return 2
	}

	for _, n := range networks {
		if !slices.ContainsFunc(sorted, func(other Network) bool { return other.Identity() == n.Identity() }) {
			sorted = append(sorted, n)
		}
	}

	slices.SortStableFunc(sorted, func(a, b Network) int { return rank(a) - rank(b) })
	return sorted
}

// Items returns the items of KeyNetwork that describe the definition.
func (d NetworkDefinition) Items() (items []string) {
	add := func(isSet bool, item string) {
		if isSet {
			items = append(items, item)
		}
	}

	add(d.External, "external")
	add(d.Internal, "internal")
	add(d.IPv6, "ipv6")
	add(d.EngineName != "", "name="+d.EngineName)
	add(d.Driver != "", "driver="+d.Driver)

	for _, key := range slices.Sorted(maps.Keys(d.Options)) {
		items = append(items, "option."+key+"="+d.Options[key])
	}

	for _, s := range d.Subnets {
		items = append(items, "subnet="+s.Prefix.String())
		add(s.Gateway.IsValid(), "gateway="+s.Gateway.String())
		add(s.Range.IsValid(), "ip-range="+s.Range.String())
	}

	return items
}

var errNetworkItem = i18n.Errorf("is not a setting of a network, such as internal, external, name=NAME, " +
	"subnet=10.5.0.0/24, alias=NAME or address=10.5.0.2")

// ParseNetwork parses the items of KeyNetwork for the network with a name.
func ParseNetwork(name string, items []string) (Network, error) {
	if !volumeName.MatchString(name) {
		return Network{}, i18n.Errorf("%q is not a valid name for a network", name)
	}

	n := Network{Name: name}
	for _, item := range items {
		if !n.applyItem(item) {
			return Network{}, i18n.Errorf("%q %w", item, errNetworkItem)
		}
	}

	if n.External {
		n.EngineName = cmp.Or(n.EngineName, name)
		if n.Internal || n.IPv6 || n.HasDriver() || len(n.Subnets) > 0 {
			return Network{}, i18n.Errorf("an external network can only have a name, aliases and addresses")
		}
		return n, nil
	}

	for _, address := range n.Addresses {
		if !slices.ContainsFunc(n.Subnets, func(s Subnet) bool { return s.Prefix.Contains(address) }) {
			return Network{}, i18n.Errorf("the address %s is in no subnet of the network", address.String())
		}
	}

	return n, nil
}

// applyItem applies an item of KeyNetwork, and reports whether it is valid. A gateway and a range belong to the subnet
// before them.
func (n *Network) applyItem(item string) bool {
	key, value, _ := strings.Cut(item, "=")
	option, isOption := strings.CutPrefix(key, "option.")
	last := len(n.Subnets) - 1

	var err error
	switch {
	case item == "internal":
		n.Internal = true
	case item == "external":
		n.External = true
	case item == "ipv6":
		n.IPv6 = true
	case key == "name" && volumeName.MatchString(value):
		n.EngineName = value
	case key == "driver" && value != "":
		n.Driver = value
	case key == "alias" && value != "":
		n.Aliases = append(n.Aliases, value)
	case key == "address":
		var address netip.Addr
		address, err = netip.ParseAddr(value)
		n.Addresses = append(n.Addresses, address)
	case key == "subnet":
		var subnet Subnet
		subnet.Prefix, err = netip.ParsePrefix(value)
		n.Subnets = append(n.Subnets, subnet)
	case key == "gateway" && last >= 0:
		n.Subnets[last].Gateway, err = netip.ParseAddr(value)
	case key == "ip-range" && last >= 0:
		n.Subnets[last].Range, err = netip.ParsePrefix(value)
	case isOption && option != "":
		if n.Options == nil {
			n.Options = map[string]string{}
		}
		n.Options[option] = value
	default:
		return false
	}

	return err == nil
}

// NetworksIn returns the networks that a machine with the given properties joins. A machine with a NetworkMode joins
// none.
func NetworksIn(properties map[string]string) ([]Network, error) {
	if properties[NetworkModeProperty] != "" {
		return nil, nil
	}

	names := Items(properties[NetworksProperty])
	if len(names) == 0 {
		names = []string{DefaultNetwork}
	}

	var list []Network
	for _, name := range names {
		n, err := ParseNetwork(name, Items(properties[NetworkPrefix+name]))
		if err != nil {
			return nil, err
		}
		list = append(list, n)
	}

	return list, nil
}

// MayReach reports whether a recipe has a network in common with another one, or whether that depends on a network
// mode. A nil recipe is no image, so its machine is in DefaultNetwork.
func (s *Spec) MayReach(other *Spec) bool {
	own := s.NetworkNames()
	theirs := other.NetworkNames()

	return own == nil || theirs == nil || slices.ContainsFunc(own, func(name string) bool {
		return slices.Contains(theirs, name)
	})
}

// NetworkNames returns the networks that a recipe joins, or nil if it has a network mode. s may be nil, see MayReach.
func (s *Spec) NetworkNames() []string {
	switch {
	case s != nil && s.Values[KeyNetworkMode] != "":
		return nil
	case s == nil || s.Values[KeyNetworks] == "":
		return []string{DefaultNetwork}
	}

	return s.List(KeyNetworks)
}

// ShareNetwork reports whether the machines with the given properties have a network in common.
func ShareNetwork(a, b map[string]string) bool {
	ofA, _ := NetworksIn(a) // the platform reports invalid properties
	ofB, _ := NetworksIn(b)

	return slices.ContainsFunc(ofA, func(n Network) bool {
		return slices.ContainsFunc(ofB, func(other Network) bool { return other.Identity() == n.Identity() })
	})
}

// HasExclusiveNetwork reports whether a machine has something that a second container cannot have at the same time: a
// fixed address or a shared network namespace.
func HasExclusiveNetwork(properties map[string]string) bool {
	networks, _ := NetworksIn(properties) // the platform reports invalid properties
	mode, _ := ParseNetworkMode(properties[NetworkModeProperty])

	return properties[NamespaceProperty] != "" || mode.Kind == ContainerNetwork ||
		slices.ContainsFunc(networks, func(n Network) bool { return len(n.Addresses) > 0 })
}

// NetworkAliases returns the names that the recipe gives its container in single networks.
func (s *Spec) NetworkAliases() (names []string) {
	for _, name := range s.List(KeyNetworks) {
		n, _ := ParseNetwork(name, s.List(KeyNetwork+name)) // The checker reports an invalid one.
		names = append(names, n.Aliases...)
	}

	return names
}

// NetworkKind says whose network namespace a container has.
type NetworkKind string

// The kinds of NetworkMode.
const (
	// OwnNetworks is the default: the container joins the networks of KeyNetworks.
	OwnNetworks NetworkKind = ""
	// NoNetwork leaves the container with its loopback interface.
	NoNetwork NetworkKind = "none"
	// ServiceNetwork shares the namespace of a component. In NetworkModeProperty, it names the path of a machine.
	ServiceNetwork NetworkKind = "service"
	// ContainerNetwork shares the namespace of a container that does not belong to the deployment.
	ContainerNetwork NetworkKind = "container"
)

// NetworkMode is a value of KeyNetworkMode.
type NetworkMode struct {
	Kind NetworkKind
	// Owner names the component or the container that owns the namespace.
	Owner string
}

// String returns the text that ParseNetworkMode parses.
func (m NetworkMode) String() string {
	if m.Owner == "" {
		return string(m.Kind)
	}
	return string(m.Kind) + ":" + m.Owner
}

// ParseNetworkMode parses none, service:COMPONENT or container:NAME. An empty text stands for OwnNetworks.
func ParseNetworkMode(text string) (NetworkMode, error) {
	kind, owner, _ := strings.Cut(text, ":")
	m := NetworkMode{NetworkKind(kind), owner}

	isShared := m.Kind == ServiceNetwork || m.Kind == ContainerNetwork
	if text == "" || text == string(NoNetwork) || (isShared && owner != "") {
		return m, nil
	}

	return NetworkMode{}, i18n.Errorf("%q is not none, service:COMPONENT or container:NAME", text)
}

func networkModeType(value string) (string, *properties.Invalid) {
	if _, err := ParseNetworkMode(value); err != nil {
		return invalid(diag.Say("write none, service:COMPONENT or container:NAME"))
	}
	return value, nil
}

func networkType(value string) (string, *properties.Invalid) {
	if _, err := ParseNetwork(DefaultNetwork, Items(value)); err != nil {
		return invalid(diag.Say("write settings such as internal, subnet=10.5.0.0/24, address=10.5.0.2; " +
			"an address needs its subnet"))
	}
	return value, nil
}
