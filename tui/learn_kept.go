package tui

import (
	"slices"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
)

// exerciseRequest is a request to open an exercise.
type entrance struct {
	at      int
	prepare func(*course.Exercise) (dir string, err error)
	// resetMessage is shown if prepare replaces the files of the exercise, in which case its containers are removed.
	// Otherwise it is empty.
	said i18n.Text
	// resumes is true if the exercise already has containers, which are kept.
	resumes bool
}

// openExercise opens the exercise with the given index, using prepare to get its folder. The only containers that are
// removed without a question are the ones created since the current exercise was opened.
func (ls *lessons) enter(at int, prepare func(*course.Exercise) (string, error), said i18n.Text) {
	c := ls.cfg.Course
	to := entrance{at: at, prepare: prepare, said: said}
	if c.Engine == nil {
		ls.switchTo(to, nil)
		return
	}

	ls.later(func() tea.Msg {
		deployed := c.Engine.Deployed(c.Exercises)
		return outcome(func() { ls.enterBeside(to, deployed) })
	})
}

// openAmongDeployed continues openExercise once it is known which exercises have containers. It decides which
// containers are removed, and which need a question.
func (ls *lessons) enterBeside(to entrance, deployed []*course.Exercise) {
	target := ls.cfg.Course.Exercises[to.at]
	anew := to.said != ""
	to.resumes = !anew && slices.Contains(deployed, target)

	var gone, kept []*course.Exercise
	for _, e := range ls.cfg.Course.Exercises {
		open := e == ls.current()
		needsRemoval := (e == target) == anew

		switch {
		case !needsRemoval:
			// A reset only affects the target, and any other request affects only the other exercises.
		case slices.Contains(deployed, e) && (!open || ls.learner.resumed):
			kept = append(kept, e)
		case open:
			gone = append(gone, e)
		}
	}

	if kept == nil || (ls.learner.sparing && !target.Engine) {
		ls.switchTo(to, gone)
		return
	}

	ls.askAboutKept(to, gone, kept)
}

// askAboutKeptContainers asks what happens to the containers that were kept from other exercises. The first option
// removes nothing. The containers cannot stay while another exercise with containers is open, because it may need their
// names and ports.
func (ls *lessons) askAboutKept(to entrance, gone, kept []*course.Exercise) {
	all := ls.cfg.Course.Exercises
	q := pane.Choose{Title: "Remove the kept containers?"}
	for _, e := range kept {
		q.Lines = append(q.Lines, i18n.Textf("Exercise %d still has containers.", slices.Index(all, e)+1))
	}

	first := slices.Index(all, kept[0])
	keep := act("leave.keep", "k", i18n.Textf("Keep them, and go on with exercise %d", first+1), "", func() {
		if kept[0] != ls.current() {
			ls.study(first)
		}
	})

	if !all[to.at].Engine {
		keep = act("leave.keep", "k", "Keep them for later", "", func() {
			ls.learner.sparing = true
			ls.switchTo(to, gone)
		})
	}

	q.Options = []pane.Action{
		keep,
		act("leave.down", "t", "Remove them, with their data", "", func() { ls.switchTo(to, append(gone, kept...)) }),
		act("leave.stay", "n", "Cancel", "", func() {}),
	}

	ls.do(q)
}
