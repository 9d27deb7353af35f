package refactor

import (
	"cmp"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/decl"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// harmlessFixes returns the fixes that cause no new severe finding in the text (DIA-52).
func (s *fixSearch) harmlessFixes() []diag.Fix {
	for i := range s.fixes {
		s.fixes[i].Edits = sortedEdits(s.fixes[i].Edits)
	}

	return slices.DeleteFunc(s.fixes, func(f diag.Fix) bool {
		return !isApplicable(s.cache, s.Result, f.Change()) || addsSevereFindings(s.Result, f.Edits) ||
			(s.problem.Category() == diag.Parsing && !s.reducesErrors(f.Edits))
	})
}

// reducesErrors reports whether edits reduce the number of errors in the file of the finding. A fix of one line may
// only move the error to the next line.
func (s *fixSearch) reducesErrors(edits []source.Edit) bool {
	f := s.Result.Files[s.problem.Place.File]
	if f == nil || f.Tree == nil || len(edits) == 0 {
		return true
	}

	part := surroundingChunks(f.Tree, s.problem.Place.Span)
	var local []source.Edit
	for _, e := range edits {
		if e.Place.File == f.Name {
			more := surroundingChunks(f.Tree, e.Place.Span)
			part.Start = min(part.Start, more.Start)
			part.End = max(part.End, more.End)
		}
	}

	for _, e := range edits {
		if e.Place.File == f.Name {
			local = append(local, source.Edit{Place: source.Place{Span: e.Place.Span.Shift(-part.Start)}, With: e.With})
		}
	}

	before := part.Of(f.Text)
	errors := func(text string) int { return len(syntax.Parse(text).Errors()) }
	return errors(source.Apply(before, local)) < errors(before)
}

// isApplicable reports whether the new and moved files of a change have valid names that are not used yet, and whether
// the change leaves packages as they are.
func isApplicable(cache *fixCache, r *load.Result, c source.Change) bool {
	if changesPackage(r, c) {
		return false
	}

	for _, file := range c.Files {
		if !isValidFileName(file.Name) || cache.exists(r, file.Name) || !isValidNewFile(file) {
			return false
		}
	}

	for _, m := range c.Moves {
		if !isValidFileName(m.To) || cache.exists(r, m.To) {
			return false
		}
	}

	return true
}

func changesPackage(r *load.Result, c source.Change) bool {
	packaged := func(name string) bool { return r.PackageOf(name) != nil }
	return slices.ContainsFunc(c.Edits, func(e source.Edit) bool { return packaged(e.Place.File) }) ||
		slices.ContainsFunc(c.Files, func(f source.File) bool { return packaged(f.Name) }) ||
		slices.ContainsFunc(c.Moves, func(m source.Move) bool { return packaged(m.From) || packaged(m.To) }) ||
		slices.ContainsFunc(c.UTF8, packaged)
}

// isValidNewFile reports whether a new graph or instances file has no severe finding in its text. Other files are not
// checked.
func isValidNewFile(f source.File) bool {
	switch strings.ToLower(path.Ext(f.Name)) {
	case ".graph", ".instances":
		return len(findSevere(syntax.Parse(f.Text))) == 0
	}
	return true
}

// isValidFileName reports whether the name of a file is valid on all systems, and inside the folder.
func isValidFileName(name string) bool {
	return fs.ValidPath(name) &&
		!strings.ContainsFunc(name, func(r rune) bool { return r < ' ' || strings.ContainsRune(`\:*?"<>|`, r) })
}

// sortedEdits sorts edits by file, then by place. At the same place, insertions come before deletions.
func sortedEdits(edits []source.Edit) []source.Edit {
	edits = slices.Clone(edits)
	slices.SortStableFunc(edits, func(a, b source.Edit) int {
		x := a.Place
		y := b.Place
		return cmp.Or(strings.Compare(x.File, y.File), x.Span.Start-y.Span.Start, x.Span.End-y.Span.End)
	})
	return edits
}

// addsSevereFindings reports whether edits cause more severe findings of the families P_ and PM_. Only the changed
// constructs and their neighbours are parsed again.
func addsSevereFindings(r *load.Result, edits []source.Edit) bool {
	byFile := map[string][]source.Edit{}
	for _, e := range edits {
		byFile[e.Place.File] = append(byFile[e.Place.File], e)
	}

	for file, list := range byFile {
		if f := r.Files[file]; f != nil && f.Tree != nil && worsensFile(f.Tree, list) {
			return true
		}
	}

	return false
}

// worsensFile reports whether edits add severe findings to a file. It compares each run of changed chunks before and
// after the edits.
func worsensFile(t *syntax.Tree, edits []source.Edit) bool {
	edits = slices.Clone(edits)
	slices.SortStableFunc(edits, func(a, b source.Edit) int { return a.Place.Span.Start - b.Place.Span.Start })

	whole := t.Kind()
	strange := whole == syntax.Undetermined
	for rest := edits; len(rest) > 0; {
		part := surroundingChunks(t, rest[0].Place.Span)
		n := 1
		for n < len(rest) && rest[n].Place.Span.Start <= part.End {
			part.End = max(part.End, surroundingChunks(t, rest[n].Place.Span).End)
			n++
		}

		kind, bad := worsensPart(t, part, rest[:n])
		if bad {
			return true
		}

		strange = strange || (kind != whole && kind != syntax.Empty && kind != syntax.Aggregator)
		rest = rest[n:]
	}

	return strange && mixesLanguages(t, edits)
}

// surroundingChunks returns the chunks that a span touches, with one chunk before and some chunks after them, because
// the ends of a block may depend on them.
func surroundingChunks(t *syntax.Tree, s source.Span) source.Span {
	start, chunk := t.ChunkAt(max(0, s.Start-1))
	if chunk == nil {
		return source.Span{End: len(t.Text())}
	}

	if start > 0 {
		start, _ = t.ChunkAt(start - 1)
	}

	last, chunk := t.ChunkAt(s.End)
	return source.Span{Start: start, End: t.Settled(last + len(chunk.Text()))}
}

// worsensPart applies edits to a part of a text, and reports whether this adds severe findings. It also returns the
// kind of the constructs in the edited part.
func worsensPart(t *syntax.Tree, part source.Span, edits []source.Edit) (kind syntax.FileKind, bad bool) {
	before := part.Of(t.Text())
	local := make([]source.Edit, len(edits))
	for i, e := range edits {
		local[i] = source.Edit{Place: source.Place{Span: e.Place.Span.Shift(-part.Start)}, With: e.With}
	}

	after := source.Apply(before, local)

	// Without a line end, the end of a part would be joined with the text after it.
	if part.End < len(t.Text()) && after != "" && !strings.HasSuffix(after, "\n") {
		return kind, true
	}

	tree := syntax.Parse(after)
	was := findSevere(syntax.Parse(before))
	now := findSevere(tree)
	for code, places := range now {
		if len(places) > len(was[code]) && !was.coversLinesOf(before, local, places) {
			return kind, true
		}
	}

	return tree.Kind(), false
}

// mixesLanguages reports whether edits turn the file into a mixture of both languages.
func mixesLanguages(t *syntax.Tree, edits []source.Edit) bool {
	mixture := func(e syntax.Error) bool { return e.Code == diag.PInvalidFileType }
	return !slices.ContainsFunc(t.Errors(), mixture) &&
		slices.ContainsFunc(t.Reparse(source.Apply(t.Text(), edits)).Errors(), mixture)
}

// severeOffsets holds the offsets of the severe findings of a text, by code.
type severeOffsets map[diag.Code][]int

// coversLinesOf reports whether the line of each offset in places already had a severe finding before the edits.
// Another finding on the same line is the same mistake.
func (f severeOffsets) coversLinesOf(before string, edits []source.Edit, places []int) bool {
	bad := map[int]bool{}
	for _, had := range f {
		for _, at := range had {
			bad[lineStart(before, at)] = true
		}
	}
	return !slices.ContainsFunc(places, func(at int) bool {
		return !bad[lineStart(before, offsetBeforeEdits(edits, at))]
	})
}

func lineStart(text string, at int) int {
	return strings.LastIndexByte(text[:min(at, len(text))], '\n') + 1
}

// offsetBeforeEdits converts an offset in the edited text to an offset in the original text. Inserted text has the
// offset of its insertion.
func offsetBeforeEdits(edits []source.Edit, at int) int {
	shift := 0
	for _, e := range sortedEdits(edits) {
		start := e.Place.Span.Start + shift
		if at < start {
			break
		}
		if at < start+len(e.With) {
			return e.Place.Span.Start
		}
		shift += len(e.With) - e.Place.Span.Len()
	}

	return at - shift
}

// findSevere returns the severe findings of a text that the historical platform also reports.
func findSevere(tree *syntax.Tree) severeOffsets {
	found := severeOffsets{}
	for at, chunk := range tree.Chunks() {
		for _, e := range chunk.Errors() {
			if diag.Lookup(e.Code).Level == diag.Severe {
				found[e.Code] = append(found[e.Code], at+e.Span.Start)
			}
		}

		for _, p := range decl.Of(chunk, decl.Options{}).Problems {
			if p.Level() == diag.Severe && !p.Code.Ours() {
				found[p.Code] = append(found[p.Code], at+p.Place.Span.Start)
			}
		}
	}

	return found
}
