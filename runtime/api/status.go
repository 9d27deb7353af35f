package api

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/status"
)

// Fault is an active fault.
type Fault struct {
	Fault string    `json:"fault"` // the line of a scenario that injects it
	Since time.Time `json:"since"`
	Ends  string    `json:"ends"` // the line of a scenario that ends it
}

// External is a prefix under which an application imports variables of others.
type External struct {
	Prefix string   `json:"prefix"`
	Bound  []string `json:"bound"`  // the applications that it gets them from
	Others []string `json:"others"` // applications of the deployment that export it, and are not bound
}

// How recipes are executed, see Status.Recipes.
const (
	Simulated = "pretend"
	Run       = "run"
)

// Status describes a deployment.
type Status struct {
	Name   string `json:"name"`   // the name of the application
	Source string `json:"source"` // its folder on the host of the manager
	Domain string `json:"domain"` // the name of the deployment
	// Environment is the name of the environment; "" for this host.
	Environment string `json:"environment,omitempty"`
	// Expires is when the first machines of the environment are not needed any more.
	Expires time.Time `json:"expires,omitzero"`
	Running bool      `json:"running"`          // a process manages it; otherwise this is the stored status
	Pid     int       `json:"pid,omitempty"`    // the process of the manager
	Socket  string    `json:"socket,omitempty"` // the unix socket of the manager
	// Version and Built identify the program of that process. Background is set when it only manages the deployment.
	Version    string     `json:"version,omitempty"`
	Built      time.Time  `json:"built,omitzero"`     // when the file of the program was written
	Committed  time.Time  `json:"committed,omitzero"` // the time of the commit of the program
	API        int        `json:"api,omitempty"`      // the version of the API of the manager; missing for 1
	Background bool       `json:"background,omitempty"`
	Revision   uint64     `json:"revision,omitempty"` // the revision of the last event that it includes
	Machines   string     `json:"machines"`           // the kind of machines, such as containers
	Recipes    string     `json:"recipes"`            // how recipes are executed: run or pretend
	Broker     BrokerInfo `json:"broker"`
	Instances  []Instance `json:"instances"`
	// Endpoint is the address of the application: the first URL among the endpoints of its machines, or else the first.
	Endpoint string `json:"endpoint,omitempty"`
	// Release is the one that the deployment should run.
	Release ReleaseName `json:"release,omitzero"`
	// Rollback is set if the manager has made that release, to undo one that failed.
	Rollback *Rollback `json:"rollback,omitempty"`
	// Rollout is the last rollout.
	Rollout status.RolloutStatus `json:"rollout,omitzero"`
	// Barrier says whether every instance is started and has applied its imports.
	Barrier barrier.Result `json:"barrier,omitzero"`
	// Rules is what the application does by itself.
	Rules []status.RuleStatus `json:"rules,omitempty"`
	// Suspended lists the rules and schedules that do not run.
	Suspended Suspended `json:"suspended,omitzero"`
	// Alarms say why rules, jobs or probes do not do their work, or why data are at risk.
	Alarms []i18n.Text `json:"alarms,omitempty"`
	// Backup is only there for one server with backups or volumes.
	Backup *BackupStatus `json:"backup,omitempty"`
	// Faults are the active injected faults.
	Faults []Fault `json:"faults,omitempty"`
}

// BrokerInfo is the broker of a deployment.
type BrokerInfo struct {
	Kind    string    `json:"kind"` // embedded, rabbitmq, or an address
	Address string    `json:"address,omitempty"`
	State   i18n.Text `json:"state"`            // the state of the connection, for users
	Reason  string    `json:"reason,omitempty"` // the reason of the last problem
	Next    string    `json:"next,omitempty"`   // the broker to which agents are switching
}

// Instance is one instance of the application.
type Instance struct {
	Path      string          `json:"path"`
	Component string          `json:"component"`
	Machine   bool            `json:"machine"` // it is a machine
	State     lifecycle.State `json:"state"`
	Since     time.Time       `json:"since"` // when it got its state
	Address   string          `json:"address,omitempty"`
	MachineID string          `json:"machineId,omitempty"` // the id of a machine at its provider
	Published string          `json:"published,omitempty"` // its ports on the host; only gateways know them
	Problem   i18n.Text       `json:"problem,omitempty"`   // the last failure
	Waits     []i18n.Text     `json:"waits,omitempty"`     // why it is not started
	Output    []string        `json:"output,omitempty"`    // the last lines of the recipe that failed
	Job       bool            `json:"job,omitempty"`       // its start recipe does its work and ends
	// WaitsOutline is the place of each line of waits.
	WaitsOutline []ReasonPlace `json:"waitsOutline,omitempty"`
	// Advice are commands that give it what it waits for.
	Advice []i18n.Text `json:"advice,omitempty"`
	// Unknown is set while no manager hears the agent of its machine. State is then the stored one.
	Unknown bool `json:"unknown,omitempty"`
	// UpdateFailed is set if it runs, but could not apply the last change of its imports.
	UpdateFailed bool `json:"updateFailed,omitempty"`
	// Unreachable is set if its machine does not answer. State is then the last known one.
	Unreachable *Unreachable `json:"unreachable,omitempty"`
	// UsesUnreachable are the paths of the unreachable instances that it imports from.
	UsesUnreachable []string `json:"usesUnreachable,omitempty"`

	// Release is the one that a deployed instance runs, and Digest identifies its recipe and its values.
	Release ReleaseName `json:"release,omitzero"`
	Digest  string      `json:"digest,omitempty"`
	// Upgrade is what an outdated instance needs to run the current release: copy, reload, restart or redeploy.
	Upgrade string `json:"upgrade,omitempty"`
	Service bool   `json:"service,omitempty"` // its agent keeps a process running for it
	Crashes int    `json:"crashes,omitempty"` // how often that process ended by itself
	// Condition is set if it says more than the state, such as crashed, start failed, draining or outdated.
	Condition i18n.Text `json:"condition,omitempty"`
	Details   i18n.Text `json:"details,omitempty"` // why it is in that condition, for users
	// Cause is the last line of output of the failure, and the line of the recipe that it names.
	Cause lifecycle.Cause `json:"cause,omitzero"`
	// Draining are the paths of the importers that its stop waits for.
	Draining []string `json:"draining,omitempty"`
	// Age is old or new while a rollout with an order changes its component.
	Age    rollout.Age `json:"age,omitempty"`
	Weight *int        `json:"weight,omitempty"` // replaces its exported weight during the stages of a rollout
	Surge  bool        `json:"surge,omitempty"`  // it is a machine that a rollout has added for its own duration

	// Usage is only set by roboconf status --usage.
	Usage Figures `json:"usage,omitzero"`

	Outlook // of a machine
}

// Unreachable describes a machine that does not answer.
type Unreachable struct {
	Machine   string    `json:"machine"`
	Since     time.Time `json:"since"`
	Reason    string    `json:"reason,omitempty"`
	Withdrawn bool      `json:"withdrawn,omitempty"` // its exports are withdrawn until it returns
}

// NotKnown is what users read instead of a state that is only stored.
const NotKnown i18n.Text = "[[state]]not known"

// Now returns the state as users know it, and since when. The state of an instance on an unreachable machine is
// unknown, and a started job is done.
func (i Instance) Now() (word i18n.Text, since time.Time) {
	switch {
	case i.Unknown:
		return NotKnown, i.Since
	case i.Unreachable != nil && !i.Machine:
		return "[[state]]unreachable", i.Unreachable.Since
	case i.Job && i.State == lifecycle.DeployedStarted:
		return "[[state]]done", i.Since
	}

	return i.State.Words(), i.Since
}

// Started reports whether it is known to be started.
func (i Instance) Started() bool {
	return i.State == lifecycle.DeployedStarted && i.Unreachable == nil && !i.Unknown
}

// Started returns the number of started instances and of all instances.
func (s Status) Started() (started, all int) {
	for _, i := range s.Instances {
		if i.Started() {
			started++
		}
	}
	return started, len(s.Instances)
}

// Outdated returns the number of instances that run older files or values.
func (s Status) Outdated() (count int) {
	for _, i := range s.Instances {
		if i.Upgrade != "" {
			count++
		}
	}
	return count
}

// Unknown returns the number of instances whose state is only stored.
func (s Status) Unknown() (count int) {
	for _, i := range s.Instances {
		if i.Unknown {
			count++
		}
	}
	return count
}

// Explanation says why an instance is in its state.
type Explanation struct {
	Instance             // Component is "" if there is no such instance
	Reasons  []i18n.Text `json:"reasons"` // why it is in its state
	Advice   []i18n.Text `json:"advice"`  // commands that give it what it waits for
}

// Settled reports whether every instance is started and has applied its imports. Former values do not count. For a
// manager of an earlier release, which has no barrier, the states decide.
func (s Status) Settled() bool {
	if s.Barrier.State != "" {
		return s.Barrier.Serves()
	}
	started, all := s.Started()
	return started == all && !slices.ContainsFunc(s.Instances, func(i Instance) bool { return i.UpdateFailed })
}

// ReasonPlace is the place of a reason in a tree of reasons.
type ReasonPlace struct {
	Depth int    `json:"depth,omitempty"` // from 0
	Path  string `json:"path,omitempty"`  // the instance whose state the deeper reasons explain
}
