package history

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/session"
)

func lamp(t testing.TB) *model.Application {
	r := load.Dir(os.DirFS("../../samples/lamp"), load.Options{}, nil)
	if r.App.Graph.Component("VM") == nil {
		t.Fatal("the sample cannot be read")
	}
	return r.App
}

// state returns all fields of a status that panes show and that a trace determines.
func state(s manager.Status) string {
	text := fmt.Sprint(s.Path, " ", s.Component, " ", s.Machine, " ", s.State, " ", s.Address, " ")
	for _, i := range s.Imports {
		text += fmt.Sprint(i.Prefix, i.App, i.Path, i.Vars)
	}

	if s.Failure != nil {
		text += " " + s.Failure.Operation + ": " + s.Failure.Message
	}

	return text
}

func same(t *testing.T, what string, got, want []manager.Status) {
	t.Helper()

	texts := func(list []manager.Status) (all []string) {
		for _, s := range list {
			s.Imports = slices.Clone(s.Imports)
			slices.SortFunc(s.Imports, func(a, b manager.Import) int {
				return strings.Compare(a.Prefix+a.Path, b.Prefix+b.Path)
			})
			all = append(all, state(s))
		}

		return all
	}

	a := strings.Join(texts(got), "\n")
	b := strings.Join(texts(want), "\n")
	if a != b {
		t.Errorf("%s:\n%s\nwant\n%s", what, a, b)
	}
}

// At each moment when nothing is left to simulate, the recording returns what the panes showed then.
func TestThePastLooksAsThePresentDid(t *testing.T) {
	app := lamp(t)
	s := session.New(simulator.New(app, simulator.Options{Seed: 3}), app, 0)
	tape := &Recording{}

	type style struct {
		entry    int
		statuses []manager.Status
	}

	var looks []style
	rest := func() {
		for s.Awake() {
			s.Advance(time.Second)
			tape.Append(s.View())
		}
		looks = append(looks, style{s.View().Len - 1, s.View().Statuses})
	}

	for _, op := range []manager.Op{
		manager.DeployAndStart{},
		manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStopped},
		manager.Replicate{Path: "/app1", Name: "app3"},
		manager.DeployAndStart{Path: "/app3"},
		manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStarted},
		manager.UndeployAll{Path: "/app2"},
		manager.Remove{Path: "/app2"},
		manager.Replicate{Path: "/back", Name: "app2"},
		manager.DeployAndStart{Path: "/app2"},
	} {
		s.Do(op)
		rest()
	}

	if err := s.Break(fault.Fail{Path: "/app1/tomcat", Op: lifecycle.Start, Times: 1}); err != nil {
		t.Fatal(err)
	}

	s.Do(manager.Request{Path: "/app1/tomcat", State: lifecycle.DeployedStopped})
	rest()
	s.Do(manager.Request{Path: "/app1/tomcat", State: lifecycle.DeployedStarted})
	rest()

	late := &Recording{}
	late.Append(s.View())
	for _, l := range looks {
		same(t, fmt.Sprintf("entry %d", l.entry), tape.At(l.entry).Statuses, l.statuses)
		if s := late.At(l.entry); len(s.Statuses) != len(l.statuses) {
			t.Errorf("entry %d, seen first at the end: %d instances, there were %d",
				l.entry, len(s.Statuses), len(l.statuses))
		}
	}

	if v := tape.At(0); v.Past == nil || v.Past.Entry != 0 || v.Past.Of != s.View().Now || v.Now != 0 {
		t.Errorf("the beginning is not marked as the past: %+v", v.Past)
	}
}

// large returns a view with a long trace in which 1000 instances change their states in turn.
func large(entries int) *live.View {
	const instances = 1000
	v := &live.View{Trace: &trace.Trace{}, App: &model.Application{Graph: model.NewGraph(nil, nil)}}
	for i := range instances {
		v.Statuses = append(v.Statuses, manager.Status{Path: fmt.Sprintf("/vm%d", i), Component: "VM", Machine: true})
	}

	states := lifecycle.States()
	for i := range entries {
		from := states[i/instances%len(states)]
		to := states[(i/instances+1)%len(states)]
		v.Trace.Add(trace.Entry{
			At: time.Duration(i) * time.Millisecond, Kind: trace.State, Path: v.Statuses[i*7919%instances].Path,
			From: from.String(), To: to.String(), Text: "because",
		})
	}

	v.Len = v.Trace.Len()
	return v
}

// The state at an entry is the same whether it is computed from a checkpoint or from the first entry.
func TestCheckpointsChangeNothing(t *testing.T) {
	v := large(20_000)
	tape := &Recording{}
	tape.Append(v)
	if len(tape.checkpoints) < 10 {
		t.Fatalf("%d checkpoints", len(tape.checkpoints))
	}

	for entry := 0; entry < v.Len; entry += 613 {
		short := *v
		short.Len = entry + 1
		from := &Recording{}
		from.Append(&short)

		got := tape.marksAt(entry)
		want := from.currentMarks
		if !slices.Equal(got, want) {
			t.Fatalf("entry %d differs", entry)
		}
	}
}

func TestEmptyTape(t *testing.T) {
	tape := &Recording{}
	tape.Append(nil)
	if tape.At(0) != nil || tape.Len() != 0 {
		t.Error("an empty tape shows something")
	}
}

// Without a model, a trace yields the instances that it names, and their parents.
func TestTraceWithoutModel(t *testing.T) {
	tr := &trace.Trace{}
	tr.Add(trace.Entry{Kind: trace.State, Path: "/vm/web", From: "DEPLOYED_STOPPED", To: "STARTING"})
	tr.Add(trace.Entry{Kind: trace.State, Path: "/late", To: "NOT_DEPLOYED"})
	tr.Add(trace.Entry{Kind: trace.State, Path: "/vm/web", From: "STARTING", To: ""})

	tape := &Recording{}
	tape.Append(&live.View{Trace: tr, Len: tr.Len()})
	for entry, want := range []string{"[/vm /vm/web]", "[/vm /vm/web /late]", "[/vm /late]"} {
		var paths []string
		for _, s := range tape.At(entry).Statuses {
			paths = append(paths, s.Path)
		}

		if got := fmt.Sprint(paths); got != want {
			t.Errorf("entry %d: %s, want %s", entry, got, want)
		}
	}
}

func TestCompare(t *testing.T) {
	app := lamp(t)
	s := session.New(simulator.New(app, simulator.Options{Seed: 1}), app, 0)
	rest := func() *live.View {
		for s.Awake() {
			s.Advance(time.Second)
		}
		return s.View()
	}

	s.Do(manager.DeployAndStart{})
	before := rest()
	s.Do(manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStopped})
	s.Do(manager.UndeployAll{Path: "/app2"})
	s.Do(manager.Remove{Path: "/app2", Deferred: true})
	s.Do(manager.Replicate{Path: "/front", Name: "side"})

	var got []string
	for _, d := range Compare(before, rest()) {
		got = append(got, fmt.Sprintf("%s %s>%s came %v went %v heard %d lost %d: %s",
			d.Path, d.From.Word(), d.To.Word(), d.Came, d.Went, len(d.Heard), len(d.Lost), d.Reason))
	}

	for _, want := range []string{
		"/back/mysql started>stopped came false went false heard 0 lost 0: ",
		"/app1/tomcat/guestbook started>unresolved came false went false heard 0 lost 1: ",
		"/front/haproxy started>unresolved came false went false heard 0 lost 2: ",
		"/side not deployed>not deployed came true went false",
		"/app2/tomcat started>not deployed came false went true",
	} {
		if !strings.Contains(strings.Join(got, "\n"), want) {
			t.Errorf("%q is not told:\n%s", want, strings.Join(got, "\n"))
		}
	}

	s.Do(manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStarted})
	if d := Compare(before, rest())[0]; d.Path != "/front/haproxy" || d.From != d.To || len(d.Lost) != 1 {
		t.Errorf("the balancer has only lost an import: %+v", d)
	}

	if same := Compare(before, before); len(same) != 0 {
		t.Errorf("a moment differs from itself: %v", same)
	}
}

// The state at any entry of a long trace takes less than 100 ms.
func BenchmarkAnyMoment(b *testing.B) {
	v := large(1_000_000)
	tape := &Recording{}
	tape.Append(v)

	at := 0
	for b.Loop() {
		at = (at + 377_777) % v.Len
		tape.At(at)
	}
}

// BenchmarkFold measures how long it takes to open a trace.
func BenchmarkFold(b *testing.B) {
	v := large(1_000_000)
	for b.Loop() {
		tape := &Recording{}
		tape.Append(v)
	}
}
