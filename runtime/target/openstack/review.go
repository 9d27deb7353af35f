package openstack

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/extensions/layer3/floatingips"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// Review says which network and security groups a new machine would get, and what is wrong with the ones that the user
// provides.
func (h *Handler) Review(ctx context.Context, spec target.Spec) (review target.Review, err error) {
	err = h.withProject(ctx, "look at the network", spec.Properties, func(
		ctx context.Context, p *project, s settings,
	) error {
		r := reviewer{project: p, settings: s, key: spec.Key, Review: &review}
		return r.review(ctx)
	})
	return review, err
}

// reviewer collects the findings about one target.
type reviewer struct {
	*target.Review
	project  *project
	settings settings
	key      target.Key
	layout   networkLayout
	ranges   []netip.Prefix // the address ranges of an existing network
}

func (r *reviewer) warn(format i18n.Text, args ...any) {
	r.Cautions = append(r.Cautions, i18n.Textf(format, args...))
}

func (r *reviewer) block(format i18n.Text, args ...any) {
	r.Refusals = append(r.Refusals, i18n.Textf(format, args...))
}

// blockOnTargetError records a target.Error as a refusal and returns nil. It returns any other error unchanged.
func (r *reviewer) blockOnTargetError(err error) error {
	if e := (*target.Error)(nil); errors.As(err, &e) {
		r.block("%s", e.ReasonWords())
		return nil
	}
	return err
}

// review reads the networks, floating addresses, security groups and quotas of the project, and records in r what would
// be created and what would block the machines. It changes nothing in the cloud.
func (r *reviewer) review(ctx context.Context) (err error) {
	p := r.project
	s := r.settings
	r.OwnFirewall = s.ownsGroups()
	r.PublicMembers = true

	r.layout, err = p.chooseLayout(ctx, s)
	if err != nil {
		return r.blockOnTargetError(err)
	}

	if r.layout.createsNetwork {
		err = r.reviewOwnNetwork(ctx)
	} else if r.layout.network.ID != "" {
		err = r.reviewUserNetwork(ctx)
	}

	if err == nil && r.layout.pool.ID != "" && !s.allocate {
		err = r.checkFreeAddresses(ctx)
	}

	if err != nil {
		return err
	}

	groups, err := p.listResources(ctx, collectionGroups)
	if err != nil {
		return err
	}

	if secured := r.layout.network.PortSecurity; secured != nil && !*secured {
		r.reportNoPortSecurity()
		return nil
	}

	if s.ownsGroups() {
		r.Created = append(r.Created, "security groups")
		return r.checkSharedQuotas(ctx, groups)
	}

	group, err := findByIDOrName(groups, keySecurityGroup, s.securityGroup, resource.idAndName)
	if err != nil {
		return r.blockOnTargetError(err)
	}

	r.reviewUserGroup(group)
	return r.checkSharedQuotas(ctx, groups)
}

// reviewOwnNetwork lists the network and the router that the deployment creates, and checks an existing router.
func (r *reviewer) reviewOwnNetwork(ctx context.Context) error {
	resolvers, err := r.project.chooseNameServers(ctx, r.settings, r.layout.pool.ID)
	if err != nil {
		return err
	}

	r.Created = append(r.Created,
		i18n.Textf("a network (DNS %s)", strings.Join(resolvers, " ")),
		i18n.Textf("a router to %s", r.layout.pool.Name))

	return r.blockOnTargetError(r.project.checkPool(r.key, r.layout))
}

// reviewUserNetwork checks the routes into and out of an existing network.
func (r *reviewer) reviewUserNetwork(ctx context.Context) error {
	p := r.project
	l := r.layout

	all, err := p.listSubnets(ctx)
	if err != nil {
		return err
	}

	for _, subnet := range all {
		if prefix, err := netip.ParsePrefix(subnet.CIDR); err == nil && subnet.NetworkID == l.network.ID {
			r.ranges = append(r.ranges, prefix)
		}
	}

	if len(l.network.Subnets) == 0 {
		r.block("the network %s has no subnet; create one, or name another network in %s", l.network.Name, keyNetwork)
		return nil
	}

	if r.settings.overSSH && l.pool.ID == "" && len(r.ranges) > 0 && r.ranges[0].Addr().IsPrivate() {
		r.warn("machines get no public address, so the manager must reach %s in the network %s",
			r.ranges[0], l.network.Name)
	}

	if l.network.External || l.network.Shared || !p.owns(l.network) {
		return nil // the project does not see how it is connected
	}

	l.routers, err = p.listResources(ctx, collectionRouters)
	if err != nil {
		return ignoreNotFound(err)
	}

	gateways, hidden, err := p.findGateways(ctx, l)
	switch connect := "openstack router add subnet ROUTER " + shellword.Join(l.network.Subnets[0]); {
	case err != nil || hidden:
	case l.pool.ID != "" && !slices.Contains(gateways, l.pool.ID):
		r.block("no router connects the network %s with %s, so machines cannot get a floating address: %s",
			l.network.Name, l.pool.Name, connect)
	case len(gateways) == 0:
		r.warn("no router leads out of the network %s, so machines may reach neither packages nor a manager outside: %s",
			l.network.Name, connect)
	}

	return err
}

// checkFreeAddresses warns if the pool has no free floating address in the project.
func (r *reviewer) checkFreeAddresses(ctx context.Context) error {
	all, err := r.project.listFloatingIPs(ctx)
	free := func(a floatingips.FloatingIP) bool { return isFree(a, r.layout.pool.ID, r.key) }
	if err == nil && !slices.ContainsFunc(all, free) { // only a warning, because a destroyed machine may free one
		r.warn("%s", noAddressError(r.layout.pool.Name).Reason())
	}

	return err
}

// reportNoPortSecurity adds a finding about a network without port security. There Nova accepts only the group name
// "default", and applies no group (nova/network/neutron.py, _clean_security_groups and _create_ports_for_instance).
func (r *reviewer) reportNoPortSecurity() {
	r.OwnFirewall = false
	if r.settings.securityGroup == "default" {
		r.warn("the network %s has no port security, so all ports of the machines are open", r.layout.network.Name)
		return
	}
	r.block("the network %s has no port security, so it takes no security group; "+
		"to run with all ports open, set %s = default", r.layout.network.Name, keySecurityGroup)
}

// reviewUserGroup checks the rules of the user's security group.
func (r *reviewer) reviewUserGroup(g resource) {
	rules := rulesOf(g)
	f := r.settings.firewall
	add := func(options string, args ...any) string {
		return "openstack security group rule create " + fmt.Sprintf(options, args...) + " " + shellword.Join(g.ID)
	}

	admitsMembers := func(one rule) bool {
		inside := one.Group == g.ID || one.Prefix == anywhere || slices.ContainsFunc(r.ranges, one.toCloudRule().Admits)
		return inside && one.First == 0 && one.toCloudRule().Opens(cloud.SSHPort.From(""))
	}

	if !slices.ContainsFunc(rules, admitsMembers) {
		r.warn("members of the security group %s do not reach each other on all ports; add the rule: %s",
			g.Name, add("--protocol any --remote-group %s", shellword.Join(g.ID)))
	} else if r.settings.announcePublic && r.layout.pool.ID != "" {
		r.warn("machines announce floating addresses, which the security group %s must let in; "+
			"a rule that names a group does not match them", g.Name)
	}

	if !slices.ContainsFunc(rules, func(one rule) bool { return one.Direction == egress && one.Family == ipv4 }) {
		r.warn("the security group %s lets nothing out; add the rule: %s", g.Name, add("--egress --protocol any"))
	}

	for _, port := range f.Open() {
		open := slices.DeleteFunc(slices.Clone(rules), func(one rule) bool {
			return !one.toCloudRule().Opens(port.From(""))
		})
		for _, from := range f.Allow {
			if slices.ContainsFunc(open, func(one rule) bool { return one.toCloudRule().Admits(from) }) {
				continue
			}

			command := add("--protocol %s --dst-port %d --remote-ip %s", port.Protocol, port.Number, from)

			// The manager may be at another address, or in another group.
			if f.SSH && port == cloud.SSHPort &&
				!slices.ContainsFunc(open, func(one rule) bool { return one.Group != g.ID }) {
				r.block("the security group %s keeps the manager out; add the rule: %s", g.Name, command)
			} else {
				r.warn("the security group %s does not open port %s to %s; add the rule: %s",
					g.Name, port, from, command)
			}
		}
	}
}

// checkSharedQuotas checks the quotas for the shared resources that the deployment has yet to create. Usages reports a
// quota that cannot be read.
func (r *reviewer) checkSharedQuotas(ctx context.Context, groups []resource) error {
	p := r.project
	k := sharedKey(r.key)

	if len(r.Created) == 0 {
		return nil
	}

	quota, err := p.networkQuota(ctx)
	if err != nil {
		return ctx.Err()
	}

	for _, need := range []struct {
		collection string
		plural     i18n.Text
		wanted     bool
		count      int
		existing   []resource
	}{
		{collectionNetworks, "networks", r.layout.createsNetwork, 1, r.layout.networks},
		{collectionRouters, "routers", r.layout.createsNetwork, 1, r.layout.routers},
		{collectionGroups, "security groups", r.OwnFirewall, 2, groups},
	} {
		kind, lacking := sharedKinds[need.collection], need.count-len(p.filterByKey(need.existing, k))
		q, known := quota[strings.ReplaceAll(kind, " ", "_")]
		if known && need.wanted && lacking > 0 && q.Limit >= 0 && q.Used+lacking > q.Limit {
			r.block("%d of %d %s are used, the deployment needs %d more; %s",
				q.Used, q.Limit, need.plural, lacking, quotaAdvice)
		}
	}

	return nil
}
