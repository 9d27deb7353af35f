package refactor

import (
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// Action is a change that the user can choose at a place.
type Action struct {
	// ID is a stable identifier, such as "fix.P_…", "fix.all", "extract.facet", "move.component", "add.child",
	// "add.import", "add.instance", "convert.legacy" or "skeleton.recipe".
	ID    string
	Title diag.Phrase
	Kind  Kind
	// Code is the code of the finding that a fix solves.
	Code diag.Code
	// Preferred marks the change that most users would choose.
	Preferred bool
	source.Change
}

// Kind is the kind of an action.
type Kind uint8

// The kinds of actions.
const (
	QuickFix Kind = iota
	FixFile       // every finding of one code in one file
	FixAll        // every finding of one code in the project
	Extract
	MoveTo
	Insert
	Rewrite
)
