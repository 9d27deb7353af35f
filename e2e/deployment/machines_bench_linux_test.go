//go:build e2e

package deployment_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers/drivers"
	containers "github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/server"
)

// BenchmarkMachines makes machines that are containers, until the manager hears each agent, against the same containers
// from the bare engine: created, started, nothing else. It also tells the memory of a machine, how long the end of all
// takes.
func BenchmarkMachines(b *testing.B) {
	e2e.Docker.Require(b)
	agent := e2e.Program(b, "roboconf-agent")
	for _, n := range []int{1, 10, 50, 100} {
		b.Run(fmt.Sprintf("n=%d", n), func(b *testing.B) {
			var ours, bare, down time.Duration
			memory := 0
			for b.Loop() {
				bare += bareMachines(b, agent, n)
				up, mib, end := ourMachines(b, agent, n)
				ours += up
				down += end
				memory = mib
			}

			b.ReportMetric(ours.Seconds()/float64(b.N), "up-s")
			b.ReportMetric(ours.Seconds()/bare.Seconds(), "up/bare")
			b.ReportMetric(down.Seconds()/float64(b.N), "down-s")
			b.ReportMetric(float64(memory)/float64(n), "MiB/machine")
		})
	}
}

// ourMachines gives the time until every machine spoke, the memory of all agents, the time until nothing is left.
func ourMachines(b *testing.B, agent string, n int) (up time.Duration, mib int, down time.Duration) {
	b.Helper()

	dir := filepath.Join(b.TempDir(), "many")
	for name, text := range map[string]string{
		"graph/main.graph":         "VM {\n\tinstaller: target;\n}\n",
		"instances/main.instances": fmt.Sprintf("instance of VM {\n\tname: vm;\n\tcount: %d;\n}\n", n),
		"descriptor/application.properties": "" +
			"application-name = Many\napplication-version = 1.0\napplication-dsl-id = roboconf-1.0\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
	} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755); err != nil {
			b.Fatal(err)
		}

		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			b.Fatal(err)
		}
	}

	ctx, cancel := context.WithTimeout(b.Context(), 5*time.Minute)
	defer cancel()

	s, err := (server.Program{Version: "test"}).Open(ctx, deployment.Options{
		Platforms: platforms(), Root: filepath.Join(b.TempDir(), "sites"), Source: dir, Machines: containers.Kind,
		Agent: []string{agent}, Brokers: drivers.All(),
	})
	if err != nil {
		b.Fatal(err)
	}

	began := time.Now()
	c, err := s.Plan(ctx)
	if err == nil {
		err = s.Apply(ctx, c)
	}
	if err == nil {
		err = s.Started(ctx)
	}

	up = time.Since(began)

	if err != nil {
		b.Error(err)
	}

	mib = resident(b, agent)
	began = time.Now()

	if err := s.Down(context.WithoutCancel(ctx), time.Minute, func(api.Report) {}); err != nil {
		b.Error(err)
	}

	return up, mib, time.Since(began)
}

// resident is the memory of all processes of a program, in MiB.
func resident(b *testing.B, program string) int {
	b.Helper()

	found, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		b.Fatal(err)
	}

	kib := 0
	for _, file := range found {
		text, err := os.ReadFile(file)
		if err != nil || !strings.HasPrefix(string(text), "/usr/local/bin/"+filepath.Base(program)) {
			continue // it ended meanwhile, or is another one
		}

		status, err := os.ReadFile(filepath.Join(filepath.Dir(file), "status"))
		if err != nil {
			continue
		}

		_, rest, _ := strings.Cut(string(status), "VmRSS:")
		size, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
		if n, err := strconv.Atoi(size); err == nil {
			kib += n
		}
	}

	return kib >> 10
}

// bareMachines gives the time that the engine takes for the same containers, asked for by as many workers.
func bareMachines(b *testing.B, agent string, n int) time.Duration {
	b.Helper()

	ctx := b.Context()
	own, err := docker.Connect(ctx, docker.HostDiscovery(), "")
	if err != nil {
		b.Fatal(err)
	}
	defer own.Close()

	tag, err := own.Prepare(ctx, docker.MachineImage("", nil), nil)
	if err != nil {
		b.Fatal(err)
	}

	name := fmt.Sprintf("bare-%d", os.Getpid())
	shared, err := own.Network(ctx, name)
	if err != nil {
		b.Fatal(err)
	}

	api, err := client.New(client.WithHost(own.Host()))
	if err != nil {
		b.Fatal(err)
	}
	defer api.Close()

	ids := make([]string, n)
	began := time.Now()

	var work sync.WaitGroup
	const workers = 8 // as many as a deployment has
	slots := make(chan struct{}, workers)
	for i := range n {
		slots <- struct{}{}

		work.Go(func() {
			defer func() { <-slots }()

			made, err := api.ContainerCreate(ctx, client.ContainerCreateOptions{
				Config: &container.Config{Image: tag, Entrypoint: []string{"sleep", "1000"}},
				HostConfig: &container.HostConfig{
					NetworkMode: container.NetworkMode(shared.Name),
					Init:        new(true),
					Binds:       []string{agent + ":/usr/local/bin/roboconf-agent:ro"},
				},
			})

			if err == nil {
				ids[i] = made.ID
				_, err = api.ContainerStart(ctx, made.ID, client.ContainerStartOptions{})
			}

			if err != nil {
				b.Error(err)
			}
		})
	}

	work.Wait()
	took := time.Since(began)

	for _, id := range ids {
		if _, err := api.ContainerRemove(ctx, id, client.ContainerRemoveOptions{Force: true}); err != nil {
			b.Error(err)
		}
	}

	if err := own.RemoveNetwork(ctx, name); err != nil {
		b.Error(err)
	}

	return took
}
