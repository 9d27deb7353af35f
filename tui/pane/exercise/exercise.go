// Package exercise implements the pane with the text of an exercise.
package exercise

import (
	"slices"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Options are the exercise and its callbacks.
type Options struct {
	Exercise *course.Exercise // nil if no exercise is open
	// Number is the position of the exercise in the course, starting at 1, and Of is the number of exercises.
	Number, Of int
	Language   diag.Language
	// Solved reports that the exercise was solved earlier, so its solution can be shown.
	Solved bool
	// Success is called when all checks are met for the first time.
	Success func()
	// Reached holds the "once" conditions that were met earlier. Reach is called with the new list when more are met.
	Reached []string
	Reach   func([]string)
	// More returns additional actions, such as the next exercise.
	More func() []pane.Action
}

// Pane shows one exercise. Create it with New.
type Pane struct {
	o      Options
	now    course.Now
	view   *live.View
	holds  []bool // whether each check is met
	hints  int    // number of hints shown
	solved bool
	fresh  bool // the exercise was solved since it was opened
	seek   int  // index of the part of the text to which the next Draw scrolls; 0 for none

	seen Observed

	steps   int  // number of steps that are done
	reveal  bool // the next Draw scrolls to the step to do
	focused bool // the pane had the focus in the last frame

	top, rows, room int // first visible row of the text, number of rows, number of visible rows
}

// New returns a pane; the exercise may be nil.
func New(o Options) *Pane {
	p := &Pane{o: o, solved: o.Solved, now: course.Now{Reached: o.Reached}}
	if o.Exercise != nil {
		p.holds = make([]bool, len(o.Exercise.Checks))
	}
	return p
}

// ID returns "exercise".
func (p *Pane) ID() string { return "exercise" }

// Title returns the title of the pane, with the number of the exercise.
func (p *Pane) Title() i18n.Text {
	if p.o.Exercise == nil {
		return "Exercise"
	}
	return i18n.Textf("Exercise %d/%d", p.o.Number, p.o.Of)
}

// Solved reports whether the exercise was solved, now or earlier.
func (p *Pane) Solved() bool { return p.solved }

// Update handles keys, the mouse, new snapshots and new views of the run.
func (p *Pane) Update(msg tea.Msg) []pane.Intent {
	switch msg := msg.(type) {
	case pane.Snapshot:
		p.take(msg.Now)
		if !p.real() {
			return p.evaluate()
		}
	case Observed:
		return p.observe(msg)
	case pane.Running:
		if msg.View != p.view && !p.real() {
			p.follow(msg.View)
			return p.evaluate()
		}
	case tea.KeyPressMsg:
		if intents, ok := pane.Press(p.Actions(), msg.String()); ok {
			return intents
		}
		p.scroll(msg.String())
	case tea.MouseWheelMsg:
		p.top = max(0, min(p.top+pane.Wheel(msg), p.rows-p.room))
	}

	return nil
}

func (p *Pane) take(snap *workspace.Snapshot) {
	p.now.Model = snap.Result
	p.now.Problems = snap.Problems
	p.now.Weak = nil
}

func (p *Pane) follow(v *live.View) {
	p.view = v
	p.now.Run = nil
	if v != nil {
		p.now.Run = &course.Run{Statuses: v.Statuses, Rollout: v.Rollout, Trace: v.Trace, Len: v.Len, Behind: v.Behind}
		p.now.Run.Rules = v.Automation.Rules
	}
}

// evaluate updates the steps and the checks. When all checks are met for the first time, it calls Options.Success and
// returns a message for the user.
func (p *Pane) evaluate() []pane.Intent {
	if p.o.Exercise == nil {
		return nil
	}

	if reached := p.o.Exercise.Reach(p.now); len(reached) > len(p.now.Reached) {
		p.now.Reached = reached
		p.o.Reach(reached)
	}

	p.advance()
	all := true
	for i := range p.holds {
		p.holds[i] = p.o.Exercise.Checks[i].Holds(p.now)
		all = all && p.holds[i]
	}

	if !all || p.fresh {
		return nil
	}

	p.solved = true
	p.fresh = true
	p.seek = p.hints + 1
	p.o.Success()

	if p.o.Number == p.o.Of {
		return []pane.Intent{pane.ShowStatus{Text: "Solved! This was the last exercise."}}
	}

	return []pane.Intent{pane.ShowStatus{Text: "Solved! For the next exercise, press ^K j, then n."}}
}

// scrollByKey scrolls the text if key is a navigation key.
func (p *Pane) scroll(key string) {
	switch page := max(p.room-1, 1); key {
	case "up", "k":
		p.top--
	case "down", "j":
		p.top++
	case "pgup":
		p.top -= page
	case "pgdown", "space":
		p.top += page
	case "home", "g":
		p.top = 0
	case "end", "G":
		p.top = p.rows
	}

	p.top = max(0, min(p.top, p.rows-p.room))
}

// Actions returns the actions of the exercise.
func (p *Pane) Actions() []pane.Action {
	if p.o.Exercise == nil {
		return p.o.More()
	}

	var all i18n.Text
	if p.hints == course.Hints {
		all = "all hints are shown"
	}

	return append([]pane.Action{
		{ID: "exercise.begin", Key: "enter", Title: "Go to the text", Main: true, Do: func() []pane.Intent {
			return []pane.Intent{pane.Focus{Pane: "editor"}}
		}},
		{ID: "exercise.hint", Key: "h", Title: "Hint", Off: all, Main: true, Do: func() []pane.Intent {
			p.hints++
			p.seek = p.hints
			return nil
		}},
	}, append(p.pageActions(), p.o.More()...)...)
}

// Draw draws the text and the checks below it.
func (p *Pane) Draw(g *cell.Grid, f pane.Frame) {
	w, h := g.Size()

	if p.o.Exercise == nil {
		widget.Empty(g, f.Theme, "No exercise is open.", "Press a to see all exercises.")
		return
	}

	page := p.pageRows(w, h, f.Theme)
	todo, whole := p.todo(w, (h-len(page))/2-1-min(len(page), 3))
	above := h - len(todo) - 1

	// The user leaves the pane to do the step.
	p.reveal = p.reveal || (p.focused && !f.Focused)
	p.focused = f.Focused
	text := p.drawPage(g.Sub(cell.Rect{W: w, H: above}), page, f.Theme)
	p.drawText(g.Sub(cell.Rect{W: w, H: text}), f.Theme, !whole)
	widget.Head(g.Sub(cell.Rect{Y: above, W: w, H: 1}), f.Theme, []widget.Tab{{Title: "To do"}}, p.done(), false)

	for i, r := range todo {
		r.draw(g, h-len(todo)+i, f.Theme)
	}
}

// progressText returns a text that says how many checks are met.
func (p *Pane) done() i18n.Text {
	n := 0
	for _, holds := range p.holds {
		if holds {
			n++
		}
	}
	return i18n.Textf("%d of %d done", n, len(p.holds))
}

// drawText draws the visible part of the text. If withGoals is true, all checks are listed at the end of the text.
func (p *Pane) drawText(g *cell.Grid, t *theme.Theme, withGoals bool) {
	w, h := g.Size()
	rows, parts := p.text(w-2, t)
	task := len(rows)
	if len(parts) > 1 {
		task = parts[1] - 1
	}

	if withGoals {
		rows = append(rows, row{}, row{runs: []run{{t.Translate("To do"), theme.Strong}}})
		rows = append(rows, slices.Concat(p.goals(w-1)...)...)
	}

	p.rows = len(rows)
	p.room = h

	from, to := p.markSteps(rows[:task], t)
	switch hintShown := len(parts) > 1 && p.top+h > parts[1]; {
	case p.seek > 0:
		p.top = parts[p.seek]
	case p.reveal && to > 0 && !hintShown && p.seen.NoEngine == "":
		// do not scroll away from a hint that the user is reading
		p.top = min(max(p.top, to-h), from)
	}

	p.seek = 0
	p.reveal = false

	p.top = max(0, min(p.top, p.rows-p.room))
	for i, r := range rows[p.top:min(p.top+h, len(rows))] {
		r.draw(g, i, t)
	}

	bar := widget.List{Top: p.top, Len: len(rows)}
	bar.Bar(g, t)
}
