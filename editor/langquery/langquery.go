// Package langquery defines the queries of an editor about a text, such as completion or hover.
package langquery

import (
	"io/fs"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
	"github.com/roboconf/workbench/model/textfile"
)

// Snapshot is the state of an application on which a query runs. It is a value, and everything that it points to is
// immutable.
type Snapshot struct {
	Result   *load.Result
	Problems []diag.Problem
	// FS is the folder, with unsaved text in place of the saved files.
	FS fs.FS
	// Beside lists the other open applications, whose exports satisfy external imports.
	Beside []Neighbour
	// Language is the language of the sentences in the answers.
	Language diag.Language
}

// Neighbour is another application that is open.
type Neighbour struct {
	// Dir is the absolute path of the application's folder.
	Dir    string
	Result *load.Result
}

// Text returns the text of any file of the application, including unsaved text. It returns false if the file cannot be
// read.
func (snap Snapshot) Text(file string) (string, bool) {
	if f := snap.Result.Files[file]; f != nil {
		return f.Text, true
	}

	if snap.FS == nil {
		return "", false
	}

	text, _, err := textfile.Read(snap.FS, file)
	return text, err == nil
}

// Language answers the queries that depend on the type of a file. Offsets are in bytes. For a file that cannot be read
// the answers are empty.
type Language interface {
	Complete(snap Snapshot, file string, at int) Completion
	Hover(snap Snapshot, file string, at int) (Hover, bool)
	Outline(snap Snapshot, file string) []Symbol
	Folds(snap Snapshot, file string) []Fold
	// Colors returns the coloured pieces of the text, in order. Plain pieces may be left out.
	Colors(snap Snapshot, file string) []Token
	// Hints returns the inlay hints for a part of the text.
	Hints(snap Snapshot, file string, in source.Span) []Hint
	Lenses(snap Snapshot, file string) []Lens
	// Links returns places of the text that refer to other files.
	Links(snap Snapshot, file string) []Link
	// Format returns the formatted text. A text that cannot be read is returned unchanged.
	Format(text string) string
}

// Kind is the kind of a named object. Editors show an icon for it.
type Kind uint8

// The kinds of named objects.
const (
	KindText Kind = iota
	KindKeyword
	KindProperty // a property of the language, such as installer, children or name
	KindComponent
	KindFacet
	KindVariable
	KindInstance
	KindFile
	KindFolder
	KindCommand
	KindRule
	KindEvent
	KindValue // a value from a fixed list, such as an installer, a handler or a state
	KindTarget
	KindApplication
	KindSection
)

// Completion lists the texts that can be inserted at a place.
type Completion struct {
	Items []Item
	// Incomplete is true if there are more items: the client should ask again after the next letter.
	Incomplete bool
}

// Item is one completion.
type Item struct {
	Label string
	Kind  Kind
	// Detail is a short text beside the label; Doc is Markdown.
	Detail, Doc string
	// Text replaces the span Replace. If Snippet is set, it contains tab stops such as ${1:name} and $0.
	Text    string
	Snippet bool
	Replace source.Span
	// Sort is the sort key, and Filter is the text that typed letters are compared with. Both default to the label.
	Sort, Filter string
	// Also lists additional edits elsewhere in the file, such as an added import.
	Also []source.Edit
}

// Hover describes the text at a place.
type Hover struct {
	Markdown string
	Span     source.Span
}

// Symbol is one entry of an outline.
type Symbol struct {
	Name, Detail string
	Kind         Kind
	// Whole covers the whole declaration, and Place covers its name.
	Whole, Place source.Span
	Children     []Symbol
}

// Fold is a part of a text that can be folded.
type Fold struct {
	Span source.Span
	Kind FoldKind
}

// FoldKind is the kind of a foldable part.
type FoldKind uint8

// The kinds of foldable parts.
const (
	FoldBlock FoldKind = iota
	FoldComment
	FoldImports
)

// Token is a piece of text with its syntax class.
type Token struct {
	Span        source.Span
	Class       syntax.Class
	Declaration bool
}

// Hint is a word that is displayed inside the text, but is not part of it.
type Hint struct {
	At      int
	Text    string
	Tooltip string
	// Left and Right request a space before and after the hint.
	Left, Right bool
}

// Lens is a line that is displayed above a declaration and can run a command.
type Lens struct {
	Span  source.Span
	Title string
	// Command is "roboconf.showReferences", "roboconf.simulate", or "" for a lens that only displays a text.
	Command string
	// At is the offset for references; Arg is the path or name for a simulation.
	At  int
	Arg string
}

// Link is a span of text that refers to another file of the application.
type Link struct {
	Span   source.Span
	Target string
	Title  string
}
