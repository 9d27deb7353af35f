package ec2

import (
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/internal/i18n"
)

// egress says how a subnet reaches destinations outside its network.
type egress uint8

const (
	noEgress       egress = iota // it has only local routes
	privateEgress                // it has routes to other networks, but no default route
	indirectEgress               // the default route leads to a NAT gateway or the like, so public addresses do not work
	internetEgress               // the default route leads to an internet gateway
)

// egressOf returns the egress of a subnet. A subnet without its own route table uses the main table of its network (VPC
// user guide, "Subnet route tables").
func egressOf(s types.Subnet, tables []types.RouteTable) egress {
	var routes []types.Route
	own := false
	for _, t := range tables {
		for _, a := range t.Associations {
			isMain := aws.ToBool(a.Main) && aws.ToString(t.VpcId) == aws.ToString(s.VpcId)
			if named := aws.ToString(a.SubnetId) == aws.ToString(s.SubnetId); named || (isMain && !own) {
				routes = t.Routes
				own = named
			}
		}
	}

	best := noEgress
	for _, r := range routes {
		switch gateway := aws.ToString(r.GatewayId); {
		case gateway == "local" || r.State == types.RouteStateBlackhole:
		case aws.ToString(r.DestinationCidrBlock) != "0.0.0.0/0":
			best = max(best, privateEgress)
		case strings.HasPrefix(gateway, "igw-"):
			best = internetEgress
		default:
			best = max(best, indirectEgress)
		}
	}

	return best
}

// listRouteTables returns the route tables that match all filters.
func (c *session) listRouteTables(ctx context.Context, filters ...types.Filter) ([]types.RouteTable, error) {
	var all []types.RouteTable
	in := &ec2.DescribeRouteTablesInput{Filters: filters}
	for pages := ec2.NewDescribeRouteTablesPaginator(c.api, in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, page.RouteTables...)
	}

	return all, nil
}

func (c *session) readEgress(ctx context.Context, s types.Subnet) (egress, error) {
	tables, err := c.listRouteTables(ctx, newFilter("vpc-id", aws.ToString(s.VpcId)))
	return egressOf(s, tables), err
}

// findSubnet returns the subnet of the machine. If the properties name none, Amazon chooses a subnet of the default
// network, so any of these is returned.
func (c *session) findSubnet(ctx context.Context) (types.Subnet, error) {
	in := &ec2.DescribeSubnetsInput{Filters: []types.Filter{newFilter("default-for-az", "true")}}
	missing := errNoDefaultNetwork
	if c.subnet != "" {
		in = &ec2.DescribeSubnetsInput{SubnetIds: []string{c.subnet}}
		missing = i18n.Errorf("%w subnet %s", errMissing, c.subnet)
	}

	out, err := c.api.DescribeSubnets(ctx, in)
	if err != nil {
		return types.Subnet{}, err
	}

	at := slices.IndexFunc(out.Subnets, func(s types.Subnet) bool {
		return aws.ToString(s.SubnetId) == c.subnet || (c.subnet == "" && aws.ToBool(s.DefaultForAz))
	})
	if at < 0 {
		return types.Subnet{}, missing
	}

	return out.Subnets[at], nil
}

// mayAskForAddress reports whether the request may have to ask for a public address, which only default subnets assign
// automatically. Asking needs a network card in the request, which can conflict with the settings of a launch template.
func (s settings) mayAskForAddress() bool {
	return s.template == "" && (s.overSSH || (s.announcePublic && s.subnet != ""))
}

// asksForAddress reports whether the request asks for a public address. In a subnet where that would not work, the
// manager connects to the private address.
func (c *session) asksForAddress(ctx context.Context, s types.Subnet) (bool, error) {
	if !c.mayAskForAddress() || c.announcePublic || c.subnet == "" {
		return c.mayAskForAddress(), nil
	}
	way, err := c.readEgress(ctx, s)
	return way == internetEgress, err
}

// configuredGroups returns the security groups that the properties name, or else the default group, in the network of a
// subnet.
func (c *session) configuredGroups(ctx context.Context, s types.Subnet) ([]types.SecurityGroup, error) {
	filter := newFilter("group-name", "default")
	if c.groupIDs != nil {
		filter = newFilter("group-id", c.groupIDs...)
	} else if c.groups != nil {
		filter = newFilter("group-name", c.groups...)
	}

	found, err := c.listSecurityGroups(ctx, newFilter("vpc-id", aws.ToString(s.VpcId)), filter)
	for _, name := range filter.Values {
		is := func(g types.SecurityGroup) bool { return *g.GroupId == name || aws.ToString(g.GroupName) == name }
		if err == nil && !slices.ContainsFunc(found, is) {
			err = i18n.Errorf("%w security group %s in the network of the subnet %s", errMissing, name, *s.SubnetId)
		}
	}

	return found, err
}

// addNetworkToRequest sets the subnet and the security groups in a request. Unless the request is a dry run, it also
// creates the groups of the deployment.
func (c *session) addNetworkToRequest(ctx context.Context, in *ec2.RunInstancesInput) error {
	if !c.overSSH && !c.mayAskForAddress() && (c.subnet == "" || c.groups == nil) {
		in.SubnetId = nilIfEmpty(c.subnet)
		in.SecurityGroups = c.groups
		in.SecurityGroupIds = c.groupIDs
		return nil
	}

	s, err := c.findSubnet(ctx)
	if err != nil {
		return err
	}

	public, err := c.asksForAddress(ctx, s)
	ids := c.groupIDs
	switch {
	case err != nil:
	case c.groups != nil: // only the default network accepts group names (API reference, RunInstances, SecurityGroup)
		var found []types.SecurityGroup
		if found, err = c.configuredGroups(ctx, s); err == nil {
			ids = []string{*found[0].GroupId}
		}
	case c.ownsFirewall() && aws.ToBool(in.DryRun):
		err = c.probeFirewall(ctx, *s.VpcId)
	case c.ownsFirewall():
		ids, err = c.ensureFirewall(ctx, *s.VpcId)
	}

	if !public {
		in.SubnetId = nilIfEmpty(c.subnet)
		in.SecurityGroupIds = ids
		return err
	}

	in.NetworkInterfaces = []types.InstanceNetworkInterfaceSpecification{{
		DeviceIndex:              aws.Int32(0),
		SubnetId:                 nilIfEmpty(c.subnet),
		Groups:                   ids,
		AssociatePublicIpAddress: aws.Bool(true),
		DeleteOnTermination:      aws.Bool(true),
	}}

	return err
}
