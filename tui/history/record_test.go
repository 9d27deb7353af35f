package history

import (
	"fmt"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/session"
)

// A trace that was written and read shows the same states as the run, for instances that were never deployed as well.
func TestRecordShowsWhatTheRunDid(t *testing.T) {
	app := lamp(t)
	s := session.New(simulator.New(app, simulator.Options{Seed: 4}), app, 0)
	tape := &Recording{}
	for _, op := range []manager.Op{
		manager.DeployAndStart{Path: "/back"},
		manager.DeployAndStart{Path: "/app1"},
		manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStopped},
	} {
		s.Do(op)
		for s.Awake() {
			s.Advance(time.Second)
		}
	}

	tape.Append(s.View())
	again := &Recording{}
	again.Append(Record("run.jsonl", tape.FullTrace(), app))
	if got := again.At(again.Len() - 1); got.Record != "run.jsonl" ||
		got.Past == nil || got.Past.Of != s.View().Trace.At(s.View().Len-1).At {
		t.Errorf("%q %+v", got.Record, got.Past)
	}

	same(t, "the end", again.At(again.Len()-1).Statuses, s.View().Statuses)
	if got := UnknownPaths(tape.FullTrace(), app); got != nil {
		t.Errorf("%v are not known", got)
	}
}

// The file of a run that began with existing instances, such as a reopened lab, contains their initial states.
func TestWholeBeginsWithWhatWasThere(t *testing.T) {
	tr := &trace.Trace{}
	tr.Add(trace.Entry{At: time.Second, Kind: trace.State, Path: "/vm/web", From: "DEPLOYED_STARTED", To: "STOPPING"})

	tape := &Recording{}
	tape.Append(&live.View{Trace: tr, Len: 1, Statuses: []manager.Status{
		{Path: "/vm", Machine: true, State: lifecycle.DeployedStarted},
		{Path: "/vm/web", State: lifecycle.Stopping},
		{Path: "/other", State: lifecycle.NotDeployed},
	}})

	got := ""
	for e := range tape.FullTrace().Since(0) {
		got += fmt.Sprintln(e.Path, e.From, e.To)
	}

	if want := "/vm DEPLOYED_STARTED DEPLOYED_STARTED\n/vm/web DEPLOYED_STARTED DEPLOYED_STARTED\n" +
		"/vm/web DEPLOYED_STARTED STOPPING\n"; got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
}

func TestStrangers(t *testing.T) {
	tr := &trace.Trace{}
	for _, path := range []string{"/back", "", "/x", "/x", "/y", "/z", "/a", "/b"} {
		tr.Add(trace.Entry{Kind: trace.State, Path: path, From: "DEPLOYED_STARTED", To: "STOPPING"})
	}

	tr.Add(trace.Entry{Kind: trace.State, Path: "/new", To: "NOT_DEPLOYED"})
	if got := fmt.Sprint(UnknownPaths(tr, lamp(t))); got != "[/x /y /z /a]" {
		t.Error(got)
	}
}
