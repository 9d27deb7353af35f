package api

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/operation"
)

// PathQuery selects an instance.
type PathQuery struct {
	Path string `json:"path"` // the path of the instance, such as /vm/server
}

// ResultQuery selects a run of a command.
type ResultQuery struct {
	Operation string `json:"operation"`     // the id of the run, as in its records of the history
	Now       bool   `json:"now,omitempty"` // do not wait
}

// Application is one application of a deployment.
type Application struct {
	Name   string `json:"name"`
	Source string `json:"source"` // the application's folder on the manager's host
}

// JoinRequest names an application to add to a deployment. Exactly one of its fields must be set.
type JoinRequest struct {
	Source string `json:"source,omitempty"` // the absolute path of its folder on the host; requires the admin role
	Files  string `json:"files,omitempty"`  // the digest of its files, see /v1/files
}

// BrokerRequest names a broker.
type BrokerRequest struct {
	Broker string `json:"broker"` // the broker, as for roboconf up --broker
}

// FaultRequest names a fault.
type FaultRequest struct {
	Fault string `json:"fault"` // a line of docs/reference/operations.md
}

// OperationRequest describes an operation. Exactly one of its fields must be set.
type OperationRequest struct {
	Operation string     `json:"operation,omitempty"` // a line of docs/reference/operations.md
	Add       *Addition  `json:"add,omitempty"`
	Execute   *Execution `json:"execute,omitempty"`
}

// Addition adds an instance with its values and its children.
type Addition struct {
	Parent   string          `json:"parent,omitempty"` // the path of the parent; "" for a root instance
	Instance *model.Instance `json:"instance"`
}

// Execution runs a command of the application.
type Execution struct {
	Command string            `json:"command"`
	By      string            `json:"by,omitempty"`    // the user, for the history
	Given   map[string]string `json:"given,omitempty"` // the values of the command's variables
}

// RequestFor returns the request for an operation. It uses the text form if that can express the whole operation.
func RequestFor(op operation.Op) (OperationRequest, error) {
	if bind, ok := op.(operation.Bind); ok && len(bind.Apps) == 0 {
		op = operation.Bind{Prefix: bind.Prefix}
	}

	words := operation.Words(op)
	same, err := operation.Read(words)
	if err == nil && reflect.DeepEqual(same, op) {
		return OperationRequest{Operation: words}, nil
	}

	switch op := op.(type) {
	case operation.Add:
		return OperationRequest{Add: &Addition{op.Parent, op.Instance}}, nil
	case operation.RunCommand:
		return OperationRequest{Execute: new(Execution(op))}, nil
	}

	return OperationRequest{}, cmp.Or(err, i18n.Errorf("%s: the API has no request for this operation", words))
}

// Op is the inverse of RequestFor.
func (q OperationRequest) Op() (operation.Op, error) {
	switch {
	case q.Add == nil && q.Execute == nil:
		return operation.Read(q.Operation)
	case q.Operation != "" || (q.Add != nil && q.Execute != nil):
		return nil, i18n.Errorf("give only one of operation, add and execute")
	case q.Execute != nil:
		return operation.RunCommand(*q.Execute), nil
	case hasNilInstance(q.Add.Instance):
		return nil, i18n.Errorf("add: an instance is missing")
	}

	return operation.Add{Parent: q.Add.Parent, Instance: q.Add.Instance}, nil
}

// hasNilInstance reports whether an instance or any of its descendants is nil.
func hasNilInstance(i *model.Instance) bool {
	return i == nil || slices.ContainsFunc(i.Children, hasNilInstance)
}

// Choices are the options that the first deployment of an application fixes. A later request with different choices is
// refused.
type Choices struct {
	// Domain is the deployment that the application joins or creates. If it is "", the application gets its own
	// deployment.
	Domain   string      `json:"domain,omitempty"`
	Machines MachineKind `json:"machines,omitempty"` // the kind of machines, such as containers; not for an environment
	Recipes  string      `json:"recipes,omitempty"`  // how recipes are executed: run or pretend
}

// ManagerRequest describes the manager that a client needs. A running manager is replaced if it is an older version, or
// if its targets differ from the environment's files. In an environment, replacing it requires the digest of the plan.
type ManagerRequest struct {
	Choices
	Approval
	Restart   bool `json:"restart,omitempty"`   // the approved plan was made with restart
	AtOnce    bool `json:"atOnce,omitempty"`    // the approved plan was made with atOnce
	FreePorts bool `json:"freePorts,omitempty"` // the approved plan was made with freePorts
	// Back is set if the approved plan rolls back to the last good version. It requires Known.
	Back      bool          `json:"back,omitempty"`
	Release   int           `json:"release,omitempty"`   // with back: the plan rolls back to this release instead
	Keep      bool          `json:"keep,omitempty"`      // an existing deployment keeps its manager and its targets
	Known     bool          `json:"known,omitempty"`     // the application is deployed; its files are not read
	Attached  bool          `json:"attached,omitempty"`  // a new manager runs in the gateway, and stops with it
	Broker    string        `json:"broker,omitempty"`    // the broker, as for roboconf up --broker
	Beat      time.Duration `json:"beat,omitempty"`      // nanoseconds between two heartbeats of an agent
	Grace     time.Duration `json:"grace,omitempty"`     // as for roboconf up --grace, in nanoseconds
	Reports   string        `json:"reports,omitempty"`   // the folder with templates of reports
	ReportsTo string        `json:"reportsTo,omitempty"` // the folder for the reports
}

// ManagerPart is a part of the response to a ManagerRequest. Only one of its fields is set.
type ManagerPart struct {
	Text    i18n.Text `json:"text,omitempty"`    // a text about the progress
	Started bool      `json:"started,omitempty"` // a manager was started for this request
}

// RemovalRequest says how an application is removed.
type RemovalRequest struct {
	Lost    []string `json:"lost,omitempty"`    // hosts that are given up if they do not answer
	Volumes bool     `json:"volumes,omitempty"` // also remove the volumes of the application's machines
	Images  bool     `json:"images,omitempty"`  // also remove the images that were sent to a single server
}

// RemovalPart is a part of the response to a RemovalRequest. Only one of its fields is set.
type RemovalPart struct {
	Text    i18n.Text `json:"text,omitempty"`    // a text about the progress
	Removed *Removal  `json:"removed,omitempty"` // what was removed, in the last value
}

// Removal describes an application that was removed.
type Removal struct {
	Application
	Environment string      `json:"environment,omitempty"`
	Unclean     []i18n.Text `json:"unclean,omitempty"` // the recipes that failed or were killed
	KeptVolumes
}

// KeptVolumes says which volumes remain after a removal.
type KeptVolumes struct {
	Volumes        int       `json:"volumes,omitempty"`        // how many volumes are kept
	CloudVolumes   []Volume  `json:"cloudVolumes,omitempty"`   // the kept volumes that a cloud charges for
	HostVolumes    []Volume  `json:"hostVolumes,omitempty"`    // the kept volumes that are folders on SSH hosts
	VolumesUnknown i18n.Text `json:"volumesUnknown,omitempty"` // why the kept cloud volumes are unknown
}
