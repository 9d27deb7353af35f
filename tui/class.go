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
func (ls *lessons) classActions() []pane.Action {
	c := ls.cfg.Course
	hasNoCourse := c == nil && ls.cfg.LoadCourse == nil
	hasNoClass := c != nil && c.Class == nil
	if hasNoCourse || hasNoClass {
		return nil
	}

	return []pane.Action{act("class", "", classTitle, "", ls.showClass)}
}

// classItems returns the entry about the class for the list of exercises.
func (ls *lessons) classItems() (items []overlay.Item) {
	for _, a := range ls.classActions() {
		item := overlay.Item{Title: a.Title, Do: a.Do}
		if m, _ := ls.cfg.Course.Class.Membership(); m.Silent { // the dialog shows the error
			item.Detail = "the trainer does not answer"
		} else if m.Joined() {
			item.Detail = i18n.Raw(m.Reply.Label)
		}
		items = append(items, item)
	}

	return items
}

// showClassIfJustJoined shows the membership once if the user has joined a class on the command line.
func (ls *lessons) greetClass() {
	if c := ls.cfg.Course; c.JustJoined {
		c.JustJoined = false
		ls.showClass()
	}
}

// showClass shows the membership, and which data is sent to the trainer.
func (ls *lessons) showClass() {
	if ls.cfg.Course == nil {
		ls.cfg.Course = ls.cfg.LoadCourse()
	}

	if ls.cfg.Course.Class == nil {
		ls.message = pane.ShowStatus{Text: "a class needs a folder for your progress; set HOME", Problem: true}
		return
	}

	m, err := ls.cfg.Course.Class.Membership()
	if err != nil {
		ls.do(pane.Read{Title: classTitle, Text: i18n.FromError(err)})
		return
	}

	options := []pane.Action{actionWithIntent("class.join", "j", "Join with a code", "", ls.askCode("", m.Name))}
	if m.Joined() {
		options = []pane.Action{
			act("class.stay", "c", "Continue in the class", "", func() {}),
			options[0],
			actionWithIntent("class.rename", "r", "Change my name", "", ls.askName(m.Code, m.Name)),
			act("class.leave", "l", "Leave the class", "", ls.leaveClass),
		}
	}

	ls.do(pane.Choose{Title: "Your class", Lines: []i18n.Text{m.Words(), "", class.Disclosure}, Options: options})
}

// offerCorrection returns a dialog that shows an error and leads back to the prompt.
func correct(err error, again pane.Ask) []pane.Intent {
	return []pane.Intent{pane.Choose{
		Title:   "Not joined",
		Lines:   []i18n.Text{i18n.FromError(err)},
		Options: []pane.Action{actionWithIntent("class.correct", "c", "Correct it", "", again)},
	}}
}

// codePrompt returns the dialog that asks for the code of a class. It continues with namePrompt.
func (ls *lessons) askCode(typed, name string) pane.Ask {
	return pane.Ask{Title: "Code of the class", Text: typed, Start: true, Then: func(typed string) []pane.Intent {
		code, err := class.ParseCode(typed)
		if err != nil {
			return correct(err, ls.askCode(typed, name))
		}
		return []pane.Intent{ls.askName(code, name)}
	}}
}

// namePrompt returns the dialog that asks for the student's name and then joins the class.
func (ls *lessons) askName(code class.Code, name string) pane.Ask {
	return pane.Ask{Title: "Your name, for the trainer", Text: name, Then: func(name string) []pane.Intent {
		if _, err := class.ParseName(name); err != nil {
			return correct(err, ls.askName(code, name))
		}

		link := ls.cfg.Course.Class
		ls.later(func() tea.Msg {
			err := link.Join(context.Background(), code, name)
			return outcome(func() { ls.joined(err) })
		})

		return []pane.Intent{pane.ShowStatus{Text: "joining the class"}}
	}}
}

// showJoinResult shows the result of joining a class. It uses a page rather than a dialog, because a page has no keys
// that a student who continues typing could hit.
func (ls *lessons) joined(err error) {
	ls.message = pane.ShowStatus{}

	if ls.ws == nil && ls.top() == nil {
		ls.exercises()
	}

	if err != nil {
		ls.do(pane.Read{Title: "Not joined", Text: i18n.FromError(err)})
	} else if m, _ := ls.cfg.Course.Class.Membership(); m.Silent { // Join would have returned an error
		ls.do(pane.Read{Title: "Your class", Text: m.Words()})
	} else {
		ls.message.Text = m.Words()
	}
}

func (ls *lessons) leaveClass() {
	link := ls.cfg.Course.Class
	ls.later(func() tea.Msg {
		text, err := link.Leave(context.Background())
		return outcome(func() {
			ls.message = pane.ShowStatus{Text: text}
			if err != nil {
				ls.message = problem(err)
			}
		})
	})
}
