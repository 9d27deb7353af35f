package editor

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/roboconf/workbench/editor/langquery"
)

// rankCompletions returns the items that start with the typed word, followed by the items that contain its letters in
// order. It leaves out an item that is already complete. Without a typed word it returns nothing, unless allowEmpty is
// set.
func rankCompletions(items []langquery.Item, text string, at int, allowEmpty bool) []langquery.Item {
	type ranked struct {
		langquery.Item
		rank int
	}

	var found []ranked
	for _, it := range items {
		if it.Replace.Start > at || it.Replace.Start < 0 {
			continue
		}

		word := text[it.Replace.Start:at]
		rank := matchRank(cmp.Or(it.Filter, it.Label), word)
		if rank == 0 && it.Kind == langquery.KindComponent && it.Label == word+" {…}" {
			rank = 1 // a template for a new component comes after an existing component
		}

		named := word != "" || (at > 0 && strings.IndexByte(".$/", text[at-1]) >= 0)
		if rank < 0 || (!named && !allowEmpty) || (it.Text == word && it.Replace.End <= at) {
			continue
		}

		found = append(found, ranked{it, rank})
	}

	slices.SortStableFunc(found, func(a, b ranked) int {
		if a.rank != b.rank {
			return a.rank - b.rank
		}
		return strings.Compare(cmp.Or(a.Sort, a.Label), cmp.Or(b.Sort, b.Label))
	})

	out := make([]langquery.Item, len(found))
	for i, f := range found {
		out[i] = f.Item
	}

	return out
}

// hasCompleteItem reports whether the text before the cursor already equals one of the items. Longer items are then
// only suggestions.
func hasCompleteItem(items []langquery.Item, text string, at int) bool {
	return slices.ContainsFunc(items, func(it langquery.Item) bool {
		return it.Replace.Start >= 0 && it.Replace.Start < at &&
			it.Replace.End <= at && it.Text == text[it.Replace.Start:at]
	})
}

// matchRank returns how well a typed word matches a name. It is 0 for a prefix, 1 for a prefix in another case, and 2
// if the name contains the letters in order, starting at the beginning of a word. It is -1 if the word does not match.
func matchRank(name, word string) int {
	switch {
	case strings.HasPrefix(name, word):
		return 0
	case len(name) >= len(word) && strings.EqualFold(name[:len(word)], word):
		return 1
	case matchesFromWordStart(name, strings.ToLower(word)):
		return 2
	}

	return -1
}

// matchesFromWordStart reports whether a name contains letters in order, starting at the beginning of one of its words.
func matchesFromWordStart(name, letters string) bool {
	first, size := utf8.DecodeRuneInString(letters)
	before := ' '
	for i, r := range name {
		begins := !unicode.IsLetter(before) || (unicode.IsUpper(r) && !unicode.IsUpper(before))
		if begins && unicode.ToLower(r) == first &&
			containsInOrder(strings.ToLower(dropFirstRune(name[i:])), letters[size:]) {
			return true
		}
		before = r
	}

	return false
}

func containsInOrder(name, letters string) bool {
	for _, r := range letters {
		i := strings.IndexRune(name, r)
		if i < 0 {
			return false
		}
		name = dropFirstRune(name[i:])
	}

	return true
}

// dropFirstRune returns a text without its first character.
func dropFirstRune(s string) string {
	_, size := utf8.DecodeRuneInString(s)
	return s[size:]
}
