package automation

import (
	"slices"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// newValidator returns a function that reports whether inserting an item causes no new severe finding in a part of the
// text. severe returns the findings of such a part. For each of the uniformKinds, only the first plain item is checked,
// because all names of that kind have the same result.
func newValidator(
	text string, part source.Span, severe func(part string) []diag.Code, uniformKinds ...langquery.Kind,
) func(langquery.Item) bool {
	before := severe(part.Of(text))
	known := map[langquery.Kind]bool{}
	return func(i langquery.Item) bool {
		isName := !i.Snippet && slices.Contains(uniformKinds, i.Kind)
		if good, ok := known[i.Kind]; ok && isName {
			return good
		}

		with := i.Text
		if i.Snippet {
			with = render.Plain(with)
		}

		head := text[min(part.Start, i.Replace.Start):i.Replace.Start]
		tail := text[i.Replace.End:max(i.Replace.End, part.End)]
		after := severe(head + with + tail)
		for _, code := range before {
			if at := slices.Index(after, code); at >= 0 {
				after = slices.Delete(after, at, at+1)
			}
		}

		if isName {
			known[i.Kind] = len(after) == 0
		}

		return len(after) == 0
	}
}

func severeCodes(problems []diag.Problem) (codes []diag.Code) {
	for _, p := range problems {
		if p.Level() == diag.Severe {
			codes = append(codes, p.Code)
		}
	}
	return codes
}
