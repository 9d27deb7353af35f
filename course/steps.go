package course

import (
	"fmt"
	"strconv"
	"strings"
)

// Step tells when the user has done a part of the task. The items of the list in the task are numbered from 1.
type Step struct {
	// Item is the last item that is done once the check has been true.
	Item  int
	Check Check
}

// step reads the rest of a line such as "step 2: all started".
func (r *reader) step(text string) error {
	number, condition, _ := strings.Cut(text, ":")
	item, err := strconv.Atoi(strings.TrimSpace(number))
	if err != nil || item < 1 {
		return fmt.Errorf("%q is not a step: write one such as \"step 2: all started\"", "step "+text)
	}
	if n := len(r.Steps); n > 0 && item <= r.Steps[n-1].Item {
		return fmt.Errorf("step %d comes after step %d: write the steps in order", item, r.Steps[n-1].Item)
	}
	for _, l := range languages {
		if t, read := r.Texts[l.lang]; read && item > t.items() {
			return fmt.Errorf("the list of the task in %s has no item %d", l.file, item)
		}
	}
	check, err := ParseCheck(strings.TrimSpace(condition))
	if err == nil {
		r.Steps = append(r.Steps, Step{item, check})
	}
	return err
}

// items returns the number of list items in the task.
func (t Text) items() (n int) {
	code := false
	for line := range strings.Lines(t.Body) {
		code = code != strings.HasPrefix(line, "```")
		if !code && strings.HasPrefix(line, "* ") {
			n++
		}
	}
	return n
}
