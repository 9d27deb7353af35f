package fsmtest

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// rebootOffline restarts a machine whose agent finds no broker, and lets a time pass for that agent alone. Its messages
// wait as in an outbox, until the result is called.
func rebootOffline(t *testing.T, b *Harness, path string, passes time.Duration) (connect func()) {
	t.Helper()

	key := Key(App, path)

	c := agent.Config{
		App:       App,
		Scope:     path,
		Address:   fakeAddress(path),
		Epoch:     "offline",
		BootID:    "next",
		Heartbeat: 5 * time.Second,
	}

	a := agent.New(c, b.Kill(path))
	alone := New(Lamp())
	alone.Now = b.Now
	alone.Agents[key] = a
	alone.Recipe = b.Recipe
	alone.applyEffects(key, a.Start(b.Now))
	alone.Advance(passes)
	b.Runs = append(b.Runs, alone.Runs...)

	return func() {
		b.Agents[key] = a
		b.applyEffects(key, a.Start(b.Now))

		for _, p := range alone.published {
			b.route(key, p)
		}

		b.Inject(path, fsm.Connected{})
		b.Settle()
	}
}

// LC-104: without a broker, instances start with the last known imports, and keep them however long that lasts. The
// return of the broker disturbs neither them nor their importers.
func TestRebootWithoutBroker(t *testing.T) {
	b := lamp(t)
	from := len(b.Runs)
	connect := rebootOffline(t, b, vmTC, time.Hour)
	runs(t, b, from, "start "+tc)
	connect()
	b.Advance(2 * time.Minute)
	runs(t, b, from, "start "+tc)
	want(t, b, "ST ST ST ST ST ST")
}

// LC-104: a broker that answers in time gives the imports of now.
func TestRebootWaitsForBroker(t *testing.T) {
	b := lamp(t)
	from := len(b.Runs)
	connect := rebootOffline(t, b, vmTC, 10*time.Second)
	runs(t, b, from, "")
	do(t, b, stop(my))
	connect()
	b.Advance(2 * time.Minute)
	want(t, b, "ST S ST U ST U")
}

// LC-104: what changed while there was no broker is applied later.
func TestLastKnownImportsAreUpdated(t *testing.T) {
	t.Run("another address", func(t *testing.T) {
		b := lamp(t)
		connect := rebootOffline(t, b, vmTC, time.Minute)
		b.Configure = func(c *agent.Config) { c.Address = "10.9.9.9" }
		reborn(b, vmDB, "boot-1")

		from := len(b.Runs)
		connect()
		runs(t, b, from, "update "+tc)
	})

	t.Run("the exporter stopped", func(t *testing.T) {
		b := lamp(t)
		connect := rebootOffline(t, b, vmTC, time.Minute)
		do(t, b, stop(my))
		connect()
		b.Advance(2 * time.Minute)
		want(t, b, "ST S ST U ST U")
	})

	t.Run("the start failed", func(t *testing.T) {
		b := lamp(t)
		b.Recipe = func(r agent.Run) agent.Ended {
			if r.Op == lifecycle.Start {
				return agent.Ended{ExitCode: 1}
			}
			return agent.Ended{}
		}

		rebootOffline(t, b, vmTC, time.Minute)()
		if got := b.State(ap); got != lifecycle.Unresolved {
			t.Errorf("its importer is %s", got)
		}
	})
}

// On one machine, exporters start before their importers, as they do with a broker.
func TestOfflineStartOrder(t *testing.T) {
	b := New(&model.Application{
		Graph:     Graph("VM target", "Web < VM imports Db.ip", "Db < VM exports ip"),
		Instances: Tree("/vm VM", "/vm/app Web", "/vm/db Db"),
	})

	do(t, b, manager.DeployAndStart{})
	from := len(b.Runs)
	connect := rebootOffline(t, b, "/vm", time.Minute)
	connect()
	b.Advance(2 * time.Minute)
	runs(t, b, from, "start /vm/db, start /vm/app")
}

// LC-104: imports are not removed for want of a confirmation that cannot arrive.
func TestSuspectImportsWithoutBroker(t *testing.T) {
	b := lamp(t)
	j := b.Kill(vmTC)
	b.Kill(vmDB)
	b.Boot(App, vmTC, "boot-1", j)
	b.Settle()
	b.Inject(vmTC, fsm.Lost{})

	from := len(b.Runs)
	b.Advance(11 * time.Second)
	runs(t, b, from, "")
}
