package tui

import (
	"fmt"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/exercise"
)

// lessonController controls the exercises and the tour.
type lessonController struct {
	*shared
	prefs *preferences
	runs  *runController
	apps  *appController
	weak  *weakPointController
	state exerciseState
	tour  *tourState // nil if there is no tour
}

func (lc *lessonController) handleIntent(pane.Intent) bool { return false }

func (lc *lessonController) reset() { lc.tour = nil }

// Course contains the exercises and the progress of the user.
type Course struct {
	*course.Course
	// Open returns the folder of an exercise, with the user's work or the initial files. Reset restores the initial
	// files and keeps a copy of the user's work. Back swaps the current files with that copy.
	Open, Reset, Back func(e *course.Exercise) (dir string, err error)
	// Solved contains the names of the solved exercises. Solve stores that an exercise is solved, and may be nil.
	Solved map[string]bool
	Solve  func(e *course.Exercise) error
	// Notes contains the notes by the name of the exercise. Note stores the notes of one exercise, and may be nil.
	Notes map[string]course.Notes
	Note  func(e *course.Exercise, n course.Notes) error
	// WasReset reports whether Back has something to bring back. It is nil if that is not known.
	WasReset func(e *course.Exercise) bool
	// Engine provides what exercises with containers need from this host. If it is nil, no containers are observed or
	// removed.
	Engine Engine
	// NoEngine is the last result of Engine.Missing.
	NoEngine i18n.Text
	// Progress is called in the event loop at each change, so it must not block. It may be nil.
	Progress func(course.Progress)
	// Begin is the number of the exercise to open at startup, counted from 1, or 0 for none. Choose opens the list of
	// exercises instead.
	Begin  int
	Choose bool
	// Last is the index of the exercise that was opened last. The list selects it.
	Last int
	// Class is the connection to a trainer, and may be nil. JustJoined shows the membership at startup.
	Class      Class
	JustJoined bool
}

// exerciseState is the state of the open exercises.
type exerciseState struct {
	// indexes maps the workspace of an exercise to the index of the exercise in the course.
	indexes map[*workspace.Workspace]int
	pane    *exercise.Pane

	reported course.Progress
	// polledLab is the lab whose page is being requested.
	polledLab live.Lab
	// leaveDecided is true once it is decided what happens to the containers.
	leaveDecided bool
	// resumed is true if the open exercise already had containers when it was opened.
	resumed bool
	// keepContainers is true if kept containers stay without a question, until an exercise needs the engine.
	keepContainers bool
}

// updateExercise checks the open exercise against the state after the last message, and reports the progress.
func (lc *lessonController) updateExercise() {
	e := lc.currentExercise()
	p := lc.state.pane
	lc.layout.cues = nil

	if e == nil {
		return
	}

	lc.dispatchAll(p.Update(lc.observe(e)))
	lc.layout.cues = e.PanesAfter(p.StepsDone())
	progress := p.Progress()
	progress.Skipped = lc.cfg.Course.Notes[e.Name].Skipped && lc.cfg.Course.NoEngine != "" && !progress.Solved
	lc.reportProgress(progress)
}

// currentExercise returns the open exercise, or nil if there is none.
func (lc *lessonController) currentExercise() *course.Exercise {
	if at, open := lc.state.indexes[lc.ws]; open {
		return lc.cfg.Course.Exercises[at]
	}
	return nil
}

// saveNotes stores the notes of an exercise. It writes inside the event loop, because a later write must not overtake
// it.
func (lc *lessonController) saveNotes(e *course.Exercise, n course.Notes) {
	c := lc.cfg.Course
	if c.Notes == nil {
		c.Notes = map[string]course.Notes{}
	}

	c.Notes[e.Name] = n

	if c.Note != nil {
		if err := c.Note(e, n); err != nil {
			lc.message = errorStatus(err)
		}
	}
}

// reportProgress passes the progress to Course.Progress if it has changed.
func (lc *lessonController) reportProgress(p course.Progress) {
	if report := lc.cfg.Course.Progress; report != nil && p != lc.state.reported {
		lc.state.reported = p
		report(p)
	}
}

// openAtStart opens the exercise or the list that the command line requests.
func (lc *lessonController) openAtStart() {
	lc.state.indexes = map[*workspace.Workspace]int{}

	switch c := lc.cfg.Course; {
	case c == nil:
	case c.Begin > 0:
		lc.resumeExercise(c.Begin - 1)
	case c.Choose:
		lc.showExerciseList()
		lc.showClassIfJustJoined()
	}
}

// renewExercisePane creates the pane for exercises. It contains the exercise whose folder is open, if any.
func (lc *lessonController) renewExercisePane() {
	index, ok := lc.state.indexes[lc.ws]
	o := exercise.Options{Language: lc.cfg.Language, More: lc.lessonActions}
	if ok {
		e := lc.cfg.Course.Exercises[index]
		o.Exercise = e
		o.Number = index + 1
		o.Of = len(lc.cfg.Course.Exercises)
		o.Solved = lc.isSolved(e)
		o.Success = func() { lc.markSolved(e) }
		o.Reached = lc.cfg.Course.Notes[e.Name].Reached
		o.Reach = func(lines []string) { lc.saveNotes(e, course.Notes{Reached: lines}) }
		lc.layout.explorerOpen = false
		lc.layout.hasWeakPointsTab = lc.layout.hasWeakPointsTab || e.NeedsWeakPoints()
		clear(lc.layout.shown) // forget the tabs of the previous exercise
	}

	lc.state.leaveDecided = false
	lc.layout.cues = nil
	lc.layout.inLesson = ok
	lc.state.pane = exercise.New(o)
	lc.panes["exercise"] = lc.state.pane
}

func (lc *lessonController) isSolved(e *course.Exercise) bool { return lc.cfg.Course.Solved[e.Name] }

// markSolved stores that an exercise is solved.
func (lc *lessonController) markSolved(e *course.Exercise) {
	c := lc.cfg.Course
	if c.Solved == nil {
		c.Solved = map[string]bool{}
	}

	c.Solved[e.Name] = true

	if c.Solve == nil {
		return
	}

	lc.queueCmd(func() tea.Msg {
		if err := c.Solve(e); err != nil {
			return callbackMsg(func() { lc.message = errorStatus(err) })
		}
		return nil
	})
}

// lessonActions returns the actions for the open exercise.
func (lc *lessonController) lessonActions() []pane.Action {
	all := newAction("exercise.all", "a", "All exercises", lc.whyNoExercises(), lc.showExerciseList)

	index, open := lc.state.indexes[lc.ws]
	if !open {
		return []pane.Action{all}
	}

	var nextOff, solutionOff i18n.Text
	if index+1 == len(lc.cfg.Course.Exercises) {
		nextOff = "this is the last one"
	}

	if !lc.state.pane.Solved() {
		solutionOff = "solve the exercise first; h gives hints"
	}

	c := lc.cfg.Course
	e := lc.cfg.Course.Exercises[index]
	next := newAction("exercise.next", "n", "Next exercise", nextOff, func() { lc.resumeExercise(index + 1) })
	if e.Engine && c.NoEngine != "" && !lc.isSolved(e) {
		next = newAction("exercise.next", "n", "Skip the exercise", "", func() { lc.skipExercise(index) })
	}

	return []pane.Action{
		next,
		newAction("exercise.reset", "r", "Start over", "", func() {
			lc.openExercise(index, c.Reset, "the exercise was reset; u restores your work")
		}),
		newAction("exercise.back", "u", "Restore my work", "", func() {
			if c.WasReset != nil && !c.WasReset(e) { // the containers are left alone
				lc.message = errorStatus(course.ErrNotReset)
				return
			}
			lc.openExercise(index, c.Back, "your work is restored")
		}),
		newAction("exercise.solution", "s", "Solution", solutionOff, func() {
			lc.dispatch(pane.Read{Title: "A solution", Text: i18n.Raw(e.SolutionText(lc.cfg.Language))})
		}),
		all,
	}
}

// learnActions returns the global actions about exercises.
func (lc *lessonController) learnActions() []pane.Action {
	if lc.layout.inLesson {
		return []pane.Action{newIntentAction("learn", "", "Go to the exercise", "", pane.Focus{Pane: "exercise"})}
	}
	return []pane.Action{newAction("learn", "", "Learn with exercises", lc.whyNoExercises(), lc.showExerciseList)}
}

// whyNoExercises returns a reason if there are no exercises, and "" otherwise.
func (lc *lessonController) whyNoExercises() i18n.Text {
	if lc.cfg.Course == nil && lc.cfg.LoadCourse == nil {
		return "there are no exercises"
	}
	return ""
}

// showExerciseList opens the list of the exercises.
func (lc *lessonController) showExerciseList() {
	if lc.cfg.Course == nil {
		lc.cfg.Course = lc.cfg.LoadCourse()
	}

	var items []overlay.Item
	for i, e := range lc.cfg.Course.Exercises {
		detail := e.Label(lc.isSolved(e), lc.cfg.Course.Notes[e.Name].Skipped, lc.cfg.Course.NoEngine != "")
		title := i18n.Textf("%2d  %s", i+1, e.In(lc.cfg.Language).Title)
		items = append(items, overlay.Item{Title: title, Detail: detail, Do: func() []pane.Intent {
			lc.resumeExercise(i)
			return nil
		}})
	}

	list := overlay.NewSearchList("Exercises", append(items, lc.classItems()...))
	lc.pushOverlay(list)
	list.Select(lc.cfg.Course.Last)
}

// resumeExercise opens an exercise with the user's work.
func (lc *lessonController) resumeExercise(index int) { lc.openExercise(index, lc.cfg.Course.Open, "") }

// switchExercise saves all files, removes the containers of the exercises in toUndeploy, and opens the requested
// exercise.
func (lc *lessonController) switchExercise(req exerciseRequest, toUndeploy []*course.Exercise) {
	c := lc.cfg.Course
	e := lc.cfg.Course.Exercises[req.index]
	group := lc.cfg.Group
	isReset := req.resetMessage != ""
	open := func(undeployErr error) tea.Msg {
		dir, err := req.prepare(e)
		if err != nil {
			return callbackMsg(func() {
				lc.apps.handleOpened(nil, i18n.Errorf("open the exercise %s: %w", e.Name, err))
			})
		}

		dir = workspace.ModelOf(dir)
		group.Remove(dir) // the folder may contain other files now

		ws, err := group.Add(dir)
		return callbackMsg(func() {
			if isReset {
				delete(c.Notes, e.Name)
				lc.apps.resetWorkspace = ws
			}

			lc.showOpenedExercise(ws, err, req)

			if undeployErr != nil {
				lc.message = errorStatus(undeployErr)
			}
		})
	}

	lc.closePractice(func() {
		lc.apps.whenReadyToClose(func() {
			lc.undeployExercises(toUndeploy, func(undeployErr error) {
				if undeployErr != nil && isReset { // leftover containers could solve the exercise
					lc.runs.showFailure(removingContainers, undeployErr)
					return
				}
				lc.queueCmd(func() tea.Msg { return open(undeployErr) })
			})
		})
	})
}

// showOpenedExercise shows an exercise whose folder was just read, and closes the previous one.
func (lc *lessonController) showOpenedExercise(ws *workspace.Workspace, err error, req exerciseRequest) {
	previous := lc.ws
	index := req.index
	if err == nil {
		lc.state.indexes[ws] = index
	}

	lc.apps.handleOpened(ws, err)

	if lc.ws != ws || err != nil {
		return
	}

	if _, exercise := lc.state.indexes[previous]; exercise && previous.Dir() != ws.Dir() {
		lc.cfg.Group.Remove(previous.Dir())
	}

	delete(lc.state.indexes, previous)
	lc.cfg.Course.Last = index
	lc.state.resumed = req.resumes
	lc.focusPane("editor") // exercises are solved in the text, so it is the visible tab
	lc.focusPane("exercise")
	lc.prepareContainers()
	lc.recordCommand("opened an exercise", "learn", fmt.Sprint(index+1))
	lc.message = pane.ShowStatus{Text: req.resetMessage}
	lc.showClassIfJustJoined()
}
