package refactor

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// The parser reads a typographic quote or blank, an "odd" character, as one plain byte (textfile.Level), so a span of
// the syntax tree may begin or end inside of such a character. An edit must replace the whole character, or it leaves
// invalid UTF-8 behind.

// alignSpan returns a span that splits no odd character of a text.
func alignSpan(text string, s source.Span) source.Span {
	return source.Span{Start: alignOffset(text, s.Start), End: alignOffset(text, s.End)}
}

// alignOffset moves an offset out of an odd character, to the same side of the plain byte that stands for it.
func alignOffset(text string, at int) int {
	if at <= 0 || at >= len(text) {
		return at
	}

	start := strings.LastIndexByte(text[:at], '\n') + 1
	line, _, _ := strings.Cut(text[start:], "\n")
	for _, odd := range textfile.Odds(line) {
		if at <= start+odd.Start || at >= start+odd.End {
			continue
		}

		if opensQuotes := odd.With == `"` && !odd.Closes; opensQuotes {
			return start + odd.Start
		}

		return start + odd.End
	}

	return at
}

// alignEdit returns an edit that splits no odd character.
func alignEdit(r *load.Result, e source.Edit) source.Edit {
	if f := r.Files[e.Place.File]; f != nil && f.Tree != nil {
		e.Place.Span = alignSpan(f.Text, e.Place.Span)
	}

	return e
}

// alignFixes changes the edits of fixes in place, so that they split no odd character.
func alignFixes(r *load.Result, fixes []diag.Fix) {
	for i := range fixes {
		edits := slices.Clone(fixes[i].Edits) // the finding may own them
		for k, e := range edits {
			edits[k] = alignEdit(r, e)
		}

		fixes[i].Edits = edits
	}
}
