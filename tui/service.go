package tui

import (
	"cmp"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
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
	var none i18n.Text
	if m.runs.current().Address() == "" {
		none = pane.NoAddress
	}

	return []pane.Action{
		actionWithIntent("run.browse", "", "Visit the application", none, pane.Browse{}),
		act(pane.EditOutside, "", pane.EditTitle, "", m.editOutside),
	}
}

// logsPane returns the pane that shows the logs.
func (sh *shared) logs() *logs.Pane { return sh.panes["logs"].(*logs.Pane) }

// markLogsRead marks the errors in the focused logs as read after a key or a click, which shows that the user is
// present.
func (m *Model) markRead(msg tea.Msg) {
	switch msg.(type) {
	case tea.KeyPressMsg, tea.MouseClickMsg, tea.MouseWheelMsg:
		if m.layout.focus == "logs" && m.runs.lab != nil && m.top() == nil {
			m.logs().MarkRead()
		}
	}
}

// titleAddress returns the address of the application, shortened to fit the title bar. It returns "" if there is none.
func (m *Model) titleAddress() string {
	address := m.runs.current().Address()
	if _, rest, isURL := strings.Cut(address, "://"); isURL && sizeOf(m.layout.w, m.layout.h) < wide {
		address = strings.TrimSuffix(rest, "/")
	}
	return cell.Cut(address, m.layout.w/2, m.th.Glyphs().Ellipsis)
}

// drawAddress draws the address in the title, as a link.
func (m *Model) drawAddress(x int, address string) {
	to := m.grid.Put(x, 0, address, m.th.On(m.th.Style(theme.Link), theme.Status))
	m.clickAreas = append(m.clickAreas, clickArea{
		0, x, to, func() []pane.Intent { return []pane.Intent{pane.Browse{}} },
	})
}

// browseApplication opens the site that the machine of an instance publishes, or else the address of the application.
// It returns false if there is no such address, or if the instance is in a lab and has ports of its own.
func (rs *runs) browseApplication(b pane.Browse) bool {
	v := rs.run.View()
	url := api.MainEndpoint(v.Machines[v.MachineOf(b.Path)].Endpoints)
	if !strings.Contains(url, "://") {
		url = cmp.Or(v.Address(), url)
	}

	isLabInstance := b.Path != "" && !b.Service && !rs.inEnvironment()
	if url == "" || (isLabInstance && len(v.Served(b.Path)) > 0) {
		return false
	}

	if !strings.Contains(url, "://") {
		url = "http://" + url
	}

	rs.visit(url)
	return true
}

// serviceRestart is a restart of the replicas of a service, one at a time. A failure or any other request ends it.
type serviceRestart struct {
	restart.Turns
	of      pane.RestartInTurn
	request *request
}

func restartSteps(paths ...string) (steps []scenario.Step) {
	for _, path := range paths {
		steps = append(steps, scenario.Do{Op: manager.Restart{Path: path}})
	}
	return steps
}

// restartInTurn starts to restart the replicas of a service, after one confirmation for all of them.
func (rs *runs) restartInTurn(r pane.RestartInTurn) {
	if steps := restartSteps(r.Paths...); rs.changeable(steps...) {
		rs.confirmSteps(steps, func() {
			rs.restartNext(&serviceRestart{Turns: restart.Turns{Waiting: r.Paths}, of: r})
		})
	}
}

// restartNext restarts the next replica. In an environment, the user has typed its name once for all replicas.
func (rs *runs) restartNext(r *serviceRestart) {
	path := r.Next(rs.run.View())
	all := len(r.of.Paths)
	rs.restart = nil
	rs.message = pane.ShowStatus{
		Text: i18n.Textf("restarting %s: copy %d of %d", r.of.Service, all-len(r.Waiting), all),
	}
	rs.run.Confirm(rs.option.Environment)
	defer rs.run.Confirm("")

	rs.perform(restartSteps(path))
	rs.restart = r
	r.request = rs.request
}

// continueRestart restarts the next replica of a service once the previous one works again, or ends the restart.
func (rs *runs) followRestart() {
	r := rs.restart
	if r == nil {
		return
	}

	switch back, stop := r.Back(rs.run.View()); {
	case rs.request == nil || rs.request != r.request || r.request.failed:
		rs.endRestart(r)
	case stop != "":
		rs.message = pane.ShowStatus{Text: stop, Problem: true}
		rs.endRestart(r)
	case !back:
		// The replica does not work yet.
	case len(r.Waiting) > 0:
		rs.restartNext(r)
	default:
		rs.message = pane.ShowStatus{Text: i18n.Textf("restarted the copies of %s", r.of.Service)}
		rs.endRestart(r)
	}
}

// endRestart ends a restart and names the replicas that were not restarted. That text replaces the current message, or
// is appended to it if it reports a failure.
func (rs *runs) endRestart(r *serviceRestart) {
	rs.restart = nil

	if left := slices.Concat(r.Waiting, r.of.Omitted); len(left) > 0 {
		text := i18n.Textf("not restarted: %s", api.Few(left))
		if rs.message.Problem {
			text = i18n.Join("; ", rs.message.Text, text)
		}
		rs.message.Text = text
		rs.message.Problem = true
	}
}
