package exercise

import (
	"cmp"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/tui/theme"
)

// StepsDone returns how many steps of the exercise are done.
func (p *Pane) StepsDone() int { return p.stepsDone }

// Progress returns how far the user is in the open exercise.
func (p *Pane) Progress() course.Progress {
	now := p.options.Exercise.ProgressAfter(p.stepsDone)
	now.Hints = p.hintsShown
	now.Solved = p.solved
	return now
}

// advanceSteps updates the number of steps that are done. Steps are done in order, and stay done.
func (p *Pane) advanceSteps() {
	for steps := p.options.Exercise.Steps; p.stepsDone < len(steps) &&
		steps[p.stepsDone].Holds(p.checkInput); p.stepsDone++ {
		p.scrollToStep = true
	}
}

// markSteps replaces, in place, the bullets of the finished items of the task and of the items to do now. It returns
// the range of rows of the items to do now, or the rows after the list if all items are done.
func (p *Pane) markSteps(task []row, t *theme.Theme) (from, to int) {
	steps := p.options.Exercise.Steps
	done := 0
	last := len(task)

	if len(steps) == 0 {
		return 0, 0
	}

	if p.stepsDone > 0 {
		done = steps[p.stepsDone-1].Item
	}

	if p.justSolved {
		done = last
	} else if p.stepsDone < len(steps) {
		last = steps[p.stepsDone].Item
	}

	from = -1
	to = len(task)

	item := 0
	for y, r := range task {
		if !r.item {
			continue
		}

		item++
		switch {
		case item <= done: // the plain mode has no glyphs
			r.runs[0] = run{cmp.Or(t.Glyphs().Started, "●") + " ", theme.Good}
		case item <= last:
			r.runs[0] = run{cmp.Or(t.Glyphs().ArrowR, "•") + " ", theme.Warning}
		default:
			to = min(to, y)
		}

		if item == done+1 {
			from = y
		}
	}

	if from < 0 {
		from = max(0, len(task)-p.visibleRows)
	}

	return from, to
}
