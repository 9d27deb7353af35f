package swarm

import (
	"slices"
	"testing"

	"github.com/moby/moby/api/types/swarm"
)

func TestANewReplicaAvoidsTheNodesOfTheOthers(t *testing.T) {
	const ofWeb = "engine.replicas = web"

	var services []swarm.Service
	var tasks []swarm.Task
	run := func(s settings, node string) {
		service := swarm.Service{ID: s.spec.Key.Scope}
		service.Spec.Labels = map[string]string{labelReplicas: s.replicasToken()}

		services = append(services, service)
		tasks = append(tasks, swarm.Task{ServiceID: service.ID, NodeID: node, DesiredState: swarm.TaskStateRunning})
	}
	expect := func(s settings, want ...string) {
		t.Helper()

		if got := newInventory(threeNodes(), services, tasks, nil).nodesOfReplicas(s); !slices.Equal(got, want) {
			t.Errorf("%s avoids %q, want %q", s.spec.Key.Scope, got, want)
		}
	}

	run(machineWith(t, "/db"), "id-b")
	run(machineWith(t, "/web", ofWeb), "id-a")
	expect(machineWith(t, "/web2", ofWeb), "id-a")

	// A replica shares a node if it could not run otherwise. The third node is drained.
	expect(machineWith(t, "/web2", ofWeb, "engine.constraint = node.role == manager"))

	run(machineWith(t, "/web2", ofWeb), "id-b")
	expect(machineWith(t, "/web3", ofWeb))
}
