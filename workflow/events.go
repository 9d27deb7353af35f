package workflow

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
)

// Observer receives the events of a workflow. It may be called from several goroutines at once.
type Observer func(Event)

// Progress reports a step that takes time.
func (o Observer) Progress(text i18n.Text) { o(Progress{text}) }

// Event is something that has happened in a workflow. This file has all its types.
type Event interface{ isEvent() }

// The events before the manager has stored a release, in their usual order.
type (
	// Progress describes a step that takes time, or something that the user should know about it.
	Progress struct{ Text i18n.Text }

	// ModelRefreshed says how the model relates to the files that it is generated from.
	ModelRefreshed struct {
		Files    []string    // the user's files whose changes are now in the model
		Warnings []i18n.Text // what the user must know about these changes
	}

	// ImageChanged reports the state of the image of a component. The states of an upload have no component.
	ImageChanged struct {
		Component string
		State     ImageState
	}

	// BuildOutput is a line of the output of a build or an upload, which the next line may replace.
	BuildOutput struct{ Text i18n.Text }

	// Planned reports a plan. The questions about it follow.
	Planned struct{ Proposal Proposal }

	// PlanOutdated says that the files or the deployment have changed since the last plan. A new plan follows.
	PlanOutdated struct{}

	// PlanAmended has the warnings that only the manager of a new server could add to the approved plan.
	PlanAmended struct{ Lines []planline.Line }

	// Submitted says that the manager has stored a release. It continues with it even if the client exits.
	Submitted struct{ Release int }
)

// ImageState is the state of an image.
type ImageState int

// These are the states of an image.
const (
	ImageBuilding ImageState = iota + 1
	ImageBuilt
	ImageFailed
	ImageUploading
	ImageUploaded
)

// The events of a release.
type (
	// RolloutProgress is a message of the manager about a rollout.
	RolloutProgress struct {
		Kind api.PartKind
		Text i18n.Text
	}

	// HostsWaiting says what the hosts of an environment are waiting for. It is repeated every second.
	HostsWaiting struct{ Waiting api.Waiting }

	// RollingBack says that the release has failed, and that the manager has begun a rollback.
	RollingBack struct {
		Failed api.Status // the status at the time of the failure
		Plan   api.Plan
	}

	// RollbackSimulated has the simulation of that rollback.
	RollbackSimulated struct{ Rehearsal api.Rehearsal }

	// Finished has the outcome of a release, or the error that kept Follow from seeing it.
	Finished struct {
		Outcome Outcome
		Err     error
	}
)

// The events of Watch.
type (
	// Saved reports what has become of saved files, unless they have led to a release.
	Saved struct {
		Save present.Save
		// Refusal says in a few words why nothing was applied. A ReloadFailed event has given the reason.
		Refusal i18n.Text
	}

	// ReloadFailed says why saved files were not applied. It is not repeated for the same save.
	ReloadFailed struct{ Text i18n.Text }

	// FilesRepaired says that the files are valid again, and the same as those that are running.
	FilesRepaired struct{}

	// Reloaded follows the Finished event of each release. Save is the zero value if the model was saved.
	Reloaded struct {
		Save    present.Save
		Outcome Outcome
	}
)

func (Progress) isEvent()          {}
func (ModelRefreshed) isEvent()    {}
func (ImageChanged) isEvent()      {}
func (BuildOutput) isEvent()       {}
func (Planned) isEvent()           {}
func (PlanOutdated) isEvent()      {}
func (PlanAmended) isEvent()       {}
func (Submitted) isEvent()         {}
func (RolloutProgress) isEvent()   {}
func (HostsWaiting) isEvent()      {}
func (RollingBack) isEvent()       {}
func (RollbackSimulated) isEvent() {}
func (Finished) isEvent()          {}
func (Saved) isEvent()             {}
func (ReloadFailed) isEvent()      {}
func (FilesRepaired) isEvent()     {}
func (Reloaded) isEvent()          {}
