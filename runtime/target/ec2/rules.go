package ec2

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/runtime/target/cloud"
)

// sctpProtocol is the number by which EC2 names SCTP. Rules for it have no ports (API reference, IpPermission).
const sctpProtocol = "132"

// toSupportedRule converts a rule to a form that EC2 supports. A rule for SCTP loses its ports.
func toSupportedRule(r cloud.Rule) cloud.Rule {
	if r.Protocol == "sctp" {
		return cloud.Rule{Protocol: sctpProtocol, Source: r.Source}
	}
	return r
}

// outsideRules returns the rules that open a firewall to its sources.
func outsideRules(f cloud.Firewall) (all []cloud.Rule) {
	for _, r := range f.Rules() {
		if !slices.Contains(all, toSupportedRule(r)) {
			all = append(all, toSupportedRule(r))
		}
	}
	return all
}

// rulesOf returns one rule for each source in the permissions.
func rulesOf(permissions []types.IpPermission) []cloud.Rule {
	var all []cloud.Rule
	for _, p := range permissions {
		add := func(source *string) {
			r := cloud.Rule{
				Protocol: aws.ToString(p.IpProtocol),
				Source:   aws.ToString(source),
				First:    aws.ToInt32(p.FromPort),
				Last:     aws.ToInt32(p.ToPort),
			}

			if !hasPorts(r) {
				r.First = 0
				r.Last = 0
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

func hasPorts(r cloud.Rule) bool {
	return slices.Contains([]string{"tcp", "udp", "icmp", "icmpv6"}, r.Protocol)
}

// permissionsOf converts firewall rules into EC2 permissions, one for each rule. The source of a rule is a security
// group, a prefix list, or an IPv6 or IPv4 range.
func permissionsOf(rules []cloud.Rule) []types.IpPermission {
	var all []types.IpPermission
	for _, r := range rules {
		p := types.IpPermission{IpProtocol: &r.Protocol}
		if hasPorts(r) {
			p.FromPort = &r.First
			p.ToPort = &r.Last
		}

		switch {
		case strings.HasPrefix(r.Source, "sg-"):
			p.UserIdGroupPairs = []types.UserIdGroupPair{{GroupId: &r.Source}}
		case strings.HasPrefix(r.Source, "pl-"):
			p.PrefixListIds = []types.PrefixListId{{PrefixListId: &r.Source}}
		case strings.Contains(r.Source, ":"):
			p.Ipv6Ranges = []types.Ipv6Range{{CidrIpv6: &r.Source}}
		default:
			p.IpRanges = []types.IpRange{{CidrIp: &r.Source}}
		}

		all = append(all, p)
	}

	return all
}

// subtractRules returns the rules that are not in others.
func subtractRules(rules, others []cloud.Rule) []cloud.Rule {
	return slices.DeleteFunc(slices.Clone(rules), func(r cloud.Rule) bool { return slices.Contains(others, r) })
}

// ruleCommand returns the aws command that adds the rule to a group.
func ruleCommand(r cloud.Rule, region, group string) string {
	text := fmt.Sprintf("aws ec2 authorize-security-group-ingress --region %s --group-id %s --protocol ", region, group)
	switch {
	case r.Protocol == cloud.AllProtocols:
		text += "all"
	case hasPorts(r):
		text += fmt.Sprintf("%s --port %d", r.Protocol, r.First)
	default:
		return strings.TrimSuffix(text, "--protocol ") +
			fmt.Sprintf("--ip-permissions 'IpProtocol=%s,IpRanges=[{CidrIp=%s}]'", r.Protocol, r.Source)
	}

	if strings.HasPrefix(r.Source, "sg-") {
		return text + " --source-group " + r.Source
	}

	return text + " --cidr " + r.Source
}
