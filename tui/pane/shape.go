package pane

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
)

// The intents that change the model in its text. The root applies each as one undo step, selects the result, and
// updates a running simulation.
type (
	// AddInstance adds an instance of a component below Parent, or a root instance if Parent is empty.
	AddInstance struct{ Parent, Component, Name string }
	// AddListEntry adds an entry to a list of a component, such as "Tomcat.ip" to its "imports".
	AddListEntry struct{ Component, List, Entry string }
	// RenameObject asks for a new name of an instance or a type, then changes it everywhere.
	RenameObject struct{ Instance, Type string }
)

// Pick opens a searchable list; Esc cancels.
type Pick struct {
	Title   i18n.Text
	Options []Option
}

// Option is an entry of the list.
type Option struct {
	Title  i18n.Text // the text that is searched
	Detail i18n.Text
	Key    string // the key that does the same, if any
	// Off is the reason why the option is disabled, or "" if it is enabled.
	Off i18n.Text
	Do  func() []Intent
}

// HasSoftware reports whether an application has a component that is not a machine.
func HasSoftware(app *model.Application) bool {
	return slices.ContainsFunc(app.Graph.Components(), func(c *model.Component) bool { return !app.Graph.IsMachine(c) })
}
