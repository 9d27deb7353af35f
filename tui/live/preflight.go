package live

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/status"
)

// Destination is a place where an application can be deployed, with its requirements and the plan.
type Destination struct {
	Lab string // name of the lab at this destination
	// Environment is the environment of the application; "" for this host.
	Environment string
	// Unplanned is set if the plan is only computed when the destination is opened.
	Unplanned bool
	Title     i18n.Text
	Needs     []api.Requirement
	Steps     []planline.Line // in order, with the reasons; empty if everything is up to date
	Remarks   int             // the number of lines in Steps that are not steps, such as warnings
	Rehearsal []planline.Line // the result of simulating the steps
	Faults    []planline.Line // the result of simulating faults during the steps
	Deployed  i18n.Text       // description of an existing deployment; "" for none
	Off       i18n.Text       // why the steps are unknown
	// Invalid is the error behind Off if the files of an environment are invalid. Its findings can be translated.
	Invalid error
	// Unknown is the reason why it could not be determined whether a deployment exists, or "" if it could.
	Unknown i18n.Text
	// Rollout is the latest rollout of the existing deployment.
	Rollout status.RolloutStatus
	// Timeline and Conflict have the same meaning as in Plan.
	Timeline api.Rehearsal
	Conflict bool
}

// Ready reports whether all requirements are met.
func (p Destination) Ready() bool {
	for _, n := range p.Needs {
		if !n.Fine() {
			return false
		}
	}
	return p.Off == ""
}

// Unchecked reports whether the only reason why the destination is not ready is that some requirements were not
// checked.
func (p Destination) Unchecked() bool {
	return !p.Ready() && p.Off == "" && !slices.ContainsFunc(p.Needs, api.Requirement.Failed)
}

// Preflight lists where an application can be deployed. It creates nothing.
type Preflight struct {
	Destinations []Destination
	// Targets are the targets in the files of the application, with missing requirements.
	Targets []api.Requirement
}
