package tui

import (
	"slices"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
)

// exerciseRequest is a request to open an exercise.
type exerciseRequest struct {
	index   int
	prepare func(*course.Exercise) (dir string, err error)
	// resetMessage is shown if prepare replaces the files of the exercise, in which case its containers are removed.
	// Otherwise it is empty.
	resetMessage i18n.Text
	// resumes is true if the exercise already has containers, which are kept.
	resumes bool
}

// openExercise opens the exercise with the given index, using prepare to get its folder. The only containers that are
// removed without a question are the ones created since the current exercise was opened.
func (lc *lessonController) openExercise(
	index int, prepare func(*course.Exercise) (string, error), resetMessage i18n.Text,
) {
	c := lc.cfg.Course
	req := exerciseRequest{index: index, prepare: prepare, resetMessage: resetMessage}
	if c.Engine == nil {
		lc.switchExercise(req, nil)
		return
	}

	lc.queueCmd(func() tea.Msg {
		deployed := c.Engine.Deployed(c.Exercises)
		return callbackMsg(func() { lc.openAmongDeployed(req, deployed) })
	})
}

// openAmongDeployed continues openExercise once it is known which exercises have containers. It decides which
// containers are removed, and which need a question.
func (lc *lessonController) openAmongDeployed(req exerciseRequest, deployed []*course.Exercise) {
	target := lc.cfg.Course.Exercises[req.index]
	isReset := req.resetMessage != ""
	req.resumes = !isReset && slices.Contains(deployed, target)

	var toUndeploy, kept []*course.Exercise
	for _, e := range lc.cfg.Course.Exercises {
		isOpen := e == lc.currentExercise()
		needsRemoval := (e == target) == isReset

		switch {
		case !needsRemoval:
			// A reset only affects the target, and any other request affects only the other exercises.
		case slices.Contains(deployed, e) && (!isOpen || lc.state.resumed):
			kept = append(kept, e)
		case isOpen:
			toUndeploy = append(toUndeploy, e)
		}
	}

	if kept == nil || (lc.state.keepContainers && !target.Engine) {
		lc.switchExercise(req, toUndeploy)
		return
	}

	lc.askAboutKeptContainers(req, toUndeploy, kept)
}

// askAboutKeptContainers asks what happens to the containers that were kept from other exercises. The first option
// removes nothing. The containers cannot stay while another exercise with containers is open, because it may need their
// names and ports.
func (lc *lessonController) askAboutKeptContainers(req exerciseRequest, toUndeploy, kept []*course.Exercise) {
	all := lc.cfg.Course.Exercises
	dialog := pane.Choose{Title: "Remove the kept containers?"}
	for _, e := range kept {
		dialog.Lines = append(dialog.Lines, i18n.Textf("Exercise %d still has containers.", slices.Index(all, e)+1))
	}

	first := slices.Index(all, kept[0])
	keep := newAction("leave.keep", "k", i18n.Textf("Keep them, and continue exercise %d", first+1), "", func() {
		if kept[0] != lc.currentExercise() {
			lc.resumeExercise(first)
		}
	})

	if !all[req.index].Engine {
		keep = newAction("leave.keep", "k", "Keep them for later", "", func() {
			lc.state.keepContainers = true
			lc.switchExercise(req, toUndeploy)
		})
	}

	dialog.Options = []pane.Action{
		keep,
		newAction("leave.down", "t", "Remove them, with their data", "", func() {
			lc.switchExercise(req, append(toUndeploy, kept...))
		}),
		newAction("leave.stay", "n", "Cancel", "", func() {}),
	}

	lc.dispatch(dialog)
}
