package status

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Action is what a record of the history is about, for code that decides on it.
type Action struct {
	Verb   Verb            `json:"verb"`             // such as request, add or remove
	Path   string          `json:"path,omitempty"`   // of the instance; none for all instances
	Name   string          `json:"name,omitempty"`   // the new one, for rename
	State  lifecycle.State `json:"state,omitzero"`   // the requested one; none for NOT_DEPLOYED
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
