package tui

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/tui/consent"
	"github.com/roboconf/workbench/tui/pane"
)

// inEnvironment reports whether the open run is an environment.
func (rs *runs) inEnvironment() bool { return rs.option.Environment != "" }

// confirmSteps calls then, which executes steps, once the user has given the confirmation that they need. All
// operations and faults that the user asks for pass through it.
func (rs *runs) confirmSteps(steps []scenario.Step, then func()) {
	v := rs.run.View()
	highest := consent.RiskOf(v, steps...)
	if !rs.inEnvironment() || highest == consent.Reads {
		then()
		return
	}

	c := pane.Confirm{Title: i18n.Textf("Do this in %s?", rs.option.where())}
	for _, s := range steps {
		c.Lines = append(append(c.Lines, scenario.Describe(s)), consent.Effects(v, s)...)
	}

	if highest == consent.Disrupts {
		c.Name = rs.option.Environment
	}

	rs.confirm(c, then)
}

// askForServer asks the last question of the server once. It covers the requests whose risk the server rates higher.
func (rs *runs) askForServer() {
	if q := rs.run.View().Question; q != nil && q != rs.asked {
		rs.asked = q
		title := i18n.Textf("Do this in %s?", rs.option.where())
		rs.confirm(pane.Confirm{Title: title, Lines: []i18n.Text{q.Words}, Name: q.Name}, q.Retry)
	}
}

// confirm asks a question about the open run. The answer has no effect if that run has ended in the meantime. A dialog
// with a name accepts only that text, which goes to the server with the requests of then, and with no others.
func (rs *runs) confirm(c pane.Confirm, then func()) {
	run := rs.run
	c.Then = func() []pane.Intent {
		if rs.run != run {
			return nil
		}

		if run != nil {
			run.Confirm(c.Name)
			defer run.Confirm("")
		}

		then()
		return nil
	}

	rs.do(c)
}

// indented returns a line of a list for each name.
func indented(names []string) (lines []i18n.Text) {
	for _, name := range names {
		lines = append(lines, i18n.Raw("  "+name))
	}
	return lines
}
