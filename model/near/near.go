// Package near suggests the names that a misspelt one may stand for.
package near

import (
	"cmp"
	"math/bits"
	"slices"
	"strings"
	"sync"
)

// maxSuggestions is the maximum number of suggestions (DIA-45).
const maxSuggestions = 3

// Classes of similarity, the best first (DIA-46).
const (
	// classSameLetters means that the names are equal except for letter case.
	classSameLetters = iota
	// classSameWords means that the names are equal except for "-", "_", "." and letter case.
	classSameWords
	// classFewEdits means that a few letters differ.
	classFewEdits
	// classPrefix means that the word is the start of the name.
	classPrefix
)

type candidate struct {
	name     string
	class    int
	distance int
}

// Known is a list of names, prepared for comparison with many words. It is safe for concurrent use.
type Known struct {
	names        []string
	fingerprints []fingerprint

	mu            sync.Mutex
	cachedResults map[string][]string
}

// fingerprint holds data about a name that quickly rules out dissimilar words.
type fingerprint struct {
	// normalized is the name without separators, in lower case.
	normalized string
	letters    uint64
}

// All returns the names. The caller must not change them.
func (k *Known) All() []string { return k.names }

// Among prepares names for comparison with words. before may be nil. If it holds the same names, it is returned with
// its cached answers; if it holds nearly the same names, their prepared data are reused.
func Among(names []string, before *Known) *Known {
	if before != nil && slices.Equal(before.names, names) {
		return before
	}

	k := &Known{names: names, fingerprints: make([]fingerprint, len(names)), cachedResults: make(map[string][]string)}
	head := 0
	tail := 0
	if before != nil {
		head, tail = commonEnds(names, before.names)
		copy(k.fingerprints, before.fingerprints[:head])
		copy(k.fingerprints[len(names)-tail:], before.fingerprints[len(before.names)-tail:])
	}

	for i := head; i < len(names)-tail; i++ {
		k.fingerprints[i] = fingerprint{normalize(names[i]), letterSet(names[i])}
	}

	return k
}

// commonEnds returns how many names two lists have in common at the start and at the end.
func commonEnds(a, b []string) (head, tail int) {
	n := min(len(a), len(b))
	for head < n && a[head] == b[head] {
		head++
	}

	for tail < n-head && a[len(a)-1-tail] == b[len(b)-1-tail] {
		tail++
	}

	return head, tail
}

// Names returns up to three of the known names that are similar to word, the most similar first (DIA-46). It never
// returns word itself.
func Names(word string, known []string) []string { return Among(known, nil).Names(word) }

// Names returns up to three of the names that are similar to word, the most similar first (DIA-46). It never returns
// word itself.
func (k *Known) Names(word string) []string {
	if word == "" {
		return nil
	}

	k.mu.Lock()
	defer k.mu.Unlock()

	names, asked := k.cachedResults[word]
	if !asked {
		names = k.search(word)
		k.cachedResults[word] = names
	}

	return slices.Clone(names)
}

// search computes the result of Names without the cache.
func (k *Known) search(word string) []string {
	var found []candidate
	limit := max(1, len(word)/3)
	plain := fingerprint{normalize(word), letterSet(word)}
	for i, name := range k.names {
		if name != word && name != "" {
			if c, ok := classify(word, name, plain, k.fingerprints[i], limit); ok {
				found = append(found, c)
			}
		}
	}

	slices.SortFunc(found, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.class, b.class),
			cmp.Compare(a.distance, b.distance), strings.Compare(a.name, b.name))
	})

	found = slices.Compact(found)
	names := make([]string, 0, maxSuggestions)
	for _, c := range found[:min(maxSuggestions, len(found))] {
		names = append(names, c.name)
	}

	return names
}

// classify returns the class of similarity and the distance between a word and a name, or false if they are not
// similar. limit is the greatest distance that is accepted.
func classify(word, name string, w, n fingerprint, limit int) (candidate, bool) {
	if w.normalized == n.normalized {
		if strings.EqualFold(word, name) {
			return candidate{name, classSameLetters, 0}, true
		}
		return candidate{name, classSameWords, 0}, true
	}

	if minDistance(w.letters, n.letters) <= limit {
		if d := Distance(word, name, limit); d <= limit {
			return candidate{name, classFewEdits, d}, true
		}
	}

	if len(word) >= 3 && len(word) < len(name) && strings.EqualFold(name[:len(word)], word) {
		return candidate{name, classPrefix, len(name) - len(word)}, true
	}

	return candidate{}, false
}

var separators = strings.NewReplacer("-", "", "_", "", ".", "")

// normalize returns s in lower case and without separators.
func normalize(s string) string { return strings.ToLower(separators.Replace(s)) }

// letterSet returns the set of bytes of a word. Common characters of names have their own bits, others share bits.
func letterSet(s string) (set uint64) {
	for i := range len(s) {
		set |= 1 << ((s[i] - '0') % 64)
	}
	return set
}

// minDistance returns a lower bound of the distance between two words, because one edit adds or removes at most one
// letter.
func minDistance(a, b uint64) int { return max(bits.OnesCount64(a&^b), bits.OnesCount64(b&^a)) }

// Distance returns the Damerau-Levenshtein distance of two words; an adjacent swap counts 1. If the distance is above
// limit, the result is only known to be above limit.
func Distance(a, b string, limit int) int {
	if d := len(a) - len(b); d > limit || -d > limit {
		return limit + 1
	}

	var room [3 * 32]int // large enough for most names, so that nothing is allocated
	n := len(b) + 1
	rows := room[:]
	if 3*n > len(room) {
		rows = make([]int, 3*n)
	}

	before := rows[:n]
	last := rows[n : 2*n]

	row := rows[2*n : 3*n]
	for j := range row {
		row[j] = j
	}

	for i := 1; i <= len(a); i++ {
		before, last, row = last, row, before
		row[0] = i

		minimum := i
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}

			row[j] = min(last[j]+1, row[j-1]+1, last[j-1]+cost)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], before[j-2]+1)
			}

			minimum = min(minimum, row[j])
		}

		if minimum > limit {
			return limit + 1
		}
	}

	return row[len(b)]
}
