package fsmtest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// disk simulates a store: a snapshot and the events saved since, encoded.
type disk struct {
	t      *testing.T
	b      *Harness
	epochs int
	shot   []byte
	log    [][]byte
	times  []time.Time
	saved  int // steps
	// dieAt is the number of the saved step whose effects are lost; 0 for never. With lose, undelivered messages are
	// lost too.
	dieAt int
	lose  bool
	// watch is called after each saved step.
	watch func()
}

func newDisk(t *testing.T, b *Harness) *disk {
	d := &disk{t: t, b: b}
	d.snapshot()
	b.Took = d.took

	b.Query = func(path string) manager.Running {
		if _, there := b.machines[Key(App, path)]; there {
			return manager.IsRunning
		}
		return manager.NotRunning
	}

	return d
}

func (d *disk) snapshot() {
	d.shot = encoded(d.t, d.b.Manager)
	d.log = nil
	d.times = nil
}

func encoded(t *testing.T, m *manager.Manager) []byte {
	t.Helper()
	data, err := manager.EncodeJournal(m.Journal())
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func (d *disk) took(ev fsm.Event, effects []fsm.Effect) []fsm.Effect {
	if len(effects) == 0 {
		return effects
	}

	if _, saves := effects[0].(fsm.Save); !saves {
		return effects
	}

	data, err := manager.EncodeEvent(manager.JournalEvent(ev, effects))
	if err != nil {
		d.t.Fatal(err)
	}

	d.log = append(d.log, data)
	d.times = append(d.times, d.b.Now)

	d.saved++
	if d.saved == d.dieAt {
		return d.rise()
	}

	if d.watch != nil {
		d.watch()
	}

	return effects
}

// replay creates a manager from the disk alone.
func (d *disk) replay() *manager.Manager {
	j, err := manager.DecodeJournal(d.shot)
	if err != nil {
		d.t.Fatal(err)
	}

	d.epochs++
	m := manager.Restore(manager.Config{
		Epoch:      fmt.Sprintf("manager-%d", d.epochs),
		CheckEvery: 5 * time.Second,
		Pretend:    true,
	}, j)

	for i, data := range d.log {
		ev, err := manager.DecodeEvent(data)
		if err != nil {
			d.t.Fatal(err)
		}
		m.Step(d.times[i], ev)
	}

	return m
}

// rise starts a new manager from the disk. It returns the first effects.
func (d *disk) rise() []fsm.Effect {
	m := d.replay()
	d.b.KillManager(m, d.lose)
	d.b.stepManager(m.Restored())
	d.b.stepManager(fsm.Connected{})
	return nil
}

// A story with many operations: bulk starts, a new machine, one undeployed during its creation, removals, failures.
func life(b *Harness) {
	b.Do(manager.DeployAndStart{})
	b.Settle()
	b.Do(manager.Replicate{Path: vmTC, Name: "tc-vm-2"})
	b.Do(manager.DeployAndStart{Path: "/tc-vm-2"})
	b.Settle()
	b.Do(manager.Add{Parent: vmTC, Instance: &model.Instance{Name: "second", Component: "Tomcat"}})
	b.Do(start(vmTC + "/second"))
	b.Settle()
	b.Do(undeploy("/tc-vm-2"))
	b.Do(manager.Remove{Path: "/tc-vm-2", Deferred: true})
	b.Settle()
	b.Do(undeploy(vmTC + "/second"))
	b.Do(manager.Remove{Path: vmTC + "/second", Deferred: true})
	b.Settle()
	b.Do(undeploy(vmDB))
	b.Settle()
	b.Do(start(vmDB))
	b.Do(undeploy(vmDB))
	b.Settle()
	b.Do(manager.DeployAndStart{Path: vmDB})
	b.Settle()
	b.Do(stop(ap))
	b.Settle()
}

// LC-111 to LC-113: the manager crashes after each recorded step, before any effect is executed, with and without
// loss of its undelivered messages. The result is the same, no machine is created twice and none is forgotten.
func TestManagerDiesAtEveryStep(t *testing.T) {
	b := New(Lamp())
	whole := newDisk(t, b)
	life(b)
	b.Advance(30 * time.Second)

	end := b.States()
	machines := strings.Join(b.Machines(), ", ")
	if end == "" || whole.saved < 50 {
		t.Fatalf("the life is too short: %d steps", whole.saved)
	}

	for at := 1; at <= whole.saved; at++ {
		for _, lose := range []bool{false, true} {
			b := New(Lamp())
			d := newDisk(t, b)
			d.dieAt = at
			d.lose = lose
			life(b)
			b.Advance(30 * time.Second)
			if got := b.States(); got != end {
				t.Errorf("died at step %d (messages lost: %t): the states are\n%s\nnot\n%s", at, lose, got, end)
			}

			if got := strings.Join(b.Machines(), ", "); got != machines {
				t.Errorf("died at step %d: the machines are %s, not %s", at, got, machines)
			}

			if b.Wrong != nil {
				t.Errorf("LC-135: died at step %d: %v", at, b.Wrong)
			}

			if n := pendings(b); n != 0 {
				t.Errorf("LC-113: died at step %d: %d messages wait for ever: %+v",
					at, n, b.Manager.PendingMessages(App))
			}

			if t.Failed() {
				return
			}
		}
	}
}

func TestStatesAreUnknownUntilTheAgentIsHeard(t *testing.T) {
	b := New(Lamp())
	d := newDisk(t, b)
	b.Do(manager.DeployAndStart{})
	b.Settle()

	expect := func(unknown bool) {
		t.Helper()
		for _, st := range b.Manager.Statuses(App) {
			if st.Unknown != unknown || st.State != lifecycle.DeployedStarted {
				t.Errorf("%s is %s, unknown: %t", st.Path, st.State, st.Unknown)
			}
		}
	}

	expect(false)
	d.rise()
	expect(true)
	b.Advance(time.Minute)
	expect(false)
}

func pendings(b *Harness) int { return len(b.Manager.PendingMessages(App)) }

// A replay of the saved steps from any snapshot leads to the state of the running manager.
func TestReplayGivesTheLiveState(t *testing.T) {
	chance := seed.Rand(t)
	for story := range 60 {
		b := New([]func() *model.Application{Lamp, levels}[story%2]())
		b.Next = chance.IntN

		d := newDisk(t, b)
		d.watch = func() {
			if chance.IntN(10) == 0 && !bytes.Equal(encoded(t, d.replay()), encoded(t, b.Manager)) {
				t.Fatalf("story %d: the replay of %d events differs from the running manager", story, len(d.log))
			}

			if chance.IntN(25) == 0 {
				d.snapshot()
			}
		}

		rough(b, chance, d)
		if !bytes.Equal(encoded(t, d.replay()), encoded(t, b.Manager)) {
			t.Fatalf("story %d: the replay differs from the running manager at the end", story)
		}

		if b.Wrong != nil {
			t.Fatalf("LC-135: story %d: %v\n%s", story, b.Wrong, strings.Join(b.Effects, ", "))
		}
	}
}

// rough runs a random story in which every operation fails sometimes.
func rough(b *Harness, chance *rand.Rand, d *disk) {
	b.Create = func(path string) string { return strings.Repeat("no quota", chance.IntN(6)/5) }
	b.Terminate = func(path string) string { return strings.Repeat("no answer", chance.IntN(6)/5) }

	for range 12 + chance.IntN(20) {
		var paths []string
		for _, s := range b.Manager.Statuses(App) {
			paths = append(paths, s.Path)
		}

		if len(paths) == 0 {
			return
		}

		path := paths[chance.IntN(len(paths))]
		switch chance.IntN(13) {
		case 0, 1:
			b.Do(manager.DeployAndStart{})

		case 2, 3:
			b.Do(manager.Request{
				Path: path,
				State: []lifecycle.State{
					lifecycle.NotDeployed, lifecycle.DeployedStopped, lifecycle.DeployedStarted,
				}[chance.IntN(3)],
			})

		case 4:
			b.Do(manager.Replicate{Path: path, Name: fmt.Sprintf("r%d", chance.IntN(3))})

		case 5:
			b.Do(manager.Remove{Path: path, Deferred: chance.IntN(2) == 0})

		case 6:
			b.Do(manager.Rename{Path: path, Name: fmt.Sprintf("n%d", chance.IntN(3))})

		case 7:
			b.Do(manager.Cancel{ID: fmt.Sprintf("do-%d", chance.IntN(20))})

		case 8:
			b.Advance(time.Duration(chance.IntN(30)) * time.Second)

		case 9:
			if machines := b.Machines(); len(machines) > 0 {
				app, path, _ := strings.Cut(machines[chance.IntN(len(machines))], " ")
				if b.Agents[Key(app, path)] != nil {
					b.Boot(app, path, fmt.Sprintf("boot-%d", chance.IntN(2)), b.Kill(path))
				}
			}

		case 10:
			b.stepManager([]fsm.Event{fsm.Lost{}, fsm.Connected{}}[chance.IntN(2)])

		case 11:
			d.rise()

		default:
			for range chance.IntN(40) {
				b.Move()
			}
		}
	}

	b.Settle()
}

// LC-94, LC-112: after a restart of the manager, agents need time to reconnect. Missing heartbeats do not count until
// then.
func TestAgentsMayComeBackLate(t *testing.T) {
	b := New(Lamp())
	d := newDisk(t, b)
	b.Do(manager.DeployAndStart{})
	b.Settle()

	journal := b.Kill(vmDB)
	b.Kill(vmTC)
	d.rise()
	b.Advance(35 * time.Second)
	for _, path := range []string{vmDB, vmTC} {
		if got := b.State(path); got != lifecycle.DeployedStarted {
			t.Errorf("%s, which may still come back, is %s", path, got)
		}
	}

	b.Boot(App, vmDB, "", journal)
	b.Advance(15 * time.Second)

	back := b.State(vmDB)
	away := b.State(vmTC)
	if back != lifecycle.DeployedStarted || away != lifecycle.Problem {
		t.Errorf("that which came back is %s, that which is away %s", back, away)
	}

	b.Kill(vmDB)
	b.Advance(20 * time.Second)
	if got := b.State(vmDB); got != lifecycle.Problem {
		t.Errorf("it was heard, then died: it is %s", got)
	}
}

// Without a broker the manager receives no heartbeats, and does not count them as missing. After a reconnection it
// waits as after a restart.
func TestABrokerThatIsAwayIsNoSilence(t *testing.T) {
	b := New(Lamp())
	b.Do(manager.DeployAndStart{})
	b.Settle()
	b.stepManager(fsm.Lost{Reason: "gone"})

	journal := b.Kill(vmDB)
	b.Kill(vmTC)
	b.Advance(5 * time.Minute)
	b.stepManager(fsm.Connected{})
	b.Advance(35 * time.Second)
	for _, path := range []string{vmDB, vmTC} {
		if got := b.State(path); got != lifecycle.DeployedStarted {
			t.Errorf("%s, which may still come back, is %s", path, got)
		}
	}

	b.Boot(App, vmDB, "", journal)
	b.Advance(15 * time.Second)

	back := b.State(vmDB)
	away := b.State(vmTC)
	if back != lifecycle.DeployedStarted || away != lifecycle.Problem {
		t.Errorf("that which came back is %s, that which is away %s", back, away)
	}
}

// LC-104: after a reboot, a machine reports its stopped instances before its first heartbeat. Otherwise the manager
// would count them as started for a moment, and callers that wait for that would continue too early.
func TestARestartedMachineDoesNotCountTooEarly(t *testing.T) {
	b := New(Lamp())
	b.Do(manager.DeployAndStart{})
	b.Settle()

	journal := b.Kill(vmDB)
	b.Advance(5 * time.Minute)
	if got := b.State(vmDB); got != lifecycle.Problem {
		t.Fatalf("a machine that is dead is %s", got)
	}

	var seen []lifecycle.State
	b.Took = func(_ fsm.Event, effects []fsm.Effect) []fsm.Effect {
		if b.State(vmDB) == lifecycle.DeployedStarted {
			seen = append(seen, b.State(my))
		}
		return effects
	}

	b.Boot(App, vmDB, "another boot", journal)
	b.Settle()
	if len(seen) == 0 || seen[0] == lifecycle.DeployedStarted || seen[len(seen)-1] != lifecycle.DeployedStarted {
		t.Errorf("since its machine counts, the database is %v", seen)
	}
}
