// Package diag defines the findings about the files of an application.
package diag

import (
	"github.com/roboconf/workbench/model/source"
)

// Level is how serious a problem is.
type Level uint8

// Only a severe finding prevents a deployment (DIA-1).
const (
	Severe Level = iota
	Warning
	Hint
)

// String returns the name of the level in machine-readable output.
func (l Level) String() string { return [...]string{"severe", "warning", "hint"}[l] }

// Category is the family of a code, in the order of DIA-4.
type Category uint8

// The families.
const (
	Parsing Category = iota
	ParsingModel
	Conversion
	RuntimeModel
	Project
	Recipes
	Commands
	Rules
	Execution
	REST
	Extra // Extra has the X_ codes, which only this tool reports.
)

// Code is the stable identifier of a kind of finding.
type Code string

// DetailKind is the kind of a detail (DIA 1.1).
type DetailKind string

// The kinds of details.
const (
	KindInstance            DetailKind = "INSTANCE"
	KindVariable            DetailKind = "VARIABLE"
	KindComponent           DetailKind = "COMPONENT"
	KindFacet               DetailKind = "FACET"
	KindInstruction         DetailKind = "INSTRUCTION"
	KindFile                DetailKind = "FILE"
	KindLine                DetailKind = "LINE"
	KindCycle               DetailKind = "CYCLE"
	KindApplication         DetailKind = "APPLICATION"
	KindApplicationTemplate DetailKind = "APPLICATION_TEMPLATE"
	KindDirectory           DetailKind = "DIRECTORY"
	KindUnrecognized        DetailKind = "UNRECOGNIZED"
	KindExpected            DetailKind = "EXPECTED"
	KindUnexpected          DetailKind = "UNEXPECTED"
	KindAlreadyDefined      DetailKind = "ALREADY_DEFINED"
	KindConflicting         DetailKind = "CONFLICTING"
	KindMalformed           DetailKind = "MALFORMED"
	KindException           DetailKind = "EXCEPTION"
	KindName                DetailKind = "NAME"
	KindValue               DetailKind = "VALUE"
)

// Detail is a value that a finding mentions, such as a name.
type Detail struct {
	Kind DetailKind
	Text string
}

// Related is another place of a finding, with a text that explains it.
type Related struct {
	Place   source.Place
	Range   source.Range
	Message Phrase
	// Exact means that this is the exact word, while the finding itself is on a header (DIA-11).
	Exact bool
}

// Fix is a change that solves a finding.
type Fix struct {
	Title Phrase
	Edits []source.Edit
	// Files are new files. Moves are made after the edits.
	Files []source.File
	Moves []source.Move
	// UTF8 lists the files to convert to UTF-8. Their text does not change.
	UTF8 []string
}

// Change returns the changes to files that the fix makes.
func (f Fix) Change() source.Change {
	return source.Change{Edits: f.Edits, Files: f.Files, Moves: f.Moves, UTF8: f.UTF8}
}

// Problem is one finding. Its sentence comes from the catalogue. See Message.
type Problem struct {
	Code Code
	// Place is the place of the finding. It is zero if the object does not exist (DIA-14).
	Place source.Place
	// Range is Place in lines and columns, filled in by the loader.
	Range source.Range
	// On is the name of the type, or the path of the instance, if there is one.
	On      string
	Details []Detail
	// Reason says what to change. It is used by the sentences that have a {REASON} placeholder.
	Reason  Phrase
	Related []Related
	Fixes   []Fix
	// Set is the level that the settings of the project or a profile have chosen. Zero means the default level of the
	// code (DIA-41).
	Set Setting
}

// Setting is a level that overrides the default one. The zero Setting changes nothing.
type Setting uint8

// SetTo returns the setting for a level.
func SetTo(l Level) Setting { return Setting(l) + 1 }

// Expected returns the details that name valid words.
func (p Problem) Expected() (words []string) {
	for _, d := range p.Details {
		if d.Kind == KindExpected {
			words = append(words, d.Text)
		}
	}
	return words
}

// Spot returns the place to show to the user: the exact word if the finding itself is on a header, otherwise the place
// of the finding.
func (p Problem) Spot() (source.Place, source.Range) {
	for _, r := range p.Related {
		if r.Exact && r.Place.File == p.Place.File {
			return r.Place, r.Range
		}
	}
	return p.Place, p.Range
}
