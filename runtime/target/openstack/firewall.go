package openstack

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/servers"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/ports"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// A machine is in two security groups of its deployment. The members group lets the machines reach each other. The
// outside group opens ports to the outside. Machines with the same ports and sources share an outside group, because a
// project may have only ten groups by default. Its name ends with the fingerprint of its rules, so different rules mean
// a different group.

func membersGroupName(machine target.Key) string { return sharedKey(machine).Name(48) + "-members" }

func outsideGroupName(machine target.Key, rules []rule) string {
	return sharedKey(machine).Name(48) + "-open-" + fingerprint(rules)
}

// publicMemberRule is the description of a rule that allows the floating address of a member.
const publicMemberRule = descriptionPrefix + "member"

// ensureGroups creates the missing security groups of a machine, corrects their rules, and returns their ids. existing
// are the groups of the project.
func (p *project) ensureGroups(
	ctx context.Context, s settings, spec target.Spec, existing []resource,
) ([]string, error) {
	filled := func(g resource) bool { return describeIncoming(rulesOf(g)) != "" }
	inner, err := p.ensureResource(ctx, collectionGroups, existing,
		spec, membersGroupName(spec.Key), map[string]any{}, filled)
	if err != nil {
		return nil, err
	}

	wanted := []rule{
		{Direction: ingress, Family: ipv4, Group: inner.ID},
		{Direction: egress, Family: ipv4, Prefix: anywhere}, // an operator can remove it from the defaults
	}

	if err := p.setRules(ctx, inner, "", wanted); err != nil {
		return nil, err
	}

	wanted = outsideRules(s.firewall)
	outer, err := p.ensureResource(ctx, collectionGroups, existing,
		spec, outsideGroupName(spec.Key, wanted), map[string]any{}, filled)
	if err != nil {
		return nil, err
	}

	return []string{inner.ID, outer.ID}, p.setRules(ctx, outer, "", wanted)
}

// setRules adds the wanted rules to a group, and deletes the other incoming rules. If description is publicMemberRule,
// it only changes rules with that description. Otherwise it leaves those rules alone.
func (p *project) setRules(ctx context.Context, group resource, description string, wanted []rule) error {
	c, err := p.networkClient()
	if err != nil {
		return err
	}

	for _, r := range group.Rules {
		ours := r.Direction == ingress && (r.Description == publicMemberRule) == (description == publicMemberRule)
		if ours && !slices.Contains(wanted, r.normalized()) {
			if err := p.deleteResource(ctx, "security-group-rules", r.ID); err != nil {
				return err
			}
		}
	}

	type newRule struct {
		rule
		In          string `json:"security_group_id"`
		Description string `json:"description,omitempty"`
	}

	var added []newRule
	for _, r := range wanted {
		if !slices.Contains(rulesOf(group), r) {
			added = append(added, newRule{r, group.ID, description})
		}
	}

	if added == nil {
		return nil
	}

	body := map[string]any{"security_group_rules": added}
	if _, err := c.Post(ctx, c.ServiceURL("security-group-rules"), body, nil, nil); err != nil {
		return i18n.Errorf("add rules to the security group: %w", err)
	}

	return nil
}

// syncPublicMemberRules allows the floating addresses of a deployment in its members group, once one of its machines
// announces its public address. Connections to a public address come from floating addresses, which a rule that names a
// group does not match. If leaving is true, the address of the given machine is removed.
func (p *project) syncPublicMemberRules(ctx context.Context, s settings, machine target.Key, leaving bool) error {
	if !s.ownsGroups() {
		return nil
	}

	k := sharedKey(machine)
	unlock, err := lockDeployment(ctx, k)
	if err != nil {
		return err
	}
	defer unlock()

	groups, err := p.listResources(ctx, collectionGroups)
	groups = slices.DeleteFunc(p.filterByKey(groups, k), func(g resource) bool {
		begun := slices.ContainsFunc(g.Rules, func(r storedRule) bool { return r.Description == publicMemberRule })
		return g.Name != membersGroupName(machine) || (!begun && !s.announcePublic)
	})
	if err != nil || len(groups) == 0 {
		return err
	}

	all, err := p.listFloatingIPs(ctx)
	if err != nil {
		return err
	}

	ends, err := p.listPorts(ctx, ports.ListOpts{ProjectID: p.id})
	if err != nil {
		return err
	}

	var wanted []rule
	for _, a := range all {
		inside := func(end ports.Port) bool {
			return end.ID == a.PortID && slices.Contains(end.SecurityGroups, groups[0].ID)
		}
		if slices.ContainsFunc(ends, inside) && !(leaving && describesKey(a.Description, machine)) {
			wanted = append(wanted, rule{Direction: ingress, Family: ipv4, Prefix: a.FloatingIP + "/32"})
		}
	}

	return p.setRules(ctx, groups[0], publicMemberRule, wanted)
}

// updateServerGroups moves a server into the security groups that its target now asks for. The user's groups are left
// unchanged.
func (p *project) updateServerGroups(ctx context.Context, s settings, spec target.Spec, server servers.Server) error {
	c, err := p.networkClient()
	if err != nil {
		return err
	}

	k := sharedKey(spec.Key)
	unlock, err := lockDeployment(ctx, k)
	if err != nil {
		return err
	}
	defer unlock()

	groups, err := p.listResources(ctx, collectionGroups)
	if err != nil {
		return err
	}

	wanted, err := p.ensureGroups(ctx, s, spec, groups)
	if err != nil {
		return err
	}

	ends, err := p.listPorts(ctx, ports.ListOpts{DeviceID: server.ID})
	if err != nil {
		return err
	}
	if len(ends) == 0 && toMachine(spec.Key, server).Phase == target.Creating {
		return &target.Error{Class: target.Conflict, Retry: true, Err: i18n.Errorf("it has no network port yet")}
	}

	stale := slices.DeleteFunc(p.filterByKey(groups, k), func(g resource) bool { return slices.Contains(wanted, g.ID) })
	for _, end := range ends {
		next := slices.DeleteFunc(slices.Concat(end.SecurityGroups, wanted), func(id string) bool {
			return slices.ContainsFunc(stale, func(g resource) bool { return g.ID == id })
		})
		next = slices.Compact(slices.Sorted(slices.Values(next)))
		if !slices.Equal(next, slices.Sorted(slices.Values(end.SecurityGroups))) {
			if err := ports.Update(ctx, c, end.ID, ports.UpdateOpts{SecurityGroups: &next}).Err; err != nil {
				return err
			}
		}
	}

	return p.deleteUnusedGroups(ctx, k, stale)
}

// deleteUnusedGroups deletes each of the groups that no port uses. It does nothing while a server of the deployment is
// being created, because that server has no port yet. The caller must hold the lock of the deployment.
func (p *project) deleteUnusedGroups(ctx context.Context, shared target.Key, groups []resource) error {
	if len(groups) == 0 || isCreating(shared) {
		return nil
	}

	all, err := p.listServers(ctx)
	building := func(s servers.Server) bool { return s.Status == "BUILD" }
	if err != nil || slices.ContainsFunc(serversOfDeployment(all, shared), building) {
		return err
	}

	for _, g := range groups {
		if !slices.ContainsFunc(all, func(s servers.Server) bool { return slices.Contains(groupNames(s), g.Name) }) {
			err = errors.Join(err, ignoreInUse(p.deleteResource(ctx, collectionGroups, g.ID)))
		}
	}

	return err
}

// groupNames returns the names of the groups of a server. Nova does not show their ids.
func groupNames(s servers.Server) (names []string) {
	for _, g := range s.SecurityGroups {
		name, _ := g["name"].(string)
		names = append(names, name)
	}
	return names
}

// compareGroups returns how the current security groups of a server differ from the groups that it was given.
func (p *project) compareGroups(
	ctx context.Context, s settings, k target.Key, server servers.Server,
) ([]target.Difference, error) {
	has := groupNames(server)
	want := s.securityGroup
	if s.ownsGroups() {
		want = membersGroupName(k)
	} else if slices.Contains(has, want) {
		return nil, nil
	}

	groups, err := p.listResources(ctx, collectionGroups)
	if g, err := findByIDOrName(groups, keySecurityGroup, want, resource.idAndName); err == nil {
		want = g.Name
	}

	if !slices.Contains(has, want) {
		return []target.Difference{{What: i18n.Key("security group"), Want: want, Has: strings.Join(has, ", ")}}, nil
	}
	if !s.ownsGroups() || err != nil {
		return nil, err
	}

	var open []rule
	intact := false
	for _, g := range p.filterByKey(groups, sharedKey(k)) {
		if g.Name != want && slices.Contains(has, g.Name) {
			open = rulesOf(g)
			intact = g.Name == outsideGroupName(k, rulesOf(g))
		}
	}

	if intact {
		return nil, nil
	}

	return []target.Difference{
		{What: i18n.Key("firewall"), Want: describeIncoming(outsideRules(s.firewall)), Has: describeIncoming(open)},
	}, nil
}
