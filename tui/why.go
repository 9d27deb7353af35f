package tui

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
)

// explainState shows why an instance is in its state.
func (rc *runController) explainState(path string) {
	if rc.currentView() == nil {
		rc.message = pane.ShowStatus{Text: pane.NothingRuns}
		return
	}

	rc.recordCommand("asked why", "why", rc.deploymentRef(), path)

	page := overlay.NewPage(i18n.Textf("Why is %s in this state?", path), rc.explanationLines(path))
	failed := rc.findFailedRecipe(path)
	if failed != "" {
		page.OnEnter(newIntentAction("why.open", "", "open the recipe", "", pane.ShowCause{Path: failed}))
	}

	rc.pushOverlay(page)

	// A simulation does not know why a real recipe fails or takes long.
	s, _ := rc.currentView().Status(path)
	isWaiting := failed == "" && !s.State.Transitive()
	hasFaults := len(rc.currentView().Faults) > 0 && rc.currentView().Past == nil

	switch {
	case rc.kind() == live.Deployment && hasFaults && (!pane.IsWorking(s) || len(s.UsesUnreachable) > 0):
		rc.offerToEndFaults(page)
	case !rc.currentView().Real || isWaiting:
		rc.findRemedy(page, path)
	}
}

// offerToEndFaults adds the injected faults to an explanation, with a key that ends them. The simulations that search
// for a remedy do not know the faults of a deployment.
func (rc *runController) offerToEndFaults(page *overlay.Page) {
	lines := []overlay.Line{{}, {Text: "Injected faults that are still active", Heading: true}}
	for _, f := range rc.currentView().Faults {
		lines = append(lines, overlay.Line{Text: i18n.Raw(f.Text)})
	}

	page.Amend(lines, newIntentAction("why.cure", "d", "ends these faults", "", pane.Break{Fault: fault.Heal{}}))
}

// explanationLines returns the explanation: the state of the instance, what it waits for, and what to do.
func (rc *runController) explanationLines(path string) []overlay.Line {
	v := rc.currentView()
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

	if last := v.Log.LastError(path); last != "" && s.State == lifecycle.Starting {
		lines = append(lines, overlay.Line{Text: i18n.Textf("The last error in its log: %s", last)})
	}
	if pane.JobRetries(s) {
		lines = append(lines, overlay.Line{Text: i18n.Textf("previous attempt: %s", failureMessage(s).Text)})
	}
	if explain.NeededUpgrade(s) != message.UpToDate && rc.shouldOfferReload(v) {
		lines = append(lines, overlay.Line{
			Text: i18n.Textf("→ %s", rc.prefs.translateWithUserKeys("Shift+F4 reloads")),
		})
	}

	return lines
}

// findFailedRecipe returns the first instance with a failed recipe in the explanation of an instance, or "" if there is
// none.
func (rc *runController) findFailedRecipe(path string) string {
	v := rc.currentView()
	for _, l := range v.Present().Why(path).Outline() {
		if s, _ := v.Status(l.Failed); pane.RecipeFailed(s) {
			return s.Path
		}
	}
	return ""
}

// showCause opens the recipe of a failed instance where it failed.
func (rc *runController) showCause(path string) {
	s, _ := rc.currentView().Status(path)
	if s.Failure != nil {
		if at, found := rc.causeOf(s); found {
			rc.dispatch(pane.OpenSource(at))
			rc.message = failureMessage(s)
			rc.message.Cause = nil
			return
		}
	}

	rc.message = pane.ShowStatus{Text: "no file of its recipe belongs to this failure"}
}
