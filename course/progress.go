package course

// Progress is how far a student is in one exercise.
type Progress struct {
	// Exercise is the name of the exercise, such as "01-component".
	Exercise string
	// Step is the step that the student works on, from 1 to Steps.
	Step, Steps int
	// Hints is the number of hints that were shown.
	Hints int
	// Solved is set if the exercise was solved, now or earlier. Skipped is set if it was left out for lack of an
	// engine.
	Solved, Skipped bool
}

// ProgressAfter returns the progress once so many of the lines "step" are done. Students count the items of the task.
func (e *Exercise) ProgressAfter(steps int) Progress {
	p := Progress{Exercise: e.Name, Step: 1, Steps: max(e.In(languages[0].lang).items(), 1)}
	if steps > 0 {
		p.Step = min(e.Steps[steps-1].Item+1, p.Steps)
	}
	return p
}
