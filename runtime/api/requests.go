package api

import (
	"fmt"
	"reflect"
	"time"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/manager/operation"
)

// EventQuery selects events.
type EventQuery struct {
	Since uint64 `json:"since,omitempty"` // revision of the last event that is known; 0 for those from now on
	Each  bool   `json:"each,omitempty"`  // do not merge changes of an instance that follow at once
}

// PathQuery selects an instance.
type PathQuery struct {
	Path string `json:"path"`
}

// ResultQuery selects a run of a command.
type ResultQuery struct {
	Operation string `json:"operation"`     // its id, as in its records of the history
	Now       bool   `json:"now,omitempty"` // do not wait
}

// Application is one application of a deployment.
type Application struct {
	Name   string `json:"name"`
	Source string `json:"source"` // its folder on the host of the manager
}

// JoinRequest names an application that joins a deployment.
type JoinRequest struct {
	Source string `json:"source"` // the absolute path of its folder
}

// BrokerRequest names a broker.
type BrokerRequest struct {
	Broker string `json:"broker"` // as for roboconf up --broker
}

// FaultRequest names a fault.
type FaultRequest struct {
	Fault string `json:"fault"` // a line of docs/reference/operations.md
}

// OperationRequest names an operation.
type OperationRequest struct {
	Operation string `json:"operation,omitempty"` // a line of docs/reference/operations.md
	Encoded   []byte `json:"encoded,omitempty"`   // instead, for what has no words; its form belongs to one version
}

// RequestFor describes an operation as text, if that says all of it.
func RequestFor(op manager.Op) (OperationRequest, error) {
	words := operation.Words(op)
	if same, err := operation.Read(words); err == nil && reflect.DeepEqual(same, op) {
		return OperationRequest{Operation: words}, nil
	}
	text, err := manager.EncodeEvent(manager.Do{Op: op})
	return OperationRequest{Encoded: text}, err
}

// Op is the inverse of RequestFor.
func (q OperationRequest) Op() (manager.Op, error) {
	if q.Encoded == nil {
		return operation.Read(q.Operation)
	}
	event, err := manager.DecodeEvent(q.Encoded)
	if err != nil {
		return nil, err
	}
	do, is := event.(manager.Do)
	if !is {
		return nil, fmt.Errorf("%T is not an operation", event)
	}
	return do.Op, nil
}

// Choices are made by the first deployment of an application. A later request with others is refused.
type Choices struct {
	Domain   string      `json:"domain,omitempty"`   // the deployment that it joins or begins; "" for its own one
	Machines MachineKind `json:"machines,omitempty"` // containers or processes; an environment has those of its targets
	Recipes  string      `json:"recipes,omitempty"`  // run or pretend
}

// ManagerRequest describes the manager that a client needs. One that is an older program, or has other targets than the
// files of its environment, is replaced. In an environment that needs an Approval of its plan, see ErrRestart.
type ManagerRequest struct {
	Choices
	Approval
	Restart   bool          `json:"restart,omitempty"`   // of the approved plan, see PlanQuery
	Keep      bool          `json:"keep,omitempty"`      // a deployment keeps its manager and its targets
	Known     bool          `json:"known,omitempty"`     // it is deployed; its files are not read
	Attached  bool          `json:"attached,omitempty"`  // a new manager runs in the gateway, and ends with it
	Broker    string        `json:"broker,omitempty"`    // as for roboconf up --broker
	Beat      time.Duration `json:"beat,omitempty"`      // between two heartbeats of an agent, in nanoseconds
	Grace     time.Duration `json:"grace,omitempty"`     // as for roboconf up --grace, in nanoseconds
	Reports   string        `json:"reports,omitempty"`   // the folder with templates of reports
	ReportsTo string        `json:"reportsTo,omitempty"` // the folder for the reports
}

// ManagerPart is a part of the response to a ManagerRequest: one of its fields.
type ManagerPart struct {
	Text    string `json:"text,omitempty"`    // progress
	Started bool   `json:"started,omitempty"` // a manager was started for this request
}

// RemovalRequest says how an application is removed.
type RemovalRequest struct {
	Lost    []string `json:"lost,omitempty"`    // hosts that are given up if they do not answer
	Volumes bool     `json:"volumes,omitempty"` // remove the volumes of its containers too
}

// RemovalPart is a part of the response to a RemovalRequest: one of its fields.
type RemovalPart struct {
	Text    string   `json:"text,omitempty"` // progress
	Removed *Removal `json:"removed,omitempty"`
}

// Removal describes an application that was removed.
type Removal struct {
	Application
	Environment string   `json:"environment,omitempty"`
	Unclean     []string `json:"unclean,omitempty"` // the recipes that failed or were killed
	Volumes     int      `json:"volumes,omitempty"` // how many are kept
}
