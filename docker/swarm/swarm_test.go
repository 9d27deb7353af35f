package swarm

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/swarm"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/runtime/target"
)

func TestWrongPropertiesAreRefused(t *testing.T) {
	for line, want := range map[string]string{
		"engine.constraint = disk=ssd":                             "ATTRIBUTE == VALUE",
		"swarm.subnet = 10.42.0.1/22":                              "10.42.0.0/22",
		"swarm.node.b = b.example.org":                             "ssh://USER@HOST",
		"swarm.registry.user = ops":                                "swarm.registry.password is needed",
		"swarm.volume.option.device = :/srv/data":                  "<volume>",
		"engine.env.BIG = " + strings.Repeat("x", secretSizeLimit): "a secret must have fewer",
	} {
		_, err := readSettings(specWith("/vm", line))
		if target.ClassOf(err) != target.Invalid || !strings.Contains(errorReason(err), want) {
			t.Errorf("%.50s: %v, want %q", line, err, want)
		}
	}
}

func TestOnlyAManagerNodeIsAccepted(t *testing.T) {
	for want, node := range map[string]swarm.Info{
		"docker swarm init":   {LocalNodeState: swarm.LocalNodeStateInactive},
		"docker swarm unlock": {LocalNodeState: swarm.LocalNodeStateLocked},
		"not ready: no leader": {
			LocalNodeState:   swarm.LocalNodeStateActive,
			ControlAvailable: true,
			Error:            "no leader",
		},
	} {
		if err := checkManagerNode("unix:///s", node, ""); err == nil || !strings.Contains(errorReason(err), want) {
			t.Errorf("%+v: %v, want %q", node, err, want)
		}
	}
}

func TestNothingIsPublicUnlessTheTargetSaysSo(t *testing.T) {
	const ports = "machine.ports = 8080:80, 127.0.0.1:5432:5432, 53/udp"
	for publish, want := range map[string]string{"": unsetTrait, "host": "0:53/udp, 8080:80/tcp"} {
		service := machineWith(t, "/vm", ports, "swarm.publish = "+publish).serviceSpec("", "", "")
		if got := serviceTraits(service)["ports"]; got != want {
			t.Errorf("with %q, the ports are %s, want %s", publish, got, want)
		}
	}
}

func TestOnlyItsRegistryGetsTheLogin(t *testing.T) {
	for image, own := range map[string]string{
		"debian:12": "docker.io", "team/shop": "docker.io", "r.example.org/shop": "r.example.org",
		"r.example.org.example.com/shop": "", "localhost/shop": "",
	} {
		for _, host := range []string{"docker.io", "r.example.org"} {
			s := machineWith(t, "/vm", "engine.image = "+image,
				"swarm.registry = "+host, "swarm.registry.user = u", "swarm.registry.password = p")
			if sent := s.registryAuth() != ""; sent != (host == own) {
				t.Errorf("the login of %s is sent for %s: %t", host, image, sent)
			}
		}
	}
}

func TestAServiceWithoutARunningTaskIsCreating(t *testing.T) {
	task := func(desired, state swarm.TaskState, reason string) swarm.Task {
		return swarm.Task{DesiredState: desired, Status: swarm.TaskStatus{State: state, Err: reason}}
	}
	service := swarm.Service{Spec: machineWith(t, "/vm").serviceSpec("", "", "")}
	for want, tasks := range map[string][]swarm.Task{
		"waiting for its task": nil,
		"No such image":        {task("ready", "preparing", ""), task("shutdown", "rejected", "No such image")},
		"no suitable node":     {task("running", "pending", "no suitable node"), task("shutdown", "running", "")},
	} {
		if m := machineState(service, tasks); m.Phase != target.Creating ||
			!strings.Contains(m.Waiting.String(), want) {
			t.Errorf("%+v, want %q", m, want)
		}
	}
}

func TestDriftNeedsNoModel(t *testing.T) {
	whole := machineWith(t, "/vm", withVolume, "engine.image = docker.io/library/debian", "engine.memory = 1g")
	service := whole.serviceSpec("", "", "id-a")
	service.TaskTemplate.ContainerSpec.Image = "debian:latest"
	service.TaskTemplate.Placement = nil

	want := []target.Difference{{What: "constraints", Want: "node.id == id-a", Has: unsetTrait}}
	for _, s := range []settings{whole, machineWith(t, "/vm")} {
		if got := s.findDrift(service); !slices.Equal(got, want) {
			t.Errorf("with %v: %+v", s.spec.Properties, got)
		}
	}
}

func TestTheManagerFollowsTheEngine(t *testing.T) {
	node := swarm.Info{NodeAddr: "127.0.0.1", Cluster: &swarm.ClusterInfo{ID: "id"}}
	for _, c := range []struct{ endpoint, chosen, want string }{
		{"unix:///s", "", "|unix:///s|127.0.0.1:28568"},
		{"ssh://ops@a:2222", "", "ssh://ops@a:2222|unix:///var/run/docker.sock|127.0.0.1:28568"},
		{"ssh://a/run/s", "", "ssh://a|unix:///run/s|127.0.0.1:28568"},
		{"ssh://a", "local", "local|ssh://a|127.0.0.1:28568"},
		{"ssh://a", "ssh://other", "ssh://other|ssh://a|"},
	} {
		var p target.Proposal
		if err := proposeManager(&p, c.endpoint, c.chosen, node); err != nil {
			t.Fatal(err)
		}

		if got := cmp.Or(c.chosen, p.Manager) + "|" + p.Settings[0].Value + "|" + p.ManagerAddress; got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestTheEngineOfAnotherNode(t *testing.T) {
	nodes := threeNodes()
	with := machineWith(t, "/vm", "swarm.endpoint = ssh://ops@a:2222", "swarm.node.c = unix://"+t.TempDir()+"/none")
	if got := with.nodeEndpoint(nodes[1]); got != "ssh://ops@10.1.0.1:2222" {
		t.Errorf("the engine of b is %s", got)
	}

	s := session{&connection{}, with, New(docker.HostDiscovery())}
	if _, err := s.connectToNode(t.Context(), nodes[2]); err == nil ||
		!strings.Contains(errorReason(err), "set swarm.node.c = ") {
		t.Errorf("the error does not say what to set: %v", err)
	}
}
