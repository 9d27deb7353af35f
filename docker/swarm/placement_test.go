package swarm

import (
	"fmt"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/swarm"

	"github.com/roboconf/workbench/runtime/target"
)

// machineWith returns the settings of a machine with lines of properties.
func machineWith(t *testing.T, scope string, lines ...string) settings {
	t.Helper()
	s, err := readSettings(specWith(scope, lines...))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func specWith(scope string, lines ...string) target.Spec {
	spec := target.Spec{
		Key:    target.Key{Domain: "shop-1", App: "shop", Scope: scope, Gen: 1},
		Origin: target.Origin{Environment: "prod"}, Properties: map[string]string{},
	}

	for _, line := range lines {
		key, value, _ := strings.Cut(line, " = ")
		spec.Properties[key] = value
	}

	return spec
}

// threeNodes returns the manager node a, b with an SSD, and the drained c. Each has one processor and 1 GiB.
func threeNodes() (nodes []swarm.Node) {
	for i, name := range []string{"a", "b", "c"} {
		nodes = append(nodes, swarm.Node{
			ID: "id-" + name, Spec: swarm.NodeSpec{Role: swarm.NodeRoleWorker},
			Status: swarm.NodeStatus{State: swarm.NodeStateReady, Addr: fmt.Sprintf("10.%d.0.1", i)},
			Description: swarm.NodeDescription{
				Hostname: name, Platform: swarm.Platform{OS: "linux"},
				Resources: swarm.Resources{NanoCPUs: 1e9, MemoryBytes: 1 << 30},
			},
		})
	}

	nodes[0].Spec.Role = swarm.NodeRoleManager
	nodes[2].Spec.Availability = swarm.NodeAvailabilityDrain
	nodes[1].Spec.Labels = map[string]string{"disk": "ssd"}

	return nodes
}

func wantPlace(t *testing.T, inv inventory, s settings, want string) {
	t.Helper()

	n, err := inv.reserveNode(s)
	got := fmt.Sprint(err)
	if err == nil {
		got = "placed on " + n.name()
	}
	if !strings.Contains(got, want) {
		t.Errorf("%v: %s; want %q", s.spec.Properties, got, want)
	}
}

const withVolume = "machine.volumes = data:/data"

func TestMachinesTakeFromTheirNodes(t *testing.T) {
	for lines, places := range map[string][]string{
		"engine.memory = 600m": {
			"placed on a", "placed on b", "424 MiB left for engine.memory = 600 MiB; c is drained",
		},
		"engine.cpus = 1": {"placed on a", "placed on b", "a has none left for engine.cpus = 1"},
		withVolume:        {"placed on a", "placed on b", "placed on a"},

		"engine.constraint = node.labels.disk == SSD": {"placed on b"},
		"engine.constraint = node.ip != 10.0.0.0/16":  {"placed on b"},
		"engine.constraint = node.role==worker, node.labels.disk != ssd": {
			"a does not meet node.role==worker; b does not",
		},
		"swarm.publish = host;machine.ports = 80:80": {
			"placed on a", "placed on b", "80/tcp to /vm0",
		},
		"swarm.publish = host;machine.ports = 0:80": {"placed on a", "placed on a"},
		withVolume + ";swarm.volume.driver = ceph":  {"a lacks the volume driver ceph"},
	} {
		inv := newInventory(threeNodes(), nil, nil, nil)
		for i, want := range places {
			wantPlace(t, inv, machineWith(t, fmt.Sprint("/vm", i), strings.Split(lines, ";")...), want)
		}
	}
}

func TestOtherServicesCount(t *testing.T) {
	other := swarm.Service{ID: "s", Spec: machineWith(t, "/other", "engine.cpus = 1").serviceSpec("", "", "")}
	other.Endpoint.Ports = []swarm.PortConfig{{Protocol: "tcp", PublishedPort: 80, PublishMode: "ingress"}}
	inv := newInventory(threeNodes(), []swarm.Service{other}, []swarm.Task{
		{ServiceID: "s", NodeID: "id-a", Status: swarm.TaskStatus{State: swarm.TaskStateRunning}},
		{ServiceID: "s", NodeID: "id-b", Status: swarm.TaskStatus{State: swarm.TaskStateFailed}},
	}, nil)

	wantPlace(t, inv, machineWith(t, "/vm", "engine.cpus = 1"), "placed on b")
	wantPlace(t, inv, machineWith(t, "/vm", "swarm.publish = host", "machine.ports = 80:80"),
		"b has given the port 80/tcp to the service shop-other")
}

// Names and labels are written out, because swarms keep them for later releases.
func TestARecordOfFormat1BindsItsMachine(t *testing.T) {
	for node, want := range map[string]string{
		"b": "placed on b", "c": "on the node c, which is drained", "d": "on the node d, which has left the swarm",
	} {
		var record swarm.Config
		record.Spec.Labels = map[string]string{
			"rbc.node":          "id-" + node,
			"rbc.node-name":     node,
			"rbc.volume-format": "1",
		}

		inv := newInventory(threeNodes(), nil, nil, map[string]swarm.Config{"shop-db-data-44cbfaf3": record})
		wantPlace(t, inv, machineWith(t, "/db", withVolume), want)
		record.Spec.Labels["rbc.volume-format"] = "3"
		wantPlace(t, inv, machineWith(t, "/db", withVolume), "use a later roboconf")
	}
}
