package fsmtest

import (
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// The time until a machine without heartbeats is in PROBLEM, and until its exports are withdrawn: three checks, then
// three more.
const limit, grace = 15 * time.Second, 15 * time.Second

// After the limit and the grace period, the exports of a machine without heartbeats are withdrawn, and its instances
// are marked as unreachable. When it returns, it publishes again, and no recipe runs again on it.
func TestUnreachableMachine(t *testing.T) {
	b := lamp(t)
	b.Query = func(string) manager.Running { return manager.CannotTell }
	j := b.Kill(vmTC)
	b.Advance(limit)
	want(t, b, "ST ST P ST ST ST")

	s, _ := b.Manager.Status(App, tc)
	if u := s.Unreachable; u == nil || u.Machine != vmTC || u.Withdrawn ||
		u.Why != "its agent missed 3 heartbeats" || u.Since.IsZero() {
		t.Errorf("%s has the status %+v", tc, u)
	}

	s, _ = b.Manager.Status(App, ap)
	if !slices.Equal(s.UsesUnreachable, []string{tc}) {
		t.Errorf("%s uses %v", ap, s.UsesUnreachable)
	}

	b.Advance(grace)
	want(t, b, "ST ST P ST ST U")

	s, _ = b.Manager.Status(App, tc)
	if s.Unreachable == nil || !s.Unreachable.Withdrawn {
		t.Errorf("%s has the status %+v", tc, s.Unreachable)
	}

	from := len(b.Runs)
	changes := len(b.Changes)
	b.Advance(10 * time.Minute)
	if len(b.Changes) != changes {
		t.Errorf("it is reported again: %+v", b.Changes[changes:])
	}

	b.Boot(App, vmTC, "boot-1", j)
	b.Settle()
	want(t, b, "ST ST ST ST ST ST")
	runs(t, b, from, "start /lb-vm/apache")

	s, _ = b.Manager.Status(App, tc)
	if s.Unreachable != nil {
		t.Errorf("%s has the status %+v", tc, s.Unreachable)
	}
}

// on-lost = keep: importers keep the exports of the machine.
func TestUnreachableMachineWhoseExportsAreKept(t *testing.T) {
	app := Lamp()
	p := model.DefaultPolicy
	p.KeepLost = true
	app.Graph = app.Graph.WithPolicies(map[string]model.Policy{"Tomcat": p})

	b := New(app)
	do(t, b, manager.DeployAndStart{})

	from := len(b.Runs)
	j := b.Kill(vmTC)
	b.Advance(time.Hour)
	want(t, b, "ST ST P ST ST ST")
	if s, _ := b.Manager.Status(App, tc); s.Unreachable == nil || s.Unreachable.Withdrawn {
		t.Errorf("%s has the status %+v", tc, s.Unreachable)
	}

	if last := b.Changes[len(b.Changes)-1]; last.Path != vmTC ||
		last.Cause.String() != "unreachable for too long: its exports are kept" {
		t.Errorf("it is reported as %+v", last)
	}

	b.Boot(App, vmTC, "boot-1", j)
	b.Settle()
	want(t, b, "ST ST ST ST ST ST")
	runs(t, b, from, "")
}

// After a restart, or without a broker, the manager receives no heartbeats at first. It then waits for a whole limit
// and grace period.
func TestManagerThatWasAwayWithdrawsNothing(t *testing.T) {
	for name, away := range map[string]func(b *Harness, d *disk){
		"its broker": func(b *Harness, _ *disk) {
			b.stepManager(fsm.Lost{Reason: "gone"})
			b.Advance(time.Hour)
			b.stepManager(fsm.Connected{})
		},
		"room at its broker": func(b *Harness, _ *disk) {
			b.stepManager(fsm.Blocked{Reason: "low on memory"})
			b.Advance(time.Hour)
			b.stepManager(fsm.Blocked{})
		},
		"itself": func(b *Harness, d *disk) {
			delete(b.timers, toManager+"\ncheck")
			b.Now = b.Now.Add(time.Hour)
			b.applyEffects(toManager, d.replay().Start(b.Now))
			d.rise()
		},
	} {
		b := lamp(t)
		d := newDisk(t, b)
		b.Query = func(string) manager.Running { return manager.CannotTell }
		b.Kill(vmTC)
		b.Advance(limit) // it is in PROBLEM, and nearly at the end of the grace period

		from := len(b.Runs)
		away(b, d)
		b.Advance(limit + grace - time.Second)
		want(t, b, "ST ST P ST ST ST")
		runs(t, b, from, "")
		b.Advance(time.Minute)
		want(t, b, "ST ST P ST ST U")
		if t.Failed() {
			t.Fatalf("%s was away", name)
		}
	}
}

// Heartbeats expire when messages wait for a long time at the broker. An agent whose other messages arrive is alive.
// While messages arrive late, missing heartbeats of any machine are ignored.
func TestHeartbeatsThatExpireBesideLateMessages(t *testing.T) {
	for _, c := range []struct {
		from string // whose messages arrive
		late time.Duration
		want string // after many checks
	}{
		{vmTC, 0, "ST ST ST ST ST ST"},
		{vmLB, 20 * time.Second, "ST ST ST ST ST ST"},
		{vmLB, 0, "ST ST P ST ST U"},
	} {
		b := lamp(t)
		b.Query = func(string) manager.Running { return manager.CannotTell }

		at := slices.IndexFunc(b.Sent, func(m *message.Envelope) bool {
			return m.Type == "instance.changed" && m.From.Scope == c.from
		})
		b.Kill(vmTC) // its heartbeats do not arrive
		for range 20 {
			m := *b.Sent[at]
			m.Time = b.Now.Add(-c.late)
			b.stepManager(fsm.Delivered{Msg: &m})
			b.Advance(5 * time.Second)
		}

		want(t, b, c.want)
		b.Advance(limit + grace)
		want(t, b, "ST ST P ST ST U")
		if t.Failed() {
			t.Fatalf("messages of %s arrived after %v", c.from, c.late)
		}
	}
}

// A machine with an unstable connection does not make its importers start and stop each time.
func TestMachineThatComesAndGoes(t *testing.T) {
	b := lamp(t)
	b.Query = func(string) manager.Running { return manager.CannotTell }
	from := len(b.Runs)

	for range 12 { // 40 s without heartbeats, then a moment with them
		j := b.Kill(vmTC)
		b.Advance(limit + grace + 10*time.Second)
		b.Boot(App, vmTC, "boot-1", j)
		b.Settle()
	}

	want(t, b, "ST ST ST ST ST ST")
	runs(t, b, from, "stop /lb-vm/apache, start /lb-vm/apache")
}

// Publications sent before the exports were withdrawn, but delivered later, are ignored.
func TestLateMessagesOfAnUnreachableMachine(t *testing.T) {
	b := lamp(t)
	b.Query = func(string) manager.Running { return manager.CannotTell }
	late := b.Sent
	b.Kill(vmTC)
	b.Advance(limit + grace)
	want(t, b, "ST ST P ST ST U")

	for _, m := range late {
		if m.Type == "import.add" && m.From.Scope == vmTC {
			again := *m
			again.ID = m.ID[:len(m.ID)-1] + "x"
			b.Inject(vmLB, fsm.Delivered{Msg: &again})
		}
	}

	b.Settle()
	want(t, b, "ST ST P ST ST U")
}

// A machine that is requested again during its undeployment is created again, with the requested state.
func TestMachineWantedWhileItGoes(t *testing.T) {
	b := lamp(t)
	b.Do(undeploy(vmTC))
	b.Do(manager.DeployAndStart{})
	b.Settle()
	want(t, b, "ST ST ST ST ST ST")
	b.Do(undeploy(vmTC))
	b.Do(manager.DeployAndStart{})
	b.Do(manager.UndeployAll{Path: vmTC})
	b.Settle()
	want(t, b, "ST ST N N ST U")
	if n := pendings(b); n != 0 {
		t.Errorf("%d requests wait for ever", n)
	}
}

// LC-105: when a machine ends after its agent said goodbye, the manager asks its target about it, which may start it
// again.
func TestTargetIsAskedAgainAboutASilentMachine(t *testing.T) {
	b := lamp(t)
	b.Inject(vmTC, agent.Stopping{})
	b.Settle()

	asked := len(b.Effects)
	b.Advance(time.Minute)
	if n := len(b.Effects) - asked; n < 2 || n > 5 {
		t.Errorf("the target was asked %d times in a minute", n)
	}

	asked = len(b.Effects)
	do(t, b, manager.DeployAndStart{Path: vmTC})
	if len(b.Effects) != asked+1 {
		t.Error("the target is not asked when the machine is wanted")
	}
}
