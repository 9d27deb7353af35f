//go:build e2e && linux

package swarm_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/moby/moby/api/types/swarm"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/e2e/clustertest/story"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/target"
)

// bed is a swarm of three nodes. TestLampOnASwarm has the workers, and the other tests have the manager node.
type bed struct {
	*clustertest.Swarm
	manager clustertest.Node
	api     *client.Client
}

func newBed(t testing.TB, s *clustertest.Swarm) bed {
	e, err := docker.Connect(t.Context(), docker.HostDiscovery(), s.DockerHost(s.Nodes[0]))
	must(t, err)
	t.Cleanup(func() { _ = e.Close() })
	return bed{s, s.Nodes[0], e.Client()}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestSwarm(t *testing.T) {
	clustertest.UseSwarm(t, func(s *clustertest.Swarm) { newBed(t, s).runParts(t) })
}

// runParts runs the parts at once whatever -parallel says, because they mostly wait for the swarm.
func (b bed) runParts(t *testing.T) {
	var parts sync.WaitGroup
	parts.Go(func() { t.Run("contract", b.contract) })
	t.Run("refusals", b.refusals)
	t.Run("the engine is away", b.away)
	t.Run("images", b.images)
	t.Run("volumes", b.volumes)
	t.Run("registry", b.registry)
	parts.Wait()
}

// overSSH returns the variables of a user whose engine is the manager node, by SSH. That node gets the key too.
func (b bed) overSSH(t testing.TB) []string {
	ssh, err := exec.LookPath("ssh")
	must(t, err)

	dir := b.Home(t)
	script := fmt.Sprintf("#!/bin/sh\nexec %s -F /dev/null -i %s -o UserKnownHostsFile=%s \"$@\"\n",
		ssh, b.Key(), b.KnownHosts())
	must(t, os.WriteFile(filepath.Join(dir, "ssh"), []byte(script), 0o700))
	for _, file := range []string{".ssh/id_ed25519", ".ssh/known_hosts"} {
		text, err := os.ReadFile(filepath.Join(dir, file))
		must(t, err)
		b.Run(t, b.manager, fmt.Sprintf("umask 077; printf %%s '%s' >/root/%s", text, file))
	}

	return []string{
		"HOME=" + dir, "PATH=" + dir + ":" + os.Getenv("PATH"), "DOCKER_HOST=ssh://root@" + b.manager.Address,
	}
}

func (b bed) cluster(t testing.TB) story.Cluster {
	return story.Cluster{
		Bed: b.Bed, Env: b.overSSH(t), Target: "engine.constraint = node.role == worker",
		Flags: []string{"--on", "swarm", "--publish", "host", "--image", clustertest.LampImage},
		Safe:  b.Nodes[1], Victim: b.Nodes[2], Cordon: b.Cordon, Drain: b.Drain, Replaces: true, Left: b.left,
		AwaitLoss: func(t testing.TB, n clustertest.Node) {
			wait.True(t, n.Name+" to be down", func() bool {
				found, err := b.api.NodeInspect(t.Context(), n.Name, client.NodeInspectOptions{})
				return err == nil && found.Node.Status.State == swarm.NodeStateDown
			})
		},
		KillManager: func(t testing.TB, st api.Status) { b.Run(t, b.manager, fmt.Sprint("kill -KILL ", st.Pid)) },
	}
}

func (b bed) images(t *testing.T) {
	c := story.Cluster{
		Bed:    b.Bed,
		Flags:  []string{"--on", "swarm", "--publish", "host"},
		Target: "engine.constraint = " + onManager,
		Left:   b.left,
	}

	story.Images(t, c, story.ImageFacts{Port: "8091", Hostname: "store", Workloads: func() string {
		front := b.Docker(t, b.manager, "service", "ls", "--quiet", "--filter=name=images-front")
		return b.Docker(t, b.manager, "service", "inspect", front)
	}})
}

// objects returns the services, secrets, configs, networks and volumes of the manager node whose domain has a prefix.
func (b bed) objects(t testing.TB, prefix string) (names []string) {
	add := func(kind, name string, labels map[string]string) {
		if strings.HasPrefix(labels[target.LabelDomain], prefix) {
			names = append(names, kind+" "+name)
		}
	}

	services, err := b.api.ServiceList(t.Context(), client.ServiceListOptions{})
	must(t, err)
	for _, s := range services.Items {
		add("service", s.Spec.Name, s.Spec.Labels)
	}

	secrets, err := b.api.SecretList(t.Context(), client.SecretListOptions{})
	must(t, err)
	for _, s := range secrets.Items {
		add("secret", s.Spec.Name, s.Spec.Labels)
	}

	configs, err := b.api.ConfigList(t.Context(), client.ConfigListOptions{})
	must(t, err)
	for _, c := range configs.Items {
		add("config", c.Spec.Name, c.Spec.Labels)
	}

	networks, err := b.api.NetworkList(t.Context(), client.NetworkListOptions{})
	must(t, err)
	for _, n := range networks.Items {
		add("network", n.Name, n.Labels)
	}

	volumes, err := b.api.VolumeList(t.Context(), client.VolumeListOptions{})
	must(t, err)
	for _, v := range volumes.Items {
		add("volume", v.Name, v.Labels)
	}

	return names
}

// left counts the record and the lock of a volume as its parts.
func (b bed) left(t testing.TB, domain string) (volumes, others []string) {
	others = b.objects(t, domain)
	filter := "--filter=label=" + target.LabelDomain + "=" + domain
	for _, n := range b.Nodes[1:] {
		others = append(others, strings.Fields(b.Docker(t, n, "ps", "-aq", filter))...)
		for name := range strings.FieldsSeq(b.Docker(t, n, "volume", "ls", "-q", filter)) {
			if strings.HasSuffix(name, ".lock") {
				others = append(others, name)
			} else {
				volumes = append(volumes, name)
			}
		}
	}

	return volumes, slices.DeleteFunc(others, func(name string) bool {
		return slices.Contains(volumes, strings.TrimSuffix(strings.TrimPrefix(name, "config "), ".lock"))
	})
}

func BenchmarkTwentyMachines(b *testing.B) {
	s := newBed(b, clustertest.NewSwarm(b))
	s.Docker(b, s.manager, "network", "create", "--driver", "overlay", "bare")
	b.Cleanup(func() { s.Docker(b, s.manager, "network", "rm", "bare") })

	c := s.cluster(b)

	// both sides use the socket
	c.Target = ""
	c.Env = []string{"DOCKER_HOST=" + s.DockerHost(s.manager)}
	story.Benchmark(b, c, s.startBare)
}

// startBare starts services whose tasks only sleep.
func (b bed) startBare(t *testing.B, count int) (remove func()) {
	var ids []string
	for range count {
		made, err := b.api.ServiceCreate(t.Context(), client.ServiceCreateOptions{Spec: swarm.ServiceSpec{
			Annotations:  swarm.Annotations{Labels: map[string]string{"bare": "true"}},
			EndpointSpec: &swarm.EndpointSpec{Mode: swarm.ResolutionModeDNSRR},
			TaskTemplate: swarm.TaskSpec{
				Networks: []swarm.NetworkAttachmentConfig{{Target: "bare"}},
				ContainerSpec: &swarm.ContainerSpec{
					Image: clustertest.LampImage, Command: []string{"sleep", "infinity"}, StopSignal: "SIGKILL",
				},
			},
		}})

		must(t, err)
		ids = append(ids, made.ID)
	}

	running := func(want int) {
		wait.True(t, fmt.Sprint(want, " running tasks"), func() bool {
			found, err := b.api.TaskList(t.Context(), client.TaskListOptions{
				Filters: client.Filters{}.Add("label", "bare"),
			})
			isIdle := func(task swarm.Task) bool { return task.Status.State != swarm.TaskStateRunning }
			return err == nil && len(slices.DeleteFunc(found.Items, isIdle)) == want
		})
	}

	running(count)
	return func() {
		b.Docker(t, b.manager, append([]string{"service", "rm"}, ids...)...)
		running(0)
	}
}
