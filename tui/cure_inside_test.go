package tui

import (
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/session"
)

// Closing the page ends the search for a remedy.
func TestClosingThePageEndsTheSearch(t *testing.T) {
	d := opened(t)
	d.Keys("f5")
	d.WaitRest()
	d.m.runs.run.Do(manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStopped})

	for d.m.runs.sim.Awake() {
		d.m.runs.sim.Advance(time.Second)
	}

	worlds := 0
	d.m.runs.branches.newWorld = func() session.World {
		worlds++
		return simulator.New(d.m.snap.Result.App, simulator.Options{Seed: 1})
	}

	for _, closed := range []bool{true, false} {
		worlds = 0
		d.m.runs.explainState("/back/mysql")
		search := d.m.cmds[len(d.m.cmds)-1]
		d.m.cmds = nil

		if closed {
			d.m.handleMessage(tea.KeyPressMsg{Code: tea.KeyEscape})
		}

		d.m.handleMessage(search())
		if closed != (worlds == 0) {
			t.Errorf("closed %v: %d simulations", closed, worlds)
		}
	}
}

// In a lab, undo requests the previous states.
func TestReturning(t *testing.T) {
	before := &live.View{App: &model.Application{}, Statuses: []manager.Status{
		{Path: "/a", Machine: true, State: lifecycle.DeployedStarted},
		{Path: "/a/x", State: lifecycle.DeployedStopped},
		{Path: "/a/y", State: lifecycle.DeployedStarted},
		{Path: "/a/z", State: lifecycle.NotDeployed},
		{Path: "/a/z/1", State: lifecycle.NotDeployed},
		{Path: "/ab", Machine: true, State: lifecycle.NotDeployed},
	}}

	for _, tt := range []struct {
		step scenario.Step
		want string
	}{
		{scenario.Do{Op: manager.Request{Path: "/a/x", State: lifecycle.DeployedStarted}}, "stop /a/x\n"},
		{scenario.Do{Op: manager.DeployAndStart{Path: "/a"}}, "stop /a/x\nundeploy all /a/z\n"},
		{scenario.Do{Op: manager.DeployAndStart{Path: "/ab"}}, "undeploy all /ab\n"},
		{scenario.Break{}, ""},
	} {
		got := ""
		for _, op := range undoOps(before, []scenario.Step{tt.step}) {
			got += scenario.Words(op) + "\n"
		}

		if got != tt.want {
			t.Errorf("%v: %q, want %q", tt.step, got, tt.want)
		}
	}
}
