package status

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Action describes what a history record is about, in a form that programs can evaluate.
type Action struct {
	Verb   Verb            `json:"verb"`             // such as request, add or remove
	Path   string          `json:"path,omitempty"`   // the path of the instance; empty for all instances
	Name   string          `json:"name,omitempty"`   // the new name, for rename
	State  lifecycle.State `json:"state,omitzero"`   // the requested state; omitted for NOT_DEPLOYED
	Reason i18n.Text       `json:"reason,omitempty"` // why a request is refused
}

// Verb is the kind of an Action.
type Verb string

// The verbs. The record of a change has VerbAdd, VerbRemove or none.
const (
	VerbRequest     Verb = "request"
	VerbStartAll    Verb = "start-all"
	VerbStopAll     Verb = "stop-all"
	VerbUndeployAll Verb = "undeploy-all"
	VerbAdd         Verb = "add"
	VerbRemove      Verb = "remove"
	VerbRename      Verb = "rename"
	VerbOther       Verb = "other"    // only the text describes it
	VerbInternal    Verb = "internal" // the text is the name of a type, such as SetRecipes
)
