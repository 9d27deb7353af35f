package assist

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/graph"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/names"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Selections returns growing parts of the text around a place: word, entry, value, line, block, file.
func Selections(snap langquery.Snapshot, file string, at int) []source.Span {
	text, ok := snap.Text(file)
	if !ok || at < 0 || at > len(text) {
		return nil
	}

	s := selectionCollector{text: text, at: at}
	s.add(source.Span{End: len(text)})
	s.add(s.wordSpan())

	if use, ok := names.At(snap, file, at); ok {
		s.add(use.Place.Span)
	}

	line := lineAround(text, at)
	s.add(line)
	s.add(line.Trim(text))

	if f := snap.Result.Files[file]; f != nil && f.Tree != nil {
		if base, chunk := f.Tree.ChunkAt(at); chunk != nil {
			s.addNodes(base, chunk.Nodes())
		}
	} else {
		s.add(paragraphAround(text, line))
	}

	return s.nestedParts()
}

// selectionCollector collects the parts that contain a place.
type selectionCollector struct {
	text  string
	at    int
	parts []source.Span
}

func (s *selectionCollector) add(part source.Span) {
	if part.Len() > 0 && part.Contains(s.at) {
		s.parts = append(s.parts, part)
	}
}

// nestedParts returns the parts as a chain in which each part contains the previous part. Parts that do not fit are
// left out.
func (s *selectionCollector) nestedParts() (list []source.Span) {
	slices.SortFunc(s.parts, func(a, b source.Span) int { return cmp.Or(a.Len()-b.Len(), a.Start-b.Start) })
	for _, p := range s.parts {
		if n := len(list); n == 0 || (p.Start <= list[n-1].Start && p.End >= list[n-1].End && p != list[n-1]) {
			list = append(list, p)
		}
	}
	return list
}

// wordSpan returns the run of letters around the place.
func (s *selectionCollector) wordSpan() source.Span {
	w := source.Span{Start: s.at, End: s.at}
	for w.Start > 0 && isLetter(s.text[w.Start-1]) {
		w.Start--
	}

	for w.End < len(s.text) && isLetter(s.text[w.End]) {
		w.End++
	}

	return w
}

func isLetter(c byte) bool {
	return c == '_' || c == '-' || ('a' <= c && c <= 'z') ||
		('A' <= c && c <= 'Z') || ('0' <= c && c <= '9') || c >= 0x80
}

// addNodes adds the constructs that contain the place, from the outside.
func (s *selectionCollector) addNodes(base int, nodes iter.Seq[syntax.Node]) {
	for n := range nodes {
		if !n.Span().Shift(base).Contains(s.at) {
			continue
		}

		switch {
		case n.Opens():
			s.addBlock(base, n)
		case n.Kind() == syntax.Property:
			s.addProperty(base, n)
		}

		s.add(n.Head().Shift(base))
	}
}

// addBlock adds a block with the comments right above it, then the text between its brackets.
func (s *selectionCollector) addBlock(base int, n syntax.Node) {
	whole := graph.Extent(base, n)
	s.add(whole)

	above := whole
	for above.Start > 0 {
		line := lineAround(s.text, lineStart(s.text, above.Start)-1)
		if above.Start == lineStart(s.text, 0) || !strings.HasPrefix(strings.TrimLeft(line.Of(s.text), " \t"), "#") {
			break
		}
		above.Start = line.Start
	}

	s.add(above)

	open := n.Bracket().Shift(base)
	shut := n.Close().Shift(base)
	if open.Len() > 0 && shut.Start > open.End {
		inside := (source.Span{Start: open.End, End: shut.Start}).Trim(s.text)
		// Use whole lines, so that the first line is a part of the span.
		inside.Start = max(lineStart(s.text, inside.Start), open.End)
		s.add(inside)
	}

	s.addNodes(base, n.Children())
}

// addProperty adds the value of a property and, in a list, its entry.
func (s *selectionCollector) addProperty(base int, n syntax.Node) {
	value := n.Value().Shift(base).Trim(s.text)
	s.add(value)

	start := value.Start
	quoted := false
	for i := value.Start; i <= value.End; i++ {
		if i < value.End && s.text[i] == '"' {
			quoted = !quoted
		}

		if i == value.End || (s.text[i] == ',' && !quoted) {
			s.add((source.Span{Start: start, End: i}).Trim(s.text))
			start = i + 1
		}
	}
}

func lineStart(text string, at int) int { return strings.LastIndexByte(text[:max(at, 0)], '\n') + 1 }

func lineAround(text string, at int) source.Span {
	at = max(at, 0)
	line := source.Span{Start: lineStart(text, at), End: len(text)}
	if n := strings.IndexByte(text[at:], '\n'); n >= 0 {
		line.End = at + n
	}

	return line
}

// paragraphAround extends a line to the lines around it, up to blank lines. It returns nothing for a blank line.
func paragraphAround(text string, line source.Span) source.Span {
	if line.Trim(text).Len() == 0 {
		return source.Span{}
	}

	p := line
	for p.Start > 0 {
		above := lineAround(text, p.Start-1)
		if above.Trim(text).Len() == 0 {
			break
		}
		p.Start = above.Start
	}

	for p.End < len(text) {
		below := lineAround(text, p.End+1)
		if below.Trim(text).Len() == 0 {
			break
		}
		p.End = below.End
	}

	return p
}
