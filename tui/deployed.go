package tui

import (
	"context"
	"slices"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
)

// Deployment is a lab or an environment in which an application is deployed.
type Deployment struct {
	Lab Lab
	// Attach connects to its manager and changes nothing. It is nil if only the user may open the deployment.
	Attach func(ctx context.Context) (live.Lab, error)
}

// findDeployments looks for the deployments of the application, outside of the loop. It attaches to the one in an
// environment ("" for the lab) if that allows it; the title names the others.
func (rs *runs) findDeployments(environment string) {
	ws, find := rs.ws, rs.cfg.Deployments
	if find == nil {
		return
	}
	rs.later(func() tea.Msg {
		found := find(context.Background(), ws.Dir())
		return outcome(func() {
			if rs.ws != ws {
				return
			}
			for _, d := range found {
				rs.noteDeployed(d.Lab, true)
			}
			attaches := func(d Deployment) bool { return d.Attach != nil && d.Lab.Environment == environment }
			if at := slices.IndexFunc(found, attaches); at >= 0 {
				rs.attach(found[at])
			} else if len(found) > 0 && rs.run == nil && rs.message.Text == "" {
				l := found[0].Lab
				rs.message = pane.Tell{Text: rs.running(l, i18n.Textf("%s is deployed; %s opens it", l.where(), l.again()))}
			}
		})
	})
}

// lostFile reports whether an environment has lost its file, so that it cannot be opened.
func (rs *runs) lostFile(l Lab) bool {
	return l.File != "" && !slices.Contains(rs.snap.Settings, l.File)
}

// running returns the usual message about a deployment, unless that has lost its file.
func (rs *runs) running(l Lab, usual i18n.Text) i18n.Text {
	if rs.lostFile(l) {
		return i18n.Textf("%s runs without its file; ^K 3 says what to do", l.where())
	}
	return usual
}

// attach shows a running lab, unless the user starts something else first. After a failure the title names the lab,
// and F5 reports the reason.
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
			if rs.layout.lens == Promote {
				rs.runPreflight()
			}
		})
	})
}

// discard disconnects from a lab that was opened but is not shown.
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

// labOff explains why a kind of lab cannot be used; "" if it can. An application has one lab at a time.
func (rs *runs) labOff(l Lab) i18n.Text {
	if slices.ContainsFunc(rs.deployedIn, func(d Lab) bool { return d.Environment == "" && d.Name != l.Name }) {
		return "another lab exists"
	}
	return ""
}

// forgetRemovedLab checks outside of the loop that a lab that is not open still exists, because a command may have
// removed it.
func (rs *runs) forgetRemovedLab() {
	ws, find := rs.ws, rs.cfg.Deployments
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

// deployedTitle returns the text of the title while no run is open; "" if the application is not deployed.
func (rs *runs) deployedTitle() i18n.Text {
	switch len(rs.deployedIn) {
	case 0:
		return ""
	case 1:
		return i18n.Textf("%s is deployed", rs.deployedIn[0].where())
	}
	return i18n.Plural(len(rs.deployedIn), "%d deployment", "%d deployments")
}
