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
type lessons struct {
	*shared
	prefs   *preferences
	runs    *runs
	apps    *applications
	weak    *weakPoints
	learner learner
	tour    *tourState // nil if there is no tour
}

func (ls *lessons) carryOut(pane.Intent) bool { return false }

func (ls *lessons) forget() { ls.tour = nil }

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
type learner struct {
	// indexes maps the workspace of an exercise to the index of the exercise in the course.
	at  map[*workspace.Workspace]int
	now *exercise.Pane

	reported course.Progress
	// polledLab is the lab whose page is being requested.
	watched live.Lab
	// leaveDecided is true once it is decided what happens to the containers.
	leaving bool
	// resumed is true if the open exercise already had containers when it was opened.
	resumed bool
	// keepContainers is true if kept containers stay without a question, until an exercise needs the engine.
	sparing bool
}

// updateExercise checks the open exercise against the state after the last message, and reports the progress.
func (ls *lessons) follow() {
	e := ls.current()
	p := ls.learner.now
	ls.layout.cues = nil

	if e == nil {
		return
	}

	ls.doAll(p.Update(ls.observe(e)))
	ls.layout.cues = e.Shows(p.StepsDone())
	now := p.Progress()
	now.Skipped = ls.cfg.Course.Notes[e.Name].Skipped && ls.cfg.Course.NoEngine != "" && !now.Solved
	ls.report(now)
}

// currentExercise returns the open exercise, or nil if there is none.
func (ls *lessons) current() *course.Exercise {
	if at, open := ls.learner.at[ls.ws]; open {
		return ls.cfg.Course.Exercises[at]
	}
	return nil
}

// saveNotes stores the notes of an exercise. It writes inside the event loop, because a later write must not overtake
// it.
func (ls *lessons) note(e *course.Exercise, n course.Notes) {
	c := ls.cfg.Course
	if c.Notes == nil {
		c.Notes = map[string]course.Notes{}
	}

	c.Notes[e.Name] = n

	if c.Note != nil {
		if err := c.Note(e, n); err != nil {
			ls.message = problem(err)
		}
	}
}

// reportProgress passes the progress to Course.Progress if it has changed.
func (ls *lessons) report(p course.Progress) {
	if report := ls.cfg.Course.Progress; report != nil && p != ls.learner.reported {
		ls.learner.reported = p
		report(p)
	}
}

// openAtStart opens the exercise or the list that the command line requests.
func (ls *lessons) openAtStart() {
	ls.learner.at = map[*workspace.Workspace]int{}

	switch c := ls.cfg.Course; {
	case c == nil:
	case c.Begin > 0:
		ls.study(c.Begin - 1)
	case c.Choose:
		ls.exercises()
		ls.greetClass()
	}
}

// renewExercisePane creates the pane for exercises. It contains the exercise whose folder is open, if any.
func (ls *lessons) renewExercisePane() {
	at, ok := ls.learner.at[ls.ws]
	o := exercise.Options{Language: ls.cfg.Language, More: ls.lessonActions}
	if ok {
		e := ls.cfg.Course.Exercises[at]
		o.Exercise = e
		o.Number = at + 1
		o.Of = len(ls.cfg.Course.Exercises)
		o.Solved = ls.solved(e)
		o.Success = func() { ls.solve(e) }
		o.Reached = ls.cfg.Course.Notes[e.Name].Reached
		o.Reach = func(lines []string) { ls.note(e, course.Notes{Reached: lines}) }
		ls.layout.explorer = false
		ls.layout.weak = ls.layout.weak || e.NeedsWeakPoints()
		clear(ls.layout.shown) // forget the tabs of the previous exercise
	}

	ls.learner.leaving = false
	ls.layout.cues = nil
	ls.layout.lesson = ok
	ls.learner.now = exercise.New(o)
	ls.panes["exercise"] = ls.learner.now
}

func (ls *lessons) solved(e *course.Exercise) bool { return ls.cfg.Course.Solved[e.Name] }

// solve stores that an exercise is solved.
func (ls *lessons) solve(e *course.Exercise) {
	c := ls.cfg.Course
	if c.Solved == nil {
		c.Solved = map[string]bool{}
	}

	c.Solved[e.Name] = true

	if c.Solve == nil {
		return
	}

	ls.later(func() tea.Msg {
		if err := c.Solve(e); err != nil {
			return outcome(func() { ls.message = problem(err) })
		}
		return nil
	})
}

// lessonActions returns the actions for the open exercise.
func (ls *lessons) lessonActions() []pane.Action {
	all := act("exercise.all", "a", "All exercises", ls.learnOff(), ls.exercises)

	at, open := ls.learner.at[ls.ws]
	if !open {
		return []pane.Action{all}
	}

	var last, unsolved i18n.Text
	if at+1 == len(ls.cfg.Course.Exercises) {
		last = "this is the last one"
	}

	if !ls.learner.now.Solved() {
		unsolved = "solve the exercise first; h gives hints"
	}

	c := ls.cfg.Course
	e := ls.cfg.Course.Exercises[at]
	next := act("exercise.next", "n", "Next exercise", last, func() { ls.study(at + 1) })
	if e.Engine && c.NoEngine != "" && !ls.solved(e) {
		next = act("exercise.next", "n", "Skip the exercise", "", func() { ls.skip(at) })
	}

	return []pane.Action{
		next,
		act("exercise.reset", "r", "Begin again", "", func() {
			ls.enter(at, c.Reset, "this is the beginning; u brings your work back")
		}),
		act("exercise.back", "u", "Bring my work back", "", func() {
			if c.WasReset != nil && !c.WasReset(e) { // the containers are left alone
				ls.message = problem(course.ErrNotReset)
				return
			}
			ls.enter(at, c.Back, "your work is back")
		}),
		act("exercise.solution", "s", "Solution", unsolved, func() {
			ls.do(pane.Read{Title: "A solution", Text: i18n.Raw(e.Shown(ls.cfg.Language))})
		}),
		all,
	}
}

// learnActions returns the global actions about exercises.
func (ls *lessons) learnActions() []pane.Action {
	if ls.layout.lesson {
		return []pane.Action{actionWithIntent("learn", "", "Go to the exercise", "", pane.Focus{Pane: "exercise"})}
	}
	return []pane.Action{act("learn", "", "Learn with exercises", ls.learnOff(), ls.exercises)}
}

// whyNoExercises returns a reason if there are no exercises, and "" otherwise.
func (ls *lessons) learnOff() i18n.Text {
	if ls.cfg.Course == nil && ls.cfg.LoadCourse == nil {
		return "there are no exercises"
	}
	return ""
}

// exercises opens the list of the exercises.
func (ls *lessons) exercises() {
	if ls.cfg.Course == nil {
		ls.cfg.Course = ls.cfg.LoadCourse()
	}

	var items []overlay.Item
	for i, e := range ls.cfg.Course.Exercises {
		detail := e.Label(ls.solved(e), ls.cfg.Course.Notes[e.Name].Skipped, ls.cfg.Course.NoEngine != "")
		title := i18n.Textf("%2d  %s", i+1, e.In(ls.cfg.Language).Title)
		items = append(items, overlay.Item{Title: title, Detail: detail, Do: func() []pane.Intent {
			ls.study(i)
			return nil
		}})
	}

	list := overlay.NewChoiceOf("Exercises", append(items, ls.classItems()...))
	ls.push(list)
	list.Select(ls.cfg.Course.Last)
}

// study opens an exercise with the user's work.
func (ls *lessons) study(at int) { ls.enter(at, ls.cfg.Course.Open, "") }

// switchExercise saves all files, removes the containers of the exercises in toUndeploy, and opens the requested
// exercise.
func (ls *lessons) switchTo(to entrance, gone []*course.Exercise) {
	c := ls.cfg.Course
	e := ls.cfg.Course.Exercises[to.at]
	group := ls.cfg.Group
	anew := to.said != ""
	open := func(left error) tea.Msg {
		dir, err := to.prepare(e)
		if err != nil {
			return outcome(func() { ls.apps.opened(nil, i18n.Errorf("open the exercise %s: %w", e.Name, err)) })
		}

		dir = workspace.ModelOf(dir)
		group.Remove(dir) // the folder may contain other files now

		ws, err := group.Add(dir)
		return outcome(func() {
			if anew {
				delete(c.Notes, e.Name)
				ls.apps.anew = ws
			}

			ls.entered(ws, err, to)

			if left != nil {
				ls.message = problem(left)
			}
		})
	}

	ls.closePractice(func() {
		ls.apps.settled(func() {
			ls.undeploy(gone, func(left error) {
				if left != nil && anew { // leftover containers could solve the exercise
					ls.runs.failed(removingContainers, left)
					return
				}
				ls.later(func() tea.Msg { return open(left) })
			})
		})
	})
}

// showOpenedExercise shows an exercise whose folder was just read, and closes the previous one.
func (ls *lessons) entered(ws *workspace.Workspace, err error, to entrance) {
	before := ls.ws
	at := to.at
	if err == nil {
		ls.learner.at[ws] = at
	}

	ls.apps.opened(ws, err)

	if ls.ws != ws || err != nil {
		return
	}

	if _, exercise := ls.learner.at[before]; exercise && before.Dir() != ws.Dir() {
		ls.cfg.Group.Remove(before.Dir())
	}

	delete(ls.learner.at, before)
	ls.cfg.Course.Last = at
	ls.learner.resumed = to.resumes
	ls.focus("exercise")
	ls.prepareContainers()
	ls.ran("opened an exercise", "learn", fmt.Sprint(at+1))
	ls.message = pane.ShowStatus{Text: to.said}
	ls.greetClass()
}
