package up

import (
	"context"

	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/workflow"
)

// view shows what happens during a command. Its methods may be called concurrently.
type view interface {
	// show shows an event of the workflow.
	show(workflow.Event)
	// showChange shows an event of the manager.
	showChange(feed.Event)

	// begin is called for each manager that the command connects to, with its first status.
	begin(ctx context.Context, st api.Status)
	// refresh keeps the live rows up to date until ctx is cancelled.
	refresh(ctx context.Context)
	// enterForeground is called if the command stays after the release. showLogs starts to print the logs.
	enterForeground(showLogs func())
	// leaveRunning is called when the command exits without removing the application.
	leaveRunning(interrupted bool)
	// close removes the live rows.
	close()
}

// showCommon shows the events of the workflow that look the same in each view.
func (w *writer) showCommon(event workflow.Event) {
	switch e := event.(type) {
	case workflow.Progress:
		w.notify(e.Text)

	case workflow.PlanOutdated:
		w.notify("The files or the deployment have changed since the plan was shown. This is the new plan:")

	case workflow.PlanAmended:
		if !w.json {
			w.printPlanLines(e.Lines)
		}

	case workflow.ReloadFailed:
		w.notify(e.Text)

	case workflow.FilesRepaired:
		w.notify("The files are valid again, and match what is running.")

	case workflow.Saved:
		w.printSave(e)
	}
}

// printSave prints what has become of saved files, after the output of a program that has failed.
func (w *writer) printSave(e workflow.Saved) {
	for _, line := range e.Save.Output {
		w.notify("  | %s", sanitize.Plain(line))
	}

	line := e.Save.Line()
	if e.Refusal != "" {
		line = e.Save.Refused(e.Save.At.Add(e.Save.Took), e.Refusal)
	}

	w.notify(line.MapRaw(sanitize.Plain))
}

// printRefresh prints the warnings about an update of the model.
func (w *writer) printRefresh(e workflow.ModelRefreshed) {
	if len(e.Files) > 0 {
		w.notify(present.ModelUpdated(e.Files))
	}

	for _, warning := range e.Warnings {
		w.notify("! %s", warning)
	}
}
