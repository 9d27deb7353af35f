package tui

import (
	"context"
	"errors"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
)

// consoleViews maps the ID of a pane to the view of the web console that shows the same information.
var consoleViews = map[string]api.ConsoleView{
	"instances": api.InstancesView, "timeline": api.TimelineView, "logs": api.LogsView, "rules": api.RulesView,
	"promote": api.RolloutView,
}

// consoleAction returns the action that opens the web console at the selected instance, with the view that matches the
// focused pane.
func (rc *runController) consoleAction() pane.Action {
	off := rc.kind().Lacks(live.Console)
	return newAction("run.console", "", "Open the web console", off, func() {
		lab := rc.lab
		browse := rc.cfg.Browse
		page := api.ConsolePage{Path: rc.selection.Instance, View: consoleViews[rc.focusedID()]}
		rc.queueCmd(func() tea.Msg {
			url, err := lab.Console(context.Background(), page) // the request ends with the lab
			if err == nil {
				err = errors.ErrUnsupported
				if browse != nil {
					err = browse(url)
				}
			}
			return callbackMsg(func() { rc.reportConsole(url, err) })
		})
	})
}

// reportConsole tells the user whether the console was opened, and offers to copy the link if no browser could be
// started. It never shows the link, because the terminal may be on a projector.
func (rc *runController) reportConsole(url string, err error) {
	switch {
	case url == "":
		rc.message = errorStatus(err)
	case err != nil:
		rc.dispatch(pane.Confirm{
			Title: "Copy the link to the console?",
			Yes:   true,
			Lines: []i18n.Text{
				"No browser could be started.", "The link logs in once, within 10 minutes.",
				"roboconf open --print prints one.",
			},
			Then: func() []pane.Intent { return []pane.Intent{pane.Copy{Text: url}} },
		})
	default:
		rc.message = pane.ShowStatus{Text: "opening the console in the browser"}
	}
}
