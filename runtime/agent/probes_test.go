package agent

import (
	"fmt"
	"testing"

	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// AU-4: the probes of an instance run while it is started, those of the machine from its model on.
func TestMonitor(t *testing.T) {
	x := newCarrier(t, Config{Probes: true})
	x.ask(deploy(nil))
	last := func() string {
		var e Monitor
		for _, ev := range x.taken() {
			if m, ok := ev.(Monitor); ok {
				e = m
			}
		}
		return fmt.Sprint(e.Place.Path, " ", e.Place.Installer, " ", e.Component, " ", e.State)
	}

	for x.a.running.id != 0 {
		x.do(Ended{ID: x.a.running.id})
	}

	if got := last(); got != "/vm/s0 script Server "+x.a.instances[x.a.slotByPath["/vm/s0"]].state.String() {
		t.Error(got)
	}

	silent := newCarrier(t, Config{})
	silent.ask(deploy(nil))
	for _, e := range silent.taken() {
		if _, ok := e.(Monitor); ok {
			t.Error("an effect handler without probes gets a Monitor")
		}
	}
}

// Users see what is new about a check with the output of recipes.
func TestProbeNote(t *testing.T) {
	x := newCarrier(t, Config{Probes: true})
	x.taken()
	x.do(ProbeNote{Path: "/vm", Text: "refused", Failed: true})
	x.do(ProbeNote{Path: "/vm", Text: "load is 3"})
	x.do(ProbeNote{Path: "/gone", Text: "load is 3"})

	got := sent[*message.RecipeOutput](x)
	if len(got) != 2 || got[0].Run == got[1].Run || got[0].Stream != "err" ||
		got[1].Text != "load is 3\n" || !got[1].Probe {
		t.Errorf("sent %+v", got)
	}
}

// The events of started instances reach the manager. Without a connection, an event that comes at each check is kept
// once; one that comes only on change is kept always.
func TestProbed(t *testing.T) {
	x := newCarrier(t, Config{Probes: true})
	count := func(ev Probed) int {
		x.taken()
		x.do(ev)
		n := len(sent[*message.ProbeEvent](x))

		for _, b := range sent[*message.ProbeEvent](x) {
			if *b != (message.ProbeEvent{
				Path:    ev.Path,
				Event:   ev.Event,
				Handler: ev.Handler,
				Info:    ev.Info,
				Value:   ev.Value,
			}) {
				t.Errorf("sent %+v for %+v", b, ev)
			}
		}

		return n
	}

	busy := Probed{Path: "/vm", Event: "busy", Handler: "rest", Info: "body", Value: "7"}
	changed := busy
	changed.Once = true
	changed.Event = "full"

	if x.a.instances[x.a.order[0]].state != lifecycle.DeployedStarted {
		t.Fatal("the machine is not started")
	}

	got := []int{
		count(busy), count(busy), count(Probed{Path: "/vm/s0", Event: "busy"}),
		count(Probed{Path: "/gone", Event: "busy"}),
	}

	x.do(fsm.Lost{})
	got = append(got, count(busy), count(busy), count(changed), count(changed))
	x.do(fsm.Connected{})

	got = append(got, count(busy), count(busy))
	if want := fmt.Sprint([]int{1, 1, 0, 0, 1, 0, 1, 1, 1, 1}); fmt.Sprint(got) != want {
		t.Errorf("sent %v, want %v", got, want)
	}
}

// LC-162: a query has the outcome of its reading, also if the agent is replaced meanwhile.
func TestProbeQuery(t *testing.T) {
	x := newSite(t, site(1, "serve", "80")).started(server)
	x.wantOutcome(x.ask(&message.ProbeQuery{Path: other, Event: "e"}), message.Rejected)
	x.wantOutcome(x.ask(&message.ProbeQuery{Path: "/vm/unknown", Event: "e"}), message.Rejected)

	for want, read := range map[message.Outcome]ProbesRead{
		message.Done: {Measured: true}, message.Failed: {Measured: true, Holds: true}, message.Rejected: {},
	} {
		id := x.ask(&message.ProbeQuery{Path: server, Event: "e"})
		through(t, x.a.Image())
		x.replace("b")
		x.do(fsm.Connected{})
		read.ID = effect[ReadProbes](x).ID
		read.Reason = "why"
		x.do(read)
		if r := x.result(id); r.Outcome != want || r.Reason != "why" || r.Path != server {
			t.Errorf("%+v gives %+v", read, r)
		}
	}
}

// Reports are about started instances. They are neither stored nor kept for a later connection.
func TestChecked(t *testing.T) {
	x := newCarrier(t, Config{Probes: true})
	x.taken()

	ev := Checked{Report: message.ProbeReport{Path: "/vm", Value: "7"}}
	x.do(Checked{Report: message.ProbeReport{Path: "/vm/s0"}})
	x.do(fsm.Lost{})
	x.do(ev)
	x.do(fsm.Connected{})
	x.do(ev)

	got := sent[*message.ProbeReport](x)
	if len(got) != 1 || *got[0] != ev.Report || Lasting(got[0]) || !Volatile(ev, x.a.dirty) {
		t.Errorf("sent %+v", got)
	}
}
