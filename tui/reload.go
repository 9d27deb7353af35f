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
func (rs *runs) reloadActions() []pane.Action {
	var never i18n.Text

	title := i18n.Text("Turn live reload on: saved files reach the lab at once")
	if settings.LiveReload(rs.cfg.Preferences) {
		title = "Turn live reload off: the lab changes only on request"
	}

	if rs.inEnvironment() {
		never = "an environment is never reloaded: F5 shows the plan"
	}

	now := cmp.Or(rs.kind().Lacks(live.Reload), never)
	return []pane.Action{
		act("run.reload", "shift+f4", "Reload now: save, then upgrade the outdated instances", now, func() {
			rs.texts.savedAll(func() { rs.reloadDue = reloadWanted })
		}),
		act("run.eager", "shift+f2", title, never, rs.toggleLiveReload),
		act("run.migrate", "", "Run migrations again", now, func() {
			if saver, ok := rs.lab.(live.Saver); ok {
				rs.message = pane.ShowStatus{Text: "running the migrations"}
				saver.Migrate()
			}
		}),
	}
}

// inLocalLab reports whether the open run is a lab of this host.
func (rs *runs) inLocalLab() bool { return rs.kind() == live.Deployment && !rs.inEnvironment() }

// isLiveReloadOn reports whether saved files are applied to the open run immediately.
func (rs *runs) liveReload() bool { return rs.inLocalLab() && settings.LiveReload(rs.cfg.Preferences) }

// handleLabSaves shows what the lab has done with the files that were saved in its project. If a saved file needs a
// build, it reloads the lab.
func (rs *runs) followSaves() {
	saver, ok := rs.lab.(live.Saver)
	if !ok {
		return
	}

	saves := saver.FollowSaves(rs.liveReload())
	if len(saves) > 0 {
		rs.followProject()
	}

	for _, s := range saves {
		if s.Rebuild {
			rs.rebuilt = s
			rs.applySaved()
			continue
		}

		rs.noteSave(s)
		rs.message = pane.ShowStatus{Text: s.Line().MapRaw(sanitize.Plain), Problem: len(s.Problems) > 0}
		rs.request = nil
	}
}

func (rs *runs) toggleLiveReload() {
	defer rs.followSaves()

	if settings.LiveReload(rs.cfg.Preferences) {
		rs.prefs.keep(settings.LiveReloadName, "off")
		rs.reloadDue = noReload
		rs.message = pane.ShowStatus{Text: "live reload is off"}
		return
	}

	rs.prefs.keep(settings.LiveReloadName, "on")
	rs.message = pane.ShowStatus{Text: "live reload is on"}
	rs.applySaved()

	if rs.reloadDue == reloadSaved {
		rs.reloadDue = reloadWanted
	}
}

// reloadTitle returns the text about live reload for the title bar, or "" unless a lab on this host is open.
func (rs *runs) reloadTitle() i18n.Text {
	switch {
	case rs.reloadWaits():
		return "reload waits"
	case rs.lag == lagging:
		return "is behind"
	case rs.liveReload():
		return "live reload"
	case rs.inLocalLab():
		return "reload off"
	}

	return ""
}

// reloadWaits reports whether a reload waits for unsaved text, which may belong to the same change.
func (rs *runs) reloadWaits() bool {
	return rs.reloadDue != noReload && rs.inLocalLab() && len(rs.snap.Dirty) > 0
}

// shouldOfferReload reports whether the lab has outdated instances that nothing is about to upgrade.
func (rs *runs) offersReload(v *live.View) bool {
	return rs.inLocalLab() && !v.Rollout.HasSteps() && slices.ContainsFunc(v.Statuses, func(s manager.Status) bool {
		return explain.Needs(s) != message.UpToDate
	})
}

// applySavedFiles reacts to a change of the saved files in a lab on this host. It reloads the lab, or marks the
// instances that a reload would upgrade. It never makes the first deployment.
func (rs *runs) applySaved() {
	deployed := func(s manager.Status) bool { return s.State != lifecycle.NotDeployed || s.Failure != nil }
	switch lab := rs.lab; {
	case !rs.inLocalLab():
		// Only a lab on this host follows the saved files.
	case rs.jobs.job == nil && !slices.ContainsFunc(lab.View().Statuses, deployed):
		// Nothing is deployed yet.
	case rs.liveReload() && rs.yields():
		// Another process reloads the lab.
	case rs.liveReload():
		rs.reloadDue = max(rs.reloadDue, reloadSaved)
		if rs.reloadWaits() && !rs.message.Problem {
			rs.reloadNote = i18n.Textf("the reload waits for unsaved text; ^K s saves it: %s",
				strings.Join(rs.unsaved(), ", "))
			rs.message = pane.ShowStatus{Text: rs.reloadNote}
		}
	default:
		rs.later(func() tea.Msg {
			_, _ = lab.ProposeReload(context.Background()) // the next plan that the user requests reports the error
			return nil
		})
	}
}

// yieldToOtherProcess reports whether another process applies the saved files to the lab, and tells the user if so.
func (rs *runs) yields() bool {
	saver, ok := rs.lab.(live.Saver)
	if !ok {
		return false
	}

	other := saver.Yields()
	if other != "" && !rs.message.Problem {
		rs.message = pane.ShowStatus{Text: other}
	}

	return other != ""
}

// reloadIfDue starts the reload that is due. It replaces a reload that is still running, but waits for any other job
// and for unsaved text.
func (rs *runs) reloadIfDue() {
	cause := rs.reloadDue
	isOtherJobRunning := rs.jobs.job != nil && rs.jobs.job != rs.reloading
	if cause == noReload || rs.reloadWaits() || isOtherJobRunning {
		return
	}

	rs.reloadDue = noReload

	if !rs.inLocalLab() {
		return
	}

	if err := session.Refusal(rs.snap.Problems); err != nil {
		rs.message = pane.ShowStatus{Text: i18n.Textf("not reloaded: %s", err), Problem: true}
		if at := rs.snap.Problems[slices.IndexFunc(rs.snap.Problems, check.Blocks)].Place; !at.IsZero() {
			rs.message.Cause = pane.Open{File: at.File, Span: at.Span}
		}
		return
	}

	rs.jobs.abandon()
	rs.reload(cause)
}

// reload applies the saved files to the lab and upgrades its instances. A plan that needs a confirmation is shown
// instead.
func (rs *runs) reload(cause reloadCause) {
	var plan live.Plan
	lab := rs.lab
	applied := false

	r := newRequest(rs.run)
	r.save = rs.rebuilt
	rs.rebuilt = present.Save{}
	rs.request = r

	if rs.message.Problem || rs.message.Text == rs.reloadNote {
		rs.message = pane.ShowStatus{}
	}

	rs.jobs.work("reloading", func(ctx context.Context, progress func(i18n.Text)) (err error) {
		plan, applied, err = consent.Reload(ctx, lab, cause == reloadWanted, progress)
		return err
	}, func(err error) {
		if rs.lab != lab {
			return
		}

		rs.drop(rs.planDialog) // the dialog asks about earlier files

		switch {
		case applied:
			rs.reloaded(r, plan, err)
		case err != nil:
			rs.message = pane.ShowStatus{Text: i18n.Textf("not reloaded: %s", i18n.FromError(err)), Problem: true}
		case len(plan.Steps) > 0:
			rs.review(consent.Request{Unrequested: true}, plan, nil)
		default:
			rs.endLag()
		}
	})

	rs.reloading = rs.jobs.job
}

// reportReload shows the result of a reload in the status bar, because a dialog would swallow the keys of a user who is
// typing.
func (rs *runs) reloaded(r *request, p live.Plan, err error) {
	rs.ran("reloaded the lab", append(rs.option.command(rs.ws.Dir()), "--restart")...)
	rs.request = r

	switch {
	case err == nil:
		rs.planAccepted(p.Doable)
	case !r.failed:
		rs.message = pane.ShowStatus{Text: i18n.Textf("not reloaded: %s", i18n.FromError(err)), Problem: true}
	}

	rs.showRun() // a failed instance replaces the message
}

// labFollowsSources reports whether the open lab applies saved source files of recipes without a plan.
func (m *Model) followsSources() bool {
	saver, ok := m.runs.lab.(live.Saver)
	return ok && m.runs.liveReload() && saver.FollowsSources()
}
