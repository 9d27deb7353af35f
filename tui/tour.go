package tui

import (
	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Tour introduces new users in a few steps, with its own application.
type Tour struct {
	// Open returns a folder with the initial files of that application.
	Open func() (dir string, err error)
	// Taken reports whether the user has finished or declined the tour. Take stores that fact.
	Taken bool
	Take  func() error
}

// tourState is the current step of the tour.
type tourState struct {
	step int
	done bool // the user has completed the step
}

// tourStep is a step of the tour.
type tourStep struct {
	text i18n.Text
	done func(lc *lessonController) bool
}

// tourSteps are the steps, in order. Each has one task, and its completion is detected.
var tourSteps = []tourStep{
	{
		"Files, text, picture: three panes for one application. F6 goes from one to the next: go to the picture.",
		func(lc *lessonController) bool { return lc.layout.focus == "topology" },
	},
	{
		"Choose a box with the arrows. Text, tree and picture always show the same.",
		func(lc *lessonController) bool { return lc.selection.Instance != "" },
	},
	{
		"F5, then s, simulates the whole deployment: nothing is made for it. Wait until all of it is started.",
		func(lc *lessonController) bool { return lc.countNotStarted() == 0 },
	},
	{
		"Now the database fails. Press ^K i, select mysql, then press t to stop it.",
		func(lc *lessonController) bool { return lc.countNotStarted() > 0 },
	},
	{
		"The guest books lost what they need. Select one, then press w to see why.",
		(*lessonController).isExplanationOpen,
	},
	{
		"Select mysql, then press s to start it. The rest starts by itself.",
		func(lc *lessonController) bool { return lc.countNotStarted() == 0 },
	},
	{
		"That is all. F1 tells what can be done where you are, ^P finds everything by its name, ^K 3 shows where this can go for real.",
		func(*lessonController) bool { return true },
	},
}

// tourHeight is the number of lines of the tour below the panes: a header and two lines of text.
const tourHeight = 3

// countNotStarted returns the number of instances of the run that are not started, or -1 if nothing runs.
func (lc *lessonController) countNotStarted() int {
	if lc.runs.run == nil {
		return -1
	}

	n := 0
	for _, s := range lc.runs.run.View().Statuses {
		if s.State != lifecycle.DeployedStarted {
			n++
		}
	}

	return n
}

// isExplanationOpen reports whether a page with an explanation is open.
func (lc *lessonController) isExplanationOpen() bool {
	_, page := lc.topOverlay().(*overlay.Page)
	return page && lc.runs.run != nil
}

// tourActions returns the actions that start, continue and end the tour.
func (lc *lessonController) tourActions() []pane.Action {
	var beginOff, notOnTourOff i18n.Text
	if lc.cfg.Tour == nil {
		beginOff = "there is no tour"
	}

	if lc.tour == nil {
		notOnTourOff = "you are not on the tour"
	}

	return []pane.Action{
		newAction("tour.begin", "", "Take the tour", beginOff, func() { lc.apps.whenReadyToClose(lc.beginTour) }),
		newAction("tour.next", "ctrl+n", "Next step of the tour", notOnTourOff, lc.nextTourStep),
		newAction("tour.end", "", "End the tour", notOnTourOff, lc.endTour),
	}
}

// beginTour opens the application of the tour.
func (lc *lessonController) beginTour() {
	open := lc.cfg.Tour.Open
	group := lc.cfg.Group
	lc.queueCmd(func() tea.Msg {
		dir, err := open()
		var ws *workspace.Workspace
		if err == nil {
			group.Remove(dir) // the files are new, so the folder must be read again
			ws, err = group.Add(dir)
		}

		return callbackMsg(func() {
			lc.apps.handleOpened(ws, err)
			if err == nil && lc.ws == ws {
				lc.tour = &tourState{}
			}
		})
	})
}

// nextTourStep continues with the next step, even if the current one is not completed.
func (lc *lessonController) nextTourStep() {
	if lc.tour.step+1 == len(tourSteps) {
		lc.endTour()
		return
	}
	lc.tour = &tourState{step: lc.tour.step + 1}
}

// endTour ends the tour and stores that it should not be offered again.
func (lc *lessonController) endTour() {
	lc.tour = nil
	lc.markTourTaken()
}

// markTourTaken stores that the user has taken the tour, unless that is already stored.
func (lc *lessonController) markTourTaken() {
	t := lc.cfg.Tour
	if t.Taken {
		return
	}

	t.Taken = true

	lc.queueCmd(func() tea.Msg {
		if err := t.Take(); err != nil {
			return callbackMsg(func() { lc.message = errorStatus(err) })
		}
		return nil
	})
}

// checkTourStep checks whether the user has completed the current step.
func (lc *lessonController) checkTourStep() {
	if lc.tour != nil && !lc.tour.done && tourSteps[lc.tour.step].done(lc) {
		lc.tour.done = true
		lc.needsRedraw = true
	}
}

// drawTour draws the current step below the panes.
func (lc *lessonController) drawTour() {
	if lc.tour == nil {
		return
	}

	t := lc.theme
	top := lc.layout.height - 1 - tourHeight
	strip := lc.grid.Sub(cell.Rect{Y: top, W: lc.layout.width, H: tourHeight})

	note := i18n.Text("^N goes on, ^K 0 ends the tour")
	switch {
	case lc.tour.step+1 == len(tourSteps):
		note = "^N ends the tour"
	case lc.tour.done:
		note = "done: ^N goes on"
	}

	tabs := []widget.Tab{{Title: i18n.Textf("Tour, step %d of %d", lc.tour.step+1, len(tourSteps)), Active: true}}
	widget.Head(strip, t, tabs, lc.prefs.translateWithUserKeys(note), true)
	lc.clickAreas = append(lc.clickAreas, clickArea{
		top, 0, lc.layout.width, func() []pane.Intent { return []pane.Intent{pane.Act{ID: "tour.next"}} },
	})

	text := lc.prefs.withKeyNames(t.Translate(tourSteps[lc.tour.step].text))
	for i, line := range cell.Wrap(text, lc.layout.width-3) {
		strip.Put(2, i+1, line, t.Style(theme.Text))
	}
}
