// Package weak finds the weak points of an application by simulating the loss of each of its parts.
//
// A visitor is a simulated HTTP client that keeps sending requests during a loss. A weak point is a part whose loss
// makes requests fail, leaves a service stopped, or destroys data.
package weak

import (
	"slices"
	"time"
)

// Report holds the results of all simulations.
type Report struct {
	Application string     `json:"application"`
	Environment string     `json:"environment,omitempty"` // "" for the lab
	Entries     []string   `json:"entries"`               // the services that visitors call
	Losses      []Loss     `json:"losses"`                // weak points first
	Capacities  []Capacity `json:"capacities,omitempty"`
	Observing   []string   `json:"observing,omitempty"` // the rules that are not accepted
	Backup      *Backup    `json:"backup,omitempty"`
	Guesses     []Guess    `json:"guesses,omitempty"` // the assumptions behind all losses

	// Analyze leaves the following fields for its caller to fill in.
	Fixes  []Fix   `json:"fixes,omitempty"`
	Prices []Price `json:"prices,omitempty"`
}

// Kind is the kind of part that is lost.
type Kind string

// The kinds of losses.
const (
	Process Kind = "process"
	Machine Kind = "machine" // the machine stops, and only a rule or a cluster brings it back
	Server  Kind = "server"  // the single host of all machines and of the manager, with its disk
	Host    Kind = "host"    // a computer on which some of the machines run, with its disk
)

// IsShared reports whether the part carries several machines, so that its loss is not that of one service.
func (k Kind) IsShared() bool { return k == Server || k == Host }

// Loss is the failure of one part of an application, together with its consequences.
type Loss struct {
	Kind     Kind     `json:"kind"`
	Path     string   `json:"path,omitempty"`
	Alike    []string `json:"alike,omitempty"` // the paths of equal replicas, whose loss has the same result
	Name     string   `json:"name,omitempty"`  // the name that users see
	Services []string `json:"services"`        // the services that it affects directly
	// Machines are the paths of the machines on a Host.
	Machines []string `json:"machines,omitempty"`
	// Volumes is set if the Host is the node of a cluster to which these shared volumes tie its machines.
	Volumes []string `json:"volumes,omitempty"`
	// Role is set if the part is a member of a cluster with a primary, or its machine.
	Role Role `json:"role,omitempty"`
	// Clusters are the services that have several members, and lose all of them.
	Clusters []string `json:"clusters,omitempty"`
	// Unwatched means that a script has started the process. No agent notices when it exits, and no fault can kill it.
	Unwatched bool `json:"unwatched,omitempty"`
	Outcome
	// OnceAccepted is the outcome with all rules accepted, if that is better.
	OnceAccepted *Outcome `json:"onceAccepted,omitempty"`
	Data         []Data   `json:"data,omitempty"`
	Guesses      []Guess  `json:"guesses,omitempty"`
	Advice       Advice   `json:"advice,omitempty"` // what a user can do if there is no fix
}

// Impact is what visitors notice of a loss.
type Impact string

// The impacts.
const (
	NoVisitors Impact = "no-visitors" // the application has no port
	Unnoticed  Impact = "unnoticed"
	Unknown    Impact = "unknown" // the service may accept requests, but no known call leads to it
	Partial    Impact = "partial" // some requests fail
	Down       Impact = "down"
)

// Outcome is the result of simulating a loss.
type Outcome struct {
	Visitors  Impact   `json:"visitors"`
	Seconds   float64  `json:"seconds,omitempty"`   // how long requests fail, counted from the fault
	Lasting   bool     `json:"lasting,omitempty"`   // requests keep failing until a user intervenes
	Rerouted  bool     `json:"rerouted,omitempty"`  // a load balancer has sent requests to another replica
	Stopped   []string `json:"stopped,omitempty"`   // the services without a running replica until a user intervenes
	Split     bool     `json:"split,omitempty"`     // consumers switch to a server that has different data
	FailsOver bool     `json:"failsOver,omitempty"` // a standby has become the primary
}

// Noticed reports whether requests fail.
func (o Outcome) Noticed() bool { return o.Visitors == Partial || o.Visitors == Down }

// NeedsHelp reports whether the application fails to recover without a user.
func (o Outcome) NeedsHelp() bool { return o.Lasting || o.Stopped != nil }

// harmLevel rates an outcome from 0 for harmless to 3 for a lasting failure or split data.
func (o Outcome) harmLevel() int {
	switch {
	case o.Lasting || o.Split:
		return 3
	case o.Noticed():
		return 2
	case o.Stopped != nil:
		return 1
	}

	return 0
}

// Fate says what happens to data in a loss.
type Fate string

// The fates.
const (
	Kept        Fate = "kept" // on the disk, or on a volume
	Replicated  Fate = "replicated"
	SinceSave   Fate = "since-save"   // what the server had only in memory is lost
	SinceBackup Fate = "since-backup" // the changes since the last backup are lost
	Lost        Fate = "lost"

	OnMembers        Fate = "on-members"        // the other members of its cluster have them
	SinceReplication Fate = "since-replication" // the writes that had not reached a standby are lost
)

// Data is what a loss does to the data of a service.
type Data struct {
	Service string  `json:"service"`
	Fate    Fate    `json:"fate"`
	Guessed bool    `json:"guessed,omitempty"` // no volume confirms that it has data, or Unsaved is a guess
	Unsaved Unsaved `json:"unsaved,omitempty"` // only set with SinceSave
}

// Backup describes the backups of one server.
type Backup struct {
	Hours float64   `json:"hours"`         // the longest time between two backups
	Last  time.Time `json:"last,omitzero"` // the time of the last good backup, if a deployment was asked
}

// Loses reports whether the data of any service have the fate f.
func (l Loss) Loses(f Fate) bool {
	return slices.ContainsFunc(l.Data, func(d Data) bool { return d.Fate == f })
}

// Weak reports whether a loss is a weak point.
func (l Loss) Weak() bool { return l.harmLevel() > 0 || l.Loses(Lost) || l.LosesRecentWrites() }

// LosesRecentWrites reports whether a server loses writes that it has acknowledged, but keeps its older data.
func (l Loss) LosesRecentWrites() bool { return l.Loses(SinceSave) || l.Loses(SinceReplication) }

// Severe reports whether a loss makes requests fail until a user intervenes, splits data, or destroys data.
func (l Loss) Severe() bool { return l.Lasting || l.Split || l.Loses(Lost) }

// Same reports whether two losses concern the same part.
func (l Loss) Same(other Loss) bool {
	return l.Kind == other.Kind && l.Path == other.Path && (l.Kind != Host || l.Name == other.Name)
}

// Better reports whether a loss does less harm than another one, now or once the rules are accepted.
func (l Loss) Better(than Loss) bool {
	return l.harmLevel() < than.harmLevel() ||
		(l.OnceAccepted != nil && than.OnceAccepted == nil && l.harmLevel() == than.harmLevel()) ||
		l.savesDataOf(than)
}

// savesDataOf reports whether l preserves some data that other destroys.
func (l Loss) savesDataOf(other Loss) bool {
	return slices.ContainsFunc(other.Data, func(d Data) bool {
		stillLost := func(now Data) bool { return now.Service == d.Service && now.Fate == Lost }
		return d.Fate == Lost && !slices.ContainsFunc(l.Data, stillLost)
	})
}

// Weak returns the number of weak points.
func (r *Report) Weak() (count int) {
	for _, l := range r.Losses {
		if l.Weak() {
			count++
		}
	}
	return count
}

// Guess is an assumption that the files do not confirm.
type Guess string

// The guesses.
const (
	GuessDurations Guess = "durations" // there is no profile
	GuessEntry     Guess = "entry"     // no port is published
	GuessNeeded    Guess = "needed"    // each request needs what is imported
	GuessUnneeded  Guess = "unneeded"  // no request needs what is not imported
	GuessHost      Guess = "host"      // each request needs the hosts that a service names
	GuessCallers   Guess = "callers"   // see Unknown
	GuessData      Guess = "data"      // see Data.Guessed
	GuessUnsaved   Guess = "unsaved"   // settings outside of the model do not make a server save each write
	GuessStateless Guess = "stateless" // the other services have no data
	GuessReplicas  Guess = "replicas"  // copies that know each other have the same data
	GuessPlacement Guess = "placement" // machines get their hosts as in a first deployment
)

// Capacity describes the highest load at which a scale rule can keep its quantity at the target.
type Capacity struct {
	Rule      string  `json:"rule"`
	Component string  `json:"component"`
	Quantity  string  `json:"quantity"`
	Target    float64 `json:"target"` // the target for each replica
	Declared  int     `json:"declared"`
	Max       int     `json:"max"`
	Reached   int     `json:"reached"` // the number of replicas that ran under overload
	Seconds   float64 `json:"seconds"` // the time until that number was reached
	Load      float64 `json:"load"`
	Guessed   bool    `json:"guessed,omitempty"` // it was not simulated
}

// Price is what the declared machines cost in an environment.
type Price struct {
	Environment string  `json:"environment"`
	Month       float64 `json:"month"`
	Most        float64 `json:"most"`               // the monthly price with each scale rule at its highest load
	Currency    string  `json:"currency,omitempty"` // "" if no price is stored
	Date        string  `json:"date,omitempty"`
	Unknown     int     `json:"unknown,omitempty"` // the number of parts without a price

	// Cloud and Size are only set for an estimate, which has no environment. It counts each machine with that size.
	Cloud string `json:"cloud,omitempty"`
	Size  string `json:"size,omitempty"`
}

// Remedy is the kind of a fix.
type Remedy string

// The remedies.
const (
	AddCopy     Remedy = "copy"
	AddRestart  Remedy = "restart"
	AddVolume   Remedy = "volume"
	AddRepair   Remedy = "repair"
	AddBackup   Remedy = "backup"
	AddFailover Remedy = "failover"
)

// Fix is a change of the files that has helped in a simulation.
type Fix struct {
	Name     string `json:"name"` // such as copy:web
	Remedy   Remedy `json:"remedy"`
	Service  string `json:"service,omitempty"`
	Machines int    `json:"machines,omitempty"` // how many it adds
	// the losses that it improves
	Gains []Gain `json:"gains"`
	Adds  []Loss `json:"adds,omitempty"` // the weak points that it introduces, such as a new load balancer
	// Suspect is the file or the image which suggests that a service has data outside of any volume.
	Suspect string `json:"suspect,omitempty"`
	// Inner is set if the new replica shares the calls of other services, rather than the requests of users.
	Inner bool `json:"inner,omitempty"`
}

// Risky reports whether a fix may lose or hide data once it is deployed.
func (f Fix) Risky() bool { return f.Remedy == AddVolume || f.Suspect != "" }

// Gain compares the result of a loss without and with a fix.
type Gain struct {
	Before Loss `json:"before"`
	After  Loss `json:"after"`
}

// FixOf returns the first fix that helps against a loss, or nil if there is none.
func (r *Report) FixOf(l Loss) *Fix {
	for k, f := range r.Fixes {
		for _, g := range f.Gains {
			if g.Before.Same(l) {
				return &r.Fixes[k]
			}
		}
	}

	return nil
}
