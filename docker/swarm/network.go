package swarm

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/api/types/swarm"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// networkName returns the name of the overlay network that the machines of a deployment share.
func (s settings) networkName() string {
	return target.Key{Domain: s.spec.Key.Domain, App: "roboconf", Scope: s.spec.Key.Domain}.Name(maxNameLength)
}

// findNetwork returns the overlay network of the deployment, or the zero value if there is none. It fails if a network
// with that name does not belong to the deployment.
func (s session) findNetwork(ctx context.Context) (network.Network, error) {
	found, err := s.api.NetworkInspect(ctx, s.networkName(), client.NetworkInspectOptions{Scope: "swarm"})
	if err == nil && found.Network.Labels[target.LabelDomain] != s.spec.Key.Domain {
		err = classifiedErrorf(target.Conflict, "the network %s does not belong to this deployment; remove it",
			s.networkName())
	}
	return found.Network.Network, ignoreMissing(err)
}

// ensureNetwork returns the ID of the overlay network, and creates the network if it does not exist yet.
func (s session) ensureNetwork(ctx context.Context) (string, error) {
	if there, err := s.findNetwork(ctx); err != nil || there.ID != "" {
		return there.ID, err
	}

	o := client.NetworkCreateOptions{Driver: "overlay", Scope: "swarm", Labels: s.sharedLabels()}
	if s.subnet.IsValid() {
		o.IPAM = &network.IPAM{Driver: "default", Config: []network.IPAMConfig{{Subnet: s.subnet}}}
	}

	made, err := s.api.NetworkCreate(ctx, s.networkName(), o)
	if err != nil {
		// Another machine may have created the network in the meantime.
		if there, failed := s.findNetwork(ctx); failed == nil && there.ID != "" {
			return there.ID, nil
		}
	}

	return made.ID, err
}

// countAttachedServices returns how many services use a network.
func countAttachedServices(services []swarm.Service, networkID string) (n int) {
	for _, service := range services {
		for _, a := range service.Spec.TaskTemplate.Networks {
			if a.Target == networkID {
				n++
			}
		}
	}

	return n
}

// reviewNetwork checks that the overlay network has addresses for the given number of new machines, and that a new
// subnet overlaps no other network. It adds its findings to r.
func (s session) reviewNetwork(ctx context.Context, inv inventory, machines int, r *cluster.Review) error {
	own, err := s.findNetwork(ctx)
	if err != nil {
		return err
	}

	bits := int(cmp.Or(s.node.Cluster.SubnetSize, 24))

	if own.ID == "" {
		r.Notes = append(r.Notes, i18n.Textf("the swarm gets the overlay network %s", s.networkName()))
	}

	if len(own.IPAM.Config) > 0 {
		bits = own.IPAM.Config[0].Subnet.Bits()
	} else if s.subnet.IsValid() {
		bits = s.subnet.Bits()

		others, err := s.api.NetworkList(ctx, client.NetworkListOptions{})
		if err != nil {
			return err
		}

		slices.SortFunc(others.Items, func(a, b network.Summary) int { return strings.Compare(a.Name, b.Name) })
		for _, n := range others.Items {
			if slices.ContainsFunc(n.IPAM.Config,
				func(c network.IPAMConfig) bool { return c.Subnet.Overlaps(s.subnet) }) {
				r.Blockers = append(r.Blockers,
					i18n.Textf("%s overlaps with the network %s; change %s", s.subnet, n.Name, keySubnet))
			}
		}
	}

	// The first address, the last address and the gateway are reserved, and so is one address for each node with a
	// task.
	machines += countAttachedServices(inv.services, own.ID)
	if room := 1<<max(32-bits, 0) - 3 - min(len(inv.nodes), machines); machines > room {
		r.Blockers = append(r.Blockers, i18n.Textf("the overlay network has addresses for %d machines, not %d; "+
			"set a larger %s, which takes effect after destroy", max(room, 0), machines, keySubnet))
	}

	return nil
}
