package tui_test

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/live"
)

const canaryLines = "at least 2 Server\nsurge Server by 1\ncanary Server at 10%\n"

// sitBeforeRelease simulates a balancer with two servers that must both serve, then changes their port in the files.
func sitBeforeRelease(t *testing.T, w, h int, env ...string) *driver {
	t.Helper()

	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../course/exercises/17-release/start")); err != nil {
		t.Fatal(err)
	}

	p := sitAt(t, dir, w, h, env...)
	p.Keys("f5")
	p.WaitRest()
	p.changePort("8080", "8081")

	return p
}

func (p *driver) changePort(from, to string) {
	p.write("graph/main.graph", strings.Replace(p.read("graph/main.graph"), from, to, 1))
}

// release applies the files with the lines of a rollout file, up to the first gate.
func (p *driver) release(lines string) {
	p.t.Helper()
	p.write(model.RolloutFile, lines)
	p.Keys("f5", "y")
	p.Wait("a gate", func(string) bool { return p.worlds[0].Rollout().Stage != "" })
}

// endsWithPort checks that the balancer is left with two servers, which have a port and their own weight.
func (p *driver) endsWithPort(port string) {
	p.t.Helper()

	p.WaitRest()

	v := live.View{Statuses: p.worlds[0].Statuses()}
	balancer, _ := v.Status("/front/balancer")
	values := map[string]int{}
	for _, i := range balancer.Imports {
		for _, variable := range i.Vars {
			values[variable.Value.Text]++
		}
	}

	if len(v.Statuses) != 6 || values[port] != 2 || values["100"] != 2 {
		p.t.Errorf("the balancer imports %v\n%s", balancer.Imports, p.Screen())
	}
}

// A user meets a conflict, cures it, reads the plan, and promotes the canary.
func TestRolloutScreens(t *testing.T) {
	t.Parallel()

	for _, s := range []struct {
		prefix, env string
		w, h        int
	}{{"", "", 80, 24}, {"", "", 160, 50}, {"french-", inFrench, 80, 24}, {"no-colour-", "NO_COLOR=1", 60, 20}} {
		p := sitBeforeRelease(t, s.w, s.h, s.env)
		screen := func(name string) {
			name = fmt.Sprintf("%srollout-%s-%dx%d", s.prefix, name, s.w, s.h)
			golden.Equal(t, "screens/"+name+".txt", []byte(p.Screen()))
			p.frame(name)
		}

		p.Keys("f5")
		screen("conflict")
		p.Keys("e", "ctrl+a")
		p.Paste(canaryLines)
		p.Keys("f5")
		screen("plan")
		p.Keys("y", "ctrl+k", "t")
		p.WaitRest()
		p.choose("/web1-surge/server")
		screen("gate")
		p.Keys("ctrl+k", "N")
		p.endsWithPort("8081")
	}
}

func TestConflictIsAppliedAtOnce(t *testing.T) {
	p := sitBeforeRelease(t, 100, 30)
	p.Keys("f5", "a")
	p.See("no Server serves for about")
	p.Keys("y")
	p.endsWithPort("8081")
}

// An abort returns to the last files that were rolled out completely, and leaves the text alone.
func TestAbortReturnsToTheFormerFiles(t *testing.T) {
	p := sitBeforeRelease(t, 100, 30)
	p.release(canaryLines)
	p.changePort("8081", "8082")
	p.release(canaryLines)
	p.Keys("ctrl+k", "X")
	p.endsWithPort("8080")
	p.See("rollout 2 is aborted: on request", "F5 applies the text")
}

// A pause is no failure, and virtual time runs until a watch is over.
func TestWatchEndsByItself(t *testing.T) {
	p := sitBeforeRelease(t, 100, 30)
	p.release(canaryLines + "watch Server for 1m\n")
	p.See("(1m to go)")
	p.Keys("ctrl+k", "P")
	p.Advance(time.Second)
	p.See("rollout paused", "^K G continue")
	p.Keys("ctrl+k", "G")
	p.endsWithPort("8081")
}

func TestFailedGateReturnsToTheFormerFiles(t *testing.T) {
	p := sitBeforeRelease(t, 100, 30)
	p.write("probes/Server.measures", "[EVENT rest errors]\nCheck http://localhost/stats THAT errors > 5\n")
	p.release(canaryLines + "watch Server for 2m unless errors\n")

	story, err := scenario.Parse("", "load /web1-surge/server errors 9")
	if err != nil {
		t.Fatal(err)
	}

	p.worlds[0].Tell(story)
	p.endsWithPort("8080")
	p.See("rollout 1 is aborted", "errors")
}

// Each key of a rollout says why it is not available, and requests nothing then.
func TestUnavailableRolloutKeys(t *testing.T) {
	p := sitWithService(t)
	requests := len(p.lab.Done)
	p.Keys("ctrl+k", "P")
	p.See("no rollout is in progress")

	p.lab.Alter = func(v *live.View) {
		v.Rollout = manager.RolloutStatus{
			ID:       2,
			State:    manager.RolloutRunning,
			Steps:    4,
			NoReturn: "/db/schema ran",
		}.Completed()
	}

	p.hear()
	p.See("no rollback  ^K P pause")

	for key, reason := range map[string]string{
		"X": "past the point of no return: /db/schema ran", "N": "not at a gate", "G": "not paused",
	} {
		p.Keys("ctrl+k", key)
		p.See(reason)
	}

	if len(p.lab.Done) != requests {
		t.Errorf("the lab got %q", p.lab.Done[requests:])
	}
}

// Promote wraps the phases of a plan, and counts its time line among the lines below.
func TestPhasesInPromote(t *testing.T) {
	p := sitInLab(t, 80, 15)
	at := live.Destination{Lab: "bench", Title: "A lab", Rehearsal: tui.PlanLines("a", "b", "c", "d")}
	at.Steps = tui.PlanLines("1  upgrade " + strings.Repeat("/vm/web, then ", 5) + "/last; watch 2m")
	at.Timeline.Phases = []api.RehearsedPhase{{Number: 1}}
	at.Timeline.Serving = []api.Series{{Type: "Web", Samples: []api.Sample{{Serving: 6, Old: 6}}}}
	p.foresees = func(context.Context, string) (live.Preflight, error) {
		return live.Preflight{Destinations: []live.Destination{at}}, nil
	}
	p.Keys("ctrl+k", "3")
	p.See("1  upgrade", "/last; watch 2m", "more: PgDn")
	p.Keys("pgdown")
	p.See("Instances in service:", "  old  6")
}
