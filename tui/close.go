package tui

import (
	"cmp"
	"errors"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/tui/consent"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/promote"
)

// closeActions returns the actions that close or destroy a lab or an environment.
func (rs *runs) closeActions() []pane.Action {
	off := cmp.Or(rs.kind().Lacks(live.Close), rs.jobs.busy())
	return []pane.Action{
		act("run.close", "", "Close the deployment: it keeps running", off, func() { rs.closeLab(func() {}) }),
		act("run.destroy", "", "Destroy the deployment: remove its machines", off, rs.destroy),
	}
}

// askToCloseOrUndeploy handles Shift+F5 for a lab or an environment. The default answer removes nothing.
func (rs *runs) askToEnd() {
	where := rs.option.where()
	keep := rs.labOption("end.close", "c", "Close: it keeps running", func() { rs.closeLab(func() {}) })

	if rs.inEnvironment() {
		rs.do(pane.Choose{Title: i18n.Textf("Close %s?", where), Options: []pane.Action{
			keep,
			rs.labOption("end.destroy", "x", "Destroy: remove its machines", rs.destroy),
			act("end.stay", "n", "Cancel", "", func() {}),
		}})
		return
	}

	rs.do(pane.Choose{
		Title: i18n.Textf("Undeploy everything in %s?", where),
		Lines: consent.Destruction(rs.run.View()),
		Options: []pane.Action{
			act("end.stay", "n", "No", "", func() {}),
			rs.labOption("end.down", "y", "Yes", func() { rs.removeLab(func() {}) }),
			keep,
		},
	})
}

// labOption returns an option of a dialog that has no effect once the open lab has ended.
func (rs *runs) labOption(id, key string, title i18n.Text, do func()) pane.Action {
	lab := rs.lab
	return act(id, key, title, "", func() {
		if rs.lab == lab {
			do()
		}
	})
}

// destroy asks for confirmation, then removes everything that was deployed. For an environment, the user has to type
// its name.
func (rs *runs) destroy() {
	c := pane.Confirm{
		Title: i18n.Textf("Destroy %s?", rs.option.where()),
		Lines: consent.Destruction(rs.run.View()),
		Name:  rs.option.Environment,
	}
	rs.confirm(c, func() { rs.removeLab(func() {}) })
}

// confirmLeave disconnects from the open lab and calls then, which closes the application. An environment always keeps
// running, and so does a lab that the user has not opened. For any other lab, the user decides.
func (rs *runs) confirmLeave(then func()) {
	if rs.askToLeave(func() { rs.confirmLeave(then) }) {
		return
	}

	if rs.lab == nil || rs.attached {
		rs.closeLab(then)
		return
	}

	c := pane.Choose{Title: i18n.Textf("Leave %s?", rs.option.where())}
	stay := act("leave.stay", "n", "Cancel", "", func() {})

	keepTitle := i18n.Textf("Keep the machines running; %s opens them again", rs.option.again())
	keep := act("leave.keep", "k", keepTitle, "", func() { rs.closeLab(then) })

	if rs.lostFile(rs.option) {
		keep.Title = "Close: it keeps running"
	}

	c.Options = []pane.Action{keep, stay}

	if costs := present.Costs(rs.lab.View().Waiting()); costs != "" {
		c.Lines = []i18n.Text{costs}
	}

	if !rs.inEnvironment() {
		down := rs.labOption("leave.down", "t", "Undeploy it", func() { rs.removeLab(then) })
		c.Lines = consent.Losses(rs.run.View(), "")
		c.Options = []pane.Action{stay, down, keep}
	}

	rs.do(c)
}

// closeLab disconnects from the open lab, if there is one, then calls then. Its machines keep running.
func (rs *runs) closeLab(then func()) {
	if rs.lab == nil {
		then()
		return
	}

	l := rs.option
	after := rs.running(l, i18n.Textf("%s keeps running; %s opens it again", l.where(), l.again()))

	runs := !rs.lab.View().Empty()
	rollout := rs.lab.View().Rollout
	if !runs {
		after = i18n.Textf("%s is closed", l.where())
	}

	rs.endLab(i18n.Textf("leaving %s", l.where()), rs.lab.Leave(), after, func() {
		rs.noteDeployed(l, runs)
		rs.noteRollout(l, rollout)
		then()
	})
}

// removeLab removes everything that the open lab created, then calls then.
func (rs *runs) removeLab(then func()) {
	l := rs.option
	deployed := rs.deployed()

	after := i18n.Textf("%s is undeployed; %s runs it again", l.where(), l.again())
	if rs.lostFile(l) {
		after = i18n.Textf("undeployed %s", l.where())
	}

	rs.endLab(i18n.Textf("undeploying %s", l.where()), rs.lab.End(), after, func() {
		rs.noteDeployed(l, false)
		rs.panes["promote"].Update(promote.Destroyed{Lab: l.Name, Environment: l.Environment})
		rs.ran(i18n.Textf("undeployed %s", l.where()), "down", deployed)

		if l.Environment != "" {
			rs.offerCleanup(l.Environment, false)
		}

		then()
	})
}

// endLab runs the last task of a lab as a job. It then removes the run, shows doneMessage and calls then.
func (rs *runs) endLab(what i18n.Text, last live.Work, after i18n.Text, then func()) {
	rs.jobs.work(what, last, func(err error) {
		unclean, removed := errors.AsType[live.Unclean](err)
		if err != nil && !removed {
			rs.failed(what, err)
			return
		}

		rs.runEnded(after)

		if removed {
			rs.do(pane.Read{Title: "Removed, but not every recipe succeeded", Text: unclean.Words()})
		}

		then()
	})
}
