package simulatortest

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/api/feed/feedtest"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/simulator/trace"
)

// Await waits until a real deployment has reached the end of the chapter.
func (c Chapter) Await(t testing.TB, o *deploymenttest.Observer) {
	t.Helper()

	if c.Gone == "" {
		o.Reach(t, c.State, c.Paths...)
		return
	}

	o.Await(t, "the removal of "+c.Gone, func(a managerd.App) bool {
		_, there := a.Status(c.Gone)
		return !there
	})
}

// timedMove is a move with the time at which it happened, which is before the manager learns of it. All times come from
// the clock of this host.
type timedMove struct {
	trace.Move
	at time.Time
}

// addedReplica matches the paths of the instances that stories add to the lamp sample.
var addedReplica = regexp.MustCompile(`^/app[34]`)

// movesFromEvents returns the moves in the given events, in the order in which the manager saw them. The creation of
// the application's own instances is not a move.
func movesFromEvents(events []feedtest.Event) (list []timedMove) {
	for _, e := range events {
		switch {
		case e.Path == "" || e.What == feed.Finished:
		case e.What == feed.Created && !addedReplica.MatchString(e.Path), e.What == feed.Changed && e.From == e.To:
		default:
			m := timedMove{trace.Move{Path: e.Path, To: e.To.String()}, e.Reported}
			if e.What == feed.Deleted {
				m.To = ""
			}
			if m.at.IsZero() { // the manager decided it
				m.at = e.Time
			}
			list = append(list, m)
		}
	}

	return list
}

// Moves waits until the events for the current states have arrived, and returns all moves in chronological order.
func Moves(t testing.TB, o *deploymenttest.Observer) (moves []trace.Move) {
	t.Helper()

	var made []timedMove
	o.Await(t, "the events of the present states", func(a managerd.App) bool {
		made = movesFromEvents(o.Since(0))
		last := map[string]string{}
		for _, m := range made {
			last[m.Path] = m.To
		}

		differs := func(now manager.Status) bool { return last[now.Path] != now.State.String() }
		return !slices.ContainsFunc(a.Statuses, differs)
	})

	return sortedByTime(made)
}

// MovesOf is like Moves, but takes the events of a manager in another process.
func MovesOf(events []feedtest.Event) []trace.Move { return sortedByTime(movesFromEvents(events)) }

func sortedByTime(made []timedMove) (moves []trace.Move) {
	slices.SortStableFunc(made, func(a, b timedMove) int { return a.at.Compare(b.at) })
	for _, m := range made {
		moves = append(moves, m.Move)
	}
	return moves
}

// RecipeMoves returns the recipes that ran, as moves.
func RecipeMoves(recipes fixture.Recorder) (moves []trace.Move) {
	for _, r := range recipes.Runs() {
		moves = append(moves, trace.Move{Path: r.Path, To: r.Op})
	}
	return moves
}

// Lamp returns a story for the lamp sample. The application starts, a third Tomcat is added and removed, and the
// database stops and starts. With restarts, the broker restarts while everything is starting, and while the database is
// stopping.
func Lamp(restarts bool) []Chapter {
	story := []Chapter{
		Start,
		{
			Ops:   []manager.Op{manager.Replicate{Path: "/app1", Name: "app3"}, manager.DeployAndStart{Path: "/app3"}},
			State: lifecycle.DeployedStarted,
		},
		{
			Ops:   []manager.Op{manager.Request{Path: "/app3/tomcat", State: lifecycle.NotDeployed}},
			State: lifecycle.NotDeployed,
			Paths: []string{"/app3/tomcat", "/app3/tomcat/guestbook"},
		},
		{
			Ops:   []manager.Op{manager.Request{Path: "/app3", State: lifecycle.NotDeployed}},
			State: lifecycle.NotDeployed,
			Paths: []string{"/app3"},
		},
		{Ops: []manager.Op{manager.Remove{Path: "/app3"}}, Gone: "/app3"},
		{
			Ops:   []manager.Op{manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStopped}},
			State: lifecycle.Unresolved,
			Paths: []string{"/app1/tomcat/guestbook", "/app2/tomcat/guestbook", "/front/haproxy"},
		},
		{
			Ops:   []manager.Op{manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStarted}},
			State: lifecycle.DeployedStarted,
		},
	}

	story[0].Restart = restarts
	story[5].Restart = restarts
	return story
}

// CheckLampRecipes checks how often each recipe ran in the story of Lamp.
func CheckLampRecipes(t testing.TB, recipes fixture.Recorder) {
	t.Helper()

	want := map[string]int{}
	for _, path := range []string{"/front/haproxy", "/app1/tomcat", "/app2/tomcat", "/app3/tomcat", "/back/mysql"} {
		want["deploy "+path] = 1
		want["start "+path] = 1
	}

	for _, path := range []string{"/app1/tomcat/guestbook", "/app2/tomcat/guestbook"} {
		want["deploy "+path] = 1
		want["start "+path] = 2
		want["stop "+path] = 1
	}

	want["start /back/mysql"] = 2
	want["stop /back/mysql"] = 1
	want["stop /app3/tomcat"] = 1
	want["undeploy /app3/tomcat"] = 1

	// The instances inside a server follow it without running their own recipes (lifecycle.md 4, step 3 of stop and of
	// undeploy).
	want["deploy /app3/tomcat/guestbook"] = 1
	want["start /app3/tomcat/guestbook"] = 1
	want["start /front/haproxy"] = 2
	want["stop /front/haproxy"] = 1

	// The number of updates depends on which guest books start or stop together. Each update must add or remove exactly
	// one.
	known := 0
	for _, r := range recipes.Runs() {
		size, _ := strconv.Atoi(r.Variables["GuestBook_size"])
		switch r.String() {
		case "update /front/haproxy":
			if size != known+1 && size != known-1 {
				t.Errorf("HAProxy knew %d guest books, and is updated with %d", known, size)
			}
			want[r.String()]++
			known = size
		case "start /front/haproxy":
			known = size
		}
	}

	if got := recipes.Counts(); !maps.Equal(got, want) {
		t.Errorf("these recipes ran:\n%v\nwant:\n%v", got, want)
	}
}
