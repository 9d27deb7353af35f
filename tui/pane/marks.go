package pane

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/theme"
)

// Marks is a notice that maps the names of services to remarks about them. It replaces the previous Marks.
type Marks map[string]Mark

// Mark says that a service is a weak point. The diagram draws a sign in its box.
type Mark struct {
	// Stale means that the files have changed since the analysis.
	Stale bool
	// Text is shown below the diagram while the service is selected.
	Text i18n.Text
}

// CapacityMarks is a notice that maps the names of services to their predicted capacity. It replaces the previous one.
type CapacityMarks map[string]CapacityMark

// CapacityMark is the predicted capacity of a service.
type CapacityMark struct {
	Tag  string    // is shown in its box
	Text i18n.Text // is shown below the diagram while the service is selected
	// Asked means that the user has asked about a rate, so that Text takes the place of a weak point's text.
	Asked bool
}

// WeakMark marks a weak point. It differs from the signs of states and errors, because it is about what could happen.
const WeakMark = "△"

// WeakSign returns WeakMark in the characters of a theme.
func WeakSign(t *theme.Theme) string {
	if t.Glyphs().H == "-" {
		return "&"
	}

	return WeakMark
}
