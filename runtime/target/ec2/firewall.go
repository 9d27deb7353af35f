package ec2

import (
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// kindGroup is the Leftover.Kind of a security group.
const kindGroup = "security group"

// ownGroup is a security group that the deployment creates. It has the labels of the deployment, because it cannot be
// deleted together with an instance.
type ownGroup struct {
	name, description string
	rules             func(id string) []cloud.Rule
}

// ownsFirewall reports whether the deployment creates the security groups of its machines.
func (s settings) ownsFirewall() bool { return s.overSSH && len(s.groups)+len(s.groupIDs) == 0 }

// deploymentSpec returns the Spec for the resources that all machines share.
func (c *session) deploymentSpec() target.Spec {
	return target.Spec{Key: target.Key{Domain: c.spec.Key.Domain, App: c.spec.Key.App}, Origin: c.spec.Origin}
}

// deploymentKey returns the key in the labels of a resource that all machines share.
func deploymentKey(labels map[string]string) (target.Key, bool) {
	k := target.Key{Domain: labels[target.LabelDomain], App: labels[target.LabelApp]}
	return k, k.App != "" && labels[target.LabelToken] == k.Token()
}

func (c *session) firewall() (cloud.Firewall, error) {
	f, err := cloud.FirewallOf(c.spec.Properties)
	if err != nil {
		err = i18n.Errorf("%w: %w", errInvalid, err)
	}
	return f, err
}

// ownGroups returns the two security groups of the machine. All machines are members of the first group. The second
// group has the ports of one instance of the model, and also serves the next machine of that instance.
func (c *session) ownGroups() ([]ownGroup, error) {
	const prefix = "roboconf-" // a name must not begin with sg-
	f, err := c.firewall()
	shared := c.deploymentSpec().Key

	instance := shared
	instance.Scope = c.spec.Key.Scope
	return []ownGroup{
		{prefix + shared.Name(nameLimit), "Roboconf: the machines of a deployment", func(id string) []cloud.Rule {
			return []cloud.Rule{{Protocol: cloud.AllProtocols, Source: id}}
		}},
		{
			prefix + instance.Name(nameLimit),
			"Roboconf: SSH and the published ports of a machine", func(string) []cloud.Rule {
				return outsideRules(f)
			},
		},
	}, err
}

// ensureFirewall creates or updates the security groups of the machine in a network. It returns their ids.
func (c *session) ensureFirewall(ctx context.Context, vpc string) ([]string, error) {
	wanted, err := c.ownGroups()
	ids := make([]string, len(wanted))
	for n, own := range wanted {
		if err == nil {
			err = c.retryUntilConsistent(ctx, func() (err error) {
				ids[n], err = c.ensureGroup(ctx, vpc, own)
				return err
			})
		}
	}

	return ids, err
}

// ensureGroup creates or updates a security group, and returns its id. It cannot create a group twice, because names
// are unique in a network (API reference, CreateSecurityGroup).
func (c *session) ensureGroup(ctx context.Context, vpc string, own ownGroup) (string, error) {
	found, err := c.listSecurityGroups(ctx, newFilter("vpc-id", vpc), newFilter("group-name", own.name))
	if err != nil {
		return "", err
	}

	if len(found) == 0 {
		out, err := c.api.CreateSecurityGroup(ctx, c.groupRequest(vpc, own))
		if err != nil {
			return "", err
		}
		return *out.GroupId, c.setRules(ctx, types.SecurityGroup{GroupId: out.GroupId}, own)
	}

	if !c.isOwnGroup(found[0]) {
		return "", i18n.Errorf("%w: the security group %s lacks the labels of this deployment; delete it",
			errInvalid, own.name)
	}

	return *found[0].GroupId, c.setRules(ctx, found[0], own)
}

func (c *session) groupRequest(vpc string, own ownGroup) *ec2.CreateSecurityGroupInput {
	return &ec2.CreateSecurityGroupInput{
		GroupName:   &own.name,
		Description: &own.description,
		VpcId:       &vpc,
		TagSpecifications: []types.TagSpecification{
			tagSpecification(types.ResourceTypeSecurityGroup, c.deploymentSpec().Labels()),
		},
	}
}

func (c *session) isOwnGroup(g types.SecurityGroup) bool {
	key, labelled := deploymentKey(labelsOf(g.Tags))
	return labelled && key == c.deploymentSpec().Key
}

// setRules gives a group exactly the wanted rules. It removes stale rules first, because the number of rules is
// limited.
func (c *session) setRules(ctx context.Context, g types.SecurityGroup, own ownGroup) (err error) {
	has := rulesOf(g.IpPermissions)
	want := own.rules(*g.GroupId)
	if stale := subtractRules(has, want); len(stale) > 0 {
		_, err = c.api.RevokeSecurityGroupIngress(ctx, &ec2.RevokeSecurityGroupIngressInput{
			GroupId:       g.GroupId,
			IpPermissions: permissionsOf(stale),
		})
	}

	if missing := subtractRules(want, has); len(missing) > 0 && err == nil {
		_, err = c.api.AuthorizeSecurityGroupIngress(ctx, &ec2.AuthorizeSecurityGroupIngressInput{
			GroupId:       g.GroupId,
			IpPermissions: permissionsOf(missing),
		})
	}

	return err
}

// updateFirewall updates the rules of the groups that were created for an instance to match its properties. It returns
// their ids.
func (c *session) updateFirewall(ctx context.Context, i types.Instance) ([]string, error) {
	wanted, err := c.ownGroups()

	has := func(own ownGroup) bool {
		return slices.ContainsFunc(i.SecurityGroups, func(g types.GroupIdentifier) bool {
			return aws.ToString(g.GroupName) == own.name
		})
	}
	if err != nil || !slices.ContainsFunc(wanted, has) {
		return nil, err
	}

	return c.ensureFirewall(ctx, aws.ToString(i.VpcId))
}

// unusedGroups returns, as leftovers, the security groups of deployments to which none of the machines belongs.
func (c *session) unusedGroups(
	ctx context.Context, domain string, machines []target.Machine,
) ([]target.Leftover, error) {
	found, err := c.listSecurityGroups(ctx, domainFilter(domain))
	var all []target.Leftover
	for _, g := range found {
		own := labelsOf(g.Tags)
		key, ours := deploymentKey(own)
		uses := func(m target.Machine) bool { return m.Key.Domain == key.Domain && m.Key.App == key.App }
		if ours && !slices.ContainsFunc(machines, uses) {
			all = append(all, target.Leftover{Key: key, Origin: target.OriginOf(own), Kind: kindGroup, ID: *g.GroupId})
		}
	}

	return all, err
}

// removeGroup deletes a security group if it belongs to the deployment.
func (c *session) removeGroup(ctx context.Context, id string) error {
	found, err := c.listSecurityGroups(ctx, newFilter("group-id", id))
	if err != nil || len(found) == 0 || !c.isOwnGroup(found[0]) {
		return err
	}

	_, err = c.api.DeleteSecurityGroup(ctx, &ec2.DeleteSecurityGroupInput{GroupId: &id})
	if codeOf(err) == groupNotFound {
		return nil
	}

	return err
}

// listSecurityGroups returns the groups that match all filters.
func (c *session) listSecurityGroups(ctx context.Context, filters ...types.Filter) ([]types.SecurityGroup, error) {
	var all []types.SecurityGroup
	in := &ec2.DescribeSecurityGroupsInput{Filters: filters, MaxResults: aws.Int32(1000)}
	for pages := ec2.NewDescribeSecurityGroupsPaginator(c.api, in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, page.SecurityGroups...)
	}

	return slices.DeleteFunc(all, func(g types.SecurityGroup) bool {
		return !matchesFilters(filters, g.Tags, map[string]string{
			"group-id": aws.ToString(g.GroupId), "group-name": aws.ToString(g.GroupName),
			"vpc-id": aws.ToString(g.VpcId),
		})
	}), nil
}
