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
func Fixes(g langquery.Snapshot, p diag.Problem) []diag.Fix { return newNotes().fixes(g, p) }

// fixCache holds data that the fixes of several findings share.
type notes struct {
	names map[string]bool // the names of instances in use; nil until first use
	files map[string]bool // existing files and folders; nil until first use
	// values holds the values of all variables, and the ports that fixes have reserved. It is nil until first use.
	values map[string]bool
}

func newNotes() *notes { return &notes{} }

// findFixes implements Fixes.
func (n *notes) fixes(g langquery.Snapshot, p diag.Problem) []diag.Fix {
	c := &fixSearch{Snapshot: g, notes: n, graph: g.Result.App.Graph, p: p, fixes: slices.Clone(p.Fixes)}
	if find := fixFinders[p.Code]; find != nil {
		find(c)
	}

	c.nearNames()
	wholeFixes(g.Result, c.fixes)
	return c.harmless()
}

// maxSimilarFixes limits the number of similar fixes, because a longer list does not help the user.
const atMost = 5

// fixSearch collects the fixes for one finding.
type fixSearch struct {
	langquery.Snapshot
	notes *notes
	graph *model.Graph
	p     diag.Problem
	fixes []diag.Fix
}

// offer adds a fix that changes texts.
func (c *fixSearch) offer(title diag.Phrase, edits ...source.Edit) {
	if len(edits) > 0 {
		c.fixes = append(c.fixes, diag.Fix{Title: title, Edits: edits})
	}
}

// offerFiles adds a fix that creates files and applies edits.
func (c *fixSearch) offerFiles(title diag.Phrase, files []source.File, edits ...source.Edit) {
	files = slices.DeleteFunc(slices.Clone(files), func(f source.File) bool { return c.exists(f.Name) })
	if len(files) > 0 {
		c.fixes = append(c.fixes, diag.Fix{Title: title, Files: files, Edits: edits})
	}
}

// offerMove adds a fix that renames a file, if the new name is free.
func (c *fixSearch) offerMove(title diag.Phrase, from, to string, edits ...source.Edit) {
	if from != to && !c.exists(to) {
		c.fixes = append(c.fixes, diag.Fix{Title: title, Moves: []source.Move{{From: from, To: to}}, Edits: edits})
	}
}

// put offers to replace the text at a place.
func (c *fixSearch) put(title diag.Phrase, at source.Place, with string) {
	if !at.IsZero() {
		c.offer(title, source.Edit{Place: at, With: with})
	}
}

// replaceBy offers to replace a word by each of several names.
func (c *fixSearch) replaceBy(at source.Place, names []string) {
	if at.IsZero() {
		return
	}

	word := c.word(at)
	for _, name := range names {
		if name != word {
			c.put(diag.Say("Replace %s by %s", word, name), at, name)
		}
	}
}

// nearNames offers each name that the finding suggests (DIA-45).
func (c *fixSearch) nearNames() {
	for _, r := range c.p.Related {
		if r.Place.Span.Len() == 0 {
			continue // the name of a file is meant, not a word in it
		}

		if r.Exact && len(r.Message.Args) > 0 && r.Message.Text == diag.DidYouMean(r.Message.Args).Text {
			had := c.fixes
			c.fixes = nil
			c.replaceBy(r.Place, r.Message.Args)
			c.fixes = append(c.fixes, had...)
		}
	}

	seen := c.fixes[:0:0]
	for _, f := range c.fixes {
		if !slices.ContainsFunc(seen, func(s diag.Fix) bool { return sameChange(s, f) }) {
			seen = append(seen, f)
		}
	}

	c.fixes = seen
}

func sameChange(a, b diag.Fix) bool {
	return slices.Equal(a.Edits, b.Edits) && slices.Equal(a.Files, b.Files) &&
		slices.Equal(a.Moves, b.Moves) && slices.Equal(a.UTF8, b.UTF8)
}

// similarNames returns the known names of which a word may be a misspelling.
func (c *fixSearch) like(word string, known []string) []string { return near.Names(word, known) }

// fileText returns the text of a file, or "" if it cannot be read.
func (c *fixSearch) text(file string) string {
	text, _ := c.Text(file)
	return text
}

// word returns the text at a place.
func (c *fixSearch) word(at source.Place) string { return syntax.Clean(at.Span.Of(c.text(at.File))) }

// detail returns the finding's first detail of a kind, or "" if there is none.
func (c *fixSearch) detail(kind diag.DetailKind) string {
	for _, d := range c.p.Details {
		if d.Kind == kind {
			return d.Text
		}
	}
	return ""
}

// exactPlace returns the place of the exact word that the finding is about.
func (c *fixSearch) exact() source.Place {
	for _, r := range c.p.Related {
		if r.Exact {
			return r.Place
		}
	}
	return c.p.Place
}

// findingBody returns the block that contains the finding, or false if its brackets are uncertain.
func (c *fixSearch) body() (body, bool) {
	b, ok := bodyAt(c.Result, c.p.Place.File, c.p.Place.Span.Start)
	return b, ok && b.sound()
}

// property returns the property of the finding, with its block.
func (c *fixSearch) property() (body, syntax.Node, bool) {
	return c.propertyAt(c.p.Place)
}

func (c *fixSearch) propertyAt(at source.Place) (body, syntax.Node, bool) {
	b, ok := bodyAt(c.Result, at.File, at.Span.Start)
	if !ok {
		return b, b.node, false
	}

	p, ok := b.propertyAt(at.Span.Start)
	return b, p, ok
}

// dropEntry offers to remove the entry of a list.
func (c *fixSearch) dropEntry(title diag.Phrase, at source.Place) {
	if b, p, ok := c.propertyAt(at); ok {
		if l := b.list(p); l.at(at.Span.Start) >= 0 {
			c.offer(title, l.without(l.at(at.Span.Start))...)
		}
	}
}

// dropProperty offers to remove the line of a property.
func (c *fixSearch) dropProperty(title diag.Phrase, at source.Place) {
	if b, p, ok := c.propertyAt(at); ok {
		c.offer(title, b.remove(p))
	}
}

// dropLine offers to remove all lines that a place touches.
func (c *fixSearch) dropLine(title diag.Phrase, at source.Place) {
	if text, ok := c.Text(at.File); ok && at.Span.End <= len(text) {
		c.put(title, source.Place{File: at.File, Span: wholeLines(text, at.Span)}, "")
	}
}

// wholeLines widens a span to the lines that it touches, line ends included.
func wholeLines(text string, s source.Span) source.Span {
	start := max(strings.LastIndexByte(text[:s.Start], '\n')+1, top(text))
	if n := strings.IndexByte(text[s.End:], '\n'); n >= 0 {
		return source.Span{Start: start, End: s.End + n + 1}
	}
	return source.Span{Start: start, End: len(text)}
}

// component returns the component that the finding is about.
func (c *fixSearch) component() *model.Component {
	for _, name := range []string{c.p.On, c.detail(diag.KindComponent)} {
		if found := c.graph.Component(name); found != nil && found.File != "" {
			return found
		}
	}
	return nil
}

// exists reports whether there is a file, or a folder with files, that has the name.
func (c *fixSearch) exists(name string) bool { return c.notes.exists(c.Result, name) }

func (n *notes) exists(r *load.Result, name string) bool {
	if n.files == nil {
		n.files = make(map[string]bool, 2*len(r.All))
		for _, f := range r.All {
			for ; f != "." && f != "/" && !n.files[f]; f = path.Dir(f) {
				n.files[f] = true
			}
		}
	}

	return n.files[name] || r.Files[name] != nil
}

// inProject returns the path of a file of the project (MOD-11).
func inProject(r *load.Result, elem ...string) string { return path.Join(r.Base, path.Join(elem...)) }
