package refactor

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Fixes returns all fixes for a finding, the most probable first. They include the fixes in the finding itself, and
// fixes that need the whole model (DIA-51). None causes a new severe finding of the families P_ and PM_ (DIA-52).
func Fixes(snap langquery.Snapshot, p diag.Problem) []diag.Fix {
	return newFixCache().findFixes(snap, p)
}

// fixCache holds data that the fixes of several findings share.
type fixCache struct {
	names map[string]bool // the names of instances in use; nil until first use
	files map[string]bool // existing files and folders; nil until first use
	// values holds the values of all variables, and the ports that fixes have reserved. It is nil until first use.
	values map[string]bool
}

func newFixCache() *fixCache { return &fixCache{} }

// findFixes returns the fixes for a finding: its own fixes, the fixes that need the whole model, and suggested names.
// It leaves out fixes that cause a new severe finding. It fills the cache, in which it also reserves the ports that it
// proposes.
func (cache *fixCache) findFixes(snap langquery.Snapshot, p diag.Problem) []diag.Fix {
	s := &fixSearch{
		Snapshot: snap,
		cache:    cache,
		graph:    snap.Result.App.Graph,
		problem:  p,
		fixes:    slices.Clone(p.Fixes),
	}
	if find := fixFinders[p.Code]; find != nil {
		find(s)
	}

	s.offerSuggestedNames()
	alignFixes(snap.Result, s.fixes)
	return s.harmlessFixes()
}

// maxSimilarFixes limits the number of similar fixes, because a longer list does not help the user.
const maxSimilarFixes = 5

// fixSearch collects the fixes for one finding.
type fixSearch struct {
	langquery.Snapshot
	cache   *fixCache
	graph   *model.Graph
	problem diag.Problem
	fixes   []diag.Fix
}

// offer adds a fix that changes texts.
func (s *fixSearch) offer(title diag.Phrase, edits ...source.Edit) {
	if len(edits) > 0 {
		s.fixes = append(s.fixes, diag.Fix{Title: title, Edits: edits})
	}
}

// offerFiles adds a fix that creates files and applies edits.
func (s *fixSearch) offerFiles(title diag.Phrase, files []source.File, edits ...source.Edit) {
	files = slices.DeleteFunc(slices.Clone(files), func(f source.File) bool { return s.exists(f.Name) })
	if len(files) > 0 {
		s.fixes = append(s.fixes, diag.Fix{Title: title, Files: files, Edits: edits})
	}
}

// offerMove adds a fix that renames a file, if the new name is free.
func (s *fixSearch) offerMove(title diag.Phrase, from, to string, edits ...source.Edit) {
	if from != to && !s.exists(to) {
		s.fixes = append(s.fixes, diag.Fix{Title: title, Moves: []source.Move{{From: from, To: to}}, Edits: edits})
	}
}

// offerReplace offers to replace the text at a place.
func (s *fixSearch) offerReplace(title diag.Phrase, at source.Place, with string) {
	if !at.IsZero() {
		s.offer(title, source.Edit{Place: at, With: with})
	}
}

// offerNames offers to replace a word by each of several names.
func (s *fixSearch) offerNames(at source.Place, names []string) {
	if at.IsZero() {
		return
	}

	word := s.textAt(at)
	for _, name := range names {
		if name != word {
			s.offerReplace(diag.Say("Replace %s by %s", word, name), at, name)
		}
	}
}

// offerSuggestedNames offers each name that the finding suggests (DIA-45).
func (s *fixSearch) offerSuggestedNames() {
	for _, r := range s.problem.Related {
		if r.Place.Span.Len() == 0 {
			continue // the name of a file is meant, not a word in it
		}

		if r.Exact && len(r.Message.Args) > 0 && r.Message.Text == diag.DidYouMean(r.Message.Args).Text {
			had := s.fixes
			s.fixes = nil
			s.offerNames(r.Place, r.Message.Args)
			s.fixes = append(s.fixes, had...)
		}
	}

	seen := s.fixes[:0:0]
	for _, f := range s.fixes {
		if !slices.ContainsFunc(seen, func(s diag.Fix) bool { return sameChange(s, f) }) {
			seen = append(seen, f)
		}
	}

	s.fixes = seen
}

func sameChange(a, b diag.Fix) bool {
	return slices.Equal(a.Edits, b.Edits) && slices.Equal(a.Files, b.Files) &&
		slices.Equal(a.Moves, b.Moves) && slices.Equal(a.UTF8, b.UTF8)
}

// similarNames returns the known names of which a word may be a misspelling.
func (s *fixSearch) similarNames(word string, known []string) []string {
	return near.Names(word, known)
}

// fileText returns the text of a file, or "" if it cannot be read.
func (s *fixSearch) fileText(file string) string {
	text, _ := s.Text(file)
	return text
}

// textAt returns the text at a place.
func (s *fixSearch) textAt(at source.Place) string {
	return syntax.Clean(at.Span.Of(s.fileText(at.File)))
}

// detail returns the finding's first detail of a kind, or "" if there is none.
func (s *fixSearch) detail(kind diag.DetailKind) string {
	for _, d := range s.problem.Details {
		if d.Kind == kind {
			return d.Text
		}
	}
	return ""
}

// exactPlace returns the place of the exact word that the finding is about.
func (s *fixSearch) exactPlace() source.Place {
	for _, r := range s.problem.Related {
		if r.Exact {
			return r.Place
		}
	}
	return s.problem.Place
}

// findingBody returns the block that contains the finding, or false if its brackets are uncertain.
func (s *fixSearch) findingBody() (body, bool) {
	b, ok := bodyAt(s.Result, s.problem.Place.File, s.problem.Place.Span.Start)
	return b, ok && b.isWellFormed()
}

// findingProperty returns the property of the finding, with its block.
func (s *fixSearch) findingProperty() (body, syntax.Node, bool) {
	return s.propertyAt(s.problem.Place)
}

func (s *fixSearch) propertyAt(at source.Place) (body, syntax.Node, bool) {
	b, ok := bodyAt(s.Result, at.File, at.Span.Start)
	if !ok {
		return b, b.node, false
	}

	p, ok := b.propertyAt(at.Span.Start)
	return b, p, ok
}

// offerRemoveEntry offers to remove the entry of a list.
func (s *fixSearch) offerRemoveEntry(title diag.Phrase, at source.Place) {
	if b, p, ok := s.propertyAt(at); ok {
		if l := b.parseList(p); l.indexAt(at.Span.Start) >= 0 {
			s.offer(title, l.without(l.indexAt(at.Span.Start))...)
		}
	}
}

// offerRemoveProperty offers to remove the line of a property.
func (s *fixSearch) offerRemoveProperty(title diag.Phrase, at source.Place) {
	if b, p, ok := s.propertyAt(at); ok {
		s.offer(title, b.removeNode(p))
	}
}

// offerRemoveLines offers to remove all lines that a place touches.
func (s *fixSearch) offerRemoveLines(title diag.Phrase, at source.Place) {
	if text, ok := s.Text(at.File); ok && at.Span.End <= len(text) {
		s.offerReplace(title, source.Place{File: at.File, Span: wholeLines(text, at.Span)}, "")
	}
}

// wholeLines widens a span to the lines that it touches, line ends included.
func wholeLines(text string, s source.Span) source.Span {
	start := max(strings.LastIndexByte(text[:s.Start], '\n')+1, firstLineStart(text))
	if n := strings.IndexByte(text[s.End:], '\n'); n >= 0 {
		return source.Span{Start: start, End: s.End + n + 1}
	}
	return source.Span{Start: start, End: len(text)}
}

// findingComponent returns the component that the finding is about.
func (s *fixSearch) findingComponent() *model.Component {
	for _, name := range []string{s.problem.On, s.detail(diag.KindComponent)} {
		if found := s.graph.Component(name); found != nil && found.File != "" {
			return found
		}
	}
	return nil
}

// exists reports whether there is a file, or a folder with files, that has the name.
func (s *fixSearch) exists(name string) bool { return s.cache.exists(s.Result, name) }

func (cache *fixCache) exists(r *load.Result, name string) bool {
	if cache.files == nil {
		cache.files = make(map[string]bool, 2*len(r.All))
		for _, f := range r.All {
			for ; f != "." && f != "/" && !cache.files[f]; f = path.Dir(f) {
				cache.files[f] = true
			}
		}
	}

	return cache.files[name] || r.Files[name] != nil
}

// projectPath returns the path of a file of the project (MOD-11).
func projectPath(r *load.Result, elem ...string) string { return path.Join(r.Base, path.Join(elem...)) }
