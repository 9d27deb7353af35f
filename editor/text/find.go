package text

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/roboconf/workbench/model/source"
)

// Query is a text to search for.
type Query struct {
	Text string
	Case bool // case-sensitive
}

// All returns the matches in a text, in order and without overlaps. If limit is positive, it returns at most that many.
func (q Query) All(s string, limit int) []source.Span {
	var all []source.Span
	for at := 0; limit <= 0 || len(all) < limit; {
		m, ok := q.firstMatch(s, at)
		if !ok {
			break
		}
		all = append(all, m)
		at = m.End
	}

	return all
}

// firstMatch returns the first match at or after an offset.
func (q Query) firstMatch(s string, from int) (source.Span, bool) {
	if q.Text == "" || from > len(s) {
		return source.Span{}, false
	}

	if q.Case {
		i := strings.Index(s[from:], q.Text)
		return spanOf(from+i, len(q.Text)), i >= 0
	}

	folded := foldCase(q.Text)
	for at := from; at < len(s); {
		r, n := foldFirstRune(s[at:])
		if r == folded[0] {
			if end, ok := matchFoldedPrefix(s[at:], folded); ok {
				return spanOf(at, end), true
			}
		}
		at += n
	}

	return source.Span{}, false
}

// matchFoldedPrefix reports whether s starts with the case-folded characters, and returns the length of the match in
// bytes.
func matchFoldedPrefix(s string, folded []rune) (int, bool) {
	at := 0
	for _, want := range folded {
		if at >= len(s) {
			return 0, false
		}

		r, n := foldFirstRune(s[at:])
		if r != want {
			return 0, false
		}

		at += n
	}

	return at, true
}

// foldCase returns the characters of s in a form that is equal for texts that differ only in letter case.
func foldCase(s string) []rune {
	folded := make([]rune, 0, len(s))
	for at := 0; at < len(s); {
		r, n := foldFirstRune(s[at:])
		folded = append(folded, r)
		at += n
	}
	return folded
}

// foldFirstRune folds the case of the first character of s. An invalid byte is a character of its own that equals no
// other.
func foldFirstRune(s string) (rune, int) {
	if c := s[0]; c < utf8.RuneSelf {
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		return rune(c), 1
	}

	r, n := utf8.DecodeRuneInString(s)
	if r == utf8.RuneError && n == 1 {
		return -1 - rune(s[0]), 1
	}

	minimum := r
	for f := unicode.SimpleFold(r); f != r; f = unicode.SimpleFold(f) {
		minimum = min(minimum, f)
	}

	if 'A' <= minimum && minimum <= 'Z' {
		minimum += 'a' - 'A'
	}

	return minimum, n
}

// Next returns the first match that starts at or after an offset. After the end, the search continues at the start.
func (q Query) Next(s string, from int) (source.Span, bool) {
	if m, ok := q.firstMatch(s, max(0, from)); ok {
		return m, true
	}
	return q.firstMatch(s, 0)
}

// Previous returns the last match that ends at or before an offset. Before the start, the search continues at the end.
func (q Query) Previous(s string, from int) (source.Span, bool) {
	all := q.All(s, 0)
	for i := len(all) - 1; i >= 0; i-- {
		if all[i].End <= from {
			return all[i], true
		}
	}

	if len(all) == 0 {
		return source.Span{}, false
	}

	return all[len(all)-1], true
}

// ReplaceAll replaces all matches as one undo step and returns their number.
func (b *Buffer) ReplaceAll(q Query, with string) int {
	all := q.All(b.String(), 0)
	c := make(change, 0, len(all))
	for _, m := range all {
		if old := b.text.Slice(m); old != with {
			c = append(c, Edit{At: m.Start, Old: old, New: with})
		}
	}

	b.commitAndShiftCursors(c)
	return len(all)
}

// ReplaceSelection replaces the selection if it is a match, as one undo step; otherwise it returns false.
func (b *Buffer) ReplaceSelection(q Query, with string) bool {
	s := b.Cursor().Span()
	old := b.text.Slice(s)
	if m, ok := q.firstMatch(old, 0); !ok || m.Len() != len(old) {
		return false
	}

	b.commit(ungrouped, change{{At: s.Start, Old: old, New: with}}, []Cursor{At(s.Start + len(with))})
	return true
}
