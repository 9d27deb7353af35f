package azure

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/arm"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/network/armnetwork/v7"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// userNetwork holds the subnet and the security groups that the user provides for new machines.
type userNetwork struct {
	subnet *armnetwork.SubnetPropertiesFormat // nil in the network of the deployment
	groups []*armnetwork.SecurityGroup        // the groups of the card and of the subnet; a connection must pass both
}

// readUserNetwork reads the subnet and the security groups of the user. They must be in the location of the machines.
func (az session) readUserNetwork(ctx context.Context) (g userNetwork, err error) {
	ids := fieldValues(az.resolveID(typeSecurityGroup, az.securityGroup), nil)
	if az.vnet != "" {
		g.subnet, err = az.readUserSubnet(ctx)
		if err != nil {
			return g, err
		}

		if group := g.subnet.NetworkSecurityGroup; group != nil {
			ids = append(ids, stringOf(group.ID))
		}
	}

	for _, id := range slices.CompactFunc(ids, strings.EqualFold) {
		group := &armnetwork.SecurityGroup{}
		if err := az.get(ctx, id, networkVersion, group); err != nil {
			return g, err
		}

		if !az.isInLocation(group.Location) {
			return g, az.wrongLocationError(i18n.Textf("the security group %s", stringOf(group.Name)), group.Location)
		}

		g.groups = append(g.groups, group)
	}

	return g, nil
}

// readUserSubnet fetches the properties of the subnet that the target names in the user's own network. It fails if that
// network is in another region or has no such subnet.
func (az session) readUserSubnet(ctx context.Context) (*armnetwork.SubnetPropertiesFormat, error) {
	var network armnetwork.VirtualNetwork
	if err := az.get(ctx, stringOf(az.resolveID(typeNetwork, az.vnet)), networkVersion, &network); err != nil {
		return nil, err
	}

	if !az.isInLocation(network.Location) {
		return nil, az.wrongLocationError(i18n.Textf("the network %s", stringOf(network.Name)), network.Location)
	}

	if network.Properties != nil {
		for _, s := range network.Properties.Subnets {
			if equalFold(s.Name, az.subnet) && s.Properties != nil {
				return s.Properties, nil
			}
		}
	}

	return nil, i18n.Errorf("%w in the network %s: %s", errSubnet, stringOf(network.Name), az.subnet)
}

// wrongLocationError returns the error for a resource that machines cannot use because of its location.
func (az session) wrongLocationError(what i18n.Text, location *string) error {
	return i18n.Errorf("%s is %w: %s, not %s", what, errWrongLocation, stringOf(location), az.location)
}

// Review says which network and firewall a new machine would get, and what is wrong with the ones that the user
// provides.
func (h *Handler) Review(ctx context.Context, spec target.Spec) (target.Review, error) {
	const op = "check the network"
	az, err := h.newSession(op, spec)
	if err != nil {
		return target.Review{}, classifyError(op, spec, err)
	}

	r := target.Review{OwnFirewall: az.ownsFirewall()}
	if az.settings.group == "" {
		r.Created = append(r.Created, "a resource group")
	}

	if az.vnet == "" {
		r.Created = append(r.Created, "a network")
	}
	if r.OwnFirewall {
		r.Created = append(r.Created, "security groups")
	}

	g, err := az.readUserNetwork(withRetries(ctx))
	err = classifyError(op, spec, err)
	switch class := target.ClassOf(err); {
	case err == nil:
		az.reviewRoutes(&r, g)
		for _, group := range g.groups {
			az.reviewGroup(&r, group, g.addressRange())
		}
	case class == target.NotFound, class == target.Invalid:
		r.Refusals = []i18n.Text{i18n.FromError(err)}
		err = nil
	}

	return r, err
}

// addressRange returns the address range of the subnet.
func (g userNetwork) addressRange() netip.Prefix {
	if g.subnet != nil {
		for _, text := range fieldValues(g.subnet.AddressPrefix, g.subnet.AddressPrefixes) {
			if p, err := netip.ParsePrefix(text); err == nil && p.Addr().Is4() {
				return p
			}
		}
	}

	return netip.MustParsePrefix(ownAddressRange)
}

// reviewRoutes adds warnings about connections that fail regardless of the rules in security groups.
func (az session) reviewRoutes(r *target.Review, g userNetwork) {
	warn := func(format i18n.Text, a ...any) { r.Cautions = append(r.Cautions, i18n.Textf(format, a...)) }

	// A subnet without that field is older than private subnets (Azure, "Default outbound access").
	if s := g.subnet; !az.public && s != nil && s.NatGateway == nil && s.RouteTable == nil &&
		s.DefaultOutboundAccess != nil && !*s.DefaultOutboundAccess {
		warn("the subnet %s has no way out, so machines cannot install packages; give it a NAT gateway, "+
			"or set %s = true", az.subnet, keyPublic)
	}

	if !az.public && len(az.firewall.Open()) > 0 {
		warn("machines have no public address, so only the network %s and those connected to it reach port %s; "+
			"otherwise set %s = true", az.vnet, joinPorts(az.firewall.Open()), keyPublic)
	}

	if az.public && !az.ownsFirewall() && g.groups == nil && len(az.firewall.Open()) > 0 {
		warn("port %s is closed from outside, because machines have no security group; set %s = %s, or %s",
			joinPorts(az.firewall.Open()), target.ConnectKey, target.ConnectSSH, keySecurityGroup)
	}

	for _, p := range az.firewall.Ports {
		if p.Protocol == "sctp" && az.ownsFirewall() {
			warn("port %s stays closed, because security groups of Azure have no rules for SCTP", p)
		}
	}
}

func joinPorts(ports []cloud.Port) string {
	names := make([]string, len(ports))
	for i, p := range ports {
		names[i] = p.String()
	}
	return strings.Join(names, ", ")
}

// reviewGroup adds to r the rules that one of the user's security groups lacks.
func (az session) reviewGroup(r *target.Review, group *armnetwork.SecurityGroup, subnet netip.Prefix) {
	anywhere := netip.MustParsePrefix(targetkeys.Anywhere)
	members := flow{subnet: subnet, peer: subnet, inside: true, first: 1, last: 65535}
	for _, members.outbound = range []bool{false, true} {
		if v := evaluateGroup(group, members); v.allowed != extentAll {
			const text = "keeps machines from reaching each other on all ports"
			r.Cautions = append(r.Cautions, suggestRule(group, v, text, members, []string{subnet.String()}))
		}
	}

	for _, port := range []int{80, 443} {
		out := flow{outbound: true, subnet: subnet, peer: anywhere, protocol: "tcp", first: port, last: port}
		if v := evaluateGroup(group, out); v.allowed == extentNone {
			text := i18n.Textf("keeps machines from downloading packages by port %d", port)
			r.Cautions = append(r.Cautions, suggestRule(group, v, text, out, []string{"Internet"}))
		}
	}

	for _, port := range az.firewall.Open() {
		in := flow{subnet: subnet, inside: !az.public, protocol: port.Protocol}
		in.first = int(port.Number)
		in.last = int(port.Number)

		var lacking []string
		var worst verdict
		best := extentNone
		for _, in.peer = range az.firewall.Allow {
			v := evaluateGroup(group, in)
			best = max(best, v.allowed)
			if v.allowed != extentAll {
				lacking = append(lacking, in.peer.String())
				worst = v
			}
		}

		if lacking == nil || port.Protocol == "sctp" {
			continue
		}

		text := i18n.Textf("does not open port %s to %s", port, strings.Join(lacking, ", "))
		text = suggestRule(group, worst, text, in, lacking)
		if best == extentNone && az.firewall.SSH && port == cloud.SSHPort {
			r.Refusals = append(r.Refusals, text)
		} else {
			r.Cautions = append(r.Cautions, text)
		}
	}
}

// suggestRule returns a text that describes the problem of a group, with the command that allows the flow f for the
// peers. It adds a placeholder rule to group, so that the next suggestion gets a different priority.
func suggestRule(group *armnetwork.SecurityGroup, v verdict, problem i18n.Text, f flow, peers []string) i18n.Text {
	priority := v.freePriority(group)

	if group.Properties == nil {
		group.Properties = &armnetwork.SecurityGroupPropertiesFormat{}
	}

	group.Properties.SecurityRules = append(group.Properties.SecurityRules,
		&armnetwork.SecurityRule{Properties: &armnetwork.SecurityRulePropertiesFormat{Priority: &priority}})
	in := ""
	if id, err := arm.ParseResourceID(stringOf(group.ID)); err == nil {
		in = id.ResourceGroupName
	}

	direction := "Inbound"
	side := "source"
	protocol := "*"
	ports := "*"

	if f.outbound {
		direction = "Outbound"
		side = "destination"
	}

	if f.protocol != "" {
		protocol = strings.ToUpper(f.protocol[:1]) + f.protocol[1:]
		ports = fmt.Sprint(f.first)
	}

	// Names of groups have no quotes (Azure, "Naming rules and restrictions for Azure resources").
	return i18n.Textf("the security group %[1]s %[2]s; add the rule: az network nsg rule create -g '%[3]s' "+
		"--nsg-name %[1]s -n roboconf-%[4]d --priority %[4]d --direction %[5]s --protocol '%[6]s' "+
		"--%[7]s-address-prefixes %[8]s --destination-port-ranges '%[9]s'",
		stringOf(group.Name), problem, in, priority, direction, protocol, side, strings.Join(peers, " "), ports)
}
