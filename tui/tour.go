package tui

import (
	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/weakpoints"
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
	// selection is what was selected when the tour began.
	selection pane.Selected
	// origin is the folder of the application that was open before the tour, or "".
	origin string
}

// tourStep is a step of the tour.
type tourStep struct {
	text i18n.Text
	done func(lc *lessonController) bool
}

// tourSteps are the steps, in order. Each has one task, and its completion is detected.
var tourSteps = []tourStep{
	{
		"Each box is a service, and each arrow leads to a service that it needs. Press Down to select another box.",
		func(lc *lessonController) bool { return lc.selection != lc.tour.selection },
	},
	{
		"Press F5, then s, to simulate the deployment. Nothing is installed. Wait until all services have started.",
		func(lc *lessonController) bool { return lc.countNotStarted() == 0 },
	},
	{
		"Now break it. Select mysql with the arrow keys, and press t to stop it.",
		func(lc *lessonController) bool { return lc.countNotStarted() > 0 },
	},
	{
		"The other services stop too. Select tomcat and press w to see why. Esc closes the explanation.",
		(*lessonController).isExplanationOpen,
	},
	{
		"Select mysql, and press s to start it. The other services follow automatically.",
		func(lc *lessonController) bool { return lc.countNotStarted() == 0 },
	},
	{
		"Press W to see what users would notice if a process or a machine failed. Esc returns to the diagram.",
		func(lc *lessonController) bool { return lc.layout.focus == weakpoints.ID },
	},
	{
		"That is the tour. In a sample or your own project, F5 also runs containers, and ^K 3 deploys to a server. F1 lists the keys.",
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

	begin := func() { lc.apps.whenReadyToClose(lc.beginTour) }
	next := newAction("tour.next", "ctrl+n", "Next step of the tour", notOnTourOff, lc.nextTourStep)
	if lc.offersTour() {
		next = newAction("tour.next", "ctrl+n", "Start the tour", "", begin)
	}

	return []pane.Action{
		newAction("tour.begin", "", "Take the tour", beginOff, begin),
		next,
		newAction("tour.end", "", "End the tour", notOnTourOff, lc.endTour),
	}
}

// offersTour reports whether the guide offers the tour. It does so to new users, until they run something.
func (lc *lessonController) offersTour() bool {
	isNewUser := lc.cfg.Tour != nil && !lc.cfg.Tour.Taken && lc.tour == nil
	return isNewUser && lc.runs.run == nil && lc.layout.focus == "topology" && !lc.layout.inLesson
}

// beginTour opens the application of the tour.
func (lc *lessonController) beginTour() {
	origin := ""
	if lc.ws != nil {
		origin = lc.ws.Dir()
	}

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
			lc.apps.resetWorkspace = ws // the steps describe the first screen, not a restored session
			lc.apps.handleOpened(ws, err)
			if err != nil || lc.ws != ws {
				return
			}

			lc.focusPane("topology")
			lc.tour = &tourState{selection: lc.selection, origin: origin}
		})
	})
}

// nextTourStep continues with the next step, even if the current one is not completed.
func (lc *lessonController) nextTourStep() {
	if lc.tour.step+1 == len(tourSteps) {
		lc.endTour()
		return
	}

	lc.tour.step++
	lc.tour.done = false
}

// endTour ends the tour, stores that it should not be offered again, and returns to where it began. The
// application of the tour is in a temporary folder, so the user should not continue there.
func (lc *lessonController) endTour() {
	origin := lc.tour.origin
	lc.tour = nil
	lc.markTourTaken()

	if origin == "" {
		lc.dispatch(pane.Act{ID: "app.welcome"})
		return
	}

	lc.apps.whenReadyToClose(func() { lc.apps.openFolder(origin) })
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

	note := i18n.Text("^N next step, ^K 0 ends the tour")
	switch {
	case lc.tour.step+1 == len(tourSteps):
		note = "^N ends the tour"
	case lc.tour.done:
		note = "done: ^N shows the next step"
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
