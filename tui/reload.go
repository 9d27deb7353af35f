package tui

import (
	"cmp"
	"context"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/tui/consent"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/session"
	"github.com/roboconf/workbench/tui/settings"
)

// reloadCause is the reason why a reload is due.
type reloadCause int

const (
	noReload     reloadCause = iota
	reloadSaved              // a file was saved; nothing happens if the lab has the same files
	reloadWanted             // the user has requested the reload
)

// reloadActions returns the actions of live reload.
func (rc *runController) reloadActions() []pane.Action {
	var environmentOff i18n.Text

	title := i18n.Text("Turn live reload on: saved files reach the lab at once")
	if settings.LiveReload(rc.cfg.Preferences) {
		title = "Turn live reload off: the lab changes only on request"
	}

	if rc.inEnvironment() {
		environmentOff = "an environment is never reloaded: F5 shows the plan"
	}

	reloadOff := cmp.Or(rc.kind().Lacks(live.Reload), environmentOff)
	return []pane.Action{
		newAction("run.reload", "shift+f4", "Reload now: save, then upgrade the outdated instances", reloadOff, func() {
			rc.files.saveAllThen(func() { rc.reloadDue = reloadWanted })
		}),
		newAction("run.eager", "shift+f2", title, environmentOff, rc.toggleLiveReload),
		newAction("run.migrate", "", "Run migrations again", reloadOff, func() {
			if saver, ok := rc.lab.(live.Saver); ok {
				rc.message = pane.ShowStatus{Text: "running the migrations"}
				saver.Migrate()
			}
		}),
	}
}

// inLocalLab reports whether the open run is a lab of this host.
func (rc *runController) inLocalLab() bool {
	return rc.kind() == live.Deployment && !rc.inEnvironment()
}

// isLiveReloadOn reports whether saved files are applied to the open run immediately.
func (rc *runController) isLiveReloadOn() bool {
	return rc.inLocalLab() && settings.LiveReload(rc.cfg.Preferences)
}

// handleLabSaves shows what the lab has done with the files that were saved in its project. If a saved file needs a
// build, it reloads the lab.
func (rc *runController) handleLabSaves() {
	saver, ok := rc.lab.(live.Saver)
	if !ok {
		return
	}

	saves := saver.FollowSaves(rc.isLiveReloadOn())
	if len(saves) > 0 {
		rc.indexProjectFiles()
	}

	for _, s := range saves {
		if s.Rebuild {
			rc.pendingRebuild = s
			rc.applySavedFiles()
			continue
		}

		rc.recordSave(s)
		rc.message = pane.ShowStatus{Text: s.Line().MapRaw(sanitize.Plain), Problem: len(s.Problems) > 0}
		rc.request = nil
	}
}

// toggleLiveReload turns live reload on or off, saves that preference, and shows it in the status bar. Turning it on
// also applies the files that are already saved.
func (rc *runController) toggleLiveReload() {
	defer rc.handleLabSaves()

	if settings.LiveReload(rc.cfg.Preferences) {
		rc.prefs.savePreference(settings.LiveReloadName, "off")
		rc.reloadDue = noReload
		rc.message = pane.ShowStatus{Text: "live reload is off"}
		return
	}

	rc.prefs.savePreference(settings.LiveReloadName, "on")
	rc.message = pane.ShowStatus{Text: "live reload is on"}
	rc.applySavedFiles()

	if rc.reloadDue == reloadSaved {
		rc.reloadDue = reloadWanted
	}
}

// reloadTitle returns the text about live reload for the title bar, or "" unless a lab on this host is open.
func (rc *runController) reloadTitle() i18n.Text {
	switch {
	case rc.isReloadWaiting():
		return "reload waits"
	case rc.lag == lagging:
		return "is behind"
	case rc.isLiveReloadOn():
		return "live reload"
	case rc.inLocalLab():
		return "reload off"
	}

	return ""
}

// isReloadWaiting reports whether a reload waits for unsaved text, which may belong to the same change.
func (rc *runController) isReloadWaiting() bool {
	return rc.reloadDue != noReload && rc.inLocalLab() && len(rc.snap.Dirty) > 0
}

// shouldOfferReload reports whether the lab has outdated instances that nothing is about to upgrade.
func (rc *runController) shouldOfferReload(v *live.View) bool {
	return rc.inLocalLab() && !v.Rollout.HasSteps() && slices.ContainsFunc(v.Statuses, func(s manager.Status) bool {
		return explain.NeededUpgrade(s) != message.UpToDate
	})
}

// applySavedFiles reacts to a change of the saved files in a lab on this host. It reloads the lab, or marks the
// instances that a reload would upgrade. It never makes the first deployment.
func (rc *runController) applySavedFiles() {
	deployed := func(s manager.Status) bool { return s.State != lifecycle.NotDeployed || s.Failure != nil }
	switch lab := rc.lab; {
	case !rc.inLocalLab():
		// Only a lab on this host follows the saved files.
	case rc.jobs.current == nil && !slices.ContainsFunc(lab.View().Statuses, deployed):
		// Nothing is deployed yet.
	case rc.isLiveReloadOn() && rc.yieldToOtherProcess():
		// Another process reloads the lab.
	case rc.isLiveReloadOn():
		rc.reloadDue = max(rc.reloadDue, reloadSaved)
		if rc.isReloadWaiting() && !rc.message.Problem {
			rc.reloadNote = i18n.Textf("the reload waits for unsaved text; ^K s saves it: %s",
				strings.Join(rc.unsavedFiles(), ", "))
			rc.message = pane.ShowStatus{Text: rc.reloadNote}
		}
	default:
		rc.queueCmd(func() tea.Msg {
			_, _ = lab.ProposeReload(context.Background()) // the next plan that the user requests reports the error
			return nil
		})
	}
}

// yieldToOtherProcess reports whether another process applies the saved files to the lab, and tells the user if so.
func (rc *runController) yieldToOtherProcess() bool {
	saver, ok := rc.lab.(live.Saver)
	if !ok {
		return false
	}

	other := saver.Yields()
	if other != "" && !rc.message.Problem {
		rc.message = pane.ShowStatus{Text: other}
	}

	return other != ""
}

// reloadIfDue starts the reload that is due. It replaces a reload that is still running, but waits for any other job
// and for unsaved text.
func (rc *runController) reloadIfDue() {
	cause := rc.reloadDue
	isOtherJobRunning := rc.jobs.current != nil && rc.jobs.current != rc.reloadJob
	if cause == noReload || rc.isReloadWaiting() || isOtherJobRunning {
		return
	}

	rc.reloadDue = noReload

	if !rc.inLocalLab() {
		return
	}

	if err := session.Refusal(rc.snap.Problems); err != nil {
		rc.message = pane.ShowStatus{Text: i18n.Textf("not reloaded: %s", err), Problem: true}
		if at := rc.snap.Problems[slices.IndexFunc(rc.snap.Problems, check.Blocks)].Place; !at.IsZero() {
			rc.message.Cause = pane.Open{File: at.File, Span: at.Span}
		}
		return
	}

	rc.jobs.abandon()
	rc.reloadLab(cause)
}

// reloadLab applies the saved files to the lab and upgrades its instances. A plan that needs a confirmation is shown
// instead.
func (rc *runController) reloadLab(cause reloadCause) {
	var plan live.Plan
	lab := rc.lab
	applied := false

	r := newRequest(rc.run)
	r.save = rc.pendingRebuild
	rc.pendingRebuild = present.Save{}
	rc.request = r

	if rc.message.Problem || rc.message.Text == rc.reloadNote {
		rc.message = pane.ShowStatus{}
	}

	rc.jobs.start("reloading", func(ctx context.Context, progress func(i18n.Text)) (err error) {
		plan, applied, err = lab.Reload(ctx, cause == reloadWanted, progress)
		return err
	}, func(err error) {
		if rc.lab != lab {
			return
		}

		rc.closeOverlay(rc.planDialog) // the dialog asks about earlier files

		switch {
		case applied:
			rc.reportReload(r, plan, err)
		case err != nil:
			rc.message = pane.ShowStatus{Text: i18n.Textf("not reloaded: %s", i18n.FromError(err)), Problem: true}
		case len(plan.Steps) > 0:
			rc.reviewPlan(consent.Request{Unrequested: true}, plan, nil)
		default:
			rc.clearLag()
		}
	})

	rc.reloadJob = rc.jobs.current
}

// reportReload shows the result of a reload in the status bar, because a dialog would swallow the keys of a user who is
// typing.
func (rc *runController) reportReload(r *request, p live.Plan, err error) {
	rc.recordCommand("reloaded the lab", append(rc.labConfig.deployCommand(rc.ws.Dir()), "--restart")...)
	rc.request = r

	switch {
	case err == nil:
		rc.handlePlanAccepted(p.Doable)
	case !r.failed:
		rc.message = pane.ShowStatus{Text: i18n.Textf("not reloaded: %s", i18n.FromError(err)), Problem: true}
	}

	rc.showRun() // a failed instance replaces the message
}

// labFollowsSources reports whether the open lab applies saved source files of recipes without a plan.
func (m *Model) labFollowsSources() bool {
	saver, ok := m.runs.lab.(live.Saver)
	return ok && m.runs.isLiveReloadOn() && saver.FollowsSources()
}
