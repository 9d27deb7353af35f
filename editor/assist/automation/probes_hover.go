package automation

import (
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/model/source"
)

var (
	msgSection i18n.Text = "A section: a check made again and again for each started instance of %s; " +
		"`[EVENT HANDLER EVENT]`, then what is looked at."
	msgUnknownHandler i18n.Text = "No handler has this name, so the section is ignored."
	msgIsParameter    i18n.Text = "**parameter** %s = %s"
	msgNoParameter    i18n.Text = "%s has no value in %s: it stays as it is."
	msgIsHandler      i18n.Text = "**handler** %s"
	msgKeywordThat    i18n.Text = "The condition for the event follows."
	msgHoldsFor       i18n.Text = "How long the condition must hold before the event is raised."
	msgOnChange       i18n.Text = "The event is raised once, and `EVENT-cleared` when its condition ends."
)

// probeAttributeDocs describes the attributes of a header, by their first word.
var probeAttributeDocs = map[string]i18n.Text{
	"every": msgAttributeEvery, "timeout": msgTimeout, "for": msgHoldsFor, "on": msgOnChange,
}

// Hover describes a place of a probe file: a handler, an event, a parameter, a keyword.
func (Probes) Hover(snap langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	p, ok := openProbe(snap, file)
	if !ok {
		return langquery.Hover{}, false
	}

	at = render.Clamp(p.text, at)
	row := p.rowAt(at)
	if row == len(p.rows) || !p.rows[row].Text.Contains(at) || p.rows[row].Kind == probe.Comment {
		return langquery.Hover{}, false
	}

	var s render.Sheet

	if span, ok := p.parameterAt(at); ok {
		s.Add(p.parameterText(span))
		return s.Hover(span)
	}

	if p.rows[row].Kind == probe.Header {
		return p.headerHover(p.rows[row], at)
	}

	return p.contentHover(row, at)
}

// parameterAt returns the parameter in braces around an offset.
func (p *probeDocument) parameterAt(at int) (source.Span, bool) {
	line := render.Line(p.text, at)
	for from := line.Start; ; {
		n := strings.Index(p.text[from:line.End], "{{")
		if n < 0 {
			return source.Span{}, false
		}

		start := from + n
		length := strings.Index(p.text[start:line.End], "}}")
		if length < 0 {
			return source.Span{}, false
		}

		if s := (source.Span{Start: start, End: start + length + len("}}")}); s.Contains(at) {
			return s, true
		}

		from = start + length + len("}}")
	}
}

func (p *probeDocument) parameterText(s source.Span) string {
	name := strings.TrimSpace(strings.TrimSuffix(strings.TrimPrefix(s.Of(p.text), "{{"), "}}"))
	if p.parameters != nil {
		if e, ok := p.parameters.Find(name); ok {
			return locale.In(p.Language, msgIsParameter, render.Code(name), render.Code(e.Value))
		}
	}
	return locale.In(p.Language, msgNoParameter, render.Code(name), render.Code(p.parametersFile))
}

// headerHover returns the hover for the byte offset at in the header of a probe. It explains the name, handler or
// attribute at that offset, or else the whole section.
func (p *probeDocument) headerHover(r probe.Row, at int) (langquery.Hover, bool) {
	var s render.Sheet
	switch {
	case r.Gauge() && r.Name.Span.Contains(at):
		s.Add(locale.In(p.Language, msgIsGauge, render.Code(r.Name.Text), p.describeQuantityUsers(r.Name.Text)))
		s.Add(locale.In(p.Language, msgGauge))
		return s.Hover(r.Name.Span)
	case r.Name.Span.Contains(at):
		s.Add(p.eventText(r.Name.Text))
		return s.Hover(r.Name.Span)
	case r.Handler.Span.Contains(at):
		s.Add(p.handlerText(r.Handler.Text))
		return s.Hover(r.Handler.Span)
	}

	for i, a := range r.Attributes {
		if a.Span.Contains(at) {
			s.Add(locale.In(p.Language, probeAttributeDocs[r.Attributes[i-i%2].Text]))
			return s.Hover(a.Span)
		}
	}

	if r.Gauge() {
		s.Add(locale.In(p.Language, msgGauge))
	} else {
		s.Add(locale.In(p.Language, msgSection, render.Code(p.component)))
	}

	if r.Event.Span.Contains(at) {
		return s.Hover(r.Event.Span)
	}

	return s.Hover(r.Text)
}

// handlerText describes a handler.
func (p *probeDocument) handlerText(name string) string {
	h, ok := handlerDocs[strings.ToLower(name)]
	if !ok {
		return locale.In(p.Language, msgUnknownHandler)
	}

	text := locale.In(p.Language, msgIsHandler, render.Code(strings.ToLower(name))) +
		"\n\n" + locale.In(p.Language, h.doc)
	if h.isExtension {
		text += " " + locale.In(p.Language, msgUnknownToOtherTools)
	}

	return text
}

// contentHover returns the hover for the byte offset at in a row below the header of a probe. It explains a Docker meta
// variable or the keyword THAT, or else the handler of the section. It returns false if the row has no header.
func (p *probeDocument) contentHover(row, at int) (langquery.Hover, bool) {
	header := p.nearestHeader(row)
	if header < 0 {
		return langquery.Hover{}, false
	}

	var s render.Sheet
	word := render.Word(p.text, at, func(c byte) bool { return !render.IsBlank(c) })
	for _, meta := range metaVariables {
		if strings.EqualFold(p.rows[header].Handler.Text, "docker") && word.Of(p.text) == meta.name {
			s.Add(render.Named(p.Language, meta.name, meta.means))
			return s.Hover(word)
		}
	}

	if p.rows[header].Gauge() {
		s.Add(locale.In(p.Language, msgGauge))
	} else if strings.EqualFold(word.Of(p.text), "that") {
		s.Add(render.Named(p.Language, "THAT", msgKeywordThat))
		return s.Hover(word)
	}

	s.Add(p.handlerText(p.rows[header].Handler.Text))
	return s.Hover(p.rows[row].Text)
}
