package compose

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/model/image"
)

// engineBridge stands for the default network of the engine. Its services reach none of the project's networks.
const engineBridge = "docker0"

// usedNetworks returns the sorted networks of a service, or nil if its network mode replaces them.
func usedNetworks(s *service) []string {
	switch {
	case s.NetworkMode == "bridge" || s.NetworkMode == "default":
		return []string{engineBridge}
	case s.NetworkMode != "":
		return nil
	case len(s.Networks) == 0:
		return []string{image.DefaultNetwork}
	}

	return sortedKeys(s.Networks)
}

// aliasesInNetworks returns the aliases that a service has in any of its networks.
func aliasesInNetworks(s *service) (names []string) {
	for _, network := range sortedKeys(s.Networks) {
		if n := s.Networks[network]; n != nil {
			names = append(names, n.Aliases...)
		}
	}

	return names
}

// joinNetworksOf lets a program that the Compose files lack reach one of their servers. The program also stays in the
// default network, which has the other services that are added for it.
func (c *conversion) joinNetworksOf(server types.ServiceConfig, program *types.ServiceConfig) {
	_, isInDefault := server.Networks[image.DefaultNetwork]
	if isInDefault || len(server.Networks) == 0 || c.source.EarlierModel {
		return
	}

	if program.Networks == nil {
		program.Networks = map[string]*types.ServiceNetworkConfig{image.DefaultNetwork: nil}
	}

	program.Networks[sortedKeys(server.Networks)[0]] = nil
}

// hasOnePlainNetwork reports whether all services are in the same network, and that network has no settings. It is then
// the network of the deployment, whatever its name is.
func (c *conversion) hasOnePlainNetwork() bool {
	var used []string
	for _, s := range c.services {
		used = append(used, usedNetworks(s)...)
	}

	slices.Sort(used)
	used = slices.Compact(used)

	return len(used) == 0 || (len(used) == 1 && c.networkDefinition(used[0]).IsPlain())
}

// keepsNetworks reports whether the recipes name their networks.
func (c *conversion) keepsNetworks() bool { return !c.source.EarlierModel && !c.hasOnePlainNetwork() }

// convertNetworks sets the recipe keys of a service from its Compose keys "networks" and "network_mode".
func (c *conversion) convertNetworks(s *service) {
	names := usedNetworks(s)
	if names == nil {
		c.convertNetworkMode(s)
		return
	}
	if !c.keepsNetworks() {
		return
	}

	settings := map[string]string{}
	for _, name := range names {
		items := slices.Concat(c.networkDefinition(name).Items(), c.attachmentItems(s, name))
		if len(items) > 0 {
			settings[name] = formatList(items)
		}
	}

	if len(settings) > 0 || !slices.Equal(names, []string{image.DefaultNetwork}) {
		s.setKey(image.KeyNetworks, formatList(names))
	}

	for _, name := range names {
		s.setNonEmpty(image.KeyNetwork+name, settings[name])
	}
}

// convertNetworkMode sets the recipe key of a service from its Compose key "network_mode".
func (c *conversion) convertNetworkMode(s *service) {
	const key = "network_mode"

	mode, err := image.ParseNetworkMode(s.NetworkMode)
	switch {
	case err != nil:
		c.note(s.Name, Left, key, "left out: each service has its own address on the network of the application")
		return
	case c.source.EarlierModel:
		c.noteEarlierModel(s.Name, key)
		return
	case mode.Kind == image.ServiceNetwork:
		owner := c.namespaceOwner(mode.Owner)
		if owner == nil {
			c.refuse(s, key, "network_mode names a service that does not exist")
			return
		}
		mode.Owner = owner.component
	case mode.Kind == image.ContainerNetwork:
		c.note(s.Name, Changed, key, "it gives access to this host, so up asks for your consent")
	}

	s.setKey(image.KeyNetworkMode, mode.String())
}

// namespaceOwner returns the service that owns the network namespace of the named service, or nil if there is none.
func (c *conversion) namespaceOwner(name string) *service {
	for range c.services { // The library has rejected cycles, but this does not rely on it.
		s := c.findService(name)
		if s == nil {
			return nil
		}

		next, shares := strings.CutPrefix(s.NetworkMode, types.ServicePrefix)
		if !shares {
			return s
		}
		name = next
	}

	return nil
}

// networkDefinition converts an entry of the top-level networks. The driver overlay becomes the default driver, because
// all containers are on one engine.
func (c *conversion) networkDefinition(name string) image.NetworkDefinition {
	n := c.project.Networks[name]
	if n.External {
		return image.NetworkDefinition{External: true, EngineName: cmp.Or(n.Name, name)}
	}

	d := image.NetworkDefinition{Internal: n.Internal, IPv6: n.EnableIPv6 != nil && *n.EnableIPv6}
	if n.Name != c.project.Name+"_"+name {
		d.EngineName = n.Name
	}

	if n.Driver != "bridge" && n.Driver != "overlay" {
		d.Driver = n.Driver
	}
	if n.Driver != "overlay" {
		d.Options = n.DriverOpts
	}

	for _, pool := range n.Ipam.Config {
		var subnet image.Subnet
		subnet.Prefix, _ = netip.ParsePrefix(pool.Subnet) // noteNetworks reports an invalid one.
		subnet.Gateway, _ = netip.ParseAddr(pool.Gateway)
		subnet.Range, _ = netip.ParsePrefix(pool.IPRange)

		if subnet.Prefix.IsValid() {
			d.Subnets = append(d.Subnets, subnet)
		}
	}

	return d
}

// attachmentItems returns the aliases and the addresses of a service in one network, as items of image.KeyNetwork.
func (c *conversion) attachmentItems(s *service, network string) (items []string) {
	n := s.Networks[network]
	if n == nil {
		return nil
	}

	for _, alias := range n.Aliases {
		items = append(items, "alias="+alias)
	}

	for _, address := range []string{n.Ipv4Address, n.Ipv6Address} {
		if address != "" {
			items = append(items, "address="+address)
		}
	}

	return items
}

// noteNetworks reports what the conversion of the networks changes or leaves out.
func (c *conversion) noteNetworks() {
	if c.source.EarlierModel && !c.hasOnePlainNetwork() {
		c.note("", Left, "networks", "this model has one network, so all services reach each other and the outside; "+
			"roboconf init --reset creates a model that keeps the networks")
		return
	}

	for _, s := range c.services {
		for _, name := range sortedKeys(s.Networks) {
			c.noteNetwork(name)

			n := s.Networks[name]
			if n != nil && (n.MacAddress+n.InterfaceName != "" || n.GatewayPriority != 0 || len(n.LinkLocalIPs)+len(n.DriverOpts) > 0) {
				c.note(s.Name, Left, "networks", "only the aliases and the IP addresses in %s are kept", name)
			}
		}
	}
}

// noteNetwork reports what is special about an entry of the top-level networks.
func (c *conversion) noteNetwork(name string) {
	n := c.project.Networks[name]
	d := c.networkDefinition(name)
	key := "networks." + name

	switch {
	case d.External:
		c.note("", Changed, key, "the external network %s is joined as it is, so up asks for your consent", d.EngineName)
	case d.EngineName != "":
		c.note("", Changed, key, "the lab uses the network %s with your consent; an environment gets a network of its own",
			d.EngineName)
	case d.HasDriver():
		c.note("", Changed, key, "it gives access to this host, so up asks for your consent")
	}

	hasReservations := slices.ContainsFunc(n.Ipam.Config, func(p *types.IPAMPool) bool { return len(p.AuxiliaryAddresses) > 0 })
	hasOwnManager := n.Ipam.Driver != "" && n.Ipam.Driver != "default"
	if !d.External && (hasReservations || hasOwnManager || len(d.Subnets) < len(n.Ipam.Config)) {
		c.note("", Left, key, "of ipam, only valid subnets with their gateway and ip_range are kept")
	}
}
