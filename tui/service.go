package tui

import (
	"cmp"
	"net"
	neturl "net/url"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/logs"
	"github.com/roboconf/workbench/tui/restart"
	"github.com/roboconf/workbench/tui/theme"
)

// serviceActions returns the actions about the user's own program.
func (m *Model) serviceActions() []pane.Action {
	var browseOff i18n.Text
	if m.runs.currentView().Address() == "" {
		browseOff = pane.NoAddress
	}

	return []pane.Action{
		newIntentAction("run.browse", "", "Visit the application", browseOff, pane.Browse{}),
		newAction(pane.EditOutside, "", pane.EditTitle, "", m.editExternally),
	}
}

// logsPane returns the pane that shows the logs.
func (sh *shared) logsPane() *logs.Pane { return sh.panes["logs"].(*logs.Pane) }

// markLogsRead marks the errors in the focused logs as read after a key or a click, which shows that the user is
// present.
func (m *Model) markLogsRead(msg tea.Msg) {
	switch msg.(type) {
	case tea.KeyPressMsg, tea.MouseClickMsg, tea.MouseWheelMsg:
		if m.layout.focus == "logs" && m.runs.lab != nil && m.topOverlay() == nil {
			m.logsPane().MarkRead()
		}
	}
}

// titleAddress returns the address of the application, shortened to fit the title bar. It returns "" if there is none.
func (m *Model) titleAddress() string {
	address := m.runs.currentView().Address()
	_, rest, isURL := strings.Cut(address, "://")
	if isURL && sizeClassOf(m.layout.width, m.layout.height) < wideScreen {
		address = strings.TrimSuffix(rest, "/")
	}
	return cell.Cut(address, m.layout.width/2, m.theme.Glyphs().Ellipsis)
}

// drawAddress draws the address in the title, as a link.
func (m *Model) drawAddress(x int, address string) {
	to := m.grid.Put(x, 0, address, m.theme.On(m.theme.Style(theme.Link), theme.Status))
	m.clickAreas = append(m.clickAreas, clickArea{
		0, x, to, func() []pane.Intent { return []pane.Intent{pane.Browse{}} },
	})
}

// browseApplication opens the site that the machine of an instance publishes, or else the address of the application.
// It returns false if there is no such address, or if the instance is in a lab and has ports of its own.
func (rc *runController) browseApplication(b pane.Browse) bool {
	v := rc.run.View()
	url := api.MainEndpoint(v.Machines[v.MachineOf(b.Path)].Endpoints)
	if !strings.Contains(url, "://") {
		url = cmp.Or(v.Address(), url)
	}

	isLabInstance := b.Path != "" && !b.Service && !rc.inEnvironment()
	if url == "" || (isLabInstance && len(v.Served(b.Path)) > 0) {
		return false
	}

	if !strings.Contains(url, "://") {
		url = "http://" + url
	}

	if host := services.LocalHostName(v.App, b.Path); host != "" && rc.inLocalLab() {
		url = withHost(url, host)
	}

	rc.openInBrowser(url)
	return true
}

// withHost returns an address with another host name and the same port.
func withHost(address, host string) string {
	u, err := neturl.Parse(address)
	if err != nil {
		return address
	}

	if port := u.Port(); port != "" {
		host = net.JoinHostPort(host, port)
	}

	u.Host = host
	return u.String()
}

// serviceRestart is a restart of the replicas of a service, one at a time. A failure or any other request ends it.
type serviceRestart struct {
	restart.Turns
	intent  pane.RestartInTurn
	request *request
}

func restartSteps(paths ...string) (steps []scenario.Step) {
	for _, path := range paths {
		steps = append(steps, scenario.Do{Op: manager.Restart{Path: path}})
	}
	return steps
}

// restartInTurn starts to restart the replicas of a service, after one confirmation for all of them.
func (rc *runController) restartInTurn(r pane.RestartInTurn) {
	if steps := restartSteps(r.Paths...); rc.checkChangeable(steps...) {
		rc.confirmSteps(steps, func() {
			rc.restartNext(&serviceRestart{Turns: restart.Turns{Waiting: r.Paths}, intent: r})
		})
	}
}

// restartNext restarts the next replica. In an environment, the user has typed its name once for all replicas.
func (rc *runController) restartNext(r *serviceRestart) {
	path := r.Next(rc.run.View())
	total := len(r.intent.Paths)
	rc.restart = nil
	rc.message = pane.ShowStatus{
		Text: i18n.Textf("restarting %s: replica %d of %d", r.intent.Service, total-len(r.Waiting), total),
	}
	rc.run.Confirm(rc.labConfig.Environment)
	defer rc.run.Confirm("")

	rc.executeSteps(restartSteps(path))
	rc.restart = r
	r.request = rc.request
}

// continueRestart restarts the next replica of a service once the previous one works again, or ends the restart.
func (rc *runController) continueRestart() {
	r := rc.restart
	if r == nil {
		return
	}

	switch recovered, stopReason := r.CheckRecovered(rc.run.View()); {
	case rc.request == nil || rc.request != r.request || r.request.failed:
		rc.endRestart(r)
	case stopReason != "":
		rc.message = pane.ShowStatus{Text: stopReason, Problem: true}
		rc.endRestart(r)
	case !recovered:
		// The replica does not work yet.
	case len(r.Waiting) > 0:
		rc.restartNext(r)
	default:
		rc.message = pane.ShowStatus{Text: i18n.Textf("restarted the replicas of %s", r.intent.Service)}
		rc.endRestart(r)
	}
}

// endRestart ends a restart and names the replicas that were not restarted. That text replaces the current message, or
// is appended to it if it reports a failure.
func (rc *runController) endRestart(r *serviceRestart) {
	rc.restart = nil

	if left := slices.Concat(r.Waiting, r.intent.Omitted); len(left) > 0 {
		text := i18n.Textf("not restarted: %s", api.Few(left))
		if rc.message.Problem {
			text = i18n.Join("; ", rc.message.Text, text)
		}
		rc.message.Text = text
		rc.message.Problem = true
	}
}
