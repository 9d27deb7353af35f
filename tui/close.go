package tui

import (
	"cmp"
	"errors"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/consent"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/promote"
)

// closeActions returns the actions that close or destroy a lab or an environment.
func (rc *runController) closeActions() []pane.Action {
	off := cmp.Or(rc.kind().Lacks(live.Close), rc.jobs.whyBusy())
	return []pane.Action{
		newAction("run.close", "", "Close the deployment: it keeps running", off, func() { rc.closeLab(func() {}) }),
		newAction("run.destroy", "", "Destroy the deployment: remove its machines", off, rc.destroy),
	}
}

// askToCloseOrUndeploy handles Shift+F5 for a lab or an environment. The default answer removes nothing.
func (rc *runController) askToCloseOrUndeploy() {
	where := rc.labConfig.displayName()
	keep := rc.labOption("end.close", "c", "Close: it keeps running", func() { rc.closeLab(func() {}) })

	if rc.inEnvironment() {
		rc.dispatch(pane.Choose{Title: i18n.Textf("Close %s?", where), Options: []pane.Action{
			keep,
			rc.labOption("end.destroy", "x", "Destroy: remove its machines", rc.destroy),
			newAction("end.stay", "n", "Cancel", "", func() {}),
		}})
		return
	}

	rc.dispatch(pane.Choose{
		Title: i18n.Textf("Undeploy everything in %s?", where),
		Lines: rc.labDestruction(),
		Options: []pane.Action{
			newAction("end.stay", "n", "No", "", func() {}),
			rc.labOption("end.down", "y", "Yes", func() { rc.removeLab(func() {}) }),
			keep,
		},
	})
}

// labDestruction describes what undeploying the lab of this host removes, and what happens to its data.
func (rc *runController) labDestruction() []i18n.Text {
	v := rc.run.View()
	lines := consent.Destruction(v)

	keepsVolume := slices.ContainsFunc(v.Statuses, func(s manager.Status) bool { return v.Machines[s.Path].KeepsVolume })
	if rc.labConfig.Containers && !keepsVolume && !v.Empty() {
		lines = append(lines, "Data that exists only in these containers is lost.")
	}

	return lines
}

// farewell returns a line for each deployment that keeps running after the workbench has quit.
func (rc *runController) farewell() (lines []i18n.Text) {
	for _, l := range rc.deployedIn {
		name := rc.snap.Result.App.Descriptor.Name
		if l.Environment == "" {
			dir := shellword.File(rc.ws.Project())
			lines = append(lines, i18n.Textf("%s keeps running on this computer. To remove it: roboconf down %s", name, dir))
		} else {
			lines = append(lines, i18n.Textf("%s keeps running in %s.", name, l.Environment))
		}
	}

	return lines
}

// labOption returns an option of a dialog that has no effect once the open lab has ended.
func (rc *runController) labOption(id, key string, title i18n.Text, do func()) pane.Action {
	lab := rc.lab
	return newAction(id, key, title, "", func() {
		if rc.lab == lab {
			do()
		}
	})
}

// destroy asks for confirmation, then removes everything that was deployed. For an environment, the user has to type
// its name.
func (rc *runController) destroy() {
	c := pane.Confirm{
		Title: i18n.Textf("Destroy %s?", rc.labConfig.displayName()),
		Lines: consent.Destruction(rc.run.View()),
		Name:  rc.labConfig.Environment,
	}
	rc.confirmForRun(c, func() { rc.removeLab(func() {}) })
}

// confirmLeave disconnects from the open lab and calls then, which closes the application. An environment always keeps
// running, and so does a lab that the user has not opened. For any other lab, the user decides.
func (rc *runController) confirmLeave(then func()) {
	if rc.askToLeave(func() { rc.confirmLeave(then) }) {
		return
	}

	if rc.lab == nil || rc.attached {
		rc.closeLab(then)
		return
	}

	c := pane.Choose{Title: i18n.Textf("Leave %s?", rc.labConfig.displayName())}
	stay := newAction("leave.stay", "n", "Cancel", "", func() {})

	keepTitle := i18n.Textf("Keep the machines running; %s opens them again", rc.labConfig.reopenKeys())
	keep := newAction("leave.keep", "k", keepTitle, "", func() { rc.closeLab(then) })

	if rc.hasLostFile(rc.labConfig) {
		keep.Title = "Close: it keeps running"
	}

	c.Options = []pane.Action{keep, stay}

	if costs := present.Costs(rc.lab.View().Waiting()); costs != "" {
		c.Lines = []i18n.Text{costs}
	}

	if rc.lab.View().Rollout.Open() {
		c.Lines = append(c.Lines, "The rollout does not need the workbench, and continues without it.")
	}

	if !rc.inEnvironment() {
		down := rc.labOption("leave.down", "t", "Undeploy it", func() { rc.removeLab(then) })
		c.Lines = append([]i18n.Text{"If you undeploy it:"}, rc.labDestruction()...)
		c.Options = []pane.Action{stay, down, keep}
	}

	rc.dispatch(c)
}

// closeLab disconnects from the open lab, if there is one, then calls then. Its machines keep running.
func (rc *runController) closeLab(then func()) {
	if rc.lab == nil {
		then()
		return
	}

	l := rc.labConfig
	usual := i18n.Textf("%s keeps running; %s opens it again", l.displayName(), l.reopenKeys())
	doneMessage := rc.runningMessage(l, usual)

	isDeployed := !rc.lab.View().Empty()
	rollout := rc.lab.View().Rollout
	if !isDeployed {
		doneMessage = i18n.Textf("%s is closed", l.displayName())
	}

	rc.endLab(i18n.Textf("leaving %s", l.displayName()), rc.lab.Leave(), doneMessage, func() {
		rc.setDeployed(l, isDeployed)
		rc.trackRollout(l, rollout)
		then()
	})
}

// removeLab removes everything that the open lab created, then calls then.
func (rc *runController) removeLab(then func()) {
	l := rc.labConfig
	ref := rc.deploymentRef()

	doneMessage := i18n.Textf("%s is undeployed; %s runs it again", l.displayName(), l.reopenKeys())
	if rc.hasLostFile(l) {
		doneMessage = i18n.Textf("undeployed %s", l.displayName())
	}

	rc.endLab(i18n.Textf("undeploying %s", l.displayName()), rc.lab.End(), doneMessage, func() {
		rc.setDeployed(l, false)
		rc.panes["promote"].Update(promote.Destroyed{Lab: l.Name, Environment: l.Environment})
		rc.recordCommand(i18n.Textf("undeployed %s", l.displayName()), "down", ref)

		if l.Environment != "" {
			rc.offerCleanup(l.Environment, false)
		}

		then()
	})
}

// endLab runs the last task of a lab as a job. It then removes the run, shows doneMessage and calls then.
func (rc *runController) endLab(what i18n.Text, lastTask live.Work, doneMessage i18n.Text, then func()) {
	rc.jobs.start(what, lastTask, func(err error) {
		unclean, removed := errors.AsType[live.UncleanError](err)
		if err != nil && !removed {
			rc.showFailure(what, err)
			return
		}

		rc.endRun(doneMessage)

		if removed {
			rc.dispatch(pane.Read{Title: "Removed, but not every recipe succeeded", Text: unclean.Words()})
		}

		then()
	})
}
