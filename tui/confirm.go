package tui

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/tui/consent"
	"github.com/roboconf/workbench/tui/pane"
)

// inEnvironment reports whether the open run is an environment.
func (rc *runController) inEnvironment() bool { return rc.labConfig.Environment != "" }

// confirmSteps asks the user for the confirmation that the steps need, and calls then to execute them. All operations
// and faults that the user requests pass through it.
func (rc *runController) confirmSteps(steps []scenario.Step, then func()) {
	v := rc.run.View()
	highest := consent.RiskOf(v, steps...)
	if !rc.inEnvironment() || highest == consent.Reads {
		then()
		return
	}

	c := pane.Confirm{Title: i18n.Textf("Do this in %s?", rc.labConfig.displayName())}
	for _, s := range steps {
		c.Lines = append(append(c.Lines, scenario.Describe(s)), consent.Effects(v, s)...)
	}

	if highest == consent.Disrupts {
		c.Name = rc.labConfig.Environment
	}

	rc.confirmForRun(c, then)
}

// showServerQuestion shows the server's latest question, unless it was already shown. The server asks about requests
// that it considers riskier than the terminal did.
func (rc *runController) showServerQuestion() {
	if q := rc.run.View().Question; q != nil && q != rc.lastQuestion {
		rc.lastQuestion = q
		title := i18n.Textf("Do this in %s?", rc.labConfig.displayName())
		rc.confirmForRun(pane.Confirm{Title: title, Lines: []i18n.Text{q.Words}, Name: q.Name}, q.Retry)
	}
}

// confirmForRun asks a question about the open run, and calls then if the user agrees and the run is still open. If c
// has a name, the dialog accepts only that text. The name is sent to the server with the requests that then makes, and
// with no others.
func (rc *runController) confirmForRun(c pane.Confirm, then func()) {
	run := rc.run
	c.Then = func() []pane.Intent {
		if rc.run != run {
			return nil
		}

		if run != nil {
			run.Confirm(c.Name)
			defer run.Confirm("")
		}

		then()
		return nil
	}

	rc.dispatch(c)
}

// indentedLines returns one indented line for each name.
func indentedLines(names []string) (lines []i18n.Text) {
	for _, name := range names {
		lines = append(lines, i18n.Raw("  "+name))
	}
	return lines
}
