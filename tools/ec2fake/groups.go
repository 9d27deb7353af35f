package main

import (
	"cmp"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"
)

// securityGroup is an EC2 security group. Only its rules for incoming connections are stored.
type securityGroup struct {
	id, name, vpc string
	tags          []tag
	rules         []ingressRule
	createdAt     time.Time // zero for the groups that every account starts with
}

// ingressRule allows connections from a network (cidr) or from the members of a security group (group).
type ingressRule struct {
	protocol         string
	fromPort, toPort int
	cidr, group      string
}

// maxRulesPerGroup is the default quota of rules in a security group (VPC user guide, "Amazon VPC quotas").
const maxRulesPerGroup = 60

// initialGroups returns the security groups that every account starts with: the default group of each VPC, which admits
// its own members, and one group that stands for a group of the user.
func initialGroups() []*securityGroup {
	return []*securityGroup{
		{id: "sg-1", name: "default", vpc: defaultVPC, rules: []ingressRule{{protocol: "-1", group: "sg-1"}}},
		{id: "sg-2", name: "web", vpc: defaultVPC, rules: []ingressRule{{"tcp", 80, 80, "0.0.0.0/0", ""}}},
		{id: "sg-3", name: "default", vpc: otherVPC, rules: []ingressRule{{protocol: "-1", group: "sg-3"}}},
	}
}

// findGroup returns the security group with an ID, or an API error if it does not exist or is not visible yet.
func (a *account) findGroup(id string) (*securityGroup, error) {
	for _, g := range a.groups {
		if g.id == id && a.isVisible(g.createdAt) {
			return g, nil
		}
	}
	return nil, badRequest("InvalidGroup.NotFound", "The security group '%s' does not exist", id)
}

// findGroupByName returns the security group with a name in a VPC, ignoring case, or nil if there is no such group.
func (a *account) findGroupByName(vpc, name string) *securityGroup {
	for _, g := range a.groups {
		if g.vpc == vpc && strings.EqualFold(g.name, name) {
			return g
		}
	}
	return nil
}

// groupTextPattern matches valid names and descriptions of security groups (API reference, CreateSecurityGroup).
var groupTextPattern = regexp.MustCompile(`^[a-zA-Z0-9 ._:/()#,@\[\]+=&;{}!$*-]{1,255}$`)

type createSecurityGroupRequest struct {
	taggedRequest
	GroupName, Description, VpcID string
	DryRun                        bool
}

// createSecurityGroup adds a security group without rules to the requested VPC, or else to the default VPC. It refuses
// an unknown VPC, an invalid name or description, and a duplicate name.
func (a *account) createSecurityGroup(in createSecurityGroupRequest) (object, error) {
	vpc := cmp.Or(in.VpcID, defaultVPC)
	switch {
	case in.VpcID == "" && a.NoDefaultVPC:
		return nil, errNoDefaultVPC
	case !slices.Contains(a.vpcs(), vpc):
		return nil, badRequest("InvalidVpcID.NotFound", "The vpc ID '%s' does not exist", vpc)
	case !groupTextPattern.MatchString(in.GroupName), !groupTextPattern.MatchString(in.Description),
		strings.HasPrefix(in.GroupName, "sg-"):
		return nil, badRequest("InvalidParameterValue", "Invalid security group name or description")
	case in.DryRun:
		return nil, errDryRun
	case a.findGroupByName(vpc, in.GroupName) != nil:
		return nil, badRequest("InvalidGroup.Duplicate",
			"The security group '%s' already exists for VPC '%s'", in.GroupName, vpc)
	}

	g := &securityGroup{
		id:        a.newID("sg"),
		name:      in.GroupName,
		vpc:       vpc,
		tags:      in.tagsFor("security-group"),
		createdAt: time.Now(),
	}
	a.groups = append(a.groups, g)
	return object{"GroupId": g.id, "Tags": describeTags(g.tags)}, nil
}

// deleteSecurityGroup deletes a group, unless it is a default group, or an instance or another group still refers to
// it.
func (a *account) deleteSecurityGroup(in struct{ GroupID string }) (object, error) {
	g, err := a.findGroup(in.GroupID)
	if err != nil {
		return nil, err
	}

	// The network interface of an instance outlives the instance for a moment.
	member := func(i *instance) bool {
		return slices.Contains(i.groups, g) &&
			(a.instanceState(i) != "terminated" || !a.isVisible(i.terminatedAt.Add(milliseconds(a.Shutdown))))
	}
	refers := func(o *securityGroup) bool {
		return o != g && slices.ContainsFunc(o.rules, func(r ingressRule) bool { return r.group == g.id })
	}
	switch {
	case g.name == "default":
		return nil, badRequest("CannotDelete",
			"the specified group: %q name: \"default\" cannot be deleted by a user", g.id)
	case slices.ContainsFunc(a.instances, member), slices.ContainsFunc(a.groups, refers):
		return nil, badRequest("DependencyViolation", "resource %s has a dependent object", g.id)
	}

	a.groups = slices.DeleteFunc(a.groups, func(o *securityGroup) bool { return o == g })
	return nil, nil
}

// ingressRequest is a request to add rules to a security group or to remove rules from it.
type ingressRequest struct {
	GroupID       string
	IPPermissions []struct {
		IPProtocol       string
		FromPort, ToPort *int
		IPRanges         []struct{ CidrIP string }
		UserIDGroupPairs []struct{ GroupID string }
	}
}

// parseIngress validates a request, and returns the security group and the rules that it names. Only TCP, UDP and ICMP
// have ports.
func (a *account) parseIngress(in ingressRequest) (*securityGroup, []ingressRule, error) {
	var all []ingressRule
	for _, p := range in.IPPermissions {
		r := ingressRule{protocol: p.IPProtocol}
		switch {
		case slices.Contains([]string{"tcp", "udp", "icmp"}, r.protocol) && p.FromPort != nil && p.ToPort != nil:
			r.fromPort = *p.FromPort
			r.toPort = *p.ToPort
		case r.protocol != "-1" && r.protocol != "132":
			return nil, nil, badRequest("InvalidParameterValue",
				"Invalid value '%s' for IP protocol, or no ports", r.protocol)
		}

		for _, from := range p.IPRanges {
			if network, err := netip.ParsePrefix(from.CidrIP); err != nil || !network.Addr().Is4() {
				return nil, nil, badRequest("InvalidParameterValue", "CIDR block %s is malformed", from.CidrIP)
			}
			all = append(all, ingressRule{r.protocol, r.fromPort, r.toPort, from.CidrIP, ""})
		}

		for _, from := range p.UserIDGroupPairs {
			if _, err := a.findGroup(from.GroupID); err != nil {
				return nil, nil, err
			}
			all = append(all, ingressRule{r.protocol, r.fromPort, r.toPort, "", from.GroupID})
		}
	}

	if all == nil {
		return nil, nil, badRequest("MissingParameter", "The request must contain the parameter ipPermissions")
	}

	g, err := a.findGroup(in.GroupID)
	return g, all, err
}

// authorizeIngress adds rules to a security group. If one rule is refused, it adds none.
func (a *account) authorizeIngress(in ingressRequest) (object, error) {
	g, rules, err := a.parseIngress(in)
	if err != nil {
		return nil, err
	}

	all := slices.Clone(g.rules)
	for _, r := range rules {
		if slices.Contains(all, r) {
			return nil, badRequest("InvalidPermission.Duplicate", "the specified rule \"%v\" already exists", r)
		}
		all = append(all, r)
	}

	if len(all) > maxRulesPerGroup {
		return nil, badRequest("RulesPerSecurityGroupLimitExceeded", "The maximum number of rules has been reached.")
	}

	g.rules = all
	return object{"Return": true}, nil
}

// revokeIngress removes rules from a security group. If one rule does not exist, it removes none.
func (a *account) revokeIngress(in ingressRequest) (object, error) {
	g, rules, err := a.parseIngress(in)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(rules, func(r ingressRule) bool { return !slices.Contains(g.rules, r) }) {
		return nil, badRequest("InvalidPermission.NotFound",
			"The specified rule does not exist in this security group.")
	}

	g.rules = slices.DeleteFunc(g.rules, func(r ingressRule) bool { return slices.Contains(rules, r) })
	return object{"Return": true}, nil
}

// describe returns the group as it appears in a response.
func (g *securityGroup) describe() object {
	var all []object
	for _, r := range g.rules {
		o := object{"IpProtocol": r.protocol, "IpRanges": []object{{"CidrIp": r.cidr}}}
		if r.group != "" {
			o["IpRanges"] = nil
			o["UserIdGroupPairs"] = []object{{"GroupId": r.group, "UserId": customerAccountID}}
		}

		if r.toPort != 0 {
			o["FromPort"] = r.fromPort
			o["ToPort"] = r.toPort
		}

		all = append(all, o)
	}

	return object{
		"GroupId": g.id, "GroupName": g.name, "VpcId": g.vpc, "Tags": describeTags(g.tags), "IpPermissions": all,
		"IpPermissionsEgress": []object{{"IpProtocol": "-1", "IpRanges": []object{{"CidrIp": "0.0.0.0/0"}}}},
	}
}

func (a *account) describeSecurityGroups(in listRequest) (object, error) {
	var all []object
	for _, g := range a.groups {
		matches, err := in.matchFilters(g.tags,
			filterValues(map[string]string{"group-name": g.name, "group-id": g.id, "vpc-id": g.vpc}))
		if err != nil {
			return nil, err
		}

		if (matches || a.Unfiltered) && a.isVisible(g.createdAt) && slices.Contains(a.vpcs(), g.vpc) {
			all = append(all, g.describe())
		}
	}

	all, next, err := a.paginate(in, all)
	return object{"SecurityGroups": all, "NextToken": next}, err
}

// applyFirewalls passes the rules of its security groups to the machine of each instance that is pending or running.
func (a *account) applyFirewalls() {
	for _, i := range a.instances {
		if !a.isAlive(i) {
			continue
		}

		var all []guestRule
		for _, g := range i.groups {
			for _, r := range g.rules {
				protocol := strings.NewReplacer("-1", "", "132", "sctp").Replace(r.protocol)
				for _, from := range a.sourceNetworks(r) {
					all = append(all, guestRule{from, protocol, max(r.fromPort, 0), max(r.toPort, 0)})
				}
			}
		}

		i.machine.setFirewall(all)
	}
}

// sourceNetworks returns the networks from which a rule allows connections. A security group stands for the private
// addresses of its members.
func (a *account) sourceNetworks(r ingressRule) []string {
	if r.cidr != "" {
		return []string{r.cidr}
	}

	var all []string
	for _, i := range a.instances {
		private, _ := i.machine.addresses()
		if private != "" && i.terminatedAt.IsZero() &&
			slices.ContainsFunc(i.groups, func(g *securityGroup) bool { return g.id == r.group }) {
			all = append(all, private+"/32")
		}
	}

	return all
}
