package course

// Progress says how far a student has come in one exercise.
type Progress struct {
	// Exercise is the name of the exercise, such as "01-component".
	Exercise string
	// Step is the step that the student is working on, from 1 to Steps.
	Step, Steps int
	// Hints is the number of hints that were shown.
	Hints int
	// Solved is set if the exercise is solved, or was solved earlier. Skipped is set if it was skipped because no
	// container engine is available.
	Solved, Skipped bool
}

// ProgressAfter returns the progress when the given number of e.Steps is done. The result counts the items of the task,
// as students do, rather than the entries of e.Steps.
func (e *Exercise) ProgressAfter(steps int) Progress {
	p := Progress{Exercise: e.Name, Step: 1, Steps: max(e.In(languages[0].lang).countItems(), 1)}
	if steps > 0 {
		p.Step = min(e.Steps[steps-1].Item+1, p.Steps)
	}
	return p
}
