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
	at   int
	done bool // the user has completed the step
}

// tourStep is a step of the tour.
type tourStep struct {
	text i18n.Text
	done func(m *lessons) bool
}

// tourSteps are the steps, in order. Each has one task, and its completion is detected.
var tourSteps = []tourStep{
	{
		"Files, text, picture: three panes for one application. F6 goes from one to the next: go to the picture.",
		func(m *lessons) bool { return m.layout.focus == "topology" },
	},
	{
		"Choose a box with the arrows. Text, tree and picture always show the same.",
		func(m *lessons) bool { return m.sel.Instance != "" },
	},
	{
		"F5, then s, simulates the whole deployment: nothing is made for it. Wait until all of it is started.",
		func(m *lessons) bool { return m.notStarted() == 0 },
	},
	{
		"Now the database fails. Press ^K i, select mysql, then press t to stop it.",
		func(m *lessons) bool { return m.notStarted() > 0 },
	},
	{"The guest books lost what they need. Select one, then press w to see why.", (*lessons).answering},
	{
		"Select mysql, then press s to start it. The rest starts by itself.",
		func(m *lessons) bool { return m.notStarted() == 0 },
	},
	{
		"That is all. F1 tells what can be done where you are, ^P finds everything by its name, ^K 3 shows where this can go for real.",
		func(*lessons) bool { return true },
	},
}

// tourHeight is the number of lines of the tour below the panes: a header and two lines of text.
const tourHeight = 3

// countNotStarted returns the number of instances of the run that are not started, or -1 if nothing runs.
func (ls *lessons) notStarted() int {
	if ls.runs.run == nil {
		return -1
	}

	n := 0
	for _, s := range ls.runs.run.View().Statuses {
		if s.State != lifecycle.DeployedStarted {
			n++
		}
	}

	return n
}

// isExplanationOpen reports whether a page with an explanation is open.
func (ls *lessons) answering() bool {
	_, page := ls.top().(*overlay.Page)
	return page && ls.runs.run != nil
}

// tourActions returns the actions that start, continue and end the tour.
func (ls *lessons) tourActions() []pane.Action {
	var off, on i18n.Text
	if ls.cfg.Tour == nil {
		off = "there is no tour"
	}

	if ls.tour == nil {
		on = "you are not on the tour"
	}

	return []pane.Action{
		act("tour.begin", "", "Take the tour", off, func() { ls.apps.settled(ls.beginTour) }),
		act("tour.next", "ctrl+n", "Next step of the tour", on, ls.nextTourStep),
		act("tour.end", "", "End the tour", on, ls.endTour),
	}
}

// beginTour opens the application of the tour.
func (ls *lessons) beginTour() {
	open := ls.cfg.Tour.Open
	group := ls.cfg.Group
	ls.later(func() tea.Msg {
		dir, err := open()
		var ws *workspace.Workspace
		if err == nil {
			group.Remove(dir) // the files are new, so the folder must be read again
			ws, err = group.Add(dir)
		}

		return outcome(func() {
			ls.apps.opened(ws, err)
			if err == nil && ls.ws == ws {
				ls.tour = &tourState{}
			}
		})
	})
}

// nextTourStep continues with the next step, even if the current one is not completed.
func (ls *lessons) nextTourStep() {
	if ls.tour.at+1 == len(tourSteps) {
		ls.endTour()
		return
	}
	ls.tour = &tourState{at: ls.tour.at + 1}
}

// endTour ends the tour and stores that it should not be offered again.
func (ls *lessons) endTour() {
	ls.tour = nil
	ls.tourTaken()
}

// markTourTaken stores that the user has taken the tour, unless that is already stored.
func (ls *lessons) tourTaken() {
	t := ls.cfg.Tour
	if t.Taken {
		return
	}

	t.Taken = true

	ls.later(func() tea.Msg {
		if err := t.Take(); err != nil {
			return outcome(func() { ls.message = problem(err) })
		}
		return nil
	})
}

// checkTourStep checks whether the user has completed the current step.
func (ls *lessons) checkTourStep() {
	if ls.tour != nil && !ls.tour.done && tourSteps[ls.tour.at].done(ls) {
		ls.tour.done = true
		ls.dirty = true
	}
}

// drawTour draws the current step below the panes.
func (ls *lessons) drawTour() {
	if ls.tour == nil {
		return
	}

	t := ls.th
	top := ls.layout.h - 1 - tourHeight
	strip := ls.grid.Sub(cell.Rect{Y: top, W: ls.layout.w, H: tourHeight})

	note := i18n.Text("^N goes on, ^K 0 ends the tour")
	switch {
	case ls.tour.at+1 == len(tourSteps):
		note = "^N ends the tour"
	case ls.tour.done:
		note = "done: ^N goes on"
	}

	tabs := []widget.Tab{{Title: i18n.Textf("Tour, step %d of %d", ls.tour.at+1, len(tourSteps)), Active: true}}
	widget.Head(strip, t, tabs, ls.prefs.withUserKeys(note), true)
	ls.clickAreas = append(ls.clickAreas, clickArea{
		top, 0, ls.layout.w, func() []pane.Intent { return []pane.Intent{pane.Act{ID: "tour.next"}} },
	})

	for i, line := range cell.Wrap(ls.prefs.withKeyNames(t.Translate(tourSteps[ls.tour.at].text)), ls.layout.w-3) {
		strip.Put(2, i+1, line, t.Style(theme.Text))
	}
}
