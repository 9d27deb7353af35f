package probe

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/model/source"
)

// reportInvalidContent reports content that a handler does not accept. It returns false.
func (f *File) reportInvalidContent(at Word, reason diag.Phrase) bool {
	f.report(diag.XProbeInvalidContent, at, diag.Detail{Kind: diag.KindValue, Text: at.Text}).Reason = reason
	return false
}

// locateInLine returns the last occurrence of a text in a line. A text that comes from a parameter has the position of
// the whole line.
func (f *File) locateInLine(line Word, text string) Word {
	at := strings.LastIndex(line.Span.Of(f.Text()), text)
	if at < 0 || text == "" {
		return Word{text, line.Span}
	}
	return Word{text, source.Span{Start: line.Span.Start + at, End: line.Span.Start + at + len(text)}}
}

// reportMissingContent reports on the header that a section has no content. It returns false.
func (f *File) reportMissingContent(s *Section, example string) bool {
	return f.reportInvalidContent(Word{Span: s.Header}, diag.Say("%s needs a line such as %s", s.Handler.Text, example))
}

// requireOneLine returns true if a section has exactly one line of content. Otherwise it adds a finding.
func (f *File) requireOneLine(s *Section, example string) bool {
	if len(s.Content) == 0 {
		return f.reportMissingContent(s, example)
	}
	return len(s.Content) == 1 ||
		f.reportInvalidContent(s.Content[1], diag.Say(`%s takes one line, and "%s" is a second one`,
			s.Handler.Text, s.Content[1].Text))
}

// checkCondition returns true if a condition is complete and its options fit. Otherwise it adds a finding.
func (f *File) checkCondition(s *Section, c Condition, complete bool, line Word) bool {
	switch {
	case c.Name == "":
		return f.reportInvalidContent(line, diag.Say("the name of what is measured is missing"))
	case !complete:
		return f.reportInvalidContent(f.locateInLine(line, c.Operator), diag.Say("a value must follow %s", c.Operator))
	case !hasValidClearThreshold(c):
		if _, ok := parseThreshold(c.Value); !ok && !f.checkThreshold(s.Handler.Text, Measure{Condition: c}, line) {
			return false
		}
		at := f.locateInLine(line, c.Clear.Operator+" "+c.Clear.Value)
		return f.reportInvalidContent(at,
			diag.Say(`"clear %s" needs a number on the other side of the threshold`, at.Text))
	case c.Within > 0 && s.Handler.Text != "log" && slices.Contains(extensionHandlers, s.Handler.Text):
		return f.reportInvalidContent(f.locateInLine(line, "within"),
			diag.Say("only log takes within; the others take for"))
	}

	return true
}

// reportMissingOperator reports a condition without a valid operator.
func (f *File) reportMissingOperator(line Word, name string) bool {
	return f.reportInvalidContent(f.locateInLine(line, name),
		diag.Say(`"%s" needs one of %s with blanks around it, then a value`, name, strings.Join(operators, " ")))
}

// requireOneOf returns true if a word is among the words that a handler knows. Otherwise it adds a finding.
func (f *File) requireOneOf(s *Section, word string, known []string) bool {
	return slices.Contains(known, word) || f.reportInvalidContent(f.locateInLine(s.Content[0], word),
		diag.Say(`%s does not know "%s"; write one of %s`, s.Handler.Text, word, strings.Join(known, ", ")))
}

// parseWebSource moves a trailing word "insecure" from the source of a section to Measure.Insecure. It returns true if
// the rest is a web address, and adds a finding otherwise.
func (f *File) parseWebSource(s *Section) bool {
	m := &s.Measure
	if address, last := cutLastWord(m.Source); address != "" && strings.EqualFold(last, "insecure") {
		m.Source = address
		m.Insecure = true
	}
	return isWebAddress(m.Source) || f.reportBadAddress(s.Content[0], m.Source, "http://localhost:8080/status")
}

func (f *File) reportBadAddress(line Word, address, example string) bool {
	return f.reportInvalidContent(f.locateInLine(line, address),
		diag.Say(`"%s" is not an address such as %s`, address, example))
}

// checkQuantityName returns true if a handler that only this tool has can measure the quantity of a section. Otherwise
// it adds a finding.
func (f *File) checkQuantityName(s *Section) bool {
	handler := s.Handler.Text
	name := s.Measure.Name
	line := s.Content[0]
	glued := s.Measure.Operator == "" && strings.ContainsAny(name[strings.LastIndex(name, "}")+1:], "<>=")
	switch {
	case handler == "log":
		_, err := regexp.Compile(name)
		return err == nil ||
			f.reportInvalidContent(f.locateInLine(line, name), diag.Say(`"%s" is not a regular expression`, name))
	case strings.Contains(name, "{{"): // an unknown parameter
	case glued && (handler == "prometheus" || quantities[handler] != nil):
		return f.reportMissingOperator(line, name)
	case handler == "prometheus":
		_, wrong, ok := measure.ParseMetric(name)
		return ok || f.reportInvalidContent(f.locateInLine(line, wrong),
			diag.Say("%s does not fit into a metric such as %s", wrong, `sum(rate(requests{code=~"5.."}[1m]))`))
	case quantities[handler] != nil:
		return f.requireOneOf(s, name, quantities[handler])
	}

	return true
}

// headerMistake returns the reason why the words between two brackets are not a header.
func headerMistake(words []Word, closed bool) diag.Phrase {
	switch {
	case !closed:
		return diag.Say("the closing bracket is missing")
	case len(words) < 3:
		return diag.Say("the handler or the name is missing")
	}

	for rest := joinDurations(words[3:]); len(rest) > 0; rest = rest[2:] {
		if pair := rest[:min(2, len(rest))]; !areAttributes(pair) {
			return diag.Say(`"%s" is not an attribute such as %s`, strings.Join(textsOf(pair), " "),
				"every 5s, timeout 2s, for 1m, on change")
		}
	}

	return diag.Say(`"%s" must be %s`, words[0].Text, "EVENT")
}
