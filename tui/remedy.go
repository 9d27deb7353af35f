package tui

import (
	"strings"
	"sync/atomic"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/whatif"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
)

// remedyTimeout limits the time of the search for a remedy.
const remedyTimeout = 10 * time.Second

// remedySearch is a search in progress. It ends when its page is closed.
type remedySearch struct {
	page      overlay.Overlay
	cancelled atomic.Bool
}

// cancelIfPage cancels the search if the overlay that was closed is its page. s may be nil.
func (s *remedySearch) cancelIfPage(l overlay.Overlay) {
	if s != nil && s.page == l {
		s.cancelled.Store(true)
	}
}

// findRemedy searches in the background for the smallest change that lets an instance start, and adds the result to the
// page that explains the problem.
func (rc *runController) findRemedy(page *overlay.Page, path string) {
	v := rc.currentView()
	if s, exists := v.Status(path); !exists || s.State == lifecycle.DeployedStarted {
		return
	}

	heading := overlay.Line{Text: "The smallest fix", Heading: true}
	page.Amend([]overlay.Line{{}, heading, {Text: "Searching with simulations; this may take a moment.", Off: true}})
	s := &remedySearch{page: page}
	rc.remedySearch = s

	newTrial := rc.trialFactory()
	graph := v.App.Graph
	now := rc.cfg.Now
	rc.queueCmd(func() tea.Msg {
		start := now()
		fix, found := whatif.Shortest(func() whatif.World { return newTrial() }, graph, path, func() bool {
			return s.cancelled.Load() || now().Sub(start) > remedyTimeout
		})
		return callbackMsg(func() {
			if !found {
				page.Amend([]overlay.Line{
					{}, heading, {Text: "The simulations found no change that lets it start.", Off: true},
				})
				return
			}

			lines := append([]overlay.Line{{}, heading}, rc.remedyLines(fix)...)

			if v.Past != nil && rc.kind().Lacks(live.ChangePast) != "" {
				page.Amend(lines)
				return
			}

			page.Amend(lines, newAction("why.cure", "d", "does it", "", func() { rc.applyRemedy(fix) }))
		})
	})
}

// remedyLines describes a remedy and its reasons.
func (rc *runController) remedyLines(fix whatif.Fix) []overlay.Line {
	var lines []overlay.Line
	for i, change := range fix.Changes {
		text := remedyText(change)
		if len(fix.Changes) > 1 {
			text = i18n.Textf("%d. %s", i+1, text)
		}

		lines = append(lines, overlay.Line{Text: text}, overlay.Line{
			Text: i18n.Textf("because %s", change.Why),
			Off:  true,
		})
	}

	return append(lines, overlay.Line{
		Text: i18n.Textf("In a simulation, the instance started after %s.", formatDuration(fix.After)),
		Off:  true,
	})
}

// remedyText describes one change of a remedy.
func remedyText(c whatif.Change) i18n.Text {
	switch {
	case c.Added != nil:
		return i18n.Textf("Add %s/%s, of type %s, and start it", c.Added.Parent, c.Added.Name, c.Added.Component)
	case c.Loosened != nil:
		return i18n.Textf("Make the import of %s by %s optional", c.Loosened.Prefix, c.Loosened.Component)
	}

	switch s := c.Steps[0].(type) {
	case scenario.Do:
		switch op := s.Op.(type) {
		case manager.Request:
			return i18n.Textf("Start %s", op.Path)
		case manager.DeployAndStart:
			return i18n.Textf("Deploy and start %s, with everything on it", op.Path)
		}
	case scenario.Break:
		switch f, _ := s.Fault.(fault.Heal); f.Machine {
		case "":
			return "End all faults"
		default:
			return i18n.Textf("End the faults of the machine %s", f.Machine)
		}
	}

	return i18n.Textf("%s", c)
}

// applyRemedy applies a remedy. Changes to the model are made in the files and then applied to the run. A remedy for
// the past is applied in a new branch. Both can be undone.
func (rc *runController) applyRemedy(fix whatif.Fix) {
	inPast := rc.past.view != nil
	var steps []scenario.Step
	var words []i18n.Text
	for _, change := range fix.Changes {
		switch {
		case inPast:
			steps = append(steps, change.Steps...)
		case change.Added != nil:
			rc.edits.addInstance(pane.AddInstance{
				Parent:    change.Added.Parent,
				Component: change.Added.Component,
				Name:      change.Added.Name,
			})
		case change.Loosened != nil:
			edits, err := refactor.MakeImportsOptional(rc.snap.Result,
				change.Loosened.Component, change.Loosened.Prefix)
			title := i18n.Textf("%s can do without %s now", change.Loosened.Component, change.Loosened.Prefix)
			rc.edits.applyModelEdits(title, pane.Selected{}, edits, err)
		default:
			steps = append(steps, change.Steps...)
			words = append(words, remedyText(change))
		}
	}

	switch {
	case inPast:
		rc.branchFromPast(steps...)
	case len(steps) > 0 && rc.run != nil:
		rc.confirmSteps(steps, func() { rc.executeUndoable(i18n.Join(", ", words...), steps) })
	}
}

// executeUndoable executes steps and records how to undo them. In a simulation, the undo returns to the state before
// the steps. In a lab, it requests the previous states.
func (rc *runController) executeUndoable(title i18n.Text, steps []scenario.Step) {
	before := rc.run.View()
	run := rc.run
	sim := rc.sim
	undo := func() {
		if rc.run != run {
			rc.message = pane.ShowStatus{Text: "this answer is about a different run", Problem: true}
			return
		}

		rc.requestOperations(undoOps(before, steps)...)

		if rc.topOverlay() == nil && !rc.message.Problem {
			rc.message = pane.ShowStatus{Text: i18n.Textf("undoing: %s", title)}
		}
	}

	if sim != nil {
		undo = func() {
			if rc.sim != sim {
				rc.message = pane.ShowStatus{Text: "this answer is about a different run", Problem: true}
				return
			}

			rc.currentView() // records the latest entries
			rc.past.view = rc.past.recording.At(before.Len - 1)
			rc.branchFromPast()
		}
	}

	rc.executeSteps(steps)

	if rc.message.Problem {
		return
	}

	rc.message = pane.ShowStatus{Text: i18n.Textf("in progress: %s", title)}
	if sim != nil || len(undoOps(before, steps)) > 0 { // healing a machine cannot be undone
		rc.edits.pushUndoStep(&undoStep{title: title, undo: undo})
		rc.message.Text = i18n.Textf("%s; ^K u undoes it", rc.message.Text)
	}
}

// undoOps returns the operations that restore the states before the steps.
func undoOps(before *live.View, steps []scenario.Step) []manager.Op {
	var ops []manager.Op
	for _, s := range steps {
		d, _ := s.(scenario.Do)
		root := ""
		switch op := d.Op.(type) {
		case manager.Request:
			root = op.Path
		case manager.DeployAndStart:
			root = op.Path
		default:
			continue
		}

		undeployedPath := "" // undeploying an instance also undeploys everything below it
		for _, s := range before.Statuses {
			isAffected := s.Path == root || strings.HasPrefix(s.Path, root+"/")
			isAlreadyUndeployed := undeployedPath != "" && strings.HasPrefix(s.Path, undeployedPath+"/")
			if !isAffected || isAlreadyUndeployed {
				continue
			}

			switch s.State {
			case lifecycle.NotDeployed:
				undeployedPath = s.Path
				ops = append(ops, manager.UndeployAll{Path: s.Path})
			case lifecycle.DeployedStopped:
				ops = append(ops, manager.Request{Path: s.Path, State: lifecycle.DeployedStopped})
			}
		}
	}

	return ops
}
