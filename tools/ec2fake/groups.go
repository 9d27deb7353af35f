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
type group struct {
	id, name, vpc string
	tags          []tag
	rules         []rule
	made          time.Time // zero for the groups that every account starts with
}

// ingressRule allows connections from a network (cidr) or from the members of a security group (group).
type rule struct {
	protocol    string
	first, last int
	cidr, group string
}

// maxRulesPerGroup is the default quota of rules in a security group (VPC user guide, "Amazon VPC quotas").
const rulesLimit = 60

// initialGroups returns the security groups that every account starts with: the default group of each VPC, which admits
// its own members, and one group that stands for a group of the user.
func firstGroups() []*group {
	return []*group{
		{id: "sg-1", name: "default", vpc: defaultVPC, rules: []rule{{protocol: "-1", group: "sg-1"}}},
		{id: "sg-2", name: "web", vpc: defaultVPC, rules: []rule{{"tcp", 80, 80, "0.0.0.0/0", ""}}},
		{id: "sg-3", name: "default", vpc: otherVPC, rules: []rule{{protocol: "-1", group: "sg-3"}}},
	}
}

// findGroup returns the security group with an ID, or an API error if it does not exist or is not visible yet.
func (a *account) group(id string) (*group, error) {
	for _, g := range a.groups {
		if g.id == id && a.seen(g.made) {
			return g, nil
		}
	}
	return nil, refuse("InvalidGroup.NotFound", "The security group '%s' does not exist", id)
}

// findGroupByName returns the security group with a name in a VPC, ignoring case, or nil if there is no such group.
func (a *account) groupNamed(vpc, name string) *group {
	for _, g := range a.groups {
		if g.vpc == vpc && strings.EqualFold(g.name, name) {
			return g
		}
	}
	return nil
}

// groupTextPattern matches valid names and descriptions of security groups (API reference, CreateSecurityGroup).
var groupText = regexp.MustCompile(`^[a-zA-Z0-9 ._:/()#,@\[\]+=&;{}!$*-]{1,255}$`)

type createSecurityGroup struct {
	labelled
	GroupName, Description, VpcID string
	DryRun                        bool
}

func (a *account) createSecurityGroup(in createSecurityGroup) (object, error) {
	vpc := cmp.Or(in.VpcID, defaultVPC)
	switch {
	case in.VpcID == "" && a.NoDefaultVPC:
		return nil, errNoDefaultVPC
	case !slices.Contains(a.vpcs(), vpc):
		return nil, refuse("InvalidVpcID.NotFound", "The vpc ID '%s' does not exist", vpc)
	case !groupText.MatchString(in.GroupName), !groupText.MatchString(in.Description),
		strings.HasPrefix(in.GroupName, "sg-"):
		return nil, refuse("InvalidParameterValue", "Invalid security group name or description")
	case in.DryRun:
		return nil, errDryRun
	case a.groupNamed(vpc, in.GroupName) != nil:
		return nil, refuse("InvalidGroup.Duplicate",
			"The security group '%s' already exists for VPC '%s'", in.GroupName, vpc)
	}

	g := &group{id: a.id("sg"), name: in.GroupName, vpc: vpc, tags: in.of("security-group"), made: time.Now()}
	a.groups = append(a.groups, g)
	return object{"GroupId": g.id, "Tags": tags(g.tags)}, nil
}

// deleteSecurityGroup deletes a group, unless it is a default group, or an instance or another group still refers to
// it.
func (a *account) deleteSecurityGroup(in struct{ GroupID string }) (object, error) {
	g, err := a.group(in.GroupID)
	if err != nil {
		return nil, err
	}

	// The network interface of an instance outlives the instance for a moment.
	member := func(i *instance) bool {
		return slices.Contains(i.groups, g) && (a.state(i) != "terminated" || !a.seen(i.ended.Add(ms(a.Shutdown))))
	}
	refers := func(o *group) bool {
		return o != g && slices.ContainsFunc(o.rules, func(r rule) bool { return r.group == g.id })
	}
	switch {
	case g.name == "default":
		return nil, refuse("CannotDelete",
			"the specified group: %q name: \"default\" cannot be deleted by a user", g.id)
	case slices.ContainsFunc(a.instances, member), slices.ContainsFunc(a.groups, refers):
		return nil, refuse("DependencyViolation", "resource %s has a dependent object", g.id)
	}

	a.groups = slices.DeleteFunc(a.groups, func(o *group) bool { return o == g })
	return nil, nil
}

// ingressRequest is a request to add rules to a security group or to remove rules from it.
type ingress struct {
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
func (a *account) rulesOf(in ingress) (*group, []rule, error) {
	var all []rule
	for _, p := range in.IPPermissions {
		r := rule{protocol: p.IPProtocol}
		switch {
		case slices.Contains([]string{"tcp", "udp", "icmp"}, r.protocol) && p.FromPort != nil && p.ToPort != nil:
			r.first = *p.FromPort
			r.last = *p.ToPort
		case r.protocol != "-1" && r.protocol != "132":
			return nil, nil, refuse("InvalidParameterValue",
				"Invalid value '%s' for IP protocol, or no ports", r.protocol)
		}

		for _, from := range p.IPRanges {
			if network, err := netip.ParsePrefix(from.CidrIP); err != nil || !network.Addr().Is4() {
				return nil, nil, refuse("InvalidParameterValue", "CIDR block %s is malformed", from.CidrIP)
			}
			all = append(all, rule{r.protocol, r.first, r.last, from.CidrIP, ""})
		}

		for _, from := range p.UserIDGroupPairs {
			if _, err := a.group(from.GroupID); err != nil {
				return nil, nil, err
			}
			all = append(all, rule{r.protocol, r.first, r.last, "", from.GroupID})
		}
	}

	if all == nil {
		return nil, nil, refuse("MissingParameter", "The request must contain the parameter ipPermissions")
	}

	g, err := a.group(in.GroupID)
	return g, all, err
}

// authorizeIngress adds rules to a security group. If one rule is refused, it adds none.
func (a *account) authorizeIngress(in ingress) (object, error) {
	g, rules, err := a.rulesOf(in)
	if err != nil {
		return nil, err
	}

	all := slices.Clone(g.rules)
	for _, r := range rules {
		if slices.Contains(all, r) {
			return nil, refuse("InvalidPermission.Duplicate", "the specified rule \"%v\" already exists", r)
		}
		all = append(all, r)
	}

	if len(all) > rulesLimit {
		return nil, refuse("RulesPerSecurityGroupLimitExceeded", "The maximum number of rules has been reached.")
	}

	g.rules = all
	return object{"Return": true}, nil
}

// revokeIngress removes rules from a security group. If one rule does not exist, it removes none.
func (a *account) revokeIngress(in ingress) (object, error) {
	g, rules, err := a.rulesOf(in)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(rules, func(r rule) bool { return !slices.Contains(g.rules, r) }) {
		return nil, refuse("InvalidPermission.NotFound", "The specified rule does not exist in this security group.")
	}

	g.rules = slices.DeleteFunc(g.rules, func(r rule) bool { return slices.Contains(rules, r) })
	return object{"Return": true}, nil
}

// describe returns the group as it appears in a response.
func (g *group) describe() object {
	var all []object
	for _, r := range g.rules {
		o := object{"IpProtocol": r.protocol, "IpRanges": []object{{"CidrIp": r.cidr}}}
		if r.group != "" {
			o["IpRanges"] = nil
			o["UserIdGroupPairs"] = []object{{"GroupId": r.group, "UserId": owner}}
		}

		if r.last != 0 {
			o["FromPort"] = r.first
			o["ToPort"] = r.last
		}

		all = append(all, o)
	}

	return object{
		"GroupId": g.id, "GroupName": g.name, "VpcId": g.vpc, "Tags": tags(g.tags), "IpPermissions": all,
		"IpPermissionsEgress": []object{{"IpProtocol": "-1", "IpRanges": []object{{"CidrIp": "0.0.0.0/0"}}}},
	}
}

func (a *account) describeSecurityGroups(in query) (object, error) {
	var all []object
	for _, g := range a.groups {
		fits, err := in.match(g.tags, known(map[string]string{"group-name": g.name, "group-id": g.id, "vpc-id": g.vpc}))
		if err != nil {
			return nil, err
		}

		if (fits || a.Unfiltered) && a.seen(g.made) && slices.Contains(a.vpcs(), g.vpc) {
			all = append(all, g.describe())
		}
	}

	all, next, err := a.page(in, all)
	return object{"SecurityGroups": all, "NextToken": next}, err
}

// applyFirewalls passes the rules of its security groups to the machine of each instance that is pending or running.
func (a *account) enforce() {
	for _, i := range a.instances {
		if !a.alive(i) {
			continue
		}

		var all []guestRule
		for _, g := range i.groups {
			for _, r := range g.rules {
				protocol := strings.NewReplacer("-1", "", "132", "sctp").Replace(r.protocol)
				for _, from := range a.sources(r) {
					all = append(all, guestRule{from, protocol, max(r.first, 0), max(r.last, 0)})
				}
			}
		}

		i.run.admit(all)
	}
}

// sourceNetworks returns the networks from which a rule allows connections. A security group stands for the private
// addresses of its members.
func (a *account) sources(r rule) []string {
	if r.cidr != "" {
		return []string{r.cidr}
	}

	var all []string
	for _, i := range a.instances {
		private, _ := i.run.addresses()
		if private != "" && i.ended.IsZero() &&
			slices.ContainsFunc(i.groups, func(g *group) bool { return g.id == r.group }) {
			all = append(all, private+"/32")
		}
	}

	return all
}
