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
	handlers    = []string{"docker", "file", "nagios", "rest"}
	ourHandlers = []string{"exec", "jmx", "log", "process", "prometheus", "rabbitmq", "system", "tcp"}
)

// pendingSection is a section that is being parsed. It is dropped if its header is malformed or its handler does not
// exist.
type reading struct {
	section Section
	lost    bool
	// hasParameters is true if parameters were replaced in the header, so that its words have no positions of their
	// own.
	moved bool
}

// header parses the first line of a section: [EVENT handler event].
func (f *File) header(l line) *reading {
	r := &reading{section: Section{Header: l.span}, moved: l.moved}

	end := strings.IndexByte(l.text, ']')
	var words []Word
	if end >= 0 {
		inner := line{text: l.text[1:end], span: l.span, moved: l.moved}
		if !l.moved {
			inner.span = source.Span{Start: l.span.Start + 1, End: l.span.Start + end}
		}
		words = inner.fields()
	}

	if !isHeader(words) {
		f.canvas.Paint(l.span, syntax.ClassBad)
		f.report(diag.XProbeMalformedHeader, l.whole()).Reason = headerMistake(words, end >= 0)
		r.lost = true
		return r
	}

	r.section.Handler, r.section.Event, r.section.Attributes = words[1], words[2], joinDurations(words[3:])
	r.section.Handler.Text = strings.ToLower(words[1].Text)
	r.section.Gauge = strings.EqualFold(words[0].Text, "value")
	f.canvas.Paint(l.span, syntax.ClassPunct)
	f.canvas.Paint(words[0].Span, syntax.ClassKeyword)
	f.canvas.Paint(words[1].Span, syntax.ClassType)
	f.canvas.Paint(words[2].Span, syntax.ClassVariable)

	if rest := l.from(end + 1).trim(); rest.text != "" { // PRB-12
		f.canvas.Paint(rest.span, syntax.ClassValue)
		r.section.Content = append(r.section.Content, rest.whole())
	}

	f.extensions(r)
	return r
}

// beginsSection reports whether a line is meant as a header. A path such as [values]/x is content.
func beginsSection(line string) bool {
	_, value := after(line, "[value")
	return value || hasPrefix(line, "[event")
}

// isHeader reports whether the words between two brackets are a header.
func isHeader(words []Word) bool {
	return len(words) >= 3 && areAttributes(joinDurations(words[3:])) &&
		(strings.EqualFold(words[0].Text, "event") || strings.EqualFold(words[0].Text, "value"))
}

// areAttributes reports whether words are pairs of a name and a value.
func areAttributes(words []Word) bool {
	for i := 0; i+1 < len(words); i += 2 {
		if !attribute(words[i].Text, words[i+1].Text) {
			return false
		}
	}
	return len(words)%2 == 0
}

// extensions reports parts of a header that other tools do not support, and unknown handlers.
func (f *File) extensions(r *reading) {
	s := &r.section
	if n := len(s.Attributes); n > 0 && !s.Gauge {
		f.report(diag.XProbeExtension, Word{
			Span: source.Span{Start: s.Attributes[0].Span.Start, End: s.Attributes[n-1].Span.End},
		})
	}

	switch {
	case slices.Contains(handlers, s.Handler.Text):

	case slices.Contains(ourHandlers, s.Handler.Text):
		if !s.Gauge {
			f.report(diag.XProbeExtension, s.Handler)
		}

	default:
		r.lost = true
		p := f.report(diag.XProbeUnknownHandler, s.Handler, diag.Detail{Kind: diag.KindName, Text: s.Handler.Text})
		known := slices.Concat(handlers, ourHandlers)

		names := near.Names(s.Handler.Text, known)
		p.Related = []diag.Related{{Place: p.Place, Message: diag.Suggestion(names, known), Exact: true}}
		if len(names) == 1 && !r.moved {
			p.Fixes = []diag.Fix{
				{Title: diag.Say("Replace it by %s", names[0]), Edits: []source.Edit{{Place: p.Place, With: names[0]}}},
			}
		}
	}
}

// finish completes a section after its last line.
func (r *reading) finish(f *File) {
	if r == nil || r.lost {
		return
	}

	s := &r.section
	for i := 0; i+1 < len(s.Attributes); i += 2 {
		setAttribute(&s.Measure, s.Attributes[i].Text, s.Attributes[i+1].Text)
	}

	s.Valid = f.content(s)
	f.words(&r.section)
	f.Sections = append(f.Sections, r.section)
}
