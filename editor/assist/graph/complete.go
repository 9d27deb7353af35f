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
func (Language) Complete(snap langquery.Snapshot, file string, at int) langquery.Completion {
	d, ok := openDocument(snap, file)
	if !ok {
		return langquery.Completion{}
	}

	s := d.cursorAt(at)
	if s.closesBlock || s.inComment(d.text) {
		return langquery.Completion{}
	}

	comp := &completer{document: d, cursor: s}
	switch owner, inside := s.innermostBlock(); {
	case inside && owner.Kind() == syntax.Instance:
		comp.completeInInstance(owner)
		comp.offerClosingBracket(owner)
	case inside:
		comp.completeInType(owner)
		comp.offerClosingBracket(owner)
	default:
		comp.completeAtTopLevel()
	}

	return comp.completion()
}

// offerClosingBracket offers to close an open block.
func (comp *completer) offerClosingBracket(owner syntax.Node) {
	if isUnclosed(owner) && syntax.Trim(comp.line.Of(comp.text)) == "" {
		comp.offerWord(rankCount-1, langquery.KindKeyword, "}", comp.translate("close the block"), "")
	}
}

// maxItems is the maximum number of items in one answer. The client asks again after the next letter.
const maxItems = 250

// completer collects the completions at a place.
type completer struct {
	*document
	cursor
	// replace is the span that an item replaces, and typed is the text of that span before the cursor.
	replace source.Span
	typed   string
	// lead and tail are added around each item, for example a missing comma.
	lead, tail      string
	candidates      []candidate
	candidateCounts [render.Spread + 1][rankCount]int // number of candidates by similarity and rank
	truncated       bool                              // some candidates were left out
	siblings        map[string]bool                   // caches the result of siblingNames
}

// candidate is a possible item. The item is built only if it is among the best.
type candidate struct {
	rank  int // lower is better
	label string
	build func(comp *completer, c candidate) langquery.Item
	data  any // the data for build
	score int
}

// setReplaceSpan sets the span to replace.
func (comp *completer) setReplaceSpan(s source.Span) {
	comp.replace = s
	comp.typed = s.Of(comp.text)
	if comp.at < s.End {
		comp.typed = comp.text[s.Start:max(comp.at, s.Start)]
	}
}

// offer adds a candidate if it matches the typed text.
func (comp *completer) offer(rank int, label string, data any, build func(*completer, candidate) langquery.Item) {
	if score, ok := comp.admits(rank, label); ok {
		comp.addCandidate(candidate{rank: rank, label: label, build: build, data: data, score: score})
	}
}

// admits returns how well a label matches the typed text. ok is false if it does not match, or if there are already
// maxItems equally good candidates, in which case admits marks the answer as truncated.
func (comp *completer) admits(rank int, label string) (score int, ok bool) {
	score, ok = render.MatchScore(label, comp.typed)
	if ok && comp.candidateCounts[score][rank] >= maxItems {
		comp.truncated = true
		return score, false
	}
	return score, ok
}

func (comp *completer) addCandidate(c candidate) {
	comp.candidateCounts[c.score][c.rank]++
	comp.candidates = append(comp.candidates, c)
}

// offerWord offers a word that is inserted as it is.
func (comp *completer) offerWord(rank int, kind langquery.Kind, label, detail, doc string) {
	comp.offer(rank, label, nil, func(*completer, candidate) langquery.Item {
		return langquery.Item{Label: label, Kind: kind, Detail: detail, Doc: doc, Text: label}
	})
}

// offerSnippet offers a text with tab stops.
func (comp *completer) offerSnippet(rank int, kind langquery.Kind, label, detail, doc, text string) {
	comp.offer(rank, label, nil, func(*completer, candidate) langquery.Item {
		return langquery.Item{Label: label, Kind: kind, Detail: detail, Doc: doc, Text: text, Snippet: true}
	})
}

// completion converts the best candidates to items.
func (comp *completer) completion() langquery.Completion {
	best := sortCandidates(comp.candidates)
	out := langquery.Completion{Incomplete: comp.truncated || len(best) > maxItems}
	for i, c := range best[:min(len(best), maxItems)] {
		item := c.build(comp, c)
		item.Replace = comp.replace

		if comp.lead != "" || comp.tail != "" {
			item.Text = comp.lead + item.Text + comp.tail
		}
		if item.Filter == "" && item.Label != c.label {
			item.Filter = c.label
		}

		item.Sort = fmt.Sprintf("%04d", i)
		out.Items = append(out.Items, item)
	}

	return out
}

// sortCandidates sorts candidates by similarity, rank and label.
func sortCandidates(list []candidate) []candidate {
	slices.SortStableFunc(list, func(a, b candidate) int {
		return cmp.Or(a.score-b.score, a.rank-b.rank, strings.Compare(a.label, b.label))
	})
	return list
}

// rankCount is greater than any rank.
const rankCount = 100

// tabStop returns a tab stop with a default text.
func tabStop(n int, text string) string { return fmt.Sprintf("${%d:%s}", n, render.Escape(text)) }

// restOfLine returns the text of the line after an offset, without its comment.
func (comp *completer) restOfLine(from int) string {
	line := comp.text[min(from, comp.line.End):comp.line.End]
	if hash := strings.IndexByte(line, '#'); hash >= 0 {
		line = line[:hash]
	}
	return syntax.Trim(line)
}

// wordAround returns the span of the name around the offset.
func (comp *completer) wordAround() source.Span {
	s := source.Span{Start: comp.at, End: comp.at}
	for s.Start > comp.line.Start && isNameByte(comp.text[s.Start-1]) {
		s.Start--
	}

	for s.End < comp.line.End && isNameByte(comp.text[s.End]) {
		s.End++
	}

	return s
}

func isNameByte(b byte) bool {
	return b == '_' || b == '-' || b == '.' || ('0' <= b && b <= '9') ||
		('a' <= b && b <= 'z') || ('A' <= b && b <= 'Z')
}
