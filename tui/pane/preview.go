package pane

import (
	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/internal/i18n"
)

// Preview shows alternatives to the current text, or the parts of one change, before it is applied. Esc cancels.
type Preview struct {
	Title i18n.Text
	// Hint is an optional sentence above the list.
	Hint i18n.Text
	// Accept is the title of the Enter key. It is empty if Enter restores a text.
	Accept i18n.Text
	Sights []PreviewItem
	// Options are actions that apply to all items. Their keys are letters.
	Options []Action
}

// PreviewItem is one item of a Preview: an alternative text or a part of a change.
type PreviewItem struct {
	Title, Detail i18n.Text
	// Cautions and Notes are sentences above the rows.
	Cautions, Notes []i18n.Text
	// Rows returns the difference to the current text. It is called when the alternative is shown.
	Rows func() []text.Row
	// Take is called when the user presses Enter. It is nil if there is nothing to apply.
	Take func() []Intent
}
