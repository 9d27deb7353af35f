package tui

import (
	"context"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/course/class"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
)

// Class is the connection of a student to a trainer. Membership returns immediately, while the other methods may take
// seconds.
type Class interface {
	Membership() (class.Membership, error)
	Join(ctx context.Context, code class.Code, name string) error
	Leave(ctx context.Context) (i18n.Text, error)
}

const classTitle i18n.Text = "Join or leave a class"

// classActions returns the action that joins or leaves a class, or nil if classes are not available.
func (lc *lessonController) classActions() []pane.Action {
	c := lc.cfg.Course
	hasNoCourse := c == nil && lc.cfg.LoadCourse == nil
	hasNoClass := c != nil && c.Class == nil
	if hasNoCourse || hasNoClass {
		return nil
	}

	return []pane.Action{newAction("class", "", classTitle, "", lc.showClass)}
}

// classItems returns the entry about the class for the list of exercises.
func (lc *lessonController) classItems() (items []overlay.Item) {
	for _, a := range lc.classActions() {
		item := overlay.Item{Title: a.Title, Do: a.Do}
		if m, _ := lc.cfg.Course.Class.Membership(); m.Silent { // the dialog shows the error
			item.Detail = "the trainer does not answer"
		} else if m.Joined() {
			item.Detail = i18n.Raw(m.Reply.Label)
		}
		items = append(items, item)
	}

	return items
}

// showClassIfJustJoined shows the membership once if the user has joined a class on the command line.
func (lc *lessonController) showClassIfJustJoined() {
	if c := lc.cfg.Course; c.JustJoined {
		c.JustJoined = false
		lc.showClass()
	}
}

// showClass shows the membership, and which data is sent to the trainer.
func (lc *lessonController) showClass() {
	if lc.cfg.Course == nil {
		lc.cfg.Course = lc.cfg.LoadCourse()
	}

	if lc.cfg.Course.Class == nil {
		lc.message = pane.ShowStatus{Text: "a class needs a folder for your progress; set HOME", Problem: true}
		return
	}

	m, err := lc.cfg.Course.Class.Membership()
	if err != nil {
		lc.dispatch(pane.Read{Title: classTitle, Text: i18n.FromError(err)})
		return
	}

	options := []pane.Action{newIntentAction("class.join", "j", "Join with a code", "", lc.codePrompt("", m.Name))}
	if m.Joined() {
		options = []pane.Action{
			newAction("class.stay", "c", "Continue in the class", "", func() {}),
			options[0],
			newIntentAction("class.rename", "r", "Change my name", "", lc.namePrompt(m.Code, m.Name)),
			newAction("class.leave", "l", "Leave the class", "", lc.leaveClass),
		}
	}

	lc.dispatch(pane.Choose{Title: "Your class", Lines: []i18n.Text{m.Words(), "", class.Disclosure}, Options: options})
}

// offerCorrection returns a dialog that shows an error and leads back to the prompt.
func offerCorrection(err error, prompt pane.Ask) []pane.Intent {
	return []pane.Intent{pane.Choose{
		Title:   "Not joined",
		Lines:   []i18n.Text{i18n.FromError(err)},
		Options: []pane.Action{newIntentAction("class.correct", "c", "Correct it", "", prompt)},
	}}
}

// codePrompt returns the dialog that asks for the code of a class. It continues with namePrompt.
func (lc *lessonController) codePrompt(typed, name string) pane.Ask {
	return pane.Ask{Title: "Code of the class", Text: typed, Start: true, Then: func(typed string) []pane.Intent {
		code, err := class.ParseCode(typed)
		if err != nil {
			return offerCorrection(err, lc.codePrompt(typed, name))
		}
		return []pane.Intent{lc.namePrompt(code, name)}
	}}
}

// namePrompt returns the dialog that asks for the student's name and then joins the class.
func (lc *lessonController) namePrompt(code class.Code, name string) pane.Ask {
	return pane.Ask{Title: "Your name, for the trainer", Text: name, Then: func(name string) []pane.Intent {
		if _, err := class.ParseName(name); err != nil {
			return offerCorrection(err, lc.namePrompt(code, name))
		}

		link := lc.cfg.Course.Class
		lc.queueCmd(func() tea.Msg {
			err := link.Join(context.Background(), code, name)
			return callbackMsg(func() { lc.showJoinResult(err) })
		})

		return []pane.Intent{pane.ShowStatus{Text: "joining the class"}}
	}}
}

// showJoinResult shows the result of joining a class. It uses a page rather than a dialog, because a page has no keys
// that a student who continues typing could hit.
func (lc *lessonController) showJoinResult(err error) {
	lc.message = pane.ShowStatus{}

	if lc.ws == nil && lc.topOverlay() == nil {
		lc.showExerciseList()
	}

	if err != nil {
		lc.dispatch(pane.Read{Title: "Not joined", Text: i18n.FromError(err)})
	} else if m, _ := lc.cfg.Course.Class.Membership(); m.Silent { // Join would have returned an error
		lc.dispatch(pane.Read{Title: "Your class", Text: m.Words()})
	} else {
		lc.message.Text = m.Words()
	}
}

func (lc *lessonController) leaveClass() {
	link := lc.cfg.Course.Class
	lc.queueCmd(func() tea.Msg {
		text, err := link.Leave(context.Background())
		return callbackMsg(func() {
			lc.message = pane.ShowStatus{Text: text}
			if err != nil {
				lc.message = errorStatus(err)
			}
		})
	})
}
