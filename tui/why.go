package tui

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
)

// explain shows why an instance is in its state.
func (rs *runs) explain(path string) {
	if rs.current() == nil {
		rs.message = pane.ShowStatus{Text: pane.NothingRuns}
		return
	}

	rs.ran("asked why", "why", rs.deployed(), path)

	page := overlay.NewPage(i18n.Textf("Why is %s so?", path), rs.explanationLines(path))
	failed := rs.failedBehind(path)
	if failed != "" {
		page.OnEnter(actionWithIntent("why.open", "", "open the recipe", "", pane.ShowCause{Path: failed}))
	}

	rs.push(page)

	// A simulation does not know why a real recipe fails or takes long.
	s, _ := rs.current().Status(path)
	isWaiting := failed == "" && !s.State.Transitive()
	if !rs.current().Real || isWaiting {
		rs.findRemedy(page, path)
	}
}

// explanationLines returns the explanation: the state of the instance, what it waits for, and what to do.
func (rs *runs) explanationLines(path string) []overlay.Line {
	v := rs.current()
	s, ok := v.Status(path)
	if !ok {
		return []overlay.Line{{Text: i18n.Textf("%s is not in the run.", path)}}
	}

	heading := i18n.Textf("%s is %s.", path, explain.Word(s))
	switch {
	case pane.RecipeFailed(s):
		heading = i18n.Textf("%s: %s", path, explain.Word(s))
	case s.State == lifecycle.Problem:
		heading = i18n.Textf("%s has a problem.", path)
	}

	lines := []overlay.Line{{Text: heading, Heading: true}}
	for _, l := range v.Present().Why(path).Outline() {
		if i18n.Textf("%s.", l.Words).String() != heading.String() { // it would repeat the heading
			lines = append(lines, overlay.Line{Text: l.Words})
		}
	}

	if pane.JobRetries(s) {
		lines = append(lines, overlay.Line{Text: i18n.Textf("the try before: %s", failureMessage(s).Text)})
	}
	if explain.Needs(s) != message.UpToDate && rs.offersReload(v) {
		lines = append(lines, overlay.Line{Text: i18n.Textf("→ %s", rs.prefs.withUserKeys("Shift+F4 reloads"))})
	}

	return lines
}

// findFailedRecipe returns the first instance with a failed recipe in the explanation of an instance, or "" if there is
// none.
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
		if at, found := rs.causeOf(s); found {
			rs.do(pane.OpenSource(at))
			rs.message = failureMessage(s)
			rs.message.Cause = nil
			return
		}
	}

	rs.message = pane.ShowStatus{Text: "no file of its recipe belongs to this failure"}
}
