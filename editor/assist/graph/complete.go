package graph

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Complete returns the valid completions at a place, the best first. The client must indent further lines of an
// inserted text like its first line.
func (Language) Complete(g langquery.Snapshot, file string, at int) langquery.Completion {
	p, ok := open(g, file)
	if !ok {
		return langquery.Completion{}
	}

	s := p.spotAt(at)
	if s.closing || s.inComment(p.text) {
		return langquery.Completion{}
	}

	w := &writer{page: p, spot: s}
	switch owner, inside := s.owner(); {
	case inside && owner.Kind() == syntax.Instance:
		w.inInstance(owner)
		w.bracket(owner)
	case inside:
		w.inType(owner)
		w.bracket(owner)
	default:
		w.atTop()
	}

	return w.completion()
}

// bracket offers to close an open block.
func (w *writer) bracket(owner syntax.Node) {
	if unclosed(owner) && syntax.Trim(w.line.Of(w.text)) == "" {
		w.plainItem(ranks-1, langquery.KindKeyword, "}", w.translate("close the block"), "")
	}
}

// maxItems is the maximum number of items in one answer. The client asks again after the next letter.
const maxItems = 250

// writer collects the completions at a place.
type writer struct {
	*page
	spot
	// replace is the span that an item replaces, and typed is the text of that span before the cursor.
	replace source.Span
	typed   string
	// lead and tail are added around each item, for example a missing comma.
	lead, tail string
	list       []candidate
	size       [render.Spread + 1][ranks]int // number of candidates by similarity and rank
	more       bool                          // some candidates were left out
	taken      map[string]bool               // caches the result of siblingNames
}

// candidate is a possible item. The item is built only if it is among the best.
type candidate struct {
	rank  int // lower is better
	label string
	make  func(w *writer, c candidate) langquery.Item
	of    any // the data for build
	score int
}

// word sets the span to replace.
func (w *writer) word(s source.Span) {
	w.replace = s
	w.typed = s.Of(w.text)
	if w.at < s.End {
		w.typed = w.text[s.Start:max(w.at, s.Start)]
	}
}

// offer adds a candidate if it matches the typed text.
func (w *writer) offer(rank int, label string, of any, make func(*writer, candidate) langquery.Item) {
	if score, ok := w.wants(rank, label); ok {
		w.take(candidate{rank: rank, label: label, make: make, of: of, score: score})
	}
}

// admits returns how well a label matches the typed text. ok is false if it does not match, or if there are already
// maxItems equally good candidates, in which case admits marks the answer as truncated.
func (w *writer) wants(rank int, label string) (score int, ok bool) {
	score, ok = render.Resemble(label, w.typed)
	if ok && w.size[score][rank] >= maxItems {
		w.more = true
		return score, false
	}
	return score, ok
}

func (w *writer) take(c candidate) {
	w.size[c.score][c.rank]++
	w.list = append(w.list, c)
}

// plainItem offers a word that is inserted as it is.
func (w *writer) plainItem(rank int, kind langquery.Kind, label, detail, doc string) {
	w.offer(rank, label, nil, func(*writer, candidate) langquery.Item {
		return langquery.Item{Label: label, Kind: kind, Detail: detail, Doc: doc, Text: label}
	})
}

// snippet offers a text with tab stops.
func (w *writer) snippet(rank int, kind langquery.Kind, label, detail, doc, text string) {
	w.offer(rank, label, nil, func(*writer, candidate) langquery.Item {
		return langquery.Item{Label: label, Kind: kind, Detail: detail, Doc: doc, Text: text, Snippet: true}
	})
}

// completion converts the best candidates to items.
func (w *writer) completion() langquery.Completion {
	best := choose(w.list)
	out := langquery.Completion{Incomplete: w.more || len(best) > maxItems}
	for i, c := range best[:min(len(best), maxItems)] {
		item := c.make(w, c)
		item.Replace = w.replace

		if w.lead != "" || w.tail != "" {
			item.Text = w.lead + item.Text + w.tail
		}
		if item.Filter == "" && item.Label != c.label {
			item.Filter = c.label
		}

		item.Sort = fmt.Sprintf("%04d", i)
		out.Items = append(out.Items, item)
	}

	return out
}

// choose sorts candidates by similarity, rank and label.
func choose(list []candidate) []candidate {
	slices.SortStableFunc(list, func(a, b candidate) int {
		return cmp.Or(a.score-b.score, a.rank-b.rank, strings.Compare(a.label, b.label))
	})
	return list
}

// rankCount is greater than any rank.
const ranks = 100

// stop returns a tab stop with a default text.
func stop(n int, text string) string { return fmt.Sprintf("${%d:%s}", n, render.Escape(text)) }

// restOfLine returns the text of the line after an offset, without its comment.
func (w *writer) rest(from int) string {
	line := w.text[min(from, w.line.End):w.line.End]
	if hash := strings.IndexByte(line, '#'); hash >= 0 {
		line = line[:hash]
	}
	return syntax.Trim(line)
}

// wordAround returns the span of the name around the offset.
func (w *writer) wordAround() source.Span {
	s := source.Span{Start: w.at, End: w.at}
	for s.Start > w.line.Start && nameByte(w.text[s.Start-1]) {
		s.Start--
	}

	for s.End < w.line.End && nameByte(w.text[s.End]) {
		s.End++
	}

	return s
}

func nameByte(b byte) bool {
	return b == '_' || b == '-' || b == '.' || ('0' <= b && b <= '9') ||
		('a' <= b && b <= 'z') || ('A' <= b && b <= 'Z')
}
