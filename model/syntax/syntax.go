// Package syntax parses .graph or .instances files without loss.
//
// A file is a list of chunks: one top-level construct each, with the blank lines and comments before it. Chunks are
// immutable and do not store their position, so unchanged chunks are reused when the text around them changes.
package syntax

import (
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// FileKind is the kind of a file, determined by its content.
type FileKind uint8

// The kinds of files.
const (
	Undetermined FileKind = iota
	GraphFile
	InstancesFile
	Aggregator
	Empty
)

// String returns the word for the kind in messages and in machine-readable output.
func (k FileKind) String() string {
	return [...]string{"undetermined", "graph", "instances", "aggregator", "empty"}[k]
}

// Kind is the kind of a node.
type Kind uint8

// The kinds of nodes: one for each line or block.
const (
	Blank     Kind = iota // a line of white space
	Comment               // a line whose first character is #
	Import                // import location;
	Component             // name { ... }
	Facet                 // facet name { ... }
	Instance              // instance of name { ... }
	Property              // name: value;
	Bad                   // a line that cannot be parsed
)

// String returns the name of the kind, for tests and debugging.
func (k Kind) String() string {
	return [...]string{"blank", "comment", "import", "component", "facet", "instance", "property", "bad"}[k]
}

// Error is a P_ problem of the text, with its span: the line without its comment, or an empty span after the last line
// (DSL-4).
type Error struct {
	Code diag.Code
	Span source.Span
}

// stopsHistoricalParser reports whether the historical platform stops reading at the error (DSL-30).
func stopsHistoricalParser(code diag.Code) bool {
	switch code {
	case diag.POCBracketExtraCharacters, diag.POCBracketMissing, diag.PCCBracketExtraCharacters, diag.PCCBracketMissing,
		diag.PInvalidProperty, diag.PInvalidPropertyOrInstance:
		return true
	}
	return false
}
