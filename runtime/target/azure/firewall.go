package azure

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/network/armnetwork/v7"

	"github.com/roboconf/workbench/runtime/target/cloud"
)

// tagDestroying marks the security group of a machine that Destroy is removing. No delete option removes a group, so
// the machine counts as existing for as long as a group with this tag exists. If the group lacks the tag, a machine
// that a user deleted counts as absent.
const tagDestroying = "rbc.ending"

// ownsFirewall reports whether each machine gets a security group of its own. Without a public address it needs none,
// because only its network reaches it.
func (s settings) ownsFirewall() bool { return s.firewall.SSH && s.public && s.securityGroup == "" }

// securityGroupID returns the id of the security group that the card gets, or nil for none.
func (az session) securityGroupID() *string {
	if az.ownsFirewall() {
		return to.Ptr(az.resourceID(typeSecurityGroup, az.name))
	}
	return az.resolveID(typeSecurityGroup, az.securityGroup)
}

// rulesFor returns the rules that open the ports of a firewall. The default rules of every group allow the machines of
// the network, and nothing else (Azure, "Network security groups"). Rules cannot name SCTP.
func rulesFor(f cloud.Firewall) []*armnetwork.SecurityRule {
	var sources []*string
	for _, p := range f.Allow { // overlapping sources are refused: OverlappingSubnetsNotPermittedInSecurityRule
		if !slices.ContainsFunc(f.Allow, func(wider netip.Prefix) bool {
			return wider != p &&
				cloud.Contains(wider, p)
		}) {
			sources = append(sources, to.Ptr(p.String()))
		}
	}

	rules := []*armnetwork.SecurityRule{}

	protocols := []armnetwork.SecurityRuleProtocol{
		armnetwork.SecurityRuleProtocolTCP,
		armnetwork.SecurityRuleProtocolUDP,
	}

	for i, protocol := range protocols {
		var ports []*string
		for _, p := range f.Open() {
			if equalFold(&protocol, p.Protocol) {
				ports = append(ports, to.Ptr(strconv.Itoa(int(p.Number))))
			}
		}

		if ports == nil {
			continue
		}

		rules = append(rules, &armnetwork.SecurityRule{
			Name: to.Ptr("rbc-" + strings.ToLower(string(protocol))),
			Properties: &armnetwork.SecurityRulePropertiesFormat{
				Priority:                 to.Ptr(int32(1000 + i)),
				Direction:                to.Ptr(armnetwork.SecurityRuleDirectionInbound),
				Access:                   to.Ptr(armnetwork.SecurityRuleAccessAllow),
				Protocol:                 &protocol,
				SourceAddressPrefixes:    sources,
				SourcePortRange:          to.Ptr("*"),
				DestinationAddressPrefix: to.Ptr("*"),
				DestinationPortRanges:    ports,
			},
		})
	}

	return rules
}

// fieldValues returns the values of a rule's field that has a singular and a plural form.
func fieldValues(one *string, many []*string) (list []string) {
	for _, v := range append([]*string{one}, many...) {
		if stringOf(v) != "" {
			list = append(list, *v)
		}
	}
	slices.Sort(list)
	return list
}

// rulesOf returns the rules of a group, without the default ones.
func rulesOf(group *armnetwork.SecurityGroup) []*armnetwork.SecurityRule {
	if group.Properties == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(group.Properties.SecurityRules), func(r *armnetwork.SecurityRule) bool {
		return r == nil || r.Properties == nil || r.Properties.Priority == nil
	})
}

// describeRules formats rules in one line. Equal rules give equal lines.
func describeRules(rules []*armnetwork.SecurityRule) string {
	var lines []string
	for _, r := range rules {
		p := r.Properties
		lines = append(lines, strings.ToLower(fmt.Sprintf("%s %s %s %s from %s",
			stringOf(p.Access), stringOf(p.Direction), stringOf(p.Protocol),
			strings.Join(fieldValues(p.DestinationPortRange, p.DestinationPortRanges), ","),
			strings.Join(fieldValues(p.SourceAddressPrefix, p.SourceAddressPrefixes), ","))))
	}

	slices.Sort(lines)
	return strings.Join(lines, "; ")
}

// putFirewall creates the security group of the machine, or replaces all its rules. It keeps foreign tags.
func (az session) putFirewall(ctx context.Context, old *armnetwork.SecurityGroup) error {
	tags := az.tags()
	if old != nil {
		tags = withTags(old.Tags, az.spec.Labels())
	}

	group := armnetwork.SecurityGroup{
		Location:   &az.location,
		Tags:       tags,
		Properties: &armnetwork.SecurityGroupPropertiesFormat{SecurityRules: rulesFor(az.firewall)},
	}

	return dropPoller(az.network.NewSecurityGroupsClient().BeginCreateOrUpdate(ctx, az.group, az.name, group, nil))
}

// withTags returns tags with the entries of more added or replaced.
func withTags(tags map[string]*string, more map[string]string) map[string]*string {
	all := toLabels(tags)
	maps.Copy(all, more)
	return toTags(all)
}

// firewallState returns the provisioning state of the security group, or "" if there is none.
func (p machineResources) firewallState() string {
	if p.firewall == nil || p.firewall.Properties == nil {
		return ""
	}
	return stringOf(p.firewall.Properties.ProvisioningState)
}

// hasStaleRules reports whether the machine has its own security group, with rules that do not match its properties.
func (az session) hasStaleRules(p machineResources) bool {
	return az.ownsFirewall() && p.firewall != nil &&
		describeRules(rulesOf(p.firewall)) != describeRules(rulesFor(az.firewall))
}

// markDestroying adds tagDestroying to the security group, if there is one.
func (az session) markDestroying(ctx context.Context, group *armnetwork.SecurityGroup) error {
	if group == nil || group.Tags[tagDestroying] != nil {
		return nil
	}

	tags := armnetwork.TagsObject{Tags: withTags(group.Tags, map[string]string{tagDestroying: "true"})}
	_, err := az.network.NewSecurityGroupsClient().UpdateTags(ctx, az.group, az.name, tags, nil)
	return err
}
