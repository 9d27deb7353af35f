package decl

import (
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// origin returns where a block is declared.
func origin(n syntax.Node, name source.Span) model.Origin {
	return model.Origin{Header: n.Head(), Name: name}
}

// checkHeader checks the first line of a block. An empty, invalid or dotted name gives only one finding, the first that
// applies (DIA-22).
func (r *reader) header(n syntax.Node, name source.Span, empty diag.Code) {
	r.brackets(n)
	text := r.word(name)
	switch {
	case text == "":
		r.report(empty, n.Head())
	case !syntax.IsID(text):
		r.report(diag.PMInvalidName, name)
	case strings.Contains(text, "."):
		r.report(diag.PMDotIsNotAllowed, name).fix(diag.Say("Replace the dots by underscores"),
			put(name, strings.ReplaceAll(text, ".", "_")))
	}
}

// brackets reports several opening brackets, which the historical platform reads as one.
func (r *reader) brackets(n syntax.Node) {
	all := n.Bracket()
	if len(r.word(all)) < 2 || n.CutShort() {
		return
	}

	extra := source.Span{Start: all.Start + 1, End: all.End}
	r.report(diag.XExtraBracket, extra).fix(diag.Say("Remove the extra bracket"), cut(extra))
}

// suspicious reports components whose name looks like a keyword (DSL-22).
func (r *reader) suspicious(name source.Span) {
	if syntax.IsKeyword(r.word(name)) {
		r.report(diag.XSuspiciousName, name)
	}
}

// spelling is the way in which "instance of" is written.
type spelling uint8

const (
	// spellingModern is "instance of" with one space.
	modern spelling = iota
	// spellingLoose separates the words by blanks other than one space (DSL-21).
	loose
	// spellingLegacy is "instanceof".
	legacy
)

func (r *reader) spelling(n syntax.Node) spelling {
	switch strings.ToLower(r.word(n.Keyword())) {
	case "instance of":
		return modern
	case "instanceof":
		return legacy
	}
	return loose
}

// checkInstanceOfSpelling reports spellings of "instance of" that other tools do not accept.
func (r *reader) instanceOf(n syntax.Node) {
	words := n.Keyword()
	switch r.spelling(n) {
	case loose:
		r.report(diag.XInstanceOfSpacing, words).fix(diag.Say("Write one space"), put(words, "instance of"))
	case legacy:
		r.report(diag.XLegacySyntax, words).fix(diag.Say("Write instance of"), put(words, "instance of"))
	}
}
