// Package filesearch searches for a text in every file of an application.
package filesearch

import (
	"strings"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/model/source"
)

// Hit is one occurrence of the text.
type Hit struct {
	source.Place
	Line   int    // counted from 1
	Text   string // the line, without its line ending
	Start  int    // where the hit begins in the line, in bytes
	Locked bool   // the file is read-only
}

// End returns where the hit ends in its line, in bytes. A hit that spans several lines is cut at the end of the first
// line.
func (h Hit) End() int { return min(len(h.Text), h.Start+h.Span.Len()) }

// Found is the result of a search.
type Found struct {
	Query text.Query
	Hits  []Hit // sorted by file, then by position; files of packages come last
	Files int   // number of files with a hit
	More  bool  // there are more hits than the limit
}

// In searches all text files of an application, including unsaved text, and stops after limit hits. Files that were not
// read yet are read from the disk.
func In(ws *workspace.Workspace, q text.Query, limit int) Found {
	f := Found{Query: q}

	if q.Text == "" {
		return f
	}

	snap := ws.Snapshot()
	for _, file := range snap.OwnFirst(snap.All) {
		doc, err := ws.Read(file)
		if err != nil || doc.Text == "" {
			continue // deleted since, or not a text
		}

		spans := q.All(doc.Text, limit-len(f.Hits)+1)
		if len(spans) == 0 {
			continue
		}

		f.More = len(f.Hits)+len(spans) > limit
		if f.More {
			spans = spans[:limit-len(f.Hits)]
		}

		if len(spans) > 0 {
			f.Files++
			f.Hits = append(f.Hits, toHits(file, doc, spans)...)
		}

		if f.More {
			break
		}
	}

	return f
}

// toHits converts the spans that matched in a file to hits, with the number and the text of their lines.
func toHits(file string, doc workspace.Doc, spans []source.Span) []Hit {
	lines := source.NewLines(doc.Text)
	all := make([]Hit, len(spans))
	for i, s := range spans {
		n := lines.Line(s.Start)
		start := lines.Start(n)
		line, _, _ := strings.Cut(doc.Text[start:], "\n")
		all[i] = Hit{
			Place:  source.Place{File: file, Span: s},
			Line:   n,
			Text:   strings.TrimSuffix(line, "\r"),
			Start:  s.Start - start,
			Locked: doc.ReadOnly != "",
		}
	}

	return all
}

// Replaced returns the change that replaces the hits, and how many it replaces. It skips the hits whose index is in
// without, hits in read-only files, and hits that already have the new text.
func (f Found) Replaced(replacement string, without map[int]bool) (source.Change, int) {
	var c source.Change
	for i, h := range f.Hits {
		if !h.Locked && !without[i] && h.Text[h.Start:h.End()] != replacement {
			c.Edits = append(c.Edits, source.Edit{Place: h.Place, With: replacement})
		}
	}
	return c, len(c.Edits)
}

// Replaced returns the hit as it will be after the replacement: its line contains the new text, and the hit covers that
// text.
func (h Hit) Replaced(replacement string) Hit {
	h.Text = h.Text[:h.Start] + replacement + h.Text[h.End():]
	h.Span.End = h.Span.Start + len(replacement)
	return h
}
