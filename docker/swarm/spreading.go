package swarm

import (
	"context"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/swarm"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/runtime/target"
)

// A swarm only spreads the tasks of one service, and each machine is a service of its own. So a new machine gets
// constraints that keep it off the nodes of its replicas. They are removed once it runs, so that it can move to any
// node. That does not restart its task (IsTaskDirty in SwarmKit).

const (
	// labelReplicas is the same for the services whose tasks should not share a node.
	labelReplicas = "rbc.replicas"
	// avoidancePrefix begins a constraint that only serves the first placement. Users write it with spaces.
	avoidancePrefix = "node.id!="
)

func (s settings) replicasToken() string {
	return target.Key{Domain: s.spec.Key.Domain, App: s.spec.Key.App, Scope: s.Replicas}.Token()
}

// nodesOfReplicas returns the IDs of the nodes that a new machine should avoid. It returns none if no other node could
// run the machine.
func (inv inventory) nodesOfReplicas(s settings) (ids []string) {
	for _, service := range inv.services {
		if service.Spec.Labels[labelReplicas] != s.replicasToken() {
			continue
		}

		for _, t := range inv.tasks[service.ID] {
			if t.NodeID != "" && t.DesiredState == swarm.TaskStateRunning && !slices.Contains(ids, t.NodeID) {
				ids = append(ids, t.NodeID)
			}
		}
	}

	isFree := func(n *node) bool { return !slices.Contains(ids, n.ID) && n.whyUnsuitable(s) == "" }
	if !slices.ContainsFunc(inv.nodes, isFree) {
		return nil
	}

	return ids
}

// spread changes the spec of a new service so that its task starts on a node without replicas. It leaves a machine
// alone whose volumes choose its node.
func (s session) spread(ctx context.Context, spec *swarm.ServiceSpec) error {
	spec.Labels[labelReplicas] = s.replicasToken()
	if containerOf(spec.TaskTemplate).Labels[labelNode] != "" {
		return nil
	}

	inv, err := s.loadInventory(ctx)
	for _, id := range inv.nodesOfReplicas(s.settings) {
		placement := spec.TaskTemplate.Placement
		placement.Constraints = append(placement.Constraints, avoidancePrefix+id)
	}

	return err
}

func isAvoidance(constraint string) bool { return strings.HasPrefix(constraint, avoidancePrefix) }

// liftAvoidance removes the constraints that spread has added.
func liftAvoidance(ctx context.Context, s session) error {
	service, err := s.findService(ctx)
	if err != nil {
		return err
	}

	placement := service.Spec.TaskTemplate.Placement
	isOurs := func(constraint string) bool {
		return isAvoidance(constraint) && !slices.Contains(s.constraints, constraint)
	}
	if placement == nil || !slices.ContainsFunc(placement.Constraints, isOurs) {
		return nil
	}

	placement.Constraints = slices.DeleteFunc(placement.Constraints, isOurs)
	_, err = s.api.ServiceUpdate(ctx, service.ID, client.ServiceUpdateOptions{
		Version: service.Version, Spec: service.Spec,
	})

	return err
}
