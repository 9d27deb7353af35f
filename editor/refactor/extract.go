package refactor

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// extraction moves entries of one or several components to a new facet. Imports stay, because facets have none.
type extraction struct {
	selection
	owners   []*model.Component
	bodies   []body
	exports  []string // entries as written
	children []string
}

// extractFacetActions offers to create a facet from the selected entries, or from the common entries of the selected
// components.
func (sel selection) extractFacetActions() []Action {
	e := extraction{selection: sel}
	if !e.collectEntries() {
		return nil
	}
	if len(e.exports) == 0 && len(e.children) == 0 {
		return nil
	}

	name := model.FreeName(e.preferredName(), func(name string) bool {
		return sel.graph.Component(name) != nil || sel.graph.Facet(name) != nil
	})
	title := diag.Say("Extract the facet %s", name)

	return []Action{{ID: "extract.facet", Kind: Extract, Title: title, Change: source.Change{Edits: e.edits(name)}}}
}

func (e *extraction) preferredName() string {
	if len(e.owners) == 1 {
		return e.owners[0].Name + "Facet"
	}
	return "Common"
}

// collectEntries stores the selected components and the entries to move. It returns false if there is nothing to
// extract.
func (e *extraction) collectEntries() bool {
	for _, t := range e.selectedComponents() {
		b, ok := bodyOf(e.Result, t.Origin)
		if !ok {
			return false
		}
		e.owners = append(e.owners, t)
		e.bodies = append(e.bodies, b)
	}

	switch len(e.owners) {
	case 0:
		return false
	case 1:
		e.exports = e.selectedEntries("exports")
		e.children = e.selectedEntries("children")
	default:
		e.exports = e.commonEntries("exports")
		e.children = e.commonEntries("children")
	}

	e.exports = slices.DeleteFunc(e.exports, func(entry string) bool { return !e.isMovable(entry) })
	return true
}

// selectedComponents returns the components in the selection, in order. For an empty selection it returns the component
// around the cursor.
func (e *extraction) selectedComponents() (list []*model.Component) {
	f := e.Result.Files[e.file]
	if f == nil || f.Tree == nil {
		return nil
	}

	start, _ := f.Tree.ChunkAt(e.span.Start)
	for at := start; at <= e.span.End && at < len(f.Text); {
		base, chunk := f.Tree.ChunkAt(at)
		at = base + len(chunk.Text())

		item := body{file: e.file, text: f.Text, base: base, node: chunk.Item()}
		s := item.span()
		if item.node.Kind() != syntax.Component || s.Start > e.span.End ||
			(s.End <= e.span.Start && s.Len() > 0 && e.span.Len() > 0) {
			continue
		}

		if t := e.graph.Component(item.chunkText(item.node.Name())); t != nil && t.File == e.file && t.Base == base {
			list = append(list, t)
		}
	}

	return list
}

// selectedEntries returns the selected entries of one component. An empty selection means the whole line.
func (e *extraction) selectedEntries(property string) (entries []string) {
	b := e.bodies[0]
	for _, p := range b.propertiesNamed(property) {
		line := p.Span().Shift(b.base)
		if e.span.Start >= line.End || e.span.End < line.Start {
			continue
		}

		l := b.parseList(p)
		for i, s := range l.entries {
			if e.span.Len() == 0 || (s.Start < e.span.End && e.span.Start < s.End) {
				entries = append(entries, l.entryText(i))
			}
		}
	}

	return entries
}

// commonEntries returns the entries that all components have with the same text.
func (e *extraction) commonEntries(property string) (entries []string) {
	for k, b := range e.bodies {
		var own []string
		for _, p := range b.propertiesNamed(property) {
			l := b.parseList(p)
			for i := range l.entries {
				own = append(own, l.entryText(i))
			}
		}

		if k == 0 {
			entries = own
		} else {
			entries = slices.DeleteFunc(entries, func(entry string) bool { return !slices.Contains(own, entry) })
		}
	}

	return entries
}

// isMovable reports whether a variable has the same meaning in a facet. This is the case if it has no prefix, overrides
// no inherited variable, no instance sets it, and instances need not set it.
func (e *extraction) isMovable(entry string) bool {
	name, _, hasValue := strings.Cut(entry, "=")
	local := exportName(name)
	if !model.IsID(local) || strings.Contains(local, ".") {
		return false
	}

	random := local != syntax.Trim(name)
	if !hasValue && !random && !model.IsNetworkName(local) {
		return false
	}

	family := map[string]bool{}
	for _, t := range e.owners {
		for _, v := range e.graph.Exports(t) {
			if prefix, other := model.SplitName(v.Name); other == local && prefix != t.Name {
				return false
			}
		}

		family[t.Name] = true
		for _, sub := range e.graph.Subs(t) {
			if declaresLocal(sub, local) {
				return false
			}
			family[sub.Name] = true
		}
	}

	for _, i := range model.Walk(e.Result.App.Instances) {
		sets := func(o model.Override) bool { return o.Name == local || strings.HasSuffix(o.Name, "."+local) }
		if family[i.Component] && slices.ContainsFunc(i.Overrides, sets) {
			return false
		}
	}

	return true
}

func declaresLocal(t *model.Component, local string) bool {
	return slices.ContainsFunc(t.Exports, func(v model.Variable) bool {
		return v.Name == local || strings.HasSuffix(v.Name, "."+local)
	})
}

// edits returns the edits that add the facet above the first component, remove the moved entries, and add the facet to
// each component.
func (e *extraction) edits(name string) (edits []source.Edit) {
	first := e.bodies[0]

	at := (&block{body: first}).commentsStart()
	end := syntax.LineEnd(first.text[at:])
	by := indentUnit(first.text)
	text := "facet " + name + " {" + end
	if len(e.exports) > 0 {
		text += by + "exports: " + strings.Join(e.exports, ", ") + ";" + end
	}

	if len(e.children) > 0 {
		text += by + "children: " + strings.Join(e.children, ", ") + ";" + end
	}

	edits = append(edits, first.edit(source.Span{Start: at, End: at}, text+"}"+end+end))
	for _, b := range e.bodies {
		edits = append(edits, b.removeEntries("exports", e.exports)...)
		edits = append(edits, b.removeEntries("children", e.children)...)
		edits = append(edits, b.addListEntry("facets", name)...)
	}

	return edits
}

// removeEntries returns the edits that remove entries from all properties with a name.
func (b body) removeEntries(property string, entries []string) (edits []source.Edit) {
	for _, p := range b.propertiesNamed(property) {
		l := b.parseList(p)
		var drop []int
		for i := range l.entries {
			if slices.Contains(entries, l.entryText(i)) {
				drop = append(drop, i)
			}
		}

		if len(drop) > 0 {
			edits = append(edits, l.without(drop...)...)
		}
	}

	return edits
}

// commentsStart returns the start of the comments right above the header.
func (b *block) commentsStart() int {
	start := b.span().Start
	for line, ok := lineBefore(b.text, start); ok && isComment(line.Of(b.text)); line, ok = lineBefore(b.text, start) {
		start = line.Start
	}
	return start
}
