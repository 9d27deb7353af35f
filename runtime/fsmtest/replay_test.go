package fsmtest

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

const allStarted = "ST ST ST ST ST ST"

// wipe gives a machine an empty disk and a new address. It returns the former disk, if the agent still ran.
func wipe(b *Harness, path string) (previous *agent.Journal) {
	key := Key(App, path)
	if b.Agents[key] != nil {
		previous = b.Kill(path)
	}

	delete(b.queues, key+" -> "+key) // the ends of its recipes
	b.Configure = func(c *agent.Config) { c.Address = fmt.Sprint("10.1.0.", b.boots) }
	b.Boot(App, path, "boot-1", nil)

	return previous
}

// wantAddress checks that Tomcat has the present address of the database.
func wantAddress(t *testing.T, b *Harness) {
	t.Helper()
	machine, _ := b.Manager.Status(App, vmDB)
	s, _ := b.Manager.Status(App, tc)
	if len(s.Imports) != 1 || s.Imports[0].Vars[0].Value.Text != machine.Address || machine.Gen != 1 {
		t.Fatalf("the importer has %v of %+v", s.Imports, machine)
	}
}

func wantWhy(t *testing.T, b *Harness, path string, parts ...string) {
	t.Helper()
	got := strings.Join(explain.Why(b.Manager.Graph(App), b.Manager.Statuses(App), path).Lines(), "\n")
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("%q is missing in\n%s", part, got)
		}
	}
}

// An operation ends as it would have, after whichever message the machine loses its disk.
func TestReplayAtEveryMoment(t *testing.T) {
	all := manager.DeployAndStart{}
	server := "/vm/server"
	for name, ops := range map[string][]manager.Op{
		"first deployment":   {all},
		"stop":               {all, stop(server)},
		"stop all":           {all, manager.StopAll{}},
		"only the parent":    {all, stop(server), start(server)},
		"never requested":    {manager.DeployAndStart{Path: "/top"}, start("/vm"), start(server)},
		"undeploy":           {all, undeploy(server)},
		"restart":            {all, manager.Restart{Path: server}},
		"remove":             {all, undeploy(server), manager.Remove{Path: server}},
		"deferred removal":   {all, manager.Remove{Path: server, Deferred: true}, undeploy(server)},
		"end of the machine": {all, undeploy("/vm")},
		"rollout": {
			all, manager.Rollout{Steps: []manager.RolloutStep{{Op: manager.Restart{Path: server}, Gate: true}}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			calm := New(levels())
			for _, op := range ops {
				do(t, calm, op)
			}

			for moment, more := 0, true; more; moment++ {
				b := New(levels())
				d := newDisk(t, b)
				for _, op := range ops {
					b.Settle()
					b.Do(op)
				}

				for range moment {
					more = b.Move()
				}

				if b.Agents[Key(App, "/vm")] != nil {
					wipe(b, "/vm")
				}

				b.Advance(time.Second)
				if b.States() != calm.States() || len(b.Manager.PendingMessages(App)) > 0 ||
					b.Manager.Rollout(App).State != calm.Manager.Rollout(App).State {
					t.Fatalf("after %d messages:\n%s\nopen: %v, %+v",
						moment, b.States(), b.Manager.PendingMessages(App), b.Manager.Rollout(App))
				}

				if !bytes.Equal(encoded(t, d.replay()), encoded(t, b.Manager)) {
					t.Fatalf("after %d messages, the journal gives another state", moment)
				}
			}
		})
	}
}

// A replay survives the next loss of the disk, the end of the manager, and both together.
func TestReplayIsInterrupted(t *testing.T) {
	for name, interrupt := range map[string]func(*disk){
		"disk":    func(d *disk) { wipe(d.b, vmDB) },
		"manager": func(d *disk) { d.rise() },
		"both": func(d *disk) {
			d.snapshot()
			d.rise()
			wipe(d.b, vmDB)
		},
	} {
		t.Run(name, func(t *testing.T) {
			for moment, more := 0, true; more; moment++ {
				b := lamp(t)
				d := newDisk(t, b)
				d.lose = true
				wipe(b, vmDB)

				for range moment {
					more = b.Move()
				}

				interrupt(d)
				b.Advance(70 * time.Second)
				want(t, b, allStarted)
				wantAddress(t, b)
				do(t, b, manager.UndeployAll{})
				if len(b.Machines())+len(b.Wrong) > 0 {
					t.Fatalf("left: %v %v", b.Machines(), b.Wrong)
				}
			}
		})
	}
}

func TestReplaysHaveThePausesOfRepairs(t *testing.T) {
	b := lamp(t)
	wipe(b, vmDB)
	b.Settle()

	for _, minutes := range []time.Duration{1, 2, 4, 8, 16, 30, 30} {
		wipe(b, vmDB)
		b.Advance(minutes*time.Minute - time.Second)
		want(t, b, "ST N ST U ST U")
		b.Advance(time.Second)
		want(t, b, allStarted)
	}

	wipe(b, vmDB)
	b.Settle()
	wantWhy(t, b, my, "keeps losing its disk", "→ start "+my)
	do(t, b, start(my))
	want(t, b, allStarted)
}

func TestReplacedAgentOnlyStops(t *testing.T) {
	b := lamp(t)
	previous := wipe(b, vmDB)
	b.Settle()

	successor := b.Kill(vmDB)
	from := len(b.Runs)
	b.Boot(App, vmDB, "boot-1", previous) // it has the queue, so it also gets this request

	replaced := b.Agents[Key(App, vmDB)]
	b.Do(manager.Reload{Path: my})
	b.Settle()
	b.Boot(App, vmDB, "boot-1", replaced.Journal())
	b.Advance(time.Second)
	runs(t, b, from, "stop "+my)
	want(t, b, allStarted)
	wantAddress(t, b)
	if b.Agents[Key(App, vmDB)] != nil || len(b.Manager.PendingMessages(App)) == 0 {
		t.Fatal("the replaced agent still runs, or has answered")
	}

	b.Boot(App, vmDB, "boot-1", successor)
	b.Settle()
	if len(b.Manager.PendingMessages(App)) > 0 {
		t.Errorf("the successor did not get %v", b.Manager.PendingMessages(App))
	}
}

func TestAgentEndsWithItsMachine(t *testing.T) {
	b := lamp(t)
	for range 3 { // without pauses
		from := len(b.Runs)
		b.Inject(vmDB, agent.Stopping{Reason: message.Ended})
		b.Advance(4 * time.Second)
		runs(t, b, from, "stop "+tc+", stop /lb-vm/apache, stop "+my)
		want(t, b, "P ST ST U ST U")
		wipe(b, vmDB)
		b.Settle()
		want(t, b, allStarted)
		wantAddress(t, b)
	}

	// Without a broker it does not wait. If the machine stays after all, its instances start again.
	ending := b.Agents[Key(App, vmDB)]
	epoch := b.epochs[Key(App, vmDB)]
	from := len(b.Runs)
	b.Inject(vmDB, fsm.Lost{})
	b.Inject(vmDB, agent.Stopping{Reason: message.Ended})
	b.Settle()
	if b.Agents[Key(App, vmDB)] != nil {
		t.Fatal("the agent still runs")
	}
	j := ending.Journal()
	b.journalEpochs[j] = epoch
	b.Boot(App, vmDB, "boot-1", j)
	b.Settle()
	want(t, b, allStarted)
	b.Runs = slices.DeleteFunc(b.Runs[from:], func(run string) bool { return !strings.HasSuffix(run, my) })
	runs(t, b, 0, "stop "+my+", start "+my)
}

func TestEngineRestartsSilentMachines(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		b := lamp(t)
		c := manager.Config{Epoch: "next", CheckEvery: 5 * time.Second, Pretend: true, Restarts: restarts}
		b.KillManager(manager.Restore(c, b.Manager.Journal()), false)
		b.InjectManager(b.Manager.Restored())
		b.InjectManager(fsm.Connected{})

		const heal = "rule \"heal\"\nwhen\n@machine-dead\nthen\n@repair\nend\n"
		do(t, b, manager.SetScripts{Scripts: []model.Script{{Name: "rules.autonomic/heal.drl", Text: heal}}})
		do(t, b, manager.SetRule{Do: manager.Accept})
		b.Kill(vmDB)
		b.Advance(time.Hour)
		if slices.Contains(b.Effects, "terminate "+vmDB) == restarts {
			t.Fatalf("restarts is %t: %v", restarts, b.Effects)
		} else if !restarts {
			continue
		}

		if got := fmt.Sprintf("%+v", b.Manager.Automation(App).Rules); !strings.Contains(got, "its engine restarts") {
			t.Errorf("the rule does not say why it waits: %s", got)
		}

		b.InjectManager(manager.MachineDelayed{App: App, Path: vmDB, Gen: 1, Error: "its node is not ready"})
		wantWhy(t, b, my, "its engine says: its node is not ready", "→ wait until the engine runs "+vmDB)
		b.InjectManager(manager.MachineSeen{App: App, Path: vmDB, Gen: 1, Running: manager.IsRunning})
		wantWhy(t, b, my, "its engine runs it again")
		wipe(b, vmDB)
		b.Advance(10 * time.Minute)
		want(t, b, allStarted)
		wantAddress(t, b)
	}
}

// The steps of format 8 after a lost journal request nothing, as at their time. The next loss is replayed.
func TestEarlierLossIsNotReplayed(t *testing.T) {
	text, err := os.ReadFile("testdata/format8-lost-journal.txt")
	if err != nil {
		t.Fatal(err)
	}

	b := New(nil)
	d := &disk{t: t, b: b}
	for line := range strings.FieldsSeq(string(text)) {
		data, _ := base64.StdEncoding.DecodeString(line) // a mistake shows when it is decoded
		d.log = append(d.log, data)
		d.times = append(d.times, b.Now)
	}

	d.shot = d.log[0]
	d.log = d.log[1:]
	d.rise()
	want(t, b, "ST N ST U ST U")
	if len(b.Manager.PendingMessages(App)) > 0 {
		t.Fatalf("it now requests %v", b.Manager.PendingMessages(App))
	}

	wipe(b, vmTC)
	b.Settle()
	runs(t, b, 0, "initialize "+tc+", deploy "+tc)
}
