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
func (Language) Hints(snap langquery.Snapshot, file string, in source.Span) []langquery.Hint {
	d, ok := openDocument(snap, file)
	if !ok {
		return nil
	}

	in.Start = d.clamp(in.Start)
	in.End = d.clamp(in.End)

	h := hintCollector{document: d, span: in}
	h.forEachChunk(func(n syntax.Node) {
		if n.Kind() == syntax.Component || n.Kind() == syntax.Facet {
			h.owners = append(h.owners, nameOf(n))
		}
	})

	h.countImporters()

	h.forEachChunk(func(n syntax.Node) {
		switch n.Kind() {
		case syntax.Component, syntax.Facet:
			h.visitType(n)
		case syntax.Instance:
			h.visitInstance([]syntax.Node{n})
		}
	})

	slices.SortStableFunc(h.out, func(a, b langquery.Hint) int { return a.At - b.At })
	return h.out
}

// hintCollector collects the hints in a span of a document.
type hintCollector struct {
	*document
	span           source.Span
	start          int // the offset of the current chunk
	owners         []string
	importerCounts map[string]map[string]int // number of importers of each variable, by prefix and local name
	out            []langquery.Hint
}

// forEachChunk calls do for the top-level constructs that the span touches.
func (h *hintCollector) forEachChunk(do func(syntax.Node)) {
	for at := h.span.Start; at <= h.span.End; {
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
func (h *hintCollector) countImporters() {
	h.importerCounts = make(map[string]map[string]int, len(h.owners))
	for _, name := range h.owners {
		h.importerCounts[name] = map[string]int{}
	}

	if len(h.owners) == 0 {
		return
	}

	for _, c := range h.types.Components() {
		for _, i := range c.Imports {
			if of := h.importerCounts[i.Prefix]; of != nil &&
				!i.External && !(i.Name != "*" && importsAll(c, i.Prefix)) {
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

// addHint adds a hint if its place is in the span.
func (h *hintCollector) addHint(at int, text, tooltip string) {
	at += h.start
	if at >= h.span.Start && at <= h.span.End {
		h.out = append(h.out, langquery.Hint{At: at, Text: text, Tooltip: tooltip, Left: true})
	}
}

// touchesSpan reports whether a line of the chunk touches the span.
func (h *hintCollector) touchesSpan(n syntax.Node) bool {
	s := n.Span().Shift(h.start)
	return s.Start <= h.span.End && s.End >= h.span.Start
}

// visitType adds the hints of a component or a facet: its inherited installer, and the hints of its exports.
func (h *hintCollector) visitType(n syntax.Node) {
	name := nameOf(n)
	c := h.types.Component(name)
	if n.Kind() == syntax.Component && c != nil && c.Installer.Name == "" && !hasProperty(n, "installer") {
		if effective := h.types.Installer(c); effective != "" {
			h.addHint(n.Head().End, "installer: "+effective, h.translate("inherited"))
		}
	}

	for child := range n.Children() {
		if child.Kind() == syntax.Property && nameOf(child) == "exports" && h.touchesSpan(child) {
			h.visitExports(n, child, c)
		}
	}
}

// visitExports shows after each variable the inherited value that it overrides, and the number of importers.
func (h *hintCollector) visitExports(owner, n syntax.Node, c *model.Component) {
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
				h.addHint(at, h.translate("instead of %s", old), h.translate("from %s", from))
			}
		}

		_, local := model.SplitName(model.FullName(name, e.Name))
		if uses := h.importerCounts[name][local] + h.importerCounts[name]["*"]; uses > 0 {
			h.addHint(at, h.pluralize(uses, "%d importer", "%d importers"), "")
		}
	}
}

// inheritedValue returns the value that a variable would have without the declaration in the component; from is the
// type that declares it.
func (h *hintCollector) inheritedValue(c *model.Component, name string) (value, from string) {
	supers := h.types.Supers(c)
	if len(supers) > 1 {
		full := supers[1].Name + "." + name
		if v, ok := findVariable(h.types.Exports(supers[1]), full); ok && hasFixedValue(v) {
			return v.Value.Text, supers[1].Name
		}
	}

	for _, f := range h.types.FacetsOf(c) {
		if v, ok := findVariable(h.types.FacetExports(f), f.Name+"."+name); ok && hasFixedValue(v) {
			return v.Value.Text, f.Name
		}
	}

	return "", ""
}

// findVariable looks up a variable by its full name in a sorted list.
func findVariable(list []model.Variable, full string) (model.Variable, bool) {
	at, ok := slices.BinarySearchFunc(list, full, func(v model.Variable, name string) int {
		return strings.Compare(v.Name, name)
	})
	if !ok {
		return model.Variable{}, false
	}
	return list[at], true
}

// visitInstance adds the hints of the innermost of nested blocks and of its children: replicas and overridden defaults.
func (h *hintCollector) visitInstance(blocks []syntax.Node) {
	n := blocks[len(blocks)-1]
	exports := h.types.Exports(h.types.Component(nameOf(n)))
	for child := range n.Children() {
		if !h.touchesSpan(child) {
			continue
		}

		switch name := nameOf(child); {
		case child.Kind() == syntax.Instance:
			h.visitInstance(append(slices.Clone(blocks), child))
		case child.Kind() != syntax.Property:
		case name == "count":
			if b := pathRangeOf(blocks); b.replicas > 1 {
				h.addHint(child.Head().End, b.first+" … "+b.last, h.pluralize(b.replicas, "%d copy", "%d copies"))
			}
		case !syntax.IsInstanceProperty(name):
			h.addOverrideHint(child, exports, name)
		}
	}
}

// addOverrideHint shows the default of the graph after the value that overrides it.
func (h *hintCollector) addOverrideHint(n syntax.Node, exports []model.Variable, name string) {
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
	if hasFixedValue(v) && v.Value.Text != text {
		h.addHint(n.Head().End, h.translate("instead of %s", h.valueText(v)), v.Name)
	}
}
