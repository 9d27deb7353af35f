package operation

import (
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Op is an operation that a client asks the manager to perform.
type Op interface{ op() }

// The operations.
type (
	// Create makes an application from a template. It copies the instances, and the associations of the template if
	// LoadTemplate registered it (MG-20, TG-13). Recipes are the files of the template.
	Create struct {
		Template    *model.Application
		Description string // defaults to the description of the template
		Recipes     []Recipe
	}
	// Delete removes an application that has no deployed instances.
	Delete struct{}
	// Request requests a state of one instance (LC-2).
	Request struct {
		Path  string
		State lifecycle.State
	}
	// DeployAndStart requests DEPLOYED_STARTED for Path and everything below it, or for all instances when Path is ""
	// (LC-65).
	DeployAndStart struct{ Path string }
	// StopAll stops everything except machines. Importers stop before the instances that they import from.
	StopAll struct{ Path string }
	// UndeployAll undeploys the instance at Path, or every root instance, in the same order as StopAll. With Software,
	// the machines stay and only the software on them is undeployed. With Now, nothing is drained, and machines are
	// terminated without stopping their software, because it is already stopped or their agents are gone.
	UndeployAll struct {
		Path     string
		Software bool
		Now      bool
	}
	// Add inserts an instance with its children below Parent ("" for a root).
	Add struct {
		Parent   string
		Instance *model.Instance
		SurgeOf  string // for a temporary root, the path of the root that it copies and whose target it gets
	}
	// Remove deletes an instance. With Deferred, the deletion waits until the instance and its descendants are
	// undeployed.
	Remove struct {
		Path     string
		Deferred bool
	}
	// Rename changes the name of an instance whose machine is not deployed.
	Rename struct{ Path, Name string }
	// Replicate copies a root instance.
	Replicate struct{ Path, Name string }
	// Resync asks every agent to publish its exports again (LC-107).
	Resync struct{}
	// SetGraph replaces the graph of an application after its files changed. Started instances keep their values
	// until they stop (LC-63).
	SetGraph struct{ Graph *model.Graph }
	// Bind sets the applications from which an external prefix is imported. An empty list removes the binding (MS-31).
	Bind struct {
		Prefix string
		Apps   []string
	}
	// Cancel cancels what an earlier Do requested: waiting messages are dropped, a running recipe is killed (LC-132,
	// MG-62). Path, when not "", limits it to one instance.
	Cancel struct{ ID, Path string }
)

// These operations give instances new values (LC-63).
type (
	// SetValues replaces the values that an instance overrides. A started instance keeps its previous values until it
	// stops. Random ports that lose their value get a new one at the next SetGraph.
	SetValues struct {
		Path      string
		Overrides []model.Override
		// Data replaces the data of the instance too, if WithData is set.
		Data     map[string]string
		WithData bool
	}
	// Restart stops an instance and the software on it, children first, and then starts them again. It skips instances
	// that a user has stopped. Instances that keep their version until an upgrade are upgraded in between.
	// Status.Restarting is set until their agent has answered.
	Restart struct{ Path string }
	// Reload delivers changed templates and synced files to a started instance that keeps its version until an upgrade,
	// without stopping it.
	Reload struct{ Path string }
)

// Upgrade assigns an application to another version of its template (MG-16). It is the last step of a plan, after the
// types, recipes and instances have been changed to that version.
type Upgrade struct{ Template TemplateID }

// Recipe lists the files of one component by digest, without content (PL-10 to PL-14). The probe files of the
// component are among them, under their own names (PL-12).
type Recipe struct {
	Component string
	Files     []message.File
}

// More operations.
type (
	// SetRecipes replaces the recipe files of all components. Later requests refer to the new files, and changed files
	// are sent immediately (PL-13, MG-62).
	SetRecipes struct{ Recipes []Recipe }
	// Describe changes the description of an application (MG-21).
	Describe struct{ Description string }
	// Recheck asks the targets again whether the machines of an application run, or all machines when App is "". It
	// is used when a handler became available or the messaging changed (LC-112). Handler, when not "", limits it to
	// one handler.
	Recheck struct{ Handler string }
	// Ping asks the agent of a machine to answer, or all running agents if Path is empty. A Ponged notification
	// follows, which carries the id of the operation if Nonce is empty.
	Ping struct{ Path, Text, Nonce string }
	// SetLogLevel changes the log level of agents.
	SetLogLevel struct{ Path, Level, Logger string }
	// GatherLogs requests the logs of agents. Logged follows.
	GatherLogs struct {
		Path     string
		MaxBytes int64
		Since    time.Time
	}
)

func (Upgrade) op()        {}
func (Create) op()         {}
func (Delete) op()         {}
func (Request) op()        {}
func (DeployAndStart) op() {}
func (StopAll) op()        {}
func (UndeployAll) op()    {}
func (Add) op()            {}
func (Remove) op()         {}
func (Rename) op()         {}
func (Replicate) op()      {}
func (Resync) op()         {}
func (SetGraph) op()       {}
func (Bind) op()           {}
func (Cancel) op()         {}
func (SetValues) op()      {}
func (Restart) op()        {}
func (Reload) op()         {}
func (SetRecipes) op()     {}
func (Describe) op()       {}
func (Recheck) op()        {}
func (Ping) op()           {}
func (SetLogLevel) op()    {}
func (GatherLogs) op()     {}
