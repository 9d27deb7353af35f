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
func (rc *runController) findDeployments(only *string) {
	ws := rc.ws

	cfg := rc.cfg
	if cfg.Deployments == nil {
		return
	}

	cfg.Preferences = maps.Clone(cfg.Preferences)

	rc.queueCmd(func() tea.Msg {
		last := cmp.Or(only, loadSessionState(cfg, ws.Dir()).Open)
		found := deploymentsOf(cfg, ws.Dir(), last)
		return callbackMsg(func() {
			if rc.ws != ws {
				return
			}

			for _, d := range found {
				rc.setDeployed(d.Lab, true)
				rc.trackRollout(d.Lab, d.Rollout)
			}

			canAttach := func(d Deployment) bool {
				isWanted := only == nil || d.Lab.Environment == *only
				return d.Attach != nil && !rc.hasLostFile(d.Lab) && isWanted
			}
			if at := slices.IndexFunc(found, canAttach); at >= 0 {
				rc.attach(found[at])
			} else if len(found) > 0 && rc.run == nil && rc.message.Text == "" {
				l := found[0].Lab
				usual := i18n.Textf("%s is deployed; %s opens it", l.displayName(), l.reopenKeys())
				rc.message = pane.ShowStatus{Text: rc.runningMessage(l, usual)}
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
const rolloutPollInterval = 30 * time.Second

// trackRollout stores the rollout of an environment for the title bar, and polls it until it has finished.
func (rc *runController) trackRollout(l Lab, r manager.RolloutStatus) {
	ws := rc.ws

	known := rc.rollouts
	_, isTracked := known[l.Environment]
	needsTracking := isTracked || r.HasSteps()
	if l.Find == nil || !needsTracking {
		return
	}

	known[l.Environment] = r

	if isTracked {
		return
	}

	scan := func() tea.Msg {
		d, _ := l.Find(context.Background(), ws.Dir())
		return callbackMsg(func() {
			delete(known, l.Environment)
			if rc.ws == ws && !rc.isOpen(l) {
				rc.trackRollout(l, d.Rollout)
			}
		})
	}

	rc.queueCmd(rc.cfg.After(rolloutPollInterval, func(time.Time) tea.Msg {
		return callbackMsg(func() { rc.queueCmd(scan) })
	}))
}

// rolloutTitle returns the text about the rollout r for the title bar. If r has no steps, it describes a rollout in
// another environment instead, if there is one.
func (rc *runController) rolloutTitle(r manager.RolloutStatus) i18n.Text {
	switch {
	case r.HasSteps() && r.Stage != "" && r.State == manager.RolloutRunning:
		return "at a gate"
	case r.HasSteps():
		return present.RolloutProgress(r)
	}

	for _, l := range rc.deployedIn {
		if r := rc.rollouts[l.Environment]; r.HasSteps() && !rc.isOpen(l) {
			return i18n.Textf("%s: %s", l.displayName(), present.RolloutLabel(r))
		}
	}

	return ""
}

// hasLostFile reports whether the file of an environment no longer exists, so that the environment cannot be opened.
func (rc *runController) hasLostFile(l Lab) bool {
	return l.File != "" && !slices.Contains(rc.snap.Settings, l.File)
}

// runningMessage returns the usual message about a running deployment, or a warning if the deployment has lost its
// file.
func (rc *runController) runningMessage(l Lab, usual i18n.Text) i18n.Text {
	if rc.hasLostFile(l) {
		return i18n.Textf("%s runs without its file; ^K 3 says what to do", l.displayName())
	}
	return usual
}

// attach connects to a running lab and shows it, unless the user starts something else first. If connecting fails, the
// title bar names the lab, and F5 reports the reason.
func (rc *runController) attach(d Deployment) {
	ws := rc.ws
	rc.queueCmd(func() tea.Msg {
		lab, err := d.Attach(context.Background())
		if err != nil {
			return nil
		}

		return callbackMsg(func() {
			if rc.ws != ws || rc.currentView() != nil || rc.jobs.current != nil {
				rc.discardLab(lab)
				return
			}

			rc.adoptLab(lab, d.Lab)
			rc.attached = true
			rc.checkLag()

			if rc.layout.lens == Promote {
				rc.panes["promote"].Update(promote.Requested(false)) // the pane then selects another row
				rc.runPreflight()
			}
		})
	})
}

// discardLab disconnects from a lab that was opened but is not shown.
func (rc *runController) discardLab(lab live.Lab) {
	leave := lab.Leave()
	rc.queueCmd(func() tea.Msg {
		_ = leave(context.Background(), func(i18n.Text) {}) // the deployment is unchanged either way
		return nil
	})
}

// setDeployed records whether the application is deployed in a lab or an environment.
func (rc *runController) setDeployed(l Lab, deployed bool) {
	rc.deployedIn = slices.DeleteFunc(rc.deployedIn, func(other Lab) bool { return other.Environment == l.Environment })
	if deployed {
		rc.deployedIn = append(rc.deployedIn, l)
	}
}

// whyCannotUseLab returns the reason why a kind of lab cannot be used, or "" if it can. An application has only one lab
// at a time.
func (rc *runController) whyCannotUseLab(l Lab) i18n.Text {
	if slices.ContainsFunc(rc.deployedIn, func(d Lab) bool { return d.Environment == "" && d.Name != l.Name }) {
		return "another lab exists"
	}
	return ""
}

// forgetRemovedLab checks in the background whether the lab still exists while it is not open, because a command may
// have removed it.
func (rc *runController) forgetRemovedLab() {
	ws := rc.ws

	find := rc.cfg.Deployments
	if find == nil || rc.inLocalLab() {
		return
	}

	rc.queueCmd(func() tea.Msg {
		found := find(context.Background(), ws.Dir())
		exists := slices.ContainsFunc(found, func(d Deployment) bool { return d.Lab.Environment == "" })
		return callbackMsg(func() {
			if rc.ws == ws && !rc.inLocalLab() && !exists {
				rc.setDeployed(Lab{}, false)
			}
		})
	})
}

// deployedTitle returns the text of the title bar while no run is open, or "" if the application is not deployed.
func (rc *runController) deployedTitle() i18n.Text {
	if rollout := rc.rolloutTitle(manager.RolloutStatus{}); rollout != "" {
		return rollout
	}

	switch len(rc.deployedIn) {
	case 0:
		return ""
	case 1:
		return i18n.Textf("%s is deployed", rc.deployedIn[0].displayName())
	}

	return i18n.Plural(len(rc.deployedIn), "%d deployment", "%d deployments")
}

// scheduleDeployedCheck schedules the next periodic check of whether the lab that the title bar names still exists.
func (rc *runController) scheduleDeployedCheck() {
	isLab := func(l Lab) bool { return l.Environment == "" }
	if rc.checkScheduled || rc.cfg.DeploymentsEvery == 0 {
		return
	}
	if rc.run != nil || !slices.ContainsFunc(rc.deployedIn, isLab) {
		return
	}

	rc.checkScheduled = true
	rc.queueCmd(rc.cfg.After(rc.cfg.DeploymentsEvery, func(time.Time) tea.Msg {
		return callbackMsg(func() {
			rc.checkScheduled = false
			rc.forgetRemovedLab()
		})
	}))
}
