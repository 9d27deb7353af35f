package probe

import (
	"slices"

	"github.com/roboconf/workbench/model/diag"
)

// defaultQuantity returns what a section measures if it has no THAT, or "" if the section needs a THAT (PRB-16).
func defaultQuantity(s *Section) string {
	if !s.Gauge {
		return ""
	}

	switch s.Handler.Text {
	case "rest", "prometheus":
		return s.Event.Text
	case "exec":
		return "output"
	case "system":
		return "value"
	}

	return ""
}

// checkGauge checks that a section with VALUE has a unique name, and nothing that only applies to events. Otherwise it
// adds a finding and returns false.
func (f *File) checkGauge(s *Section) bool {
	var at Word
	m := &s.Measure
	header := (Word{Span: s.Header})
	switch {
	case !s.Gauge:
		return true
	case slices.ContainsFunc(f.Sections, func(o Section) bool { return o.Gauge && o.Event.Text == s.Event.Text }):
		return f.reportInvalidContent(s.Event, diag.Say("another section already measures %s", s.Event.Text))
	case m.Operator != "":
		at = f.locateInLine(s.Content[0], m.Operator+" "+m.Value)
	case m.Clear.Operator != "":
		at = f.locateInLine(s.Content[0], "clear")
	case m.OnChange:
		at = f.locateInLine(header, "on change")
	case slices.Contains(textsOf(s.Attributes), "for"):
		at = f.locateInLine(header, "for")
	case m.For > 0:
		at = f.locateInLine(s.Content[0], "for")
	default:
		return true
	}

	return f.reportInvalidContent(at, diag.Say(`VALUE only measures; remove "%s", or write EVENT`, at.Text))
}
