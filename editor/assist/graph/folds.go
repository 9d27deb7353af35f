package graph

import (
	"cmp"
	"slices"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Folds returns blocks, groups of comments and groups of imports with at least two lines, in order.
func (Language) Folds(snap langquery.Snapshot, file string) []langquery.Fold {
	d, ok := openDocument(snap, file)
	if !ok {
		return nil
	}

	f := foldCollector{text: d.text}
	for start, c := range d.tree.Chunks() {
		f.start = start
		for n := range c.Nodes() {
			f.visitNode(n)
		}
	}

	f.endComments()
	f.endImports()
	slices.SortStableFunc(f.out, func(a, b langquery.Fold) int {
		return cmp.Or(cmp.Compare(a.Span.Start, b.Span.Start), cmp.Compare(b.Span.End, a.Span.End))
	})

	return f.out
}

// foldCollector collects the folds of a text, node by node.
type foldCollector struct {
	text                      string
	start                     int
	out                       []langquery.Fold
	comments, imports         source.Span // the current groups
	commentLines, importLines int         // the number of lines in each group
}

// visitNode collects the folding ranges of a node and its children. A block gets its own range, and consecutive
// comments or imports are gathered into one range.
func (f *foldCollector) visitNode(n syntax.Node) {
	kind := n.Kind()
	if kind != syntax.Comment {
		f.endComments()
	}
	if kind != syntax.Import && kind != syntax.Blank && kind != syntax.Comment {
		f.endImports()
	}

	line := n.Span().Shift(f.start).Trim(f.text)
	switch {
	case kind == syntax.Comment:
		f.commentLines++
		f.comments = extendRun(f.comments, line, f.commentLines == 1)

	case kind == syntax.Import:
		f.importLines++
		f.imports = extendRun(f.imports, line, f.importLines == 1)

	case n.Opens():
		if n.Span().Len() > n.Head().Len()+1 {
			f.add(line, langquery.FoldBlock)
		}

		for child := range n.Children() {
			f.visitNode(child)
		}

		f.endComments()
	}
}

func extendRun(run, line source.Span, first bool) source.Span {
	if first {
		return line
	}
	return source.Span{Start: run.Start, End: line.End}
}

func (f *foldCollector) endComments() {
	if f.commentLines > 1 {
		f.add(f.comments, langquery.FoldComment)
	}
	f.commentLines = 0
}

func (f *foldCollector) endImports() {
	if f.importLines > 1 {
		f.add(f.imports, langquery.FoldImports)
	}
	f.importLines = 0
}

// add adds a fold if it has several lines.
func (f *foldCollector) add(s source.Span, kind langquery.FoldKind) {
	for _, b := range []byte(s.Of(f.text)) {
		if b == '\n' {
			f.out = append(f.out, langquery.Fold{Span: s, Kind: kind})
			return
		}
	}
}
