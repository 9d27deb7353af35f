package editor

import (
	"slices"
	"sort"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// problemCache caches the problems of one file in one snapshot, sorted by position.
type problemCache struct {
	snap *workspace.Snapshot
	list []diag.Problem
}

// problems returns the problems in the file of a tab, sorted by position.
func (p *Pane) problems(t *tab) []diag.Problem {
	if p.snap == nil {
		return nil
	}

	if t.problemCache.snap != p.snap {
		t.problemCache = problemCache{snap: p.snap}
		for _, d := range p.snap.Problems {
			d.Place, d.Range = d.Spot()
			if d.Place.File == t.file {
				t.problemCache.list = append(t.problemCache.list, d)
			}
		}

		slices.SortStableFunc(t.problemCache.list, func(a, b diag.Problem) int {
			return a.Place.Span.Start - b.Place.Span.Start
		})
	}

	return t.problemCache.list
}

// problemsInLine returns the problems that start in a line. Problems after the end of the text belong to the last line.
func (p *Pane) problemsInLine(t *tab, line int) []diag.Problem {
	all := p.problems(t)
	s := t.buf.Text()
	from := func(offset int) int {
		return sort.Search(len(all), func(i int) bool { return all[i].Place.Span.Start >= offset })
	}
	if line == s.Lines()-1 {
		return all[from(s.LineStart(line)):]
	}

	full := s.FullLine(line)
	return all[from(full.Start):from(full.End)]
}

// currentProblem returns the problem to explain in the cursor's line. That is the problem at the cursor, or else the
// most severe problem of the line.
func (p *Pane) currentProblem() (diag.Problem, bool) {
	t := p.currentTab()
	if t == nil {
		return diag.Problem{}, false
	}

	at := t.buf.Cursor().Head
	best := diag.Problem{}
	rank := -1
	for _, d := range p.problemsInLine(t, t.buf.Text().LineOf(at)) {
		r := int(diag.Hint - d.Level())
		if d.Place.Span.Contains(at) {
			r += 10
		}

		if r > rank {
			best = d
			rank = r
		}
	}

	return best, rank >= 0
}

// fixTitles returns the titles of the quick fixes of the current problem.
func (p *Pane) fixTitles() []string {
	d, ok := p.currentProblem()
	if !ok {
		return nil
	}
	return p.fixes.Titles(p.snap, d, p.options.Language)
}

// quickFix applies the quick fix of the current problem, or lets the user choose if there are several.
func (p *Pane) quickFix() []pane.Intent {
	d, ok := p.currentProblem()
	if !ok {
		return nil
	}
	return pane.OfferFixes(p.fixes.Of(p.snap, d, p.options.Language), p.options.Language)
}

// levelRole returns the colour role of a level.
func levelRole(l diag.Level) theme.Role {
	return [...]theme.Role{theme.Severe, theme.Warning, theme.Hint}[l]
}

// levelSign returns the character for a level in the gutter.
func levelSign(g *theme.Glyphs, l diag.Level) string {
	return [...]string{g.Severe, g.Warning, g.Hint}[l]
}

// shareSelection makes the declaration at the cursor the selection that all panes share, unless it already is.
func (p *Pane) shareSelection(t *tab) []pane.Intent {
	sel := p.declarationAtCursor(t)
	id := sel.Instance + "\n" + sel.Type
	if sel == (pane.Select{}) || id == p.lastShared {
		return nil
	}

	p.lastShared = id
	return []pane.Intent{sel}
}

// declarationAtCursor returns the type or the instance whose declaration contains the cursor.
func (p *Pane) declarationAtCursor(t *tab) pane.Select {
	tree := p.syntaxTree(t)
	if tree == nil || t.buf.Text().Len() == 0 {
		return pane.Select{}
	}

	at := t.buf.Cursor().Head
	base, chunk := tree.ChunkAt(at)
	if chunk == nil {
		return pane.Select{}
	}

	item := chunk.Item()
	switch item.Kind() {
	case syntax.Component, syntax.Facet:
		return pane.Select{Type: item.Name().Of(chunk.Text())}
	case syntax.Instance:
		return pane.Select{Instance: p.instancePath(t.file, base+innermostInstance(item, at-base).Head().Start)}
	}

	return pane.Select{}
}

// innermostInstance returns the innermost instance block at an offset.
func innermostInstance(n syntax.Node, at int) syntax.Node {
	for child := range n.Children() {
		if s := child.Span(); child.Kind() == syntax.Instance && s.Start <= at && at < s.End {
			return innermostInstance(child, at)
		}
	}
	return n
}

// instancePath returns the path of the instance whose header starts at an offset of a file.
func (p *Pane) instancePath(file string, header int) string {
	if p.snap == nil || p.snap.Result == nil || p.snap.Result.App == nil {
		return ""
	}

	for path, i := range model.Walk(p.snap.Result.App.Instances) {
		if i.File == file && i.Base+i.Header.Start == header {
			return path
		}
	}

	return ""
}

// underlinedSpan returns the part of a problem's span that is underlined. It covers at least one character.
func underlinedSpan(d diag.Problem, size int) source.Span {
	s := d.Place.Span
	s.Start = max(0, min(s.Start, size))
	s.End = max(s.Start, min(s.End, size))
	if s.Start == s.End {
		s.End++
	}

	return s
}
