package simulator

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/profile"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/trace"
)

func story(t testing.TB, text string) *scenario.Story {
	t.Helper()
	s, err := scenario.Parse("story", text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// A report lists the instances that are not in the requested state, with the reasons.
func TestReportOfWhatIsNotReached(t *testing.T) {
	r := Run(sampleApp(t, "lamp"), Options{Seed: 3, Scenario: story(t, `
deploy all
settle
fail start /app1/tomcat/guestbook 5
stop /app1/tomcat/guestbook
stop /app2/tomcat/guestbook
settle
start /app1/tomcat/guestbook
settle
expect /app1/tomcat/guestbook started
expect /front/haproxy gone
expect start /front/haproxy 2
expect imports /app1/tomcat/guestbook MySQL 9
expect quiet
expect refused
`)})

	if r.OK() || !r.Settled || len(r.Broken) > 0 {
		t.Errorf("settled: %v, broken: %v", r.Settled, r.Broken)
	}

	reasons := map[string]string{}
	for _, u := range r.Unmet {
		reasons[u.Path] = u.Why
	}

	if len(reasons) != 2 || reasons["/front/haproxy"] != "waits for GuestBook" ||
		!strings.HasPrefix(reasons["/app1/tomcat/guestbook"], "failed to start: ") {
		t.Errorf("unmet: %q", reasons)
	}

	want := []string{
		"line 10: expect /app1/tomcat/guestbook started: it is stopped",
		"line 11: expect /front/haproxy gone: it is still there",
		"line 12: expect start /front/haproxy 2: it ran 0 times",
		"line 13: expect imports /app1/tomcat/guestbook MySQL 9: it holds 1",
		"line 14: expect quiet: something happened: ",
		"line 15: expect refused: nothing was refused",
	}

	for i, w := range want {
		if i >= len(r.Failed) || !strings.HasPrefix(r.Failed[i], w) {
			t.Errorf("failed: %q, want %q", r.Failed, w)
		}
	}
}

// The runs of a removed instance are counted, even if the instance is added again.
func TestRunsOfWhatWasRemoved(t *testing.T) {
	r := Run(sampleApp(t, "lamp"), Options{Scenario: story(t, `
deploy all
settle
undeploy /front/haproxy
settle
expect undeploy /front/haproxy 1
remove /front/haproxy
settle
expect /front/haproxy gone
expect undeploy /front/haproxy 0
expect deploy /front/haproxy 0
`)})

	if len(r.Failed) > 0 {
		t.Error(r.Failed)
	}
}

func TestUntilEndsARun(t *testing.T) {
	r := Run(sampleApp(t, "lamp"), Options{Until: 5 * time.Second})
	if r.Virtual != 5*time.Second || r.OK() || !r.Settled || len(r.Unmet) == 0 {
		t.Errorf("%s, settled: %v, unmet: %d", r.Summary(), r.Settled, len(r.Unmet))
	}
}

func TestWhatCannotBeBroken(t *testing.T) {
	w := New(sampleApp(t, "lamp"), Options{})
	for _, f := range []fault.Fault{
		fault.Stop{Machine: "/front"},
		fault.Kill{Machine: "/front"},
		fault.Crash{Machine: "/front"},
		fault.Destroy{Machine: "/nobody"},
		fault.Pause{Machine: "/front"},
		fault.Reset{Machine: "/front"},
		fault.Limit{Machine: "/front"},
		fault.Drop{Machine: "/front"},
		fault.Delay{Machine: "/front"},
		fault.Duplicate{Machine: "/front"},
		fault.Partition{Machine: "/front"},
		fault.Heal{Machine: "/front"},
		fault.Fail{Path: "/nobody", Times: 1},
		fault.Slow{Path: "/nobody", Factor: 2},
		fault.Slow{Path: "/front", Factor: 2},
	} {
		if err := w.Break(f); err == nil || !strings.HasPrefix(err.Error(), f.Fault()+": ") {
			t.Errorf("%s: got %v", f.Fault(), err)
		}
	}
}

// A profile sets the durations and failures of recipes and machines.
func TestProfile(t *testing.T) {
	p, err := profile.Parse("profile", `
MySQL    start      20s
HAProxy  deploy     1s    fails first 1 exit 3 "no room"
machine  create     1s
machine  configure  0s
machine  boot       2s
"/app2"  create     1s    fails 100%  "quota reached"
`)
	if err != nil {
		t.Fatal(err)
	}

	r := Run(sampleApp(t, "lamp"), Options{Seed: 1, Profile: p})
	var text strings.Builder
	if err := r.Trace.WriteText(&text); err != nil {
		t.Fatal(err)
	}

	for _, words := range []string{
		"/back/mysql              start ended                  after 20s",
		"/front/haproxy           deploy failed                ! exit code 3 after 1s: no room",
		"/app2                    machine                      ! not created: quota reached",
		"/app2                    deploying -> not deployed    ! its machine could not be created",
	} {
		if !strings.Contains(text.String(), words) {
			t.Errorf("the trace lacks %q", words)
		}
	}

	if r.OK() || len(r.Broken) > 0 {
		t.Errorf("broken: %v", r.Broken)
	}
}

// LC-81, LC-82: a machine that cannot be configured gets the state PROBLEM. One that cannot be terminated keeps its
// state.
func TestTargetsThatFail(t *testing.T) {
	p, err := profile.Parse("profile", `
"/app1"  configure  1s    fails 100%
"/app2"  terminate  1s    fails first 1
"/back"  boot       1s    fails 100%
`)
	if err != nil {
		t.Fatal(err)
	}

	w := New(sampleApp(t, "lamp"), Options{Seed: 1, Profile: p})
	w.Do(manager.DeployAndStart{})
	w.Run(5 * time.Second)
	if s := w.lookupInstance("/app1").State; s != lifecycle.Problem {
		t.Errorf("a machine that was not configured is %s", s)
	}

	w.Settle(time.Hour)
	if s := w.lookupInstance("/back").State; s != lifecycle.Deploying {
		t.Errorf("a machine that does not boot is %s", s)
	}

	w.Do(manager.UndeployAll{})
	w.Settle(w.Now() + time.Hour)
	if s := w.lookupInstance("/app2").State; s != lifecycle.DeployedStarted {
		t.Errorf("a machine that was not terminated is %s", s)
	}

	w.Do(manager.UndeployAll{})
	w.Settle(w.Now() + time.Hour)
	if left := nothingLeft(w); left != nil || len(w.Broken()) > 0 {
		t.Errorf("left %v, broken %v", left, w.Broken())
	}
}

// During a partition, the real state of an instance changes at once, and the manager learns it later (MS-72: no
// message is lost).
func TestTruthIsNotWhatTheManagerKnows(t *testing.T) {
	w := New(sampleApp(t, "lamp"), Options{Seed: 1})
	w.Do(manager.DeployAndStart{})
	w.Settle(time.Hour)
	if err := w.Break(fault.Partition{Machine: "/back"}); err != nil {
		t.Fatal(err)
	}

	w.Do(manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStopped})
	w.Run(w.Now() + time.Minute)
	if s := w.lookupInstance("/back/mysql").State; s != lifecycle.DeployedStarted {
		t.Errorf("a request passes a partition: %s", s)
	}

	if s := w.lookupInstance("/back").State; s != lifecycle.Problem {
		t.Errorf("a machine that is not heard is %s", s)
	}

	if err := w.Break(fault.Heal{}); err != nil {
		t.Fatal(err)
	}

	w.Settle(w.Now() + time.Hour)
	if s := w.lookupInstance("/back/mysql").State; s != lifecycle.DeployedStopped {
		t.Errorf("after the partition it is %s", s)
	}
}

// With the option Messages, the trace contains the sender and the receiver of each message.
func TestMessagesAreKeptOnRequest(t *testing.T) {
	r := Run(sampleApp(t, "hello"), Options{Messages: true})
	sent := 0
	received := 0
	for e := range r.Trace.Since(0) {
		if e.Kind == trace.Message {
			sent += strings.Count(e.Text, "sends ")
			received += strings.Count(e.Text, "receives ")
		}
	}

	if sent == 0 || received == 0 {
		t.Errorf("%d sent, %d received", sent, received)
	}
}
