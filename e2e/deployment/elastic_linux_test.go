//go:build e2e

package deployment_test

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/managerd"
)

// crowd runs the load of a sample until the returned function is called. It returns when all visitors are there.
func (s *story) crowd(t *testing.T, args ...string) (leave func()) {
	t.Helper()

	out, err := os.Create(filepath.Join(s.dir, "load.out"))
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()

	ctx, cancel := context.WithCancel(t.Context())
	load := exec.CommandContext(ctx, "bash", append([]string{filepath.Join(s.Source, "load.sh")}, args...)...)
	load.Stdout = out
	load.Stderr = out

	stop := sync.OnceFunc(func() {
		cancel()
		_ = load.Wait() // it was killed
	})

	t.Cleanup(stop)

	if err := load.Start(); err != nil {
		t.Fatal(err)
	}

	var said []byte
	s.events.Await(t, "a report of load.sh", func(managerd.App) bool {
		said, _ = os.ReadFile(out.Name()) // an error leaves it empty
		return bytes.Contains(said, []byte(" failed: "))
	})

	if !bytes.Contains(said, []byte(" failed: 0\n")) {
		t.Errorf("load.sh counts no pages without failures:\n%s", said)
	}

	return stop
}

// elasticStory is what TestLabOfElasticLamp does in containers.
const elasticStory = `
deploy all
settle
load /front/haproxy sessions 515 shared by Tomcat
run 10s
accept rules tomcats
run 3m
expect imports /front/haproxy GuestBook 4
destroy /app3
run 4m
expect /app3/tomcat/guestbook started
load /front/haproxy sessions 2 shared by Tomcat
run 5m
expect /app4 gone
expect /app3 gone
`

// startElasticLamp starts the lamp with shorter delays, slow pages, and a balancer that repeats no request.
func startElasticLamp(t *testing.T) *story {
	t.Helper()

	return startLab(t, "lamp", func(o *deployment.Options) {
		in := func(name string) string { return filepath.Join(o.Source, name) }
		edit(t, in("probes/HAProxy.measures"), "rest sessions", "rest sessions every 2s")
		edit(t, in("rules.autonomic/tomcats.drl"), "at 150\n", "at 150\nshrink after 10s\n")
		edit(t, in("graph/HAProxy/templates/haproxy.cfg"),
			"retries 5\n\toption redispatch 1\n\tretry-on ", "retries 0\n\t# retry-on ")
		slowPages(t, o)

		heal := "rule \"heal\"\nwhen\n\t@machine-dead-for(3s)\nthen\n\t@repair\nend\n"
		if err := os.WriteFile(in("rules.autonomic/heal.drl"), []byte(heal), 0o600); err != nil {
			t.Fatal(err)
		}
	})
}

// added waits until a machine that a rule adds is started. Its software is not yet.
func (s *story) added(t *testing.T, machine string) {
	t.Helper()
	s.events.Await(t, "the new machine "+machine, func(a managerd.App) bool {
		st, there := a.Status(machine)
		return there && st.State == lifecycle.DeployedStarted
	})
}

// replaced removes the container of a machine without the manager, and waits for another one.
func (s *story) replaced(t *testing.T, machine string) {
	t.Helper()

	app, _ := s.Manager().App(s.Name)
	was, _ := app.Status(machine)
	s.expect(machine)

	engine, err := client.New(client.WithHost(s.Engine))
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()

	if _, err := engine.ContainerRemove(testCtx(t), was.MachineID,
		client.ContainerRemoveOptions{Force: true}); err != nil {
		t.Fatalf("remove the container of %s: %v", machine, err)
	}

	began := time.Now()

	s.events.Await(t, "the replacement of "+machine, func(a managerd.App) bool {
		now, _ := a.Status(machine)
		return now.MachineID != was.MachineID && a.All(lifecycle.DeployedStarted)
	})

	t.Logf("%s is replaced after %s", machine, time.Since(began).Round(time.Millisecond))
}
