package agent

import (
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

func database(ip string, seq uint64) *message.ImportAdd {
	return &message.ImportAdd{
		App:    "app",
		Prefix: "Db",
		Path:   "/db",
		Gen:    1,
		Seq:    seq,
		Vars:   []model.Variable{{Name: "Db.ip", Value: model.Text(ip)}},
	}
}

// updating returns an agent with a started page whose update runs, because the address of its database changed.
func updating(t *testing.T) (*carrier, Run) {
	t.Helper()

	x := newCarrier(t, Config{})
	x.send(database("10.0.0.1", 1))
	for _, path := range []string{"/vm/s0", "/vm/s0/page"} {
		x.send(&message.InstanceRequest{Path: path, Status: lifecycle.DeployedStarted})
	}

	x.taken()
	x.ask(database("10.0.0.2", 2))

	run := effect[Run](x)
	if run.Op != lifecycle.Update || run.View.Path != "/vm/s0/page" {
		t.Fatalf("%s of %s runs", run.Op, run.View.Path)
	}

	return x, run
}

// LC-25, LC-104: the next process repeats an update whose end is not in the journal, with the same change. It does
// not repeat one that ended.
func TestUpdateInterrupted(t *testing.T) {
	for _, test := range []struct {
		name  string
		event func(Run) []fsm.Event // before the crash
		boot  string
		again bool
	}{
		{"died", func(Run) []fsm.Event { return nil }, "", true},
		{"ended", func(r Run) []fsm.Event { return []fsm.Event{Ended{ID: r.ID}} }, "", false},
		{"failed", func(r Run) []fsm.Event { return []fsm.Event{Ended{ID: r.ID, ExitCode: 1}} }, "", false},
		{"cut by a shutdown", func(r Run) []fsm.Event {
			return []fsm.Event{Stopping{}, Ended{ID: r.ID, Error: "the agent is shutting down"}}
		}, "", true},
		{"ended in a shutdown", func(r Run) []fsm.Event { return []fsm.Event{Stopping{}, Ended{ID: r.ID}} }, "", false},
		// it starts with the current imports
		{"the machine was restarted", func(Run) []fsm.Event { return nil }, "another boot", false},
	} {
		t.Run(test.name, func(t *testing.T) {
			x, run := updating(t)
			for _, ev := range test.event(run) {
				x.do(ev)
			}

			for range 2 { // the next process may crash too
				c := x.a.cfg
				c.BootID = test.boot
				x.a = New(c, through(t, x.a.Journal()))
				x.taken()
				x.do(fsm.Connected{})

				var updates []Run
				notified := false
				for _, e := range x.effects {
					if r, ok := e.(Run); ok && r.Op == lifecycle.Update {
						updates = append(updates, r)
					}
				}

				for _, change := range sent[*message.InstanceChanged](x) {
					notified = notified || (change.Path == run.View.Path &&
						change.Why == message.Why{Kind: message.WhyInterrupted, Detail: "update"})
				}

				if !test.again {
					if len(updates) != 0 || notified {
						t.Fatalf("runs %+v again, notified: %t", updates, notified)
					}
					continue
				}

				if len(updates) != 1 || !notified {
					t.Fatalf("%d updates run, notified: %t", len(updates), notified)
				}

				got := updates[0]
				if got.Change == nil || got.Change.Path != "/db" ||
					got.Change.Vars[0].Value.Text != "10.0.0.2" || got.View.Path != run.View.Path {
					t.Errorf("the update gets the change %+v of %s", got.Change, got.View.Path)
				}
			}
		})
	}
}

// LC-58: if the import of an interrupted update is gone when the next process begins, the instance stops and no
// update runs.
func TestUpdateInterruptedThenStopped(t *testing.T) {
	x, _ := updating(t)
	x.a = New(x.a.cfg, through(t, x.a.Journal()))
	x.do(fsm.Connected{})
	x.do(Ended{ID: x.a.running.id, ExitCode: 1})
	x.taken()
	x.ask(&message.ImportRemove{App: "app", Prefix: "Db", Path: "/db", Gen: 1, Seq: 3})
	if run := effect[Run](x); run.Op != lifecycle.Stop {
		t.Errorf("%s runs", run.Op)
	}
}
