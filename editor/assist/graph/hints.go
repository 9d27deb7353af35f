package graph

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Hints shows information that follows from other parts of the application: inherited installers and values, the number
// of importers of a variable, the values that overrides replace, and the paths of replicas. It reads only the text in
// the span.
func (Language) Hints(g langquery.Snapshot, file string, in source.Span) []langquery.Hint {
	p, ok := open(g, file)
	if !ok {
		return nil
	}

	in.Start = p.clamp(in.Start)
	in.End = p.clamp(in.End)

	h := hinter{page: p, in: in}
	h.chunks(func(n syntax.Node) {
		if n.Kind() == syntax.Component || n.Kind() == syntax.Facet {
			h.owners = append(h.owners, nameOf(n))
		}
	})

	h.countImporters()

	h.chunks(func(n syntax.Node) {
		switch n.Kind() {
		case syntax.Component, syntax.Facet:
			h.typ(n)
		case syntax.Instance:
			h.instance([]syntax.Node{n})
		}
	})

	slices.SortStableFunc(h.out, func(a, b langquery.Hint) int { return a.At - b.At })
	return h.out
}

// hintCollector collects the hints in a span of a document.
type hinter struct {
	*page
	in     source.Span
	start  int // the offset of the current chunk
	owners []string
	uses   map[string]map[string]int // number of importers of each variable, by prefix and local name
	out    []langquery.Hint
}

// forEachChunk calls do for the top-level constructs that the span touches.
func (h *hinter) chunks(do func(syntax.Node)) {
	for at := h.in.Start; at <= h.in.End; {
		start, c := h.tree.ChunkAt(at)
		if c == nil {
			return
		}

		h.start = start
		do(c.Item())

		at = start + len(c.Text())
		if at >= len(h.text) {
			return
		}
	}
}

// countImporters counts the importers of the variables in the span, in one pass over all imports.
func (h *hinter) countImporters() {
	h.uses = make(map[string]map[string]int, len(h.owners))
	for _, name := range h.owners {
		h.uses[name] = map[string]int{}
	}

	if len(h.owners) == 0 {
		return
	}

	for _, c := range h.types.Components() {
		for _, i := range c.Imports {
			if of := h.uses[i.Prefix]; of != nil && !i.External && !(i.Name != "*" && importsAll(c, i.Prefix)) {
				of[i.Name]++
			}
		}
	}
}

// importsAll reports whether a component imports all variables of a prefix. It then counts once, even if it also names
// single variables.
func importsAll(c *model.Component, prefix string) bool {
	return slices.ContainsFunc(c.Imports, func(i model.Import) bool {
		return i.Prefix == prefix &&
			i.Name == "*" && !i.External
	})
}

// hint adds a hint if its place is in the span.
func (h *hinter) hint(at int, text, tooltip string) {
	at += h.start
	if at >= h.in.Start && at <= h.in.End {
		h.out = append(h.out, langquery.Hint{At: at, Text: text, Tooltip: tooltip, Left: true})
	}
}

// inside reports whether a line of the chunk touches the span.
func (h *hinter) inside(n syntax.Node) bool {
	s := n.Span().Shift(h.start)
	return s.Start <= h.in.End && s.End >= h.in.Start
}

// visitType adds the hints of a component or a facet: its inherited installer, and the hints of its exports.
func (h *hinter) typ(n syntax.Node) {
	name := nameOf(n)
	c := h.types.Component(name)
	if n.Kind() == syntax.Component && c != nil && c.Installer.Name == "" && !has(n, "installer") {
		if effective := h.types.Installer(c); effective != "" {
			h.hint(n.Head().End, "installer: "+effective, h.translate("inherited"))
		}
	}

	for child := range n.Children() {
		if child.Kind() == syntax.Property && nameOf(child) == "exports" && h.inside(child) {
			h.exports(n, child, c)
		}
	}
}

// exports shows after each variable the inherited value that it overrides, and the number of importers.
func (h *hinter) exports(owner, n syntax.Node, c *model.Component) {
	value := n.Value()
	found, _ := syntax.ScanExports(value.Of(n.Chunk().Text()))
	name := nameOf(owner)
	for _, e := range found {
		end := e.Span.End
		if e.HasValue {
			end = max(end, e.ValueSpan.End)
			if e.Quoted && end < value.Len() {
				end++
			}
		}

		at := value.Start + end
		if owner.Kind() == syntax.Component && e.HasValue {
			if old, from := h.inheritedValue(c, e.Name); from != "" && old != e.Value {
				h.hint(at, h.translate("instead of %s", old), h.translate("from %s", from))
			}
		}

		_, local := model.SplitName(model.FullName(name, e.Name))
		if uses := h.uses[name][local] + h.uses[name]["*"]; uses > 0 {
			h.hint(at, h.count(uses, "%d importer", "%d importers"), "")
		}
	}
}

// inheritedValue returns the value that a variable would have without the declaration in the component; from is the
// type that declares it.
func (h *hinter) inheritedValue(c *model.Component, name string) (value, from string) {
	supers := h.types.Supers(c)
	if len(supers) > 1 {
		full := supers[1].Name + "." + name
		if v, ok := find(h.types.Exports(supers[1]), full); ok && fixed(v) {
			return v.Value.Text, supers[1].Name
		}
	}

	for _, f := range h.types.FacetsOf(c) {
		if v, ok := find(h.types.FacetExports(f), f.Name+"."+name); ok && fixed(v) {
			return v.Value.Text, f.Name
		}
	}

	return "", ""
}

// findVariable looks up a variable by its full name in a sorted list.
func find(list []model.Variable, full string) (model.Variable, bool) {
	at, ok := slices.BinarySearchFunc(list, full, func(v model.Variable, name string) int {
		return strings.Compare(v.Name, name)
	})
	if !ok {
		return model.Variable{}, false
	}
	return list[at], true
}

// visitInstance adds the hints of the innermost of nested blocks and of its children: replicas and overridden defaults.
func (h *hinter) instance(blocks []syntax.Node) {
	n := blocks[len(blocks)-1]
	exports := h.types.Exports(h.types.Component(nameOf(n)))
	for child := range n.Children() {
		if !h.inside(child) {
			continue
		}

		switch name := nameOf(child); {
		case child.Kind() == syntax.Instance:
			h.instance(append(slices.Clone(blocks), child))
		case child.Kind() != syntax.Property:
		case name == "count":
			if b := branchOf(blocks); b.copies > 1 {
				h.hint(child.Head().End, b.first+" … "+b.last, h.count(b.copies, "%d copy", "%d copies"))
			}
		case !syntax.IsInstanceProperty(name):
			h.override(child, exports, name)
		}
	}
}

// override shows the default of the graph after the value that overrides it.
func (h *hinter) override(n syntax.Node, exports []model.Variable, name string) {
	m := model.Overridden(exports, name)
	if m.Full < 0 && len(m.Local) == 0 {
		return
	}

	k := m.Full
	if k < 0 {
		k = m.Local[0]
	}

	v := exports[k]
	text := valueOf(n)
	if len(text) > 1 && text[0] == '"' && text[len(text)-1] == '"' {
		text = text[1 : len(text)-1]
	}
	if fixed(v) && v.Value.Text != text {
		h.hint(n.Head().End, h.translate("instead of %s", h.valueText(v)), v.Name)
	}
}
