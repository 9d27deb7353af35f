package azure

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/network/armnetwork/v7"

	"github.com/roboconf/workbench/runtime/target/cloud"
)

// flow describes connections of new machines.
type flow struct {
	outbound    bool
	subnet      netip.Prefix // the subnet of the machines
	peer        netip.Prefix // the other end
	inside      bool         // the peer is in the network, or in one that is connected to it
	protocol    string       // "" for all
	first, last int          // the ports
}

// extent is how much of a flow a rule matches, or a group allows.
type extent int

const (
	extentNone extent = iota
	extentSome
	extentAll
)

// verdict is what a security group does to a flow.
type verdict struct {
	allowed extent
	denial  *armnetwork.SecurityRule // the first rule that denies part of the flow; nil if only a default rule does
}

// evaluateGroup applies the rules of a group to a flow as Azure does: in priority order, where the first match decides.
// The default rules come last, and allow outbound flows and flows inside the network (Azure, "Network security
// groups").
func evaluateGroup(group *armnetwork.SecurityGroup, f flow) (v verdict) {
	rules := rulesOf(group)
	slices.SortFunc(rules, func(a, b *armnetwork.SecurityRule) int {
		return cmp.Compare(*a.Properties.Priority, *b.Properties.Priority)
	})

	rest := f.outbound || f.inside // whether the default rules allow the flow
	for _, r := range rules {
		matched := f.matchRule(r.Properties)
		allows := equalFold(r.Properties.Access, "Allow")
		if matched != extentNone && allows {
			v.allowed = extentSome
		} else if matched != extentNone {
			v.denial = cmp.Or(v.denial, r)
		}

		if matched == extentAll {
			rest = allows
			break
		}
	}

	if rest && v.denial == nil {
		v.allowed = extentAll
	} else if rest {
		v.allowed = extentSome
	}

	return v
}

// matchRule returns how much of the flow a rule matches.
func (f flow) matchRule(r *armnetwork.SecurityRulePropertiesFormat) extent {
	local := fieldValues(r.DestinationAddressPrefix, r.DestinationAddressPrefixes)
	remote := fieldValues(r.SourceAddressPrefix, r.SourceAddressPrefixes)
	if f.outbound {
		local, remote = remote, local
	}

	protocol := extentNone
	switch {
	case equalFold(r.Direction, "Outbound") != f.outbound:
	case equalFold(r.Protocol, "*"), equalFold(r.Protocol, f.protocol):
		protocol = extentAll
	case f.protocol == "" && (equalFold(r.Protocol, "tcp") || equalFold(r.Protocol, "udp")):
		protocol = extentSome
	}

	return min(protocol, matchAddresses(local, f.subnet, true), matchAddresses(remote, f.peer, f.inside),
		matchPorts(fieldValues(r.DestinationPortRange, r.DestinationPortRanges), f.first, f.last))
}

// matchAddresses returns how much of a network the addresses of a rule match. Tags that it does not know stand for
// services.
func matchAddresses(list []string, network netip.Prefix, inside bool) (maximum extent) {
	for _, item := range list {
		p, err := netip.ParsePrefix(item)
		if err != nil {
			p, _ = netip.ParsePrefix(item + "/32") // a tag overlaps nothing
		}

		switch {
		case item == "*", equalFold(&item, "VirtualNetwork") && inside,
			equalFold(&item, "Internet") && !inside, cloud.Contains(p, network):
			return extentAll
		case p.Overlaps(network) && (inside || network.Bits() > 0 || !p.Addr().IsPrivate()):
			maximum = extentSome
		}
	}

	return maximum
}

// matchPorts returns how much of the port range from first to last the ports of a rule match.
func matchPorts(list []string, first, last int) (maximum extent) {
	for _, item := range list {
		from, to, _ := strings.Cut(item, "-")
		low, _ := strconv.Atoi(from) // Azure has checked the numbers
		high, _ := strconv.Atoi(cmp.Or(to, from))
		switch {
		case item == "*", low <= first && last <= high:
			return extentAll
		case low <= last && first <= high:
			maximum = extentSome
		}
	}

	return maximum
}

// freePriority returns the priority for a new rule that comes before the denial of a verdict.
func (v verdict) freePriority(group *armnetwork.SecurityGroup) int32 {
	const lowest, highest = 100, 4096
	priority := int32(highest)
	if v.denial != nil {
		priority = *v.denial.Properties.Priority - 1
	}

	taken := func(r *armnetwork.SecurityRule) bool { return *r.Properties.Priority == priority }
	for priority > lowest && slices.ContainsFunc(rulesOf(group), taken) {
		priority--
	}

	return max(priority, lowest)
}
