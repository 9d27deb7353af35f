package render

import (
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model/source"
)

// maxItems is the maximum number of items in one answer. The client asks again after the next letter.
const maxItems = 250

// Items collects the completions at a place.
type Items struct {
	// Replace is the span that items replace by default; Typed is its text up to the cursor.
	Replace source.Span
	Typed   string

	candidates []candidate
}

type candidate struct {
	rank, score int
	item        langquery.Item
	replace     source.Span
}

// At returns an empty collection. Its items replace a span of the text, which was typed up to the offset at.
func At(text string, replace source.Span, at int) *Items {
	return &Items{Replace: replace, Typed: text[replace.Start:max(replace.Start, min(at, replace.End))]}
}

// SetReplaceSpan changes the span that the next items replace.
func (i *Items) SetReplaceSpan(text string, replace source.Span, at int) {
	next := At(text, replace, at)
	i.Replace = next.Replace
	i.Typed = next.Typed
}

// Add adds an item if it matches the typed text. Items with a lower rank come first.
func (i *Items) Add(rank int, item langquery.Item) {
	filter := item.Filter
	if filter == "" {
		filter = item.Label
	}

	score, ok := MatchScore(filter, strings.TrimLeft(i.Typed, " \t"))
	if !ok {
		return
	}

	if item.Text == "" {
		item.Text = item.Label
	}

	i.candidates = append(i.candidates, candidate{rank, score, item, i.Replace})
}

// Word adds an item whose text is its label.
func (i *Items) Word(rank int, kind langquery.Kind, label, detail, doc string) {
	i.Add(rank, langquery.Item{Label: label, Kind: kind, Detail: detail, Doc: doc})
}

// Snippet adds a text with tab stops.
func (i *Items) Snippet(rank int, kind langquery.Kind, label, doc, text string) {
	i.Add(rank, langquery.Item{Label: label, Kind: kind, Doc: doc, Text: text, Snippet: true})
}

// Keep removes the items that accept rejects. It checks the best items first, and drops the rest once there are enough
// for an answer.
func (i *Items) Keep(accept func(langquery.Item) bool) {
	i.sortAndDeduplicate()
	kept := i.candidates[:0]
	for n, c := range i.candidates {
		c.item.Replace = c.replace

		if n >= 2*maxItems || len(kept) > maxItems {
			break
		}

		if accept(c.item) {
			kept = append(kept, c)
		}
	}

	i.candidates = kept
}

// sortAndDeduplicate sorts the items. If several items have the same label and span, only the first is kept.
func (i *Items) sortAndDeduplicate() {
	slices.SortStableFunc(i.candidates, func(a, b candidate) int {
		switch {
		case a.score != b.score:
			return a.score - b.score
		case a.rank != b.rank:
			return a.rank - b.rank
		}
		return strings.Compare(a.item.Label, b.item.Label)
	})

	type key struct {
		label   string
		replace source.Span
	}

	seen := make(map[key]bool, len(i.candidates))
	i.candidates = slices.DeleteFunc(i.candidates, func(c candidate) bool {
		k := key{c.item.Label, c.replace}
		again := seen[k]
		seen[k] = true
		return again
	})
}

// Completion returns the best items, in order.
func (i *Items) Completion() langquery.Completion {
	i.sortAndDeduplicate()
	var out langquery.Completion
	for n, c := range i.candidates {
		if n == maxItems {
			out.Incomplete = true
			break
		}
		c.item.Replace = c.replace
		c.item.Sort = fmt.Sprintf("%04d", n)
		out.Items = append(out.Items, c.item)
	}

	return out
}

// The scores for how well a label matches the typed text, the best first.
const (
	Start  = iota // the label starts with it
	Inside        // the label contains it
	Spread        // the label contains its letters in order
)

// MatchScore returns the score of a label for typed letters, ignoring case. It returns false if the label does not
// match.
func MatchScore(label, typed string) (int, bool) {
	switch {
	case len(typed) <= len(label) && strings.EqualFold(label[:len(typed)], typed):
		return Start, true
	case !containsInOrder(label, typed):
		return 0, false
	case containsFold(label, typed):
		return Inside, true
	}

	return Spread, true
}

// containsInOrder reports whether the label contains the letters in order.
func containsInOrder(label, typed string) bool {
	i := 0
	for k := 0; k < len(label) && i < len(typed); k++ {
		if toLowerASCII(label[k]) == toLowerASCII(typed[i]) {
			i++
		}
	}
	return i == len(typed)
}

func containsFold(s, word string) bool {
	for k := 0; k+len(word) <= len(s); k++ {
		if strings.EqualFold(s[k:k+len(word)], word) {
			return true
		}
	}
	return false
}

func toLowerASCII(b byte) byte {
	if 'A' <= b && b <= 'Z' {
		return b + 'a' - 'A'
	}
	return b
}
