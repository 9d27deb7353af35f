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
func (Language) Hover(snap langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	d, ok := openDocument(snap, file)
	if !ok {
		return langquery.Hover{}, false
	}

	q := &hoverQuery{document: d, cursor: d.cursorAt(at)}
	if !q.hasNode || q.inComment(d.text) {
		return langquery.Hover{}, false
	}

	text, span := q.describeWord()
	span.Start = d.clamp(span.Start)
	span.End = d.clamp(span.End)

	return langquery.Hover{Markdown: text, Span: span}, text != ""
}

// hoverQuery is the state of one hover query.
type hoverQuery struct {
	*document
	cursor
}

// isOn reports whether a span of the file is not empty and contains the offset of the query.
func (q *hoverQuery) isOn(s source.Span) bool { return s.Len() > 0 && s.Contains(q.at) }

// describeWord returns the description of the word at the offset, and its span. The description is "" if there is none.
func (q *hoverQuery) describeWord() (string, source.Span) {
	name := q.toFileSpan(q.node.Name())
	keyword := q.toFileSpan(q.node.Keyword())
	switch kind := q.node.Kind(); {
	case kind == syntax.Property && q.isOn(name):
		return q.describePropertyName(name)
	case kind == syntax.Property:
		return q.describeValue()
	case kind == syntax.Import && q.isOn(name):
		return q.describeImportedFile(nameOf(q.node)), name
	case kind == syntax.Import && q.isOn(keyword):
		return q.translate("Adds another file of the same kind. Its place is relative to the folder of the language, " +
			"whichever file imports it."), keyword
	case kind == syntax.Facet && q.isOn(keyword):
		return q.translate("A facet is a role: where it is listed as a child, every component that has it is allowed."),
			keyword
	case kind == syntax.Instance && q.isOn(keyword):
		return q.describeInstance(append(q.openBlocks, q.node)), keyword
	case q.node.Opens() && q.isOn(name):
		return q.describeType(nameOf(q.node), kind == syntax.Facet), name
	}

	return "", source.Span{}
}

func (q *hoverQuery) describePropertyName(span source.Span) (string, source.Span) {
	owner, inside := q.innermostBlock()
	if !inside {
		return "", span
	}

	name := nameOf(q.node)
	if owner.Kind() == syntax.Instance && q.isConsumersProperty(owner, name) {
		return q.explainFor(), span
	}
	if owner.Kind() == syntax.Instance && !syntax.IsInstanceProperty(name) {
		return q.describeOverride(owner, name), span
	}

	return q.explainProperty(name, owner.Kind()), span
}

// describeValue describes the value of a property.
func (q *hoverQuery) describeValue() (string, source.Span) {
	owner, inside := q.innermostBlock()
	value := q.trimmedValueSpan()
	if !inside || !q.isOn(value) {
		return "", value
	}

	if text, span := q.describeMetaVariable(owner, value); text != "" {
		return text, span
	}

	name := nameOf(q.node)

	if owner.Kind() == syntax.Instance {
		return q.describeInstanceValue(owner, name, value)
	}

	switch name {
	case "installer":
		return q.explainInstaller(valueOf(q.node)), value
	case "children", "extends", "facets":
		here := listItemAt(splitList(q.text, value, false), q.at)
		if !q.isOn(here.word) {
			return "", here.word
		}
		facets := name == "facets" || (name == "extends" && owner.Kind() == syntax.Facet)
		return q.describeType(syntax.Clean(here.word.Of(q.text)), facets), here.word
	case "exports":
		return q.describeExport(owner, value)
	case "imports":
		return q.describeImport(value)
	}

	return "", value
}

// trimmedValueSpan returns the value of the property without the blanks at its ends.
func (q *hoverQuery) trimmedValueSpan() source.Span { return q.cursor.valueSpan(q.text).Trim(q.text) }

// describeMetaVariable describes $(NAME) in a value (MOD-115, MOD-118).
func (q *hoverQuery) describeMetaVariable(owner syntax.Node, value source.Span) (string, source.Span) {
	start := strings.LastIndex(q.text[value.Start:min(q.at+1, value.End)], "$(")
	if start < 0 {
		return "", value
	}

	start += value.Start
	end := strings.IndexByte(q.text[start:value.End], ')')
	if end < 0 || q.at > start+end+1 {
		return "", value
	}

	span := source.Span{Start: start, End: start + end + 1}
	name := q.text[start+2 : start+end]
	return cmp.Or(q.explainMeta(name), q.describeReference(owner, name)), span
}

// describeInstanceValue returns the hover text for the value of the named property of an instance, and the span that
// the text applies to. A property that is not built in is described as the override of a variable.
func (q *hoverQuery) describeInstanceValue(owner syntax.Node, name string, value source.Span) (string, source.Span) {
	switch {
	case name == "name":
		return q.describeInstance(q.openBlocks), value
	case name == "count":
		return q.describeReplicas(), value
	case name == "instance-state":
		return q.explainState(valueOf(q.node)), value
	case q.isConsumersProperty(owner, name):
		here := listItemAt(splitList(q.text, value, false), q.at)
		if !q.isOn(here.word) {
			return q.explainFor(), value
		}
		return q.describeType(syntax.Clean(here.word.Of(q.text)), false), here.word
	case syntax.IsInstanceProperty(name):
		return q.explainInstanceProperty(name), value
	}

	return q.describeOverride(owner, name), value
}

// describeExport describes an entry of exports.
func (q *hoverQuery) describeExport(owner syntax.Node, value source.Span) (string, source.Span) {
	found, _ := syntax.ScanExports(value.Of(q.text))
	for _, e := range found {
		random := e.Random.Shift(value.Start)
		name := e.Span.Shift(value.Start)
		worth := e.ValueSpan.Shift(value.Start)
		switch {
		case q.isOn(random):
			return q.explainRandom(random.Of(q.text)), random
		case q.isOn(name), e.HasValue && q.isOn(worth):
			span := name
			if !q.isOn(name) {
				span = worth
			}
			return q.describeVariable(nameOf(owner), syntax.Clean(e.Name)), span
		}
	}

	return "", value
}

// describeImport describes an entry of imports: its type, or the variable with the components that export it.
func (q *hoverQuery) describeImport(value source.Span) (string, source.Span) {
	found, _, _ := syntax.ScanImports(value.Of(q.text))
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
		case q.isOn(e.Optional.Shift(value.Start)):
			return q.translate("The instance starts without it, and is updated when it becomes available."),
				e.Optional.Shift(value.Start)
		case q.isOn(e.External.Shift(value.Start)):
			return q.describeExternalImport(i), e.External.Shift(value.Start)
		case q.isOn(name) && i.External:
			return q.describeExternalImport(i), name
		case q.isOn(prefix):
			return q.describeType(i.Prefix, false), prefix
		case q.isOn(name):
			return q.describeProviders(i), name
		}
	}

	return "", value
}

// describeImportedFile describes the file of an import line.
func (q *hoverQuery) describeImportedFile(location string) string {
	var s render.Sheet
	file := q.resolveImport(location)
	s.Add(code(file))
	if f := q.Result.Files[file]; f == nil {
		s.Add(q.translate("There is no such file. A location is relative to %s.", code(q.importRoot()+"/")))
	}

	s.Add(q.describeFileContent(file))
	return s.String()
}
