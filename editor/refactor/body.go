package refactor

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// body is the text of one block: a component, a facet or an instance.
type body struct {
	file string
	text string // the text of the whole file
	base int    // where the chunk starts
	node syntax.Node
}

// span returns the span of the whole lines of the block in the file.
func (b body) span() source.Span { return b.node.Span().Shift(b.base) }

// edit returns the edit that replaces a span of the file.
func (b body) edit(s source.Span, with string) source.Edit {
	return source.Edit{Place: source.Place{File: b.file, Span: alignSpan(b.text, s)}, With: with}
}

// chunkText returns the text of a span of the chunk.
func (b body) chunkText(s source.Span) string { return syntax.Clean(s.Shift(b.base).Of(b.text)) }

// isWellFormed reports whether both brackets of the block are in the right place, so that text can be added to it.
func (b body) isWellFormed() bool {
	return b.node.Opens() && b.node.Bracket().Len() > 0 && b.node.Close().Len() > 0 && !b.node.CutShort()
}

// bodyOf returns the block of a declaration. It returns false if the declaration is in no file, or if its brackets are
// uncertain.
func bodyOf(r *load.Result, o model.Origin) (body, bool) {
	b, ok := bodyAt(r, o.File, o.Base+o.Header.Start)
	return b, ok && b.base == o.Base && b.node.Head().Start == o.Header.Start && b.isWellFormed()
}

// bodyAt returns the innermost block around an offset of a graph or instances file.
func bodyAt(r *load.Result, file string, at int) (body, bool) {
	f := r.Files[file]
	if f == nil || f.Tree == nil {
		return body{}, false
	}

	start, chunk := f.Tree.ChunkAt(at)
	if chunk == nil {
		return body{}, false
	}

	b := body{file: file, text: f.Text, base: start, node: chunk.Item()}
	if !b.node.Opens() || !b.span().Contains(at) {
		return b, false
	}

	for {
		inner, ok := b.childAt(at)
		if !ok {
			return b, true
		}
		b.node = inner
	}
}

// childAt returns the block directly inside b that contains an offset.
func (b body) childAt(at int) (syntax.Node, bool) {
	for child := range b.node.Children() {
		if s := child.Span().Shift(b.base); child.Opens() && s.Start <= at && at < s.End {
			return child, true
		}
	}
	return b.node, false
}

// propertiesNamed returns the properties with a name, in order.
func (b body) propertiesNamed(name string) (found []syntax.Node) {
	for child := range b.node.Children() {
		if child.Kind() == syntax.Property && b.chunkText(child.Name()) == name {
			found = append(found, child)
		}
	}
	return found
}

// property returns the first property with a name.
func (b body) property(name string) (syntax.Node, bool) {
	if all := b.propertiesNamed(name); len(all) > 0 {
		return all[0], true
	}
	return b.node, false
}

// propertyAt returns the property whose lines contain an offset of the file.
func (b body) propertyAt(at int) (syntax.Node, bool) {
	for child := range b.node.Children() {
		if s := child.Span().Shift(b.base); child.Kind() == syntax.Property && s.Start <= at && at < s.End {
			return child, true
		}
	}
	return b.node, false
}

// propertyOrder is the order of properties in generated text. Unknown properties come after channels.
var propertyOrder = []string{
	"name", "count", "channels", "", "extends", "installer", "facets", "imports", "exports", "children",
}

func propertyRank(name string) int {
	if i := slices.Index(propertyOrder, name); i >= 0 {
		return i
	}
	return slices.Index(propertyOrder, "")
}

// addProperty returns the edits that add a new property, in the order of propertyOrder.
func (b body) addProperty(name, value string) []source.Edit {
	at := b.node.Head().Shift(b.base).Start
	for child := range b.node.Children() {
		if child.Kind() == syntax.Property && propertyRank(b.chunkText(child.Name())) <= propertyRank(name) {
			at = child.Head().Shift(b.base).Start
		}
	}

	end := syntax.LineEnd(b.text[at:])
	line := b.indentInside(indentOf(b.text, b.base+b.node.Head().Start)) + name + ": " + value + ";"

	if next := strings.IndexByte(b.text[at:], '\n'); next >= 0 {
		at += next + 1
		return []source.Edit{b.edit(source.Span{Start: at, End: at}, line+end)}
	}

	return []source.Edit{b.edit(source.Span{Start: len(b.text), End: len(b.text)}, end+line)}
}

// setProperty returns the edits that set a property, whether it exists or not.
func (b body) setProperty(name, value string) []source.Edit {
	if p, ok := b.property(name); ok {
		return []source.Edit{b.edit(b.valueSpan(p), value)}
	}
	return b.addProperty(name, value)
}

// valueSpan returns the span of the value of a property, without surrounding blanks.
func (b body) valueSpan(p syntax.Node) source.Span {
	return alignSpan(b.text, p.Value().Shift(b.base)).Trim(b.text)
}

// addListEntry returns the edits that add an entry to a list, whether the property exists or not.
func (b body) addListEntry(name, entry string) []source.Edit {
	all := b.propertiesNamed(name)
	if len(all) == 0 {
		return b.addProperty(name, entry)
	}

	p := all[len(all)-1]
	if !mayRepeat(name) {
		p = all[0] // repeated properties are mistakes
	}

	l := b.parseList(p)
	if len(l.entries) == 0 {
		return []source.Edit{b.edit(b.valueSpan(p), entry)}
	}

	end := l.entries[len(l.entries)-1].End
	return []source.Edit{b.edit(source.Span{Start: end, End: end}, ", "+entry)}
}

func mayRepeat(name string) bool { return name == "exports" || name == "imports" }

// removeNode returns the edit that deletes the lines of a node.
func (b body) removeNode(n syntax.Node) source.Edit { return b.edit(n.Span().Shift(b.base), "") }
