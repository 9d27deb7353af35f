package pane

import "github.com/roboconf/workbench/internal/i18n"

// Marks is a notice that maps the names of services to remarks about them. It replaces the previous Marks.
type Marks map[string]Mark

// Mark is a remark on a service.
// Sign is drawn in the box of the service. It is one cell wide.
type Mark struct {
	Sign   string // one cell wide; drawn in the box
	Severe bool
	// Text is shown below the diagram while the service is selected.
	Text i18n.Text
}
