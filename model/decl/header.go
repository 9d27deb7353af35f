package decl

import (
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// blockOrigin returns where a block is declared.
func blockOrigin(n syntax.Node, name source.Span) model.Origin {
	return model.Origin{Header: n.Head(), Name: name}
}

// checkHeader checks the first line of a block. An empty, invalid or dotted name gives only one finding, the first that
// applies (DIA-22).
func (r *reader) checkHeader(n syntax.Node, name source.Span, empty diag.Code) {
	r.checkOpeningBrackets(n)
	text := r.textOf(name)
	switch {
	case text == "":
		r.report(empty, n.Head())
	case !syntax.IsID(text):
		r.report(diag.PMInvalidName, name)
	case strings.Contains(text, "."):
		r.report(diag.PMDotIsNotAllowed, name).addFix(diag.Say("Replace the dots by underscores"),
			replaceEdit(name, strings.ReplaceAll(text, ".", "_")))
	}
}

// checkOpeningBrackets reports several opening brackets, which the historical platform reads as one.
func (r *reader) checkOpeningBrackets(n syntax.Node) {
	all := n.Bracket()
	if len(r.textOf(all)) < 2 || n.CutShort() {
		return
	}

	extra := source.Span{Start: all.Start + 1, End: all.End}
	r.report(diag.XExtraBracket, extra).addFix(diag.Say("Remove the extra bracket"), deleteEdit(extra))
}

// checkKeywordLikeName reports components whose name looks like a keyword (DSL-22).
func (r *reader) checkKeywordLikeName(name source.Span) {
	if syntax.IsKeyword(r.textOf(name)) {
		r.report(diag.XSuspiciousName, name)
	}
}

// spelling is the way in which "instance of" is written.
type spelling uint8

const (
	// spellingModern is "instance of" with one space.
	spellingModern spelling = iota
	// spellingLoose separates the words by blanks other than one space (DSL-21).
	spellingLoose
	// spellingLegacy is "instanceof".
	spellingLegacy
)

func (r *reader) spellingOf(n syntax.Node) spelling {
	switch strings.ToLower(r.textOf(n.Keyword())) {
	case "instance of":
		return spellingModern
	case "instanceof":
		return spellingLegacy
	}
	return spellingLoose
}

// checkInstanceOfSpelling reports spellings of "instance of" that other tools do not accept.
func (r *reader) checkInstanceOfSpelling(n syntax.Node) {
	words := n.Keyword()
	switch r.spellingOf(n) {
	case spellingLoose:
		r.report(diag.XInstanceOfSpacing, words).addFix(diag.Say("Write one space"), replaceEdit(words, "instance of"))
	case spellingLegacy:
		r.report(diag.XLegacySyntax, words).addFix(diag.Say("Write instance of"), replaceEdit(words, "instance of"))
	}
}
