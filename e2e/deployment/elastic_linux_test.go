//go:build e2e

package deployment_test

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/simulator/simulatortest"
)

// crowd runs the load of a sample until the returned function is called.
func (s *story) crowd(t *testing.T, args ...string) (leave func()) {
	t.Helper()
	out, err := os.Create(filepath.Join(s.dir, "load.out"))
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	ctx, cancel := context.WithCancel(t.Context())
	load := exec.CommandContext(ctx, "bash", append([]string{filepath.Join(s.Source, "load.sh")}, args...)...)
	load.Stdout, load.Stderr = out, out
	stop := sync.OnceFunc(func() {
		cancel()
		_ = load.Wait() // it was killed
	})
	t.Cleanup(stop)
	if err := load.Start(); err != nil {
		t.Fatal(err)
	}
	return func() {
		t.Helper()
		var said []byte
		s.events.Await(t, "a report of load.sh", func(managerd.App) bool {
			said, _ = os.ReadFile(out.Name()) // an error leaves it empty
			return bytes.Contains(said, []byte(" failed: "))
		})
		stop()
		if !bytes.Contains(said, []byte(" failed: 0\n")) {
			t.Errorf("load.sh counts no pages without failures:\n%s", said)
		}
	}
}

// Under load, the rules of the lamp add a Tomcat, which serves. After the load it is removed. No request fails. Then the machine of the
// database is lost, and a rule replaces it.
func TestLabOfElasticLamp(t *testing.T) {
	t.Parallel()
	e2e.Docker.Require(t)
	s := startLab(t, "lamp", func(o *deployment.Options) {
		in := func(name string) string { return filepath.Join(o.Source, name) }
		edit(t, in("probes/HAProxy.measures"), "rest busy", "rest busy every 1s")
		edit(t, in("probes/HAProxy.measures"), "rest idle", "rest idle every 1s")
		edit(t, in("probes/HAProxy.measures.properties"), "many = 200", "many = 30")
		edit(t, in("probes/HAProxy.measures.properties"), "few = 20", "few = 5")
		edit(t, in("rules.autonomic/remove-app.drl"), "period is 180s", "period is 1s")
		heal := "rule \"heal\"\nwhen\n\t@machine-dead-for(3s)\nthen\n\t@repair\nend\n"
		if err := os.WriteFile(in("rules.autonomic/heal.drl"), []byte(heal), 0o600); err != nil {
			t.Fatal(err)
		}
	})
	s.do(t, manager.SetRule{Do: manager.Accept})
	url := s.url(t, "/front")
	s.checked(t, "/front")

	v := s.visit(t, patient)
	v.meets(t, "/app1")
	began := time.Now()
	leave := s.crowd(t, url, "80")
	v.meets(t, "/app3")
	t.Logf("the third Tomcat serves after %s", time.Since(began).Round(time.Millisecond))
	// The Tomcat stays for longer than the sleep period of the rule that removes it, because each wait takes 10 ms.
	for range 100 {
		v.meets(t, "/app3")
	}
	s.events.Await(t, "three Tomcats to be less busy than two", func(managerd.App) bool { return !s.busy() })

	began = time.Now()
	leave()
	simulatortest.Chapter{Gone: "/app3"}.Await(t, s.events)
	t.Logf("it is removed after %s", time.Since(began).Round(time.Millisecond))
	v.misses(t, "/app3")
	v.leave(t)
	for _, st := range s.Statuses() {
		if st.Failure != nil {
			t.Errorf("%s failed: %v", st.Path, st.Failure)
		}
	}

	s.replaced(t, "/back")
	s.checked(t, "/front")
	s.gone(t)
}

// busy reports whether the newest result of the probe of the balancer raises its event.
func (s *story) busy() bool {
	for _, line := range slices.Backward(s.LastOutput("/front/haproxy", "probe")) {
		if strings.HasPrefix(line, "rest busy:") {
			return !strings.Contains(line, "no event")
		}
	}
	return false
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
	if _, err := engine.ContainerRemove(testCtx(t), was.MachineID, client.ContainerRemoveOptions{Force: true}); err != nil {
		t.Fatalf("remove the container of %s: %v", machine, err)
	}
	began := time.Now()
	s.events.Await(t, "the replacement of "+machine, func(a managerd.App) bool {
		now, _ := a.Status(machine)
		return now.MachineID != was.MachineID && a.All(lifecycle.DeployedStarted)
	})
	t.Logf("%s is replaced after %s", machine, time.Since(began).Round(time.Millisecond))
}
