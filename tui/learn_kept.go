package tui

import (
	"slices"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
)

// entrance is a request to open an exercise.
type entrance struct {
	at      int
	prepare func(*course.Exercise) (dir string, err error)
	said    i18n.Text // the message if prepare replaces its files; then its containers are removed
	resumes bool      // it has containers, which stay
}

// enter opens an exercise. Only containers that were made since the open one was opened go without a question.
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

// enterBeside is enter, once the exercises with containers are known.
func (ls *lessons) enterBeside(to entrance, deployed []*course.Exercise) {
	target := ls.cfg.Course.Exercises[to.at]
	anew := to.said != ""
	to.resumes = !anew && slices.Contains(deployed, target)

	var gone, kept []*course.Exercise
	for _, e := range ls.cfg.Course.Exercises {
		switch open := e == ls.current(); {
		case (e == target) != anew:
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

// askAboutKept asks what becomes of kept containers. The first answer removes nothing. They cannot stay beside another
// exercise with containers, which may need their names and ports.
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
