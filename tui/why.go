package tui

import (
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
)

// explain shows why an instance is in its state.
func (rs *runs) explain(path string) {
	if rs.current() == nil {
		rs.message = pane.Tell{Text: pane.NothingRuns}
		return
	}
	rs.ran("asked why", "why", rs.deployed(), path)
	page := overlay.NewPage("Why is "+path+" so?", rs.why(path))
	failed := rs.failedBehind(path)
	if failed != "" {
		page.OnEnter(wish("why.open", "", "open the recipe", "", pane.ShowCause{Path: failed}))
	}
	rs.push(page)
	// A simulation does not know why a real recipe fails, or takes long.
	if s, _ := rs.current().Status(path); !rs.current().Real || failed == "" && !s.State.Transitive() {
		rs.findRemedy(page, path)
	}
}

// why returns the explanation: the state of the instance, what it waits for, and what to do.
func (rs *runs) why(path string) []overlay.Line {
	v := rs.current()
	s, ok := v.Status(path)
	if !ok {
		return []overlay.Line{{Text: path + " is not in the run."}}
	}
	heading := path + " is " + explain.Word(s).String() + "."
	switch {
	case pane.RecipeFailed(s):
		heading = path + rs.look.Colon() + rs.look.Say(explain.Word(s).String())
	case s.State == lifecycle.Problem:
		heading = path + " has a problem."
	}
	lines := []overlay.Line{{Text: heading, Heading: true}}
	for _, l := range v.Present().Why(path).Lines() {
		if l+"." != heading {
			lines = append(lines, overlay.Line{Text: sanitize.Plain(l)})
		}
	}
	if explain.Needs(s) != message.UpToDate && rs.offersReload(v) {
		lines = append(lines, overlay.Line{Text: "→ " + rs.prefs.withKeyNames(rs.look.Say("Shift+F4 reloads"))})
	}
	return lines
}

// failedBehind returns the first instance with a failed recipe in the explanation of an instance; "" for none.
func (rs *runs) failedBehind(path string) string {
	v := rs.current()
	for _, l := range v.Present().Why(path).Outline() {
		if s, _ := v.Status(l.Failed); pane.RecipeFailed(s) {
			return s.Path
		}
	}
	return ""
}

// showCause opens the recipe of a failed instance where it failed.
func (rs *runs) showCause(path string) {
	s, _ := rs.current().Status(path)
	if s.Failure != nil {
		if at, found := pane.RecipeOf(rs.snap, s.Component).Cause(s.Failure); found {
			rs.do(at)
			rs.message = failureMessage(s)
			rs.message.Cause = nil
			return
		}
	}
	rs.message = pane.Tell{Text: "no file of its recipe belongs to this failure"}
}
