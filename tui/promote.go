package tui

import (
	"cmp"
	"context"
	"slices"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/consent"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/promote"
)

// showPromote shows the possible destinations of the application.
func (rs *runs) showPromote() {
	rs.lens(Promote, "promote")
	rs.panes["promote"].Update(promote.Requested(true))
	rs.runPreflight()
}

// runPreflight determines the destinations and their plans in the background. For an open lab, it also computes the
// plan that updates it.
func (rs *runs) runPreflight() {
	if rs.jobs.job != nil {
		return
	}

	ws := rs.ws
	scan := rs.cfg.Preflight
	if scan != nil {
		rs.panes["promote"].Update(promote.RefreshDestinations{})

		rs.destinationQueries++
		last := rs.destinationQueries
		rs.later(func() tea.Msg {
			found, err := scan(context.Background(), ws.Dir())
			for i, d := range found.Destinations {
				if d.Invalid != nil {
					found.Destinations[i].Off = i18n.FromError(d.Invalid)
				}
			}

			return outcome(func() {
				if rs.ws == ws && rs.destinationQueries == last {
					rs.panes["promote"].Update(promote.Looked{Preflight: found, Err: err})
				}
			})
		})
	}

	if rs.lab != nil {
		rs.fetchDrift()
		rs.fetchBackups()
		rs.fetchReleases()
		rs.fetchPlan()
	}
}

// planQuery is a running computation of the plan that the Promote pane shows.
type planQuery struct {
	lab   live.Lab
	again bool // the result is already out of date
}

// fetchPlan computes the plan of the open lab for the Promote pane. Only one plan is computed at a time, because that
// may build images.
func (rs *runs) fetchPlan() {
	if rs.lab == nil || rs.jobs.job != nil || rs.layout.lens != Promote {
		return
	}

	rs.panes["promote"].Update(promote.Opened{Destination: rs.option.destination(), Planning: true})

	if look := rs.planQuery; look != nil && look.lab == rs.lab {
		look.again = true
		return
	}

	look := &planQuery{lab: rs.lab}
	find := rs.lab.Propose(rs.snap.Result.App)
	state := rs.state

	rs.planQuery = look
	rs.later(func() tea.Msg {
		plan, err := find(context.Background())
		return outcome(func() {
			if rs.planQuery != look || rs.lab != look.lab {
				return
			}

			rs.planQuery = nil

			if look.again || state != rs.state {
				rs.showOpen()
				rs.fetchPlan()
				return
			}

			rs.showOpenPlan(plan, err)
		})
	})
}

// fetchDiff requests what a release of the open lab has changed. For release 0, it requests what the saved files would
// change.
func (rs *runs) fetchDiff(release int) {
	lab := rs.lab
	versioned, ok := lab.(live.Versioned)
	if !ok {
		return
	}

	rs.later(func() tea.Msg {
		d, err := versioned.Diff(context.Background(), release)
		return outcome(func() {
			found := promote.Compared{Release: release, Diff: d}
			if err != nil {
				found.Err = i18n.FromError(err)
			}

			if rs.lab == lab {
				rs.panes["promote"].Update(found)
			}
		})
	})
}

// fetchReleases requests the releases of the open lab.
func (rs *runs) fetchReleases() { rs.askForReleases(3) }

// fetchReleasesWithRetry requests the releases up to tries times while the result of the last release is overdue,
// because a manager records that result after the last event.
func (rs *runs) askForReleases(tries int) {
	lab := rs.lab
	versioned, ok := lab.(live.Versioned)
	if !ok {
		return
	}

	rs.later(func() tea.Msg {
		list, _ := versioned.Releases(context.Background()) // older managers have no releases
		return outcome(func() {
			if rs.lab != lab {
				return
			}

			rs.doAll(rs.panes["promote"].Update(promote.Released(list)))

			isLastPending := len(list) > 0 && list[len(list)-1].Result == api.ReleasePending
			if tries > 1 && isLastPending && !lab.View().Rollout.Open() {
				rs.later(rs.cfg.After(time.Second, func(time.Time) tea.Msg {
					return outcome(func() { rs.askForReleases(tries - 1) })
				}))
			}
		})
	})
}

// refreshReleasesIfChanged drops the displayed plan if the deployment has changed, and requests the releases again.
func (rs *runs) followReleases(v *live.View) {
	if now := deploymentStateOf(v); now != rs.state {
		rs.state = now
		rs.doAll(rs.panes["promote"].Update(promote.Changed{}))
		if rs.layout.lens == Promote {
			rs.fetchReleases()
		}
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
func (rs *runs) fetchDrift() {
	lab := rs.lab
	watched, ok := lab.(live.Watched)
	if !ok {
		return
	}

	rs.later(func() tea.Msg {
		list, err := watched.Drifts(context.Background())
		return outcome(func() {
			if rs.lab == lab {
				rs.panes["promote"].Update(promote.Drifted{List: list, Err: err})
			}
		})
	})
}

// watchDrift checks for drift periodically, for as long as a lab is open. A change that is not in known is reported in
// the status bar, because the other lenses do not show drift.
func (rs *runs) watchDrift(lab live.Lab, known []live.Drift) {
	watched, ok := lab.(live.Watched)
	if !ok || rs.option.DriftEvery == 0 {
		return
	}

	scan := func() tea.Msg {
		list, err := watched.Drifts(context.Background())
		return outcome(func() {
			if rs.lab != lab {
				return
			}

			rs.panes["promote"].Update(promote.Drifted{List: list, Err: err})

			if err != nil {
				list = known
			}

			for _, d := range list {
				isSame := func(k live.Drift) bool { return k.Path == d.Path && k.What == d.What && k.Has == d.Has }
				if !slices.ContainsFunc(known, isSame) {
					rs.message = pane.ShowStatus{
						Text: i18n.Textf("others changed the machine %s; ^K 3 shows how", d.Path),
					}
				}
			}

			rs.watchDrift(lab, list)
		})
	}

	rs.later(rs.cfg.After(rs.option.DriftEvery, func(time.Time) tea.Msg {
		return outcome(func() {
			if rs.lab == lab {
				rs.later(scan)
				rs.fetchBackups()
			}
		})
	}))
}

// resolveDrift repairs, replaces or accepts a changed machine as the user has chosen, then checks again.
func (rs *runs) resolveDrift(r promote.Resolve) {
	watched, ok := rs.lab.(live.Watched)
	if !ok || rs.jobs.job != nil {
		rs.message = pane.ShowStatus{Text: cmp.Or(rs.jobs.busy(), pane.NothingRuns)}
		return
	}

	doing := map[string]i18n.Text{
		live.Repair:  "repairing %s",
		live.Replace: "replacing %s",
		live.Accept:  "accepting the change of %s",
	}

	what := i18n.Textf(doing[r.Choice], r.Path)
	deployed := rs.deployed()
	rs.lab.Confirm(r.Typed)
	defer rs.lab.Confirm("")

	rs.jobs.work(what, watched.Resolve(r.Drift, r.Choice), func(err error) {
		if err != nil {
			rs.failed(what, err)
			return
		}
		rs.ran(what, "drift", "--"+r.Choice, r.Path, deployed)
		rs.replan()
	})
}

// showOpen sends the open lab to the Promote pane, before its plan is known.
func (rs *runs) showOpen() {
	rs.panes["promote"].Update(promote.Opened{Destination: rs.option.destination()})
}

// showOpenPlan sends the open lab to the Promote pane, with the plan that updates it.
func (rs *runs) showOpenPlan(p live.Plan, err error) {
	d := rs.option.destination()
	d.Steps = p.Steps
	d.Remarks = max(len(p.Steps)-p.Doable, 0)
	d.Rehearsal = p.Rehearsal
	d.Faults = p.Faults
	d.Timeline = p.Timeline
	d.Conflict = p.Conflict

	if err != nil {
		d.Off = i18n.FromError(err)
	}

	rs.panes["promote"].Update(promote.Opened{Destination: d, Planned: true})
}

// destination returns an open lab as a destination.
func (l Lab) destination() live.Destination {
	open := api.Requirement{Name: cmp.Or(i18n.Raw(l.Environment), "lab"), Found: "it is open"}
	return live.Destination{Lab: l.Name, Environment: l.Environment, Title: l.Title, Needs: []api.Requirement{open}}
}

// replan replaces the displayed plan or progress by a new plan.
func (rs *runs) replan() {
	if rs.jobs.job != nil {
		rs.message = pane.ShowStatus{Text: rs.jobs.busy()}
		return
	}
	rs.panes["promote"].Update(promote.Doing(nil))
	rs.runPreflight()
}

// applyDisplayedPlan executes the plan that the Promote pane shows. It asks first if the plan has changed since, if it
// is not on the screen, if the user did not request it, or if it was made without the unsaved text.
func (rs *runs) promote(g promote.Go) {
	c := consent.Request{Unrequested: g.Unrequested, FreePorts: planline.HasBusyPort(g.Steps)}
	if rs.layout.focus == "promote" && len(rs.snap.Dirty) == 0 {
		c.Seen = g.Steps
	}
	rs.askToSave(func() { rs.atDestination(g.DestinationID, func() { rs.propose(c) }) })
}

// openDestination shows a deployment with its plan. It asks a question only if it turns out that nothing is deployed
// there.
func (rs *runs) openDestination(at promote.DestinationID) {
	before := rs.lab
	rs.atDestination(at, func() {
		if rs.run.View().Empty() {
			rs.propose(consent.Request{Unrequested: true})
			return
		}

		if rs.lab != before {
			rs.fetchLag()
		}

		rs.runPreflight()
	})
}

// clearErrorMessage removes the error of an earlier attempt from the status bar.
func (rs *runs) forgetError() {
	if rs.message.Problem {
		rs.message = pane.ShowStatus{}
	}
}

// askToSave calls then once all files are saved, because plans are made from the saved files. It asks before it saves.
func (rs *runs) askToSave(then func()) {
	files := rs.unsaved()
	if len(files) == 0 {
		then()
		return
	}

	lines := append([]i18n.Text{"Unsaved text is not in the plan."}, indented(files)...)
	c := pane.Confirm{Title: "Save these files, then show the plan?", Lines: lines}
	rs.confirm(c, func() { rs.texts.savedAll(then) })
}

// atDestination opens a destination, then calls then.
func (rs *runs) atDestination(at promote.DestinationID, then func()) {
	l := rs.option
	switch known := slices.IndexFunc(rs.cfg.Labs, func(l Lab) bool { return l.Name == at.Lab }); {
	case rs.jobs.job != nil:
		rs.message = pane.ShowStatus{Text: rs.jobs.busy()}
		return
	case rs.isOpen(Lab{Name: at.Lab, Environment: at.Environment}):
		// The destination is already open.
	case at.Environment != "":
		l = rs.cfg.Environment(at.Environment)
	case known >= 0:
		l = rs.cfg.Labs[known]
		rs.prefs.keep("run", l.Name)
	default:
		return
	}

	rs.forgetError()
	rs.inLab(l, then)
}
