package main

import (
	"bytes"
	"context"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// What a recipe prints is shown again only when another try prints something else.
func TestUpTellsTriesBriefly(t *testing.T) {
	var out bytes.Buffer
	w := newUpWriter(streams{out: &out, err: &out}, selector{}, "text")
	printed := "no such program"
	w.output = func(string, string) []string { return []string{printed} }
	for try := range 3 {
		if try == 2 {
			printed = "no such file"
		}
		w.event(feed.Event{
			App: "shop", Path: "/db/db", What: feed.Changed, From: lifecycle.Starting, To: lifecycle.DeployedStopped, Cause: "start failed",
			Failure: &lifecycle.Failure{Operation: "start", Message: "exit code 1", Time: time.Unix(int64(try), 0)},
		})
	}
	text := out.String()
	if strings.Count(text, "start failed") != 3 || strings.Count(text, "no such program") != 1 || strings.Count(text, "no such file") != 1 {
		t.Error(text)
	}
}

// That a machine stays unreachable is news when its exports are withdrawn, although its state and its failure are the same.
func TestUpTellsWithdrawal(t *testing.T) {
	var out bytes.Buffer
	w := newUpWriter(streams{out: &out, err: &out}, selector{}, "text")
	lost := &lifecycle.Failure{Operation: "heartbeat", Message: "its agent missed 3 heartbeats", Time: time.Unix(1, 0)}
	for _, e := range []feed.Event{
		{From: lifecycle.DeployedStarted, Cause: "its agent missed 3 heartbeats"},
		{From: lifecycle.Problem, Cause: "its exports are withdrawn"},
	} {
		e.Path, e.What, e.To, e.Failure = "/app1", feed.Changed, lifecycle.Problem, lost
		w.event(e)
	}
	if text := out.String(); strings.Count(text, "3 heartbeats") != 1 || !strings.Contains(text, "/app1 is still problem  its exports are withdrawn\n") {
		t.Error(out.String())
	}
}

// The event of a probe is shown when it begins, not at each check.
func TestUpTellsProbesOnce(t *testing.T) {
	var out bytes.Buffer
	w := newUpWriter(streams{out: &out, err: &out}, selector{}, "text")
	for _, second := range []int64{0, 10, 20, 120} {
		w.event(feed.Event{What: feed.Said, Machine: "/front", Text: "busy: sessions: 250", Time: time.Unix(second, 0)})
	}
	if text := out.String(); strings.Count(text, "/front busy: sessions: 250") != 2 {
		t.Error(text)
	}
}

// Of what is not started, each instance has its reasons once.
func TestUpTellsReasonsOnce(t *testing.T) {
	var out bytes.Buffer
	newUpWriter(streams{out: &out, err: &out}, selector{}, "text").stuck(api.Status{Instances: []api.Instance{
		{Path: "/api", State: lifecycle.Unresolved, Waits: []string{
			"/api waits for Db", "  /db could give Db, but it is stopped", "    /db is stopped: it starts on request",
			"/api waits for Mail", "  no instance can give Mail",
		}},
		{Path: "/db", State: lifecycle.DeployedStopped, Problem: "start: exit code 1"},
		{Path: "/web", State: lifecycle.DeployedStarted},
	}})
	const want = "/api is unresolved\n  /api waits for Db\n    /db could give Db, but it is stopped\n  /api waits for Mail\n" +
		"    no instance can give Mail\n/db is stopped: start: exit code 1\n"
	if out.String() != want {
		t.Errorf("%s\nwant\n%s", out.String(), want)
	}
}

func TestUpEndsWithTheCause(t *testing.T) {
	var out bytes.Buffer
	newUpWriter(streams{out: &out, err: &out}, selector{}, "text").stuck(api.Status{Instances: []api.Instance{
		{
			Path: "/api", State: lifecycle.DeployedStopped, Problem: "start: ended with KeyError (exit 1)",
			Cause: lifecycle.Cause{Output: "KeyError"}, Output: []string{"KeyError", "bye"},
			Waits: []string{"it has failed"},
		},
		{Path: "/front", State: lifecycle.Unresolved},
	}})
	const want = "  bye\n/front is unresolved\n/api is stopped: start: ended with KeyError (exit 1)\n"
	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("%s\nwant\n%s", out.String(), want)
	}
}

// timeout(1) sends its signal twice within a moment. Only what comes later is a second Ctrl-C.
func TestOneSignalSentTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		signals := make(chan os.Signal)
		over, end := context.WithCancel(t.Context())
		end()
		last, stop := untilSignal(over, signals)
		defer stop()
		signals <- os.Interrupt
		if synctest.Wait(); last.Err() != nil {
			t.Error("the same signal counts twice")
		}
		time.Sleep(2 * oneSignal)
		signals <- os.Interrupt
		if synctest.Wait(); last.Err() == nil {
			t.Error("a second signal is not heard")
		}
		first, stop := untilSignal(t.Context(), signals)
		defer stop()
		signals <- os.Interrupt
		if synctest.Wait(); first.Err() == nil {
			t.Error("the first signal is not heard")
		}
	})
}
