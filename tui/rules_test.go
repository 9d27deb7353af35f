package tui_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/samples/samplestest"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/session"
)

// twoRuleLamp returns a folder with the lamp that has the rules and commands add-app and remove-app.
func twoRuleLamp(t testing.TB) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "lamp")
	if err := os.CopyFS(dir, samplestest.TwoRuleLamp(t)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// A user accepts a rule, sets a load, and sees another machine come; then all rules are frozen.
func TestRulesByKeys(t *testing.T) {
	t.Parallel()

	p := sitAt(t, twoRuleLamp(t), 120, 36)
	p.Keys("f5")
	p.WaitRest()
	p.Keys("ctrl+k", "R")
	p.See("add-app", "busy ▸ add-app", "only observes")
	p.Keys("enter", "l")
	p.See("Set the load: sessions of /front/haproxy")
	p.Type("450 shared by Tomcat")
	p.Keys("enter")
	p.Wait("the third machine", func(screen string) bool { return p.state("/app3/tomcat/guestbook") != 0 })
	p.WaitRest()
	p.See("ran at")
	p.Keys("f")
	p.See("frozen", "all rules are frozen")
}

// The pane does not say that a rule ran while it only observes.
func TestObservedRunInThePane(t *testing.T) {
	t.Parallel()

	p := sitAt(t, twoRuleLamp(t), 120, 36)
	p.Keys("f5")
	p.WaitRest()
	p.Keys("ctrl+k", "R", "l")
	p.Type("450 shared by Tomcat")
	p.Keys("enter")
	p.Wait("the observed run", func(screen string) bool { return strings.Contains(screen, "dry run at") })
}

// A simulation has the limit of machines of the preferences.
func TestSimulationHasTheLimits(t *testing.T) {
	t.Parallel()

	dir := filepath.Join(t.TempDir(), "lamp")
	copySample(t, "lamp", dir)

	group := &workspace.Group{}
	ws, err := group.Add(dir)
	if err != nil {
		t.Fatal(err)
	}

	want := manager.SetLimits{Limited: true, Machines: 3}
	var world *simulator.World
	drive(t, 120, 36, tui.Config{
		Workspace: ws, Group: group, Seed: 1, Getenv: getenv(),
		ReadLimits: func(string) (manager.SetLimits, error) { return want, nil },
		NewWorld: func(app *model.Application, o simulator.Options) session.World {
			world = simulator.New(app, o)
			return world
		},
	}, new(*tui.Model)).Keys("f5")

	if world == nil || world.Automation().Limits != want {
		t.Error("no simulation has the limit")
	}
}
