package live

import "github.com/roboconf/workbench/internal/i18n"

// Kind is the kind of a run.
type Kind int

// The kinds of runs.
const (
	NoRun Kind = iota // nothing is open, or only a trace
	Simulation
	Deployment
)

// KindOf returns the kind of a run, which may be nil.
func KindOf(r Run) Kind {
	if r == nil {
		return NoRun
	}
	return r.Kind()
}

// Feature is something that not every kind of run can do.
type Feature int

// The features of runs.
const (
	Pause Feature = iota
	Branch
	ChangePast
	SetLoad
	Console
	Bind
	Close
	Reload
)

// Lacks returns the reason why this kind of run does not have a feature, or "" if it has the feature.
func (k Kind) Lacks(f Feature) i18n.Text {
	switch {
	case f == SetLoad && k != Simulation:
		return "probes measure the real load: only a simulation can set it"
	case k == Deployment:
		return notInDeployments[f]
	}
	return onlyInDeployments[f]
}

var notInDeployments = map[Feature]i18n.Text{
	Pause:      "only a simulation can be paused",
	Branch:     "only a simulation can go on from its past",
	ChangePast: "what is past cannot be changed; Esc returns to the present",
}

var onlyInDeployments = map[Feature]i18n.Text{
	Console: "only a deployment has a console",
	Bind:    "only a lab has other applications",
	Close:   "no lab or environment is open",
	Reload:  "no lab is open",
}
