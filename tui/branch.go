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
	newWorld func() session.World // creates a world in its initial state
	name     i18n.Text            // the name of the run that advances
	paused   []branch
}

// branch is a paused run.
type branch struct {
	sim  *session.Session
	name i18n.Text
}

// branchFromPast continues the simulation from the displayed trace entry in a new branch, and applies a change to it.
func (rc *runController) branchFromPast(change ...scenario.Step) {
	if off := rc.jobs.whyBusy(); off != "" {
		rc.message = pane.ShowStatus{Text: off}
		return
	}

	if rc.past.traceOnly {
		rc.simulateFromRecord(change)
		return
	}

	v := rc.past.view
	name := i18n.Textf("from %s", pane.FormatClock(v.Now))
	for _, s := range change {
		name = i18n.Join(", ", name, scenario.Describe(s))
	}

	replay := rc.sim.Replayer(rc.branches.newWorld, v.Past.Entry)
	var world session.World

	title := i18n.Textf("going back to %s", pane.FormatClock(v.Now))
	rc.jobs.start(title, func(ctx context.Context, _ func(i18n.Text)) error {
		world = replay()
		return ctx.Err()
	}, func(error) {
		rc.addBranch(rc.sim.Branch(world, v.App), name)
		rc.executeSteps(change)
	})
}

// executeSteps executes steps in the run: operations, faults and, in a simulation, loads. For a lab, the caller must
// first ask the user with confirmSteps.
func (rc *runController) executeSteps(steps []scenario.Step) {
	r := newRequest(rc.run)
	rc.request = r
	for _, s := range steps {
		switch s := s.(type) {
		case scenario.Do:
			if len(steps) == 1 {
				r.path = pathOf(s.Op)
			}
			rc.run.Do(s.Op)
			rc.recordStepCommand("do", s)
		case scenario.Break:
			if err := rc.run.Break(s.Fault); err != nil {
				rc.message = errorStatus(err)
				return // later steps depend on this fault
			}
			rc.recordStepCommand("fault", s)
			r.expectsFailures = consent.RiskOf(nil, s) == consent.Disrupts
		case scenario.Load:
			if err := rc.sim.Load(s); err != nil {
				rc.message = errorStatus(err)
				return
			}
		}

		rc.showRun()
	}
}

// addBranch makes a session the advancing run and pauses the previous one.
func (rc *runController) addBranch(other *session.Session, name i18n.Text) {
	rc.branches.paused = append(rc.branches.paused, branch{rc.sim, rc.branches.name})
	rc.branches.name = name
	rc.showSession(other)
	rc.message = pane.ShowStatus{Text: i18n.Textf("a new run continues %s; ^K h returns to the previous one", name)}
}

// showSession displays another session.
func (rc *runController) showSession(s *session.Session) {
	rc.sim = s
	rc.run = s
	rc.past = pastView{}
	rc.run.Compare(rc.snap.Result.App)
	rc.showRun()
}

// offerBranchIfInPast offers to continue the simulation from the displayed entry with a change. It returns false if the
// present is displayed, in which case the caller applies the change itself.
func (rc *runController) offerBranchIfInPast(change ...scenario.Step) bool {
	if rc.past.view == nil {
		return false
	}

	if off := rc.kind().Lacks(live.ChangePast); off != "" {
		rc.message = pane.ShowStatus{Text: off}
		return true
	}

	note := i18n.Text("The current run is kept: ^K h returns to it.")
	if rc.past.traceOnly {
		note = "A simulation continues from there; the trace file is not changed."
	}

	var lines []i18n.Text
	for _, s := range change {
		lines = append(lines, scenario.Describe(s))
	}

	rc.dispatch(pane.Confirm{
		Title: i18n.Textf("Continue from %s with a change?", pane.FormatClock(rc.past.view.Now)),
		Yes:   true,
		Lines: append(lines, "", rc.prefs.translateWithUserKeys(note)),
		Then: func() []pane.Intent {
			rc.branchFromPast(change...)
			return nil
		},
	})

	return true
}

// whyNoOtherBranch returns a reason if the simulation has only one run, and "" otherwise.
func (rc *runController) whyNoOtherBranch() i18n.Text {
	if len(rc.branches.paused) == 0 {
		return "there is only one run; changing its past starts another"
	}
	return ""
}

// chooseBranch lists the paused runs, newest first.
func (rc *runController) chooseBranch() {
	var options []pane.Action
	for i := len(rc.branches.paused) - 1; i >= 0; i-- {
		paused := rc.branches.paused[i]
		v := paused.sim.View()
		started := countInstances(v).started
		title := i18n.Textf("%s: %s, %d of %d started", paused.name, pane.FormatClock(v.Now), started, len(v.Statuses))
		options = append(options, newAction(fmt.Sprintf("fork.%d", i), "", title, "", func() { rc.switchBranch(i) }))
	}

	rc.pushOverlay(overlay.NewChoice(pane.Choose{
		Title:   "Runs of this simulation",
		Lines:   []i18n.Text{i18n.Textf("This one: %s", rc.branches.name)},
		Options: options,
	}))
}

// switchBranch resumes a paused run and pauses the current one.
func (rc *runController) switchBranch(i int) {
	paused := rc.branches.paused[i]
	rc.branches.paused[i] = branch{rc.sim, rc.branches.name}
	rc.branches.name = paused.name
	rc.showSession(paused.sim)
	rc.message = pane.ShowStatus{Text: i18n.Textf("this is the run %s", paused.name)}
}

// endBranch ends the current run and resumes the newest paused one. It returns false if there is none.
func (rc *runController) endBranch() bool {
	last := len(rc.branches.paused) - 1
	if last < 0 {
		return false
	}

	paused := rc.branches.paused[last]
	rc.branches.paused = rc.branches.paused[:last]
	rc.branches.name = paused.name
	rc.showSession(paused.sim)
	rc.message = pane.ShowStatus{Text: i18n.Textf("that run has ended; this is the run %s", paused.name)}

	return true
}
