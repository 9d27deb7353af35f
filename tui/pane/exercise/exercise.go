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
	options      Options
	checkInput   course.Now
	view         *live.View
	checksMet    []bool // whether each check is met
	hintsShown   int    // number of hints shown
	solved       bool
	justSolved   bool // the exercise was solved since it was opened
	scrollToPart int  // index of the part of the text to which the next Draw scrolls; 0 for none

	observed Observed

	stepsDone    int  // number of steps that are done
	scrollToStep bool // the next Draw scrolls to the step to do
	focused      bool // the pane had the focus in the last frame
	cursorPlaced bool // the editor's cursor was moved to where the task begins

	top, rows, visibleRows int // first visible row of the text, number of rows, number of visible rows
}

// New returns a pane; the exercise may be nil.
func New(o Options) *Pane {
	p := &Pane{options: o, solved: o.Solved, checkInput: course.Now{Reached: o.Reached}}
	if o.Exercise != nil {
		p.checksMet = make([]bool, len(o.Exercise.Checks))
	}
	return p
}

// ID returns "exercise".
func (p *Pane) ID() string { return "exercise" }

// Title returns the title of the pane, with the number of the exercise.
func (p *Pane) Title() i18n.Text {
	if p.options.Exercise == nil {
		return "Exercise"
	}
	return i18n.Textf("Exercise %d/%d", p.options.Number, p.options.Of)
}

// Solved reports whether the exercise was solved, now or earlier.
func (p *Pane) Solved() bool { return p.solved }

// Update handles keys, the mouse, new snapshots and new views of the run.
func (p *Pane) Update(msg tea.Msg) []pane.Intent {
	switch msg := msg.(type) {
	case pane.Snapshot:
		p.setSnapshot(msg.Now)
		if !p.needsEngine() {
			return p.evaluate()
		}
	case Observed:
		return p.observe(msg)
	case pane.Running:
		if msg.View != p.view && !p.needsEngine() {
			p.setView(msg.View)
			return p.evaluate()
		}
	case tea.KeyPressMsg:
		if intents, ok := pane.Press(p.Actions(), msg.String()); ok {
			return intents
		}
		p.scrollByKey(msg.String())
	case tea.MouseWheelMsg:
		p.top = max(0, min(p.top+pane.WheelRows(msg), p.rows-p.visibleRows))
	}

	return nil
}

func (p *Pane) setSnapshot(snap *workspace.Snapshot) {
	p.checkInput.Model = snap.Result
	p.checkInput.Problems = snap.Problems
	p.checkInput.Weak = nil
}

func (p *Pane) setView(v *live.View) {
	p.view = v
	p.checkInput.Run = nil
	if v != nil {
		p.checkInput.Run = &course.Run{
			Statuses: v.Statuses,
			Rollout:  v.Rollout,
			Trace:    v.Trace,
			Len:      v.Len,
			Behind:   v.Behind,
		}
		p.checkInput.Run.Rules = v.Automation.Rules
	}
}

// evaluate updates the steps and the checks. When all checks are met for the first time, it calls Options.Success and
// returns a message for the user.
func (p *Pane) evaluate() []pane.Intent {
	if p.options.Exercise == nil {
		return nil
	}

	if reached := p.options.Exercise.Reach(p.checkInput); len(reached) > len(p.checkInput.Reached) {
		p.checkInput.Reached = reached
		p.options.Reach(reached)
	}

	p.advanceSteps()
	all := true
	for i := range p.checksMet {
		p.checksMet[i] = p.options.Exercise.Checks[i].Holds(p.checkInput)
		all = all && p.checksMet[i]
	}

	if !all || p.justSolved {
		return nil
	}

	p.solved = true
	p.justSolved = true
	p.scrollToPart = p.hintsShown + 1
	p.options.Success()

	if p.options.Number == p.options.Of {
		return []pane.Intent{pane.ShowStatus{Text: "Solved! This was the last exercise."}}
	}

	return []pane.Intent{pane.ShowStatus{Text: "Solved! For the next exercise, press ^K j, then n."}}
}

// scrollByKey scrolls the text if key is a navigation key.
func (p *Pane) scrollByKey(key string) {
	switch page := max(p.visibleRows-1, 1); key {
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

	p.top = max(0, min(p.top, p.rows-p.visibleRows))
}

// Actions returns the actions of the exercise.
func (p *Pane) Actions() []pane.Action {
	if p.options.Exercise == nil {
		return p.options.More()
	}

	var all i18n.Text
	if p.hintsShown == course.Hints {
		all = "all hints are shown"
	}

	return append([]pane.Action{
		{ID: "exercise.begin", Key: "enter", Title: "Go to the editor", Main: true, Do: p.goToEditor},
		{ID: "exercise.hint", Key: "h", Title: "Hint", Off: all, Main: true, Do: func() []pane.Intent {
			p.hintsShown++
			p.scrollToPart = p.hintsShown
			return nil
		}},
	}, append(p.pageActions(), p.options.More()...)...)
}

// goToEditor focuses the editor. The first time, it puts the cursor where the task begins, unless a step is done.
func (p *Pane) goToEditor() []pane.Intent {
	focus := pane.Focus{Pane: "editor"}
	at := p.options.Exercise.Cursor
	if at.File == "" || p.cursorPlaced || p.stepsDone > 0 {
		return []pane.Intent{focus}
	}

	p.cursorPlaced = true
	return []pane.Intent{pane.Open{File: at.File, Line: at.Line}, focus}
}

// Draw draws the text and the checks below it.
func (p *Pane) Draw(g *cell.Grid, f pane.Frame) {
	w, h := g.Size()

	if p.options.Exercise == nil {
		widget.Empty(g, f.Theme, "No exercise is open.", "Press a to see all exercises.")
		return
	}

	page := p.pageRows(w, h, f.Theme)
	todo, whole := p.fitGoals(w, (h-len(page))/2-1-min(len(page), 3))
	above := h - len(todo) - 1

	// The user leaves the pane to do the step.
	p.scrollToStep = p.scrollToStep || (p.focused && !f.Focused)
	p.focused = f.Focused
	text := p.drawPage(g.Sub(cell.Rect{W: w, H: above}), page, f.Theme)
	p.drawText(g.Sub(cell.Rect{W: w, H: text}), f.Theme, !whole)
	widget.Head(g.Sub(cell.Rect{Y: above, W: w, H: 1}), f.Theme,
		[]widget.Tab{{Title: "To do"}}, p.progressText(), false)

	for i, r := range todo {
		r.draw(g, h-len(todo)+i, f.Theme)
	}
}

// progressText returns a text that says how many checks are met.
func (p *Pane) progressText() i18n.Text {
	n := 0
	for _, holds := range p.checksMet {
		if holds {
			n++
		}
	}
	return i18n.Textf("%d of %d done", n, len(p.checksMet))
}

// drawText draws the visible part of the text. If withGoals is true, all checks are listed at the end of the text.
func (p *Pane) drawText(g *cell.Grid, t *theme.Theme, withGoals bool) {
	w, h := g.Size()
	rows, parts := p.textRows(w-2, t)
	task := len(rows)
	if len(parts) > 1 {
		task = parts[1] - 1
	}

	if withGoals {
		rows = append(rows, row{}, row{runs: []run{{t.Translate("To do"), theme.Strong}}})
		rows = append(rows, slices.Concat(p.goalRows(w-1)...)...)
	}

	p.rows = len(rows)
	p.visibleRows = h

	from, to := p.markSteps(rows[:task], t)
	switch hintShown := len(parts) > 1 && p.top+h > parts[1]; {
	case p.scrollToPart > 0:
		p.top = parts[p.scrollToPart]
	case p.scrollToStep && to > 0 && !hintShown && p.observed.NoEngine == "":
		// do not scroll away from a hint that the user is reading
		p.top = min(max(p.top, to-h), from)
	}

	p.scrollToPart = 0
	p.scrollToStep = false

	p.top = max(0, min(p.top, p.rows-p.visibleRows))
	for i, r := range rows[p.top:min(p.top+h, len(rows))] {
		r.draw(g, i, t)
	}

	bar := widget.List{Top: p.top, Len: len(rows)}
	bar.Bar(g, t)
}
