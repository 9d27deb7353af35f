package main

import (
	"cmp"
	"fmt"
	"slices"
)

// These are the networks (VPCs) that every account starts with.
const (
	defaultVPC = "vpc-1"
	otherVPC   = "vpc-2"
)

var errNoDefaultVPC = badRequest("VPCIdNotSpecified", "No default VPC for this user")

// subnet is a part of a VPC. Only the subnets of the default VPC assign public addresses automatically.
type subnet struct{ id, vpc, zone, cidr string }

var subnets = []subnet{
	{"subnet-a", defaultVPC, "eu-west-1a", "172.31.0.0/20"},
	{"subnet-b", defaultVPC, "eu-west-1b", "172.31.16.0/20"},
	{"subnet-closed", otherVPC, "eu-west-1a", "10.0.0.0/24"},
	{"subnet-nat", otherVPC, "eu-west-1a", "10.0.1.0/24"},
	{"subnet-public", otherVPC, "eu-west-1a", "10.0.2.0/24"},
}

var vpcRanges = map[string]string{defaultVPC: "172.31.0.0/16", otherVPC: "10.0.0.0/16"}

// routeTables give the gateway through which traffic leaves each subnet. A table without a subnet is the main table of
// its VPC. gatewayField is the member of the response that names the gateway.
var routeTables = []struct{ vpc, subnet, member, gateway string }{
	{defaultVPC, "", "GatewayId", "igw-1"},
	{otherVPC, "", "", ""},
	{otherVPC, "subnet-nat", "NatGatewayId", "nat-1"},
	{otherVPC, "subnet-public", "GatewayId", "igw-2"},
}

// vpcs returns the IDs of the VPCs that the account's settings have not removed.
func (a *account) vpcs() []string {
	return slices.DeleteFunc([]string{defaultVPC, otherVPC}, func(id string) bool {
		return (id == defaultVPC && a.NoDefaultVPC) || (id == otherVPC && a.NoOtherVPC)
	})
}

// subnets returns the subnets of the account's VPCs.
func (a *account) subnets() []subnet {
	return slices.DeleteFunc(slices.Clone(subnets), func(s subnet) bool { return !slices.Contains(a.vpcs(), s.vpc) })
}

func (a *account) findSubnet(id string) (subnet, error) {
	for _, s := range a.subnets() {
		if s.id == id {
			return s, nil
		}
	}
	return subnet{}, badRequest("InvalidSubnetID.NotFound", "The subnet ID '%s' does not exist", id)
}

// networkInterface is the network configuration of an instance.
type networkInterface struct {
	subnet      subnet
	groups      []*securityGroup
	hasPublicIP bool
}

// resolveNetwork validates the subnet, zone and security groups of a new instance, and returns its network interface
// (API reference, RunInstances).
func (a *account) resolveNetwork(in runInstancesRequest) (c networkInterface, err error) {
	id := in.SubnetID
	groupIDs := in.SecurityGroupIDs
	zone := in.Placement.AvailabilityZone

	var public *bool
	for _, n := range in.NetworkInterfaces {
		if in.SubnetID != "" || len(in.SecurityGroupIDs)+len(in.SecurityGroups) > 0 || n.DeviceIndex == nil {
			return c, badRequest("InvalidParameterCombination",
				"Network interfaces need an index, and exclude an instance-level subnet ID and security groups")
		}
		id = n.SubnetID
		groupIDs = n.Groups
		public = n.AssociatePublicIPAddress
	}

	switch {
	case id != "" && len(in.SecurityGroups) > 0:
		return c, badRequest("InvalidParameterCombination",
			"The parameter groupName cannot be used with the parameter subnet")
	case id == "" && a.NoDefaultVPC:
		return c, errNoDefaultVPC
	}

	c.subnet, err = a.findSubnet(cmp.Or(id, map[string]string{"eu-west-1b": "subnet-b"}[zone], "subnet-a"))
	if err != nil {
		return c, err
	}
	if zone != "" && zone != c.subnet.zone {
		return c, badRequest("InvalidParameterValue", "Value (%s) for parameter availabilityZone is invalid", zone)
	}

	c.hasPublicIP = (public == nil && c.subnet.vpc == defaultVPC) || (public != nil && *public)
	c.groups, err = a.resolveGroups(c.subnet, in.SecurityGroups, groupIDs)
	return c, err
}

// resolveGroups looks up security groups by name and by ID in the VPC of s. If none is given, it returns the default
// group.
func (a *account) resolveGroups(s subnet, names, ids []string) (all []*securityGroup, err error) {
	if len(names)+len(ids) == 0 {
		names = []string{"default"}
	}

	for _, name := range names {
		g := a.findGroupByName(s.vpc, name)
		if g == nil {
			return nil, badRequest("InvalidGroup.NotFound",
				"The security group '%s' does not exist in VPC '%s'", name, s.vpc)
		}
		all = append(all, g)
	}

	for _, id := range ids {
		g, err := a.findGroup(id)
		if err != nil {
			return nil, err
		}

		if g.vpc != s.vpc {
			return nil, badRequest("InvalidParameter",
				"Security group %s and subnet %s belong to different networks.", id, s.id)
		}

		all = append(all, g)
	}

	return all, nil
}

type describeSubnetsRequest struct {
	listRequest
	SubnetIDs []string
}

// describeSubnets returns the subnets that match the IDs and the filters of a request. It fails for an unknown ID, and
// ignores the filters if a.Unfiltered is set.
func (a *account) describeSubnets(in describeSubnetsRequest) (object, error) {
	for _, id := range in.SubnetIDs {
		if _, err := a.findSubnet(id); err != nil {
			return nil, err
		}
	}

	var all []object
	for _, s := range a.subnets() {
		isDefault := s.vpc == defaultVPC
		matches, err := in.matchFilters(nil,
			filterValues(map[string]string{"vpc-id": s.vpc, "default-for-az": fmt.Sprint(isDefault)}))
		if err != nil {
			return nil, err
		}

		if (matches || a.Unfiltered) && (in.SubnetIDs == nil || slices.Contains(in.SubnetIDs, s.id)) {
			all = append(all, object{
				"SubnetId": s.id, "VpcId": s.vpc, "AvailabilityZone": s.zone, "CidrBlock": s.cidr,
				"DefaultForAz": isDefault, "MapPublicIpOnLaunch": isDefault,
			})
		}
	}

	return object{"Subnets": all}, nil
}

// describeRouteTables returns the route tables of the account's VPCs that match the filters of a request. It ignores
// the filters if a.Unfiltered is set.
func (a *account) describeRouteTables(in listRequest) (object, error) {
	var all []object
	for n, t := range routeTables {
		matches, err := in.matchFilters(nil, filterValues(map[string]string{"vpc-id": t.vpc}))
		if err != nil {
			return nil, err
		}

		routes := []object{{"DestinationCidrBlock": vpcRanges[t.vpc], "GatewayId": "local", "State": "active"}}
		if t.gateway != "" {
			routes = append(routes, object{"DestinationCidrBlock": "0.0.0.0/0", t.member: t.gateway, "State": "active"})
		}

		if (matches || a.Unfiltered) && slices.Contains(a.vpcs(), t.vpc) {
			all = append(all, object{
				"RouteTableId": fmt.Sprintf("rtb-%d", n+1), "VpcId": t.vpc, "Routes": routes,
				"Associations": []object{{"Main": t.subnet == "", "SubnetId": t.subnet}},
			})
		}
	}

	return object{"RouteTables": all}, nil
}
