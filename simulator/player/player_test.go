package player

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/simulator/scenario"
)

// actor is one instance that takes its time.
type actor struct {
	feed      *feed.Feed
	mu        sync.Mutex
	st        manager.Status
	unnoticed time.Time
}

func (a *actor) become(s lifecycle.State) {
	a.mu.Lock()
	from := a.st.State
	a.st.State = s
	a.mu.Unlock()
	a.feed.Publish(feed.Event{What: feed.Changed, Path: a.st.Path, From: from, To: s, Why: message.WhyRequest})
}

func (a *actor) Do(_ context.Context, op manager.Op) error {
	r, ok := op.(manager.Request)
	switch {
	case !ok || r.Path != a.st.Path:
		return errors.New("nobody knows it")
	case r.State == lifecycle.NotDeployed: // an agent refuses, later
		time.AfterFunc(time.Second, func() {
			a.feed.Publish(feed.Event{What: feed.Finished, Path: r.Path, Cause: i18n.Raw(string(message.Rejected))})
		})
	default:
		a.become(lifecycle.Starting)
		time.AfterFunc(20*time.Second, func() { a.become(r.State) })
	}

	return nil
}

func (a *actor) Break(_ context.Context, f fault.Fault) error {
	if _, ok := f.(fault.Kill); !ok {
		return errors.New("it stands")
	}
	time.AfterFunc(3*time.Second, func() { a.become(lifecycle.Problem) })
	return nil
}

func (a *actor) Feed() *feed.Feed { return a.feed }

func (a *actor) Barrier() barrier.Result {
	var list []barrier.Instance
	for _, s := range a.Statuses() {
		list = append(list, barrier.Instance{Path: s.Path, State: s.State, Failure: s.Failure})
	}
	return barrier.Evaluate(slices.Values(list), func() time.Time { return time.Time{} })
}

func (a *actor) Unnoticed() time.Time { return a.unnoticed }

func (a *actor) Statuses() []manager.Status {
	a.mu.Lock()
	defer a.mu.Unlock()
	return []manager.Status{a.st}
}

func told(t *testing.T, text string) (failed []string, took time.Duration) {
	t.Helper()

	story, err := scenario.Parse("s", text)
	if err != nil {
		t.Fatal(err)
	}

	synctest.Test(t, func(t *testing.T) {
		a := &actor{
			feed: feed.New(0, feed.Ring),
			st:   manager.Status{Path: "/vm", Imports: []manager.Import{{Prefix: "DB"}}},
		}

		began := time.Now()

		if failed, err = Play(t.Context(), story, a, Options{OnStep: func(string) {}}); err != nil {
			t.Error(err)
		}

		took = time.Since(began)
		time.Sleep(time.Minute) // what was begun ends
	})

	return failed, took
}

func TestWhatIsExpectedIsWaitedFor(t *testing.T) {
	failed, took := told(t, `start /vm
expect /vm started
expect start /vm 1
expect imports /vm DB 1
kill /vm
settle
expect /vm problem
undeploy /vm
expect refused
expect quiet
start /nobody
expect refused
run 1m`)

	if len(failed) != 0 {
		t.Errorf("in vain: %q", failed)
	}

	// 20 s to start, 3 s and quiet to fail, 1 s to be refused
	if took < time.Minute+28*time.Second || took > time.Minute+31*time.Second {
		t.Errorf("it took %s", took)
	}
}

// The manager speaks of a machine itself, and no recipe makes one (LC-81); what follows its parent runs none (LC-22,
// LC-23).
func TestRecipesAreCounted(t *testing.T) {
	p := &playback{runs: map[recipeRun]int{}}
	for n, e := range []feed.Event{
		{Path: "/vm", To: lifecycle.Deploying, Cause: "on request"},
		{Path: "/vm/a", From: lifecycle.DeployedStarted, To: lifecycle.Stopping, Why: message.WhyRequest},
		{Path: "/vm/a/b", From: lifecycle.DeployedStarted, To: lifecycle.Stopping, Why: message.WhyAncestor},
	} {
		e.What = feed.Changed
		e.Rev = uint64(n + 1)
		if err := p.countEvent(e); err != nil {
			t.Fatal(err)
		}
	}

	if want := (recipeRun{"/vm/a", lifecycle.Stop}); len(p.runs) != 1 || p.runs[want] != 1 {
		t.Errorf("counted are %v", p.runs)
	}
}

// A manager whose broker was away gives silent agents the time to come back: nothing is settled before that.
func TestSettlingWaitsForWhatIsNotNoticedYet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &actor{
			feed:      feed.New(0, feed.Ring),
			st:        manager.Status{Path: "/vm", State: lifecycle.DeployedStarted},
			unnoticed: time.Now().Add(40 * time.Second),
		}

		time.AfterFunc(41*time.Second, func() { a.become(lifecycle.Problem) })

		story, err := scenario.Parse("s", "expect /vm problem\nsettle")
		if err != nil {
			t.Fatal(err)
		}

		began := time.Now()
		failed, err := Play(t.Context(), story, a, Options{OnStep: func(string) {}})
		if took := time.Since(began).Round(time.Second); err != nil || len(failed) > 0 || took != 46*time.Second {
			t.Errorf("%v, %q after %s", err, failed, took)
		}
	})
}

// What has just ended may not be noticed yet: silence counts from there.
func TestSilenceBeginsAfterTheLastStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &actor{feed: feed.New(0, feed.Ring), st: manager.Status{Path: "/vm", State: lifecycle.Undeploying}}
		time.AfterFunc(20*time.Second, func() { // the manager tells it later
			a.mu.Lock()
			defer a.mu.Unlock()
			a.st.State = lifecycle.NotDeployed
		})

		began := time.Now()

		story, err := scenario.Parse("s", "settle")
		if err != nil {
			t.Fatal(err)
		}

		if _, err := Play(t.Context(), story, a, Options{OnStep: func(string) {}}); err != nil ||
			time.Since(began) < 24*time.Second {
			t.Errorf("%v, settled after %s", err, time.Since(began))
		}
	})
}

func TestWhatIsExpectedInVain(t *testing.T) {
	for line, want := range map[string]string{
		"expect /vm stopped":      "it is started, after 30s",
		"expect /vm gone":         "it is still there, after 30s",
		"expect /nobody started":  "there is no such instance, after 30s",
		"expect start /vm 0":      "it ran 1 times",
		"expect start /vm 2":      "it ran 1 times, after 30s",
		"expect update /vm 0":     "only the simulation can count it",
		"expect imports /vm DB 2": "it holds 1, after 30s",
		"expect quiet":            "there were 2 moves",
		"expect refused":          "nothing was refused, after 30s",
		"drop /vm 10%":            "it stands",
		"settle 1s":               "it does not come to rest, after 1s",
	} {
		failed, _ := told(t, "start /vm\nexpect /vm started\n"+line)
		if !slices.ContainsFunc(failed, func(f string) bool {
			return strings.HasPrefix(f, "line 3: "+line) &&
				strings.HasSuffix(f, want)
		}) {
			t.Errorf("%s: %q, want %q", line, failed, want)
		}
	}
}
