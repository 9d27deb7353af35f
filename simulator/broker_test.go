package simulator

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/trace"
)

// MS-72, MS-74: if the broker stops after any message, that message is sent twice. Everything still starts, and each
// recipe runs once.
func TestTheBrokerEndsAfterAnyMessage(t *testing.T) {
	app := sampleApp(t, "lamp")
	repeated := 0
	for n := 1; ; n++ {
		w := New(app, Options{Seed: uint64(n), Wire: true, Strict: true, Messages: true})
		w.Do(manager.DeployAndStart{})
		for w.said("receives ") < n && !w.AtRest() {
			w.Step()
		}

		if w.said("receives ") < n {
			break
		}

		if err := w.Break(fault.RestartBroker{Away: time.Second}); err != nil {
			t.Fatal(err)
		}

		if !w.Settle(w.Now() + time.Hour) {
			t.Fatalf("stopped after message %d, it does not settle", n)
		}

		w.checkAtRest()
		for _, b := range append(w.Broken(), w.System().Everything()...) {
			t.Errorf("stopped after message %d: %s", n, b)
		}

		for _, s := range w.Statuses() {
			if runs := w.Runs(s.Path, lifecycle.Start); !s.Machine && runs != 1 {
				t.Errorf("stopped after message %d: %s started %d times", n, s.Path, runs)
			}
		}

		if w.said("receives instance.request") > w.said("sends instance.request") {
			repeated++
		}
	}

	if repeated == 0 {
		t.Error("no request ever came twice: nothing was proved")
	}
}

// said returns the number of message entries that start with a text.
func (w *World) said(what string) (n int) {
	for e := range w.Trace().Since(0) {
		if e.Kind == trace.Message && strings.HasPrefix(e.Text, what) {
			n++
		}
	}
	return n
}

func TestABrokerIsStoppedOnce(t *testing.T) {
	w := New(sampleApp(t, "lamp"), Options{})
	for _, c := range []struct {
		f       fault.Fault
		problem string
	}{
		{fault.StartBroker{}, "the broker runs already"},
		{fault.RestartBroker{Away: time.Minute}, ""},
		{fault.StopBroker{}, "stopped already"},
		{fault.StartBroker{}, ""},
		{fault.StopBroker{}, ""},
	} {
		err := w.Break(c.f)
		if (err == nil) != (c.problem == "") || (err != nil && !strings.Contains(err.Error(), c.problem)) {
			t.Errorf("%s: %v, want %q", c.f.Fault(), err, c.problem)
		}
	}

	w.Run(w.Now() + 2*time.Minute)
	if !w.brokerStopped {
		t.Error("the end of an earlier restart starts a broker that was stopped later")
	}
}
