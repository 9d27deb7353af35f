package check

import (
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
)

// fileText returns the text of a file, or "" if it was not read.
func (s *checker) fileText(file string) string {
	if f := s.result.Files[file]; f != nil {
		return f.Text
	}
	return ""
}

// removeLineFix returns the fix that removes the line of a property, line end included.
func (s *checker) removeLineFix(title diag.Phrase, at source.Place) []diag.Fix {
	text := s.fileText(at.File)
	if at.IsZero() || at.Span.End > len(text) {
		return nil
	}

	start := strings.LastIndexByte(text[:at.Span.Start], '\n') + 1
	end := len(text)
	if n := strings.IndexByte(text[at.Span.End:], '\n'); n >= 0 {
		end = at.Span.End + n + 1
	}

	return []diag.Fix{
		load.Replacement(title, source.Place{File: at.File, Span: source.Span{Start: start, End: end}}, ""),
	}
}

// removeListEntryFix returns the fix that removes a name from a list, with one of the commas around it. There is no fix
// for the only name, because the property would be empty.
func (s *checker) removeListEntryFix(title diag.Phrase, at source.Place) []diag.Fix {
	text := s.fileText(at.File)
	if at.IsZero() || at.Span.End > len(text) {
		return nil
	}

	before := strings.LastIndexAny(text[:at.Span.Start], ",:\n")
	after := strings.IndexAny(text[at.Span.End:], ",;\n")
	if before < 0 || after < 0 {
		return nil
	}

	after += at.Span.End
	var cut source.Span
	switch {
	case text[before] == ',':
		cut = source.Span{Start: before, End: after}
	case text[after] == ',':
		blanks := len(text[after+1:]) - len(strings.TrimLeft(text[after+1:], " \t"))
		cut = source.Span{Start: at.Span.Start - qualifierLength(text[before+1:at.Span.Start]), End: after + 1 + blanks}
	default:
		return nil
	}

	return []diag.Fix{load.Replacement(title, source.Place{File: at.File, Span: cut}, "")}
}

// qualifierLength returns the length of the text that precedes a name in its list entry, such as the word "external".
// Leading blanks do not count.
func qualifierLength(before string) int { return len(strings.TrimLeft(before, " \t")) }

// dropOverlappingFixes removes all fixes if there are several findings. The findings are about the same list, so their
// edits would overlap.
func dropOverlappingFixes(found []diag.Problem) []diag.Problem {
	if len(found) > 1 {
		for k := range found {
			found[k].Fixes = nil
		}
	}
	return found
}
