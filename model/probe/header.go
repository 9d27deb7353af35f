package probe

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// The handlers of all tools, and those that only this tool has.
var (
	standardHandlers  = []string{"docker", "file", "nagios", "rest"}
	extensionHandlers = []string{"exec", "jmx", "log", "process", "prometheus", "rabbitmq", "system", "tcp"}
)

// pendingSection is a section that is being parsed. It is dropped if its header is malformed or its handler does not
// exist.
type pendingSection struct {
	section   Section
	isDropped bool
	// hasParameters is true if parameters were replaced in the header, so that its words have no positions of their
	// own.
	hasParameters bool
}

// parseHeader parses the first line of a section: [EVENT handler event].
func (f *File) parseHeader(l line) *pendingSection {
	r := &pendingSection{section: Section{Header: l.span}, hasParameters: l.hasParameters}

	end := strings.IndexByte(l.text, ']')
	var words []Word
	if end >= 0 {
		inner := line{text: l.text[1:end], span: l.span, hasParameters: l.hasParameters}
		if !l.hasParameters {
			inner.span = source.Span{Start: l.span.Start + 1, End: l.span.Start + end}
		}
		words = inner.fields()
	}

	if !isHeader(words) {
		f.canvas.Paint(l.span, syntax.ClassBad)
		f.report(diag.XProbeMalformedHeader, l.whole()).Reason = headerMistake(words, end >= 0)
		r.isDropped = true
		return r
	}

	r.section.Handler, r.section.Event, r.section.Attributes = words[1], words[2], joinDurations(words[3:])
	r.section.Handler.Text = strings.ToLower(words[1].Text)
	r.section.Gauge = strings.EqualFold(words[0].Text, "value")
	f.canvas.Paint(l.span, syntax.ClassPunct)
	f.canvas.Paint(words[0].Span, syntax.ClassKeyword)
	f.canvas.Paint(words[1].Span, syntax.ClassType)
	f.canvas.Paint(words[2].Span, syntax.ClassVariable)

	if rest := l.sliceFrom(end + 1).trim(); rest.text != "" { // PRB-12
		f.canvas.Paint(rest.span, syntax.ClassValue)
		r.section.Content = append(r.section.Content, rest.whole())
	}

	f.checkHeaderExtensions(r)
	return r
}

// beginsSection reports whether a line is meant as a header. A path such as [values]/x is content.
func beginsSection(line string) bool {
	_, value := cutWordsPrefix(line, "[value")
	return value || hasPrefixFold(line, "[event")
}

// isHeader reports whether the words between two brackets are a header.
func isHeader(words []Word) bool {
	return len(words) >= 3 && areAttributes(joinDurations(words[3:])) &&
		(strings.EqualFold(words[0].Text, "event") || strings.EqualFold(words[0].Text, "value"))
}

// areAttributes reports whether words are pairs of a name and a value.
func areAttributes(words []Word) bool {
	for i := 0; i+1 < len(words); i += 2 {
		if !isAttribute(words[i].Text, words[i+1].Text) {
			return false
		}
	}
	return len(words)%2 == 0
}

// checkHeaderExtensions reports parts of a header that other tools do not support, and unknown handlers.
func (f *File) checkHeaderExtensions(r *pendingSection) {
	s := &r.section
	if n := len(s.Attributes); n > 0 && !s.Gauge {
		f.report(diag.XProbeExtension, Word{
			Span: source.Span{Start: s.Attributes[0].Span.Start, End: s.Attributes[n-1].Span.End},
		})
	}

	switch {
	case slices.Contains(standardHandlers, s.Handler.Text):

	case slices.Contains(extensionHandlers, s.Handler.Text):
		if !s.Gauge {
			f.report(diag.XProbeExtension, s.Handler)
		}

	default:
		r.isDropped = true
		p := f.report(diag.XProbeUnknownHandler, s.Handler, diag.Detail{Kind: diag.KindName, Text: s.Handler.Text})
		known := slices.Concat(standardHandlers, extensionHandlers)

		names := near.Names(s.Handler.Text, known)
		p.Related = []diag.Related{{Place: p.Place, Message: diag.Suggestion(names, known), Exact: true}}
		if len(names) == 1 && !r.hasParameters {
			p.Fixes = []diag.Fix{
				{Title: diag.Say("Replace it by %s", names[0]), Edits: []source.Edit{{Place: p.Place, With: names[0]}}},
			}
		}
	}
}

// finish completes a section after its last line.
func (r *pendingSection) finish(f *File) {
	if r == nil || r.isDropped {
		return
	}

	s := &r.section
	for i := 0; i+1 < len(s.Attributes); i += 2 {
		setAttribute(&s.Measure, s.Attributes[i].Text, s.Attributes[i+1].Text)
	}

	s.Valid = f.parseContent(s)
	f.highlightKeywords(&r.section)
	f.Sections = append(f.Sections, r.section)
}
