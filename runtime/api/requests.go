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
	Source string `json:"source"` // its folder on the host of the manager
}

// JoinRequest names an application that joins a deployment: one of its fields.
type JoinRequest struct {
	Source string `json:"source,omitempty"` // the absolute path of its folder on the host; it needs the role admin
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

// OperationRequest names an operation: one of its fields.
type OperationRequest struct {
	Operation string     `json:"operation,omitempty"` // a line of docs/reference/operations.md
	Add       *Addition  `json:"add,omitempty"`
	Execute   *Execution `json:"execute,omitempty"`
}

// Addition adds an instance with its values and its children.
type Addition struct {
	Parent   string          `json:"parent,omitempty"` // its path; "" for a root instance
	Instance *model.Instance `json:"instance"`
}

// Execution runs a command of the application.
type Execution struct {
	Command string            `json:"command"`
	By      string            `json:"by,omitempty"`    // the user, for the history
	Given   map[string]string `json:"given,omitempty"` // the values of its variables
}

// RequestFor describes an operation, as text if that says all of it.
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
	case hasNull(q.Add.Instance):
		return nil, i18n.Errorf("add: an instance is missing")
	}

	return operation.Add{Parent: q.Add.Parent, Instance: q.Add.Instance}, nil
}

func hasNull(i *model.Instance) bool { return i == nil || slices.ContainsFunc(i.Children, hasNull) }

// Choices are made by the first deployment of an application. A later request with others is refused.
type Choices struct {
	Domain   string      `json:"domain,omitempty"`   // the deployment that it joins or begins; "" for its own one
	Machines MachineKind `json:"machines,omitempty"` // the kind of machines, such as containers; not for an environment
	Recipes  string      `json:"recipes,omitempty"`  // how recipes are executed: run or pretend
}

// ManagerRequest describes the manager that a client needs. One that is an older program, or has other targets than the
// files of its environment, is replaced. In an environment, that needs the digest of its plan.
type ManagerRequest struct {
	Choices
	Approval
	Restart   bool          `json:"restart,omitempty"`   // the approved plan was made with restart
	AtOnce    bool          `json:"atOnce,omitempty"`    // the approved plan was made with atOnce
	FreePorts bool          `json:"freePorts,omitempty"` // the approved plan was made with freePorts
	Back      bool          `json:"back,omitempty"`      // the approved plan returns to the last good version; it needs known
	Release   int           `json:"release,omitempty"`   // with back: it returns to this release instead
	Keep      bool          `json:"keep,omitempty"`      // a deployment keeps its manager and its targets
	Known     bool          `json:"known,omitempty"`     // it is deployed; its files are not read
	Attached  bool          `json:"attached,omitempty"`  // a new manager runs in the gateway, and ends with it
	Broker    string        `json:"broker,omitempty"`    // the broker, as for roboconf up --broker
	Beat      time.Duration `json:"beat,omitempty"`      // nanoseconds between two heartbeats of an agent
	Grace     time.Duration `json:"grace,omitempty"`     // as for roboconf up --grace, in nanoseconds
	Reports   string        `json:"reports,omitempty"`   // the folder with templates of reports
	ReportsTo string        `json:"reportsTo,omitempty"` // the folder for the reports
}

// ManagerPart is a part of the response to a ManagerRequest: one of its fields.
type ManagerPart struct {
	Text    i18n.Text `json:"text,omitempty"`    // a text about the progress
	Started bool      `json:"started,omitempty"` // a manager was started for this request
}

// RemovalRequest says how an application is removed.
type RemovalRequest struct {
	Lost    []string `json:"lost,omitempty"`    // hosts that are given up if they do not answer
	Volumes bool     `json:"volumes,omitempty"` // remove the volumes of its machines too
	Images  bool     `json:"images,omitempty"`  // remove the images that were sent to its one server too
}

// RemovalPart is a part of the response to a RemovalRequest: one of its fields.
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

// KeptVolumes says which volumes stay after a removal.
type KeptVolumes struct {
	Volumes        int       `json:"volumes,omitempty"`        // how many volumes are kept
	CloudVolumes   []Volume  `json:"cloudVolumes,omitempty"`   // those of them that a cloud charges for
	HostVolumes    []Volume  `json:"hostVolumes,omitempty"`    // those of them that are folders of SSH hosts
	VolumesUnknown i18n.Text `json:"volumesUnknown,omitempty"` // why it is not known which volumes a cloud keeps
}
