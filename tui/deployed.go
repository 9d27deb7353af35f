package tui

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/promote"
)

// Deployment is a lab or an environment in which an application is deployed.
type Deployment struct {
	Lab     Lab
	Rollout manager.RolloutStatus
	// Attach connects to the manager of the deployment and changes nothing. It is nil if only the user may open the
	// deployment.
	Attach func(ctx context.Context) (live.Lab, error)
}

// findDeployments looks for the deployments of the application in the background and attaches to one of them. The title
// bar names the others. If only is not nil, it is the environment to attach to, where "" stands for the lab.
func (rs *runs) findDeployments(only *string) {
	ws := rs.ws

	cfg := rs.cfg
	if cfg.Deployments == nil {
		return
	}

	cfg.Preferences = maps.Clone(cfg.Preferences)

	rs.later(func() tea.Msg {
		last := cmp.Or(only, loadedState(cfg, ws.Dir()).Open)
		found := deploymentsOf(cfg, ws.Dir(), last)
		return outcome(func() {
			if rs.ws != ws {
				return
			}

			for _, d := range found {
				rs.noteDeployed(d.Lab, true)
				rs.noteRollout(d.Lab, d.Rollout)
			}

			attaches := func(d Deployment) bool {
				isWanted := only == nil || d.Lab.Environment == *only
				return d.Attach != nil && !rs.lostFile(d.Lab) && isWanted
			}
			if at := slices.IndexFunc(found, attaches); at >= 0 {
				rs.attach(found[at])
			} else if len(found) > 0 && rs.run == nil && rs.message.Text == "" {
				l := found[0].Lab
				rs.message = pane.ShowStatus{
					Text: rs.running(l, i18n.Textf("%s is deployed; %s opens it", l.where(), l.again())),
				}
			}
		})
	})
}

// deploymentsOf returns the deployments of a folder. The deployment that was open last comes first, followed by
// deployments with a rollout. A manager on another host is contacted only for the deployment that was open last,
// because untrusted files may name any host.
func deploymentsOf(cfg Config, dir string, last *string) []Deployment {
	found := cfg.Deployments(context.Background(), dir)
	wasOpen := func(d Deployment) bool { return last != nil && d.Lab.Environment == *last }
	wasEnvironment := last != nil && *last != ""
	if wasEnvironment && cfg.Environment != nil && !slices.ContainsFunc(found, wasOpen) {
		if find := cfg.Environment(*last).Find; find != nil {
			if d, deployed := find(context.Background(), dir); deployed {
				found = append(found, d)
			}
		}
	}

	rank := func(d Deployment) int {
		switch {
		case wasOpen(d):
			return 0
		case d.Rollout.HasSteps():
			return 1
		}

		return 2
	}
	slices.SortStableFunc(found, func(a, b Deployment) int { return rank(a) - rank(b) })
	return found
}

// rolloutPollInterval is the time between two queries for the rollout of an environment that is not open.
const rolloutPause = 30 * time.Second

// trackRollout stores the rollout of an environment for the title bar, and polls it until it has finished.
func (rs *runs) noteRollout(l Lab, r manager.RolloutStatus) {
	ws := rs.ws

	known := rs.rollouts
	_, followed := known[l.Environment]
	needsTracking := followed || r.HasSteps()
	if l.Find == nil || !needsTracking {
		return
	}

	known[l.Environment] = r

	if followed {
		return
	}

	scan := func() tea.Msg {
		d, _ := l.Find(context.Background(), ws.Dir())
		return outcome(func() {
			delete(known, l.Environment)
			if rs.ws == ws && !rs.isOpen(l) {
				rs.noteRollout(l, d.Rollout)
			}
		})
	}

	rs.later(rs.cfg.After(rolloutPause, func(time.Time) tea.Msg { return outcome(func() { rs.later(scan) }) }))
}

// rolloutTitle returns the text about the rollout r for the title bar. If r has no steps, it describes a rollout in
// another environment instead, if there is one.
func (rs *runs) rolloutTitle(r manager.RolloutStatus) i18n.Text {
	switch {
	case r.HasSteps() && r.Stage != "" && r.State == manager.RolloutRunning:
		return "at a gate"
	case r.HasSteps():
		return present.RolloutProgress(r)
	}

	for _, l := range rs.deployedIn {
		if r := rs.rollouts[l.Environment]; r.HasSteps() && !rs.isOpen(l) {
			return i18n.Textf("%s: %s", l.where(), present.RolloutLabel(r))
		}
	}

	return ""
}

// hasLostFile reports whether the file of an environment no longer exists, so that the environment cannot be opened.
func (rs *runs) lostFile(l Lab) bool {
	return l.File != "" && !slices.Contains(rs.snap.Settings, l.File)
}

// runningMessage returns the usual message about a running deployment, or a warning if the deployment has lost its
// file.
func (rs *runs) running(l Lab, usual i18n.Text) i18n.Text {
	if rs.lostFile(l) {
		return i18n.Textf("%s runs without its file; ^K 3 says what to do", l.where())
	}
	return usual
}

// attach connects to a running lab and shows it, unless the user starts something else first. If connecting fails, the
// title bar names the lab, and F5 reports the reason.
func (rs *runs) attach(d Deployment) {
	ws := rs.ws
	rs.later(func() tea.Msg {
		lab, err := d.Attach(context.Background())
		if err != nil {
			return nil
		}

		return outcome(func() {
			if rs.ws != ws || rs.current() != nil || rs.jobs.job != nil {
				rs.discard(lab)
				return
			}

			rs.adopt(lab, d.Lab)
			rs.attached = true
			rs.fetchLag()

			if rs.layout.lens == Promote {
				rs.panes["promote"].Update(promote.Requested(false)) // the pane then selects another row
				rs.runPreflight()
			}
		})
	})
}

// discardLab disconnects from a lab that was opened but is not shown.
func (rs *runs) discard(lab live.Lab) {
	leave := lab.Leave()
	rs.later(func() tea.Msg {
		_ = leave(context.Background(), func(i18n.Text) {}) // the deployment is unchanged either way
		return nil
	})
}

// noteDeployed records whether the application is deployed in a lab or an environment.
func (rs *runs) noteDeployed(l Lab, deployed bool) {
	rs.deployedIn = slices.DeleteFunc(rs.deployedIn, func(other Lab) bool { return other.Environment == l.Environment })
	if deployed {
		rs.deployedIn = append(rs.deployedIn, l)
	}
}

// whyCannotUseLab returns the reason why a kind of lab cannot be used, or "" if it can. An application has only one lab
// at a time.
func (rs *runs) labOff(l Lab) i18n.Text {
	if slices.ContainsFunc(rs.deployedIn, func(d Lab) bool { return d.Environment == "" && d.Name != l.Name }) {
		return "another lab exists"
	}
	return ""
}

// forgetRemovedLab checks in the background whether the lab still exists while it is not open, because a command may
// have removed it.
func (rs *runs) forgetRemovedLab() {
	ws := rs.ws

	find := rs.cfg.Deployments
	if find == nil || rs.inLocalLab() {
		return
	}

	rs.later(func() tea.Msg {
		found := find(context.Background(), ws.Dir())
		exists := slices.ContainsFunc(found, func(d Deployment) bool { return d.Lab.Environment == "" })
		return outcome(func() {
			if rs.ws == ws && !rs.inLocalLab() && !exists {
				rs.noteDeployed(Lab{}, false)
			}
		})
	})
}

// deployedTitle returns the text of the title bar while no run is open, or "" if the application is not deployed.
func (rs *runs) deployedTitle() i18n.Text {
	if rollout := rs.rolloutTitle(manager.RolloutStatus{}); rollout != "" {
		return rollout
	}

	switch len(rs.deployedIn) {
	case 0:
		return ""
	case 1:
		return i18n.Textf("%s is deployed", rs.deployedIn[0].where())
	}

	return i18n.Plural(len(rs.deployedIn), "%d deployment", "%d deployments")
}

// scheduleDeployedCheck schedules the next periodic check of whether the lab that the title bar names still exists.
func (rs *runs) recheckDeployed() {
	isLab := func(l Lab) bool { return l.Environment == "" }
	if rs.rechecks || rs.cfg.DeploymentsEvery == 0 {
		return
	}
	if rs.run != nil || !slices.ContainsFunc(rs.deployedIn, isLab) {
		return
	}

	rs.rechecks = true
	rs.later(rs.cfg.After(rs.cfg.DeploymentsEvery, func(time.Time) tea.Msg {
		return outcome(func() {
			rs.rechecks = false
			rs.forgetRemovedLab()
		})
	}))
}
