package course

import (
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Step is a condition that shows that the student has done a part of the task. The items of the task's list are
// numbered from 1.
type Step struct {
	// Item is the last item that counts as done once one of the checks in Any has been met.
	Item int
	Any  []Check
}

// Holds reports whether the step is done.
func (s Step) Holds(n Now) bool {
	return slices.ContainsFunc(s.Any, func(c Check) bool { return c.Holds(n) })
}

// Cue names the pane that an item of the task refers to.
type Cue struct {
	Item int
	Pane string
}

// Panes returns the names of the panes that a step can show.
func Panes() []string {
	return strings.Fields("editor files instances inspector topology problems weak timeline rules logs promote commands")
}

// PanesAfter returns the panes that the student needs for the next items of the task, when the given number of steps is
// done.
func (e *Exercise) PanesAfter(steps int) (panes []string) {
	first := 1
	if steps > 0 {
		first += e.Steps[steps-1].Item
	}

	for _, c := range e.Cues {
		if c.Item >= first && (steps == len(e.Steps) || c.Item <= e.Steps[steps].Item) {
			panes = append(panes, c.Pane)
		}
	}

	return panes
}

// allChecks returns the checks of the exercise and of its steps.
func (e *Exercise) allChecks() []Check {
	all := slices.Clone(e.Checks)
	for _, s := range e.Steps {
		all = append(all, s.Any...)
	}
	return all
}

// parseStep parses the text after "step" in a line such as "step 2: all started", and adds the step. Lines with the
// same number are alternatives.
func (r *exerciseReader) parseStep(text string) error {
	number, condition, _ := strings.Cut(text, ":")
	item, err := r.parseItemNumber(number, text)
	if err != nil {
		return err
	}

	check, err := ParseCheck(strings.TrimSpace(condition))
	switch last := len(r.Steps) - 1; {
	case err != nil:
		return err
	case last < 0 || item > r.Steps[last].Item:
		r.Steps = append(r.Steps, Step{item, []Check{check}})
	case item == r.Steps[last].Item:
		r.Steps[last].Any = append(r.Steps[last].Any, check)
	default:
		return i18n.Errorf("step %d comes after step %d: write the steps in order", item, r.Steps[last].Item)
	}

	return nil
}

// parseCue parses the text after "step" in a line such as "step 2 shows timeline", and adds the cue.
func (r *exerciseReader) parseCue(text string) error {
	number, pane, _ := strings.Cut(text, " shows ")
	item, err := r.parseItemNumber(number, text)
	if err != nil {
		return err
	}

	pane = strings.TrimSpace(pane)
	if !slices.Contains(Panes(), pane) {
		return i18n.Errorf("%q is not a pane: use one of %s", pane, strings.Join(Panes(), ", "))
	}

	r.Cues = append(r.Cues, Cue{item, pane})
	return nil
}

// parseItemNumber parses the number of a "step" line, and verifies that the task has that item in every language. text
// is only used in the error.
func (r *exerciseReader) parseItemNumber(number, text string) (int, error) {
	item, err := strconv.Atoi(strings.TrimSpace(number))
	if err != nil || item < 1 {
		return 0, i18n.Errorf("%q is not a step: write one such as %q", "step "+text, "step 2: all started")
	}

	for _, l := range languages {
		if t, read := r.Texts[l.lang]; read && item > t.countItems() {
			return 0, i18n.Errorf("the list of the task in %s has no item %d", l.file, item)
		}
	}

	return item, nil
}

// countItems returns the number of list items in the task.
func (t Text) countItems() (n int) {
	code := false
	for line := range strings.Lines(t.Body) {
		code = code != strings.HasPrefix(line, "```")
		if !code && strings.HasPrefix(line, "* ") {
			n++
		}
	}

	return n
}
