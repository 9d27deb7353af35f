package tui

import (
	"cmp"
	"context"
	"slices"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/consent"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/promote"
)

// showPromote shows the possible destinations of the application.
func (rc *runController) showPromote() {
	if rc.cfg.Reopen != nil {
		rc.dispatch(reopen{})
		return
	}

	rc.switchLens(Promote, "promote")
	rc.panes["promote"].Update(promote.Requested(true))
	rc.runPreflight()
}

// runPreflight determines the destinations and their plans in the background. For an open lab, it also computes the
// plan that updates it.
func (rc *runController) runPreflight() {
	if rc.jobs.current != nil {
		return
	}

	ws := rc.ws
	scan := rc.cfg.Preflight
	if scan != nil {
		rc.panes["promote"].Update(promote.RefreshDestinations{})

		rc.destinationQueries++
		last := rc.destinationQueries
		rc.queueCmd(func() tea.Msg {
			found, err := scan(context.Background(), ws.Dir())
			for i, d := range found.Destinations {
				if d.Invalid != nil {
					found.Destinations[i].Off = i18n.FromError(d.Invalid)
				}
			}

			return callbackMsg(func() {
				if rc.ws == ws && rc.destinationQueries == last {
					rc.panes["promote"].Update(promote.DestinationsListed{Preflight: found, Err: err})
				}
			})
		})
	}

	if rc.lab != nil {
		rc.fetchDrift()
		rc.fetchBackups()
		rc.fetchReleases()
		rc.fetchPlan()
	}
}

// planQuery is a running computation of the plan that the Promote pane shows.
type planQuery struct {
	lab   live.Lab
	stale bool // the result is already out of date
}

// fetchPlan computes the plan of the open lab for the Promote pane. Only one plan is computed at a time, because that
// may build images.
func (rc *runController) fetchPlan() {
	if rc.lab == nil || rc.jobs.current != nil || rc.layout.lens != Promote {
		return
	}

	rc.panes["promote"].Update(promote.Opened{Destination: rc.labConfig.destination(), Planning: true})

	if query := rc.planQuery; query != nil && query.lab == rc.lab {
		query.stale = true
		return
	}

	query := &planQuery{lab: rc.lab}
	computePlan := rc.lab.Propose(rc.snap.Result.App)
	state := rc.promoteState

	rc.planQuery = query
	rc.queueCmd(func() tea.Msg {
		plan, err := computePlan(context.Background())
		return callbackMsg(func() {
			if rc.planQuery != query || rc.lab != query.lab {
				return
			}

			rc.planQuery = nil

			if query.stale || state != rc.promoteState {
				rc.showOpenLab()
				rc.fetchPlan()
				return
			}

			rc.showOpenLabPlan(plan, err)
		})
	})
}

// fetchDiff requests what a release of the open lab has changed. For release 0, it requests what the saved files would
// change.
func (rc *runController) fetchDiff(release int) {
	lab := rc.lab
	versioned, ok := lab.(live.Versioned)
	if !ok {
		return
	}

	rc.queueCmd(func() tea.Msg {
		d, err := versioned.Diff(context.Background(), release)
		return callbackMsg(func() {
			found := promote.Compared{Release: release, Diff: d}
			if err != nil {
				found.Err = i18n.FromError(err)
			}

			if rc.lab == lab {
				rc.panes["promote"].Update(found)
			}
		})
	})
}

// fetchReleases requests the releases of the open lab.
func (rc *runController) fetchReleases() { rc.fetchReleasesWithRetry(3) }

// fetchReleasesWithRetry requests the releases up to tries times while the result of the last release is overdue,
// because a manager records that result after the last event.
func (rc *runController) fetchReleasesWithRetry(tries int) {
	lab := rc.lab
	versioned, ok := lab.(live.Versioned)
	if !ok {
		return
	}

	rc.queueCmd(func() tea.Msg {
		list, _ := versioned.Releases(context.Background()) // older managers have no releases
		return callbackMsg(func() {
			if rc.lab != lab {
				return
			}

			rc.dispatchAll(rc.panes["promote"].Update(promote.Released(list)))
			rc.reportRollback(list)

			isLastPending := len(list) > 0 && list[len(list)-1].Result == api.ReleasePending
			if tries > 1 && isLastPending && !lab.View().Rollout.Open() {
				rc.queueCmd(rc.cfg.After(time.Second, func(time.Time) tea.Msg {
					return callbackMsg(func() { rc.fetchReleasesWithRetry(tries - 1) })
				}))
			}
		})
	})
}

// reportRollback reports an automatic rollback in the status bar, once. Afterwards all services run, so nothing else
// would show that the deployment has failed.
func (rc *runController) reportRollback(releases []api.Release) {
	failed, ok := present.UndoneRelease(releases)
	if !ok || failed.Number <= rc.reportedRelease {
		return
	}

	rc.reportedRelease = failed.Number
	if rc.lastPlanWasRollback { // the user knows, and the rollback has succeeded
		return
	}

	text := present.FailedAndRolledBack(failed).MapRaw(sanitize.Plain)
	rc.request = nil
	rc.message = pane.ShowStatus{Text: text, Problem: true}
	rc.panes["promote"].Update(promote.Applied{Err: i18n.Errorf(text)})
}

// refreshReleasesIfChanged drops the displayed plan if the deployment has changed, and requests the releases again.
func (rc *runController) refreshReleasesIfChanged(v *live.View) {
	if state := deploymentStateOf(v); state != rc.promoteState {
		rc.promoteState = state
		rc.dispatchAll(rc.panes["promote"].Update(promote.Changed{}))
		rc.fetchReleases()
	}
}

// deploymentState is what a plan and the result of the current release depend on.
type deploymentState struct {
	rollout int
	state   manager.RolloutState
	atGate  bool
	started int // -1 during a rollout, and while instances change
	settled bool
}

func deploymentStateOf(v *live.View) deploymentState {
	s := deploymentState{v.Rollout.ID, v.Rollout.State, v.Rollout.Stage != "", -1, false}
	if !v.Rollout.Open() && !v.Moving() {
		s.started = countStarted(v)
		s.settled = isSettled(v)
	}
	return s
}

// fetchDrift requests the changes that others have made to the machines of the open lab. The plan does not wait for the
// answer.
func (rc *runController) fetchDrift() {
	lab := rc.lab
	watched, ok := lab.(live.Watched)
	if !ok {
		return
	}

	rc.queueCmd(func() tea.Msg {
		list, err := watched.Drifts(context.Background())
		return callbackMsg(func() {
			if rc.lab == lab {
				rc.panes["promote"].Update(promote.Drifted{List: list, Err: err})
			}
		})
	})
}

// watchDrift checks for drift periodically, for as long as a lab is open. A change that is not in known is reported in
// the status bar, because the other lenses do not show drift.
func (rc *runController) watchDrift(lab live.Lab, known []live.Drift) {
	watched, ok := lab.(live.Watched)
	if !ok || rc.labConfig.DriftEvery == 0 {
		return
	}

	scan := func() tea.Msg {
		list, err := watched.Drifts(context.Background())
		return callbackMsg(func() {
			if rc.lab != lab {
				return
			}

			rc.panes["promote"].Update(promote.Drifted{List: list, Err: err})

			if err != nil {
				list = known
			}

			for _, d := range list {
				isSame := func(k live.Drift) bool { return k.Path == d.Path && k.What == d.What && k.Has == d.Has }
				if !slices.ContainsFunc(known, isSame) {
					rc.message = pane.ShowStatus{
						Text: i18n.Textf("others changed the machine %s; ^K 3 shows how", d.Path),
					}
				}
			}

			rc.watchDrift(lab, list)
		})
	}

	rc.queueCmd(rc.cfg.After(rc.labConfig.DriftEvery, func(time.Time) tea.Msg {
		return callbackMsg(func() {
			if rc.lab == lab {
				rc.queueCmd(scan)
				rc.fetchBackups()
			}
		})
	}))
}

// resolveDrift repairs, replaces or accepts a changed machine as the user has chosen, then checks again.
func (rc *runController) resolveDrift(r promote.Resolve) {
	watched, ok := rc.lab.(live.Watched)
	if !ok || rc.jobs.current != nil {
		rc.message = pane.ShowStatus{Text: cmp.Or(rc.jobs.whyBusy(), pane.NothingRuns)}
		return
	}

	titleFormats := map[string]i18n.Text{
		live.Repair:  "repairing %s",
		live.Replace: "replacing %s",
		live.Accept:  "accepting the change of %s",
	}

	what := i18n.Textf(titleFormats[r.Choice], r.Path)
	ref := rc.deploymentRef()
	rc.lab.Confirm(r.Typed)
	defer rc.lab.Confirm("")

	rc.jobs.start(what, watched.Resolve(r.Drift, r.Choice), func(err error) {
		if err != nil {
			rc.showFailure(what, err)
			return
		}
		rc.recordCommand(what, "drift", "--"+r.Choice, r.Path, ref)
		rc.replan()
	})
}

// showOpenLab sends the open lab to the Promote pane, before its plan is known.
func (rc *runController) showOpenLab() {
	rc.panes["promote"].Update(promote.Opened{Destination: rc.labConfig.destination()})
}

// showOpenLabPlan sends the open lab to the Promote pane, with the plan that updates it.
func (rc *runController) showOpenLabPlan(p live.Plan, err error) {
	d := rc.labConfig.destination()
	d.Steps = p.Steps
	d.Remarks = max(len(p.Steps)-p.Doable, 0)
	d.Rehearsal = p.Rehearsal
	d.Faults = p.Faults
	d.Timeline = p.Timeline
	d.Conflict = p.Conflict

	if err != nil {
		d.Off = i18n.FromError(err)
	}

	rc.panes["promote"].Update(promote.Opened{Destination: d, Planned: true})
}

// destination returns an open lab as a destination.
func (l Lab) destination() live.Destination {
	open := api.Requirement{Name: cmp.Or(i18n.Raw(l.Environment), "lab"), Found: "it is open"}
	return live.Destination{Lab: l.Name, Environment: l.Environment, Title: l.Title, Needs: []api.Requirement{open}}
}

// replan replaces the displayed plan or progress by a new plan.
func (rc *runController) replan() {
	if rc.jobs.current != nil {
		rc.message = pane.ShowStatus{Text: rc.jobs.whyBusy()}
		return
	}
	rc.panes["promote"].Update(promote.Doing(nil))
	rc.runPreflight()
}

// applyDisplayedPlan executes the plan that the Promote pane shows. It asks first if the plan has changed since, if it
// is not on the screen, if the user did not request it, or if it was made without the unsaved text.
func (rc *runController) applyDisplayedPlan(g promote.Go) {
	c := consent.Request{Unrequested: g.Unrequested, FreePorts: planline.HasBusyPort(g.Steps)}
	if rc.layout.focus == "promote" && len(rc.snap.Dirty) == 0 {
		c.Seen = g.Steps
	}
	rc.askToSave(func() { rc.withDestination(g.DestinationID, func() { rc.proposePlan(c) }) })
}

// openDestination shows a deployment with its plan. It asks a question only if it turns out that nothing is deployed
// there.
func (rc *runController) openDestination(id promote.DestinationID) {
	previousLab := rc.lab
	rc.withDestination(id, func() {
		if rc.run.View().Empty() {
			rc.proposePlan(consent.Request{Unrequested: true})
			return
		}

		if rc.lab != previousLab {
			rc.checkLag()
		}

		rc.runPreflight()
	})
}

// clearErrorMessage removes the error of an earlier attempt from the status bar.
func (rc *runController) clearErrorMessage() {
	if rc.message.Problem {
		rc.message = pane.ShowStatus{}
	}
}

// askToSave calls then once all files are saved, because plans are made from the saved files. It asks before it saves.
func (rc *runController) askToSave(then func()) {
	files := rc.unsavedFiles()
	if len(files) == 0 {
		then()
		return
	}

	lines := append([]i18n.Text{"Unsaved text is not in the plan."}, indentedLines(files)...)
	c := pane.Confirm{Title: "Save these files, then show the plan?", Lines: lines}
	rc.confirmForRun(c, func() { rc.files.saveAllThen(then) })
}

// withDestination opens a destination, then calls then.
func (rc *runController) withDestination(id promote.DestinationID, then func()) {
	l := rc.labConfig
	switch labIndex := slices.IndexFunc(rc.cfg.Labs, func(l Lab) bool { return l.Name == id.Lab }); {
	case rc.jobs.current != nil:
		rc.message = pane.ShowStatus{Text: rc.jobs.whyBusy()}
		return
	case rc.isOpen(Lab{Name: id.Lab, Environment: id.Environment}):
		// The destination is already open.
	case id.Environment != "":
		l = rc.cfg.Environment(id.Environment)
	case labIndex >= 0:
		l = rc.cfg.Labs[labIndex]
		rc.prefs.savePreference("run", l.Name)
	default:
		return
	}

	rc.clearErrorMessage()
	rc.withOpenLab(l, then)
}
