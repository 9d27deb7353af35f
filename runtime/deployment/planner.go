package deployment

import (
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/platform"
)

// planner makes the plans of one application for one request. It holds all inputs that are the same for each step of
// planning. Running.newPlanner creates it in a manager, and Preview in any other process.
type planner struct {
	Handle
	provider     platform.Provider
	capabilities platform.Capabilities
	releases     *release.Store
	// sharedSecret is Options.Secret.
	sharedSecret platform.Secrets

	// source is the folder with the files to plan for: a draft, or else Record.Source.
	source string
	// pushing is true if the settings in source apply, instead of the settings of the last push.
	pushing bool
	// retargeted is true if Record.Target differs from the stored targets.
	retargeted bool
	// unadmitted is true if hosts may not know the key of the manager yet.
	unadmitted bool
}

// hasDraft reports whether the planned files are in another folder than the application.
func (p *planner) hasDraft() bool { return p.source != p.Source }

// plannedRecord returns the record as if the planned files were in the folder of the application. It is only for
// reading settings, because secrets and permissions belong to the real folder.
func (p *planner) plannedRecord() Record {
	record := p.Record
	record.Source = p.source
	return record
}

// plannedSettingsDir returns the folder with the settings that apply after the plan.
func (p *planner) plannedSettingsDir() string {
	if p.pushing {
		return p.source
	}
	return p.plannedRecord().settingsDir()
}

// plansProtection reports whether the environment is protected after the plan.
func (p *planner) plansProtection() bool { return p.plannedRecord().isProtectedAfterPlan(p.pushing) }
