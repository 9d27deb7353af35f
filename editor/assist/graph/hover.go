package graph

import (
	"cmp"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Hover describes the word at a place.
func (Language) Hover(g langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	p, ok := open(g, file)
	if !ok {
		return langquery.Hover{}, false
	}

	l := &hoverQuery{page: p, spot: p.spotAt(at)}
	if !l.known || l.inComment(p.text) {
		return langquery.Hover{}, false
	}

	text, span := l.word()
	span.Start = p.clamp(span.Start)
	span.End = p.clamp(span.End)

	return langquery.Hover{Markdown: text, Span: span}, text != ""
}

// hoverQuery is the state of one hover query.
type hoverQuery struct {
	*page
	spot
}

// isOn reports whether a span of the file is not empty and contains the offset of the query.
func (l *hoverQuery) on(s source.Span) bool { return s.Len() > 0 && s.Contains(l.at) }

// describeWord returns the description of the word at the offset, and its span. The description is "" if there is none.
func (l *hoverQuery) word() (string, source.Span) {
	name := l.abs(l.node.Name())
	keyword := l.abs(l.node.Keyword())
	switch kind := l.node.Kind(); {
	case kind == syntax.Property && l.on(name):
		return l.propertyName(name)
	case kind == syntax.Property:
		return l.value()
	case kind == syntax.Import && l.on(name):
		return l.importedFile(nameOf(l.node)), name
	case kind == syntax.Import && l.on(keyword):
		return l.translate("Adds another file of the same kind. Its place is relative to the folder of the language, " +
			"whichever file imports it."), keyword
	case kind == syntax.Facet && l.on(keyword):
		return l.translate("A facet is a role: where it is listed as a child, every component that has it is allowed."),
			keyword
	case kind == syntax.Instance && l.on(keyword):
		return l.instance(append(l.around, l.node)), keyword
	case l.node.Opens() && l.on(name):
		return l.typ(nameOf(l.node), kind == syntax.Facet), name
	}

	return "", source.Span{}
}

func (l *hoverQuery) propertyName(span source.Span) (string, source.Span) {
	owner, inside := l.owner()
	if !inside {
		return "", span
	}

	name := nameOf(l.node)
	if owner.Kind() == syntax.Instance && l.namesConsumers(owner, name) {
		return l.explainFor(), span
	}
	if owner.Kind() == syntax.Instance && !syntax.IsInstanceProperty(name) {
		return l.override(owner, name), span
	}

	return l.explain(name, owner.Kind()), span
}

// value describes the value of a property.
func (l *hoverQuery) value() (string, source.Span) {
	owner, inside := l.owner()
	value := l.filledValue()
	if !inside || !l.on(value) {
		return "", value
	}

	if text, span := l.metaVariable(owner, value); text != "" {
		return text, span
	}

	name := nameOf(l.node)

	if owner.Kind() == syntax.Instance {
		return l.instanceValue(owner, name, value)
	}

	switch name {
	case "installer":
		return l.explainInstaller(valueOf(l.node)), value
	case "children", "extends", "facets":
		here := pieceAt(pieces(l.text, value, false), l.at)
		if !l.on(here.word) {
			return "", here.word
		}
		facets := name == "facets" || (name == "extends" && owner.Kind() == syntax.Facet)
		return l.typ(syntax.Clean(here.word.Of(l.text)), facets), here.word
	case "exports":
		return l.export(owner, value)
	case "imports":
		return l.imported(value)
	}

	return "", value
}

// filledValue returns the value of the property without the blanks at its ends.
func (l *hoverQuery) filledValue() source.Span { return l.spot.value(l.text).Trim(l.text) }

// metaVariable describes $(NAME) in a value (MOD-115, MOD-118).
func (l *hoverQuery) metaVariable(owner syntax.Node, value source.Span) (string, source.Span) {
	start := strings.LastIndex(l.text[value.Start:min(l.at+1, value.End)], "$(")
	if start < 0 {
		return "", value
	}

	start += value.Start
	end := strings.IndexByte(l.text[start:value.End], ')')
	if end < 0 || l.at > start+end+1 {
		return "", value
	}

	span := source.Span{Start: start, End: start + end + 1}
	name := l.text[start+2 : start+end]
	return cmp.Or(l.explainMeta(name), l.reference(owner, name)), span
}

func (l *hoverQuery) instanceValue(owner syntax.Node, name string, value source.Span) (string, source.Span) {
	switch {
	case name == "name":
		return l.instance(l.around), value
	case name == "count":
		return l.copies(), value
	case name == "instance-state":
		return l.explainState(valueOf(l.node)), value
	case l.namesConsumers(owner, name):
		here := pieceAt(pieces(l.text, value, false), l.at)
		if !l.on(here.word) {
			return l.explainFor(), value
		}
		return l.typ(syntax.Clean(here.word.Of(l.text)), false), here.word
	case syntax.IsInstanceProperty(name):
		return l.explainInInstance(name), value
	}

	return l.override(owner, name), value
}

// export describes an entry of exports.
func (l *hoverQuery) export(owner syntax.Node, value source.Span) (string, source.Span) {
	found, _ := syntax.ScanExports(value.Of(l.text))
	for _, e := range found {
		random := e.Random.Shift(value.Start)
		name := e.Span.Shift(value.Start)
		worth := e.ValueSpan.Shift(value.Start)
		switch {
		case l.on(random):
			return l.explainRandom(random.Of(l.text)), random
		case l.on(name), e.HasValue && l.on(worth):
			span := name
			if !l.on(name) {
				span = worth
			}
			return l.variable(nameOf(owner), syntax.Clean(e.Name)), span
		}
	}

	return "", value
}

// imported describes an entry of imports: its type, or the variable with the components that export it.
func (l *hoverQuery) imported(value source.Span) (string, source.Span) {
	found, _, _ := syntax.ScanImports(value.Of(l.text))
	for _, e := range found {
		name := e.Span.Shift(value.Start)
		prefix := source.Span{Start: name.Start, End: name.Start + len(e.Prefix)}

		i := model.Import{
			Prefix:   syntax.Clean(e.Prefix),
			Name:     syntax.Clean(e.Name),
			External: e.External.Len() > 0,
			Optional: e.Optional.Len() > 0,
		}

		switch {
		case l.on(e.Optional.Shift(value.Start)):
			return l.translate("The instance starts without it, and is updated when it becomes available."),
				e.Optional.Shift(value.Start)
		case l.on(e.External.Shift(value.Start)):
			return l.external(i), e.External.Shift(value.Start)
		case l.on(name) && i.External:
			return l.external(i), name
		case l.on(prefix):
			return l.typ(i.Prefix, false), prefix
		case l.on(name):
			return l.importEntry(i), name
		}
	}

	return "", value
}

// importedFile describes the file of an import line.
func (l *hoverQuery) importedFile(location string) string {
	var s render.Sheet
	file := l.target(location)
	s.Add(code(file))
	if f := l.Result.Files[file]; f == nil {
		s.Add(l.translate("There is no such file. A location is relative to %s.", code(l.root()+"/")))
	}

	s.Add(l.holds(file))
	return s.String()
}
