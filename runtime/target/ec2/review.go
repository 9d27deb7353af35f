package ec2

import (
	"context"
	"errors"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// review collects the findings about the network of a machine.
type review struct {
	target.Review
	settings
	firewall      cloud.Firewall
	machineSubnet types.Subnet
}

func (r *review) warn(format i18n.Text, args ...any) {
	r.Cautions = append(r.Cautions, i18n.Textf(format, args...))
}

func (r *review) block(format i18n.Text, args ...any) {
	r.Refusals = append(r.Refusals, i18n.Textf(format, args...))
}

// Review checks the subnet, the routes and the security groups that a new machine would get. It reads neither network
// ACLs nor launch templates.
func (h *Handler) Review(ctx context.Context, s target.Spec) (target.Review, error) {
	c, err := h.openRetryingSession(ctx, "check the network", s)
	if err != nil || (c.template != "" && !c.overSSH && c.subnet == "") {
		return target.Review{}, err
	}

	r := &review{settings: c.settings}
	err = c.reviewNetwork(ctx, r)
	if failed := (*target.Error)(nil); errors.As(c.classifyError(err), &failed) && failed.Class == target.NotFound {
		r.block("%s", failed.Reason())
		return r.Review, nil
	}

	return r.Review, c.classifyError(err)
}

// reviewNetwork stores the firewall and the subnet of the machines in r, and adds findings about their security groups
// and their outbound route. A missing permission to read route tables is only a warning.
func (c *session) reviewNetwork(ctx context.Context, r *review) (err error) {
	r.firewall, err = c.firewall()
	if err != nil {
		return err
	}

	if c.ownsFirewall() {
		r.checkOwnGroups()
	}

	r.machineSubnet, err = c.findSubnet(ctx)
	if err != nil {
		return err
	}

	if !c.ownsFirewall() && (c.template == "" || len(c.groups)+len(c.groupIDs) > 0) {
		groups, err := c.configuredGroups(ctx, r.machineSubnet)
		if err != nil {
			return err
		}
		r.checkConfiguredGroups(groups)
	}

	way, err := c.readEgress(ctx, r.machineSubnet)
	switch {
	case codeOf(err) == unauthorized:
		r.warn("the routes of the subnet %s are unknown without the permission ec2:DescribeRouteTables",
			*r.machineSubnet.SubnetId)
	case err != nil:
		return err
	default:
		r.checkEgress(way)
	}

	return nil
}

// checkOwnGroups records that the deployment creates its own security groups, and warns about their limits.
func (r *review) checkOwnGroups() {
	r.Created = []i18n.Text{"security groups"}
	r.OwnFirewall = true

	for _, p := range r.firewall.Ports {
		if p.Protocol == "sctp" {
			r.warn("%s opens all ports of SCTP, because security groups cannot tell them apart", p)
		}
	}

	if r.announcePublic {
		r.warn("with address = public, machines reach only each other's published ports, if allow includes them")
	}
}

// checkConfiguredGroups adds a warning or a refusal for each rule that the user's security groups lack.
func (r *review) checkConfiguredGroups(groups []types.SecurityGroup) {
	var has []cloud.Rule
	leaves := false
	for _, g := range groups {
		has = append(has, rulesOf(g.IpPermissions)...)
		leaves = leaves || len(g.IpPermissionsEgress) > 0
	}

	id := *groups[0].GroupId

	name := aws.ToString(groups[0].GroupName)
	covered := func(want cloud.Rule) bool {
		return slices.ContainsFunc(has, func(r cloud.Rule) bool { return r.Covers(want) })
	}
	allTCP := func(source *string) bool {
		return covered(cloud.Rule{Protocol: "tcp", First: 1, Last: 65535, Source: aws.ToString(source)})
	}
	members := slices.ContainsFunc(groups, func(g types.SecurityGroup) bool { return allTCP(g.GroupId) })
	if !members && !allTCP(r.machineSubnet.CidrBlock) {
		r.warn("members of the security group %s do not reach each other on all ports; add the rule: %s",
			name, ruleCommand(cloud.Rule{Protocol: cloud.AllProtocols, Source: id}, r.region, id))
	}

	if !leaves {
		r.warn("the security group %s lets nothing out, so machines cannot install packages", name)
	}

	for _, port := range r.firewall.Open() {
		// A rule for a group of other machines counts, because a load balancer or the manager may be among them.
		open := slices.ContainsFunc(has, func(h cloud.Rule) bool {
			own := slices.ContainsFunc(groups, func(g types.SecurityGroup) bool { return *g.GroupId == h.Source })
			return !own && h.Opens(toSupportedRule(port.From("")))
		})

		for _, from := range r.firewall.Allow {
			want := toSupportedRule(port.From(from.String()))
			switch {
			case covered(want), open && from.Bits() == 0: // the user has chosen the sources in the group
			case !open && r.overSSH && port == cloud.SSHPort:
				r.block("the security group %s keeps the manager out; add the rule: %s",
					name, ruleCommand(want, r.region, id))
			default:
				r.warn("the security group %s does not open port %s to %s; add the rule: %s",
					name, port, from, ruleCommand(want, r.region, id))
			}
		}
	}
}

// checkEgress adds a warning or a refusal if the routes of the subnet keep machines from the internet or from their
// manager.
func (r *review) checkEgress(way egress) {
	id := *r.machineSubnet.SubnetId
	const advice i18n.Text = "give it a route to an internet gateway, or set ec2.subnet to another subnet"
	hasPublic := r.mayAskForAddress() || r.elasticIP != "" || aws.ToBool(r.machineSubnet.MapPublicIpOnLaunch)
	switch {
	case way == noEgress && r.overSSH:
		r.block("the subnet %s has no route out of its network, so the manager cannot reach its machines; %s",
			id, advice)
	case way <= privateEgress:
		r.warn("the subnet %s has no route to the internet, so machines cannot install packages from there; %s",
			id, advice)
	case way == internetEgress && !hasPublic:
		r.warn("the subnet %s gives no public addresses, so machines do not reach the internet; let it assign them", id)
	}

	switch {
	case way == internetEgress || way == noEgress:
	case r.announcePublic || r.elasticIP != "":
		r.warn("public addresses do not work in the subnet %s; %s", id, advice)
	case r.overSSH:
		r.warn("the subnet %s has no route to an internet gateway, so the manager needs a VPN to its private addresses",
			id)
	}
}
