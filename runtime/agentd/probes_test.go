package agentd_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/runtime/agentd"
	"github.com/roboconf/workbench/runtime/agentd/agentdtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// probes returns the file that the manager makes of a probe file.
func probeFile(t *testing.T, b *agentdtest.Manager, component, text string) message.File {
	t.Helper()
	form, err := json.Marshal(probe.Parse(component, text, nil).Checks())
	if err != nil {
		t.Fatal(err)
	}
	return b.File(component+message.ParsedProbes, string(form))
}

func raised(t *testing.T, b *agentdtest.Manager, event string) *message.ProbeEvent {
	t.Helper()
	return agentdtest.Message(b, "the event "+event, func(_ *message.Envelope, e *message.ProbeEvent) bool {
		return e.Event == event
	})
}

func probing(t *testing.T) (*agentdtest.Manager, agentd.Config, string) {
	b, c := site(t)
	c.Probes = true
	c.ProbeEvery = 5 * time.Millisecond

	flag := filepath.Join(t.TempDir(), "flag")
	if err := os.WriteFile(flag, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	return b, c, flag
}

// AU-4, AU-10: the probes of a started instance raise events, those of its machine too. New files count at once, and
// the next process of the agent continues with them.
func TestProbes(t *testing.T) {
	b, c, flag := probing(t)
	r := started(t, b, c)
	b.Send("/vm", &message.ProbesSet{
		Path:  "/vm",
		Files: []message.File{probeFile(t, b, "VM", "[EVENT file machine]\n"+flag)},
	})

	if e := raised(t, b, "machine"); *e != (message.ProbeEvent{
		Path:    "/vm",
		Event:   "machine",
		Handler: "file",
		Info:    flag + " exists",
		Value:   "1",
	}) {
		t.Errorf("%+v", e)
	}

	b.Result(b.Send("/vm", &message.InstanceRequest{
		Path:   "/vm/server",
		Status: lifecycle.DeployedStarted,
		Files: []message.File{
			probeFile(t, b, "Server", "[EVENT file first]\n"+flag),
			probeFile(t, b, "Page", "[EVENT file other]\n"+flag),
		},
	}))

	if e := raised(t, b, "first"); e.Path != "/vm/server" {
		t.Errorf("%+v", e)
	}

	b.Send("/vm", &message.ProbesSet{
		Path:  "/vm/server",
		Files: []message.File{probeFile(t, b, "Server", "[EVENT file second]\n"+flag)},
	})

	raised(t, b, "second")
	if exists(c, "instances/script/vm+server/Page.measures.json") {
		t.Error("the checks of a deleted probe file are still there")
	}

	r.End()
	b.Forget()
	agentdtest.Run(t, c)
	raised(t, b, "second")
	for _, m := range b.Received() {
		if e, ok := m.Body.(*message.ProbeEvent); ok && (e.Event == "first" || e.Event == "other") {
			t.Errorf("%+v after its section was deleted", e)
		}
	}
}

// A check that hangs delays neither the others nor the end of the agent.
func TestHangingProbe(t *testing.T) {
	b, c, flag := probing(t)
	started(t, b, c)

	pipe := filepath.Join(t.TempDir(), "pipe")
	b.Send("/vm", &message.ProbesSet{Path: "/vm", Files: []message.File{probeFile(t, b, "VM",
		"[EVENT exec hangs timeout 20ms]\nCheck : > "+pipe+
			" && sleep 3600 THAT exit = 0\n[EVENT file e on change]\n"+flag+"\n[EVENT file reached]\n"+pipe)}})
	raised(t, b, "reached")
	raised(t, b, "e")
}

// LC-162: a query follows what the check measures, also in the next process of the agent.
func TestProbeQuery(t *testing.T) {
	b, c, flag := probing(t)
	r := started(t, b, c)
	await := func(want message.Outcome) {
		t.Helper()
		wait.True(t, "the outcome "+string(want), func() bool {
			return b.Result(b.Send("/vm", &message.ProbeQuery{
				Path:   "/vm",
				Event:  "e",
				Within: time.Hour,
			})).Outcome == want
		})
	}

	await(message.Rejected)
	checks := probeFile(t, b, "VM", "[EVENT file e on change]\n"+flag)
	b.Send("/vm", &message.ProbesSet{Path: "/vm", Files: []message.File{checks}})
	await(message.Failed)
	if err := os.Remove(flag); err != nil {
		t.Fatal(err)
	}

	await(message.Done)
	r.End()
	c.Probes = false
	agentdtest.Run(t, c)
	await(message.Rejected)
}

// PRB-15: a check can name the address of its machine.
func TestProbeOfOwnAddress(t *testing.T) {
	b, c, _ := probing(t)
	c.Address = "127.0.0.9"
	started(t, b, c)
	checks := probeFile(t, b, "VM", "[EVENT exec own]\nCheck test {{ ip }} = 127.0.0.9 THAT exit = 0")
	b.Send("/vm", &message.ProbesSet{Path: "/vm", Files: []message.File{checks}})
	raised(t, b, "own")
}

// PRB-16, PRB-30, PRB-31: values, failures and timeouts are reported, before the event of the same run.
func TestProbeReports(t *testing.T) {
	b, c, _ := probing(t)
	c.ProbeEvery = time.Hour
	started(t, b, c)
	checks := probeFile(t, b, "VM", "[VALUE exec jobs] Check echo 7\n[VALUE exec odd] Check echo 0,95\n"+
		"[EVENT exec sick timeout 20ms] Check sleep 3600 THAT exit != 0")
	b.Send("/vm", &message.ProbesSet{Path: "/vm", Files: []message.File{checks}})

	for i, want := range []message.ProbeReport{
		{Quantity: "jobs", Value: "7"},
		{Quantity: "odd", Failure: "output is not a number: 0,95"},
		{Event: "sick", Quantity: "exit", Value: "124", Holds: true},
	} {
		want.Path = "/vm"
		want.Check = i
		want.Every = time.Hour

		got := agentdtest.Message(b, "a report", func(_ *message.Envelope, r *message.ProbeReport) bool {
			return r.Check == i
		})
		if *got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}

	raised(t, b, "sick")
	reported := false
	for _, m := range b.Received() {
		switch body := m.Body.(type) {
		case *message.ProbeReport:
			reported = reported || body.Holds
		case *message.ProbeEvent:
			if !reported || body.Info != "timeout after 20ms" {
				t.Errorf("%+v; after its report: %v", body, reported)
			}
		}
	}
}
