package lab

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/workflow"
)

// buildStates has what the diagram shows for the states of an image.
var buildStates = map[workflow.ImageState]live.BuildState{
	workflow.ImageBuilding: live.Building,
	workflow.ImageFailed:   live.BuildFailed,
}

// observer returns the function that shows the events of a workflow. Messages go to progress.
func (r *Run) observer(progress func(i18n.Text)) workflow.Observer {
	return func(event workflow.Event) {
		switch e := event.(type) {
		case workflow.Progress:
			progress(e.Text.Mask(strings.TrimSpace))

		case workflow.BuildOutput:
			progress(e.Text.Mask(strings.TrimSpace))

		case workflow.RolloutProgress:
			progress(e.Text)

		case workflow.ImageChanged:
			if e.Component != "" {
				r.setBuild(e.Component, buildStates[e.State])
				r.setBuilding(true)
			}

		case workflow.ModelRefreshed:
			if len(e.Files) > 0 {
				r.reportProgress(present.ModelUpdated(e.Files))
			}
			for _, warning := range e.Warnings {
				r.reportProgress(warning)
			}

		case workflow.Finished:
			r.reportWarning(e.Outcome.Warning)
		}
	}
}

// reportWarning adds a warning about a release to the timeline, unless it is empty.
func (r *Run) reportWarning(warning i18n.Text) {
	if warning != "" {
		r.reportProgress(warning.MapRaw(sanitize.Plain))
	}
}

func (r *Run) setBuilding(building bool) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.isBuilding != building {
		r.isBuilding = building
		r.markChanged()
	}
}
