package ec2

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/runtime/target/cloud"
)

// The protocols that rules name by a number. They have no ports (API reference, IpPermission).
const (
	allProtocols = "-1"
	sctp         = "132"
)

// rule lets one source in.
type rule struct {
	protocol    string
	first, last int32  // the ports; 0 for a protocol without them
	source      string // a network, or the id of a group or of a prefix list
}

func portRule(p cloud.Port, source string) rule {
	if p.Protocol == "sctp" {
		return rule{protocol: sctp, source: source}
	}
	return rule{p.Protocol, int32(p.Number), int32(p.Number), source}
}

// outsideRules returns the rules that open a firewall to its sources.
func outsideRules(f cloud.Firewall) []rule {
	var all []rule
	for _, p := range f.Open() {
		for _, from := range f.Allow {
			if r := portRule(p, from.String()); !slices.Contains(all, r) {
				all = append(all, r)
			}
		}
	}
	return all
}

// rulesOf returns one rule for each source of some permissions.
func rulesOf(permissions []types.IpPermission) []rule {
	var all []rule
	for _, p := range permissions {
		add := func(source *string) {
			r := rule{aws.ToString(p.IpProtocol), aws.ToInt32(p.FromPort), aws.ToInt32(p.ToPort), aws.ToString(source)}
			if !r.hasPorts() {
				r.first, r.last = 0, 0
			}
			all = append(all, r)
		}
		for _, from := range p.IpRanges {
			add(from.CidrIp)
		}
		for _, from := range p.Ipv6Ranges {
			add(from.CidrIpv6)
		}
		for _, from := range p.UserIdGroupPairs {
			add(from.GroupId)
		}
		for _, from := range p.PrefixListIds {
			add(from.PrefixListId)
		}
	}
	return all
}

func (r rule) hasPorts() bool {
	return slices.Contains([]string{"tcp", "udp", "icmp", "icmpv6"}, r.protocol)
}

func permissionsOf(rules []rule) []types.IpPermission {
	var all []types.IpPermission
	for _, r := range rules {
		p := types.IpPermission{IpProtocol: &r.protocol}
		if r.hasPorts() {
			p.FromPort, p.ToPort = &r.first, &r.last
		}
		switch {
		case strings.HasPrefix(r.source, "sg-"):
			p.UserIdGroupPairs = []types.UserIdGroupPair{{GroupId: &r.source}}
		case strings.HasPrefix(r.source, "pl-"):
			p.PrefixListIds = []types.PrefixListId{{PrefixListId: &r.source}}
		case strings.Contains(r.source, ":"):
			p.Ipv6Ranges = []types.Ipv6Range{{CidrIpv6: &r.source}}
		default:
			p.IpRanges = []types.IpRange{{CidrIp: &r.source}}
		}
		all = append(all, p)
	}
	return all
}

// without returns the rules that are not among others.
func without(rules, others []rule) []rule {
	return slices.DeleteFunc(slices.Clone(rules), func(r rule) bool { return slices.Contains(others, r) })
}

// opens reports whether r opens the ports of another rule, to whatever source.
func (r rule) opens(other rule) bool {
	return r.protocol == allProtocols || r.protocol == other.protocol && r.first <= other.first && other.last <= r.last
}

// covers reports whether r lets in all that another rule does.
func (r rule) covers(other rule) bool {
	outer, errOuter := netip.ParsePrefix(r.source)
	inner, errInner := netip.ParsePrefix(other.source)
	contains := errOuter == nil && errInner == nil && outer.Bits() <= inner.Bits() && outer.Contains(inner.Addr())
	return r.opens(other) && (contains || r.source == other.source)
}

// command returns the command of Amazon's own tool that adds the rule to a group.
func (r rule) command(region, group string) string {
	text := fmt.Sprintf("aws ec2 authorize-security-group-ingress --region %s --group-id %s --protocol ", region, group)
	switch {
	case r.protocol == allProtocols:
		text += "all"
	case r.hasPorts():
		text += fmt.Sprintf("%s --port %d", r.protocol, r.first)
	default:
		return strings.TrimSuffix(text, "--protocol ") +
			fmt.Sprintf("--ip-permissions 'IpProtocol=%s,IpRanges=[{CidrIp=%s}]'", r.protocol, r.source)
	}
	if strings.HasPrefix(r.source, "sg-") {
		return text + " --source-group " + r.source
	}
	return text + " --cidr " + r.source
}
