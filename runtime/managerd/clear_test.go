package managerd

import (
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
)

// LC-82: the instances of a machine are stopped before its end, children first. Where the host stays, they are
// undeployed too.
func TestInstancesLeaveBeforeTheirMachine(t *testing.T) {
	const child, parent = "/app1/tomcat/guestbook", "/app1/tomcat"
	all := []string{"stop " + child, "stop " + parent, "undeploy " + child, "undeploy " + parent}
	for _, c := range []struct {
		name       string
		stays      bool
		fails      string
		dead       bool
		recipes    []string
		said       string
		checkEvery time.Duration
	}{
		{name: "the host ends too", recipes: all[:2]},
		{name: "the host stays", stays: true, recipes: all},
		{name: "a stop fails", stays: true, fails: all[0], recipes: all},
		{name: "an undeploy fails", stays: true, fails: all[3], recipes: all, said: "may still have " + parent},
		{
			name:  "the agent has just died",
			stays: true,
			dead:  true,
			said:  "/app1 is removed although its agent does not answer",
		},
		{name: "the agent is silent", stays: true, dead: true, checkEvery: time.Second, said: "does not answer"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, func(cfg *Config) {
					cfg.CheckEvery = c.checkEvery
					cfg.HostStays = func(map[string]string) bool { return c.stays }
				})

				w.machines.heartbeat = c.checkEvery
				w.machines.fail[c.fails] = true
				w.events.Expect("/app1")
				w.sample(t, "lamp")
				w.do(t, "lamp", manager.DeployAndStart{})
				w.reach(t, "lamp", "everything started", allStarted)

				if c.dead {
					w.machines.killAgent("/app1")
				}
				if c.checkEvery > 0 {
					w.awaitState(t, "/app1", lifecycle.Problem)
				}

				from := len(w.machines.ran())
				w.do(t, "lamp", manager.UndeployAll{Path: "/app1"})
				w.awaitState(t, "/app1", lifecycle.NotDeployed)

				got := slices.DeleteFunc(w.machines.ran()[from:], func(r string) bool {
					return !slices.Contains(all, r)
				})
				if !slices.Equal(got, c.recipes) {
					t.Errorf("recipes are %q, want %q", got, c.recipes)
				}

				if c.said != "" {
					w.said(t, 0, c.said)
				}
			})
		})
	}
}

// The end of a machine that is gone does not wait for its agent.
func TestNoWaitForAMachineThatIsGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(cfg *Config) { cfg.HostStays = func(map[string]string) bool { return true } })
		w.events.Expect("/app1")
		w.sample(t, "lamp")
		w.do(t, "lamp", manager.DeployAndStart{})
		w.reach(t, "lamp", "everything started", allStarted)

		w.machines.mu.Lock()
		keys := slices.Collect(maps.Keys(w.machines.up))
		w.machines.mu.Unlock()

		key := keys[slices.IndexFunc(keys, func(k target.Key) bool { return k.Scope == "/app1" })]
		if err := w.machines.Destroy(t.Context(), target.Spec{Key: key}); err != nil {
			t.Fatal(err)
		}

		began := time.Now()
		w.do(t, "lamp", manager.UndeployAll{Path: "/app1"})
		w.awaitState(t, "/app1", lifecycle.NotDeployed)
		if took := time.Since(began); took >= answerTimeout {
			t.Errorf("the end took %s", took)
		}
	})
}

// killAgent ends the agent of a machine, which goes on running. It returns when the agent takes no more messages.
func (m *machines) killAgent(path string) {
	defer synctest.Wait()

	m.mu.Lock()
	defer m.mu.Unlock()

	for key, h := range m.up {
		if key.Scope == path {
			h.stop()
		}
	}
}

// awaitState waits for the state of an instance of the lamp, in virtual time.
func (w *world) awaitState(t *testing.T, path string, state lifecycle.State) {
	t.Helper()

	reached := func(a App) bool {
		s, _ := a.Status(path)
		return s.State == state
	}

	if err := w.Wait(t.Context(), "lamp", reached); err != nil {
		t.Fatal(err)
	}
}
