package tui

import (
	"context"
	"fmt"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/tui/consent"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/session"
)

// branches contains the runs of one simulation, which share the beginning of their history. One run advances, and the
// others are paused.
type branches struct {
	fresh func() session.World // creates a world in its initial state
	name  i18n.Text            // the name of the run that advances
	rest  []branch
}

// branch is a paused run.
type branch struct {
	sim  *session.Session
	name i18n.Text
}

// branchFromPast continues the simulation from the displayed trace entry in a new branch, and applies a change to it.
func (rs *runs) goOn(change ...scenario.Step) {
	if off := rs.jobs.busy(); off != "" {
		rs.message = pane.ShowStatus{Text: off}
		return
	}

	if rs.past.record {
		rs.playOn(change)
		return
	}

	v := rs.past.view
	name := i18n.Textf("from %s", pane.Clock(v.Now))
	for _, s := range change {
		name = i18n.Join(", ", name, scenario.Describe(s))
	}

	again := rs.sim.Again(rs.branches.fresh, v.Past.Entry)
	var world session.World
	rs.jobs.work(i18n.Textf("going back to %s", pane.Clock(v.Now)), func(ctx context.Context, _ func(i18n.Text)) error {
		world = again()
		return ctx.Err()
	}, func(error) {
		rs.addBranch(rs.sim.Branch(world, v.App), name)
		rs.perform(change)
	})
}

// executeSteps executes steps in the run: operations, faults and, in a simulation, loads. For a lab, the caller must
// first ask the user with confirmSteps.
func (rs *runs) perform(steps []scenario.Step) {
	r := newRequest(rs.run)
	rs.request = r
	for _, s := range steps {
		switch s := s.(type) {
		case scenario.Do:
			if len(steps) == 1 {
				r.path = pathOf(s.Op)
			}
			rs.run.Do(s.Op)
			rs.ranStep("do", s)
		case scenario.Break:
			if err := rs.run.Break(s.Fault); err != nil {
				rs.message = problem(err)
				return // later steps depend on this fault
			}
			rs.ranStep("fault", s)
			r.expected = consent.RiskOf(nil, s) == consent.Disrupts
		case scenario.Load:
			if err := rs.sim.Load(s); err != nil {
				rs.message = problem(err)
				return
			}
		}

		rs.showRun()
	}
}

// addBranch makes a session the advancing run and pauses the previous one.
func (rs *runs) addBranch(other *session.Session, name i18n.Text) {
	rs.branches.rest = append(rs.branches.rest, branch{rs.sim, rs.branches.name})
	rs.branches.name = name
	rs.showSession(other)
	rs.message = pane.ShowStatus{Text: i18n.Textf("another run goes on %s; ^K h leads back to the one before", name)}
}

// showSession displays another session.
func (rs *runs) showSession(s *session.Session) {
	rs.sim = s
	rs.run = s
	rs.past = pastView{}
	rs.run.Compare(rs.snap.Result.App)
	rs.showRun()
}

// offerBranchIfInPast offers to continue the simulation from the displayed entry with a change. It returns false if the
// present is displayed, in which case the caller applies the change itself.
func (rs *runs) changePast(change ...scenario.Step) bool {
	if rs.past.view == nil {
		return false
	}

	if off := rs.kind().Lacks(live.ChangePast); off != "" {
		rs.message = pane.ShowStatus{Text: off}
		return true
	}

	kept := i18n.Text("The run as it is now is kept: ^K h leads back to it.")
	if rs.past.record {
		kept = "A simulation goes on from there; the file of the trace stays as it is."
	}

	var lines []i18n.Text
	for _, s := range change {
		lines = append(lines, scenario.Describe(s))
	}

	rs.do(pane.Confirm{
		Title: i18n.Textf("Go on from %s with a change?", pane.Clock(rs.past.view.Now)),
		Yes:   true,
		Lines: append(lines, "", rs.prefs.withUserKeys(kept)),
		Then: func() []pane.Intent {
			rs.goOn(change...)
			return nil
		},
	})

	return true
}

// whyNoOtherBranch returns a reason if the simulation has only one run, and "" otherwise.
func (rs *runs) branchesOff() i18n.Text {
	if len(rs.branches.rest) == 0 {
		return "there is one run; a change to its past makes another"
	}
	return ""
}

// chooseBranch lists the paused runs, newest first.
func (rs *runs) chooseBranch() {
	var options []pane.Action
	for i := len(rs.branches.rest) - 1; i >= 0; i-- {
		f := rs.branches.rest[i]
		v := f.sim.View()
		started := tallyOf(v).started
		title := i18n.Textf("%s: %s, %d of %d started", f.name, pane.Clock(v.Now), started, len(v.Statuses))
		options = append(options, act(fmt.Sprintf("fork.%d", i), "", title, "", func() { rs.switchBranch(i) }))
	}

	rs.push(overlay.NewChoice(pane.Choose{
		Title:   "Runs of this simulation",
		Lines:   []i18n.Text{i18n.Textf("This one: %s", rs.branches.name)},
		Options: options,
	}))
}

// switchBranch resumes a paused run and pauses the current one.
func (rs *runs) switchBranch(i int) {
	f := rs.branches.rest[i]
	rs.branches.rest[i] = branch{rs.sim, rs.branches.name}
	rs.branches.name = f.name
	rs.showSession(f.sim)
	rs.message = pane.ShowStatus{Text: i18n.Textf("this is the run %s", f.name)}
}

// endBranch ends the current run and resumes the newest paused one. It returns false if there is none.
func (rs *runs) endBranch() bool {
	last := len(rs.branches.rest) - 1
	if last < 0 {
		return false
	}

	f := rs.branches.rest[last]
	rs.branches.rest = rs.branches.rest[:last]
	rs.branches.name = f.name
	rs.showSession(f.sim)
	rs.message = pane.ShowStatus{Text: i18n.Textf("that run has ended; this is the run %s", f.name)}

	return true
}
