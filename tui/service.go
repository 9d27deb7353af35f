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

func (sh *shared) logs() *logs.Pane { return sh.panes["logs"].(*logs.Pane) }

// markRead counts the errors in the focused logs as read after a key or a click, which shows that the user is there.
func (m *Model) markRead(msg tea.Msg) {
	switch msg.(type) {
	case tea.KeyPressMsg, tea.MouseClickMsg, tea.MouseWheelMsg:
		if m.layout.focus == "logs" && m.runs.lab != nil && m.top() == nil {
			m.logs().MarkRead()
		}
	}
}

// titleAddress returns the address of the application as the title has room for it; "" for none.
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

// browseApplication opens the site that the machine of an instance publishes, else the address of the application. It
// returns false if there is none, or if an instance of a lab has ports of its own.
func (rs *runs) browseApplication(b pane.Browse) bool {
	v := rs.run.View()
	url := api.MainEndpoint(v.Machines[v.MachineOf(b.Path)].Endpoints)
	if !strings.Contains(url, "://") {
		url = cmp.Or(v.Address(), url)
	}

	if url == "" || (b.Path != "" && !b.Service && !rs.inEnvironment() && len(v.Served(b.Path)) > 0) {
		return false
	}

	if !strings.Contains(url, "://") {
		url = "http://" + url
	}

	rs.visit(url)
	return true
}

// serviceRestart is a restart in turn. It ends with a failure, and with any other request.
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

func (rs *runs) restartInTurn(r pane.RestartInTurn) {
	if steps := restartSteps(r.Paths...); rs.changeable(steps...) {
		rs.confirmSteps(steps, func() {
			rs.restartNext(&serviceRestart{Turns: restart.Turns{Waiting: r.Paths}, of: r})
		})
	}
}

// restartNext restarts a copy. In an environment, the user has typed its name for all of them.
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

// followRestart goes on with the restart of a service.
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
	case len(r.Waiting) > 0:
		rs.restartNext(r)
	default:
		rs.message = pane.ShowStatus{Text: i18n.Textf("restarted the copies of %s", r.of.Service)}
		rs.endRestart(r)
	}
}

// endRestart names the copies that were left out, in place of any message but that of a failure.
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
