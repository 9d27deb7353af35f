// Package status holds the values that a manager shows to its clients.
package status

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/operation"
)

// Status is what the manager knows of an instance. It is immutable.
type Status struct {
	Path      string             `json:"path"`
	Component string             `json:"component"`
	Machine   bool               `json:"machine,omitempty"`
	State     lifecycle.State    `json:"state"`
	Since     time.Time          `json:"since,omitzero"`
	Imports   []message.Import   `json:"imports,omitempty"` // by prefix, then in order of arrival
	Failure   *lifecycle.Failure `json:"failure,omitempty"`
	Address   string             `json:"address,omitempty"` // machines
	MachineID string             `json:"machineId,omitempty"`
	Gen       int                `json:"gen,omitempty"` // machines: generation at this path, see target.Key
	// Running is since when the agent of a machine sends heartbeats without interruption; zero if that is not known.
	Running time.Time `json:"running,omitzero"`
	// the instance is removed once it and its descendants are undeployed
	Dying      bool `json:"dying,omitempty"`
	Job        bool `json:"job,omitempty"`        // for a job, started means that its start recipe has finished
	Restarting bool `json:"restarting,omitempty"` // its agent has not answered a Restart yet
	// HasTurn is set from the change of an import that needs a restart until its importers have taken it back.
	HasTurn bool `json:"-"`
	// Requested is the state of the last request that its agent has not answered; nil for none. Only Statuses sets it.
	Requested *lifecycle.State `json:"requested,omitempty"`
	// Replay is when the pending request will be sent, if it is delayed because the machine has repeatedly lost its
	// disk.
	Replay time.Time `json:"replay,omitzero"`
	// Outdated is the digest of the values that the instance runs with, if the model has different ones (LC-63); see
	// message.Values.
	Outdated string `json:"outdated,omitempty"`
	// Version is the version that a deployed instance runs. Upgrade is the action that it needs in order to reach the
	// version and the values of the model.
	Version message.InstanceVersion `json:"version,omitzero"`
	Upgrade message.Upgrade         `json:"upgrade,omitempty"`
	// Service is set if the agent keeps a process running for the instance. Crashes is the number of unexpected exits
	// of that process.
	Service bool `json:"service,omitempty"`
	Crashes int  `json:"crashes,omitempty"`
	// Restarts is the number of automatic restarts of any kind since the instance was last started on request.
	// LastRestart describes the last of them.
	Restarts    int                `json:"restarts,omitempty"`
	LastRestart *lifecycle.Restart `json:"lastRestart,omitempty"`
	// Draining lists the importers for which the stop of the instance is waiting. Its exports are already withdrawn.
	Draining []string `json:"draining,omitempty"`
	// CopyOf is the root instance that this one is a copy of.
	CopyOf string `json:"copyOf,omitempty"`
	// Surge is set for a machine that a rollout has added for its own duration.
	Surge bool `json:"surge,omitempty"`
	// Age is set while a rollout with an order changes its component.
	Age rollout.Age `json:"age,omitempty"`
	// Weight replaces its exported weight during the stages of a rollout; nil for none.
	Weight *int `json:"weight,omitempty"`
	// For lists the types that may import from it; nil for all.
	For []string `json:"for,omitempty"`
	// Protocol is the message.Protocol of a machine's agent.
	Protocol int `json:"protocol,omitempty"`
	// Unknown is set until this manager process has heard from the agent of the instance's machine. State is then the
	// stored state.
	Unknown bool `json:"unknown,omitempty"`
	// SetupFailed is set for a machine in PROBLEM that lacks a volume or an address. A request to start it tries again.
	SetupFailed bool `json:"setupFailed,omitempty"`
	// Unreachable is set when the agent of its machine is unreachable. State is then the last known one.
	Unreachable *Unreachable `json:"unreachable,omitempty"`
	// UsesUnreachable lists the unreachable instances that it imports from.
	UsesUnreachable []string `json:"usesUnreachable,omitempty"`
}

// UpdateFailed reports whether the instance is running, but could not apply the last change of its imports.
func (s Status) UpdateFailed() bool {
	return s.State == lifecycle.DeployedStarted && s.Failure != nil && s.Failure.Operation == lifecycle.Update.String()
}

// RestartCount returns the number of automatic restarts. Older managers only count crashes.
func (s Status) RestartCount() int { return max(s.Restarts, s.Crashes) }

// Unreachable describes a machine whose agent has stopped sending heartbeats. The software on the machine may still be
// running.
type Unreachable struct {
	Machine   string // the path of the machine
	Since     time.Time
	Why       string // "its agent missed 3 heartbeats"
	Withdrawn bool   // the exports of the instance were withdrawn from importers
	Restarts  bool   `json:",omitempty"` // an engine restarts the machine; see manager.Config
	// CannotStart says why the machine does not start again, if it has stopped and its target knows the reason.
	CannotStart i18n.Text `json:",omitempty"`
}

// Returning is how long an agent may need to reconnect after the broker was unavailable. Its retries are up to 36 s
// apart.
const Returning = 40 * time.Second

// Summary describes an application as a whole.
type Summary struct {
	Name, Description string
	Template          operation.TemplateID
	ExportsPrefix     string
	Exports           []model.Export      // what other applications see under that prefix; must not be changed
	Bindings          map[string][]string // external prefix to applications; must not be changed
}
