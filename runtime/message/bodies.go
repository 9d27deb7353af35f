package message

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Import is the data received from one exporter under one prefix (LC-54).
type Import struct {
	Prefix, App, Path string
	Vars              []model.Variable // sorted by full name; Name and Value only
}

// File describes a file of a recipe (MS-65).
type File struct {
	Name   string // relative, slash separated
	SHA256 string
	Size   int64
	Mode   string // permissions such as "0644", ModeLink or ModePack
	Data   []byte // content of a small file, else nil
}

// Ancestor is an instance above the scoped instance.
type Ancestor struct {
	Path, Component string
	Address         string // the address of a machine, if known
	Exports         []model.Variable
}

// Messages from the manager to an agent.
type (
	// ModelSet sends an agent its part of the model (LC-101).
	ModelSet struct {
		Revision        int
		Gen             int // generation of the machine
		Graph           *model.Graph
		Ancestors       []Ancestor      // root first
		Root            *model.Instance // the scoped instance with its descendants
		ExternalExports []model.Export  // sorted by variable
		ExternalPrefix  string          // prefix of these variables for other applications
		Bindings        []Binding       // sorted by prefix
		Scripts         []File
		// KeepValues makes started instances keep their values until they stop (LC-63). Older managers, which restart
		// nothing, do not set it, so that the journal of an older agent is replayed as it was written.
		KeepValues bool
		// KeepVersions makes all deployed instances keep their values, imports and policy until they are upgraded, even
		// while they are not started. Instances that are or become services always behave this way.
		KeepVersions bool
		// Coordinated enables the features of SyncProtocol, such as restarting services one at a time. Only agents that
		// support that protocol get it, so that the journal of an older agent is replayed as it was written.
		Coordinated bool
	}
	// Binding lists the applications that an external prefix can be imported from.
	Binding struct {
		Prefix string
		Apps   []string // sorted
	}
	// InstanceAdd adds an instance with its children. Revision is the revision of the model after the change.
	InstanceAdd struct {
		Parent   string
		Node     *model.Instance
		Revision int
	}
	// InstanceRemove removes an instance. Revision is the revision of the model after the change.
	InstanceRemove struct {
		Path     string
		Revision int
	}
	// InstanceRequest asks an agent to bring an instance into a state (LC-10).
	InstanceRequest struct {
		Path    string
		Status  lifecycle.State
		Files   []File
		DryRun  bool
		Timeout time.Duration // the time limit of each recipe; 0 for the default
		// Version identifies Files together with the latest model. An instance that this request deploys gets this
		// version.
		Version InstanceVersion
		// Upgrade brings a deployed instance to Version before it is started, without emptying its directory. It stops
		// nothing, so a running instance is only upgraded by Copy or Reload. From is the version that the manager
		// assumes, and is used if the agent does not know the version of the instance.
		Upgrade bool
		From    InstanceVersion
		// KeepExports marks the stop of a job that is about to run again. The job's exports stay published until that
		// run has succeeded, or until another stop (LC-174).
		KeepExports bool
		// Skip marks a job as started without running it, because it has succeeded before (LC-177).
		Skip bool
	}
	// InstanceDrain withdraws the exports of an instance and of its descendants, which all keep running. The exports
	// are published again by Undo, or by the next start after a stop. The agent sends a RequestResult after the
	// withdrawals.
	InstanceDrain struct {
		Path string
		Undo bool
	}
	// InstanceWeight makes an instance publish Weight as the value of each export with the local name "weight", until a
	// message with Reset arrives. A started instance publishes its exports again before the RequestResult (LC-161).
	InstanceWeight struct {
		Path   string
		Weight int // from 0 to MaxWeight
		Reset  bool
	}
	// ProbeQuery asks what the checks of an instance have measured for an event within the given period. The outcome of
	// the RequestResult is Done if the event's condition is false, Failed if it is true, and Rejected if there is no
	// value (LC-162).
	ProbeQuery struct {
		Path, Event string
		Within      time.Duration
	}
	// OperationCancel removes a queued request, or kills the recipe of the request that is running (LC-132).
	OperationCancel struct{ Request string }
	// InstancesSend requests one InstanceChanged for each instance.
	InstancesSend struct{}
	// ExportsResync requests the exports of every started instance (LC-107).
	// With Imports, the agent also drops the imports that no exporter confirms.
	ExportsResync struct{ Imports bool }
	// BindingChange replaces the applications bound to an external prefix (MS-31).
	BindingChange struct {
		Prefix string
		Apps   []string // sorted
	}
	// Ping checks that an agent answers.
	Ping struct{ Text, Nonce string }
	// AgentReset makes an agent undeploy all instances and delete its state (LC-106). If Epoch is set, only the agent
	// process with that epoch obeys. If Replaced is set, the agent only stops the instances, because another agent has
	// taken over its machine.
	AgentReset struct {
		Reason, Epoch string
		Replaced      bool
	}
)

// MaxWeight is the largest weight of an instance, because the load balancers of the catalogue accept no higher value.
const MaxWeight = 100

// Messages from an agent to the manager.
type (
	// AgentHeartbeat reports that an agent is alive (LC-91).
	AgentHeartbeat struct {
		Address       string
		ModelRequired bool
		ModelRevision int
		ModelDigest   string
		BootID        string
		Version       string
		Protocol      int // see Protocol
		Queue         int
		Busy          *Busy
	}
	// Busy describes the running recipe.
	Busy struct {
		Path      string
		Operation lifecycle.Operation
		Since     time.Time
	}
	// AgentGoodbye is the last message of an agent (LC-105).
	AgentGoodbye struct{ Reason string }
	// InstanceChanged contains the complete status of an instance.
	InstanceChanged struct {
		Path     string
		Status   lifecycle.State
		Imports  []Import // sorted by prefix, then in order of arrival
		Problem  *lifecycle.Failure
		StateSeq uint64
		Why      Why
		// the digest of the Values that the instance was started with, if the model has different ones (LC-63)
		Outdated string
		Version  InstanceVersion
		Crashes  int // the number of unexpected exits of its service since the last start request
		// NeedsRestart means that the instance's process is running with outdated imports, and is waiting for an
		// InstanceRestart.
		NeedsRestart bool
	}
	// InstanceRemoved confirms a removal.
	InstanceRemoved struct{ Path string }
	// RequestResult reports the result of a request (LC-13).
	RequestResult struct {
		Request     string // ID of the message
		Path        string
		Outcome     Outcome
		Reason      string
		ExitCode    int
		Took        time.Duration
		Text        i18n.Text // see SetReason
		Interrupted bool      // the request failed because the agent exited while handling it
	}
	// RecipeOutput contains output of a recipe.
	RecipeOutput struct {
		Request, Path string
		Run           string // distinguishes several runs of one recipe; "" from older agents
		Operation     lifecycle.Operation
		Stream        string // "out" or "err"
		Offset        int64
		Text          string
		Truncated     bool
		Probe         bool // the text is about a probe of a started instance, and was not printed by a recipe
		Service       bool // the process of a service printed the text
	}
	// Pong answers a Ping. Busy is set if a recipe is running.
	Pong struct {
		Text, Nonce string
		Busy        *Busy
	}
)

// SetReason stores the reason both in English and as a translatable text.
func (r *RequestResult) SetReason(reason i18n.Text) { r.Reason, r.Text = i18n.Split(reason) }

// Words returns the reason as a translatable text.
func (r RequestResult) Words() i18n.Text { return i18n.Merge(r.Reason, r.Text) }

// Messages between agents.
type (
	// ImportAdd publishes the variables of one prefix of one instance.
	ImportAdd struct {
		App, Prefix, Path string
		Vars              []model.Variable // sorted by full name; Name and Value only
		Gen               int
		Seq               uint64
		For               []string // the types that may import it, sorted; nil for all (MOD-117)
	}
	// ImportRemove withdraws the variables that an ImportAdd published. Final closes the whole generation, so that
	// later messages of that generation are ignored.
	ImportRemove struct {
		App, Prefix, Path string
		Gen               int
		Seq               uint64
		Origin            string // FromAgent or FromManager
		Final             bool
	}
	// ImportRequest asks the exporters of a prefix to publish their variables again.
	ImportRequest struct{ App, Prefix string }
)

// These are the values of AgentGoodbye.Reason (LC-105).
const (
	Shutdown = "shutdown"
	Released = "released"
	Ended    = "ended" // the machine shuts down with the agent, which has stopped its instances
)

// Outcome is the result of a request.
type Outcome string

// The outcomes.
const (
	Done      Outcome = "done"
	Noop      Outcome = "noop"
	Rejected  Outcome = "rejected"
	Failed    Outcome = "failed"
	Cancelled Outcome = "cancelled"
)

// Type returns the name of the message type on the wire. The methods below do the same for the other bodies.
func (*ModelSet) Type() string        { return "model.set" }
func (*InstanceAdd) Type() string     { return "instance.add" }
func (*InstanceRemove) Type() string  { return "instance.remove" }
func (*InstanceRequest) Type() string { return "instance.request" }
func (*InstanceDrain) Type() string   { return "instance.drain" }
func (*InstanceWeight) Type() string  { return "instance.weight" }
func (*ProbeQuery) Type() string      { return "probe.query" }
func (*OperationCancel) Type() string { return "operation.cancel" }
func (*InstancesSend) Type() string   { return "instances.send" }
func (*ExportsResync) Type() string   { return "exports.resync" }
func (*BindingChange) Type() string   { return "binding.change" }
func (*Ping) Type() string            { return "ping" }
func (*AgentReset) Type() string      { return "agent.reset" }
func (*AgentHeartbeat) Type() string  { return "agent.heartbeat" }
func (*AgentGoodbye) Type() string    { return "agent.goodbye" }
func (*InstanceChanged) Type() string { return "instance.changed" }
func (*InstanceRemoved) Type() string { return "instance.removed" }
func (*RequestResult) Type() string   { return "request.result" }
func (*RecipeOutput) Type() string    { return "recipe.output" }
func (*Pong) Type() string            { return "pong" }
func (*ImportRemove) Type() string    { return "import.remove" }
func (*ImportRequest) Type() string   { return "import.request" }

// importAddFor is the message type of an ImportAdd that has For. Agents that do not know that field ignore the whole
// message, so they never import what is meant for other consumers.
const importAddFor = "import.add-for"

// Type returns "import.add", or "import.add-for" if only some types may import the variables.
func (b *ImportAdd) Type() string {
	if b != nil && len(b.For) > 0 {
		return importAddFor
	}
	return "import.add"
}
