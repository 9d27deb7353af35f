package up

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/tui/lab"
)

// What a recipe prints is shown again only when another try prints something else.
func TestUpTellsTriesBriefly(t *testing.T) {
	var out bytes.Buffer
	w := newWriter(cli.Streams{Out: &out, Err: &out}, appdir.Selector{}, "text")

	printed := "no such program"
	w.lastOutput = func(string, string) []string { return []string{printed} }
	for try := range 3 {
		if try == 2 {
			printed = "no such file"
		}

		w.printEvent(feed.Event{
			App:     "shop",
			Path:    "/db/db",
			What:    feed.Changed,
			From:    lifecycle.Starting,
			To:      lifecycle.DeployedStopped,
			Cause:   "start failed",
			Failure: &lifecycle.Failure{Operation: "start", Message: "exit code 1", Time: time.Unix(int64(try), 0)},
		})
	}

	text := out.String()
	if strings.Count(text, "start failed") != 3 || strings.Count(text, "no such program") != 1 ||
		strings.Count(text, "no such file") != 1 {
		t.Error(text)
	}
}

// That a machine stays unreachable is news when its exports are withdrawn, although its state and its failure are the
// same.
func TestUpTellsWithdrawal(t *testing.T) {
	var out bytes.Buffer
	w := newWriter(cli.Streams{Out: &out, Err: &out}, appdir.Selector{}, "text")
	lost := &lifecycle.Failure{Operation: "heartbeat", Message: "its agent missed 3 heartbeats", Time: time.Unix(1, 0)}
	for _, e := range []feed.Event{
		{From: lifecycle.DeployedStarted, Cause: "its agent missed 3 heartbeats"},
		{From: lifecycle.Problem, Cause: "its exports are withdrawn"},
	} {
		e.Path = "/app1"
		e.What = feed.Changed
		e.To = lifecycle.Problem
		e.Failure = lost
		w.printEvent(e)
	}

	if text := out.String(); strings.Count(text, "3 heartbeats") != 1 ||
		!strings.Contains(text, "/app1 is still problem  its exports are withdrawn\n") {
		t.Error(out.String())
	}
}

// The event of a probe is shown when it begins, not at each check.
func TestUpTellsProbesOnce(t *testing.T) {
	var out bytes.Buffer
	w := newWriter(cli.Streams{Out: &out, Err: &out}, appdir.Selector{}, "text")
	for _, second := range []int64{0, 10, 20, 120} {
		w.printEvent(feed.Event{
			What:    feed.Said,
			Machine: "/front",
			Text:    "busy: sessions: 250",
			Time:    time.Unix(second, 0),
		})
	}

	if text := out.String(); strings.Count(text, "/front busy: sessions: 250") != 2 {
		t.Error(text)
	}
}

// Of what is not started, each instance has its reasons once.
func TestUpTellsReasonsOnce(t *testing.T) {
	var out bytes.Buffer
	newWriter(cli.Streams{Out: &out, Err: &out}, appdir.Selector{}, "text").printNotStarted(api.Status{
		Instances: []api.Instance{
			{Path: "/api", State: lifecycle.Unresolved, Waits: []i18n.Text{
				"/api waits for Db", "  /db could provide Db, but it is stopped",
				"    /db is stopped: it only starts when you start it",
				"/api waits for Mail", "  no instance can provide Mail",
			}},
			{Path: "/db", State: lifecycle.DeployedStopped, Problem: "start: exit code 1"},
			{Path: "/web", State: lifecycle.DeployedStarted},
		},
	})

	const want = "/api is unresolved\n  /api waits for Db\n    /db could provide Db, but it is stopped\n  /api waits for Mail\n" +
		"    no instance can provide Mail\n/db is stopped: start: exit code 1\n"
	if out.String() != want {
		t.Errorf("%s\nwant\n%s", out.String(), want)
	}
}

func TestUpEndsWithTheCause(t *testing.T) {
	var out bytes.Buffer
	newWriter(cli.Streams{Out: &out, Err: &out}, appdir.Selector{}, "text").printNotStarted(api.Status{
		Instances: []api.Instance{
			{
				Path: "/api", State: lifecycle.DeployedStopped, Problem: "start: exited with KeyError (code 1)",
				Cause: lifecycle.Cause{Output: "KeyError"}, Output: []string{"KeyError", "bye"},
				Waits: []i18n.Text{"it has failed"},
			},
			{Path: "/front", State: lifecycle.Unresolved},
		},
	})

	const want = "  bye\n/front is unresolved\n/api is stopped: start: exited with KeyError (code 1)\n"
	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("%s\nwant\n%s", out.String(), want)
	}
}

// up prints an alarm, and the timeline of a lab marks it as a problem.
func TestAlarmIsShown(t *testing.T) {
	e := feed.Event{What: feed.Alarm, App: "Shop", Text: "alarm: nothing is repaired"}
	var out strings.Builder
	(&writer{streams: cli.Streams{Out: &out, Err: &out}}).printEvent(e)
	if !strings.Contains(out.String(), e.Text.String()) {
		t.Errorf("up prints %q", out.String())
	}

	if entry, shown := lab.EntryOf(e); !shown || !entry.Problem || entry.Text != e.Text.String() {
		t.Errorf("the timeline gets %+v, %v", entry, shown)
	}
}

func TestRepeatedReasonsAreFoundWithoutTheirWording(t *testing.T) {
	i := api.Instance{
		Waits: []i18n.Text{"a", "b", "c", "d"},
		WaitsOutline: []api.ReasonPlace{
			{Path: "/api"}, {Depth: 1, Path: "/db"}, {Depth: 2, Path: "/db"}, {Path: "/api"},
		},
	}

	if got := i18n.Join("", withoutRepeatedReasons(i, []api.Instance{{Path: "/api"}, {Path: "/db"}})...).
		String(); got != "abd" {
		t.Errorf("the reasons are %q", got)
	}

	for _, failure := range []i18n.Text{
		i18n.Join("", i18n.Aside("again: "), "full"),
		i18n.Raw("gave up after 2 tries: full"),
	} {
		if got := comparableReason(failure, "/vm"); got != "full" {
			t.Errorf("the reason is %q", got)
		}
	}
}

func TestWatchTellsARepeatedFailureOnce(t *testing.T) {
	var out bytes.Buffer
	w := newWriter(cli.Streams{Out: &out, Err: &out}, appdir.Selector{}, "text")
	w.retriedFailures = map[string]string{}

	change := func(from, to lifecycle.State, f *lifecycle.Failure) {
		w.printEvent(feed.Event{Path: "/web/web", What: feed.Changed, From: from, To: to, Failure: f})
	}
	for try, reason := range []string{"KeyError", "KeyError", "NameError", "NameError"} {
		at := time.Unix(int64(try), 0)
		change(lifecycle.Starting, lifecycle.Unresolved,
			&lifecycle.Failure{Operation: "start", Message: reason, Time: at, Next: at.Add(time.Second)})
		change(lifecycle.Unresolved, lifecycle.Starting, nil)
	}

	change(lifecycle.Starting, lifecycle.DeployedStarted, nil)
	if text := out.String(); strings.Count(text, "\n") != 3 || !strings.Contains(text, "NameError") {
		t.Error(text)
	}
}
