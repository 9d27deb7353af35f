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
	page overlay.Overlay
	over atomic.Bool
}

// cancelIfPage cancels the search if the overlay that was closed is its page. s may be nil.
func (s *remedySearch) pageClosed(l overlay.Overlay) {
	if s != nil && s.page == l {
		s.over.Store(true)
	}
}

// findRemedy searches in the background for the smallest change that lets an instance start, and adds the result to the
// page that explains the problem.
func (rs *runs) findRemedy(page *overlay.Page, path string) {
	v := rs.current()
	if s, there := v.Status(path); !there || s.State == lifecycle.DeployedStarted {
		return
	}

	heading := overlay.Line{Text: "The smallest fix", Heading: true}
	page.Amend([]overlay.Line{{}, heading, {Text: "Searching with simulations; this may take a moment.", Off: true}})
	s := &remedySearch{page: page}
	rs.search = s

	trial := rs.trials()
	graph := v.App.Graph
	now := rs.cfg.Now
	rs.later(func() tea.Msg {
		began := now()
		c, found := whatif.Shortest(func() whatif.World { return trial() }, graph, path, func() bool {
			return s.over.Load() || now().Sub(began) > remedyTimeout
		})
		return outcome(func() {
			if !found {
				page.Amend([]overlay.Line{
					{}, heading, {Text: "The simulations found no change that lets it start.", Off: true},
				})
				return
			}

			lines := append([]overlay.Line{{}, heading}, rs.remedyLines(c)...)

			if v.Past != nil && rs.kind().Lacks(live.ChangePast) != "" {
				page.Amend(lines)
				return
			}

			page.Amend(lines, act("why.cure", "d", "does it", "", func() { rs.applyRemedy(c) }))
		})
	})
}

// remedyLines describes a remedy and its reasons.
func (rs *runs) remedyLines(c whatif.Fix) []overlay.Line {
	var lines []overlay.Line
	for i, one := range c.Changes {
		text := remedyText(one)
		if len(c.Changes) > 1 {
			text = i18n.Textf("%d. %s", i+1, text)
		}

		lines = append(lines, overlay.Line{Text: text}, overlay.Line{
			Text: i18n.Textf("because %s", one.Why),
			Off:  true,
		})
	}

	return append(lines, overlay.Line{
		Text: i18n.Textf("Tried in a simulation: it is started after %s.", span(c.After)),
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
func (rs *runs) applyRemedy(c whatif.Fix) {
	past := rs.past.view != nil
	var steps []scenario.Step
	var words []i18n.Text
	for _, one := range c.Changes {
		switch {
		case past:
			steps = append(steps, one.Steps...)
		case one.Added != nil:
			rs.edits.addInstance(pane.Adds{
				Parent:    one.Added.Parent,
				Component: one.Added.Component,
				Name:      one.Added.Name,
			})
		case one.Loosened != nil:
			edits, err := refactor.Loosen(rs.snap.Result, one.Loosened.Component, one.Loosened.Prefix)
			title := i18n.Textf("%s can do without %s now", one.Loosened.Component, one.Loosened.Prefix)
			rs.edits.reshape(title, pane.Selected{}, edits, err)
		default:
			steps = append(steps, one.Steps...)
			words = append(words, remedyText(one))
		}
	}

	switch {
	case past:
		rs.goOn(steps...)
	case len(steps) > 0 && rs.run != nil:
		rs.confirmSteps(steps, func() { rs.performUndoable(i18n.Join(", ", words...), steps) })
	}
}

// executeUndoable executes steps and records how to undo them. In a simulation, the undo returns to the state before
// the steps. In a lab, it requests the previous states.
func (rs *runs) performUndoable(title i18n.Text, steps []scenario.Step) {
	before := rs.run.View()
	run := rs.run
	sim := rs.sim
	back := func() {
		if rs.run != run {
			rs.message = pane.ShowStatus{Text: "another run is shown than the one that was asked", Problem: true}
			return
		}

		rs.operate(undoOps(before, steps)...)

		if rs.top() == nil && !rs.message.Problem {
			rs.message = pane.ShowStatus{Text: i18n.Textf("undoing: %s", title)}
		}
	}

	if sim != nil {
		back = func() {
			if rs.sim != sim {
				rs.message = pane.ShowStatus{Text: "another run is shown than the one that was asked", Problem: true}
				return
			}

			rs.current() // records the latest entries
			rs.past.view = rs.past.tape.At(before.Len - 1)
			rs.goOn()
		}
	}

	rs.perform(steps)

	if rs.message.Problem {
		return
	}

	rs.message = pane.ShowStatus{Text: i18n.Textf("on its way: %s", title)}
	if sim != nil || len(undoOps(before, steps)) > 0 { // healing a machine cannot be undone
		rs.edits.record(&undoStep{title: title, back: back})
		rs.message.Text = i18n.Textf("%s; ^K u undoes it", rs.message.Text)
	}
}

// undoOps returns the operations that restore the states before the steps.
func undoOps(before *live.View, steps []scenario.Step) []manager.Op {
	var ops []manager.Op
	for _, s := range steps {
		d, _ := s.(scenario.Do)
		top := ""
		switch op := d.Op.(type) {
		case manager.Request:
			top = op.Path
		case manager.DeployAndStart:
			top = op.Path
		default:
			continue
		}

		gone := "" // undeploying an instance also undeploys everything below it
		for _, s := range before.Statuses {
			isAffected := s.Path == top || strings.HasPrefix(s.Path, top+"/")
			isAlreadyUndeployed := gone != "" && strings.HasPrefix(s.Path, gone+"/")
			if !isAffected || isAlreadyUndeployed {
				continue
			}

			switch s.State {
			case lifecycle.NotDeployed:
				gone = s.Path
				ops = append(ops, manager.UndeployAll{Path: s.Path})
			case lifecycle.DeployedStopped:
				ops = append(ops, manager.Request{Path: s.Path, State: lifecycle.DeployedStopped})
			}
		}
	}

	return ops
}
