package pane

import (
	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/internal/i18n"
)

// Preview shows alternatives to the current text, or the parts of one change, before it is applied. Esc cancels.
type Preview struct {
	Title  i18n.Text
	Hint   i18n.Text // a sentence above the list, "" for none
	Accept i18n.Text // the title of Enter; "" if it restores a text
	Sights []Sight
	// Options apply to all of them, and have a letter as key.
	Options []Action
}

// Sight is one alternative.
type Sight struct {
	Title, Detail i18n.Text
	// Cautions and Notes are sentences above the rows.
	Cautions, Notes []i18n.Text
	// Rows returns the difference to the current text. It is called when the alternative is shown.
	Rows func() []text.Row
	// Take is called by Enter; nil if there is nothing to apply.
	Take func() []Intent
}
