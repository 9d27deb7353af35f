// Package status holds the values that a manager shows to its clients.
package status

import (
	"time"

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
	Running    time.Time `json:"running,omitzero"`
	Dying      bool      `json:"dying,omitempty"`      // it is removed once nothing of it is deployed
	Job        bool      `json:"job,omitempty"`        // started means that its start recipe is done
	Restarting bool      `json:"restarting,omitempty"` // its agent has not answered a Restart yet
	// Requested is the state of the last request that its agent has not answered; nil for none. Only Statuses sets it.
	Requested *lifecycle.State `json:"requested,omitempty"`
	// Replay is when that request is sent, if its machine has lost its disk again and again.
	Replay time.Time `json:"replay,omitzero"`
	// Outdated is the digest of the values that it runs with, if the model has others (LC-63); see message.Values.
	Outdated string `json:"outdated,omitempty"`
	// Version is what a deployed instance runs, and Upgrade what it needs to have the version and the values of the
	// model.
	Version message.InstanceVersion `json:"version,omitzero"`
	Upgrade message.Upgrade         `json:"upgrade,omitempty"`
	// Service is set if the agent keeps a process running for it. Crashes counts how often that ended by itself.
	Service bool `json:"service,omitempty"`
	Crashes int  `json:"crashes,omitempty"`
	// Draining lists the importers that its stop waits for. Its exports are withdrawn.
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
	// Protocol is message.Protocol of the agent of a machine.
	Protocol int `json:"protocol,omitempty"`
	// Unknown is set until this process has heard the agent of its machine. State is then the stored one.
	Unknown bool `json:"unknown,omitempty"`
	// SetupFailed is set for a machine in PROBLEM that lacks a volume or an address. A request to start it tries again.
	SetupFailed bool `json:"setupFailed,omitempty"`
	// Unreachable is set when the agent of its machine is unreachable. State is then the last known one.
	Unreachable *Unreachable `json:"unreachable,omitempty"`
	// UsesUnreachable lists the unreachable instances that it imports from.
	UsesUnreachable []string `json:"usesUnreachable,omitempty"`
}

// UpdateFailed reports whether the instance runs, but could not apply the last change of its imports.
func (s Status) UpdateFailed() bool {
	return s.State == lifecycle.DeployedStarted && s.Failure != nil && s.Failure.Operation == lifecycle.Update.String()
}

// Unreachable says that the agent of a machine sends no heartbeats. The software on the machine may still run.
type Unreachable struct {
	Machine   string // path
	Since     time.Time
	Why       string // "its agent missed 3 heartbeats"
	Withdrawn bool   // the exports of the instance were withdrawn from importers
	Restarts  bool   `json:",omitempty"` // see Config
}

// Returning is how long an agent may need to reconnect after the broker was away. Its retries are up to 36 s apart.
const Returning = 40 * time.Second

// Summary describes an application as a whole.
type Summary struct {
	Name, Description string
	Template          operation.TemplateID
	ExportsPrefix     string
	Exports           []model.Export      // what other applications see under that prefix; must not be changed
	Bindings          map[string][]string // external prefix to applications; must not be changed
}
