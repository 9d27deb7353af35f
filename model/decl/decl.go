// Package decl converts a parsed construct into a declaration of the model.
package decl

import (
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Options choose how the language is read.
type Options struct {
	// Strict refuses the legacy syntax of version 0.1 (DSL-91).
	Strict bool
}

// Import is an import line. Its spans are relative to the chunk.
type Import struct {
	Location string
	// Span covers the location.
	Span source.Span
	// Line covers the whole import statement.
	Line source.Span
}

// Decl is the declaration of one chunk. At most one of the pointers is set. Origins have File "" and Base 0; the loader
// copies the declaration and sets them. Problems are PM_ codes and X_ codes of the text, with Place.File "" and spans
// relative to the chunk, also in fixes. P_ problems are in the Errors of the chunk.
type Decl struct {
	Import    *Import
	Component *model.Component
	Facet     *model.Facet
	// Instance is not yet replicated according to its count.
	Instance *model.Instance
	Problems []diag.Problem
}

// Of converts one chunk. Invalid values are kept as far as possible (DSL-95): an invalid name is left out of its list,
// and of a repeated property the first is used.
func Of(c *syntax.Chunk, o Options) *Decl {
	r := &reader{text: c.Text(), strict: o.Strict}
	d := &Decl{}

	if mark := c.ByteOrderMark(); mark.Len() > 0 {
		r.report(diag.XByteOrderMark, mark).addFix(diag.Say("Remove the byte-order mark"), deleteEdit(mark))
	}

	switch n := c.Item(); n.Kind() {
	case syntax.Import:
		d.Import = r.readImport(n)
	case syntax.Component:
		d.Component = r.readComponent(n, n.Name())
	case syntax.Facet:
		d.Facet = r.readFacet(n)
	case syntax.Instance:
		if r.strict && r.spellingOf(n) != spellingModern {
			// The historical platform reads this as a component whose name contains a blank.
			d.Component = r.readComponent(n, source.Span{Start: n.Head().Start, End: n.Name().End})
			break
		}
		d.Instance = r.readInstance(n, 1)
	}

	d.Problems = r.problems
	return d
}

// reader converts one chunk.
type reader struct {
	text     string
	strict   bool
	problems []diag.Problem
	// reportedTooDeep is true once nesting beyond MaxDepth has been reported.
	reportedTooDeep bool
}

// finding is a problem that was just reported, so that a fix can be added.
type finding struct{ problem *diag.Problem }

func (r *reader) report(code diag.Code, span source.Span, details ...diag.Detail) finding {
	r.problems = append(r.problems, diag.Problem{Code: code, Place: source.Place{Span: span}, Details: details})
	return finding{&r.problems[len(r.problems)-1]}
}

// addFix adds a fix to the finding.
func (f finding) addFix(title diag.Phrase, edits ...source.Edit) {
	f.problem.Fixes = append(f.problem.Fixes, diag.Fix{Title: title, Edits: edits})
}

// deleteEdit returns the edit that removes a span.
func deleteEdit(s source.Span) source.Edit { return replaceEdit(s, "") }

// replaceEdit returns the edit that replaces a span.
func replaceEdit(s source.Span, with string) source.Edit {
	return source.Edit{Place: source.Place{Span: s}, With: with}
}

func detail(kind diag.DetailKind, text string) diag.Detail {
	return diag.Detail{Kind: kind, Text: text}
}

// textOf returns the text of a span, without CR (DSL-3).
func (r *reader) textOf(s source.Span) string { return syntax.Clean(s.Of(r.text)) }

func (r *reader) readImport(n syntax.Node) *Import {
	i := &Import{Location: r.textOf(n.Name()), Span: n.Name(), Line: n.Head()}
	if i.Location == "" {
		r.report(diag.PMEmptyImportLocation, i.Line)
	}
	return i
}
