package azuretest

import (
	"cmp"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/runtime/target/cloud/cloudtest"
)

// ipConfiguration returns the properties of the first address of a card.
func ipConfiguration(properties object) object {
	for _, ip := range field[[]any](properties, "ipConfigurations") {
		return field[object](ip, "properties")
	}
	return nil
}

// subnetOf returns the network of a card and its subnet. The subnet is nil if it does not exist.
func (c *Cloud) subnetOf(card *resource) (network string, subnet any) {
	id := field[string](ipConfiguration(field[object](card.body, "properties")), "subnet.id")
	network, name, _ := strings.Cut(id, "/subnets/")
	if r := c.get(network); r != nil {
		for _, s := range field[[]any](r.body, "properties.subnets") {
			if strings.EqualFold(field[string](s, "name"), name) {
				return r.id, s
			}
		}
	}

	return network, nil
}

// validateCard returns a refusal if the subnet of a network card does not exist. Otherwise it sets r.references to the
// network, the public address and the security group of the card.
func (c *Cloud) validateCard(r *resource) *refusal {
	network, subnet := c.subnetOf(r)
	if subnet == nil {
		return refuse(http.StatusBadRequest, "InvalidResourceReference", "The subnet is not in %s.", network)
	}

	r.references = []reference{{id: network, shared: true}}
	p := field[object](r.body, "properties")
	if public := field[object](ipConfiguration(p), "publicIPAddress"); public != nil {
		ends := field[string](public, "properties.deleteOption") == "Delete"
		r.references = append(r.references, reference{id: field[string](public, "id"), cascades: ends})
	}

	if id := field[string](p, "networkSecurityGroup.id"); id != "" {
		r.references = append(r.references, reference{id: id, shared: true})
	}

	return nil
}

// addNetworkProperties adds to p what the network service knows about a resource.
func (c *Cloud) addNetworkProperties(r *resource, p object) {
	switch r.kind {
	case Card:
		ipConfiguration(p)["privateIPAddress"] = r.ip

	case Address:
		if r.state != stateCreating && (c.Hypervisor == nil || c.hasGuest(r)) { // a hypervisor chooses the address
			p["ipAddress"] = r.ip
		}

	case SecurityGroup:
		var cards []any
		for _, card := range c.referrers(r) {
			cards = append(cards, object{"id": card.id})
		}
		p["networkInterfaces"] = cards

	case Network:
		for _, s := range field[[]any](p, "subnets") {
			var used []any
			for _, card := range c.referrers(r) {
				if _, subnet := c.subnetOf(card); field[string](subnet, "name") == field[string](s, "name") {
					used = append(used, object{"id": card.id + "/ipConfigurations/main"})
				}
			}

			s.(object)["id"] = r.id + "/subnets/" + field[string](s, "name")

			if properties := field[object](s, "properties"); properties != nil {
				properties["ipConfigurations"] = used
			}
		}
	}
}

// hasGuest reports whether a resource belongs to a machine that has booted.
func (c *Cloud) hasGuest(r *resource) bool {
	return r.guest != nil || slices.ContainsFunc(c.referrers(r), c.hasGuest)
}

// adoptAddresses gives the card and the public address of a machine the addresses of its guest.
func (c *Cloud) adoptAddresses(vm *resource) {
	private, public := vm.guest.Addresses()
	card := c.firstReferenced(vm, Card)
	card.ip = private
	if r := c.firstReferenced(card, Address); r != nil {
		r.ip = public
	}
}

// securityRule is an inbound rule of a security group.
type securityRule struct {
	priority float64
	allows   bool
	protocol string // in lower case; "*" for all
	members  bool   // the tag VirtualNetwork is a source
	sources  []netip.Prefix
	ports    [][2]int
}

// fieldValues returns the values of a field that has a singular and a plural form.
func fieldValues(p object, one, many string) (list []string) {
	for _, v := range append(field[[]any](p, many), p[one]) {
		if text, _ := v.(string); text != "" {
			list = append(list, text)
		}
	}
	return list
}

// inboundRules returns the rules of a group in priority order, followed by the default rule that allows members of the
// network. The destinations of rules are ignored.
func inboundRules(group *resource) (list []securityRule) {
	for _, rule := range field[[]any](group.body, "properties.securityRules") {
		p := field[object](rule, "properties")
		if p["direction"] != "Inbound" {
			continue
		}

		r := securityRule{
			priority: field[float64](p, "priority"),
			allows:   p["access"] == "Allow",
			protocol: strings.ToLower(field[string](p, "protocol")),
		}

		for _, text := range fieldValues(p, "sourceAddressPrefix", "sourceAddressPrefixes") {
			r.members = r.members || text == "VirtualNetwork"
			text = strings.NewReplacer("*", "0.0.0.0/0", "Internet", "0.0.0.0/0").Replace(text)
			if !strings.Contains(text, "/") {
				text += "/32"
			}

			if source, err := netip.ParsePrefix(text); err == nil {
				r.sources = append(r.sources, source)
			}
		}

		for _, text := range fieldValues(p, "destinationPortRange", "destinationPortRanges") {
			from, to, _ := strings.Cut(strings.Replace(text, "*", "0-65535", 1), "-")
			first, _ := strconv.Atoi(from)
			last, _ := strconv.Atoi(cmp.Or(to, from))
			r.ports = append(r.ports, [2]int{first, last})
		}

		list = append(list, r)
	}

	slices.SortFunc(list, func(a, b securityRule) int { return cmp.Compare(a.priority, b.priority) })
	return append(list,
		securityRule{priority: 65000, allows: true, protocol: "*", members: true, ports: [][2]int{{0, 65535}}})
}

// validateRules returns a refusal if an inbound rule of a security group has an invalid or duplicate priority, an
// unknown protocol, no ports, or sources that overlap.
func validateRules(group *resource) *refusal {
	rules := inboundRules(group)
	for i, r := range rules[:len(rules)-1] {
		switch {
		case r.priority < 100 || r.priority > 4096 || r.priority == rules[i+1].priority:
			return refuse(http.StatusBadRequest, "SecurityRuleConflict", "The priority %v is not possible.", r.priority)
		case !slices.Contains([]string{"tcp", "udp", "icmp", "esp", "ah", "*"}, r.protocol):
			return refuse(http.StatusBadRequest, "InvalidRequestFormat", "The protocol %q is not known.", r.protocol)
		case r.ports == nil:
			return refuse(http.StatusBadRequest, "SecurityRuleParametersMissing", "A rule has no ports.")
		}

		for j, source := range r.sources {
			if slices.ContainsFunc(r.sources[:j], source.Overlaps) {
				const code = "OverlappingSubnetsNotPermittedInSecurityRule"
				return refuse(http.StatusBadRequest, code, "%s overlaps another source of its rule.", source)
			}
		}
	}

	return nil
}

// allowedByAll reports whether every group allows all addresses of a source. In each group, the first rule that matches
// decides.
func allowedByAll(groups [][]securityRule, from netip.Prefix, member bool, protocol string, port int) bool {
	for _, rules := range groups {
		i := slices.IndexFunc(rules, func(r securityRule) bool {
			matches := func(p netip.Prefix) bool { return p.Overlaps(from) && (!r.allows || p.Bits() <= from.Bits()) }
			return (r.protocol == "*" || r.protocol == protocol) &&
				((r.members && member) || slices.ContainsFunc(r.sources, matches)) &&
				slices.ContainsFunc(r.ports, func(p [2]int) bool { return p[0] <= port && port <= p[1] })
		})
		if i < 0 || !rules[i].allows {
			return false
		}
	}

	return true
}

// guestRules translates the security groups of a machine into rules for its guest. The groups of the subnet and of the
// card must both allow a connection. Without any group, only its own network reaches the machine (Azure, "How network
// security groups filter network traffic").
func (c *Cloud) guestRules(vm *resource) (list []cloudtest.Rule) {
	card := c.firstReferenced(vm, Card)
	network, subnet := c.subnetOf(card)
	var groups [][]securityRule
	for _, owner := range []any{subnet, card.body} {
		if group := c.get(field[string](owner, "properties.networkSecurityGroup.id")); group != nil {
			groups = append(groups, inboundRules(group))
		}
	}

	var members, outside []netip.Prefix
	for _, other := range c.referrers(c.get(network)) {
		members = append(members, netip.PrefixFrom(other.ip, 32))
	}

	bounds := []int{1, 65536} // between two bounds, all ports have the same rules
	for _, r := range slices.Concat(groups...) {
		if c.firstReferenced(card, Address) != nil {
			outside = append(outside, r.sources...)
		}

		for _, p := range r.ports {
			bounds = append(bounds, max(p[0], 1), p[1]+1)
		}
	}

	slices.Sort(bounds)
	bounds = slices.Compact(bounds)
	slices.SortFunc(outside, netip.Prefix.Compare)
	for n, from := range slices.Concat(members, slices.Compact(outside)) {
		for _, protocol := range []string{"tcp", "udp"} {
			for i, first := range bounds[:len(bounds)-1] {
				if allowedByAll(groups, from, n < len(members), protocol, first) {
					last := uint16(bounds[i+1] - 1)
					list = append(list,
						cloudtest.Rule{From: from, Protocol: protocol, First: uint16(first), Last: last})
				}
			}
		}
	}

	return list
}

// applyGuestRules sends the current firewall rules to all guests.
func (c *Cloud) applyGuestRules() {
	for _, vm := range c.resourcesOfKind(Machine) {
		if vm.guest != nil && vm.state != stateDeleting {
			c.recordFailure(vm.guest.Admit(c.guestRules(vm)))
		}
	}
}

// Reaches reports whether a machine reaches a TCP port of another machine at its private address.
func (c *Cloud) Reaches(from, to string, port uint16) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	source := netip.PrefixFrom(c.firstReferenced(c.get(from), Card).ip, 32)
	return slices.ContainsFunc(c.guestRules(c.get(to)), func(r cloudtest.Rule) bool {
		return r.From == source && r.Protocol == "tcp" && r.First <= port && port <= r.Last
	})
}

// Open returns what reaches a machine from outside its network, sorted: "22 from 192.0.2.0/24", "53/udp from …".
func (c *Cloud) Open(id string) (list []string) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, r := range c.guestRules(c.get(id)) {
		ports := strconv.Itoa(int(r.First))
		if r.Last != r.First {
			ports += "-" + strconv.Itoa(int(r.Last))
		}

		if !slices.ContainsFunc(c.resourcesOfKind(Card),
			func(card *resource) bool { return card.ip == r.From.Addr() }) {
			list = append(list, strings.TrimSuffix(ports+"/"+r.Protocol, "/tcp")+" from "+r.From.String())
		}
	}

	slices.Sort(list)
	return list
}

// PublicAddress returns the public address of a machine.
func (c *Cloud) PublicAddress(id string) netip.Addr {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.firstReferenced(c.firstReferenced(c.get(id), Card), Address).ip
}
