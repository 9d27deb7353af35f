package source

import (
	"cmp"
	"slices"
	"strings"
)

// Apply applies edits to one text, in any order; their file names are ignored. All spans refer to the original text.
// Edits that insert at the same offset keep their order. An edit that overlaps an earlier one is left out, so no byte
// is replaced twice.
func Apply(text string, edits []Edit) string {
	edits = slices.Clone(edits)
	slices.SortStableFunc(edits, func(a, b Edit) int { return cmp.Compare(a.Place.Span.Start, b.Place.Span.Start) })

	var b strings.Builder
	at := 0
	for _, e := range edits {
		start := min(e.Place.Span.Start, len(text))
		end := min(e.Place.Span.End, len(text))
		if start < at || end < start {
			continue
		}

		b.WriteString(text[at:start])
		b.WriteString(e.With)
		at = end
	}

	b.WriteString(text[at:])
	return b.String()
}
